/**
 * WaitingIds: the id that `orrery.submit` returns can be used in the API as soon as its transaction is committed.
 *
 * A request waits until the row is taken if no job has the id, or only an earlier one that is past its retention.
 * @module
 */
import { indexingOf } from "../../actors/job/stored/indexing.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { isActorId } from "../../runtime/ids.ts";
import type { Inbox } from "../../runtime/store/inbox.ts";
import { decorate } from "../../services/decorate.ts";
import type { WritableJobFeed } from "../../services/events/buffered_feed.ts";
import { mapConcurrently } from "../../services/jobs/concurrently.ts";
import type { JobRecord } from "../../services/jobs/requests.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { Refused } from "../../services/refused.ts";

/** The pauses of a request whose row still waits, ms: five seconds in all, longer than a takeover. */
const PAUSES_MS = [5, 10, 20, 40, 80, 145, ...new Array<number>(19).fill(250)];

/** `jobs`, for which a job in the inbox is not missing. */
export function withWaitingIds(
  jobs: JobService,
  { inbox, clock, feed }: {
    readonly inbox: Pick<Inbox, "has">;
    readonly clock: Pick<Clock, "after" | "wallMs">;
    readonly feed: Pick<WritableJobFeed, "publishing">;
  },
): JobService {
  /** Tells whether a row was waiting. */
  async function untilTaken(id: string): Promise<boolean> {
    for (const [looks, pauseMs] of PAUSES_MS.entries()) {
      if (!await inbox.has(id)) return looks > 0;
      await delay(pauseMs, { clock });
    }
    throw new Refused("busy", "the job was submitted from SQL, and is waiting to be read", 1);
  }
  function hasFreedItsId({ job }: JobRecord): boolean {
    if (job.finishedAtMs === null) return false;
    return (indexingOf(job).expireAtMs ?? Infinity) <= Math.max(clock.wallMs(), job.finishedAtMs);
  }
  async function get(id: string): Promise<JobRecord | undefined> {
    const first = await jobs.get(id);
    if (first !== undefined && !hasFreedItsId(first) || !isActorId(id)) return first;
    const hadRow = await untilTaken(id);
    // Also if there was no row: it may have been taken between the two reads.
    return await jobs.get(id) ?? (hadRow ? undefined : first);
  }
  /** A command can't be taken back from an earlier job, so the inbox is asked first. */
  async function waitForRow(id: string): Promise<void> {
    if (isActorId(id) && await inbox.has(id)) await get(id);
  }
  async function onceTaken<Answer>(id: string, ask: () => Promise<Answer>): Promise<Answer> {
    await waitForRow(id);
    return await ask();
  }
  return decorate(jobs, {
    // A job whose end is being published is the latest of its id, and needs no read.
    get: (id) => feed.publishing?.ended && feed.publishing.jobId === id ? jobs.get(id) : get(id),
    amend: (id, amendment, asked) => onceTaken(id, () => jobs.amend(id, amendment, asked)),
    complete: (id, request) => onceTaken(id, () => jobs.complete(id, request)),
    logs: (id, query) => onceTaken(id, () => jobs.logs(id, query)),
    steps: (id, range) => onceTaken(id, () => jobs.steps(id, range)),
    timeline: (id) => onceTaken(id, () => jobs.timeline(id)),
    stream: (id, wish) => onceTaken(id, () => jobs.stream(id, wish)),
    signal: (id, signal) => onceTaken(id, () => jobs.signal(id, signal)),
    dropSignals: (id, choice) => onceTaken(id, () => jobs.dropSignals(id, choice)),
    command: (id, command, terms) => onceTaken(id, () => jobs.command(id, command, terms)),
    update: (id, changes, asked) => onceTaken(id, () => jobs.update(id, changes, asked)),
    purge: (id, asked) => onceTaken(id, () => jobs.purge(id, asked)),
    bulk: async (request) => {
      await mapConcurrently(request.ids ?? [], waitForRow);
      return await jobs.bulk(request);
    },
    submitAll: "passes",
    findHolder: "passes",
    findUnique: "passes",
    list: "passes",
    counts: "passes",
    matches: "passes",
    failures: "passes",
    queue: "passes",
    queueSettings: "passes",
    setQueue: "passes",
    queueUse: "passes",
    isOrdered: "passes",
    handlers: "passes",
    feed: "passes",
  });
}
