// Tells the changes of a program from those that come with the other engine.
import { helmReleaseOf, isHook } from "../../delivery/hooks.ts";
import { recordIn } from "../../delivery/inventory/delete-hook-records.ts";
import type { Release } from "../../delivery/inventory/desired.ts";
import { containsValue } from "../../delivery/plan/up-to-date.ts";
import type { Preview } from "../../delivery/preview/preview.ts";
import type { Candidate } from "./select.ts";

/** The annotations with which the engines order objects and wait for them. */
const engineMarks =
  /^metadata\.annotations\W+(pulumi\.com\/|config\.kubernetes\.io\/depends-on|keelson\.dev\/(job-attempt|ready-when|failed-when))/u;

export function withoutEngineMarks(preview: Preview): Preview {
  if (preview.action !== "changed") return preview;
  const changes = preview.changes.filter(({ path }) => !engineMarks.test(path));
  return { ...preview, changes, action: changes.length === 0 ? "unchanged" : "changed" };
}

interface Comparison {
  readonly app: Candidate;
  readonly release: Release;
  readonly changes: readonly Preview[];
}

/** Whether a Helm release is the one whose hooks have run. The engines render hooks differently, so their digests differ. */
export function isChartUnchanged(name: string, { app, release, changes }: Comparison): boolean {
  const stored = app.objects.map(({ key, inputs }) => ({ key, object: inputs }));
  const ordinary = [...stored, ...release.objects].filter(
    ({ object }) => helmReleaseOf(object) === name && !isHook(object) && recordIn(object) === undefined,
  );
  const keys = new Set(ordinary.map(({ key }) => key));
  const hooks = release.hooks.filter(({ object }) => helmReleaseOf(object) === name);
  const hasChangedHook = stored.some(({ key, object }) => {
    const phases = hooks.filter((hook) => hook.key === key);
    return (
      phases.length > 0 &&
      !phases.some((hook) => containsValue(object["spec"] ?? {}, hook.object["spec"] ?? {}))
    );
  });
  // The "objects" engine has applied hooks that name no release as ordinary objects.
  const hasRun = name === "" || app.hookedReleases.includes(name);
  return (
    hasRun &&
    !hasChangedHook &&
    changes.every(({ object, action }) => !keys.has(object) || action === "unchanged")
  );
}
