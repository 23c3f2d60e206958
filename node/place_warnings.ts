/**
 * PlaceWarnings: says in the node's log, once for each handler, where `jobs.finishStartedFirst` doesn't help, or harms.
 *
 * Intuition: the order only matters to a job that has waited while other work started. So each start after a wait is
 * compared with the latest starts of its queue on this node.
 * @module
 */
import { DEADLINE_ERROR_NAME } from "../actors/job/deadlines/cancel_after.ts";
import { EXPIRED_ERROR_NAME } from "../actors/job/deadlines/expiry.ts";
import type { JobEvent, JobSubscriber } from "../actors/job/events.ts";
import { lapseOf, queuedMsOf, textOfLapse } from "../actors/job/lapsed_place.ts";
import type { JobState } from "../actors/job/state.ts";
import { isChildId } from "../actors/job/submitting/child_ids.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import { handlerWarnings } from "./handler_warnings.ts";

/** The starts that are remembered of each queue. */
const STARTS_KEPT = 16;
/** Of queues, and of running jobs that have waited at the back. */
const REMEMBERED_MAX = 1_000;
/** A wait matters if so many jobs of other work had their turn meanwhile, or if it was this long, ms. */
const MANY = 10;
const LONG_MS = 1_000;
/** Jobs that became due within this time have come together, ms. */
const TOGETHER_MS = 100;
/** So many other keys, or branches of a flow, must have gone first in a long wait, and twice as many in a short one. */
const RIVALS_MIN = 3;

interface Start {
  readonly atMs: number;
  readonly dueMs: number;
  readonly isInPlace: boolean;
  readonly key: string | null;
  readonly priority: number;
  /** Its priority is that of its work, which it has only with the setting. */
  readonly followsPriority: boolean;
  /** The workflow or flow that it is a part of, or else the job itself. */
  readonly work: string;
  readonly flow: string | undefined;
}

/** For a node with the setting. */
export class PlaceWarnings implements JobSubscriber {
  readonly #startsByQueue = new Map<string, Start[]>();
  /** Only its attempt's end shows that such a job is no workflow, which would profit in turn, or that it is in a chain. */
  readonly #waitedAtBack = new Map<string, { queuedMs: number; wasOvertaken: boolean }>();
  readonly #warn: ReturnType<typeof handlerWarnings>;

  constructor(log: Log) {
    this.#warn = handlerWarnings(log);
  }

  changed(events: readonly JobEvent[]): void {
    for (const event of events) {
      const { before, after } = event;
      if (before.running === null && after.running !== null) this.#started(event);
      else if (before.running !== null && after.running === null) this.#stopped(event);
      else if (before.finishedAtMs === null && isTooLate(after)) this.#missed(event);
    }
  }

  /** The job has ended while it waited. */
  #missed(event: JobEvent): void {
    const { before: job, atMs } = event;
    const own = startOf(event);
    const latest = this.#startsByQueue.get(job.spec.queue) ?? [];
    if (!latest.some((one) => one.work !== own.work && hasOvertaken(one, own))) return;
    const text = textOfOvertaken(event.after, atMs - own.dueMs);
    this.#log(event, { event: "job.overtaken", text });
  }

  #started(event: JobEvent): void {
    const { id, before: job, atMs } = event;
    const own = startOf(event);
    const latest = this.#latestIn(job.spec.queue);
    const queuedMs = queuedMsOf(job, atMs);
    const meanwhile = queuedMs === 0 ? [] : latest.filter((one) => one.atMs > own.dueMs);
    if (latest.push(own) > STARTS_KEPT) latest.shift();
    const rivalsMin = queuedMs < LONG_MS ? 2 * RIVALS_MIN : RIVALS_MIN;
    if (queuedMs > 0 && job.place && branchesBefore(job, own, meanwhile) >= rivalsMin) {
      this.#log(event, { event: "job.place-lapsed", text: textOfBranches(job, own, queuedMs) });
    }
    const others = meanwhile.filter((one) => one.work !== own.work);
    const lapse = others.length === 0 ? undefined : lapseOf(job, id);
    if (lapse !== undefined) {
      if (queuedMs < LONG_MS && others.length < MANY) return;
      this.#log(event, { event: "job.place-lapsed", text: textOfLapse(lapse, job, queuedMs) });
    } else if (own.isInPlace) {
      const keys = new Set(others.map(({ key }) => key));
      keys.delete(own.key);
      if (keys.size >= rivalsMin) {
        this.#log(event, { event: "job.place-among-keys", text: textOfKeys(job) });
      }
    } else if (queuedMs >= LONG_MS && others.length > 0) {
      if (this.#waitedAtBack.size >= REMEMBERED_MAX) this.#waitedAtBack.clear();
      const wasOvertaken = others.some((one) => hasOvertaken(one, own));
      this.#waitedAtBack.set(id, { queuedMs, wasOvertaken });
    }
  }

  #stopped(event: JobEvent): void {
    const { id, after: job } = event;
    const wait = this.#waitedAtBack.get(id);
    if (wait === undefined) return;
    this.#waitedAtBack.delete(id);
    const { queuedMs, wasOvertaken } = wait;
    if (isLinkOfChain(job, id)) {
      const text = textOfLapse("submitted", job, queuedMs);
      this.#log(event, { event: "job.place-lapsed", text });
    }
    if (!wasOvertaken) return;
    const isPlain = job.place === undefined && job.state === "completed";
    if (isPlain || isTooLate(job) || job.spec.scheduleId !== undefined) {
      this.#log(event, { event: "job.overtaken", text: textOfOvertaken(job, queuedMs) });
    }
  }

  #latestIn(queue: string): Start[] {
    let starts = this.#startsByQueue.get(queue);
    if (starts !== undefined) return starts;
    if (this.#startsByQueue.size >= REMEMBERED_MAX) this.#startsByQueue.clear();
    this.#startsByQueue.set(queue, starts = []);
    return starts;
  }

  #log({ id, after }: JobEvent, line: { event: string; text: string }): void {
    this.#warn({ kind: "warn", handler: after.spec.name, ...line }, id);
  }
}

function startOf(
  { id, atMs, before: { spec, place, waits, upfront, runAtMs, createdAtMs } }: JobEvent,
): Start {
  const caller = isChildId(id) ? spec.submittedBy : spec.flowId;
  return {
    atMs,
    dueMs: Math.max(runAtMs, createdAtMs),
    isInPlace: place !== undefined && place.starts > 0 && place.atMs < runAtMs,
    key: spec.concurrencyKey,
    priority: spec.priority,
    followsPriority: spec.followsPriority === true,
    work: waits === undefined && caller || id,
    flow: spec.flowId ?? upfront?.flows[0]?.id,
  };
}

/** Another job has submitted it, and it has submitted the next. A single follow-up is seldom a part of the same work. */
function isLinkOfChain({ spec, submitted, place }: JobState, id: string): boolean {
  return Boolean(submitted?.length) && spec.submittedBy !== undefined && place === undefined &&
    !isChildId(id);
}

function isTooLate({ state, error }: JobState): boolean {
  return state === "cancelled" &&
    (error?.name === EXPIRED_ERROR_NAME || error?.name === DEADLINE_ERROR_NAME);
}

function hasOvertaken(one: Start, other: Start): boolean {
  return one.isInPlace && one.dueMs > other.dueMs && one.key === other.key &&
    (one.priority === other.priority || one.followsPriority && one.priority > other.priority);
}

/** Counts the jobs of its own flow that a job has waited for, and that had become due together before it. */
function branchesBefore(job: JobState, own: Start, meanwhile: readonly Start[]): number {
  if (own.flow === undefined || job.startedAtMs !== null) return 0;
  const earlier = meanwhile.filter((one) =>
    one.flow === own.flow && one.key === own.key && one.dueMs <= own.dueMs - TOGETHER_MS
  );
  return earlier.filter((one) => Math.abs(one.dueMs - earlier[0]!.dueMs) < TOGETHER_MS).length;
}

function textOfBranches({ spec }: JobState, { flow }: Start, queuedMs: number): string {
  return `despite jobs.finishStartedFirst, this job has waited for ${queuedMs} ms in the queue ` +
    `${spec.queue}, behind other branches of the flow ${flow}. The jobs of one flow don't ` +
    "overtake each other, so its chains advance together, as do those of a Python group. If they " +
    "should finish one by one, submit each as a flow of its own, or give the later jobs a higher priority";
}

function textOfKeys({ spec }: JobState): string {
  return `despite jobs.finishStartedFirst, this job has waited while several other ` +
    `concurrency keys had their turns in the queue ${spec.queue}. Places order only the work of one key, so the ` +
    "workflows of different keys still advance together. If they should finish one by one, " +
    "submit them without a concurrencyKey, or with the same one. But keep the keys if they " +
    "give tenants their limits, turns or order, which that would remove";
}

function textOfOvertaken(job: JobState, queuedMs: number): string {
  const { spec } = job;
  const end = isTooLate(job) ? ` It was then cancelled with ${job.error!.name}.` : "";
  const [what, risk] = spec.scheduleId === undefined
    ? ["this job", ""]
    : [`this run of the schedule ${spec.scheduleId}`, " A schedule can miss its times that way."];
  return `${what} has waited for ${queuedMs} ms in the queue ${spec.queue}, where ` +
    `jobs.finishStartedFirst let newer jobs of earlier workflows or flows go first.${end}${risk} ` +
    "If it mustn't wait, give it a higher priority than theirs, or a queue of its own. If the order " +
    "matters, use an ordered key";
}
