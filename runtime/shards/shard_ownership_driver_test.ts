import assert from "node:assert/strict";
import type { ShardId } from "../ids.ts";
import { LAPSE_LOOK_MS, SESSION_RENEW_MS, SESSION_TTL_MS, STORE_RETRY_MIN_MS } from "../limits.ts";
import { settle, VirtualClock } from "../testing/virtual_clock.ts";
import { claimantOf, ControlledStore, shardsOf } from "../testing/controlled_store.ts";
import { type OwnershipOptions, ShardOwnership } from "./shard_ownership_driver.ts";
import { NO_NEXT_OWNER, PLAIN_OWNERSHIP } from "../testing/wiring.ts";

const SHARDS = 4;
const S0 = 0 as ShardId;
const TTL = { ttlMs: SESSION_TTL_MS, opening: false };

function setup(more: Partial<OwnershipOptions> = {}) {
  const clock = new VirtualClock();
  const wire = new ControlledStore(clock, { shards: SHARDS });
  const events: string[] = [];
  const ownership = new ShardOwnership({
    ...PLAIN_OWNERSHIP,
    clock,
    store: wire.store,
    claimant: claimantOf("a1"),
    shards: shardsOf(SHARDS),
    gained: (shards) => events.push(`gained ${shards}`),
    lost: (shards) => events.push(`lost ${shards}`),
    health: (fault) => fault && events.push(fault.code),
    ...more,
  });
  const start = async () => {
    ownership.start();
    await settle();
    events.length = 0;
  };
  /** Another node opens a session and takes what it can. */
  const rival = async (name = "b1", shards = [S0]) => {
    await wire.truth.renew(claimantOf(name), { ttlMs: SESSION_TTL_MS, opening: true });
    return wire.truth.acquire(claimantOf(name), shards);
  };
  return { clock, wire, events, ownership, start, rival };
}

Deno.test("start() opens the session, takes every free shard and announces them once (shards.O4)", async () => {
  const { ownership, events, clock } = setup();
  ownership.start();
  assert.equal(ownership.hasValidLease, false);
  await settle();
  assert.deepEqual(events, ["gained 0,1,2,3"]);
  assert.equal(ownership.count, SHARDS);
  assert.equal(ownership.epochOf(S0), 1);
  assert.ok(ownership.hasValidLease);
  await clock.pass(10 * SESSION_RENEW_MS);
  assert.deepEqual(events, ["gained 0,1,2,3"]);
});

Deno.test("start() takes shards of a live owner only once that one has lapsed", async () => {
  const { ownership, rival, clock, events } = setup();
  await rival();
  ownership.start();
  await settle();
  assert.deepEqual(events, ["gained 1,2,3"]);
  assert.equal(ownership.epochOf(S0), undefined, "shards.O1: never a guess");
  await clock.pass(SESSION_TTL_MS + SESSION_RENEW_MS);
  assert.deepEqual(events, ["gained 1,2,3", "gained 0"]);
  assert.equal(ownership.epochOf(S0), 2);
});

Deno.test("a session that is not renewed is checked as soon as it lapses, and its shards are taken", async () => {
  const seen: number[] = [];
  const { ownership, rival, clock } = setup({
    observed: (_, { sessions, storeNowMs }) =>
      seen.push(sessions.filter(({ leaseUntilMs }) => leaseUntilMs > storeNowMs).length),
  });
  await clock.pass(100);
  await rival();
  await clock.pass(SESSION_RENEW_MS - 100);
  ownership.start();
  await clock.pass(SESSION_TTL_MS - SESSION_RENEW_MS + 100);
  assert.equal(ownership.epochOf(S0), undefined);
  await clock.pass(LAPSE_LOOK_MS);
  assert.equal(ownership.epochOf(S0), 2);
  assert.deepEqual(seen, [2, 2, 2, 2, 1], "one look more than renewals, while all is well none");
});

Deno.test("after a renewal from a store that may have lost data, shards that it doesn't know are acquired anew (shards.O2)", async () => {
  const seen: string[] = [];
  const { ownership, wire, clock, start, events } = setup({
    storeRolledBack: (shards) => seen.push(`set back ${shards}`),
  });
  await start();
  const { renew } = wire.store;
  wire.store.renew = async (...asked) => {
    wire.store.renew = renew;
    return { ...await renew.apply(wire.store, asked), forgetful: true };
  };
  // The store's fence of shard 0 is from before this node's acquisition.
  const { fences } = wire.truth;
  wire.truth.fences = async () => {
    wire.truth.fences = fences;
    return (await fences.call(wire.truth)).map((fence) => ({
      ...fence,
      epoch: fence.shard === S0 ? 0 : fence.epoch,
    }));
  };
  await clock.pass(SESSION_RENEW_MS);
  assert.deepEqual(events, ["lost 0", "gained 0"]);
  assert.deepEqual(seen, ["set back 1,2,3"]);
  assert.deepEqual([ownership.count, ownership.epochOf(S0)], [SHARDS, 2]);
  await clock.pass(2 * SESSION_RENEW_MS);
  assert.equal(seen.length, 1, "told once");
});

Deno.test("alone, a node keeps shards that it acquired again without an answer, and checks them", async () => {
  const seen: string[] = [];
  for (const more of [{}, { observed: () => {} }]) {
    const { ownership, wire, clock, start, events } = setup({
      storeRolledBack: (shards) => seen.push(`set back ${shards}`),
      ...more,
    });
    await start();
    await wire.truth.acquire(claimantOf("a1"), [S0]);
    wire.always(() => ({ fault: "unavailable" }));
    await clock.pass(2 * SESSION_TTL_MS);
    wire.always(() => ({}));
    events.length = 0;
    await clock.pass(SESSION_TTL_MS);
    assert.deepEqual(events, "observed" in more ? ["lost 0", "gained 0"] : []);
    assert.ok(ownership.epochOf(S0)! >= 2);
  }
  assert.deepEqual(seen, ["set back 0,1,2,3"]);
});

Deno.test("renewal goes on after faults of every kind, and the lease ends meanwhile (shards.O3, shards.T1)", async () => {
  const { ownership, wire, clock, start, events } = setup();
  await start();
  wire.always(() => ({ fault: "unavailable" }));
  await clock.pass(SESSION_TTL_MS);
  assert.equal(ownership.hasValidLease, false);
  assert.equal(ownership.count, SHARDS, "nobody else has taken them");
  wire.always(() => ({}));
  events.length = 0;
  await clock.pass(2 * STORE_RETRY_MIN_MS);
  assert.ok(ownership.hasValidLease);
  assert.deepEqual(events, [], "no shard was lost or gained");
});

Deno.test("a lapse gives up exactly the shards whose fences changed, before there is a valid lease (shards.O2)", async () => {
  const { ownership, wire, clock, start, events, rival } = setup();
  await start();
  wire.always(() => ({ fault: "unavailable" }));
  await clock.pass(SESSION_TTL_MS + 1);
  await rival();
  events.length = 0;
  wire.always(({ op }) => op === "fences" ? { delayMs: 10 } : {});
  await clock.pass(STORE_RETRY_MIN_MS + 5);
  assert.equal(ownership.hasValidLease, false);
  await clock.pass(10);
  assert.deepEqual(events, ["lost 0"]);
  assert.equal(ownership.epochOf(S0), undefined);
  assert.equal(ownership.epochOf(1 as ShardId), 1);
  assert.ok(ownership.hasValidLease);
});

Deno.test("a lapse compares the fences even when the first comparison fails (shards.O2)", async () => {
  const { ownership, wire, clock, start, events, rival } = setup();
  await start();
  wire.always(() => ({ fault: "unavailable" }));
  await clock.pass(SESSION_TTL_MS + 1);
  await rival();
  wire.always(() => ({}));
  wire.next("fences", { fault: "timeout-before" });
  events.length = 0;
  await clock.pass(4 * STORE_RETRY_MIN_MS);
  assert.deepEqual(events, ["timeout", "lost 0"]);
  assert.ok(ownership.hasValidLease);
});

Deno.test("fenced() gives the shard up at once and claims it again soon (shards.O2)", async () => {
  const { ownership, clock, start, events } = setup();
  await start();
  ownership.fenced(S0, 7);
  assert.equal(events.length, 0, "an epoch that is not ours any more says nothing");
  ownership.fenced(S0, 1);
  assert.deepEqual(events, ["lost 0"]);
  assert.equal(ownership.epochOf(S0), undefined);
  await clock.pass(0);
  assert.deepEqual(events, ["lost 0", "gained 0"]);
  assert.equal(ownership.epochOf(S0), 2);
});

Deno.test("fenced() during a renewal leads to another one at once, not to a second beside it (shards.O3)", async () => {
  const { ownership, wire, clock, start, events } = setup();
  await start();
  wire.next("renew", { replyDelayMs: 20 });
  await clock.pass(SESSION_RENEW_MS + 5);
  wire.calls.length = 0;
  ownership.fenced(S0, 1);
  await clock.pass(10);
  assert.deepEqual(wire.calls, []);
  await clock.pass(10);
  assert.deepEqual(events, ["lost 0", "gained 0"]);
});

Deno.test("reacquire() raises the epoch and announces no shard that was owned before (shards.O1, shards.O4)", async () => {
  const { ownership, start, events } = setup();
  await start();
  assert.equal(await ownership.reacquire(S0), true);
  assert.equal(ownership.epochOf(S0), 2);
  assert.deepEqual(events, []);
});

Deno.test("reacquire() gives up a shard that another live node owns (shards.O2)", async () => {
  const { ownership, wire, clock, start, events, rival } = setup();
  await start();
  wire.always(({ op }) => op === "renew" ? { fault: "unavailable" } : {});
  await clock.pass(SESSION_TTL_MS + 1);
  await rival();
  events.length = 0;
  assert.equal(await ownership.reacquire(S0), false);
  assert.deepEqual(events, ["lost 0"]);
});

Deno.test("reacquire() after a lapse announces the loss of a shard that another node had in between (shards.O2)", async () => {
  const { ownership, wire, clock, start, events, rival } = setup({ observed: () => {} });
  await start();
  wire.always(({ op }) => op === "renew" ? { fault: "unavailable" } : {});
  await clock.pass(SESSION_TTL_MS + 1);
  await rival();
  await wire.truth.leave(claimantOf("b1"));
  // The session is open again, but the fences can't be read.
  wire.always(({ op }) => op === "fences" ? { fault: "unavailable" } : {});
  await clock.pass(SESSION_RENEW_MS);
  events.length = 0;
  assert.equal(await ownership.reacquire(S0), true);
  assert.deepEqual(events, ["lost 0", "gained 0"]);
});

Deno.test("reacquire() announces a shard that was lost while it was under way (shards.O4)", async () => {
  const { ownership, wire, clock, start, events } = setup();
  await start();
  wire.next("acquire", { delayMs: 5 });
  const done = ownership.reacquire(S0);
  wire.always(() => ({ fault: "unavailable" }));
  ownership.fenced(S0, 1);
  await clock.pass(5);
  assert.equal(await done, true);
  assert.deepEqual(events.filter((event) => event !== "unavailable"), ["lost 0", "gained 0"]);
});

Deno.test("an acquisition whose answer comes late never replaces a newer epoch (shards.O1)", async () => {
  const { ownership, wire, clock, start } = setup();
  await start();
  wire.next("acquire", { replyDelayMs: 10 });
  const slow = ownership.reacquire(S0);
  await settle();
  await ownership.reacquire(S0);
  assert.equal(ownership.epochOf(S0), 3);
  await clock.pass(10);
  assert.equal(await slow, true);
  assert.equal(ownership.epochOf(S0), 3);
});

Deno.test("close() gives up everything, ends the session and lets nothing in later (shards.O4)", async () => {
  const { ownership, wire, clock, start, events } = setup();
  await start();
  wire.next("acquire", { replyDelayMs: 10 });
  const late = ownership.reacquire(S0);
  await settle();
  await ownership.close();
  await ownership.close();
  assert.deepEqual(events, ["lost 0,1,2,3"]);
  assert.deepEqual(await wire.truth.sessions(), []);
  assert.ok((await wire.truth.fences()).every(({ owner }) => owner === null));
  await clock.pass(10 * SESSION_RENEW_MS);
  assert.equal(await late, false);
  assert.equal(ownership.count, 0);
  assert.equal(clock.timers, 0);
});

Deno.test("close() does not wait for an unreachable store", async () => {
  const { ownership, wire, start } = setup();
  await start();
  wire.always(() => ({ fault: "unavailable" }));
  await ownership.close();
  assert.equal(ownership.hasValidLease, false);
});

Deno.test("fenced() during a renewal that takes other shards is not forgotten until the next (shards.O3)", async () => {
  const { ownership, wire, clock, start, events } = setup();
  await start();
  wire.next("acquire", { delayMs: 5 });
  ownership.fenced(1 as ShardId, 1);
  await clock.pass(0);
  ownership.fenced(S0, 1);
  await clock.pass(5);
  assert.deepEqual(events, ["lost 1", "lost 0", "gained 1", "gained 0"]);
});

Deno.test("a node whose name another process uses claims nothing while that process lives (shards.O6)", async () => {
  const { ownership, wire, clock, start, events, rival } = setup();
  await start();
  await rival("a2", []);
  await clock.pass(SESSION_RENEW_MS);
  assert.deepEqual(events, ["lost 0,1,2,3"]);
  assert.equal(ownership.hasValidLease, false);
  await rival("a2", shardsOf(SHARDS));
  for (let beat = 0; beat < 20; beat++) {
    await clock.pass(SESSION_RENEW_MS);
    assert.equal((await wire.truth.renew(claimantOf("a2"), TTL)).kind, "live");
  }
  assert.equal(ownership.count, 0);
  assert.ok((await wire.truth.fences()).every(({ owner }) => owner?.boot === "a2"));
});

Deno.test("a slow store costs no lease (shards.O3)", async () => {
  for (const replyDelayMs of [300, 600, 1_000, 1_400]) {
    const { ownership, wire, clock, start } = setup({ observed: () => {} });
    await start();
    wire.always(() => ({ replyDelayMs }));
    for (let ms = 0; ms < 20_000; ms += 25) {
      await clock.pass(25);
      assert.ok(ownership.hasValidLease, `after ${ms} ms with answers ${replyDelayMs} ms late`);
    }
  }
});

Deno.test("start() of a node that is alone takes all its shards in one call", async () => {
  const { wire, clock } = setup();
  const many = shardsOf(4_096);
  const store = new ControlledStore(clock, { shards: 4_096 });
  const ownership = new ShardOwnership({
    ...PLAIN_OWNERSHIP,
    clock,
    store: store.store,
    claimant: claimantOf("a1"),
    shards: many,
    gained: () => {},
    lost: () => {},
    health: () => {},
  });
  ownership.start();
  await settle();
  assert.equal(ownership.count, 4_096);
  assert.deepEqual(store.calls, ["renew", "acquire"]);
  assert.deepEqual(wire.calls, []);
});

Deno.test("moves counts shards gained, lost and released by a hand-over", async () => {
  const { ownership, start, clock } = setup();
  await start();
  assert.deepEqual(ownership.moves, { gained: SHARDS, taken: 0, lost: 0, released: 0 });
  ownership.setWanted([S0], NO_NEXT_OWNER);
  await clock.pass(2 * SESSION_RENEW_MS);
  const gone = SHARDS - 1;
  assert.deepEqual(ownership.moves, { gained: SHARDS, taken: 0, lost: gone, released: gone });
  ownership.fenced(S0, 1);
  assert.deepEqual(ownership.moves, { gained: SHARDS, taken: 0, lost: SHARDS, released: gone });
});

Deno.test("moves counts a shard taken from a session that ends during the claim", async () => {
  const { ownership, rival, clock, wire } = setup({ observed: () => {} });
  await rival("b1", [0] as ShardId[]);
  // The last check before its end finds it alive, and the shard is claimed just afterwards.
  await clock.pass(SESSION_TTL_MS - 5);
  wire.always(({ op }) => op === "acquire" ? { delayMs: 10 } : {});
  ownership.start();
  await clock.pass(20);
  assert.deepEqual([ownership.moves.gained, ownership.moves.taken], [SHARDS, 1]);
});

Deno.test("moves tells shards taken from dead nodes from those released by live ones", async () => {
  const { ownership, rival, clock, wire } = setup({ observed: () => {} });
  await rival("b1", [0, 1] as ShardId[]);
  ownership.start();
  await settle();
  assert.deepEqual([ownership.moves.gained, ownership.moves.taken], [2, 0]);
  await wire.truth.release(claimantOf("b1"), [S0]);
  await wire.truth.renew(claimantOf("b1"), TTL);
  await clock.pass(2 * SESSION_RENEW_MS);
  assert.deepEqual([ownership.moves.gained, ownership.moves.taken], [3, 0]);
  await clock.pass(SESSION_TTL_MS);
  assert.deepEqual([ownership.moves.gained, ownership.moves.taken], [4, 1]);
});
