import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { describeLong } from "../../support/harness/long.ts";
import { Issuer } from "../../support/oidc/issuer.ts";
import { type OidcServer, startOidcServer, type User } from "../../support/oidc/oidc-server.ts";
import { apiServerVersions } from "../../tools/checkers.ts";

type Claims = Readonly<Record<string, unknown>>;
type Row = readonly [title: string, changes: Claims, expected: readonly string[] | 401];

const person = { aud: "kubernetes", sub: "1", email: "ada@example.com", groups: ["ops"], hd: "example.com" };
const job = { aud: "edge", sub: "repo:acme/shop", repository: "acme/shop", ref: "refs/heads/main" };

const personRows: readonly Row[] = [
  ["a valid token", {}, ["oidc:ops"]],
  ["one of several audiences", { aud: ["wiki", "kubernetes"] }, ["oidc:ops"]],
  ["one group as a string", { groups: "ops" }, ["oidc:ops"]],
  ["no groups", { groups: undefined }, []],
  [
    "built-in and CI groups",
    { groups: ["system:masters", "ci:shop"] },
    ["oidc:ci:shop", "oidc:system:masters"],
  ],
  ["a verified address", { email_verified: true }, ["oidc:ops"]],
  ["an unverified address", { email_verified: false }, 401],
  ["no address", { email: undefined }, 401],
  ["an expired token", { exp: Math.floor(Date.now() / 1000) - 60 }, 401],
  ["another audience", { aud: "wiki" }, 401],
  ["the audience of jobs", { aud: "edge" }, 401],
  ["another value of a required claim", { hd: "example.org" }, 401],
  ["a list that contains the required value", { hd: [1, "example.com"] }, ["oidc:ops"]],
  ["a missing required claim", { hd: undefined }, 401],
];

const jobRows: readonly Row[] = [
  ["a valid token", {}, ["ci:any-ref", "ci:shop"]],
  ["a tag that matches by prefix", { ref: "refs/tags/v1.2" }, ["ci:any-ref", "ci:shop"]],
  ["another branch", { ref: "refs/heads/main-2" }, ["ci:any-ref"]],
  ["a missing claim", { ref: undefined }, ["ci:any-ref"]],
  ["a number where a string is required", { ref: 1 }, ["ci:any-ref"]],
  ["a groups claim", { groups: ["system:masters", "ops"] }, ["ci:any-ref", "ci:shop"]],
  [
    "claims with unusual characters",
    { aud: "lab", "https://ci.example/a.b": 'x" || true || "\\é' },
    ["ci:odd"],
  ],
  ["another repository", { repository: "acme/shop-2" }, 401],
  ["the audience of another entry", { aud: "lab" }, 401],
  ["the audience of people", { aud: "kubernetes" }, 401],
  ["an expired token", { exp: Math.floor(Date.now() / 1000) - 60 }, 401],
];

for (const version of apiServerVersions) {
  for (const isShared of [false, true]) {
    const issuers = isShared ? "one issuer for people and CI jobs" : "an issuer each for people and CI jobs";

    describeLong(`The API server ${version} with ${issuers}`, () => {
      let folder: string;
      let people: Issuer;
      let ci: Issuer;
      let server: OidcServer;

      before(async () => {
        folder = await mkdtemp(join(tmpdir(), "keelson-oidc-"));
        people = await Issuer.start();
        ci = isShared ? people : await Issuer.start();
        const common = { issuer: ci.url, ca: ci.ca, audience: "edge" };
        const oidc = {
          issuer: people.url,
          ca: people.ca,
          clientId: "kubernetes",
          requiredClaims: { hd: "example.com" },
          ci: {
            // Close to the limit, because the API server must compile and evaluate that many.
            ...Object.fromEntries(
              Array.from({ length: 600 }, (_, index) => [
                `j${index}`,
                { ...common, claims: { repository: `acme/${index}` } },
              ]),
            ),
            shop: {
              ...common,
              claims: { repository: "acme/shop", ref: ["refs/heads/main", "refs/tags/v*"] },
            },
            "any-ref": { ...common, claims: { repository: "acme/shop" } },
            odd: { ...common, audience: "lab", claims: { "https://ci.example/a.b": 'x" || true || "\\é' } },
          },
        };
        server = await startOidcServer(folder, oidc, version);
        for (const token of [people.token(person), ci.token(job)]) {
          const probe = async () => ((await server.whoIs(token)) === 401 ? undefined : true);
          await waitFor({ what: "the API server to discover the issuer", deadlineMs: 60_000, probe });
        }
      });

      after(async () => {
        await people.stop();
        await ci.stop();
        await rm(folder, { recursive: true, force: true });
        await server.stop();
      });

      const userOf = (username: string, groups: Row[2]): User | 401 =>
        groups === 401 ? 401 : { username, groups };

      for (const [title, changes, expected] of personRows) {
        it(`${expected === 401 ? "rejects" : "accepts"} a person with ${title}`, async () => {
          const user = await server.whoIs(people.token({ ...person, ...changes }));

          assert.deepEqual(user, userOf("oidc:ada@example.com", expected));
        });
      }

      for (const [title, changes, expected] of jobRows) {
        it(`${expected === 401 ? "rejects" : "accepts"} a job with ${title}`, async () => {
          const user = await server.whoIs(ci.token({ ...job, ...changes }));

          assert.deepEqual(user, userOf(`ci:${new URL(ci.url).host}#repo:acme/shop`, expected));
        });
      }

      it("prefixes a user name that looks like a node's", async () => {
        const user = await server.whoIs(people.token({ ...person, email: "system:node:cp1" }));

        assert.deepEqual(user, { username: "oidc:system:node:cp1", groups: ["oidc:ops"] });
      });

      it("rejects a token that another key has signed", async () => {
        const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });

        assert.equal(await server.whoIs(people.token(person, privateKey)), 401);
      });
    });
  }
}
