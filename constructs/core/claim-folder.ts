import type { IConstruct } from "constructs";

const folders = new WeakMap<IConstruct, readonly unknown[]>();

/**
 * Records that a construct writes to a folder of an object store, and returns the construct of the same app that already
 * does. The parts of `folder` are compared by identity, so they may be late values.
 */
export function claimFolder(writer: IConstruct, folder: readonly unknown[]): IConstruct | undefined {
  const first = writer.node.root.node.findAll().find((each) => {
    const taken = folders.get(each);
    return taken?.length === folder.length && taken.every((part, index) => part === folder[index]);
  });
  if (first === undefined) folders.set(writer, folder);
  return first;
}
