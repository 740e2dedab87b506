import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { quote } from "../../../internal/shell/quote.ts";
import { type Intervention, succeed } from "../harness/command.ts";
import type { NewUser } from "../harness/new-user.ts";

/** A page of docs/getting-started, which a test follows as written. */
export class Tutorial {
  readonly #text: string;

  constructor(name: string, substitutes: Readonly<Record<string, string>> = {}) {
    this.#text = Object.entries(substitutes).reduce(
      (text, [written, own]) => text.replaceAll(written, own),
      readFileSync(new URL(`../../../docs/getting-started/${name}.md`, import.meta.url), "utf8"),
    );
  }

  /** The commands from the top of the page up to the first one that matches. Chained ones count singly. */
  commandsUpTo(last: RegExp): readonly string[] {
    const commands = stepsOf(this.#text).flatMap((step) => step.split(/[;&|]+/));
    const index = commands.findIndex((command) => last.test(command));
    assert.notEqual(index, -1, `no command matches ${last.source}`);
    return commands.slice(0, index + 1);
  }

  /** Types the commands of a section and writes its files. Returns the output of each step. */
  async follow(user: NewUser, heading: string): Promise<readonly string[]> {
    const steps = stepsOf(this.#text.split(/^##+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? "");
    assert.notEqual(steps.length, 0, `the section "${heading}" has no commands`);
    const outputs: string[] = [];
    for (const step of steps)
      outputs.push(await (step.endsWith("keelson up") ? confirmOnTerminal(user, step) : user.type(step)));
    return outputs;
  }
}

/** A program becomes a command that writes it to the file whose name starts the paragraph before it. */
function stepsOf(markdown: string): readonly string[] {
  const blocks = markdown.matchAll(/(?:^`([\w.]+)`[^\n]*\n\n)?^```(sh|m?ts)\n([\s\S]*?)^```/gm);
  return [...blocks].flatMap(([, file, language, text = ""]) => {
    if (language === "sh") return text.trim().split(/(?<!\\)\n/);
    assert.ok(file, `a program of the page must have a file name:\n${text}`);
    return [`printf %s ${quote(text)} >${file}`];
  });
}

async function confirmOnTerminal(user: NewUser, command: string): Promise<string> {
  const when: Intervention = {
    isDue: (output) => output.includes("Make these changes?"),
    act: (child) => void child.stdin?.write("y"),
  };
  const onTerminal = `TERM=dumb script -qfec ${quote(`stty cols 200 rows 50; ${command}`)} /dev/null`;
  return succeed(await user.try(onTerminal, { input: true, when })).stdout;
}
