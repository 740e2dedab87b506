import assert from "node:assert/strict";
import { isolationRuleset, bridgeRules } from "../../../../internal/machines/nspawn/firewall.ts";

const open = "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n";
const closed = "-P INPUT DROP\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n-A FORWARD -j DOCKER-USER\n";
const input = ["INPUT", "-i", "kl1", "-j", "ACCEPT"];
const forward = ["FORWARD", "-i", "kl1", "-o", "kl1", "-j", "ACCEPT"];

describe("bridgeRules", () => {
  const rows = [
    ["no iptables", "", true, []],
    ["nothing is dropped", open, true, []],
    ["everything is dropped, frames of a bridge are not seen", closed, false, [input]],
    ["everything is dropped, frames of a bridge are seen", closed, true, [input, forward]],
  ] as const;
  for (const [name, listing, filtersBridges, rules] of rows) {
    it(`adds what is needed: ${name}`, () => {
      assert.deepEqual(bridgeRules(listing, filtersBridges, "kl1"), rules);
    });
  }
});

describe("boundary", () => {
  const link = { bridge: "kl1", gateway: "10.128.0.1" };

  it("opens what listens on the fleet's own address alone, and refuses the rest at once", () => {
    const rules = isolationRuleset(link, true)
      .split("\n")
      .map((line) => line.trim());

    assert.ok(rules.includes('iifname != "kl1" return'));
    const accepted = rules.filter((rule) => rule.endsWith(" accept"));
    assert.deepEqual(accepted, [
      "ct state established,related accept",
      "meta l4proto { icmp, ipv6-icmp } accept",
      "ip daddr 10.128.0.1 socket wildcard 0 accept",
      "ip daddr 10.128.0.1 meta l4proto tcp socket transparent 0 accept",
    ]);
    assert.ok(rules.indexOf("reject") > rules.indexOf(accepted.at(-1) ?? ""));
  });

  it("keeps to that address where the kernel cannot ask for sockets", () => {
    assert.match(isolationRuleset(link, false), /ip daddr 10\.128\.0\.1 accept/);
  });

  it("replaces the table that was there", () => {
    const [first, second, third] = isolationRuleset(link, true).split("\n");

    assert.equal(second, `delete ${first ?? ""}`);
    assert.equal(third, `${first ?? ""} {`);
  });
});
