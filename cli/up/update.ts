import type { PulumiRunner } from "../../stacks/pulumi-cli/runner.ts";
import { adviceForUpdate } from "../doctor/cloud-errors.ts";
import { readEvent, type UpEvent } from "./events.ts";

/** Runs `pulumi up` without questions, and emits its events. Returns the exit code. */
export async function update(
  pulumi: Pick<PulumiRunner, "stream">,
  options: readonly string[],
  emit: (event: UpEvent) => void,
  signal: AbortSignal,
): Promise<number> {
  const command = [
    "up",
    "--yes",
    "--skip-preview",
    "--non-interactive",
    "--json",
    "--color=never",
    ...options,
  ];
  const errors: { readonly urn?: string; readonly text: string }[] = [];
  // Pulumi's own notice offers a second Ctrl-C, which is not forwarded.
  const acknowledge = (): void => {
    emit({
      type: "message",
      severity: "warning",
      text: "Interrupted. Waiting for Pulumi to save the progress",
    });
  };
  signal.addEventListener("abort", acknowledge);
  const running = pulumi.stream(command, (line) => {
    const event = readEvent(line);
    if (event?.type === "message" && event.severity === "error") errors.push(event);
    if (event !== undefined) emit(event);
  });
  const ended = await running.finally(() => {
    signal.removeEventListener("abort", acknowledge);
  });
  const exitCode = ended.exitCode === 0 ? 0 : failure(signal);
  const text = ended.stderr.trim().replace(/^(error|warning): /, "");
  if (text !== "") emit({ type: "message", severity: exitCode === 0 ? "warning" : "error", text });
  // Last, because the cloud's own messages are long and come once per machine.
  for (const advice of exitCode === 0 ? [] : adviceForUpdate([...errors, { text }]))
    emit({ type: "message", severity: "error", text: advice });
  emit({ type: "ends", exitCode });
  return exitCode;
}

/** The exit code of a run that did not succeed. */
export function failure({ aborted }: AbortSignal): number {
  return aborted ? 130 : 1;
}
