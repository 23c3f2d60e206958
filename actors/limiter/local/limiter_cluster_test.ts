/**
 * Limits on whole nodes in virtual time: limiters that the ring places and moves, sessions that lapse, nodes that are
 * killed or leave. Jobs are only counted: an attempt holds its permits for a while.
 * @module
 */
import assert from "node:assert/strict";
import {
  TestCluster,
  type TestClusterNode,
} from "../../../runtime/cluster/testing/test_cluster.ts";
import type { InstanceId } from "../../../runtime/ids.ts";
import { SESSION_RENEW_MS, SESSION_TTL_MS } from "../../../runtime/limits.ts";
import { limiterBehaviour } from "../behaviour.ts";
import { limiterId } from "../ids.ts";
import { type RunLimits, UNLIMITED } from "../limits.ts";
import type { SharedLimits } from "./local_permits.ts";
import { PermitsDriver } from "./permits_driver.ts";

const LINE = "job/q";
const JOB_MS = 80;
/** The session of a killed node lasts at least this long. */
const LEASE_MS = SESSION_TTL_MS - SESSION_RENEW_MS;

/** A node of the test cluster that runs jobs. */
class Worker {
  running = 0;
  backlog = 0;
  lane = LINE;
  jobMs = JOB_MS;
  endedMs = Infinity;
  /** When its jobs started, by the cluster's clock. */
  readonly starts: number[] = [];
  readonly permits: PermitsDriver;

  constructor(private readonly testCluster: TestCluster, readonly node: TestClusterNode) {
    const { system, cluster, boot } = node;
    this.permits = new PermitsDriver({
      clock: testCluster.clock,
      instance: boot,
      system,
      taken: (name) => name === this.lane ? this.running : 0,
      trusted: () => system.hasValidLease,
      capacityFreed: () => this.pump(),
      hasLostStore: () => false,
      isOnlyNode: () => false,
      crowded: () => {},
    });
    system.register(limiterBehaviour, ({ calls }) => {
      for (const { boot: to, gates } of calls) {
        if (to === boot) this.permits.called(LINE, gates);
        else cluster.calls.tell(to as InstanceId, "claim", gates);
      }
    });
    cluster.calls.serve("claim", (gates) => this.permits.called(LINE, gates as string[]));
    const tick = () => {
      if (this.endedMs < Infinity) return;
      this.pump();
      testCluster.clock.after(50, tick);
    };
    tick();
  }

  pump(): void {
    while (this.backlog > 0 && this.endedMs === Infinity && this.node.system.mayWork) {
      if (this.permits.admit([...new Set([LINE, this.lane])]) !== "held") return;
      this.backlog--;
      this.running++;
      this.starts.push(this.testCluster.clock.monotonicMs());
      this.testCluster.clock.after(this.jobMs, () => {
        if (this.endedMs < Infinity) return;
        this.running--;
        this.permits.freed(this.lane);
        this.pump();
      });
    }
  }

  kill(): void {
    this.endedMs = this.testCluster.clock.monotonicMs();
    this.permits.close();
    this.node.kill();
  }
}

async function setup(limits: Partial<SharedLimits>) {
  const testCluster = new TestCluster();
  const workers: Worker[] = [];
  const shared = { queue: "q", version: 1, ...UNLIMITED, perKey: UNLIMITED, ...limits };
  const start = (name: string): Worker => {
    const worker = new Worker(testCluster, testCluster.start(name));
    worker.permits.limit(LINE, shared);
    workers.push(worker);
    return worker;
  };
  for (const name of ["a1", "b1", "c1"]) start(name);
  await testCluster.clock.pass(6_000);
  /** Running attempts; those of a killed node count until its session has lapsed. */
  const running = () =>
    workers.filter(({ endedMs }) => testCluster.clock.monotonicMs() - endedMs <= LEASE_MS)
      .reduce((sum, { running }) => sum + running, 0);
  /** Lets time pass; never more than `limit` attempts may run. Returns the least and the most that did. */
  const watch = async (ms: number, limit = Infinity) => {
    let [least, most] = [Infinity, 0];
    for (let at = 0; at < ms; at += 10) {
      await testCluster.clock.pass(10);
      const count = running();
      assert.ok(count <= limit, `${count} run at ${testCluster.clock.monotonicMs()} ms`);
      [least, most] = [Math.min(least, count), Math.max(most, count)];
    }
    return { least, most };
  };
  const owner = async () => {
    const boot = await testCluster.ownerOf(limiterId("q", null));
    return workers.find(({ node }) => node.boot === boot)!;
  };
  return { testCluster, workers, start, watch, owner };
}

Deno.test("three nodes share a limit evenly, and use all of it", async () => {
  const { workers, watch } = await setup({ concurrency: 10 });
  for (const worker of workers) worker.backlog = 10_000;
  await watch(2_000, 10);
  const { least } = await watch(4_000, 10);
  assert.ok(least >= 8, `only ${least} ran at times`);
  const counts = workers.map(({ starts }) => starts.length);
  assert.ok(Math.min(...counts) > 0.7 * Math.max(...counts), `${counts}`);
});

for (const [each, own] of [[null, 2], [1, 4]] as const) {
  Deno.test(`a key's own limit of ${own} holds on all nodes, where each key has ${each}`, async () => {
    const keys = { acme: { concurrency: own, rate: null } };
    const { workers, watch } = await setup({ perKey: { concurrency: each, rate: null }, keys });
    for (const worker of workers) Object.assign(worker, { lane: `${LINE}/acme`, backlog: 1_000 });
    assert.equal((await watch(2_000, own)).most, own);
    for (const worker of workers) worker.backlog = 0;
    await watch(500, own);
    for (const worker of workers) Object.assign(worker, { lane: `${LINE}/other`, backlog: 5 });
    assert.equal((await watch(1_000)).most, each ?? 15);
  });
}

Deno.test("one node uses the whole limit while the others have nothing to do", async () => {
  const { workers, watch } = await setup({ concurrency: 10 });
  workers[1]!.backlog = 10_000;
  await watch(1_000, 10);
  assert.equal((await watch(1_000, 10)).most, 10);
  workers[0]!.backlog = 20;
  await watch(1_500, 10);
  assert.ok(workers[0]!.starts.length >= 15, `${workers[0]!.starts.length} started`);
});

for (const who of ["the limiter's owner", "another node"]) {
  Deno.test(`when ${who} is killed, never more run, and all again within 5 s`, async () => {
    const { workers, watch, owner } = await setup({ concurrency: 10 });
    for (const worker of workers) worker.backlog = 10_000;
    await watch(3_000, 10);
    const keeper = await owner();
    const victim = who === "another node" ? workers.find((each) => each !== keeper)! : keeper;
    victim.kill();
    await watch(5_000, 10);
    const { least } = await watch(3_000, 10);
    assert.ok(least >= 8, `only ${least} ran at times`);
  });
}

Deno.test("a limit is respected while nodes come and leave, and its limiter moves", async () => {
  const { workers, start, watch } = await setup({ concurrency: 6 });
  for (const worker of workers) worker.backlog = 10_000;
  await watch(2_000, 6);
  const late = start("d1");
  late.backlog = 10_000;
  await watch(6_000, 6);
  assert.ok(late.starts.length > 20, `${late.starts.length}`);
  const leaver = workers[0]!;
  leaver.backlog = 0;
  await watch(500, 6);
  leaver.permits.close();
  const stopped = leaver.node.stop();
  await watch(6_000, 6);
  await stopped;
  const { least } = await watch(3_000, 6);
  assert.ok(least >= 4, `only ${least} ran at times`);
});

Deno.test("a node cut off from the store loses its permits after its session, and returns to the free ones", async () => {
  const { workers, watch, owner } = await setup({ concurrency: 9 });
  for (const worker of workers) worker.backlog = 10_000;
  await watch(3_000, 9);
  const keeper = await owner();
  const lonely = workers.find((each) => each !== keeper)!;
  lonely.node.storeFaults = () => ({ fault: "unavailable" });
  // Its attempts end while its lease is valid; then it starts nothing.
  await watch(8_000, 9);
  assert.equal(lonely.running, 0);
  lonely.node.storeFaults = () => ({});
  const before = lonely.starts.length;
  await watch(8_000, 9);
  assert.ok(lonely.starts.length > before, "it never ran again");
});

Deno.test("a rate is respected and used up by three nodes, one of which is killed (limiter.RW1, limiter.RW2)", async () => {
  const rate = { limit: 40, perMs: 1_000 };
  const { testCluster, workers, watch } = await setup({ rate });
  for (const worker of workers) worker.backlog = 100_000;
  await watch(20_000);
  workers[2]!.kill();
  await watch(20_000);
  const starts = workers.flatMap(({ starts }) => starts).sort((one, other) => one - other);
  const nowMs = testCluster.clock.monotonicMs();
  const within = (fromMs: number, spanMs: number) =>
    starts.filter((atMs) => atMs >= fromMs && atMs < fromMs + spanMs).length;
  for (let fromMs = 0; fromMs < nowMs; fromMs += 100) {
    // A start that is used late is closer to the next ones.
    assert.ok(within(fromMs, 1_000) <= 1.15 * rate.limit, `${within(fromMs, 1_000)} at ${fromMs}`);
    assert.ok(within(fromMs, 3_000) <= 3 * rate.limit + 6, `${within(fromMs, 3_000)} at ${fromMs}`);
  }
  const before = within(nowMs - 36_000, 15_000);
  const after = within(nowMs - 15_000, 15_000);
  assert.ok(Math.abs(before / 600 - 1) <= 0.02, `${before} of 600 in 15 s`);
  assert.ok(Math.abs(after / 600 - 1) <= 0.02, `${after} of 600 in 15 s, after a kill`);
});

for (const whose of ["queue", "perKey", "keys"] as const) {
  Deno.test(`changed limits (${whose}) hold on three nodes within 2 s under a backlog`, async () => {
    const { workers, watch } = await setup({});
    let version = 1;
    /** Sets the limits; returns the most attempts at once and the starts of the second after the next two. */
    const under = async (given: Partial<RunLimits>) => {
      const limits = { ...UNLIMITED, ...given };
      const part = { queue: limits, perKey: { perKey: limits }, keys: { keys: { acme: limits } } };
      const all = { queue: "q", version: ++version, ...UNLIMITED, perKey: UNLIMITED };
      for (const worker of workers) {
        worker.permits.limit(LINE, { ...all, ...part[whose] });
        Object.assign(worker, { lane: whose === "queue" ? LINE : `${LINE}/acme`, backlog: 1_000 });
      }
      await watch(2_000);
      for (const { starts } of workers) starts.length = 0;
      const { most } = await watch(1_000);
      return { most, starts: workers.flatMap(({ starts }) => starts).length };
    };
    for (const concurrency of [2, 12, 1, 6]) {
      assert.equal((await under({ concurrency })).most, concurrency);
    }
    const hourly = (limit: number) => ({ limit, perMs: 3_600_000 });
    assert.equal((await under({ concurrency: 6, rate: hourly(2) })).starts, 0);
    for (const perSecond of [20, 5]) {
      const { starts } = await under({ rate: hourly(perSecond * 3_600) });
      assert.ok(Math.abs(starts - perSecond) <= 1, `${starts} starts instead of ${perSecond}`);
    }
    assert.equal((await under({ concurrency: 3 })).most, 3);
  });
}

Deno.test("long attempts keep their permits through an outage of the store, whichever node is back first (cluster.OW2)", async () => {
  const { workers, watch, owner } = await setup({ concurrency: 3 });
  for (const worker of workers) Object.assign(worker, { backlog: 1, jobMs: 600_000 });
  assert.equal((await watch(3_000, 3)).most, 3);
  for (const worker of workers) worker.backlog = 10;
  const keeper = await owner();
  for (const first of [keeper, workers.find((each) => each !== keeper)!]) {
    for (const { node } of workers) node.storeFaults = () => ({ fault: "unavailable" });
    await watch(4_000, 3);
    first.node.storeFaults = () => ({});
    await watch(1_500, 3);
    for (const { node } of workers) node.storeFaults = () => ({});
    await watch(6_000, 3);
  }
});
