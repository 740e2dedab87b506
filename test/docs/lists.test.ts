import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Command } from "commander";
import { keelson } from "../../cli/program.ts";
import { errorCodes } from "../../internal/errors.ts";
import { repositoryFiles } from "../../scripts/gates/repository-files.ts";

describe("The page about commands", () => {
  const page = readFileSync("docs/commands.md", "utf8");

  const program = keelson(new AbortController().signal, () => undefined);
  const pathOf = (command: Command): string =>
    command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
  const visible = (command: Command): readonly Command[] => command.createHelp().visibleCommands(command);
  const commands = visible(program).flatMap((command) =>
    command.commands.length > 0 ? visible(command) : [command],
  );

  it("has every command", () => {
    assert.ok(commands.length > 12);
    assert.deepEqual(
      commands.map(pathOf).filter((name) => !page.includes(`\`${name}`)),
      [],
    );
  });

  it("has every option of the help", () => {
    const options = commands.flatMap((command) =>
      command.options
        .filter(({ hidden }) => !hidden)
        .flatMap(({ short, long }) => [short, long].filter((name) => name !== undefined)),
    );
    assert.ok(options.length > 15);
    assert.deepEqual(
      [...new Set(options)].filter((name) => !page.includes(`\`${name}\``)),
      [],
    );
  });
});

describe("The page about variables", () => {
  it("has every variable of the sources", () => {
    const page = readFileSync("docs/commands.md", "utf8");
    const sources = repositoryFiles(
      process.cwd(),
      /^(?!test\/|bench\/|scripts\/|toolchain\/modules\/).*\.ts$/,
    );
    const named = new Set([...sources.values()].flatMap((text) => text.match(/\bKEELSON_[A-Z_]+\b/g) ?? []));
    const variables = [...named].filter((name) => !Object.hasOwn(errorCodes, name));

    assert.ok(variables.length > 10);
    assert.deepEqual(
      variables.filter((name) => !page.includes(`\`${name}\``)),
      [],
    );
  });
});
