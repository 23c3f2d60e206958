/**
 * JobStream: one job's events to one reader, wherever the job lives and however often it moves.
 *
 * Intuition: events are news, the store is the truth. They come from whichever node owns the job; when one is
 * missing, when a node went away, and when it was silent for long, the job is read again, and what the reader does
 * not know of it yet is told.
 *
 * Invariants: events.Q1. A reader that comes back gets every later event, or a `reset` and the state. events.Q2. A
 * job's events come with growing versions. events.Q3. The latest state of a job is told within `EVENT_REREAD_MS` while
 * the store can be read, whatever was lost on the way.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { JobRecord } from "../../services/jobs/requests.ts";
import { EVENT_GAP_MS, EVENT_REREAD_MS } from "../limits.ts";
import type { JobService, StreamedEvent } from "../../services/jobs/service.ts";
import { recordEventView } from "../jobs/job_view.ts";
import { type EventStream, message } from "./event_streams.ts";
import { EventSequencer } from "./event_sequencer.ts";

/** What a job's stream needs. */
export interface JobStreamOptions {
  readonly jobs: Pick<JobService, "get" | "feed">;
  readonly clock: Clock;
  readonly stream: EventStream;
  readonly id: string;
  /** The version that the reader saw last. */
  readonly seen: number | undefined;
}

/**
 * Begins to tell a job's events on `stream`; false, and nothing is told, when there is no such job. Rejects with a
 * `Fault` when it cannot be read. The caller ends the stream then.
 */
export async function streamJob(options: JobStreamOptions): Promise<boolean> {
  const { jobs, stream, id } = options;
  const writer = new JobEventWriter(options);
  // A reader that comes back needs past events, which any node may hold.
  const remoteSubscription = options.seen === undefined
    ? jobs.feed.attend(id, (past) => past.forEach((event) => writer.write(event)))
    : jobs.feed.attend(id);
  stream.onEnd(() => remoteSubscription.stop());
  const elsewhere = await remoteSubscription.heard;
  const subscription = jobs.feed.subscribe(
    { after: 0, jobId: id, missed: () => writer.markGap() },
    (event) => writer.write(event),
  );
  stream.onEnd(() => subscription.stop());
  // After the events of all nodes are listened to: what happens from here on is heard.
  const record = await jobs.get(id);
  if (record === undefined) return false;
  writer.begin(record, [...elsewhere, ...subscription.backlog]);
  return true;
}

/** Tells one job's events to one reader. */
class JobEventWriter {
  readonly #options: JobStreamOptions;
  #sequencer: EventSequencer;
  /** What was heard before the beginning. */
  #early: StreamedEvent[] | undefined = [];
  #timer: Timer | undefined;
  #rereadAtMs = Infinity;
  #lastEventMs: number;
  #ended = false;

  constructor(options: JobStreamOptions) {
    this.#options = options;
    this.#sequencer = new EventSequencer(options.seen ?? 0);
    this.#lastEventMs = options.clock.monotonicMs();
    options.stream.onEnd(() => {
      this.#ended = true;
      this.#timer?.cancel();
    });
  }

  /** Tells what the reader does not know (events.Q1), from the job and its past `events`, in any order. */
  begin(record: JobRecord, events: readonly StreamedEvent[]): void {
    const { seen, stream } = this.#options;
    const fresh = seen === undefined;
    const strange = !fresh && seen > record.version;
    if (fresh || strange) this.#sequencer = new EventSequencer(record.version);
    const past = [...events, ...this.#early ?? []]
      .toSorted((one, other) => one.version - other.version)
      .flatMap((event) => this.#sequencer.accept(event));
    this.#early = undefined;
    if (fresh || strange) {
      stream.replay([...strange ? [RESET] : [], this.#state(record), ...past]);
    } else {
      stream.replay([...past, ...this.#catchUp(record)]);
    }
    this.#rereadWithin(this.#sequencer.hasGap ? EVENT_GAP_MS : EVENT_REREAD_MS);
  }

  /** An event came, from wherever (events.Q2). */
  write(event: StreamedEvent): void {
    if (this.#early !== undefined) return void this.#early.push(event);
    this.#lastEventMs = this.#options.clock.monotonicMs();
    for (const told of this.#sequencer.accept(event)) this.#options.stream.push(told);
    if (this.#sequencer.hasGap) this.#rereadWithin(EVENT_GAP_MS);
  }

  /** Events may be missing. */
  markGap(): void {
    // What was not heard before the beginning is read there.
    if (this.#early === undefined) this.#rereadWithin(EVENT_GAP_MS);
  }

  #rereadWithin(delayMs: number): void {
    const { clock } = this.#options;
    const atMs = clock.monotonicMs() + delayMs;
    if (this.#ended || atMs >= this.#rereadAtMs) return;
    this.#timer?.cancel();
    this.#rereadAtMs = atMs;
    this.#timer = clock.after(delayMs, () => void this.#reread(delayMs === EVENT_REREAD_MS));
  }

  /** Reads the job again, unless it was only time and something was heard meanwhile (events.Q3). */
  async #reread(onlyTime: boolean): Promise<void> {
    const { jobs, clock, id, stream } = this.#options;
    this.#rereadAtMs = Infinity;
    const silentMs = clock.monotonicMs() - this.#lastEventMs;
    if (onlyTime && silentMs < EVENT_REREAD_MS) {
      return this.#rereadWithin(EVENT_REREAD_MS);
    }
    try {
      const record = await jobs.get(id);
      if (record === undefined) return stream.end("bye", { detail: "the job no longer exists" });
      for (const item of this.#catchUp(record)) {
        stream.push(item);
      }
      this.#rereadWithin(this.#sequencer.hasGap ? EVENT_GAP_MS : EVENT_REREAD_MS);
    } catch {
      // The store is away, as other requests tell: the stream waits for it.
      this.#rereadWithin(EVENT_REREAD_MS);
    }
  }

  #catchUp(record: JobRecord): (StreamedEvent | string)[] {
    const lastEvent = record.job.eventVersion ?? record.version;
    const { hasGap, before, includesState, after } = this.#sequencer.catchUp(lastEvent);
    return [
      ...hasGap ? [RESET] : [],
      ...before,
      ...includesState ? [this.#state(record)] : [],
      ...after,
    ];
  }

  #state(record: JobRecord): string {
    const view = recordEventView(record, this.#options.clock.wallMs());
    return message("job", view, String(record.version));
  }
}

const RESET = message("reset", {
  detail: "some events were missed: the job's current state follows",
});
