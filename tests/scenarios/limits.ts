/**
 * Limits: concurrency and start rates on three real nodes, even if some are killed meanwhile.
 * @module
 */
import assert from "node:assert/strict";
import { type LedgerLine, readLedger } from "../support/reconciliation.ts";
import type { ClusterRig } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";

/** Concurrency limit of one key. */
const LIMIT = 10;

/** A change in the number of running attempts. */
interface Change {
  readonly atMs: number;
  readonly by: 1 | -1;
}

/** Attempts without an end were ended by the first kill after their start. */
function changesOf(ledger: readonly LedgerLine[], killsMs: readonly number[]): Change[] {
  const changes: Change[] = [];
  const ends = new Map(
    ledger.filter(({ what }) => what === "end").map((
      line,
    ) => [`${line.jobId} ${line.fence}`, line.atMs]),
  );
  for (const { what, jobId, fence, atMs } of ledger) {
    if (what !== "start") continue;
    const endMs = ends.get(`${jobId} ${fence}`) ?? killsMs.find((killMs) => killMs >= atMs);
    changes.push({ atMs, by: 1 });
    if (endMs !== undefined) changes.push({ atMs: endMs, by: -1 });
  }
  // An attempt that ends at the same time as another starts ended first.
  return changes.sort((one, other) => one.atMs - other.atMs || one.by - other.by);
}

/** The most simultaneous attempts, and how long after each kill {@link LIMIT} ran again, ms. */
function runOf(changes: readonly Change[], killsMs: readonly number[]) {
  let [running, most] = [0, 0];
  const back = killsMs.map(() => Infinity);
  for (const { atMs, by } of changes) {
    running += by;
    most = Math.max(most, running);
    killsMs.forEach((killMs, at) => {
      if (running === LIMIT && atMs > killMs) back[at] = Math.min(back[at]!, atMs - killMs);
    });
  }
  return { most, back };
}

/** While shards move, a queue may have no owner. */
async function setQueue(rig: ClusterRig, name: string, json: object): Promise<void> {
  const { client } = rig.nodes[0]!;
  let last: unknown;
  await eventually(async () => {
    const { status, body } = await client.send(`/queue/${name}`, { method: "PUT", json });
    last = body;
    return status === 200 || undefined;
  }, {
    what: () => `settings of ${name}: ${JSON.stringify(last)}`,
    everyMs: 200,
  });
}

/** Submits that many jobs, whose ids begin with the name of their queue. */
async function submit(
  rig: ClusterRig,
  count: number,
  job: { readonly queue: string } & Readonly<Record<string, unknown>>,
): Promise<void> {
  const client = rig.nodes[0]!.client;
  for (let at = 0; at < count; at += 1_000) {
    const jobs = Array.from(
      { length: Math.min(1_000, count - at) },
      (_, n) => ({ ...job, id: `${job.queue}-${at + n}` }),
    );
    const { status, body } = await client.bulk(jobs);
    assert.deepEqual([status, body.rejected], [202, 0]);
  }
}

/** Starts of a queue's jobs in the ledger so far, by the wall clock, ascending. */
async function startsOf(rig: ClusterRig, prefix: string): Promise<number[]> {
  const ledger = readLedger(await rig.workspace.ledger());
  return ledger.filter(({ what, jobId }) => what === "start" && jobId.startsWith(prefix))
    .map(({ atMs }) => atMs).sort((one, other) => one - other);
}

/**
 * Ten attempts of a key run at once, never more, even after kills. Returns for each kill after how many ms the limit
 * was reached again.
 */
export async function concurrency(
  rig: ClusterRig,
  { kills, jobs, jobMs = 100 }: {
    readonly kills: number;
    readonly jobs: number;
    readonly jobMs?: number;
  },
): Promise<readonly number[]> {
  await setQueue(rig, "shared", { perKey: { concurrency: LIMIT } });
  const job = { name: "ledger", payload: { ms: jobMs }, queue: "shared", concurrencyKey: "tenant" };
  await submit(rig, jobs, job);
  // However slowly short jobs start, these last ones reach the limit together.
  const last = Array.from(
    { length: LIMIT },
    (_, at) => ({ ...job, id: `shared-last-${at}`, payload: { until: "measured" } }),
  );
  assert.equal((await rig.nodes[0]!.client.bulk(last)).body.accepted, LIMIT);
  await eventually(async () => (await startsOf(rig, "shared")).length > 2 * LIMIT || undefined, {
    what: "jobs that start in the place of others",
  });
  const killsMs: number[] = [];
  const seen = async () => {
    const ledger = readLedger(await rig.workspace.ledger());
    const own = ledger.filter(({ jobId }) => jobId.startsWith("shared"));
    return runOf(changesOf(own, killsMs), killsMs);
  };
  for (let kill = 0; kill < kills; kill++) {
    const victim = rig.nodes[1 + kill % 2]!;
    victim.process.signal("SIGKILL");
    await victim.process.exited;
    // Not earlier: an attempt that starts before the signal arrives is ended by it, too.
    killsMs.push(Date.now());
    await eventually(async () => Number.isFinite((await seen()).back[kill]) || undefined, {
      what: `${LIMIT} at once after kill ${kill + 1}`,
      everyMs: 250,
    });
    await rig.restart(victim);
    await pause(1_000);
  }
  const { most, back } = await seen();
  await rig.workspace.open("measured");
  assert.equal(most, LIMIT);
  return back;
}

/** The starts of jobs with a rate limit. */
export interface RateSeen {
  readonly per: string;
  /** Starts beyond the rate, relative to it; below 0: fewer. */
  readonly error: number;
}

/** Three nodes together respect a rate, counted per second and per minute, for that long. */
export async function rates(
  rig: ClusterRig,
  seconds: number,
  perSecond = 50,
): Promise<readonly RateSeen[]> {
  return await Promise.all(([["second", 1_000], ["minute", 60_000]] as const).map(
    async ([per, spanMs]) => {
      await setQueue(rig, per, { rate: { limit: perSecond * spanMs / 1_000, per } });
      const jobs = perSecond * (seconds + 3);
      const fromMs = Date.now();
      await submit(rig, jobs, { name: "ledger", payload: { ms: 0 }, queue: per });
      const starts = await eventually(async () => {
        const all = await startsOf(rig, per);
        return all.length >= jobs ? all : undefined;
      }, { what: () => `${jobs} starts by the ${per}`, everyMs: 250 });
      return judgeRate(starts, { per, perSecond, seconds, fromMs });
    },
  ));
}

/** Asserts that there were never more starts than the rate allowed by then. */
function judgeRate(
  starts: readonly number[],
  { per, perSecond, seconds, fromMs }: {
    readonly per: string;
    readonly perSecond: number;
    readonly seconds: number;
    /** No start can be earlier. */
    readonly fromMs: number;
  },
): RateSeen {
  // A rate allows the starts of one second at once. Starts may be recorded late, never early.
  const ahead = 2 * perSecond;
  for (const [at, atMs] of starts.entries()) {
    const allowed = ahead + perSecond * (atMs - fromMs) / 1_000;
    assert.ok(at < allowed, `${at + 1} starts after ${atMs - fromMs} ms, by the ${per}`);
  }
  const countedMs = starts[0]! + 2_000;
  const counted = starts.filter((atMs) => atMs >= countedMs && atMs < countedMs + seconds * 1_000);
  return { per, error: counted.length / (perSecond * seconds) - 1 };
}
