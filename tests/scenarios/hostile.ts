/**
 * Hostile: handlers that loop, leak memory, exit or read without permission fail their own attempts, and small jobs
 * next to them complete. Measures the lag of those.
 * @module
 */
import assert from "node:assert/strict";
import type { Client, JobView } from "../support/client.ts";
import { Workspace } from "../support/workspace.ts";

/** Every hostile handler, and the required end of its attempt. */
const HOSTILE: Readonly<Record<string, { readonly outcome: string; readonly error: RegExp }>> = {
  spin: { outcome: "timeout", error: /^TimeoutError: .*1000 ms/ },
  hoard: { outcome: "error", error: /^MemoryLimitExceeded: .*96 MiB/ },
  hoard_slowly: { outcome: "error", error: /^MemoryLimitExceeded: .*96 MiB/ },
  quit: { outcome: "error", error: /^ForbiddenError: .*exit/ },
  reject: { outcome: "error", error: /^RangeError: unhandled rejection: nobody catches this/ },
  giant: { outcome: "error", error: /^UnserializableError: the result is longer than/ },
  pry: { outcome: "error", error: /^NotCapable: .*read access/ },
  phone: { outcome: "error", error: /^NotCapable: .*net access/ },
  spawn: { outcome: "error", error: /^NotCapable: .*run access/ },
  peek: { outcome: "error", error: /^NotCapable: .*env access/ },
};
/** Each small job is due this long after its submission, so that its lag is only the scheduler's. */
const TICK_DELAY_MS = 300;

/**
 * Runs every hostile handler `rounds` times: after the first death the node isolates the handler, as later ones show. A
 * small job is submitted every `tickEveryMs`.
 */
export async function hostile(rounds: number, { tickEveryMs = 50 } = {}): Promise<Lags> {
  await using workspace = await Workspace.create({
    handlers: ["tick"],
    config: { executors: { workers: 2, heapMiB: 96 } },
  });
  for (const name of Object.keys(HOSTILE)) await workspace.addHandler(`hostile/${name}`);
  const { node, client } = await workspace.serve();
  const jobs: JobView[] = [];
  const lags = await ticksWhile(client, tickEveryMs, async () => {
    for (let round = 0; round < rounds; round++) jobs.push(...await attack(client, node.url));
  });
  for (const job of jobs) {
    const expected = HOSTILE[job.name];
    assert.ok(expected);
    assert.equal(job.state, "failed", JSON.stringify(job));
    const own = job.attempts.filter(({ outcome }) =>
      outcome !== "lost" && outcome !== "interrupted"
    );
    assert.deepEqual(own.map(({ outcome }) => outcome), [expected.outcome], JSON.stringify(job));
    assert.match(`${job.error?.name}: ${job.error?.message}`, expected.error);
  }
  assert.equal((await client.request("/readyz")).status, 200);
  return lags;
}

/** Submits every hostile job at once and waits for their ends. */
async function attack(client: Client, url: string): Promise<JobView[]> {
  const port = Number(new URL(url).port);
  const jobs = await Promise.all(
    Object.keys(HOSTILE).map((name) =>
      client.submit({ name, payload: { port }, retry: { attempts: 1 }, queue: "hostile" })
    ),
  );
  return await Promise.all(jobs.map(({ id }) => client.finish(id)));
}

/** Lags in ms, ascending: of small jobs, and of the timers that submitted them. */
export interface Lags {
  readonly ticks: readonly number[];
  readonly timers: readonly number[];
}

/** Submits small jobs at a steady pace while `work` goes on. Every one must complete. */
async function ticksWhile(
  client: Client,
  everyMs: number,
  work: () => Promise<void>,
): Promise<Lags> {
  const ticks: Promise<{ id: string; dueAtMs: number }>[] = [];
  const timers: number[] = [];
  let expectedMs = performance.now() + everyMs;
  const submit = () => {
    timers.push(Math.round(performance.now() - expectedMs));
    expectedMs = performance.now() + everyMs;
    const dueAtMs = Date.now() + TICK_DELAY_MS;
    const job = { name: "tick", runAt: new Date(dueAtMs).toISOString() };
    ticks.push(client.submit(job).then(({ id }) => ({ id, dueAtMs })));
  };
  const timer = setInterval(submit, everyMs);
  await work().finally(() => clearInterval(timer));
  const lags: number[] = [];
  for (const { id, dueAtMs } of await Promise.all(ticks)) {
    const job = await client.finish(id);
    assert.equal(job.state, "completed", JSON.stringify(job));
    lags.push((job.result as { calledAtMs: number }).calledAtMs - dueAtMs);
  }
  const ascending = (values: number[]) => values.sort((a, b) => a - b);
  return { ticks: ascending(lags), timers: ascending(timers) };
}
