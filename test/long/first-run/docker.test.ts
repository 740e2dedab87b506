import { engineSuite } from "../../support/containers/engine-suite.ts";

describe("local clusters in Docker Engine, for a user without root or a route to the containers", function () {
  this.timeout(900_000);

  engineSuite("docker");
});
