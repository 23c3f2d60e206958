/**
 * Load: an application behind a site's balancer: small workers, limits, schedules, and a trickle of each kind of job.
 *
 * A kind is `PLACE-SORT`, and also the name of its queue. A place is also the name of its handler.
 * @module
 */
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { recordedRun } from "../handlers/drill.ts";
import { untilAvailable } from "../support/client.ts";
import { pause } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";
import type { Site } from "./site.ts";

export const CONCURRENCY = 2;
export const STARTS_A_SECOND = 3;
export const SCHEDULE_MS = LONG ? 2_000 : 4_000;
/** Each steady kind gets a job this often. */
const TICK_MS = LONG ? 1_000 : 2_000;
/** Limited queues also get a burst now and then, which would break their limits. */
const BURST = { jobs: LONG ? 8 : 4, everyTicks: 15 };
/** Longer than a fault, and less than a wrong clock is ahead. */
const FAR_MS = 30 * 60_000;
const RETRY_MS = 1_000;
/** At the usual pace, a request without an answer is sent again after this long, and may then reach another node. */
const REQUEST_MS = 5_000;
/** A large payload takes several packets. Its size varies, so that its last packet's does. */
const PADDING_BYTES = { min: 4_000, spread: 1_000 };

const SORTS = {
  plain: { ms: 0 },
  /** Its payload and its result are padded. */
  large: { ms: 0 },
  limited: { ms: 300 },
  rated: { ms: 0 },
  delayed: { ms: 0, delay: 2_000 },
  once: { ms: 500, delivery: "at-most-once" },
  /** Outlasts the default lease. */
  long: { ms: 20_000, delivery: "at-most-once" },
  /** Cancelled after a second, mostly while it runs. */
  cancelled: { ms: FAR_MS },
  /** Cancelled when the load stops, before it is due. */
  far: { ms: 0, delay: FAR_MS },
} as const;
type Sort = keyof typeof SORTS;

export const PLACES = ["worker", "folder"] as const;
const STEADY_SORTS = ["plain", "limited", "rated", "delayed"] as const;
export const STEADY_KINDS = [...kindsOf(STEADY_SORTS), "worker-once"];
export const SCHEDULES = kindsOf(["schedule1", "schedule2", "schedule3"]);

/** A job, as its submitter knows it. */
export interface Submitted {
  readonly id: string;
  readonly kind: string;
  readonly sort: Sort;
  /** Counted from the first request. */
  readonly dueMs: number;
  /** When its cancellation was acknowledged. */
  cancelledMs?: number;
}

/** Sets the limits and schedules, and starts the workers, which `warnings` then hears. */
export async function startApplication(
  { client, parts: { url, workspace } }: Site,
  warnings: string[] = [],
): Promise<AsyncDisposable> {
  const put = async (path: string, json: unknown) => {
    const { status, body } = await untilAvailable(() => client.send(path, { method: "PUT", json }));
    if (status >= 300) throw new Error(`PUT ${path}: ${JSON.stringify(body)}`);
  };
  for (const place of PLACES) {
    await put(`/queue/${place}-limited`, { concurrency: CONCURRENCY });
    await put(`/queue/${place}-rated`, { rate: { limit: STARTS_A_SECOND, per: "1s", burst: 1 } });
  }
  const run = recordedRun({ by: "worker", file: workspace.path("ledger") });
  const warn = (text: string) => warnings.push(`worker ${new Date().toISOString()} ${text}`);
  const common = {
    url,
    handlers: [defineJob({ name: "worker", run })],
    logger: { warn, error: warn },
  };
  // Long jobs have workers of their own, so that they can't keep the others waiting.
  const short = {
    concurrency: 2,
    queues: [...STEADY_KINDS, ...SCHEDULES, "worker-large", "worker-far"],
  };
  const long = { concurrency: 10, queues: ["worker-long", "worker-cancelled"] };
  await using workers = new AsyncDisposableStack();
  for (const options of [short, short, short, long, long]) {
    const worker = createWorker({ ...common, ...options });
    await workers.adopt(worker, () => worker.stop({ timeout: 0 })).start();
  }
  for (const kind of SCHEDULES) {
    const job = { name: kind.split("-")[0], queue: kind, payload: { kind, ms: 0 } };
    await put(`/schedule/${kind}`, { every: SCHEDULE_MS, overlap: LONG ? "allow" : "skip", job });
  }
  return workers.move();
}

export interface LoadOptions {
  /** Its part of the usual load. */
  readonly pace: number;
  /** Jobs come ever more rarely, so that even busy cores catch up with them. */
  readonly easesOff: boolean;
}

/** Submits jobs from now on, whether or not earlier requests were answered. */
export class Load implements AsyncDisposable {
  readonly beganMs = Date.now();
  readonly jobs: Submitted[] = [];
  /** Answers that no fault explains. */
  readonly refusals: string[] = [];
  readonly #requests: Promise<void>[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #stopped = Promise.withResolvers<void>();
  #over = false;
  #ticks = 0;

  /** `tag`: that of all its jobs. */
  constructor(
    private readonly site: Site,
    readonly tag: string,
    private readonly options: LoadOptions = { pace: 1, easesOff: !LONG },
  ) {
    this.#add("worker", "long", 6);
    for (const place of PLACES) this.#add(place, "far", 6);
    this.#tick();
  }

  /** Adds no more jobs. Unanswered requests are still repeated. */
  stop(): void {
    clearTimeout(this.#timer);
    this.#stopped.resolve();
  }

  /** Adds no jobs until `wait` is over. */
  async holdDuring(wait: () => Promise<unknown>): Promise<void> {
    clearTimeout(this.#timer);
    await wait();
    this.#tick();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
    this.#over = true;
    await Promise.all(this.#requests);
  }

  #tick(): void {
    const tick = this.#ticks++;
    const { pace, easesOff } = this.options;
    const nextMs = Math.max(TICK_MS / pace, easesOff ? (Date.now() - this.beganMs) / 5 : 0);
    this.#timer = setTimeout(() => this.#tick(), nextMs);
    for (const place of PLACES) {
      for (const sort of STEADY_SORTS) {
        const bursts = tick % BURST.everyTicks === 3 && (sort === "limited" || sort === "rated");
        this.#add(place, sort, bursts ? BURST.jobs : 1);
      }
    }
    this.#add("worker", "once");
    // They are few, because a link that drops them is harder to notice if it seems to work in between.
    if (!LONG || tick % 2 === 0) this.#add(tick % 4 < 2 ? "worker" : "folder", "large");
    this.#add(tick % 2 === 0 ? "worker" : "folder", "cancelled");
    if (LONG && tick % 4 === 3) this.#add("worker", "long");
  }

  #add(place: string, sort: Sort, count = 1): void {
    for (let added = 0; added < count; added++) this.#requests.push(this.#submit(place, sort));
  }

  async #submit(place: string, sort: Sort): Promise<void> {
    const { ms, ...options }: { ms: number; delay?: number } = SORTS[sort];
    const kind = `${place}-${sort}`;
    const id = `${this.tag}-${kind}-${this.jobs.length}`;
    const job: Submitted = { id, kind, sort, dueMs: Date.now() + (options.delay ?? 0) };
    this.jobs.push(job);
    const json = {
      id,
      name: place,
      queue: kind,
      tags: [this.tag],
      payload: { kind, ms, ...sort === "large" && { padding: newPadding() } },
      ...options,
    };
    if (!await this.#send("/job", { json }) || !isCancelled(job)) return;
    await (sort === "far" ? this.#stopped.promise : pause(1_000));
    if (await this.#send(`/job/${id}`, { method: "DELETE" })) job.cancelledMs = Date.now();
  }

  /** Repeats a request until it is acknowledged. After a lost answer, that is a 409. */
  async #send(
    path: string,
    { method = "POST", json }: { method?: string; json?: unknown },
  ): Promise<boolean> {
    const content = json === undefined
      ? {}
      : { headers: { "content-type": "application/json" }, body: JSON.stringify(json) };
    for (; !this.#over; await pause(RETRY_MS)) {
      const signal = AbortSignal.timeout(Math.round(REQUEST_MS / this.options.pace));
      const answer = await this.site.client.request(path, { method, signal, ...content }).catch(
        () => undefined,
      );
      if (answer === undefined || answer.status >= 500) continue;
      if (answer.status < 300 || answer.status === 409) return true;
      this.refusals.push(`${path}: ${JSON.stringify(answer.body)}`);
      break;
    }
    return false;
  }
}

/** Tells whether the load cancels this job. */
export function isCancelled({ sort }: Submitted): boolean {
  return sort === "cancelled" || sort === "far";
}

/** Random, so that no compression makes it small. */
function newPadding(): string {
  const length = PADDING_BYTES.min + Math.floor(Math.random() * PADDING_BYTES.spread);
  return crypto.getRandomValues(new Uint8Array(length)).toBase64();
}

function kindsOf(sorts: readonly string[]): string[] {
  return PLACES.flatMap((place) => sorts.map((sort) => `${place}-${sort}`));
}
