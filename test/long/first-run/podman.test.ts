import { engineSuite } from "../../support/containers/engine-suite.ts";

describe("local clusters in Podman, for a user without root or a route to the containers", function () {
  this.timeout(900_000);

  engineSuite("podman");
});
