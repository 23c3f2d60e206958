/**
 * StreamWatch: what a node knows of one job's stream, for all who read it here.
 *
 * Intuition: chunks raise no events. So while the job runs and has a stream, the watch reads what is new in its journal.
 * It reads the job itself after an event, for a new reader, and after a long silence, since events may be lost.
 *
 * Invariants: stream.W1. It looks at most once in `LOOK_EVERY_MS`, however many readers it has. stream.W2. One look is
 * under way at a time, so what it knows goes back only if the store does.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { decodeStreamLine, FIRST_CHECK, type StreamLine } from "../../actors/job/stream/line.ts";
import { type JobStream, nextLineOf, placeOfLine } from "../../actors/job/stream/state.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Turns } from "../../runtime/turns_driver.ts";
import { ifReadable, UNKNOWN_KIND, UnreadableRecord } from "../../runtime/unreadable.ts";
import type { JobReader } from "../jobs/job_reader.ts";
import type { JobFeed } from "../jobs/service.ts";
import type { WatchedJob } from "./events.ts";
import type { CachedLines, LineCache } from "./line_cache.ts";

const LOOK_EVERY_MS = 100;
/** After so long a job is read again, though nothing was heard of it, ms. */
const REREAD_MS = 5_000;
/** The pause after a look that has failed, ms. */
const AFTER_FAULT_MS = 500;
/** A read ends with the line that reaches this size. */
const READ_BYTES = 256 * 1024;
const NO_LINES: StreamLine = nextLineOf({ check: FIRST_CHECK, discards: [] });

/** What the watches of a node share. */
export interface WatchDeps {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "journal">;
  readonly jobs: Pick<JobReader, "read">;
  readonly feed: JobFeed;
  readonly cache: LineCache;
  /** Bounds the reads for readers that are behind. */
  readonly loads: Turns;
  /** Hears of each read of a job that readers wait for. */
  readonly onRefresh?: ((read: Promise<void>) => void) | undefined;
}

export class StreamWatch {
  /** Undefined: there is none. */
  job: WatchedJob | undefined;
  /** How many lines are known to be stored. */
  lines = 0;
  readonly #deps: WatchDeps;
  readonly #id: ActorId;
  #cached: CachedLines = new Map();
  readonly #listeners = new Set<() => void>();
  readonly #stop: () => void;
  /** Present: the next look reads the job. */
  #nextRead: PromiseWithResolvers<void> | undefined;
  #loading: Promise<number> | undefined;
  #timer: Timer | undefined;
  #isLooking = false;
  #isClosed = false;
  /** Monotonic, ms. */
  #mayLookAtMs = -Infinity;
  #readAtMs = -Infinity;

  constructor(id: ActorId, deps: WatchDeps) {
    this.#id = id;
    this.#deps = deps;
    const changed = () => void this.refresh();
    const remote = deps.feed.attend(id, changed);
    const local = deps.feed.subscribe({ jobId: id, missed: changed }, changed);
    // It may have changed before the other nodes told their events.
    void remote.heard.then(changed);
    this.#stop = () => {
      remote.stop();
      local.stop();
    };
  }

  get isUnused(): boolean {
    return this.#listeners.size === 0;
  }

  /** Calls `listener` after each look that may have news, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves when the job was read after this call. Rejects with `Fault`. */
  refresh(): Promise<void> {
    if (this.#nextRead !== undefined) return this.#nextRead.promise;
    const { promise } = this.#nextRead = Promise.withResolvers<void>();
    promise.catch(() => {});
    this.#deps.onRefresh?.(promise);
    if (this.#isClosed) this.#nextRead.resolve();
    this.#plan();
    return promise;
  }

  /** The beginning of the line after the stored ones. Undefined: lines were added since the job was read. */
  get nextLine(): StreamLine | undefined {
    const stream = this.job?.stream;
    if (stream === undefined) return NO_LINES;
    return stream.lines === this.lines ? nextLineOf(stream) : undefined;
  }

  /** A stored line, if it is in memory. */
  cached(n: number): StreamLine | undefined {
    return this.#cached.get(n)?.line;
  }

  /**
   * Reads a stored line, and some after it, or waits for the read that is under way. So the caller has to look again
   * afterwards. False: the store doesn't have that line. Rejects with `Fault`.
   */
  async load(n: number): Promise<boolean> {
    const among = this.#cached;
    const stream = this.job?.stream;
    const isOwn = this.#loading === undefined && stream !== undefined;
    if (isOwn) {
      this.#loading = this.#deps.loads.during(() => this.#readLines(stream, n))
        .finally(() => this.#loading = undefined);
    }
    const count = await this.#loading;
    return !isOwn || count !== 0 || among !== this.#cached;
  }

  /** Lines that it has read before don't fit those of now. */
  forgetLines(): void {
    this.#deps.cache.clear(this.#cached);
    // Reads that are under way add nothing to this one.
    this.#cached = new Map();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#nextRead?.resolve();
    this.#stop();
    this.forgetLines();
  }

  /** (stream.W1, stream.W2) */
  #plan(): void {
    if (this.#isLooking || this.#isClosed) return;
    const { clock } = this.#deps;
    const isBusy = this.#nextRead !== undefined ||
      this.job?.state === "running" && this.job.stream !== undefined;
    const atMs = Math.max(this.#mayLookAtMs, isBusy ? -Infinity : this.#readAtMs + REREAD_MS);
    this.#timer?.cancel();
    this.#timer = clock.after(Math.max(0, atMs - clock.monotonicMs()), () => void this.#look());
  }

  async #look(): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    const asked = this.#nextRead;
    const stream = this.job?.state === "running" ? this.job.stream : undefined;
    this.#nextRead = undefined;
    this.#isLooking = true;
    this.#mayLookAtMs = nowMs + LOOK_EVERY_MS;
    try {
      if (asked !== undefined || stream === undefined || nowMs >= this.#readAtMs + REREAD_MS) {
        await this.#readJob();
        this.#readAtMs = nowMs;
      } else {
        const added = await this.#readLines(stream, this.lines + 1);
        if (added === 0) return;
        this.lines += added;
      }
      asked?.resolve();
      for (const listener of this.#listeners) listener();
    } catch (error) {
      reportIfBug(error);
      asked?.reject(error);
      this.#mayLookAtMs = nowMs + AFTER_FAULT_MS;
      this.#readAtMs = -Infinity;
    } finally {
      this.#isLooking = false;
      this.#plan();
    }
  }

  async #readJob(): Promise<void> {
    const snapshot = await this.#deps.jobs.read(this.#id);
    const isJob = snapshot?.kind === JOB_KIND;
    const stored = isJob ? ifReadable(() => decodeJob(snapshot)) : undefined;
    if (snapshot?.kind === UNKNOWN_KIND || isJob && stored === undefined) {
      throw new UnreadableRecord(this.#id, "a job");
    }
    const job = stored === undefined || stored.purged ? undefined : watched(stored);
    const lines = job?.stream?.lines ?? 0;
    if (job?.stream?.since !== this.job?.stream?.since || lines < this.lines) this.forgetLines();
    this.job = job;
    this.lines = lines;
  }

  /** Reads lines from number `first` on into the cache, and resolves with how many. */
  async #readLines(stream: JobStream, first: number): Promise<number> {
    const { system, cache } = this.#deps;
    const among = this.#cached;
    const range = { limit: JOURNAL_LINES_MAX, bytesMax: READ_BYTES };
    const stored = await system.journal({ id: this.#id, ...placeOfLine(stream, first), ...range });
    const isWanted = among === this.#cached && stream.since === this.job?.stream?.since;
    if (!isWanted || this.#isClosed) return 0;
    stored.forEach(({ text }, at) =>
      cache.add(among, { n: first + at, line: decodeStreamLine(text), chars: text.length })
    );
    return stored.length;
  }
}

function watched(job: JobState): WatchedJob {
  const { state, progress, status, stream, spec: { queue }, running, counted } = job;
  const attempt = running?.number ?? counted;
  return {
    state,
    progress,
    status,
    stream,
    queue,
    attempt,
    hasFinished: job.finishedAtMs !== null,
  };
}
