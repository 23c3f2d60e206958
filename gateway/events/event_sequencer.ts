/**
 * EventSequencer: the events of one job in the order of its versions, wherever they come from.
 *
 * Intuition: every change of a job makes its next version, and one event. So a version that is missing shows, and
 * whatever was lost on the way, the job itself says how far it has come: its state is its latest event.
 *
 * Invariants: events.Y1. What is told has growing versions, none twice. events.Y2. Nothing is told over a hole: it is
 * filled, or the job is read again and the hole is said. events.Y3. At most `EVENTS_AHEAD_MAX` events wait behind a
 * hole; the job stands for the rest.
 *
 * Not here: when the job is read again (job_stream.ts).
 * @module
 */
import type { StreamedEvent } from "../../services/jobs/service.ts";

/** Events kept behind a hole (events.Y3). */
export const EVENTS_AHEAD_MAX = 256;

/** What the job's own state adds to a story. */
export interface Catchup {
  /** Events are missing before these (events.Y2). */
  readonly hasGap: boolean;
  /** To be told before the job's state. */
  readonly before: readonly StreamedEvent[];
  /** The job's state stands for the event that made it. */
  readonly includesState: boolean;
  /** To be told after it. */
  readonly after: readonly StreamedEvent[];
}

const UP_TO_DATE: Catchup = { hasGap: false, before: [], includesState: false, after: [] };

/** The story of one job, for one reader. */
export class EventSequencer {
  #told: number;
  /** By the version that each follows. */
  readonly #ahead = new Map<number, StreamedEvent>();

  /** `told`: the version that the reader saw last; 0: none. */
  constructor(told: number) {
    this.#told = told;
  }

  /** The version that was told last. */
  get told(): number {
    return this.#told;
  }

  /** True while events wait behind a hole. */
  get hasGap(): boolean {
    return this.#ahead.size > 0;
  }

  /** Takes in an event; those that can be told now (events.Y1, events.Y2). */
  accept(event: StreamedEvent): StreamedEvent[] {
    if (event.version <= this.#told) return [];
    if (versionBefore(event) > this.#told && this.#ahead.size >= EVENTS_AHEAD_MAX) return []; // (events.Y3)
    // After lost writes, the reader may have seen some of the versions that it skips.
    this.#ahead.set(Math.max(versionBefore(event), this.#told), event);
    return this.#next();
  }

  /** Takes in that the job, read from the store, has come to `version`. */
  catchUp(version: number): Catchup {
    if (version <= this.#told) return UP_TO_DATE;
    const before = [...this.#ahead.values()]
      .filter((event) => event.version <= version)
      .sort((one, other) => one.version - other.version);
    const tellsState = before.at(-1)?.version !== version;
    const covered = before.reduce((sum, event) => sum + event.version - versionBefore(event), 0);
    const missing = version - this.#told > covered + (tellsState ? 1 : 0);
    for (const event of before) this.#ahead.delete(versionBefore(event));
    this.#told = version;
    return { hasGap: missing, before, includesState: tellsState, after: this.#next() };
  }

  #next(): StreamedEvent[] {
    const events: StreamedEvent[] = [];
    for (;;) {
      const event = this.#ahead.get(this.#told);
      if (event === undefined) return events;
      this.#ahead.delete(this.#told);
      this.#told = event.version;
      events.push(event);
    }
  }
}

function versionBefore({ version, skippedVersions = 0 }: StreamedEvent): number {
  return version - 1 - skippedVersions;
}
