import assert from "node:assert/strict";
import type { Session } from "../store/port.ts";
import { fc } from "../testing/fast_check.ts";
import { explain, summaryOf } from "./explanation.ts";
import { rosterOf } from "./roster.ts";
import { contactText, type ListedNode, listedNodeOf, standbyOf } from "./session_notes.ts";

/** A member that can't reach those with these letters. */
function member(name: string, cut = "", notes = {}, more = {}): ListedNode {
  const links = { silent: [...cut], unreachable: [...cut] };
  return {
    node: name,
    boot: name,
    peer: `${name}:7400`,
    key: "k",
    leaseUntilMs: 1,
    isStandby: false,
    notes: {
      roles: ["gateway", "worker"],
      process: "",
      skewMs: 0,
      admittedMs: 0,
      ...links,
      ...notes,
    },
    ...more,
  } as unknown as ListedNode;
}

function membersOf(...living: ListedNode[]): string {
  const { members } = rosterOf({ living, lapsed: [], storeNowMs: 0 });
  return members.map(({ node }) => node).sort().join("");
}

Deno.test("the smaller side steps out, even before all have noticed", () => {
  assert.equal(membersOf(member("a", "bc"), member("b"), member("c")), "bc");
  assert.equal(membersOf(member("a", "b"), member("b"), member("c")), "ac");
  assert.equal(membersOf(member("a"), member("b", "a"), member("c", "", { silent: ["a"] })), "bc");
  assert.equal(
    membersOf(member("a"), member("b"), ...[..."cde"].map((n) => member(n, "ab"))),
    "cde",
  );
});

Deno.test("the only node of a role stays, unless it is the one that is cut off", () => {
  const [gateway, worker] = [{ roles: ["gateway"] }, { roles: ["worker"] }];
  const of = (most: object, last: object) =>
    membersOf(member("a", "c", most), member("b", "", most), member("c", "", last));
  assert.deepEqual([of(worker, gateway), of(gateway, worker)], ["bc", "bc"]);
  assert.equal(
    membersOf(member("a", "bc", gateway), member("b", "", worker), member("c", "", worker)),
    "bc",
  );
  assert.equal(membersOf(member("a", "b", gateway), member("b", "", worker)), "b");
});

Deno.test("processes without notes outvote no member", () => {
  const others = [..."bc"].map((name) => member(name, "", {}, { notes: undefined }));
  assert.equal(membersOf(member("a", "bc"), ...others), "a");
});

Deno.test("for any links: members reach each other, and neither order nor newcomers matter (roster.R1, roster.R2)", async () => {
  const names = [..."abcdefg"];
  const drawn = fc.record({ cut: fc.subarray(names, { maxLength: 3 }), isStandby: fc.boolean() });
  await fc.assert(fc.property(fc.array(drawn, { minLength: 1, maxLength: 7 }), (all) => {
    const living = all.map(({ cut, isStandby }, at) =>
      member(names[at]!, cut.join("").replace(names[at]!, ""), {}, { isStandby })
    );
    const members = membersOf(...living);
    const admitted = living.filter(({ isStandby }) => !isStandby);
    const cutOf = (name: string) => all[names.indexOf(name)]!.cut.filter((one) => one !== name);
    for (const { node } of admitted) {
      const isCut = [...members].some((one) =>
        cutOf(one).includes(node) || cutOf(node).includes(one)
      );
      assert.equal(members.includes(node), !isCut);
    }
    assert.equal(membersOf(...living.toReversed()), members);
    assert.equal(membersOf(...admitted), members);
  }));
});

Deno.test("sessions keep their notes, begin with their address and key, and may be damaged", () => {
  for (const isStandby of [false, true]) {
    const one = member("a", "b", { process: "web 1,\n\u2028pid 4" }, {
      isStandby,
      secondKey: "k2",
    });
    const contact = contactText(one);
    assert.deepEqual(
      listedNodeOf({ ...isStandby ? standbyOf(one) : one, leaseUntilMs: 1, contact }),
      one,
    );
    assert.deepEqual(contact.split(" ", 2), [isStandby ? "" : "a:7400", "k"]);
  }
  for (const rest of ["", " {", " null", ' {"notes":{"silent":1}}']) {
    const { peer, key, notes } = listedNodeOf({ boot: "a", contact: `a:1 k${rest}` } as Session);
    assert.deepEqual([peer, key, notes], ["a:1", "k", undefined]);
  }
});

Deno.test("explain() names the setting that keeps nodes apart", () => {
  const loopback = { peer: "127.0.0.1:4000", key: "" };
  const cases = [
    [{ peer: "" }, {}, /by b, without an address.*node\.peer/],
    [{ key: "other" }, {}, /by b \(b:7400\), with another cluster key/],
    [loopback, {}, /without a cluster key.*security\.curve/],
    [loopback, loopback, /set node\.peer to "0.0.0.0:7400"/],
    [{ peer: "[fd00::2]:7400" }, {}, /open node\.peer's port.*node\.advertise/],
    [{}, { peer: "" }, /joins no cluster, because node\.peer is null/],
  ] as const;
  for (const [other, own, advice] of cases) {
    const one = member("a", "", { whyAlone: "node.peer is null" }, own);
    assert.match(explain(one, { reason: "unreachable", by: [member("b", "", {}, other)] }), advice);
  }
});

Deno.test("explain() gives equal and lost addresses their own advice, at either end", () => {
  const told = (one: ListedNode, other: ListedNode) =>
    explain(one, { reason: "unreachable", by: [other] });
  const addressFault = "has the address 10.0.0.3, which its machine has lost";
  const twin = member("b", "", {}, { peer: "a:7400" });
  assert.match(told(member("a"), twin), /advertises the same address as b: give each node/);
  assert.match(told(member("a", "", { addressFault }), member("b")), /, and has the address/);
  assert.match(
    told(member("a"), member("b", "", { addressFault })),
    /, and node b has the address/,
  );
});

Deno.test("a node that is replaced by one without a cluster key isn't told to use --id", () => {
  const whyAlone = "its API asks for keys, so its links need one too";
  const exclusion = { reason: "replaced", by: [member("a", "", { whyAlone })] } as const;
  for (const text of [explain(member("a"), exclusion), summaryOf(member("a").node, exclusion)]) {
    assert.match(text, /joins no cluster, because its API asks for keys/);
    assert.doesNotMatch(text, /--id/);
  }
  assert.match(explain(member("a"), { reason: "replaced", by: [member("a")] }), /--id/);
});

Deno.test("of two equal members that can't reach each other, the one that joined first stays", () => {
  const [early, late] = [{ admittedMs: 1 }, { admittedMs: 2 }];
  assert.equal(membersOf(member("a", "b", early), member("b", "a", late)), "a");
  assert.equal(membersOf(member("a", "b", late), member("b", "a", early)), "b");
});

Deno.test("a member with a wrong clock steps out for another member, but not for a node on standby (roster.R1, roster.R4)", () => {
  const wrong = member("a", "", { hasWrongClock: true });
  assert.equal(membersOf(wrong, member("b")), "b");
  assert.equal(membersOf(wrong, member("b", "", {}, { isStandby: true })), "a");
});

Deno.test("a slow node stays unless another can take over its role (roster.R5)", () => {
  const roles = ["worker"];
  const nodes = [
    member("g", "", { roles: ["gateway"] }),
    member("s", "", { roles, slow: { cause: "store", ms: 200 } }),
  ];
  assert.equal(membersOf(...nodes), "gs");
  assert.equal(membersOf(...nodes, member("w", "g", { roles }, { isStandby: true })), "gs");
  assert.equal(membersOf(...nodes, member("w", "", { roles })), "gw");
});

Deno.test("of equal sides, the one with the workers stays, if all have noted their delays", () => {
  const none = { usualMs: 0, worstMs: 0 };
  const delays = { store: none, pauses: none, links: {} };
  const called = member("b", "a", { delays, workers: "calling" });
  assert.equal(membersOf(member("a", "b", { delays }), called), "b");
  assert.equal(membersOf(member("a", "b"), called), "a");
});
