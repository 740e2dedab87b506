import assert from "node:assert/strict";
import type { Command } from "commander";
import { examples } from "../../cli/examples.ts";
import { keelson } from "../../cli/program.ts";

describe("The examples in the help", () => {
  const leavesOf = (command: Command): readonly Command[] =>
    command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);

  for (const example of examples) {
    it(`has "${example}", which its command understands`, () => {
      const program = keelson(new AbortController().signal, () => undefined);
      let help = "";
      for (const command of leavesOf(program)) {
        command.configureOutput({ writeOut: (text) => (help += text) }).action(() => {
          command.outputHelp();
        });
      }

      program.parse(example.split(" ").slice(1), { from: "user" });

      assert.ok(help.includes(example), help);
    });
  }
});
