/**
 * Feed: the latest job events, held for those who come back, and handed to those who listen.
 *
 * Intuition: a ring of the last {@link EVENTS_BUFFERED_MAX} events. Whoever reconnects names the last one
 * it saw and gets what came since, or learns that some are gone. A listener for one job is found by
 * that job's id, so that a thousand of them cost an event of another job nothing.
 *
 * Invariants: events.F1. Sequences grow by one per event, from 1. events.F2. Between a subscriber's backlog and its
 * first pushed event nothing is missing and nothing is repeated: both are settled in one turn.
 * events.F3. Memory is bounded: beyond the ring's size the oldest event goes, and beyond `OUTCOME_CHARS_MAX` the oldest
 * outcome. Subscribers are the caller's to bound.
 * events.F4. Where events are missing there is a gap with a number of its own: whoever listens is told, whoever saw
 * less learns it when he comes back.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { awaitedFanOuts } from "../../actors/job/waits/fan_out_counts.ts";
import { stepRetriesIn } from "../../actors/job/waits/step_backoff.ts";
import type { JobEvent, JobSubscriber } from "../../actors/job/events.ts";
import { type JobState, lateFromMs } from "../../actors/job/state.ts";
import type { Mutable } from "../../runtime/mutable.ts";
import { OUTCOME_CHARS_MAX } from "../limits.ts";
import type {
  EventSubscription,
  EventSubscriptionOptions,
  JobFeed,
  RemoteSubscription,
  StreamedEvent,
} from "../jobs/service.ts";

/** Events held for subscribers that come back: some 2 MB without statuses, a second of full load. */
export const EVENTS_BUFFERED_MAX = 10_000;

/** What is published: the feed numbers it. */
export interface JobChange extends Omit<StreamedEvent, "sequence"> {
  /** The job, if it has ended and this node has just committed that. The feed doesn't keep it. */
  ended?: JobState | undefined;
}

/** What the node's own parts do with its feed. */
export interface WritableJobFeed extends JobFeed {
  /** A job of this node changed. */
  publish(change: JobChange): void;
  /** The change whose listeners are being called right now; otherwise undefined. */
  readonly publishing: JobChange | undefined;
}

/** Held events after a sequence, oldest first. */
export interface BufferedEvents {
  readonly events: readonly StreamedEvent[];
  /** Nothing between the asked sequence and this one is left out that was wanted. */
  readonly to: number;
  /** Events after the asked sequence are gone. */
  readonly gap: boolean;
}

interface LocalSubscriber {
  readonly push: (event: StreamedEvent) => void;
  readonly missed: (why: string) => void;
}

/** A node that is alone hears its own events without further ado. */
const NO_PEERS: RemoteSubscription = { heard: Promise.resolve([]), stop: () => {} };

/** What streams tell of a job's change, or of its beginning. */
export function jobChangeOf(
  { id, version, skippedVersions, atMs, before, after: job }:
    & Omit<JobEvent, "before">
    & Partial<Pick<JobEvent, "before">>,
): JobChange {
  const change: Mutable<JobChange> = {
    jobId: id,
    version,
    state: job.state,
    name: job.spec.name,
    queue: job.spec.queue,
    attempt: job.running?.number ?? job.counted,
    progress: job.progress,
    lagMs: lagMsOf(job),
    atMs,
  };
  const stepRetries = before && stepRetriesIn({ before, after: job });
  if (stepRetries) change.stepRetries = stepRetries;
  const fanOuts = awaitedFanOuts(job);
  if (fanOuts) change.fanOuts = fanOuts;
  const kind = before && kindOfChange(before, job);
  if (kind) change.change = kind;
  if (job.status !== undefined) change.status = job.status;
  if (job.finishedAtMs !== null && !job.purged) {
    change.ended = job;
    const outcome = outcomeOf(job);
    if (outcome !== undefined) change.outcome = outcome;
  }
  return skippedVersions === undefined ? change : { ...change, skippedVersions };
}

/** Undefined: the job is kept, so it can be read. */
function outcomeOf({ state, result, error, spec: { retention } }: JobState): string | undefined {
  if (state === "completed") return retention.completedMs === 0 ? result : undefined;
  if (retention.failedMs > 0) return undefined;
  return JSON.stringify(error && { name: error.name, message: error.message });
}

/** What the job's new state alone doesn't tell. */
function kindOfChange(before: JobState, job: JobState): JobChange["change"] {
  if (job.state === "running") return undefined;
  if (before.state === job.state && before.runAtMs === job.runAtMs) {
    return before.status === job.status ? "details" : "status";
  }
  if (isBlockedBy(job, "parents")) return "parked";
  return isBlockedBy(before, "parents") && job.finishedAtMs === null ? "released" : undefined;
}

/** The subscriber that publishes the changes of a node's jobs in its feed. */
export function feeding(feed: Pick<WritableJobFeed, "publish">): JobSubscriber {
  return { changed: (events) => events.forEach((event) => feed.publish(jobChangeOf(event))) };
}

/** How long after it was due the attempt under way was started, ms; null: none is under way. */
export function lagMsOf(job: JobState): number | null {
  return job.running === null ? null : Math.max(0, job.running.startedAtMs - lateFromMs(job));
}

/** An entry of the ring has its usual fields from the start: V8 keeps later ones in a second, growing object. */
function blankEvent(): Mutable<StreamedEvent> {
  return {
    jobId: "",
    version: 0,
    state: "pending",
    name: "",
    queue: "",
    attempt: 0,
    progress: null,
    lagMs: null,
    atMs: 0,
    sequence: 0,
  };
}

/** The feed of one node. `boot` names this process start; `heldMax` is for tests. */
export class BufferedFeed implements WritableJobFeed {
  readonly boot: string;
  publishing: JobChange | undefined;
  readonly #heldMax: number;
  /** Its entries are overwritten, because new ones would outlive the young generation. So only copies leave it. */
  readonly #ring: (Mutable<StreamedEvent> | null)[] = [];
  #published = 0;
  #outcomeChars = 0;
  /** No event up to this sequence has its outcome any more. */
  #strippedTo = 0;
  /** Where the last gap is (events.F4). */
  #gapAt = 0;
  readonly #everything = new Set<LocalSubscriber>();
  readonly #byJob = new Map<string, Set<LocalSubscriber>>();

  constructor({ boot, heldMax = EVENTS_BUFFERED_MAX }: {
    readonly boot: string;
    readonly heldMax?: number;
  }) {
    this.boot = boot;
    this.#heldMax = heldMax;
  }

  /** The sequence given out last. */
  get latest(): number {
    return this.#published;
  }

  attend(): RemoteSubscription {
    return NO_PEERS;
  }

  /** Numbers, holds and hands on one change (events.F1). Cost: O(its own listeners). */
  publish(change: JobChange): void {
    const sequence = ++this.#published;
    const held = this.#ring[(sequence - 1) % this.#heldMax] ??= blankEvent();
    held.jobId = change.jobId;
    held.version = change.version;
    held.state = change.state;
    held.name = change.name;
    held.queue = change.queue;
    held.attempt = change.attempt;
    held.progress = change.progress;
    held.lagMs = change.lagMs;
    held.atMs = change.atMs;
    held.sequence = sequence;
    if (held.skippedVersions !== change.skippedVersions) {
      held.skippedVersions = change.skippedVersions;
    }
    if (held.status !== change.status) held.status = change.status;
    if (held.change !== change.change) held.change = change.change;
    if (held.stepRetries !== change.stepRetries) held.stepRetries = change.stepRetries;
    if (held.fanOuts !== change.fanOuts) held.fanOuts = change.fanOuts;
    if (held.outcome !== change.outcome) this.#setOutcome(held, change.outcome);
    while (this.#outcomeChars > OUTCOME_CHARS_MAX) { // (events.F3)
      this.#strippedTo = Math.max(this.#strippedTo, sequence - this.#heldMax) + 1;
      this.#dropOutcome(this.#strippedTo);
    }
    if (this.#everything.size === 0 && this.#byJob.size === 0) return;
    const event = { ...held };
    this.publishing = change;
    for (const { push } of this.#everything) push(event);
    const listeners = this.#byJob.get(event.jobId);
    if (listeners !== undefined) { for (const { push } of listeners) push(event); }
    this.publishing = undefined;
  }

  /** Events are missing here, or may be (events.F4). Cost: O(all listeners). */
  markGap(why: string): void {
    this.#gapAt = ++this.#published;
    this.#dropOutcome(this.#gapAt);
    this.#ring[(this.#gapAt - 1) % this.#heldMax] = null;
    for (const { missed: onGap } of this.#everything) onGap(why);
    for (const listeners of this.#byJob.values()) {
      for (const { missed } of listeners) missed(why);
    }
  }

  /** See {@link JobFeed.subscribe}. An `after` that this process never gave out counts as a gap. */
  subscribe(
    { after, jobId, missed: onGap = () => {} }: EventSubscriptionOptions,
    push: (event: StreamedEvent) => void,
  ): EventSubscription {
    const { events: backlog, gap } = after === undefined
      ? { events: [], gap: false }
      : this.since(after, { wants: (event) => jobId === undefined || event.jobId === jobId });
    const own: LocalSubscriber = { push, missed: onGap };
    const listeners = jobId === undefined ? this.#everything : this.#listenersOf(jobId);
    listeners.add(own);
    const stop = () => {
      listeners.delete(own);
      const unheard = jobId !== undefined && listeners.size === 0;
      if (unheard && this.#byJob.get(jobId) === listeners) this.#byJob.delete(jobId);
    };
    return { backlog, gap, latest: this.#published, stop };
  }

  /** The first `max` held events after sequence `after` that are wanted. Cost: O(held after it). */
  since(
    after: number,
    { wants, max = Infinity, outcomeChars = Infinity }: {
      readonly wants: (event: StreamedEvent) => boolean;
      readonly max?: number;
      /** They end with the one whose outcome uses these up. */
      readonly outcomeChars?: number;
    },
  ): BufferedEvents {
    const to = this.#published;
    if (after > to) return { events: [], to, gap: true };
    const goneUntil = Math.max(0, to - this.#heldMax, this.#gapAt);
    const gap = after < goneUntil;
    const events: StreamedEvent[] = [];
    for (let at = Math.max(0, after, to - this.#heldMax); at < to; at++) {
      const event = this.#ring[at % this.#heldMax];
      if (event === undefined || event === null || !wants(event)) continue;
      events.push({ ...event });
      outcomeChars -= event.outcome?.length ?? 0;
      if (events.length >= max || outcomeChars <= 0) return { events, to: event.sequence, gap };
    }
    return { events, to, gap };
  }

  #dropOutcome(sequence: number): void {
    const held = this.#ring[(sequence - 1) % this.#heldMax];
    if (held?.outcome !== undefined) this.#setOutcome(held, undefined);
  }

  #setOutcome(held: Mutable<StreamedEvent>, outcome: string | undefined): void {
    this.#outcomeChars += (outcome?.length ?? 0) - (held.outcome?.length ?? 0);
    held.outcome = outcome;
  }

  #listenersOf(jobId: string): Set<LocalSubscriber> {
    let listeners = this.#byJob.get(jobId);
    if (listeners === undefined) this.#byJob.set(jobId, listeners = new Set());
    return listeners;
  }
}
