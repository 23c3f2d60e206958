import assert from "node:assert/strict";
import { TestCluster, type TestClusterNode } from "../../runtime/cluster/testing/test_cluster.ts";
import { LARGE_ACTOR_CHARS } from "../../runtime/limits.ts";
import type { FaultPlan } from "../../runtime/store/faulty_store.ts";
import type { StoreOp } from "../../runtime/store/wrapped_driver.ts";
import { counterDraft } from "../../runtime/testing/counter.ts";
import type { MessageInFlight } from "../../runtime/transport/memory.ts";
import { inOrder, resendMs, smallOnly } from "../../runtime/transport/testing/bad_links.ts";
import { explain } from "../../runtime/roster/explanation.ts";

const LONG = Deno.env.get("ORRERY_TESTS") === "long";
const ALL = ["a1", "b1", "c1"];
const LOST: FaultPlan = { replyDelayMs: 2_500, fault: "timeout-before" };
const MINUTES_10 = 600_000;

async function setup(names = ALL, { seed = 1, hasPing = false } = {}) {
  const cluster = new TestCluster();
  if (hasPing) Object.assign(cluster.truth, { ping: () => Promise.resolve() });
  const nodes = await cluster.settled(...names);
  const pass = (ms: number) => cluster.clock.pass(ms);
  await pass(10_000);
  const chance = () => (seed = seed * 48_271 % 2_147_483_647) / 2_147_483_647;
  const lateMs = (share: number) => resendMs(share, chance);
  const last = nodes.at(-1)!;
  return {
    cluster,
    nodes,
    last,
    pass,
    chance,
    lateMs,
    endsAtLast: ({ from, to }: MessageInFlight) => [from, to].includes(`${last.boot}:1`),
    loseAtStore(some: readonly TestClusterNode[], share: number) {
      for (const node of some) {
        node.storeFaults = () => ({ delayMs: lateMs(share), replyDelayMs: 1 + lateMs(share) });
      }
    },
    /** These calls get no answer. Each node then tries a commit. */
    failAtStore(some: readonly TestClusterNode[], ops: readonly StoreOp[]) {
      for (const node of some) {
        node.storeFaults = ({ op }) => ops.includes(op) ? LOST : {};
        cluster.create(node, `by-${node.boot}`).catch(() => {});
      }
    },
    /** The owners of the shards, and how often each node has been excluded. */
    async state() {
      const exclusions = nodes.map(({ events }) =>
        events.filter((one) => one === "node.excluded" || one === "node.admitted").join()
          .split("node.admitted").filter((part) => part.includes("node.excluded")).length
      );
      return [[...new Set(await cluster.owners())].sort(), exclusions];
    },
    /** Why the last node is out, as the first one tells it. */
    why() {
      const { view } = nodes[0]!.system.participation;
      const listed = view.others.find(({ boot }) => boot === last.boot)!;
      return explain(listed, view.exclusionOf(last.boot)!);
    },
  };
}

/** The last node is out within 30 s, stays out for ten minutes, and returns after the cure. */
async function assertOut(
  { pass, state, why }: Awaited<ReturnType<typeof setup>>,
  { advice, cure }: { readonly advice: RegExp; readonly cure: () => void },
): Promise<void> {
  for (const ms of [30_000, MINUTES_10]) {
    await pass(ms);
    assert.deepEqual(await state(), [["a1", "b1"], [0, 0, 1]]);
    assert.match(why(), advice);
  }
  cure();
  await pass(45_000);
  assert.deepEqual(await state(), [ALL, [0, 0, 1]]);
}

for (const way of ["both ways", "inwards", "outwards"]) {
  Deno.test(`an idle node whose peers' links pass only small messages, ${way}, is out (roster.K4)`, async () => {
    const scene = await setup();
    const isLost = smallOnly();
    const isHit = ({ from, to }: MessageInFlight) =>
      way !== "inwards" && from === "c1:1" || way !== "outwards" && to === "c1:1";
    scene.cluster.hub.network = { fate: (one) => isHit(one) && isLost(one) ? [] : [1] };
    await assertOut(scene, {
      advice: /only small messages pass between it and a .*, b .*MTU/,
      cure: () => scene.cluster.hub.network = { fate: () => [1] },
    });
  });
}

Deno.test("a newcomer to which only small messages pass never gets a shard", async () => {
  const { cluster, pass } = await setup(["a1", "b1"]);
  const isLost = smallOnly();
  cluster.hub.network = {
    fate: (one) => [one.from, one.to].includes("c1:1") && isLost(one) ? [] : [1],
  };
  const { system } = cluster.start("c1");
  await pass(60_000);
  assert.deepEqual([system.tally().moves.gained, system.participation.isOut], [0, true]);
});

Deno.test("a link that is cut whole gets no advice on its MTU (roster.Z1)", async () => {
  const { cluster, pass, why } = await setup();
  cluster.cut.add("c1:1");
  await pass(30_000);
  assert.match(why(), /open node\.peer's port/);
});

const STORE_FAULTS: [string, StoreOp[], RegExp][] = [
  ["commits fail", ["apply"], /its commits get no answer from the store/],
  [
    "large messages fail",
    ["apply", "echo"],
    /only small messages pass between it and the store.*MTU/,
  ],
  ["reads of the sessions fail too", ["apply", "echo", "sessions"], /only small messages/],
];
for (const [what, ops, advice] of STORE_FAULTS) {
  Deno.test(`a node whose renewals pass while its ${what} is out (roster.L4, roster.SC3)`, async () => {
    const scene = await setup();
    scene.failAtStore([scene.last], ops);
    await assertOut(scene, { advice, cure: () => scene.last.storeFaults = () => ({}) });
  });
}

Deno.test("a node that passes only small messages on all its links is out, and says why (roster.L4)", async () => {
  const scene = await setup();
  const isLost = smallOnly();
  scene.cluster.hub.network = { fate: (one) => scene.endsAtLast(one) && isLost(one) ? [] : [1] };
  scene.failAtStore([scene.last], ["apply", "echo", "sessions"]);
  await assertOut(scene, {
    advice: /only small messages.*MTU/,
    cure() {
      scene.last.storeFaults = () => ({});
      scene.cluster.hub.network = { fate: () => [1] };
    },
  });
});

Deno.test("a node whose renewals fail too tells whether only small messages pass (roster.SC5)", async () => {
  for (const isNarrow of [true, false]) {
    const { last, pass, why } = await setup();
    let echoes = 0;
    last.storeFaults = ({ op }) => isNarrow && op === "echo" && echoes++ % 2 === 0 ? {} : LOST;
    await pass(15_000);
    assert.match(why(), isNarrow ? /only small messages pass/ : /can't reach the store/);
  }
});

Deno.test("commits that fail for all exclude nobody, also if only one node has any (roster.L4)", async () => {
  for (const ops of [["apply"], ["apply", "echo"]] as const) {
    const { nodes, last, failAtStore, pass, state } = await setup();
    for (const node of nodes) {
      node.storeFaults = ({ op }) => ops.some((one) => one === op) ? LOST : {};
    }
    failAtStore([last], ops);
    await pass(120_000);
    assert.deepEqual(await state(), [ALL, [0, 0, 0]]);
  }
});

Deno.test("a node whose commits are refused is out, with the store's error (roster.SC7)", async () => {
  const scene = await setup();
  const { cluster, last } = scene;
  last.storeFaults = ({ op }) => op === "apply" ? { fault: "mismatch" } : {};
  cluster.create(last, "refused").catch(() => {});
  await assertOut(scene, {
    advice: /^the store refuses its commits.*rights.*: store\.apply: injected$/,
    cure: () => last.storeFaults = () => ({}),
  });
});

Deno.test("a long error of the store is marked where it is cut", async () => {
  const scene = await setup();
  const { cluster, last } = scene;
  const message = "x".repeat(400);
  last.storeFaults = ({ op }) => op === "apply" ? { fault: "mismatch", message } : {};
  cluster.create(last, "refused").catch(() => {});
  await assertOut(scene, { advice: /: x{286}…$/, cure: () => last.storeFaults = () => ({}) });
});

Deno.test("a node is out if its work is refused, although its checks' commits pass (roster.SC7)", async () => {
  const { cluster, last, pass, state } = await setup();
  let isWork = false;
  last.storeFaults = ({ op }) => {
    if (op !== "apply" || !isWork) return {};
    isWork = false;
    return { fault: "mismatch" };
  };
  const refuse = async (times: number) => {
    for (let at = 0; at < times; at++) {
      isWork = true;
      cluster.create(last, `refused-${times}-${at}`).catch(() => {});
      await pass(300);
    }
  };
  await refuse(1);
  await pass(30_000);
  assert.deepEqual(await state(), [ALL, [0, 0, 0]]);
  await refuse(50);
  assert.deepEqual(await state(), [["a1", "b1"], [0, 0, 1]]);
});

Deno.test("a refusal that all share, and a full store, exclude no node (roster.SC7, roster.L6)", async () => {
  for (const fault of ["mismatch", "full"] as const) {
    const { cluster, nodes, last, pass, state } = await setup();
    for (const node of fault === "full" ? [last] : nodes) {
      node.storeFaults = ({ op }) => op === "apply" ? { fault } : {};
    }
    for (let at = 0; at < 60; at++) {
      cluster.create(last, `refused-${at}`).catch(() => {});
      await pass(1_000);
    }
    for (const node of nodes) node.storeFaults = () => ({});
    await pass(45_000);
    assert.deepEqual(await state(), [ALL, [0, 0, 0]], fault);
  }
});

Deno.test("commits that wait behind a node's large jobs don't exclude it (roster.SC4)", async () => {
  const { cluster, last, pass, state } = await setup();
  last.storeFaults = ({ op }) => op === "apply" ? LOST : {};
  for (let at = 0; at < 20; at++) {
    const draft = { ...counterDraft(`large-${at}`), body: "x".repeat(LARGE_ACTOR_CHARS + 1) };
    last.system.create(draft).catch(() => {});
    await pass(3_000);
  }
  assert.deepEqual([await state(), cluster.nodes.length], [[ALL, [0, 0, 0]], 3]);
});

Deno.test("calls that wait for a lock in the store, or behind one, exclude no node (roster.SC6)", async () => {
  for (const ops of [["apply"], ["apply", "echo"]]) {
    const { cluster, last, pass, state } = await setup();
    let isWork = false;
    last.storeFaults = ({ op }) => {
      if (!ops.includes(op)) return {};
      const isLocked = isWork && op === "apply";
      if (isLocked) isWork = false;
      return isLocked ? { fault: "locked", replyDelayMs: 1_500 } : LOST;
    };
    for (let at = 0; at < 20; at++) {
      isWork = true;
      cluster.create(last, `locked-${at}`).catch(() => {});
      await pass(3_000);
    }
    assert.deepEqual(await state(), [ALL, [0, 0, 0]]);
  }
});

Deno.test("a process that has stood still is told so before any advice on its network", async () => {
  const scene = await setup();
  scene.failAtStore([scene.last], ["apply", "echo"]);
  await scene.pass(30_000);
  const { view } = scene.nodes[0]!.system.participation;
  const listed = view.others.find(({ boot }) => boot === scene.last.boot)!;
  const delays = { ...listed.notes!.delays!, pauses: { usualMs: 0, worstMs: 669 } };
  const starved = { ...listed, notes: { ...listed.notes!, delays } };
  assert.match(
    explain(starved, view.exclusionOf(listed.boot)!),
    /^its process stood still for up to 669 ms, so check its CPU limit.*; otherwise only small/,
  );
  assert.match(scene.why(), /^only small messages/);
  delays.pauses = { usualMs: 120, worstMs: 167 };
  assert.match(explain(starved, view.exclusionOf(listed.boot)!), /^only small.*MTU.*up to 167 ms/);
});

Deno.test("an idle cluster makes no check of the store, and no probe (roster.SC1, roster.X4)", async () => {
  const { last, pass } = await setup(ALL, { hasPing: true });
  const calls = new Map<StoreOp, number>();
  last.storeFaults = ({ op }) => (calls.set(op, (calls.get(op) ?? 0) + 1), {});
  await pass(MINUTES_10);
  assert.deepEqual(["echo", "apply", "ping"].filter((op) => calls.has(op as StoreOp)), []);
  assert.equal(calls.get("sessions"), calls.get("renew"));
});

Deno.test("a node that loses a tenth of its packets to the store is slow, while all lose 2 % (roster.X2)", async () => {
  const scene = await setup();
  scene.loseAtStore(scene.nodes, 0.02);
  scene.loseAtStore([scene.last], 0.1);
  await assertOut(scene, {
    advice: /round trips to the store were late.*packet loss/,
    cure: () => scene.loseAtStore(scene.nodes, 0),
  });
});

Deno.test("loss that only pings show makes a node with work slow", async () => {
  const { cluster, nodes, last, lateMs, pass, state, why } = await setup(ALL, { hasPing: true });
  last.storeFaults = ({ op }) => op === "ping" ? { replyDelayMs: lateMs(0.1) + lateMs(0.1) } : {};
  for (let at = 0; at < 60; at++) {
    for (const node of nodes) void cluster.create(node, `${node.boot}-${at}`);
    await pass(500);
  }
  assert.deepEqual(await state(), [["a1", "b1"], [0, 0, 1]]);
  assert.match(why(), /round trips to the store were late.*packet loss/);
});

Deno.test("a node that loses 30 % of its packets to the store is slow within 30 s", async () => {
  for (let seed = 1; seed <= (LONG ? 40 : 2); seed++) {
    const { last, loseAtStore, pass } = await setup(ALL, { seed: 7_919 * seed });
    loseAtStore([last], 0.3);
    await pass(30_000);
    assert.ok(last.system.participation.isSlow, `seed ${seed}`);
  }
});

Deno.test("a node that loses a tenth of its packets to its peers is slow", async () => {
  const scene = await setup();
  const { cluster: { hub }, endsAtLast, lateMs } = scene;
  hub.network = { fate: (one) => [1 + (endsAtLast(one) ? lateMs(0.1) : 0)] };
  await assertOut(scene, {
    advice: /round trips to other nodes were late.*packet loss/,
    cure: () => hub.network = { fate: () => [1] },
  });
});

for (const [share, names] of [[0.02, ALL], [0.02, ["a1", "b1"]], [0.06, ALL]] as const) {
  Deno.test(`${names.length} nodes that all lose ${100 * share} % stay (roster.X2)`, async () => {
    const { cluster, nodes, loseAtStore, lateMs, pass, state } = await setup([...names]);
    loseAtStore(nodes, share);
    cluster.hub.network = { fate: () => [1 + lateMs(share)] };
    await pass(MINUTES_10);
    assert.deepEqual(await state(), [names, names.map(() => 0)]);
  });
}

Deno.test("a few unlucky renewals in a row make no node slow (roster.X5)", async () => {
  const { last, pass, state } = await setup();
  for (const tookMs of [[158, 158, 158, 158], [210, 1, 158, 210, 1, 210], [110, 620, 130, 210]]) {
    last.storeFaults = ({ op }) => ({ replyDelayMs: op === "renew" && tookMs.shift() || 1 });
    await pass(20_000);
    assert.deepEqual(await state(), [ALL, [0, 0, 0]]);
  }
});

Deno.test("nodes that all lose 2 % on busy cores stay (roster.X5)", async () => {
  for (let seed = 1; seed <= (LONG ? 20 : 3); seed++) {
    const { cluster, nodes, chance, lateMs, pass, state } = await setup(ALL, {
      seed: 7_919 * seed,
    });
    for (const node of nodes) {
      const connection = inOrder();
      node.storeFaults = () => {
        const busyMs = chance() < 0.15 ? 50 + 120 * chance() : 0;
        const tookMs = 1 + lateMs(0.02) + lateMs(0.02) + busyMs;
        return { replyDelayMs: connection(cluster.clock.monotonicMs(), tookMs) };
      };
    }
    await pass(LONG ? MINUTES_10 : 60_000);
    assert.deepEqual(await state(), [ALL, [0, 0, 0]], `seed ${seed}`);
  }
});

Deno.test("round trips that a node's large jobs hold up are no lost packets (roster.X3)", async () => {
  const { cluster, last, pass, state } = await setup();
  // Each commit takes the whole link for 300 ms.
  let busyUntilMs = 0;
  last.storeFaults = ({ op }) => {
    const nowMs = cluster.clock.monotonicMs();
    if (op === "apply") busyUntilMs = nowMs + 300;
    return { replyDelayMs: Math.max(1, busyUntilMs - nowMs) };
  };
  for (let at = 0; at < 100; at++) {
    await Promise.all([
      last.system.create({ ...counterDraft(`large-${at}`), body: "x".repeat(400_000) }),
      pass(450 + at % 7 * 30),
    ]);
  }
  assert.deepEqual(await state(), [ALL, [0, 0, 0]]);
});
