import assert from "node:assert/strict";
import { mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { tmpdir } from "node:os";
import { absenceOf } from "../../../internal/machines/absence.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { nspawnDriver } from "../../../internal/machines/nspawn/driver.ts";
import { defaultLayout } from "../../../internal/machines/folders.ts";
import { stateDirectory } from "../../../stacks/state/state-folder.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const fleet = "homes";
const program = `
import { LocalMachine } from "${import.meta.resolve("../../../stacks/sdk/resources.ts")}";
for (const name of (process.env.MACHINES ?? "homes-1").split(",")) new LocalMachine(name, { name, fleet: "${fleet}" });
`;
const up = ["up", "--yes"];
const destroy = ["destroy", "--yes"];

describeLong("local machines, from an empty home folder", () => {
  let project: EngineProject;
  let empty: string;

  before(async function () {
    empty = await mkdtemp(join(tmpdir(), "keelson-home-"));
    project = await EngineProject.create({ program });
    skipWithoutLocalMachines(this);
    await project.must("test", ["stack", "init"]);
    await project.must("test", up, { env: { KEELSON_STATE: stateDirectory() } });
  });

  after(async () => {
    for (const name of await localMachines().list(fleet)) await localMachines().destroy(name);
    await project.remove();
    await rm(empty, { recursive: true });
  });

  /** Changes the outputs of the machines in the state. */
  async function editState(change: (key: string, value: unknown) => unknown): Promise<void> {
    const file = join(empty, "state.json");
    await project.must("test", ["stack", "export", "--file", file]);
    await writeFile(file, JSON.stringify(JSON.parse(await readFile(file, "utf8"), change)));
    await project.must("test", ["stack", "import", "--file", file]);
  }

  it("may be connected to, and are found even if the state lacks their folder", async () => {
    const { machine } = (await localMachines().inspect("homes-1"))!;
    assert.equal(await absenceOf(nspawnDriver({ ...defaultLayout(), state: empty }), machine), undefined);
    await editState((key, value) => (key === "folder" || key === "computer" ? undefined : value));

    await project.must("test", ["preview", "--expect-no-changes"]);
    await project.must("test", up);
  });

  it("are started and added in their own folder", async () => {
    await localMachines().powerOff("homes-1");

    await project.must("test", up, { env: { MACHINES: "homes-1,homes-2" } });

    for (const name of ["homes-1", "homes-2"])
      assert.equal((await localMachines().inspect(name))?.status, "running");
  });

  it("do not count as destroyed while they run without their files", async () => {
    const { state } = defaultLayout();
    await rename(state, `${state}.moved`);

    const { code, output } = await project.run("test", destroy);
    await rename(`${state}.moved`, state);

    assert.notEqual(code, 0);
    assert.match(output, /it is still running/);
  });

  it("are destroyed, but dropped from another computer only if the user declares them gone", async () => {
    await localMachines().destroy("homes-2");
    await editState((key, value) => (key === "computer" ? "elsewhere" : value));

    const { code, output } = await project.run("test", destroy);
    assert.notEqual(code, 0);
    assert.match(output, /it is on computer "elsewhere"/);
    await project.must("test", destroy, { env: { PULUMI_K8S_DELETE_UNREACHABLE: "true" } });

    assert.deepEqual(await localMachines().list(fleet), []);
  });
});
