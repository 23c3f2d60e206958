/**
 * Burst: jobs that are submitted together are divided among the idle workers, although a few could take them all.
 *
 * The workers only poll, all at one node. They never report, so each job keeps its slot.
 * @module
 */
import assert from "node:assert/strict";
import { type Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import type { Answer, Workers } from "../support/protocol_node.ts";

const WORKERS = 40;
const JOBS = 40;
const CONCURRENCY = 10;
const REACHED_MIN = 36;
const NAME = "burst";
/** The most that the protocol allows. */
const LEASE_MS = 3_600_000;
const WAIT_MS = 20_000;

interface Worker {
  readonly id: string;
  jobs: number;
}

/** Prints how many workers got a job, and rejects unless nearly all did. */
export async function assertBurstIsDivided(client: Client): Promise<void> {
  const workers = Array.from({ length: WORKERS }, (_, at) => ({ id: `${NAME}-${at}`, jobs: 0 }));
  const over = new AbortController();
  await Promise.all([
    ...workers.map((worker) =>
      poll(worker, { client, signal: over.signal }).catch((error) => {
        if (!over.signal.aborted) throw error;
      })
    ),
    handOut(client, workers).finally(() => over.abort()),
  ]);
  const counts = workers.map(({ jobs }) => jobs).filter((jobs) => jobs > 0);
  const text = `${JOBS} jobs reached ${counts.length} of ${WORKERS} workers: ${counts.join(" ")}`;
  console.log(text);
  assert.ok(counts.length >= REACHED_MIN, text);
}

/** Submits the jobs once all workers wait, and resolves when they have them. */
async function handOut(client: Client, workers: readonly Worker[]): Promise<void> {
  await eventually(async () => {
    const listed = (await client.get<Workers>("/workers")).body.workers.map(({ id }) => id);
    return workers.every(({ id }) => listed.includes(id)) || undefined;
  }, { what: "the polls of all workers" });
  await client.submitAll(
    Array.from({ length: JOBS }, (_, at) => ({ id: `${NAME}-${at}`, name: NAME, queue: NAME })),
  );
  await eventually(() => workers.reduce((sum, { jobs }) => sum + jobs, 0) >= JOBS || undefined, {
    what: "the starts of all jobs",
  });
}

/** Polls again after each answer while it has free slots, as the libraries do. */
async function poll(
  worker: Worker,
  { client, signal }: { readonly client: Client; readonly signal: AbortSignal },
): Promise<void> {
  const declared = { concurrency: CONCURRENCY, leaseMs: LEASE_MS, handlers: [{ name: NAME }] };
  let number = 0;
  while (worker.jobs < CONCURRENCY) {
    const { status, body } = await untilAvailable(() =>
      client.request<Answer>("/work", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({
          worker: { id: worker.id, ...declared },
          poll: { number: ++number, free: CONCURRENCY - worker.jobs, waitMs: WAIT_MS },
        }),
        signal,
      })
    );
    assert.equal(status, 200, JSON.stringify(body));
    worker.jobs += body.attempts.length;
  }
}
