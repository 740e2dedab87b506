// Keeps the system images of at most two versions pinned, so that the kubelet can delete the others when the disk fills.
import { shellFile } from "../../../internal/shell/shell-file.ts";
import { filesFor } from "../../../internal/toolchain/bundle/bundle.ts";
import { pathVariables } from "../../core/host/paths.ts";
import { runUnit } from "../../core/host/unit.ts";
import type { Change, HostView } from "../../core/host/view.ts";

const oldImages = shellFile(import.meta.url, "./old-images.sh");

/**
 * Unpins all but two tags of each system image: the current one, and the one that a rollback needs. It goes by the names
 * in containerd, because hosts have no record of which version brought an image. Pure.
 *
 * @param previous - The Kubernetes version that the node ran before.
 */
export function unpinOldImages({ bundle, host, facts }: HostView, previous: string): readonly Change[] {
  const files = filesFor(bundle, host.role);
  const current = files.flatMap(({ images = [] }) => images);
  const system = files.flatMap(({ images = [], isApp }) => (isApp ? [] : images.map(repositoryOf)));
  const others = facts.images.names.filter(
    (name) => !name.includes("@") && !current.includes(name) && system.includes(repositoryOf(name)),
  );
  const kept = [...Map.groupBy(others, repositoryOf).values()].flatMap(
    (names) => names.find((name) => name.endsWith(`:v${previous}`)) ?? names.toSorted(byVersion).slice(-1),
  );
  const old = others.filter((name) => !kept.includes(name));
  if (old.length === 0) return [];
  const script = oldImages.script({
    ...pathVariables,
    KEPT: [...current, ...kept].join(" "),
    OLD: old.join(" "),
  });
  return [
    {
      intent: `unpin the system images of versions other than ${previous} and ${bundle.kubernetes}`,
      work: (context) => runUnit(context, { name: "old-images", script, deadlineSeconds: 120 }),
    },
  ];
}

function repositoryOf(image: string): string {
  return image.replace(/:[^:/]*$/, "");
}

function byVersion(left: string, right: string): number {
  return left.localeCompare(right, "en", { numeric: true });
}
