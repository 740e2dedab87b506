/** The failure of a sequence. Its message lists the steps in the form that a fixed case takes. */
export class BrokenGuarantee extends Error {
  readonly violations: readonly string[];

  constructor(name: string, violations: readonly string[], steps: readonly object[], output: string) {
    const lines = steps.map((step) => `  ${JSON.stringify(step)},`);
    super(
      [
        `${name} fails at step ${steps.length}:`,
        ...violations,
        "Steps:",
        ...lines,
        "The command printed:",
        output,
      ].join("\n"),
    );
    this.violations = violations;
  }
}
