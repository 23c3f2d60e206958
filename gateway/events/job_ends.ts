/**
 * JobEnds: the jobs that one request waits for, each as soon as it has ended.
 *
 * Intuition: events only say when to look, and the store says what is true. Every job is read once after its events are
 * listened to, and again when one tells of its end or some may be missing. Jobs are read only when the client has room
 * for them, so a slow client costs no memory. A short job needs no read at all: the first one is put off while recent
 * events say that the job hasn't ended, and the node that commits its end has it at hand.
 *
 * Invariants: events.JE1. Each job is reported at most once: as ended, or with the problem that `GET /job/{id}` has.
 * events.JE2. A wait lasts at most `EVENT_REREAD_MS`. The client then asks again, so a lost event delays no job longer.
 * @module
 */
import type { JobStateName } from "../../actors/job/state.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { JobFeed, StreamedEvent } from "../../services/jobs/service.ts";
import type { Caller } from "../auth/access_requirements.ts";
import type { Problem } from "../http/problem.ts";
import { failureProblem, missing, type Unexpected } from "../http/refusals.ts";
import { jobText, outcomeView } from "../jobs/job_view.ts";
import { EVENT_GAP_MS, EVENT_REREAD_MS, WAIT_EVENTS_PER_ID, WAIT_READS_MAX } from "../limits.ts";
import { ReadPace } from "../../runtime/memory/read_pace.ts";
import { largeInputChars } from "../../actors/job/value_limit.ts";
import { message } from "./event_streams.ts";

/** What a wait needs. */
export interface JobEndsOptions {
  readonly caller: Caller;
  readonly clock: Clock;
  readonly unexpected: Unexpected;
  /** Called once, when the wait is over. */
  readonly closed: () => void;
}

/** One request's wait. */
export class JobEnds {
  readonly #options: JobEndsOptions;
  /** The jobs that are not reported yet, each with the function that stops listening to it. */
  readonly #waiting = new Map<string, () => void>();
  readonly #toRead = new Set<string>();
  /** Reads that have begun and that `next` has not taken yet. */
  readonly #reads = new Map<string, Promise<string>>();
  /** The ends that other nodes knew of when the wait began. */
  readonly #elsewhere = new Map<string, StreamedEvent>();
  readonly #pace = new ReadPace(WAIT_READS_MAX);
  #putOff: string[] | undefined = [];
  readonly #deadline: Timer;
  #gap: Timer | undefined;
  /** Set while `next` has nothing to do. */
  #wake: (() => void) | undefined;
  /** Of the payloads and results of the latest reads, also of jobs that have not ended. */
  #readChars = 0;
  #readCount = 0;
  /** One of its jobs is large, so others may be. */
  #hasLarge = false;
  #isOver = false;
  #lastEvent = "";

  constructor(options: JobEndsOptions) {
    this.#options = options;
    this.#deadline = options.clock.after(EVENT_REREAD_MS, () => { // (events.JE2)
      this.#lastEvent = message("again", {});
      this.close();
    });
  }

  /** True when there are no more events. */
  get isOver(): boolean {
    return this.#isOver && this.#lastEvent === "";
  }

  /** Begins to wait for `ids`. */
  begin(ids: readonly string[]): void {
    const { feed } = this.#options.caller.jobs;
    const unfinished = recentlyUnfinished(feed, ids.length * WAIT_EVENTS_PER_ID);
    const missed = () => this.#readAllSoon();
    for (const jobId of new Set(ids)) {
      const remote = feed.attend(jobId, () => this.#readNext(jobId));
      const local = feed.subscribe(
        { jobId, missed },
        ({ state }) => isFinal(state) && this.#ended(jobId),
      );
      this.#waiting.set(jobId, () => (local.stop(), remote.stop()));
      void remote.heard.then((elsewhere) => {
        const end = lastEndIn(elsewhere);
        if (end !== undefined) this.#elsewhere.set(jobId, end);
        const mayHaveEnded = !unfinished.has(jobId) || end !== undefined;
        if (mayHaveEnded || this.#putOff === undefined) this.#readNext(jobId);
        else this.#putOff.push(jobId);
      });
    }
  }

  /** Reads the jobs whose first read was put off. Call it within moments. */
  readPutOff(): void {
    for (const id of this.#putOff ?? []) this.#readNext(id);
    this.#putOff = undefined;
  }

  /** The next events; empty when the wait is over. Never rejects. Call it again only after it has resolved. */
  async next(): Promise<string> {
    while (!this.#isOver) {
      if (this.#toRead.size === 0) await new Promise<void>((wake) => this.#wake = wake);
      this.#wake = undefined;
      for (const id of this.#toRead) {
        if (this.#reads.size >= this.#pace.count) break;
        this.#toRead.delete(id);
        if (!this.#waiting.has(id) || this.#reads.has(id)) continue;
        this.#reads.set(id, this.#hasLarge ? this.#readIfEnded(id) : this.#read(id));
      }
      const reads = [...this.#reads.values()];
      this.#reads.clear();
      const text = (await Promise.all(reads)).join("");
      this.#pace.measured(this.#readCount, this.#readChars);
      this.#readCount = 0;
      this.#readChars = 0;
      const isAllowed = this.#isAllowed();
      if (this.#waiting.size === 0 || !isAllowed) this.close();
      if (text !== "" && isAllowed) return text;
    }
    const last = this.#lastEvent;
    this.#lastEvent = "";
    return last;
  }

  /** Ends the wait. Idempotent. */
  close(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#deadline.cancel();
    this.#gap?.cancel();
    for (const stop of this.#waiting.values()) stop();
    this.#waiting.clear();
    this.#wake?.();
    this.#options.closed();
  }

  /** During the event of its end, the job is read without asking the store. */
  #ended(id: string): void {
    if (this.#wake === undefined || this.#reads.has(id) || this.#reads.size >= WAIT_READS_MAX) {
      return this.#readNext(id);
    }
    this.#reads.set(id, this.#read(id));
    this.#wake();
  }

  #readNext(id: string): void {
    this.#toRead.add(id);
    this.#wake?.();
  }

  #readAllSoon(): void {
    this.#gap ??= this.#options.clock.after(EVENT_GAP_MS, () => {
      this.#gap = undefined;
      for (const id of this.#waiting.keys()) this.#readNext(id);
    });
  }

  /** Asks the store's index first, so that a backlog of large jobs isn't read whole with every request. */
  async #readIfEnded(id: string): Promise<string> {
    const counts = await this.#options.caller.jobs.matches({ id, filter: {} }).catch(() => null);
    const [state] = counts?.states.keys() ?? [];
    if (state === undefined || isFinal(state)) return await this.#read(id);
    return "";
  }

  /** The event that reports the job (events.JE1); empty while it has not ended. */
  async #read(id: string): Promise<string> {
    const { caller, clock, unexpected } = this.#options;
    let event: string;
    try {
      const record = await caller.jobs.get(id);
      this.#readCount++;
      this.#readChars += record ? record.job.spec.payload.length + record.job.result.length : 0;
      this.#hasLarge ||= record !== undefined && largeInputChars(record.job.spec) > 0;
      if (record !== undefined && !isFinal(record.job.state)) return "";
      event = record === undefined
        ? problemEvent(id, missing("job", id), this.#outcomeOf(id))
        : `id: ${id}\nevent: job\ndata: ${jobText(record, clock.wallMs())}\n\n`;
    } catch (error) {
      event = problemEvent(id, failureProblem(error, { where: "POST /jobs/wait", unexpected }));
    }
    this.#waiting.get(id)?.();
    this.#waiting.delete(id);
    return event;
  }

  /** How a job that is gone has ended, if its last event says so. */
  #outcomeOf(jobId: string): ReturnType<typeof outcomeView> {
    const { caller: { jobs: { feed } }, clock } = this.#options;
    const held = feed.subscribe({ jobId, after: 0 }, () => {});
    held.stop();
    const last = lastEndIn([this.#elsewhere.get(jobId) ?? [], held.backlog].flat());
    return last && outcomeView(last, clock.wallMs());
  }

  /** False once the caller's key has expired or was revoked. */
  #isAllowed(): boolean {
    const { caller: { principal: { revoked, untilMs } }, clock } = this.#options;
    return revoked?.aborted !== true && (untilMs === null || clock.wallMs() < untilMs);
  }
}

/** The jobs that have not ended according to the latest `count` events. */
function recentlyUnfinished(feed: JobFeed, count: number): ReadonlySet<string> {
  const probe = feed.subscribe({}, () => {});
  probe.stop();
  const recent = feed.subscribe({ after: Math.max(0, probe.latest - count) }, () => {});
  recent.stop();
  const ids = new Set<string>();
  for (const { jobId, state } of recent.backlog) {
    if (isFinal(state)) ids.delete(jobId);
    else ids.add(jobId);
  }
  return ids;
}

/** Events of several nodes come in any order, and an id may have had several jobs. */
function lastEndIn(events: readonly StreamedEvent[]): StreamedEvent | undefined {
  return events.filter(({ state }) => isFinal(state)).sort((a, b) => a.atMs - b.atMs).at(-1);
}

function isFinal(state: JobStateName): boolean {
  return state === "completed" || state === "failed" || state === "cancelled";
}

function problemEvent(id: string, problem: Problem, more?: object): string {
  return message("problem", { ...problem.document(`/job/${id}`), ...more }, id);
}
