/**
 * JobEvents: what happens to jobs, and the one place to hear of it.
 *
 * Intuition: a change of a job is one event, whoever asks: event streams, webhooks, alerts, metrics, traces, and the
 * actors that wait for a job's end. Each takes of it what it needs. Some must not lose it: what they have to tell goes
 * into the outbox with the change itself (outbox.OB1). The others hear of it once it is committed, and may miss it in a
 * crash.
 *
 * Invariant: job.J12. Whoever observes a job is told every time that it is over.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import { filtered } from "../../runtime/memory/short_lists.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { isEnd, type JobState } from "./state.ts";
import { type JobStep, withInserts } from "./step.ts";
import { uniqueKeyOf } from "./submitting/callers_turns.ts";
import { attachedChildrenOf } from "./waits/outbox.ts";
import { isWindingDown } from "./waits/winding_down.ts";

/** One change of a job. */
export interface JobEvent {
  readonly id: ActorId;
  /** The version of the job that the change made. */
  readonly version: number;
  /** How many versions before that never existed, or have no event; absent: none. */
  readonly skippedVersions?: number | undefined;
  readonly atMs: number;
  readonly before: JobState;
  readonly after: JobState;
  /** The change ends an attempt whose handler ran for this long, as measured beside it. */
  readonly runMs?: number | undefined;
  /** The job had asked for a cooldown, and has now got through (job.PP2). */
  readonly hasPassed?: true | undefined;
}

/** Messages for others that are committed with a change. */
export interface JobMessages {
  readonly entries: readonly Omit<Draft, "shard">[];
  /** They are told after the job's ordered ones before them, which `newsVersion` names. */
  readonly ordered?: true;
}

/** Who hears of jobs' changes, in which way. The functions must not throw. */
export interface JobSubscriber {
  /** What goes into the outbox with the change; pure. */
  readonly messages?: ((event: JobEvent) => JobMessages | undefined) | undefined;
  /** These changes are committed. */
  readonly changed?: (events: readonly JobEvent[]) => void;
  /** The same for each that is its job's end. */
  readonly ended?: (event: JobEvent) => void;
}

/** All who hear of the changes of a node's jobs. */
export class JobEvents {
  readonly #messages: NonNullable<JobSubscriber["messages"]>[] = [];
  readonly #changed: NonNullable<JobSubscriber["changed"]>[] = [];
  readonly #ended: NonNullable<JobSubscriber["ended"]>[] = [];

  constructor(subscribers: readonly JobSubscriber[] = []) {
    for (const one of subscribers) this.subscribe(one);
  }

  /** Before the first job changes. */
  subscribe(one: JobSubscriber): void {
    if (one.messages) this.#messages.push(one.messages.bind(one));
    if (one.changed) this.#changed.push(one.changed.bind(one));
    if (one.ended) this.#ended.push(one.ended.bind(one));
  }

  /** `step`, and with it what is to be told of it. Cost for what concerns nobody: a look of each subscriber. */
  withMessages(step: JobStep, event: JobEvent): JobStep {
    let told = step;
    for (const messagesOf of this.#messages) {
      const messages = messagesOf(event);
      if (messages === undefined) continue;
      told = withInserts(told, messages.entries);
      if (messages.ordered) {
        told = { ...told, state: { ...told.state, newsVersion: event.version } };
      }
    }
    return told;
  }

  /** `events` are committed. If a subscriber throws all the same, the others hear of them before this does. */
  publish(events: readonly JobEvent[]): void {
    const errors: unknown[] = [];
    this.#changed.forEach((changed) => tell(changed, events, errors));
    const ends = filtered(events, isEnd);
    if (ends.length > 0) {
      this.#ended.forEach((ended) => ends.forEach((end) => tell(ended, end, errors)));
    }
    if (errors.length > 0) throw errors[0];
  }
}

/** Adds to `errors` what the subscriber throws. */
function tell<News>(subscriber: (news: News) => void, news: News, errors: unknown[]): void {
  try {
    subscriber(news);
  } catch (error) {
    errors.push(error);
  }
}

/** The actors that wait for jobs: schedules, flows, incidents, unique keys; `send` reaches them (job.J12). */
export function observersBy(
  send: (
    observer: ActorId,
    message: {
      readonly kind: "job-over";
      readonly jobId: ActorId;
      readonly failed?: true;
      readonly leavesWork?: true;
    },
  ) => void,
): JobSubscriber {
  return {
    ended: ({ id: jobId, after, after: { state, spec, spec: { observer } } }) => {
      // A unique key hears of such a job when it has wound down (waits/outbox.ts).
      if (observer === undefined || uniqueKeyOf(spec) !== undefined && isWindingDown(after)) return;
      const leavesWork = spec.scheduleId !== undefined &&
        (isWindingDown(after) || attachedChildrenOf(after.waits).length > 0); // (schedule.H9)
      send(observer, {
        kind: "job-over",
        jobId,
        ...(state === "failed" && { failed: true }),
        ...(leavesWork && { leavesWork }),
      });
    },
  };
}
