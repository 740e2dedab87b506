import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { quote } from "../../../internal/shell/quote.ts";
import { type CommandResult, type Intervention, succeed } from "../harness/command.ts";
import type { NewUser } from "../harness/new-user.ts";
import { isShownIn } from "./shown-output.ts";

export interface TutorialOptions {
  /** Fails if a `text` block is not in the output of the last command before it. @default false */
  readonly checksOutput?: boolean;
}

/** A page of docs/getting-started, which a test follows as written. */
export class Tutorial {
  readonly #text: string;
  readonly #checksOutput: boolean;

  constructor(
    name: string,
    substitutes: Readonly<Record<string, string>> = {},
    { checksOutput = false }: TutorialOptions = {},
  ) {
    this.#checksOutput = checksOutput;
    this.#text = Object.entries(substitutes).reduce(
      (text, [written, own]) => text.replaceAll(written, own),
      readFileSync(new URL(`../../../docs/getting-started/${name}.md`, import.meta.url), "utf8"),
    );
  }

  /** The commands from the top of the page up to the first one that matches. Chained ones count singly. */
  commandsUpTo(last: RegExp): readonly string[] {
    const commands = stepsOf(this.#text).flatMap(({ command }) => command.split(/[;&|]+/));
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
    const type = async (command: string): Promise<CommandResult> => {
      if (/keelson up( --stack \w+)?$/.test(command))
        return onTerminal(user, command, "Make these changes?", "y");
      // On a dumb terminal, Pulumi asks nothing.
      if (/^pulumi config set --secret \w+$/.test(command))
        return onTerminal(user, `TERM=xterm ${command}`, "value:", `${secret}\r`);
      return succeed(await user.try(command));
    };
    for (const { command, shown } of steps) {
      const { stdout, output } = await type(command);
      for (const block of this.#checksOutput ? shown : [])
        assert.ok(
          isShownIn(block, output),
          `the page shows:\n${block}\nbut "${command}" printed:\n${output}`,
        );
      outputs.push(stdout);
    }
    return outputs;
  }
}

interface Step {
  readonly command: string;
  /** The `text` blocks between this step and the next. */
  readonly shown: string[];
}

/** A program or a diff becomes a command that writes the file whose name starts the paragraph before it. */
function stepsOf(markdown: string): readonly Step[] {
  const blocks = markdown.matchAll(
    /(?:^`([\w.]+)`[^\n]*\n\n)?^```(sh|m?ts|json|diff|text)\n([\s\S]*?)^```/gm,
  );
  const steps: Step[] = [];
  const add = (command: string): void => void steps.push({ command, shown: [] });
  for (const [, file, language, text = ""] of blocks) {
    if (language === "text") steps.at(-1)?.shown.push(text);
    else if (language === "sh") for (const command of text.trim().split(/(?<!\\)\n/)) add(command);
    else {
      assert.ok(file, `a program of the page must have a file name:\n${text}`);
      add(language === "diff" ? editCommand(file, text) : `printf %s ${quote(text)} >${file}`);
    }
  }
  return steps;
}

/** A command that applies one hunk without line numbers, and fails if the file lacks its lines. */
function editCommand(file: string, diff: string): string {
  const without = (sign: string): string =>
    quote(
      diff
        .trimEnd()
        .split("\n")
        .filter((line) => !line.startsWith(sign))
        .map((line) => line.slice(1))
        .join("\n"),
    );
  return [
    `old=${without("+")} new=${without("-")} text=$(<${file})`,
    '[[ $text == *"$old"* ]]',
    `printf '%s\\n' "\${text/"$old"/"$new"}" >${file}`,
  ].join("\n");
}

/** Runs a command that must succeed on a terminal, types the answer to its question, and returns the screen's text. */
export async function answerOnTerminal(
  user: NewUser,
  command: string,
  question: string,
  answer: string,
): Promise<string> {
  return (await onTerminal(user, command, question, answer)).stdout;
}

async function onTerminal(
  user: NewUser,
  command: string,
  question: string,
  answer: string,
): Promise<CommandResult> {
  const when: Intervention = {
    isDue: (output) => output.includes(question),
    act: (child) => void child.stdin?.write(answer),
  };
  const inScript = `TERM=dumb script -qfec ${quote(`stty cols 200 rows 50; ${command}`)} /dev/null`;
  return succeed(await user.try(inScript, { input: true, when }));
}
