/**
 * LatenessDriver: warns when a later job of a scheduled flow is created although the flow has lost more time than that
 * job's `expires`, which counts only from the end of its parents.
 *
 * Intuition: the time that earlier jobs work, sleep or are delayed is planned. Only the time until they could start is
 * lost, to an outage, a backlog or failed attempts.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { firstStartOf } from "../job/first_start.ts";
import { ownJob } from "../job/ownership.ts";
import type { JobState } from "../job/state.ts";
import { flowAsMaker } from "./ids.ts";
import type { LatenessCheck } from "./messages.ts";

/** Flows of which a node remembers that it has warned. */
const WARNED_MAX = 1_000;

const LATE =
  "a job of a scheduled flow runs although the flow is later than the job's expires, which " +
  "counts from the end of its parents. To stop late runs, give the first job an expires too, " +
  "or compare ctx.scheduledFor with the time in the handler";

export interface LatenessOptions {
  readonly log: (level: "warn", message: string, fields: Readonly<Record<string, unknown>>) => void;
  readonly read: (ids: readonly ActorId[]) => Promise<readonly (Snapshot | undefined)[]>;
}

export class LatenessDriver {
  readonly #warned = new Set<ActorId>();

  constructor(private readonly options: LatenessOptions) {}

  /** Warns once for each flow. Never rejects: without the store there is no warning. */
  async check({ jobId, expiresMs, first, between }: LatenessCheck, flow: Snapshot): Promise<void> {
    if (this.#warned.has(flow.id)) return;
    const stored = await this.options.read([first.jobId, ...between]).catch((error) => {
      reportIfBug(error);
      return [];
    });
    const lateMs = stored.reduce((sum, one, at) => {
      const job = ownJob(one, flowAsMaker(flow));
      return sum + (job ? lostMs(job, at === 0 ? first.dueAtMs : job.spec.runAtMs) : 0);
    }, 0);
    if (lateMs <= expiresMs || this.#warned.has(flow.id)) return;
    if (this.#warned.size >= WARNED_MAX) this.#warned.clear();
    this.#warned.add(flow.id);
    this.options.log("warn", LATE, { event: "flow.late", jobId, lateMs });
  }
}

/** A workflow starts again after each of its waits, so only its first start counts. */
function lostMs(job: JobState, dueAtMs: number): number {
  const beganAtMs = job.waits === undefined ? job.startedAtMs : firstStartOf(job);
  return Math.max(0, (beganAtMs ?? job.finishedAtMs ?? dueAtMs) - dueAtMs);
}
