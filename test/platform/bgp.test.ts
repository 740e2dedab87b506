import assert from "node:assert/strict";
import { render } from "../../constructs/testing/index.ts";
import { namespaceOf } from "../../platform/add-on.ts";
import { planAddOns, type PlatformSpec } from "../../platform/plan.ts";
import { validateAddOns } from "../../platform/validate.ts";
import { interruptions } from "../../stacks/components/add-ons/bgp-sessions.ts";
import { smallCluster } from "./cluster.ts";

const peer = { address: "10.0.0.1", asn: 64_513 };

function withBgp(changes: object, addresses = ["198.51.100.0/28"]): PlatformSpec {
  return { loadBalancer: { addresses, bgp: { asn: 64_512, peers: [peer], ...changes } } };
}

describe("The load balancer with BGP", () => {
  it("renders a peer for each router, and no layer 2 advertisement", () => {
    const second = { address: "10.0.1.1", asn: 64_512, port: 1179, nodeSelector: { rack: "b" } };
    const spec = withBgp({ peers: [peer, second], holdTime: "9s", communities: ["64512:100"] });
    const plan = planAddOns(spec, smallCluster)[0]!;

    const app = render(plan.render, {
      namespace: namespaceOf(plan),
      profile: { kubernetes: "1.35", podSecurity: plan.podSecurity },
    });

    app.expectFindings();
    const specs = (kind: RegExp) =>
      (app.objects as readonly { kind: string; spec?: object }[]).flatMap((each) =>
        kind.test(each.kind) ? [each.spec] : [],
      );
    const shared = { myASN: 64_512, holdTime: "9s" };
    assert.deepEqual(specs(/Advertisement/), [{ ipAddressPools: ["platform"], communities: ["64512:100"] }]);
    assert.deepEqual(specs(/BGPPeer/), [
      { ...shared, peerAddress: "10.0.0.1", peerASN: 64_513 },
      {
        ...shared,
        peerAddress: "10.0.1.1",
        peerASN: 64_512,
        peerPort: 1179,
        nodeSelectors: [{ matchLabels: { rack: "b" } }],
      },
    ]);
  });

  const rows: Readonly<Record<string, readonly [PlatformSpec, RegExp]>> = {
    "no peers": [withBgp({ peers: [] }), /bgp\.peers: expected at least 1/],
    "the ASN 0": [withBgp({ asn: 0 }), /bgp\.asn: expected an integer from 1/],
    "a host name": [withBgp({ peers: [{ ...peer, address: "router" }] }), /expected the IPv4 address/],
    "a repeated router": [
      withBgp({ peers: [peer, peer] }),
      /peers\[1\]\.address: "10.0.0.1" is listed twice/,
    ],
    "a router in the pool": [withBgp({}, ["10.0.0.0/28"]), /overlaps bgp\.peers\[0\]/],
    "an invalid label": [
      withBgp({ peers: [{ ...peer, nodeSelector: { rack: "Rack A" } }] }),
      /a label value/,
    ],
    "a short hold time": [withBgp({ holdTime: "2s" }), /from "3s"/],
    "a large community": [withBgp({ communities: ["4200000001:1"] }), /two numbers up to 65535/],
    "IPv6 addresses": [withBgp({}, ["fd00::/120"]), /announces only IPv4/],
    "a long password, without showing it": [
      withBgp({ peers: [{ ...peer, password: "x".repeat(81) }] }),
      /^(?!.*xxx).*longer than 80 bytes/,
    ],
  };
  for (const [what, [spec, expected]] of Object.entries(rows))
    it(`refuses ${what}`, () => {
      const problems = validateAddOns(spec, true).map(({ where, message }) => `${where}: ${message}`);

      assert.match(problems.join(), expected);
    });
});

describe("The interruptions that a preview of the load balancer names", () => {
  const name = "edge-load-balancer";
  const layer2 = [{ type: "keelson:index:Workload", name, outputs: {} }];
  const bgp = [...layer2, { type: "keelson:index:BgpSessions", name, outputs: { sessions: { a: "1" } } }];

  for (const [what, state, wanted, expected] of [
    ["a new add-on", [], { a: "1" }, /^$/],
    ["layer 2 as it is", layer2, undefined, /^$/],
    ["a further router", bgp, { a: "1", b: "2" }, /^$/],
    ["turning BGP on", layer2, { a: "1" }, /from layer 2 to BGP/],
    ["turning BGP off", bgp, undefined, /from BGP to layer 2/],
    ["a changed router", bgp, { a: "2" }, /^restart the BGP sessions with a,/],
    ["a removed router", bgp, { b: "2" }, /^close the BGP sessions with a,/],
  ] as const)
    it(`are right for ${what}`, () => {
      assert.match(interruptions(name, state, wanted).join(), expected);
    });
});
