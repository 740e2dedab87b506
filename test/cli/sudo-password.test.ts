import assert from "node:assert/strict";
import { type AskPassword, withSudoPassword } from "../../cli/sudo-password.ts";
import { SshPool } from "../../internal/ssh/pool.ts";
import type { Connection } from "../../internal/ssh/runner.ts";
import { ordinaryUser, stubBinaries, sudoWithPassword } from "../support/harness/stub-binaries.ts";
import { makeKey, startSshServer } from "../support/ssh/ssh-server.ts";

const { publicKey, privateKey } = makeKey();
const { signal } = new AbortController();
const sudo = sudoWithPassword("open sesame");
const sudoRs = sudo.replace("a password is required", "interactive authentication is required");
const answering = (password: string) => () => Promise.resolve(password);

describe("logging in to a host that is in no stack", () => {
  async function logIn(script: string, ask: AskPassword | undefined): Promise<Connection> {
    const programs = await stubBinaries({ id: ordinaryUser, sudo: script, doas: "exit 1" });
    const server = await startSshServer({ authorized: [publicKey], path: programs.path });
    const pool = new SshPool();
    try {
      const connection = { address: "127.0.0.1", port: server.port, user: "admin", privateKey };
      return await withSudoPassword({ pool, signal }, connection, ask);
    } finally {
      await pool.close();
      await server.stop();
      await programs.remove();
    }
  }

  for (const [name, script] of Object.entries({ sudo, "sudo-rs": sudoRs })) {
    it(`asks for the password that ${name} needs`, async () => {
      assert.equal((await logIn(script, answering("open sesame"))).sudoPassword, "open sesame");
    });
  }

  it("asks nothing if sudo needs no password", async () => {
    const login = await logIn('shift; [ "$1" = -- ] && shift; exec "$@"', () => assert.fail("it asked"));

    assert.equal(login.sudoPassword, undefined);
  });

  for (const [title, ask, message] of [
    ["nobody can be asked", undefined, /interactive authentication is required$/],
    ["the password is wrong", answering("open barley"), /sudo refused the password$/],
  ] as const) {
    it(`advises a terminal, and no setting of a stack, when ${title}`, () =>
      assert.rejects(logIn(sudoRs, ask), {
        code: "KEELSON_HOST_SUDO_FAILED",
        message,
        fix: /^Run the command in a terminal(?!.*pulumi)/,
      }));
  }
});
