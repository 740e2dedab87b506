import type { Operation } from "../../bootstrap/index.ts";
import { errorCodes, type Problem } from "../../internal/errors.ts";
import type { RunnerPool } from "../../internal/ssh/runner.ts";
import { cacheDirectory } from "../../internal/toolchain/settings.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { clusterChoiceError } from "../stack/clusters.ts";
import type { OpenStack } from "../stack/open-stack.ts";
import type { StackArguments } from "../stack/options.ts";
import { otherClustersIn } from "../stack/other-clusters.ts";
import { causesOf } from "./causes.ts";
import { Checks, type NotChecked, type TimeLimit } from "./checks.ts";
import { examineClouds } from "./clouds.ts";
import { checkOtherCluster, checkOwnCluster } from "./cluster.ts";
import { commandLine } from "./command-line.ts";
import { usableCommand, type Finding, type ProblemKind } from "./finding.ts";
import { checkLocalMachine } from "./local-machine.ts";
import { cacheOrigins, clusterOrigin } from "./origins.ts";
import { recordedApps, recordedWork } from "./recorded.ts";
import type { SupportBundle } from "./support-bundle.ts";

/** What doctor has found out about this computer, a cloud or a cluster. */
export interface Diagnosis {
  /** `this computer`, `cloud aws` or `cluster edge`. */
  readonly of: string;
  readonly cluster?: string;
  /** Causes come before their symptoms. */
  readonly problems: readonly DiagnosedProblem[];
  readonly notChecked: readonly NotChecked[];
  /** Where its binaries and images come from. */
  readonly notes?: readonly string[];
}

interface Summary extends Omit<Problem, "fix"> {
  readonly kind: ProblemKind;
}

interface DiagnosedProblem extends Summary {
  readonly fix: string;
  /** The problems that are likely to end with this one. @default - none */
  readonly consequences?: readonly Summary[];
  /** A shell command that fixes the problem or shows its cause. */
  readonly command: string;
}

interface Context {
  readonly args: StackArguments & { readonly cluster?: string | undefined };
  readonly limit: TimeLimit;
  readonly pool: RunnerPool;
  /** The binaries and images that hosts must have. @default - those that the stack records */
  readonly bundle?: Operation["bundle"];
  /** Gets what the checks read. @default - nothing is kept */
  readonly support?: SupportBundle | undefined;
  readonly signal: AbortSignal;
}

/** The time that npx needs to start this process, and that the checks need to clean up. */
const reserveMs = 5000;

/**
 * The limit for a command that ends this many seconds after its start. If reading the stack has used up most of them, the
 * checks still get enough to find an unreachable host.
 */
export function timeLimit(seconds: number): TimeLimit {
  const responseMs = Math.min(seconds * 300, 15_000);
  const leftMs = seconds * 1000 - reserveMs - performance.now();
  const allowedMs = Math.ceil(Math.max(leftMs, responseMs + 2000));
  return { responseMs, deadline: AbortSignal.timeout(allowedMs), endsAt: performance.now() + allowedMs };
}

/** Checks the computer that runs keelson. */
export async function diagnoseComputer(args: StackArguments): Promise<Diagnosis> {
  const problems = complete(await checkLocalMachine(), args);
  return { of: "this computer", problems, notChecked: [], notes: await cacheOrigins(cacheDirectory()) };
}

/** Checks a stack's clouds and clusters at the same time, and leaves them as they were. */
export async function diagnoseStack(stack: OpenStack, context: Context): Promise<readonly Diagnosis[]> {
  const clouds = context.args.cluster === undefined ? diagnoseClouds(stack, context) : Promise.resolve([]);
  return (await Promise.all([clouds, diagnoseClusters(stack, context)])).flat();
}

async function diagnoseClouds(
  { exported, openPulumi, stackFlags }: OpenStack,
  { args, limit, signal }: Context,
): Promise<readonly Diagnosis[]> {
  const stack = async (): Promise<string> =>
    (await openPulumi().read(["stack", "--show-name", "--fully-qualify-stack-names", ...stackFlags])).trim();
  const clouds = await examineClouds({
    exported,
    stack,
    signal,
    deadline: limit.deadline,
    directory: args.directory,
  });
  return clouds.map(({ cloud, problems, unasked, isUnfinished = false }) => ({
    of: `cloud ${cloud}`,
    problems: complete(problems, args),
    notChecked: unasked === undefined ? [] : [{ what: "orphaned resources", why: unasked, isUnfinished }],
  }));
}

async function diagnoseClusters(
  { clusters, exported }: OpenStack,
  context: Context,
): Promise<readonly Diagnosis[]> {
  const { args, limit, signal } = context;
  const own = new Map(clusters.map((known) => [known.cluster.name, known]));
  const others = new Map(otherClustersIn(exported).map((other) => [other.name, other]));
  const [apps, work] = [recordedApps(exported), recordedWork(exported)];
  const all = [...new Set([...own.keys(), ...others.keys(), ...apps.keys()])].sort();
  if (args.cluster !== undefined && !all.includes(args.cluster)) throw clusterChoiceError(all, args.cluster);
  const options = { what: "check the clusters", where: (name: string) => name, limit: 32, signal };
  return parallel(args.cluster === undefined ? all : [args.cluster], options, async (name) => {
    const checks = new Checks(name, limit, signal, context.support);
    const known = own.get(name);
    if (known) await checkOwnCluster(checks, context, known, apps.get(name) ?? []);
    else await checkOtherCluster(checks, others.get(name), apps.get(name) ?? []);
    return {
      of: `cluster ${name}`,
      cluster: name,
      problems: complete([...checks.findings, ...(work.get(name) ?? [])], args, checks),
      notChecked: [...checks.notChecked],
      notes: known ? clusterOrigin(known) : [],
    };
  });
}

function complete(
  findings: readonly Finding[],
  args: StackArguments,
  { name: cluster, remarks }: Pick<Checks, "name" | "remarks"> = { name: "", remarks: [] },
): readonly DiagnosedProblem[] {
  return causesOf(findings, remarks).map((cause) => {
    const { code, fix = errorCodes[code], next, consequences } = cause;
    return {
      ...summaryOf(cause),
      fix: next ? `${fix}. ${next.advice} \`${commandLine(next.run, cluster, args)}\`` : fix,
      command: commandLine(usableCommand(cause, findings), cluster, args),
      ...(consequences.length > 0 && { consequences: consequences.map(summaryOf) }),
    };
  });
}

function summaryOf({ code, where, message, kind = "warning" }: Finding): Summary {
  return { code, where, message, kind };
}
