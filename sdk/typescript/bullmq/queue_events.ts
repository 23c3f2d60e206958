/**
 * QueueEvents: the changes of a queue's jobs, from the node's event stream.
 *
 * Intuition: the stream tells states, and BullMQ's events tell transitions. So the last state of each job that runs is
 * remembered. The stream has results and errors only of jobs that aren't kept: others are read,
 * side by side, and emitted in order.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, type Job as StoredJob, type JobEvent, RefusedError } from "../client.ts";
import type { Unchecked } from "../client/handler_types.ts";
import { type CustomEvent, eventQueueOf } from "./custom_events.ts";
import { warnOfOptions, warnOnce } from "./differences.ts";
import { jobOf, reasonOf } from "./job.ts";
import { originOf, retriesAtOnce } from "./job_fields.ts";
import { PAGE_JOBS } from "./link.ts";
import { isCut, shownIdOf } from "./names.ts";
import type { JobProgress, QueueEventsOptions } from "./options.ts";
import { QueueBase } from "./queue_base.ts";
import { isStall } from "./stalls.ts";
import { unless } from "./unless.ts";

const RECONNECT_MS = 1_000;
/** Reads of jobs that may be under way before the stream has to wait. */
const READS_MAX = 50;
const NOT_IN_STREAM =
  /^(cleaned|debounced|deduplicated|duplicated|paused|resumed|waiting-children)$/;
const EMITTED =
  /^(active|added|completed|delayed|drained|stalled|error|failed|progress|removed|retries-exhausted|waiting|ioredis|(new|remove)Listener)(:|$)/;

/** A stream: `ready` resolves when it is open. */
interface Life {
  readonly ready: Promise<unknown>;
  readonly ended: Promise<void>;
}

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

type Emission = readonly [event: keyof QueueEventsListener, fields: object];

export class QueueEvents extends QueueBase<QueueEventsListener, QueueEventsOptions> {
  readonly #stop = new AbortController();
  /** The progress of each job that runs, as JSON. */
  readonly #active = new Map<string, string>();
  #life: Life | undefined;
  #custom: Life | undefined;
  #drainChecks = 0;

  constructor(name: string, opts: QueueEventsOptions = {}) {
    super(name, opts);
    warnOfOptions(opts, "tuning", ["blockingTimeout"]);
    warnOfOptions(opts, "missed-events", ["lastEventId"]);
    this.on("newListener", (event: string) => {
      if (event === "progress" || event === "waiting") warnOnce(event);
      if (NOT_IN_STREAM.test(event)) warnOnce("silent-events");
      if (isCustom(event)) this.#listenToCustom();
    });
    if (opts.autorun !== false) this.run().catch((error) => this.emit("error", error));
  }

  /** Resolves when it is closed. Rejects if the node refuses the stream. */
  async run(): Promise<void> {
    if (this.#life !== undefined) throw new Error("Queue Events is already running.");
    this.#life = lifeOf((opened) => this.#followJobs(opened));
    if (this.eventNames().some(isCustom)) this.#listenToCustom();
    // As from a stream, the event comes after its call has resolved.
    const emit = (event: string, fields: object) =>
      setTimeout(() => this.closing ?? this.emit(event, fields, ""));
    this.link.onAnnounced(emit, this.#stop.signal);
    await this.#life.ended;
  }

  /** Resolves when no later change is missed. */
  protected override async untilNodeAnswers(): Promise<void> {
    await (this.#life?.ready ?? super.untilNodeAnswers());
    await this.#custom?.ready;
  }

  override close(): Promise<void> {
    this.#stop.abort();
    return this.closing ??= Promise.allSettled([this.#life?.ended, this.#custom?.ended]).then(
      () => {},
    );
  }

  async #followJobs(opened: () => void): Promise<void> {
    const waiting: Promise<void>[] = [];
    const after = this.opts.lastEventId === "$" ? undefined : this.opts.lastEventId;
    for await (const { job, id } of this.#changes(this.link.queue, { after, opened })) {
      waiting.push(this.#emitAfter(waiting.at(-1), job, id));
      if (waiting.length > READS_MAX) await waiting.shift();
    }
    await waiting.at(-1);
  }

  /** Most programs have no events of their own, so their stream is opened only for a listener. */
  #listenToCustom(): void {
    if (this.#life === undefined || this.#custom !== undefined) return;
    this.#custom = lifeOf((opened) => this.#followCustom(opened));
    this.#custom.ended.catch((error) => this.emit("error", error));
  }

  async #followCustom(opened: () => void): Promise<void> {
    const { client } = this.link;
    const queue = eventQueueOf(this.link);
    const from = new Date().toISOString();
    const emit = ({ id, payload }: StoredJob) => {
      const { eventName, ...fields } = payload as CustomEvent;
      if (!this.#stop.signal.aborted) this.emit(eventName, fields, id);
    };
    const fail = (error: unknown) => void this.emit("error", error);
    // Those that were published while the stream was being opened.
    let early: Promise<string[] | undefined> | undefined;
    const catchUp = () => {
      early ??= client.jobs({ queue, from, order: "oldest", limit: PAGE_JOBS })
        .then(({ jobs }) => jobs.map((job) => (emit(job), job.id)), fail).finally(opened);
    };
    for await (const { job: { jobId, version } } of this.#changes(queue, { opened: catchUp })) {
      if (version > 1 || (await early)?.includes(jobId)) continue;
      await client.job(jobId).get().then(emit, fail);
    }
  }

  /** Until it is closed. Throws if the node refuses the stream. */
  async *#changes(
    queue: string,
    { after, opened }: { after?: string | undefined; readonly opened: () => void },
  ): AsyncGenerator<{ job: JobEvent; id: string }> {
    const { signal } = this.#stop;
    const client = createClient({
      ...this.link.address,
      bigint: false,
      fetch: (...request) => fetch(...request).then((answer) => (answer.ok && opened(), answer)),
    });
    const filter = { queue, outcomes: "true" };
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
          yield event;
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
  }

  /** Never rejects. */
  async #emitAfter(
    earlier: Promise<void> | undefined,
    change: JobEvent,
    id: string,
  ): Promise<void> {
    const shownId = this.#shownIdOf(change.jobId);
    const reading = this.#emissionsOf(change)
      .catch((error): Emission[] => (this.emit("error", error), []));
    const [emissions, isDrained] = await Promise.all([reading, this.#isDrainedBy(change)]);
    await earlier;
    const jobId = await shownId;
    for (const [event, fields] of emissions) {
      if (this.#stop.signal.aborted) return;
      this.emit(event, { jobId, ...fields }, id);
      this.emit(`${event}:${jobId}`, { jobId, ...fields }, id);
    }
    if (isDrained) this.emit("drained", id);
  }

  /** Tells whether no job runs or waits after this change. Never rejects. */
  async #isDrainedBy({ state }: JobEvent): Promise<boolean> {
    const isLast = (state === "completed" || state === "failed") && this.#active.size === 0;
    if (!isLast || this.listenerCount("drained") === 0) return false;
    const { client, queue } = this.link;
    const check = ++this.#drainChecks;
    try {
      for (const state of ["pending", "running"] as const) {
        if ((await client.jobs({ queue, state, limit: 1 })).jobs.length > 0) return false;
      }
      // The end of a later job has a check of its own.
      return check === this.#drainChecks && this.#active.size === 0;
    } catch (error) {
      this.emit("error", error);
      return false;
    }
  }

  /** Never rejects. */
  async #shownIdOf(storedId: string): Promise<string> {
    if (!isCut(storedId)) return shownIdOf(this.link.queue, storedId);
    const stored = await this.link.client.job(storedId).get().catch(() =>
      warnOnce("missed-events")
    );
    const own = stored && originOf(stored.name, stored.metadata)?.opts.jobId;
    return own ?? shownIdOf(this.link.queue, storedId);
  }

  async #emissionsOf(change: JobEvent): Promise<Emission[]> {
    const { jobId, state, version, outcome } = change;
    const before = this.#active.get(jobId);
    const data = change.status ?? change.progress;
    const progress = JSON.stringify(data);
    if (state === "running") this.#active.set(jobId, progress);
    else this.#active.delete(jobId);

    if (change.change === "status") return [["progress", { data }]];
    if (change.change === "details") return [];
    if (change.change === "parked") return [["waiting-children", { prev: "active" }]];
    // The node has no event for the creation of a flow's job.
    const isNew = version === 1 || version === 2 && change.change === "released";
    const isBack = state === "pending" && before !== undefined;
    const isLater = state === "scheduled" || state === "retrying";
    const wants = (event: string) =>
      this.listenerCount(event) +
          this.listenerCount(`${event}:${shownIdOf(this.link.queue, jobId)}`) > 0;
    const mustRead = isNew && wants("added") || !outcome && wants(isLater ? "delayed" : state) ||
      state === "retrying" && wants("waiting") || isBack && wants("stalled");
    const stored = mustRead ? await unless(404, this.link.client.job(jobId).get()) : undefined;
    const job = stored && jobOf(this as QueueBase, stored);
    const emissions: Emission[] = isNew ? [["added", { name: job?.name ?? change.name }]] : [];
    if (before !== undefined && before !== progress && data !== null) {
      emissions.push(["progress", { data }]);
    }
    // Another job may have the id by now.
    const ended = outcome ?? (stored?.state === state ? stored : undefined);
    if (state === "completed" || state === "failed") {
      if (mustRead && !ended) warnOnce("missed-events");
    }
    const prev = "active";
    switch (state) {
      case "running":
        if (before !== undefined) return emissions;
        // A job that can start at once is stored as running.
        if (isNew) emissions.push(["waiting", {}]);
        return [...emissions, ["active", { prev: "waiting" }]];
      case "pending":
        if (isBack && stored?.attempts?.some(isStall)) emissions.push(["stalled", {}]);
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

function lifeOf(follow: (opened: () => void) => Promise<void>): Life {
  let opened!: () => void;
  const isOpen = new Promise<void>((resolve) => opened = resolve);
  const ended = follow(opened);
  const ready = Promise.race([isOpen, ended]);
  ready.catch(() => {});
  return { ready, ended };
}

function isCustom(event: string | symbol): boolean {
  return typeof event === "string" && !EMITTED.test(event) && !NOT_IN_STREAM.test(event);
}
