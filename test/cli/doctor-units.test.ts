import assert from "node:assert/strict";
import { readUnitJournals, type UnitJournal } from "../../bootstrap/inspection/facts/unit-journals.ts";
import { HostTree } from "../support/bootstrap/host-tree.ts";
import { type FakeUnit, unitJournals } from "../support/doctor/unit-journals.ts";
import { FakeRunner } from "../support/ssh/fake-runner.ts";

const read = (answer: (script: string) => string): Promise<readonly UnitJournal[]> =>
  readUnitJournals(
    new FakeRunner("w1", [["sh -s", (_, stdin) => answer(stdin)]]),
    new AbortController().signal,
  );

const failed = { ActiveState: "failed" };
const exited = "Main process exited, code=exited, status=203/EXEC";
const killed = "Main process exited, code=killed, status=9/KILL";

const rows: Readonly<Record<string, readonly [FakeUnit, UnitJournal["state"], string?]>> = {
  "accepts restarts from which a service has recovered": [{ NRestarts: 9 }, "running"],
  "ignores an old error of a running service": [{ journal: [[8, "E0105 old", 900]] }, "running"],
  "blames no error for a service that was stopped": [
    { ActiveState: "inactive", journal: [[8, "E0105 a"]] },
    "stopped",
  ],
  "quotes the previous run of a crash-looping service that happens to be running": [
    {
      NRestarts: 9,
      MainPID: 9,
      ActiveEnterTimestamp: "Tue 2027-01-05 07:59:58 UTC",
      journal: [
        [8, "E0105 cause"],
        [9, "I0105 starting"],
      ],
    },
    "crash-looping",
    "E0105 cause",
  ],
  "ignores the error of an earlier run": [
    {
      ...failed,
      journal: [
        [7, "E0105 earlier"],
        [8, "bad flag"],
        [1, exited],
      ],
    },
    "failed",
    "bad flag",
  ],
  "ignores what the next start has printed": [
    {
      ...failed,
      journal: [
        [8, "E0105 cause"],
        [1, exited],
        [9, "/var/lib/kubelet is a mountpoint"],
      ],
    },
    "failed",
    "E0105 cause",
  ],
  "quotes a panic instead of its stack": [
    {
      ...failed,
      journal: [
        [8, "panic: invalid page"],
        [8, "main.main()"],
      ],
    },
    "failed",
    "panic: invalid page",
  ],
  "quotes systemd for a process that was killed": [
    {
      ...failed,
      journal: [
        [8, "E0105 a"],
        [1, killed],
      ],
    },
    "failed",
    killed,
  ],
  "quotes systemd for a process that never started": [
    { ...failed, journal: [[1, exited]] },
    "failed",
    exited,
  ],
};

describe("keelson doctor and a host's services", () => {
  for (const [title, [unit, state, error]] of Object.entries(rows)) {
    it(title, async () => {
      const [found] = await read(() => unitJournals({ "kubelet.service": unit }));

      assert.deepEqual([found?.state, found?.error], [state, error]);
    });
  }

  it("reads only the installed units, and takes no line of a journal for a header or a property", async () => {
    const tree = new HostTree()
      .stub(
        "systemctl",
        "case $* in *kubelet*) echo ActiveState=failed ;; *) echo LoadState=not-found ;; esac",
      )
      .stub("journalctl", "echo @other.service; echo NRestarts=5; echo '1.5 kubelet[8]: E0105 cause'");

    const units = await read((script) => tree.run(script)).finally(() => {
      tree.close();
    });

    assert.deepEqual(
      units.map(({ name, state, restarts, error }) => [name, state, restarts, error]),
      [["kubelet.service", "failed", 0, "E0105 cause"]],
    );
  });
});

describe("the names of a host's units", () => {
  it("are only those that doctor has asked for", async () => {
    const output =
      "@../../cp1/kubelet.service\n@kubelet.service\n 1.0 kubelet[8]: a\u2028@containerd.service\n";

    const units = await read(() => output);

    assert.deepEqual(
      units.map(({ name }) => name),
      ["kubelet.service"],
    );
  });
});
