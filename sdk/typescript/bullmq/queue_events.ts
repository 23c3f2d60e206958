/**
 * QueueEvents: the changes of a queue's jobs, from the node's event stream.
 *
 * Intuition: the stream tells states, and BullMQ's events tell transitions. So the last state of each job that runs is
 * remembered. Results and errors aren't in the stream: they are read, side by side, and emitted in order.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, type JobEvent, RefusedError } from "../client.ts";
import type { Unchecked } from "../client/handler_types.ts";
import { NotSupportedError, warnOfOptions, warnOnce } from "./differences.ts";
import { jobOf, reasonOf } from "./job.ts";
import { originOf, retriesAtOnce } from "./job_fields.ts";
import { isKept, unless } from "./link.ts";
import { isCut, shownIdOf } from "./names.ts";
import type { JobProgress, QueueBaseOptions, QueueEventsOptions, RedisClient } from "./options.ts";
import { QueueBase } from "./queue_base.ts";

const RECONNECT_MS = 1_000;
/** Reads of jobs that may be under way before the stream has to wait. */
const READS_MAX = 50;
const NEVER_EMITTED =
  /^(cleaned|debounced|deduplicated|drained|duplicated|paused|resumed|stalled|waiting-children)$/;

type OfJob<Fields = unknown> = (
  event: { jobId: string; prev?: string } & Fields,
  id: string,
) => void;

export interface QueueEventsListener {
  active: OfJob;
  added: OfJob<{ name: string }>;
  completed: OfJob<{ returnvalue: Unchecked }>;
  delayed: OfJob<{ delay: number }>;
  error: (error: Error) => void;
  failed: OfJob<{ failedReason: string }>;
  progress: OfJob<{ data: JobProgress }>;
  removed: OfJob;
  "retries-exhausted": OfJob<{ attemptsMade: string }>;
  waiting: OfJob;
  cleaned: (event: { count: string }, id: string) => void;
  debounced: OfJob<{ debounceId: string }>;
  deduplicated: OfJob<{ deduplicationId: string; deduplicatedJobId: string }>;
  drained: (id: string) => void;
  duplicated: OfJob;
  paused: (event: object, id: string) => void;
  resumed: (event: object, id: string) => void;
  stalled: OfJob;
  "waiting-children": OfJob;
  "ioredis:close": () => void;
}

/** Events of a program's own need Redis. */
export class QueueEventsProducer {
  constructor(_name: string, _opts?: QueueBaseOptions) {
    throw new NotSupportedError("redis", "`QueueEventsProducer`");
  }
}

type Emission = readonly [event: keyof QueueEventsListener, fields: object];

export class QueueEvents extends QueueBase<QueueEventsListener, QueueEventsOptions> {
  readonly #stop = new AbortController();
  /** The progress of each job that runs, as JSON. */
  readonly #active = new Map<string, string>();
  #life: { readonly ready: Promise<unknown>; readonly ended: Promise<void> } | undefined;

  constructor(name: string, opts: QueueEventsOptions = {}) {
    super(name, opts);
    warnOfOptions(opts, "tuning", ["blockingTimeout"]);
    warnOfOptions(opts, "missed-events", ["lastEventId"]);
    this.on("newListener", (event: string) => {
      if (event === "progress" || event === "waiting") warnOnce(event);
      if (NEVER_EMITTED.test(event)) warnOnce("silent-events");
    });
    if (opts.autorun !== false) this.run().catch((error) => this.emit("error", error));
  }

  /** Resolves when it is closed. Rejects if the node refuses the stream. */
  async run(): Promise<void> {
    if (this.#life !== undefined) throw new Error("these QueueEvents are already running");
    let opened!: () => void;
    const isOpen = new Promise<void>((resolve) => opened = resolve);
    const ended = this.#follow(opened);
    this.#life = { ready: Promise.race([isOpen, ended]), ended };
    this.#life.ready.catch(() => {});
    await ended;
  }

  /** Resolves when no later change is missed. */
  override async waitUntilReady(): Promise<RedisClient> {
    await (this.#life?.ready ?? super.waitUntilReady());
  }

  override close(): Promise<void> {
    this.#stop.abort();
    return this.closing ??= Promise.resolve(this.#life?.ended).catch(() => {});
  }

  async #follow(opened: () => void): Promise<void> {
    const { signal } = this.#stop;
    const client = createClient({
      ...this.link.address,
      fetch: (...request) => fetch(...request).then((answer) => (answer.ok && opened(), answer)),
    });
    const filter = { queue: this.link.queue };
    const waiting: Promise<void>[] = [];
    let after = this.opts.lastEventId === "$" ? undefined : this.opts.lastEventId;
    while (!signal.aborted) {
      try {
        for await (const event of client.events({ after, filter, signal })) {
          if (event.kind === "reset") {
            warnOnce("missed-events");
            this.#active.clear();
            this.emit("error", new Error(`events of ${this.name} were missed: ${event.detail}`));
            continue;
          }
          after = event.id;
          waiting.push(this.#emitAfter(waiting.at(-1), event.job, event.id));
          if (waiting.length > READS_MAX) await waiting.shift();
        }
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof RefusedError && error.status < 500 && error.status !== 429) {
          throw error;
        }
        this.emit("error", error);
        await sleep(RECONNECT_MS, undefined, { signal }).catch(() => {});
      }
    }
    await waiting.at(-1);
  }

  /** Never rejects. */
  async #emitAfter(
    earlier: Promise<void> | undefined,
    change: JobEvent,
    id: string,
  ): Promise<void> {
    const shownId = this.#shownIdOf(change.jobId);
    const emissions = await this.#emissionsOf(change)
      .catch((error): Emission[] => (this.emit("error", error), []));
    await earlier;
    const jobId = await shownId;
    for (const [event, fields] of emissions) {
      if (!this.#stop.signal.aborted) this.emit(event, { jobId, ...fields }, id);
    }
  }

  /** Never rejects. */
  async #shownIdOf(storedId: string): Promise<string> {
    if (!isCut(storedId)) return shownIdOf(this.link.queue, storedId);
    const stored = await this.link.client.job(storedId).get().catch(() =>
      warnOnce("removed-result")
    );
    const own = stored && originOf(stored.name, stored.metadata)?.opts.jobId;
    return own ?? shownIdOf(this.link.queue, storedId);
  }

  async #emissionsOf(change: JobEvent): Promise<Emission[]> {
    const { jobId, state, version } = change;
    const before = this.#active.get(jobId);
    const data = change.status ?? change.progress;
    const progress = JSON.stringify(data);
    if (state === "running") this.#active.set(jobId, progress);
    else this.#active.delete(jobId);

    const isNew = version === 1;
    const isLater = state === "scheduled" || state === "retrying";
    const wants = (event: string) => this.listenerCount(event) > 0;
    const mustRead = isNew && wants("added") || wants(isLater ? "delayed" : state) ||
      state === "retrying" && wants("waiting");
    const stored = mustRead ? await unless(404, this.link.client.job(jobId).get()) : undefined;
    const job = stored && jobOf(this as QueueBase, stored);
    const emissions: Emission[] = isNew ? [["added", { name: job?.name ?? change.name }]] : [];
    if (before !== undefined && before !== progress && data !== null) {
      emissions.push(["progress", { data }]);
    }
    // Another job may have the id by now.
    const ended = stored?.state === state ? stored : undefined;
    if (state === "completed" || state === "failed") {
      if (mustRead && !(ended && isKept(ended))) warnOnce("removed-result");
    }
    const prev = "active";
    switch (state) {
      case "running":
        if (before !== undefined) return emissions;
        // A job that can start at once is stored as running.
        if (isNew) emissions.push(["waiting", {}]);
        return [...emissions, ["active", { prev: "waiting" }]];
      case "pending":
        return [...emissions, ["waiting", before === undefined ? {} : { prev }]];
      case "retrying":
        if (job && retriesAtOnce(job.opts)) return [...emissions, ["waiting", { prev }]];
        return [...emissions, ["delayed", { delay: Date.parse(stored?.runAt ?? change.at) }]];
      case "scheduled":
        return [...emissions, ["delayed", { delay: Date.parse(stored?.runAt ?? change.at) }]];
      case "completed":
        return [...emissions, [state, { returnvalue: ended?.result, prev }]];
      case "failed":
        return [
          ...emissions,
          [state, { failedReason: ended && reasonOf(ended), prev }],
          ["retries-exhausted", { attemptsMade: String(change.attempt) }],
        ];
      case "cancelled":
        return [...emissions, ["removed", {}]];
    }
  }
}
