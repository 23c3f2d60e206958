import assert from "node:assert/strict";
import { JOIN_RETRY_MAX_MS, JOIN_RETRY_MIN_MS, SEEDS_RECHECK_MS } from "../limits.ts";
import { settle, VirtualClock } from "../testing/virtual_clock.ts";
import { type GossipWire, Membership } from "./membership_driver.ts";
import { bootOf, identityOf } from "./testing/member_fixtures.ts";

type Handler = (message: unknown, from: string) => void;

/** A network of nodes on one clock: a message arrives a millisecond later, unless its connection is cut. */
class TestMembers {
  readonly clock = new VirtualClock();
  readonly sent: { from: string; to: string; kind: unknown }[] = [];
  readonly cut = new Set<string>();
  readonly #handlers = new Map<string, Handler>();

  wire(address: string): GossipWire {
    return {
      send: (to, message) => {
        this.sent.push({ from: address, to, kind: (message as { kind: unknown }).kind });
        if (this.cut.has(address) || this.cut.has(to)) return;
        const text = JSON.stringify(message);
        this.clock.after(1, () => this.#handlers.get(to)?.(JSON.parse(text), address));
      },
      receive: (handler) => void this.#handlers.set(address, handler),
    };
  }

  hear(address: string, message: unknown): void {
    this.#handlers.get(address)?.(message, "stranger:1");
  }

  node(boot: string, seeds: readonly string[] = [], names: Record<string, readonly string[]> = {}) {
    const changes: string[] = [];
    const rivals: string[] = [];
    let seed = 1;
    const membership = new Membership({
      clock: this.clock,
      wire: this.wire(`${boot}:1`),
      identity: identityOf(boot),
      chance: () => (seed = seed * 16_807 % 2_147_483_647) / 2_147_483_647,
      seeds,
      resolve: (host) =>
        host in names ? Promise.resolve(names[host] ?? []) : Promise.resolve([host]),
      changed: ({ member, from, to }) => void changes.push(`${member.boot} ${from}→${to}`),
      superseded: (by) => void rivals.push(by.boot),
      isDistrusted: () => false,
      answered: () => {},
    });
    membership.start();
    const sees = () =>
      membership.members().slice(1).map(({ boot, state }) => `${boot} ${state}`).sort();
    return { membership, changes, rivals, sees, names };
  }
}

Deno.test("nodes find each other through a seed, and report changes", async () => {
  const cluster = new TestMembers();
  const a = cluster.node("a1");
  const b = cluster.node("b1", ["a1:1"]);
  const c = cluster.node("c1", ["a1:1"]);
  await cluster.clock.pass(2_000);
  assert.deepEqual(a.sees(), ["b1 alive", "c1 alive"]);
  assert.deepEqual(b.sees(), ["a1 alive", "c1 alive"]);
  assert.deepEqual(c.changes.sort(), ["a1 null→alive", "b1 null→alive"]);
  b.membership.describe({ draining: true });
  await cluster.clock.pass(1_000);
  assert.ok(a.changes.includes("b1 alive→draining"));
});

Deno.test("a node that fell silent is declared dead by all within 4 s", async () => {
  const cluster = new TestMembers();
  const [a, b, c] = [
    cluster.node("a1"),
    cluster.node("b1", ["a1:1"]),
    cluster.node("c1", ["a1:1"]),
  ];
  await cluster.clock.pass(2_000);
  c.membership.close();
  await cluster.clock.pass(4_000);
  assert.deepEqual(a.sees(), ["b1 alive", "c1 dead"]);
  assert.deepEqual(b.sees(), ["a1 alive", "c1 dead"]);
});

Deno.test("leave() is seen by all, and resolves when that is announced", async () => {
  const cluster = new TestMembers();
  const [a, b] = [cluster.node("a1"), cluster.node("b1", ["a1:1"])];
  await cluster.clock.pass(2_000);
  let left = false;
  void b.membership.leave().then(() => left = true);
  await cluster.clock.pass(1_000);
  assert.ok(left);
  assert.deepEqual(a.sees(), ["b1 left"]);
  await b.membership.leave();
});

Deno.test("a node whose seeds are silent asks again and again, ever more rarely (membership.MD1)", async () => {
  const cluster = new TestMembers();
  cluster.node("b1", ["a1:1"]);
  const asked = () =>
    cluster.sent.filter(({ to, kind }) => to === "a1:1" && kind === "sync").length;
  await cluster.clock.pass(JOIN_RETRY_MIN_MS * 3 + 10);
  assert.equal(asked(), 3);
  await cluster.clock.pass(60_000);
  assert.ok(asked() >= 60_000 / JOIN_RETRY_MAX_MS, `${asked()}`);
  const a = cluster.node("a1");
  await cluster.clock.pass(JOIN_RETRY_MAX_MS + 100);
  assert.deepEqual(a.sees(), ["b1 alive"]);
});

Deno.test("seeds' names are resolved at each attempt (membership.MD1)", async () => {
  const cluster = new TestMembers();
  const names: Record<string, readonly string[]> = { "nodes.example": ["nowhere"] };
  const b = cluster.node("b1", ["nodes.example:1"], names);
  cluster.node("a1");
  await cluster.clock.pass(1_000);
  assert.deepEqual(b.sees(), []);
  names["nodes.example"] = ["a1", "c1"];
  await cluster.clock.pass(JOIN_RETRY_MAX_MS + 1_000);
  assert.deepEqual(b.sees(), ["a1 alive"]);
});

Deno.test("a name that cannot be resolved is asked again (membership.MD1)", async () => {
  const cluster = new TestMembers();
  let known = false;
  const changes: string[] = [];
  const membership = new Membership({
    clock: cluster.clock,
    wire: cluster.wire("b1:1"),
    identity: identityOf("b1"),
    chance: () => 0.5,
    seeds: ["a1:1"],
    resolve: (host) => known ? Promise.resolve([host]) : Promise.reject(new Error("no such host")),
    changed: ({ member }) => void changes.push(member.boot),
    superseded: () => {},
    isDistrusted: () => false,
    answered: () => {},
  });
  membership.start();
  cluster.node("a1");
  await cluster.clock.pass(3_000);
  assert.deepEqual(changes, []);
  known = true;
  await cluster.clock.pass(JOIN_RETRY_MAX_MS + 1_000);
  assert.deepEqual(changes, ["a1"]);
});

Deno.test("two halves that never met find each other through a seed that was missing (membership.MD1)", async () => {
  const cluster = new TestMembers();
  cluster.cut.add("a1:1");
  const a = cluster.node("a1", ["b1:1"]);
  const [b, c] = [cluster.node("b1", ["a1:1", "c1:1"]), cluster.node("c1", ["b1:1"])];
  await cluster.clock.pass(5_000);
  assert.deepEqual([a.sees(), b.sees()], [[], ["c1 alive"]]);
  cluster.cut.clear();
  await cluster.clock.pass(SEEDS_RECHECK_MS + 1_000);
  assert.deepEqual(c.sees(), ["a1 alive", "b1 alive"]);
});

Deno.test("garbage is counted and dropped (membership.MD2)", async () => {
  const cluster = new TestMembers();
  const a = cluster.node("a1");
  for (const garbage of [null, 1, "x", [], {}, { kind: "ping" }, { kind: "sync", from: "x" }]) {
    cluster.hear("a1:1", garbage);
  }
  await settle();
  assert.equal(a.membership.counts.undecodable, 7);
  assert.deepEqual(a.sees(), []);
});

Deno.test("a node learns that another was started under its name", async () => {
  const cluster = new TestMembers();
  cluster.node("b1");
  const old = cluster.node("a1", ["b1:1"]);
  await cluster.clock.pass(2_000);
  cluster.node("a2", ["b1:1"]);
  await cluster.clock.pass(2_000);
  assert.deepEqual(old.rivals, ["a2"]);
});

Deno.test("noteTraffic() and setOwnLoad() reach the machine, and a closed node sets no timers", async () => {
  const cluster = new TestMembers();
  const [a, b] = [cluster.node("a1"), cluster.node("b1", ["a1:1"])];
  await cluster.clock.pass(2_000);
  b.membership.setOwnLoad({ running: 7, waiting: 1 });
  b.membership.noteTraffic(bootOf("a1"));
  await cluster.clock.pass(3_000);
  assert.deepEqual(a.membership.members()[1]?.load, { running: 7, waiting: 1 });
  a.membership.close();
  b.membership.close();
  cluster.clock.advance(10);
  assert.equal(cluster.clock.timers, 0);
});

Deno.test("a node that lost sight of all others looks for them at once (membership.MD1)", async () => {
  const cluster = new TestMembers();
  cluster.node("a1");
  const b = cluster.node("b1", ["a1:1"]);
  await cluster.clock.pass(2_000);
  cluster.cut.add("a1:1");
  for (let waited = 0; b.sees()[0] !== "a1 dead"; waited++) {
    assert.ok(waited < 10_000);
    cluster.sent.length = 0;
    await cluster.clock.pass(1);
  }
  assert.ok(
    cluster.sent.some(({ from, to, kind }) => `${from} ${to} ${kind}` === "b1:1 a1:1 sync"),
  );
});
