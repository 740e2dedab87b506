import assert from "node:assert/strict";
import { parseContainer } from "../../../../internal/machines/container/containers.ts";

describe("parseContainer", () => {
  const known = {
    role: "machine",
    name: "lab-cp1",
    fleet: "lab",
    owner: "kl01",
    address: "10.128.0.10",
    revision: "1",
  };
  const labels = Object.entries({ ...known, "port.22": "10022" }).map(([key, value]) => [
    `dev.keelson.${key}`,
    value,
  ]);
  const formats = {
    Docker: `desktop.docker.io/ports/22/tcp=127.0.0.1:10022,${labels.map((pair) => pair.join("=")).join(",")}`,
    Podman: `map[${labels.map((pair) => pair.join(":")).join(" ")}]`,
  };

  for (const [engine, text] of Object.entries(formats)) {
    it(`reads the labels as ${engine} prints them`, () => {
      assert.deepEqual(parseContainer(`a1|Up 3 seconds|${text}`), {
        ...known,
        id: "a1",
        ports: { 22: 10_022 },
        state: "running",
      });
    });
  }

  const states = {
    Created: "new",
    "Up 2 hours (Paused)": "paused",
    Paused: "paused",
    "Exited (137) 1 second ago": "stopped",
    "Restarting (129) 1 second ago": "stopped",
  };
  for (const [status, state] of Object.entries(states)) {
    it(`takes "${status}" as ${state}`, () => {
      assert.equal(parseContainer(`a1|${status}|${formats.Docker}`).state, state);
    });
  }
});
