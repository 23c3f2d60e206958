/**
 * WatchingReader: one reader's way through a job's stream. It holds only its place, and takes lines when it has room.
 *
 * Invariants: stream.R1. It goes on only from a place whose check fits what it has received. Otherwise it discards all
 * chunks, and begins again. stream.R2. Unless it was asked not to follow, it ends only where the finished job's stream ends.
 * @module
 */
import { damagedStream, FIRST_CHECK, type StreamLine } from "../../actors/job/stream/line.ts";
import type { StreamEvent, StreamPlace, StreamReader, StreamWish, WatchedJob } from "./events.ts";
import type { StreamWatch } from "./watch_driver.ts";

/** So often one stream may fail to fit before it counts as damaged. */
const MISFITS_MAX = 3;
/** One answer ends with the entry that brings its chunks to so many characters, or with so many entries. */
const ANSWER_MAX = { chars: 32 * 1024, entries: 500 } as const;

const START: StreamPlace = { line: 1, entries: 0, check: FIRST_CHECK };

export class WatchingReader implements StreamReader {
  readonly #watch: StreamWatch;
  readonly #maySee: StreamWish["maySee"];
  readonly #follows: boolean;
  readonly #onClose: () => void;
  #place: StreamPlace;
  /** The place comes from the caller, and hasn't been found in the stream yet. */
  #isForeign = true;
  #told: WatchedJob | undefined;
  #misfits: { readonly since: number; readonly count: number } | undefined;
  #wake: (() => void) | undefined;
  #isClosed = false;

  constructor(
    watch: StreamWatch,
    { after = START, follows = true, maySee }: StreamWish,
    onClose: () => void,
  ) {
    this.#watch = watch;
    this.#place = after;
    this.#follows = follows;
    this.#maySee = maySee;
    const stop = watch.listen(() => this.#wake?.());
    this.#onClose = () => {
      stop();
      onClose();
    };
  }

  /** Undefined: there is none that this reader may see. */
  get job(): WatchedJob | undefined {
    const { job } = this.#watch;
    return job !== undefined && this.#maySee?.(job.queue) !== false ? job : undefined;
  }

  /** (stream.R2) */
  get endedAs(): StreamReader["endedAs"] {
    const { line, entries, check } = this.#place;
    if (!this.job?.hasFinished || line !== this.#watch.lines + 1) return undefined;
    const checks = this.#watch.nextLine?.checks;
    return checks?.length === entries + 1 && checks[entries] === check ? this.job.state : undefined;
  }

  /** Rejects if the stream is damaged where this reader goes on. Clients would take a later fault for a passing one. */
  async assertReadable(): Promise<void> {
    const watch = this.#watch;
    for (const n of [this.#place.line, this.#place.line + 1]) {
      while (this.job !== undefined && n <= watch.lines && watch.cached(n) === undefined) {
        if (await watch.load(n)) continue;
        const since = this.job?.stream?.since;
        // A new run deletes the lines of the one before.
        await watch.refresh();
        if (n <= watch.lines && this.job?.stream?.since === since) throw damagedStream();
      }
    }
  }

  async next(): Promise<readonly StreamEvent[]> {
    const watch = this.#watch;
    while (!this.#isClosed) {
      const { job } = this;
      if (job === undefined) return this.#last({ kind: "gone" });
      if (this.#told === undefined) return [{ kind: "job", job: this.#told = job }];
      const n = this.#place.line;
      const isStored = n <= watch.lines;
      const line = isStored ? watch.cached(n) : watch.nextLine;
      if (isStored && line === undefined) {
        if (await watch.load(n) || this.#isClosed) continue;
        return await this.#beginAgain();
      }
      if (n > watch.lines + 1 || line && !this.#fits(line)) return await this.#beginAgain();
      if (line !== undefined) {
        const events = this.#take(line, isStored);
        if (events.length > 0) return events;
        if (isStored) continue;
      }
      if (differ(job, this.#told)) return [{ kind: "job", job: this.#told = job }];
      if (this.endedAs !== undefined || !this.#follows) {
        return this.#last({ kind: "end", state: job.state, place: this.#place });
      }
      await new Promise<void>((wake) => this.#wake = wake);
    }
    return [];
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#wake?.();
    this.#onClose();
  }

  #last(event: StreamEvent): readonly StreamEvent[] {
    this.close();
    return [event];
  }

  /** (stream.R1) */
  #fits({ checks }: StreamLine): boolean {
    return checks[this.#place.entries] === this.#place.check;
  }

  /** The next entries of this line, and of those after it that are in memory. */
  #take(first: StreamLine, isStored: boolean): StreamEvent[] {
    const events: StreamEvent[] = [];
    let chars = 0;
    this.#isForeign = false;
    for (let line: StreamLine | undefined = first; line !== undefined && this.#fits(line);) {
      const n = this.#place.line;
      for (let at = this.#place.entries; at < line.entries.length; at++) {
        if (chars >= ANSWER_MAX.chars || events.length >= ANSWER_MAX.entries) return events;
        const { step, value } = line.entries[at]!;
        const place = this.#place = { line: n, entries: at + 1, check: line.checks[at + 1]! };
        events.push(
          value === undefined
            ? { kind: "discard", step, place }
            : { kind: "chunk", step, value, place },
        );
        chars += step.length + (value?.length ?? 0);
      }
      // The line after the stored ones may still grow.
      if (!isStored) break;
      this.#place = { line: n + 1, entries: 0, check: this.#place.check };
      line = n < this.#watch.lines ? this.#watch.cached(n + 1) : undefined;
    }
    return events;
  }

  /** The job has begun another stream, the store has gone back, or the caller's place is not of this stream. */
  async #beginAgain(): Promise<readonly StreamEvent[]> {
    const watch = this.#watch;
    await watch.refresh();
    const since = watch.job?.stream?.since;
    // Each new run is without a stream at first.
    if (!this.#isForeign && since !== undefined) {
      const count = this.#misfits?.since === since ? this.#misfits.count + 1 : 1;
      if (count > MISFITS_MAX) throw damagedStream();
      this.#misfits = { since, count };
      // It has failed to fit twice, so the lines in memory are from before the store went back.
      if (count > 1) watch.forgetLines();
    }
    this.#isForeign = false;
    this.#place = START;
    return [{ kind: "discard", step: null, place: START }];
  }
}

function differ(one: WatchedJob, other: WatchedJob): boolean {
  return one.state !== other.state || one.attempt !== other.attempt ||
    one.progress !== other.progress || one.status !== other.status;
}
