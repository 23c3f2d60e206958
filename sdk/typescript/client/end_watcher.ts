/**
 * EndWatcher: waits for the ends of all jobs that a client's callers await, with few requests of `POST /jobs/wait`.
 *
 * Intuition: the jobs that are awaited in one turn share a request. A request can't be added to, because a load balancer
 * may send the next one to another node. So later jobs get a request of their own, and when there are several, they
 * replace the smallest ones. The node ends each request after some seconds, and the next one takes over all others,
 * unless its jobs are large: the others would wait behind their megabytes.
 *
 * Invariants: client.W1. Every awaited job is in exactly one request, or about to be. client.W2. Apart from those that
 * are at least half full, at most {@link REQUESTS_MAX} requests are open. client.W3. No request stays open for nobody.
 * @module
 */
import { onAbort } from "./aborts.ts";
import { UNSUPPORTED_MS } from "./batcher.ts";
import { createParser } from "./deps.ts";
import { type ProblemDocument, problemOf } from "./failures.ts";
import type { Requester } from "./requester.ts";
import { outsideTraces } from "./trace_context.ts";

/** Browsers have six connections to a host, and other calls need some. */
const REQUESTS_MAX = 3;
/** Ids of one request, and their characters: within the API's limits. */
const WAIT_IDS_MAX = 10_000;
const WAIT_CHARS_MAX = 400 * 1024;
/** A job with more characters is large. */
const SMALL_JOB_CHARS_MAX = 256 * 1024;
/** Any other id would get the whole request refused. */
const ID = /^[\w.:@/~+=-]{1,240}$/;

/** What became of a wait. */
export type WaitOutcome =
  /** `text`: the job, as JSON. */
  | { readonly kind: "ended"; readonly text: string }
  /** `text`: the problem, as JSON. It may have the job's result. */
  | { readonly kind: "missing"; readonly text: string }
  /** It didn't work this time: read the job to learn more. */
  | { readonly kind: "failed" }
  /** The job can't be awaited together with others. */
  | { readonly kind: "alone" };

const FAILED: WaitOutcome = { kind: "failed" };
const ALONE: WaitOutcome = { kind: "alone" };

/** One job and those who await it. */
interface Awaited {
  readonly id: string;
  readonly waiters: Set<(outcome: WaitOutcome | Promise<never>) => void>;
  /** The jobs that it is among: those of a request, or those that have none yet. */
  group: Set<Awaited>;
  /** Requests for it that failed in a row. */
  failures: number;
  /** Its request has reported a large job, so it is probably one too. */
  mayBeLarge: boolean;
}

const WATCHERS = new WeakMap<Requester, EndWatcher>();

/** The watcher that all handles of a client share. */
export function endWatcherOf(requester: Requester): EndWatcher {
  let watcher = WATCHERS.get(requester);
  if (watcher === undefined) WATCHERS.set(requester, watcher = new EndWatcher(requester));
  return watcher;
}

/** Waits for the jobs of one client. */
export class EndWatcher {
  readonly #requester: Requester;
  readonly #jobs = new Map<string, Awaited>();
  readonly #fresh = new Set<Awaited>();
  /** The jobs of each open request or pause, with the function that gives it up. */
  readonly #open = new Map<Set<Awaited>, () => void>();
  #aloneUntilMs: number;

  /** Without `asks`, it sends no request, and each job has to be awaited alone. */
  constructor(requester: Requester, { asks = requester.batches } = {}) {
    this.#requester = requester;
    this.#aloneUntilMs = asks ? 0 : Infinity;
  }

  /** Waits for the end of a job. Rejects with the signal's reason, or an `UnsendableError`. */
  wait(id: string, signal: AbortSignal | undefined): Promise<WaitOutcome> {
    if (signal?.aborted) return Promise.reject(signal.reason);
    if (Date.now() < this.#aloneUntilMs || typeof id !== "string" || !ID.test(id)) {
      return Promise.resolve(ALONE);
    }
    const job = this.#jobs.get(id) ?? this.#add(id);
    return new Promise((resolve, reject) => {
      const waiter = (outcome: WaitOutcome | Promise<never>) => {
        unwatch();
        resolve(outcome);
      };
      const unwatch = onAbort(signal, () => {
        unwatch();
        reject(signal?.reason);
        job.waiters.delete(waiter);
        if (job.waiters.size > 0) return;
        this.#remove(job);
        if (job.group.size === 0) this.#giveUp(job.group); // (client.W3)
      });
      job.waiters.add(waiter);
    });
  }

  #add(id: string): Awaited {
    const job: Awaited = {
      id,
      waiters: new Set(),
      group: this.#fresh,
      failures: 0,
      mayBeLarge: false,
    };
    this.#jobs.set(id, job);
    if (this.#fresh.add(job).size === 1) void this.#askForFresh();
    return job;
  }

  #remove(job: Awaited): void {
    this.#jobs.delete(job.id);
    job.group.delete(job);
  }

  #settle(job: Awaited, outcome: WaitOutcome | Promise<never>): void {
    this.#remove(job);
    for (const waiter of job.waiters) waiter(outcome);
  }

  #giveUp(group: Set<Awaited>): void {
    const abort = this.#open.get(group);
    this.#open.delete(group);
    abort?.();
  }

  async #askForFresh(): Promise<void> {
    // Let the other calls of this turn join.
    await undefined;
    const jobs = [...this.#fresh];
    this.#fresh.clear();
    this.#ask(jobs, { takesAll: false });
  }

  /** Opens requests for `jobs`, which replace others if there are too many (client.W2) or with `takesAll`. */
  #ask(jobs: Awaited[], { takesAll }: { readonly takesAll: boolean }): void {
    if (jobs.length === 0) return;
    // A request that has reported all its jobs is about to end by itself, and a large one is left alone.
    const others = [...this.#open.keys()].filter(({ size }) => size > 0 && size < WAIT_IDS_MAX / 2);
    if (takesAll || others.length >= REQUESTS_MAX) {
      for (const [at, other] of others.sort((a, b) => a.size - b.size).entries()) {
        // Taking over a larger request for every new job would read its jobs again and again.
        if (!takesAll && at > 0 && other.size > jobs.length) break;
        if (takesAll && others.length < REQUESTS_MAX && mayBeLarge(other)) continue;
        if (jobs.length + other.size > WAIT_IDS_MAX) break;
        jobs = jobs.concat([...other]);
        other.clear();
        this.#giveUp(other);
      }
    }
    for (const group of groupsOf(jobs)) {
      outsideTraces(() => this.#follow(group)).catch((error) => {
        this.#open.delete(group);
        for (const job of group) this.#settle(job, Promise.reject(error));
      });
    }
  }

  /** One request, and what follows for the jobs that it has not reported. */
  async #follow(group: Set<Awaited>): Promise<void> {
    const end = await this.#request(group);
    if (!this.#open.delete(group) || group.size === 0) return;
    if (end === "unsupported") this.#aloneUntilMs = Date.now() + UNSUPPORTED_MS;
    let failures = 0;
    for (const job of group) {
      job.failures = end === "again" ? 0 : job.failures + 1;
      if (end === "unsupported") this.#settle(job, ALONE);
      else if (end === "refused" || job.failures >= this.#requester.attempts) {
        this.#settle(job, FAILED);
      } else failures = Math.max(failures, job.failures);
    }
    if (failures > 0) {
      const pause = new AbortController();
      this.#open.set(group, () => pause.abort());
      await this.#requester.wait(this.#requester.backoffMs(failures), pause.signal);
      this.#open.delete(group);
    }
    this.#ask([...group], { takesAll: !mayBeLarge(group) });
  }

  /** Settles the jobs that the node reports, and tells how the request ended. */
  async #request(group: Set<Awaited>): Promise<"again" | "broken" | "refused" | "unsupported"> {
    let isAgain = false;
    const parser = createParser({
      onEvent: ({ event, id = "", data }) => {
        isAgain ||= event === "again";
        const job = this.#jobs.get(id);
        if (job?.group !== group) return;
        if (data.length > SMALL_JOB_CHARS_MAX && !job.mayBeLarge) {
          for (const other of group) other.mayBeLarge = true;
        }
        if (event === "job") this.#settle(job, { kind: "ended", text: data });
        if (event !== "problem") return;
        const problem: ProblemDocument = JSON.parse(data);
        this.#settle(job, problem.status === 404 ? { kind: "missing", text: data } : FAILED);
      },
    });
    const text = JSON.stringify({ ids: Array.from(group, ({ id }) => id) });
    const request = { method: "POST", path: "/jobs/wait", text } as const;
    const exchange = this.#requester.exchange(request, (part) => parser.feed(part));
    this.#open.set(group, () => exchange.abort(new Error("the request is no longer needed")));
    const response = await exchange.response.catch(() => undefined);
    if (response === undefined) return "broken";
    if (response.status < 300) {
      const isStream = response.headers.get("content-type")?.startsWith("text/event-stream");
      return isAgain ? "again" : isStream ? "broken" : "unsupported";
    }
    const { status } = problemOf(response, response.text);
    if (status === 429 || (status >= 500 && status !== 501)) return "broken";
    return status === 401 ? "refused" : "unsupported";
  }
}

function mayBeLarge(group: ReadonlySet<Awaited>): boolean {
  return [...group].some((job) => job.mayBeLarge);
}

/** Divides `jobs` into requests (client.W1). */
function groupsOf(jobs: readonly Awaited[]): Set<Awaited>[] {
  const groups: Set<Awaited>[] = [];
  let chars = Infinity;
  for (const job of jobs) {
    if (chars > WAIT_CHARS_MAX || groups.at(-1)!.size === WAIT_IDS_MAX) {
      groups.push(new Set());
      chars = 0;
    }
    chars += job.id.length + 3;
    job.group = groups.at(-1)!.add(job);
  }
  return groups;
}
