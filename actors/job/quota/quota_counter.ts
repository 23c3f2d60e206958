/**
 * QuotaCounter: checks quotas for new jobs: a namespace's storage, and the number of an API key's waiting jobs.
 *
 * Intuition: the store counts jobs by queue, state and size anyway. This class keeps the last such count, adds the jobs
 * accepted since, and compares.
 *
 * Invariants: quota.QB1. Jobs without a quota are accepted without a count. quota.QB2. Of jobs in one request all are
 * accepted, or none. quota.QB3. Jobs accepted while a count was under way are added to it, whether it includes them or
 * not.
 * quota.QB4. A change is refused only by a namespace that it makes larger. quota.QB5. What jobs hold that wait or run
 * never keeps a fan-out from its next child: they may hold it until that has run.
 * Not here: the timing of counts (quotas_driver.ts).
 * @module
 */
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { covers, namespacesOver } from "../../queue/namespaces.ts";
import { isRemoteControl } from "../../queue/own_traffic.ts";
import { parseTally } from "../codec.ts";
import type { JobSpec } from "../spec.ts";
import { bytesOfCaller } from "../stored/indexing.ts";
import { ControlBounds } from "./control_bounds.ts";

/** The storage quota of a namespace's jobs. */
export interface StorageQuota {
  readonly namespace: string;
  readonly mib: number;
}

/** The fields of a job that decide about its quotas. */
export type RequestedJob = SizedJob & Pick<JobSpec, "namespaces" | "limits"> & {
  /** It is Celery's remote control, and comes alone. It has bounds instead of quotas (control_bounds.ts). */
  readonly isControl?: true;
};

/** An exceeded quota. */
export interface QuotaExceeded {
  readonly quota: "waiting" | "storage";
  /** Its use, and the remedy. */
  readonly detail: string;
}

/** Checks quotas. */
export interface QuotaCheck {
  /** Tells whether there is a quota for this job. */
  holds(job: Omit<RequestedJob, "payload">): boolean;
  /** Resolves when the last count is no older than a second. Rejects with a `Fault`. */
  count(): Promise<void>;
  /** Accepts the jobs of one request by the last count, or returns the quota that they exceed. */
  take(jobs: readonly RequestedJob[]): QuotaExceeded | null;
}

/** Checks quotas for fan-outs. */
export interface FanOutQuotas extends QuotaCheck {
  /** Accepts items that are stored with a job of `queue`, or returns the quota that they exceed. */
  takeItems(queue: string, bytes: number): QuotaExceeded | null;
  /** As `take`, for the child of a fan-out that has no other (quota.QB5). */
  takeOnlyChild(job: SizedJob): QuotaExceeded | null;
}

/** A stored job, as far as its size counts. */
export type SizedJob = Pick<JobSpec, "queue" | "payload" | "metadata" | "traceContext"> & {
  readonly checkpoint?: string;
};

/** Checks quotas for requests that may turn out to add no job, or to change one. */
export interface QuotaAccount extends QuotaCheck {
  /** Takes back jobs that were accepted by `take`, and then not stored. */
  giveBack(jobs: readonly RequestedJob[]): void;
  /** Accepts a job's change of payload, checkpoint or queue, or returns the quota that it exceeds (quota.QB4). */
  change(before: SizedJob, after: SizedJob): QuotaExceeded | null;
}

interface QueueLoad {
  waiting: number;
  bytes: number;
  /** Of `bytes`, those of jobs that run, or wait for a sleep, a signal or a child. */
  underWay?: number;
}

/** Stands for all queues: no namespace has this name. */
const ALL = "*";
const MIB = 2 ** 20;
/** What a job takes besides these. */
const BYTES_BESIDE = 512;
const WAITING: ReadonlySet<string> = new Set(["scheduled", "pending", "retrying"]);

/** The quota counts of one node. */
export class QuotaCounter {
  /** By namespace, and {@link ALL}: a queue counts in each that covers it. */
  #loads = new Map<string, QueueLoad>();
  /** Jobs accepted since the count under way began, by queue. */
  #since = new Map<string, QueueLoad>();
  /** MiB by namespace. */
  readonly #storage: ReadonlyMap<string, number>;
  readonly #control: ControlBounds;

  constructor(storage: readonly StorageQuota[]) {
    this.#storage = new Map(storage.map(({ namespace, mib }) => [namespace, mib]));
    this.#control = new ControlBounds(this.#storage);
  }

  /** Tells whether there is a quota for this job (quota.QB1). */
  holds({ queue, limits, isControl }: Omit<RequestedJob, "payload">): boolean {
    return isControl || typeof limits?.waitingMax === "number" ||
      this.#limitedOver(queue).length > 0;
  }

  /** A count begins. */
  begin(): void {
    this.#control.begin();
    this.#since = new Map();
  }

  /** Takes a count: jobs by tally. */
  counted(tallies: ReadonlyMap<string, number>): void {
    this.#control.counted(tallies);
    this.#loads = new Map();
    for (const [tally, count] of tallies) {
      const parsed = parseTally(tally);
      if (parsed === undefined) continue;
      const { queue, state, bytesEach, waits } = parsed;
      const waiting = WAITING.has(state) ? count : 0;
      const bytes = count * bytesEach;
      this.#count(queue, {
        waiting,
        bytes,
        underWay: waits || state === "running" ? bytes : 0,
      });
    }
    for (const [queue, load] of this.#since) this.#count(queue, load); // (quota.QB3)
  }

  /** Accepts the jobs of one request, or returns the quota that they exceed (quota.QB1, quota.QB2). */
  take(jobs: readonly RequestedJob[]): QuotaExceeded | null {
    if (jobs[0]?.isControl) return this.#control.take(jobs[0], bytesOf(jobs[0]));
    if (!jobs.some((job) => this.holds(job))) return null;
    const full = this.#fullStorage(jobs, (namespace) => bytesIn(namespace, jobs)) ??
      this.#fullWaiting(jobs);
    if (full === null) {
      for (const job of jobs) this.#add(job.queue, { waiting: 1, bytes: bytesOf(job) });
    }
    return full;
  }

  /** See {@link FanOutQuotas.takeItems}. */
  takeItems(queue: string, bytes: number): QuotaExceeded | null {
    const full = this.#fullStorage([{ queue }], () => bytes);
    if (full === null) this.#add(queue, { waiting: 0, bytes, underWay: bytes });
    return full;
  }

  /** See {@link FanOutQuotas.takeOnlyChild}. */
  takeOnlyChild(job: SizedJob): QuotaExceeded | null {
    const full = this.#fullStorage([job], () => bytesOf(job), { atRest: true });
    if (full === null) this.#add(job.queue, { waiting: 1, bytes: bytesOf(job) });
    return full;
  }

  /** See {@link QuotaAccount.giveBack}. */
  giveBack(jobs: readonly RequestedJob[]): void {
    if (!jobs.some((job) => this.holds(job))) return;
    for (const job of jobs) {
      const load = { waiting: -1, bytes: -bytesOf(job) };
      if (job.isControl) this.#control.add(job.queue, load);
      else this.#add(job.queue, load);
    }
  }

  /** See {@link QuotaAccount.change}. Room that a change frees is seen by the next count: it may yet be refused. */
  change(before: SizedJob, after: SizedJob): QuotaExceeded | null {
    if (isRemoteControl(after)) {
      const stays = isRemoteControl(before) && before.queue === after.queue;
      const bytes = bytesOf(after) - (stays ? bytesOf(before) : 0);
      return bytes > 0 ? this.#control.take(after, bytes) : null;
    }
    // So far it has counted for no quota.
    if (isRemoteControl(before)) before = { queue: "", payload: "" };
    const full = this.#fullStorage(
      [after],
      (namespace) => bytesIn(namespace, [after]) - bytesIn(namespace, [before]),
    );
    if (full !== null) return full;
    const stays = this.#limitedOver(after.queue).every((namespace) =>
      covers([namespace], before.queue)
    );
    const bytes = bytesOf(after) - (stays ? bytesOf(before) : 0);
    if (bytes > 0) this.#add(after.queue, { waiting: 0, bytes });
    return null;
  }

  /** `comingTo`: the bytes that a namespace of `jobs` would gain. `atRest`: those of jobs under way don't count. */
  #fullStorage(
    jobs: readonly Pick<SizedJob, "queue">[],
    comingTo: (namespace: string) => number,
    { atRest = false } = {},
  ): QuotaExceeded | null {
    for (const namespace of new Set(jobs.flatMap(({ queue }) => this.#limitedOver(queue)))) {
      const mib = this.#storage.get(namespace)!;
      const coming = comingTo(namespace);
      if (coming <= 0) continue;
      const { bytes: there = 0, underWay = 0 } = this.#loads.get(namespace) ?? {};
      if (there - (atRest ? underWay : 0) + coming <= mib * MIB) continue;
      const detail =
        `the namespace ${namespace} has a storage quota of ${mib} MiB and uses about ` +
        `${Math.ceil(there / MIB)}: delete finished jobs (POST /jobs/purge), or shorten their ` +
        "retention";
      return { quota: "storage", detail };
    }
    return null;
  }

  /** All jobs of one request have the limits of one key. */
  #fullWaiting([first, ...more]: readonly RequestedJob[]): QuotaExceeded | null {
    const max = first?.limits?.waitingMax ?? null;
    if (max === null) return null;
    const waiting = this.#waitingIn(first?.namespaces);
    if (waiting + 1 + more.length <= max) return null;
    const coming = more.length === 0 ? "" : `, and this request would add ${1 + more.length}`;
    const detail = `the key is limited to ${max} waiting jobs in its queues, and ${waiting} are ` +
      `waiting${coming}: try again when some have run`;
    return { quota: "waiting", detail };
  }

  #waitingIn(namespaces: RequestedJob["namespaces"]): number {
    const names = new Set(namespaces ?? [ALL]);
    let waiting = 0;
    for (const name of names) {
      const isNested = namespacesOver(name).some((over) => over !== name && names.has(over));
      if (!isNested) waiting += this.#loads.get(name)?.waiting ?? 0;
    }
    return waiting;
  }

  /** The queue's namespaces that have a storage quota. */
  #limitedOver(queue: string): string[] {
    if (this.#storage.size === 0) return [];
    return namespacesOver(queue).filter((namespace) => this.#storage.has(namespace));
  }

  #add(queue: string, load: QueueLoad): void {
    add(this.#since, queue, load);
    this.#count(queue, load);
  }

  #count(queue: string, load: QueueLoad): void {
    for (const name of [ALL, ...namespacesOver(queue)]) add(this.#loads, name, load);
  }
}

function bytesOf(job: SizedJob): number {
  return utf8Bytes(job.payload) + utf8Bytes(job.checkpoint ?? "") + bytesOfCaller(job) +
    BYTES_BESIDE;
}

function bytesIn(namespace: string, jobs: readonly SizedJob[]): number {
  return jobs.reduce((sum, job) => sum + (covers([namespace], job.queue) ? bytesOf(job) : 0), 0);
}

function add(loads: Map<string, QueueLoad>, queue: string, load: QueueLoad): void {
  const sum = loads.get(queue);
  if (sum === undefined) loads.set(queue, { ...load });
  else addTo(sum, load);
}

function addTo(sum: QueueLoad, { waiting, bytes, underWay = 0 }: QueueLoad): void {
  sum.waiting += waiting;
  sum.bytes += bytes;
  sum.underWay = (sum.underWay ?? 0) + underWay;
}
