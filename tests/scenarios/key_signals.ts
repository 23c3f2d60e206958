/**
 * KeySignals: an application sends signals to the jobs of 200 keys, which end after 100 ms without one, while a node is
 * killed. Only what its calls were told and what its handler got is judged.
 *
 * It gets the libraries as arguments, so that it also runs on an installed package.
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { HandlerContext } from "../../mod.ts";
import type { Client, createClient } from "../../sdk/typescript/client.ts";
import type { createWorker } from "../../sdk/typescript/worker.ts";

const KEYS = 200;
const IDLE_MS = 100;
/** A job of every fourth key also ends after so many signals, whether or not more are waiting. */
const FEW_SIGNALS = 10;
/** How long a call goes on while no node takes it, and the jobs may make no progress, ms. */
const PATIENCE_MS = 180_000;

export interface Site {
  readonly createClient: typeof createClient;
  readonly createWorker: typeof createWorker;
  /** One for each node. */
  readonly urls: readonly string[];
  kill(): Promise<unknown>;
}

/** What the handler has got. */
class Receipts {
  /** For each key: the numbers that each of its jobs has got, in the order in which the jobs began. */
  readonly jobs = Array.from({ length: KEYS }, () => new Map<string, number[]>());
  readonly faults: string[] = [];
  /** The jobs that have ended for want of a signal. */
  readonly idle = new Set<string>();
  count = 0;

  countOf(key: number): number {
    return [...this.jobs[key]!.values()].reduce((sum, { length }) => sum + length, 0);
  }

  async run(ctx: HandlerContext, key: number): Promise<void> {
    const jobs = this.jobs[key]!;
    const got = jobs.get(ctx.jobId) ?? [];
    jobs.set(ctx.jobId, got);
    for (let turn = 0; key % 4 > 0 || turn < FEW_SIGNALS; turn++) {
      const body = await ctx.waitFor<[number, number]>("event", { timeout: IDLE_MS });
      if (body === undefined) return void this.idle.add(ctx.jobId);
      if (turn === got.length) {
        got.push(body[1]);
        this.count++;
      }
      // A replay must get the same again.
      if (body[0] !== key || got[turn] !== body[1]) this.faults.push(`${ctx.jobId} got ${body}`);
    }
  }
}

/** Sends the numbers below `count` to a key: by awaited calls, by concurrent calls or in lists. */
async function send(
  client: Client,
  { key, count, receipts, onAcknowledged }: {
    readonly receipts: Receipts;
    readonly key: number;
    readonly count: number;
    readonly onAcknowledged: (signals: number) => Promise<unknown> | undefined;
  },
): Promise<void> {
  const optionsOf = (number: number) => ({
    unique: { key: `thing-${key}` },
    signal: { name: "event", body: [key, number] },
  });
  const submit = (number: number) => client.submit("thing", key, optionsOf(number));
  for (let next = 0, round = key; next < count; round++) {
    const length = Math.min(count - next, 1 + round % 7);
    const numbers = Array.from({ length }, () => next++);
    if (round % 3 === 0) {
      for (const number of numbers) await submit(number);
    } else if (round % 3 === 1) await Promise.all(numbers.map(submit));
    else {
      const jobs = numbers.map((number) => ({ name: "thing", payload: key, ...optionsOf(number) }));
      assert.deepEqual(
        (await client.submitMany(jobs)).filter(({ kind }) => kind !== "accepted"),
        [],
      );
    }
    await onAcknowledged(length);
    // Otherwise a busy worker would lag behind, and no job would ever be idle.
    for (const untilMs = Date.now() + PATIENCE_MS; receipts.countOf(key) < next; await sleep(20)) {
      assert.ok(Date.now() < untilMs, `key ${key} hasn't received all of its ${next} signals`);
    }
    // Around the time at which the job ends.
    await sleep(round * 37 % (3 * IDLE_MS));
  }
}

/** Sends `count` signals, a multiple of 200, and prints what came of them. */
export async function signalThroughKill(site: Site, count: number): Promise<void> {
  const { urls } = site;
  const receipts = new Receipts();
  const retry = { attempts: 20, backoff: "fixed", base: 50 } as const;
  const handlers = [{ name: "thing", retry, run: receipts.run.bind(receipts) }];
  const worker = site.createWorker({ url: urls, handlers, concurrency: KEYS });
  // Each begins at another node, so one of them has to move.
  const clients = urls.map((_, at) =>
    site.createClient({ url: [...urls.slice(at), ...urls.slice(0, at)], outage: PATIENCE_MS })
  );
  await worker.start();
  try {
    let acknowledged = 0;
    let killed: Promise<unknown> | undefined;
    const onAcknowledged = (signals: number) =>
      (acknowledged += signals) < count / 3 ? undefined : killed ??= site.kill();
    await Promise.all(
      receipts.jobs.map((_, key) =>
        send(clients[key % clients.length]!, { key, count: count / KEYS, receipts, onAcknowledged })
      ),
    );
    assert.equal(acknowledged, count);
    await untilEnded(clients[0]!, receipts);
  } finally {
    await worker.stop();
  }
  assert.deepEqual(receipts.faults, []);
  const sent = Array.from({ length: count / KEYS }, (_, number) => number);
  for (const [key, jobs] of receipts.jobs.entries()) {
    assert.deepEqual([...jobs.values()].flat(), sent, `key ${key}: ${JSON.stringify([...jobs])}`);
  }
  const jobs = receipts.jobs.reduce((sum, { size }) => sum + size, 0);
  console.log(
    `${count} signals in ${jobs} jobs, of which ${receipts.idle.size} ended idle; none lost, repeated or out of order`,
  );
}

/** Waits until all jobs have completed and no new one has come, or nothing has happened for long. */
async function untilEnded(client: Client, receipts: Receipts): Promise<void> {
  for (let before = "", sinceMs = Date.now();; await sleep(500)) {
    const { completed: _, ...others } = (await client.counts()).states;
    const now = JSON.stringify([receipts.count, others]);
    if (now === before && Object.values(others).every((jobs) => jobs === 0)) return;
    if (now !== before) [before, sinceMs] = [now, Date.now()];
    assert.ok(Date.now() - sinceMs < PATIENCE_MS, `the jobs don't end: ${now}`);
  }
}
