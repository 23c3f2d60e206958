/**
 * Subscribers: the nodes that listen to this one's events, and what each wants to hear.
 *
 * Intuition: this node holds its latest events anyway. A listener says what it wants, and asks for what came after
 * the last event it got: so a lost answer is asked for again, a slow listener asks less often, and nothing waits
 * here for anyone. A listener that does not ask any more is forgotten.
 *
 * Invariants: events.A1. What a listener is given has growing sequences; between two answers nothing that it wanted is
 * left out, unless the answer says `gap`. events.A2. A listener that did not ask for `SUBSCRIBER_LEASE_MS` is
 * forgotten, and told so when it asks again. events.A3. An answer has at most `POLL_EVENTS_MAX` events.
 *
 * Not here: holding an ask until there is something to say (subscribers_driver.ts).
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import {
  POLL_EVENTS_MAX,
  POLL_OUTCOME_CHARS,
  REPLAY_FROM_START_MS,
  SUBSCRIBER_LEASE_MS,
} from "../limits.ts";
import type { BufferedFeed } from "./buffered_feed.ts";
import type { StreamedEvent } from "../jobs/service.ts";
import type { PollReply, PollRequest, SubscriptionChange, SubscriptionReply } from "./messages.ts";

interface Subscriber {
  revision: number;
  all: boolean;
  readonly jobs: Set<string>;
  leaseUntilMs: number;
}

/** The subscribers of one node. */
export class Subscribers {
  readonly #feed: Pick<BufferedFeed, "since" | "latest">;
  readonly #startedAtMs: number;
  readonly #listeners = new Map<InstanceId, Subscriber>();

  /** `feed`: this node's own events; `bornMs`: when it began, on the monotonic clock. */
  constructor(
    feed: Pick<BufferedFeed, "since" | "latest">,
    { bornMs }: { readonly bornMs: number },
  ) {
    this.#feed = feed;
    this.#startedAtMs = bornMs;
  }

  /** How many listen. */
  get size(): number {
    return this.#listeners.size;
  }

  /** A node says what it wants to hear. */
  update(
    boot: InstanceId,
    { change, nowMs }: { readonly change: SubscriptionChange; readonly nowMs: number },
  ): SubscriptionReply {
    const known = this.#listeners.get(boot);
    if (change.base !== null && known?.revision !== change.base) return { kind: "unknown" };
    const jobs = change.base === null ? new Set<string>() : known?.jobs ?? new Set<string>();
    for (const jobId of change.remove) jobs.delete(jobId);
    for (const jobId of change.add) jobs.add(jobId);
    const { revision, all, newcomer } = change;
    const leaseUntilMs = nowMs + SUBSCRIBER_LEASE_MS;
    this.#listeners.set(boot, { revision, all, jobs, leaseUntilMs });
    const added = new Set(change.add);
    const past = added.size === 0
      ? []
      : this.#feed.since(0, { wants: ({ jobId }) => added.has(jobId) }).events
        .slice(-POLL_EVENTS_MAX); // (events.A3) Who misses the oldest reads the job.
    return { kind: "noted", ...this.#startOf(newcomer, nowMs), past: withFirstOutcomes(past) };
  }

  /** Who has just found this node hears of it from its birth on, if that is not long ago and all is held. */
  #startOf(newcomer: boolean, nowMs: number): { readonly at: number; readonly gap: boolean } {
    if (!newcomer) return { at: this.#feed.latest, gap: false };
    const young = nowMs - this.#startedAtMs < REPLAY_FROM_START_MS;
    const { gap } = this.#feed.since(0, { wants: () => true, max: 1 });
    return young && !gap ? { at: 0, gap: false } : { at: this.#feed.latest, gap: true };
  }

  /** A node asks for what came after the last it got (events.A1, events.A3). */
  poll(
    boot: InstanceId,
    { request, nowMs }: { readonly request: PollRequest; readonly nowMs: number },
  ): PollReply {
    const listener = this.#listeners.get(boot);
    if (listener === undefined) return { kind: "unknown" }; // (events.A2)
    listener.leaseUntilMs = nowMs + SUBSCRIBER_LEASE_MS;
    const wants = (event: StreamedEvent) => isWanted(listener, event);
    const bounds = { max: POLL_EVENTS_MAX, outcomeChars: POLL_OUTCOME_CHARS };
    return { kind: "events", ...this.#feed.since(request.after, { wants, ...bounds }) };
  }

  /** True when that node wants to hear of this event. */
  wants(boot: InstanceId, event: StreamedEvent): boolean {
    const listener = this.#listeners.get(boot);
    return listener !== undefined && isWanted(listener, event);
  }

  /** Forgets whoever has not asked for long (events.A2). */
  expire(nowMs: number): void {
    for (const [boot, { leaseUntilMs }] of this.#listeners) {
      if (leaseUntilMs <= nowMs) this.#listeners.delete(boot);
    }
  }
}

/** Later ones lose theirs, so that the answer stays small. */
function withFirstOutcomes(events: readonly StreamedEvent[]): StreamedEvent[] {
  let chars = 0;
  return events.map((event) => {
    if (chars >= POLL_OUTCOME_CHARS) return { ...event, outcome: undefined };
    chars += event.outcome?.length ?? 0;
    return event;
  });
}

function isWanted({ all, jobs }: Subscriber, { jobId }: StreamedEvent): boolean {
  return all || jobs.has(jobId);
}
