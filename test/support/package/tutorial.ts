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

  /**
   * Types the commands of a section and writes its files. Returns the output of each step.
   *
   * @param secret - What the reader types when Pulumi asks for the value of a secret.
   */
  async follow(user: NewUser, heading: string, secret = ""): Promise<readonly string[]> {
    const steps = stepsOf(this.#text.split(/^##+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? "");
    assert.notEqual(steps.length, 0, `the section "${heading}" has no commands`);
    const outputs: string[] = [];
    const type = (step: string): Promise<string> => {
      if (step.endsWith("keelson up")) return answerOnTerminal(user, step, "Make these changes?", "y");
      // On a dumb terminal, Pulumi asks nothing.
      if (/^pulumi config set --secret \w+$/.test(step))
        return answerOnTerminal(user, `TERM=xterm ${step}`, "value:", `${secret}\r`);
      return user.type(step);
    };
    for (const step of steps) outputs.push(await type(step));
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

/** Runs a command that must succeed on a terminal, types the answer to its question, and returns the screen's text. */
export async function answerOnTerminal(
  user: NewUser,
  command: string,
  question: string,
  answer: string,
): Promise<string> {
  const when: Intervention = {
    isDue: (output) => output.includes(question),
    act: (child) => void child.stdin?.write(answer),
  };
  const onTerminal = `TERM=dumb script -qfec ${quote(`stty cols 200 rows 50; ${command}`)} /dev/null`;
  return succeed(await user.try(onTerminal, { input: true, when })).stdout;
}
