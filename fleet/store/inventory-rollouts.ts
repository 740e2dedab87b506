// The last rollout of an app without a release store. Its inventories hold copies, which the app's tenants can read, replace
// and delete. So each copy is encrypted with its set's key, and has a step that the state can show to be outdated.
import { gunzipSync, gzipSync } from "node:zlib";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { type Inventory, updateManager } from "../../delivery/inventory/apply-set.ts";
import { Seal } from "../../delivery/store/seal.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { KubeApi } from "../../internal/kube/api.ts";
import { hasStatus } from "../../internal/kube/errors.ts";
import { Secret } from "../../internal/kube/model/kinds.ts";
import { compareStrings, isSameData } from "../../internal/validation/stable-json.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { changedMeanwhile, parseRolloutRecord, rolloutRecord } from "./rollout-records.ts";
import type { SavedRollout } from "./saved-rollout.ts";

/** The key in the inventory's data. */
const dataKey = "rollout";
/** How many clusters get every step. The others get those that concern them, or a rollout would cost O(n²) requests. */
const witnessCount = 3;

/** A rollout, and a number that is higher for each later save. */
export interface RolloutCopy {
  readonly rollout: SavedRollout;
  readonly step: number;
}

/** A set as the state has it. */
export interface CopyPlace {
  readonly inventory: Inventory;
  readonly historyKey: string;
  /** A copy from before this step is outdated. */
  readonly rolloutStep?: number | undefined;
}

/** A set, and the way to its cluster. */
export interface CopyHolder extends CopyPlace {
  readonly cluster: string;
  readonly onCluster: <Result>(work: (api: KubeApi) => Promise<Result>) => Promise<Result>;
}

/** The copy that one inventory holds; undefined if it is missing, modified or outdated. */
export async function readRolloutCopy(api: KubeApi, place: CopyPlace): Promise<RolloutCopy | undefined> {
  const sealed = (await api.get(Secret, place.inventory))?.data?.[dataKey];
  const packed = sealed && new Seal(place.historyKey).open(sealed, dataKey);
  if (!packed) return undefined;
  const record = JSON.parse(gunzipSync(Buffer.from(packed, "base64")).toString()) as {
    readonly step: number;
  };
  const { step } = record;
  return step < (place.rolloutStep ?? 0) ? undefined : { rollout: parseRolloutRecord(record), step };
}

/** Reads and saves the rollout of one app. A cluster that fails holds up nothing, because a rollout can be planned from what runs. */
export class InventoryRollout {
  readonly #app: string;
  readonly #holders: () => readonly CopyHolder[];
  readonly #warn: (message: string) => void;
  /** The clusters whose last request has failed. */
  readonly #failed = new Set<string>();
  /** What each cluster was last told about itself. */
  readonly #told = new Map<string, unknown>();
  #known: RolloutCopy | undefined;

  /** @param holders the app's sets as they are at each call */
  constructor(app: string, holders: () => readonly CopyHolder[], warn: (message: string) => void) {
    this.#app = app;
    this.#holders = holders;
    this.#warn = warn;
  }

  /** What this run has last read or saved. */
  get known(): RolloutCopy | undefined {
    return this.#known;
  }

  /** Finds the newest copy. */
  async read(): Promise<void> {
    const holders = this.#holders();
    const oldest = Math.max(0, ...holders.map(({ rolloutStep = 0 }) => rolloutStep));
    const copies = await this.#onEach(holders, async (api, holder) => {
      const copy = await readRolloutCopy(api, holder);
      this.#told.set(holder.cluster, copy?.rollout.targets[holder.cluster]);
      return copy;
    });
    this.#known = copies
      .filter(({ step }) => step >= oldest)
      .sort((left, right) => right.step - left.step)[0];
  }

  /** @throws KeelsonError KEELSON_LOCKED if another run has saved a rollout since this one read or saved it */
  async assertUnchanged(): Promise<void> {
    const copies = await this.#onEach(this.#witnesses(), readRolloutCopy);
    const oldest = Math.max(0, ...this.#holders().map(({ rolloutStep = 0 }) => rolloutStep));
    if (copies.some(({ step }) => step > (this.#known?.step ?? oldest - 1)))
      throw changedMeanwhile(this.#app);
  }

  async write(rollout: SavedRollout): Promise<void> {
    // With the clock, this step also follows one that only an unreachable cluster holds.
    const floor = Math.max(
      this.#known?.step ?? 0,
      ...this.#holders().map(({ rolloutStep = 0 }) => rolloutStep),
    );
    const step = Math.max(floor + 1, Date.now());
    const packed = gzipSync(JSON.stringify({ ...rolloutRecord(rollout), step })).toString("base64");
    const witnesses = new Set(this.#witnesses().map(({ cluster }) => cluster));
    const isConcerned = ({ cluster }: CopyHolder): boolean => {
      const target = rollout.targets[cluster];
      // A cluster that has failed gets another attempt only before it is changed, or once it has answered.
      const isDue = !this.#failed.has(cluster) || (target?.state !== "waiting" && target?.state !== "silent");
      return isDue && !isSameData(this.#told.get(cluster), target);
    };
    const due = this.#holders().filter((holder) => witnesses.has(holder.cluster) || isConcerned(holder));
    for (const { cluster } of due) this.#told.set(cluster, rollout.targets[cluster]);
    this.#known = { rollout, step };
    await this.#onEach(due, (api, { inventory, historyKey }) => {
      const data = { [dataKey]: new Seal(historyKey).close(packed, dataKey) };
      return api.patch(Secret, inventory, { data }, { fieldManager: updateManager, metadataOnly: true });
    });
  }

  /** Deletes the copies, once a release store has the rollout. */
  async remove(): Promise<void> {
    const patch = { data: { [dataKey]: null } };
    await this.#onEach(this.#known === undefined ? [] : this.#holders(), (api, { inventory }) =>
      api.patch(Secret, inventory, patch, { fieldManager: updateManager, metadataOnly: true }),
    );
  }

  #witnesses(): readonly CopyHolder[] {
    return this.#holders()
      .filter(({ cluster }) => !this.#failed.has(cluster))
      .sort((left, right) => compareStrings(left.cluster, right.cluster))
      .slice(0, witnessCount);
  }

  async #onEach<Result>(
    holders: readonly CopyHolder[],
    work: (api: KubeApi, holder: CopyHolder) => Promise<Result | undefined>,
  ): Promise<readonly Result[]> {
    const what = `keep the rollout of app "${this.#app}"`;
    const results = await parallel(
      holders,
      { what, where: ({ cluster }) => cluster, limit: 32 },
      async (holder) => {
        const { cluster } = holder;
        try {
          const result = await holder.onCluster((api) => work(api, holder));
          this.#failed.delete(cluster);
          return result;
        } catch (error) {
          if (!KeelsonError.is(error) || error.code === "KEELSON_NOT_SUPPORTED") throw error;
          const { message } = error;
          // The rollout itself reports an unreachable cluster, and restores or removes a missing inventory.
          if (!isUnreachable(error) && !hasStatus(error, 404) && !this.#failed.has(cluster))
            this.#warn(`cannot ${what} on cluster "${cluster}": ${message}`);
          this.#failed.add(cluster);
          return undefined;
        }
      },
    );
    return results.filter((result) => result !== undefined);
  }
}
