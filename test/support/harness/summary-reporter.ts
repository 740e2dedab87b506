import { ChildProcess } from "node:child_process";
import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import { inspect } from "node:util";

import { extendTimeoutsDuringBuilds } from "./build-timeouts.ts";
import { currentLoad } from "./current-load.ts";
import { skipReason } from "./skip.ts";

/** The totals of one Mocha run. `scripts/test.ts` adds them up. */
export interface RunSummary {
  passed: number;
  failed: number;
  skipped: number;
}

/** What the reporter writes: the totals, and each failure's title and message. */
export interface RunReport extends RunSummary {
  readonly failures: readonly Failure[];
}

export interface Failure {
  readonly name: string;
  readonly evidence: string;
  /** As `currentLoad` gave it when the test failed. @default - the failure is not a test's */
  readonly load?: number;
}

/** How long the process may take to exit after its last test. */
const graceMilliseconds = 10_000;

/** The command lines of the processes that still run; Node has no public way to list them. */
function openChildren(): string[] {
  const { _getActiveHandles } = process as unknown as { _getActiveHandles: () => unknown[] };
  return _getActiveHandles().flatMap((handle) =>
    handle instanceof ChildProcess ? [handle.spawnargs.join(" ")] : [],
  );
}

/**
 * Prints every test with its duration and every failure with its details, and writes a `RunReport` to the option
 * `output`. With the option `brief`, it prints only the tests that failed or were skipped.
 */
class SummaryReporter {
  readonly #summary: RunSummary = { passed: 0, failed: 0, skipped: 0 };
  readonly #failures: Failure[] = [];
  readonly #runner: Mocha.Runner;
  readonly #output: string | undefined;
  readonly #isBrief: boolean;
  #file: string | undefined;
  #depth = 0;

  constructor(runner: Mocha.Runner, options: { reporterOptions?: { output?: string; brief?: unknown } }) {
    this.#runner = runner;
    this.#output = options.reporterOptions?.output;
    this.#isBrief = options.reporterOptions?.brief !== undefined;
    // Only a reporter gets the runner.
    if (process.env["KEELSON_LONG"] !== undefined) extendTimeoutsDuringBuilds(runner);
    runner.on("suite", (suite) => {
      this.#openSuite(suite);
    });
    runner.on("suite end", () => {
      this.#depth -= 1;
    });
    runner.on("pass", (test) => {
      this.#pass(test);
    });
    runner.on("pending", (test) => {
      this.#skip(test);
    });
    runner.on("fail", (test, error) => {
      this.#fail(test, error);
    });
  }

  /** Mocha calls this for the number of failures, which becomes its exit code. */
  done(_failures: number, finish: (failures: number) => void): void {
    const { passed, failed, skipped } = this.#summary;
    const unreached = this.#runner.total - passed - skipped - failedTests(this.#runner);
    if (unreached > 0) {
      this.#summary.skipped += unreached;
      process.stdout.write(`  ${unreached} skipped: an earlier failure left no way to run them\n`);
    }
    if (!this.#isBrief)
      process.stdout.write(`  ${passed} passed, ${failed} failed, ${this.#summary.skipped} skipped\n`);
    this.#write();
    finish(failed);
    this.#endIfStuck();
  }

  #write(): void {
    const report: RunReport = { ...this.#summary, failures: this.#failures };
    if (this.#output !== undefined) writeFileSync(this.#output, JSON.stringify(report));
  }

  /** A handle that a test left open would keep the process alive forever. */
  #endIfStuck(): void {
    setTimeout(() => {
      this.#summary.failed += 1;
      const open = process.getActiveResourcesInfo().join(", ");
      this.#failures.push({ name: "the tests leave nothing open", evidence: open });
      process.stdout.write(`  FAILED the tests left open: ${open}\n`);
      for (const command of openChildren()) process.stdout.write(`    ${command}\n`);
      this.#write();
      process.exit(1);
    }, graceMilliseconds).unref();
  }

  #openSuite(suite: Mocha.Suite): void {
    if (!suite.root && !this.#isBrief) {
      if (suite.file !== undefined && suite.file !== this.#file) {
        this.#file = suite.file;
        process.stdout.write(`\n${relative(process.cwd(), suite.file)}\n`);
      }
      this.#print(suite.title);
    }
    this.#depth += 1;
  }

  #pass(test: Mocha.Test): void {
    this.#summary.passed += 1;
    if (!this.#isBrief) this.#print(`ok ${test.title} (${seconds(test.duration)})`);
  }

  #skip(test: Mocha.Test): void {
    const reason = skipReason(test);
    if (reason === undefined) {
      this.#fail(test, "Cannot skip a test: no reason was given, call skipBecause()");
      return;
    }
    this.#summary.skipped += 1;
    this.#print(`-- ${this.#isBrief ? test.fullTitle() : test.title}: skipped, ${reason}`);
  }

  #fail(test: Mocha.Runnable, error: unknown): void {
    this.#summary.failed += 1;
    this.#failures.push({ name: test.fullTitle(), evidence: String(error), load: currentLoad() });
    this.#print(`FAILED ${test.fullTitle()} (${seconds(test.duration)})`);
    const evidence =
      typeof error === "string" ? error : inspect(error, { depth: 4, maxStringLength: 8000, colors: false });
    process.stdout.write(`${evidence.replace(/^/gm, "  ".repeat(this.#depth + 1))}\n`);
  }

  #print(line: string): void {
    process.stdout.write(`${"  ".repeat(Math.max(this.#depth, 1))}${line}\n`);
  }
}

// Mocha loads a reporter through the default export only.
export { SummaryReporter as default };

/** Counts tests that failed or were skipped without a reason. A failed hook is a failure, but not a test. */
function failedTests(runner: Mocha.Runner): number {
  let count = 0;
  runner.suite.eachTest((test) => {
    if (test.isFailed() || (test.isPending() && skipReason(test) === undefined)) count += 1;
  });
  return count;
}

function seconds(milliseconds: number | undefined): string {
  return `${((milliseconds ?? 0) / 1000).toFixed(2)} s`;
}
