import state from "@pulumi/pulumi/runtime/state.js";

interface Store {
  /** `rpcDone` is replaced whenever a call to the engine starts. */
  readonly settings: { readonly rpcDone: Promise<unknown> };
  /** The promises that make the process fail if they are pending when it exits. */
  readonly leakCandidates: Set<unknown>;
}

/** The SDK's record of the current run, and the function that gives a run its own. Its declarations omit both. */
export const { getStore, withLocalStorage } = state as unknown as {
  readonly getStore: () => Store;
  readonly withLocalStorage: <Result>(run: () => Result) => Result;
};
