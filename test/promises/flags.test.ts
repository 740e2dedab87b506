import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readFleetArguments } from "../support/fleet/fleet-arguments.ts";
import { commandLine, type Usage } from "./command-line.ts";

/** What `keelson --help` said at that version. */
const usage = readFileSync(join(import.meta.dirname, "0.1.0/usage.txt"), "utf8");

describe("the command line of 0.1.0", () => {
  const commands = [...usage.matchAll(/^keelson fleet (\w+)/gm)].map(([, command = ""]) => command);
  const flags = [...usage.matchAll(/^ +(?:(-\w), )?(--[\w-]+)( <\w+>)?/gm)];

  it("has its commands", () => {
    assert.equal(commands.length, 7);
    for (const command of commands) assert.equal(readFleetArguments([command]).command, command);
  });

  for (const [, short, long = "", value] of flags) {
    it(`has ${long}`, () => {
      const given = value === undefined ? [] : ["x"];
      for (const flag of short === undefined ? [long] : [short, long]) {
        assert.ok(readFleetArguments(["status", flag, ...given]));
      }
    });
  }
});

for (const version of ["0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"]) {
  const text = readFileSync(join(import.meta.dirname, version, "commands.json"), "utf8");

  describe(`the command line of ${version}`, () => {
    for (const [name, before] of Object.entries(JSON.parse(text) as Record<string, Usage>)) {
      it(`has ${name} with its arguments and options`, () => {
        const now = commandLine()[name];

        assert.ok(now);
        assert.ok(now.least <= before.least, "it needs more arguments");
        assert.ok((now.most ?? Infinity) >= (before.most ?? Infinity), "it takes fewer arguments");
        assert.deepEqual(without(before.options, now.options), []);
        assert.deepEqual(without(now.mandatory, before.mandatory), []);
      });
    }
  });
}

function without(all: readonly string[], others: readonly string[]): readonly string[] {
  return all.filter((each) => !others.includes(each));
}
