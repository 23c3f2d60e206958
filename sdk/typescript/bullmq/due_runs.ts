/**
 * DueRuns: decides whether a run that is due, but hasn't started, is removed with its scheduler.
 *
 * Intuition: BullMQ removes the run as long as it is delayed, and it stays delayed past its time until a worker asks for a
 * job. So a user who switches a scheduler off sees no further run, while an application that removes and adds its
 * schedulers at every start loses no run that stands in a backlog.
 * @module
 */
import type { Schedule } from "../client.ts";
import type { Link } from "./link.ts";
import { fireIdOf } from "./names.ts";
import { unless } from "./unless.ts";

/** Call it with the deleted schedule, which makes no more runs. */
export async function removeDueRun(link: Link, { id, last }: Schedule): Promise<void> {
  // A first run that was due at once has another id, and was never delayed.
  const run = last && await link.read(fireIdOf(id, Date.parse(last.nominalAt)));
  if (!run || run.startedAt !== null || run.finishedAt !== null) return;
  if (run.state === "pending" && await hasWorkerAskedSince(link, run.runAt)) return;
  const handle = link.client.job(run.id);
  const revoked = await unless(404, handle.revoke());
  if (revoked?.state === "cancelled") await link.remove(revoked);
}

/** A worker asks for a job whenever it has a free slot. */
async function hasWorkerAskedSince(link: Link, time: string): Promise<boolean> {
  const { client, queue } = link;
  let running = 0;
  for await (const jobs of link.pages({ state: "running" })) {
    if (jobs.some(({ startedAt }) => Date.parse(startedAt!) >= Date.parse(time))) return true;
    running += jobs.length;
  }
  const slots = (await client.workers()).workers
    .filter(({ state, queues }) => state === "working" && queues?.includes(queue))
    .reduce((sum, { concurrency }) => sum + (concurrency ?? 1), 0);
  if (slots > running) return true;
  for (const state of ["completed", "failed"] as const) {
    for await (const jobs of link.pages({ state, finishedFrom: time }, 1)) {
      if (jobs.length > 0) return true;
    }
  }
  return false;
}
