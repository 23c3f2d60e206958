/**
 * FakeFeed: an event feed in memory that holds the latest few events.
 * @module
 */
import { lagMsOf } from "../../services/events/buffered_feed.ts";
import type { JobRecord } from "../../services/jobs/requests.ts";
import type {
  EventSubscription,
  EventSubscriptionOptions,
  JobFeed,
  RemoteSubscription,
  StreamedEvent,
} from "../../services/jobs/service.ts";

/** Events that are held: few, so that tests can make gaps. */
export const FAKE_EVENTS_HELD_MAX = 100;

interface Listener {
  readonly push: (event: StreamedEvent) => void;
  readonly missed: (why: string) => void;
}

/** The feed of a fake service. */
export class FakeFeed implements JobFeed {
  boot = "boot1";
  /** What other nodes hold of a job that is attended to. */
  remoteEvents: Promise<readonly StreamedEvent[]> = Promise.resolve([]);
  /** How many attend. */
  remoteSubscriptions = 0;
  readonly #held: StreamedEvent[] = [];
  readonly #subscribers = new Set<Listener>();
  #sequence = 0;

  /** How many listen. */
  get subscribers(): number {
    return this.#subscribers.size;
  }

  attend(): RemoteSubscription {
    this.remoteSubscriptions++;
    return { heard: this.remoteEvents, stop: () => void this.remoteSubscriptions-- };
  }

  subscribe(
    { after, jobId, missed: onGap = () => {} }: EventSubscriptionOptions,
    push: (event: StreamedEvent) => void,
  ): EventSubscription {
    const wanted = (event: StreamedEvent): boolean => jobId === undefined || event.jobId === jobId;
    const listener = {
      push: (event: StreamedEvent): void => {
        if (wanted(event)) push(event);
      },
      missed: onGap,
    };
    this.#subscribers.add(listener);
    const oldest = this.#held[0]?.sequence ?? this.#sequence + 1;
    return {
      backlog: after === undefined
        ? []
        : this.#held.filter((event) => event.sequence > after && wanted(event)),
      gap: after !== undefined && after + 1 < oldest,
      latest: this.#sequence,
      stop: () => void this.#subscribers.delete(listener),
    };
  }

  /** Tells whoever listens that events are missing. */
  markGap(why: string): void {
    for (const { missed } of this.#subscribers) missed(why);
  }

  /** Tells a change to whoever listens. */
  changed(record: JobRecord, atMs: number): void {
    const event: StreamedEvent = {
      sequence: ++this.#sequence,
      jobId: record.id,
      version: record.version,
      state: record.job.state,
      name: record.job.spec.name,
      queue: record.job.spec.queue,
      attempt: record.job.running?.number ?? record.job.counted,
      progress: record.job.progress,
      lagMs: lagMsOf(record.job),
      atMs,
    };
    this.#held.push(event);
    if (this.#held.length > FAKE_EVENTS_HELD_MAX) this.#held.shift();
    for (const { push } of this.#subscribers) push(event);
  }

  /** A new process start: what was held is gone. */
  restart(boot: string): void {
    this.boot = boot;
    this.#held.length = 0;
    this.#sequence = 0;
  }
}
