import type { Failure, RunReport } from "../../test/support/harness/summary-reporter.ts";

/** How many lines of a failure are repeated. A command's error is at the end of its output. */
const repeatedLines = 20;

/** The sum of all runs of one `npm test`, and what failed. */
export class Totals {
  #passed = 0;
  #failed = 0;
  #skipped = 0;
  readonly #failures: Failure[] = [];

  add(report: RunReport): void {
    this.#failures.push(...report.failures);
    this.#passed += report.passed;
    this.#failed += report.failed;
    this.#skipped += report.skipped;
  }

  /** Counts one failure that is no mocha test: a static check, a crash, a machine left behind. */
  fail(name: string, evidence: string): void {
    this.#failed += 1;
    this.#failures.push({ name, evidence });
    process.stdout.write(format({ name, evidence }));
  }

  /** The end of each failure. A run prints thousands of lines, and CI systems show the last ones. */
  get recap(): string {
    const shorten = (evidence: string): string =>
      evidence.trimEnd().split("\n").slice(-repeatedLines).join("\n");
    return this.#failures.map(({ name, evidence }) => format({ name, evidence: shorten(evidence) })).join("");
  }

  get failed(): number {
    return this.#failed;
  }

  get report(): RunReport {
    return { passed: this.#passed, failed: this.#failed, skipped: this.#skipped, failures: this.#failures };
  }

  /** The very last line of a run. */
  toString(): string {
    return `${this.#passed} passed, ${this.#failed} failed, ${this.#skipped} skipped`;
  }
}

function format({ name, evidence }: Failure): string {
  return `FAILED ${name}\n${evidence.trimEnd().replace(/^/gm, "    ")}\n`;
}
