/**
 * Link: one of BullMQ's queues in Orrery: its address, and the requests that several classes make of its jobs.
 * @module
 */
import { EventEmitter } from "node:events";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AnyHandlers,
  type Client,
  createClient,
  type Job as StoredJob,
  type JobEvent,
  type QueryOf,
  RefusedError,
  type Schedule,
  UnreachableError,
} from "../client.ts";
import { CallOrder, reachOfAdding } from "./call_order.ts";
import { checkUnused, type Database, databaseOf, queueIn } from "./databases.ts";
import { warnOnce } from "./differences.ts";
import { assertValues } from "./hidden_values.ts";
import { uniqueKeyOf } from "./job_fields.ts";
import {
  candidatesOf,
  isAmbiguous,
  PREFIX_DEFAULT,
  queueNameOf,
  SCHEDULE_PREFIX,
} from "./names.ts";
import type { QueueBaseOptions, RedisOptions } from "./options.ts";
import { outageMsOf, Patience } from "./patience.ts";
import { levelsOf, type Prioritized, type PriorityLevels } from "./priority_levels.ts";
import { unless } from "./unless.ts";

export const PAGE_JOBS = 200;
/** Of a call whose outcome is unknown. Each has the client's own retries. */
export const TRIES_MAX = 3;

/** The event of a job's end may still be on its way between nodes when the job is gone. */
const OUTCOME_PAUSE_MS = 200;

export type Outcome = NonNullable<JobEvent["outcome"]>;

export type Filter = Omit<QueryOf<"listJobs">, "queue" | "limit" | "cursor">;

interface Address {
  readonly url: string;
  readonly key: string | undefined;
}

/** Queues of one address share a client, so that their calls share requests. */
const clients = new Map<string, Client<AnyHandlers>>();
const orders = new Map<string, CallOrder>();
const emitters = new Map<string, EventEmitter>();
/** BullMQ's prefix and name of each queue that this process has used. */
const claimed = new Map<string, string>();
/** Until when `rateLimit` holds each queue back. */
const limits = new Map<string, number>();
/** The queues that have passed `checkDatabase`. */
const checked = new Set<string>();

export class Link {
  /** Its name in Orrery. */
  readonly queue: string;
  readonly client: Client<AnyHandlers>;
  /** As `patientClient`, but queues share its requests. So `close()` ends only calls that have the signal of `patience`. */
  readonly sharedPatientClient: Client<AnyHandlers>;
  readonly patience: Patience;
  readonly order: CallOrder;
  readonly database: Database;
  readonly #plainName: string;
  readonly #levels: PriorityLevels;
  readonly #address: Address;
  readonly #place: string;
  readonly #outageMs: number;
  #patientClient: Client<AnyHandlers> | undefined;
  #checking: Promise<void> | undefined;

  /** Throws if there is no address, or another queue has the same name in Orrery. */
  constructor(name: string, { connection, prefix = PREFIX_DEFAULT }: QueueBaseOptions) {
    const address = this.#address = addressOf(connection);
    this.client = clientOf(address);
    this.#outageMs = outageMsOf(connection);
    this.sharedPatientClient = clientOf({ ...address, outage: this.#outageMs });
    this.database = databaseOf(connection);
    this.#plainName = queueNameOf(name, prefix);
    this.queue = queueIn(this.database, this.#plainName);
    // A list needs the store, without which a node takes no calls either.
    const askNode = () =>
      plainClient({ ...address, attempts: 1 }).jobs({ queue: this.queue, limit: 1 });
    this.patience = new Patience(name, askNode, this.#outageMs);
    this.#place = `${address.url} ${this.queue}`;
    const own = `${prefix}:${name}`;
    const other = claimed.get(this.#place) ?? own;
    if (other !== own) {
      throw new Error(
        `the queues "${other}" and "${own}" would both be "${this.queue}" in Orrery: rename one`,
      );
    }
    claimed.set(this.#place, own);
    if (!orders.has(this.#place)) orders.set(this.#place, new CallOrder());
    this.order = orders.get(this.#place)!;
    if (isAmbiguous(name, prefix)) warnOnce("queue-name");
    this.#levels = levelsOf(this.#place);
  }

  /** Rejects if jobs of this queue may be stored under another name (databases.ts). Undefined if that is ruled out. */
  checkDatabase(client: Client<AnyHandlers> = this.client): Promise<void> | undefined {
    if (!this.database.isInDoubt || checked.has(this.#place)) return undefined;
    return this.checkDatabaseAgain(client);
  }

  async checkDatabaseAgain(client: Client<AnyHandlers> = this.client): Promise<void> {
    await checkUnused(client, this.#plainName, this.database);
    checked.add(this.#place);
  }

  /** Must precede the storing of these jobs, whose `priority` it sets. Undefined if there is nothing to wait for. */
  prepare(jobs: readonly Prioritized[]): Promise<void> | undefined {
    if (this.database.isInDoubt) {
      // Calls share the check, so that they keep their order.
      this.#checking ??= this.checkDatabase(this.patientClient)
        ?.finally(() => this.#checking = undefined);
    }
    return this.#checking?.then(() => this.#levels.assign(this, jobs)) ??
      this.#levels.assign(this, jobs);
  }

  get address(): Address {
    return this.#address;
  }

  /** It waits for the end of an outage, as far as the connection's options say so, or until `close()` gives up. */
  get patientClient(): Client<AnyHandlers> {
    const wait = (ms: number) => this.patience.wait(ms);
    return this.#patientClient ??= plainClient({ ...this.#address, outage: this.#outageMs, wait });
  }

  get limitedUntilMs(): number {
    return limits.get(this.#place) ?? 0;
  }

  set limitedUntilMs(untilMs: number) {
    limits.set(this.#place, untilMs);
  }

  /** Tells this process's `QueueEvents` of a call that changes no job's state, so that the node's stream lacks it. */
  announce(event: string, fields: object = {}): void {
    emitters.get(this.#place)?.emit("event", event, fields);
  }

  /** Until `signal` aborts. */
  onAnnounced(listener: (event: string, fields: object) => void, signal: AbortSignal): void {
    const emitter = emitters.get(this.#place) ?? new EventEmitter().setMaxListeners(0);
    emitters.set(this.#place, emitter.on("event", listener));
    signal.addEventListener("abort", () => emitter.off("event", listener));
  }

  /** The job that programs see as `id`. */
  async find(
    id: string | undefined,
    client: Client<AnyHandlers> = this.client,
  ): Promise<StoredJob | undefined> {
    await this.checkDatabase(client);
    for (const candidate of id ? candidatesOf(this.queue, String(id)) : []) {
      const job = await this.read(candidate, client);
      if (job?.queue === this.queue) return job;
    }
    return undefined;
  }

  /** A job past its retention is gone for BullMQ, although the node may show it for a moment longer. */
  async read(
    storedId: string,
    client: Client<AnyHandlers> = this.client,
  ): Promise<StoredJob | undefined> {
    const job = await unless(404, client.job(storedId).get());
    return job && isKept(job) ? job : undefined;
  }

  /**
   * Waits for the end of the job with one of these ids, which the node tells even if it has deleted the job since.
   * Undefined: it knows of no such job.
   */
  async outcome(
    storedIds: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<Outcome | undefined> {
    for (let tries = 1;; tries++) {
      for (const id of storedIds) {
        try {
          const job = await this.sharedPatientClient.job(id).ended(signal && { signal });
          assertValues(job);
          return job;
        } catch (error) {
          if (!(error instanceof RefusedError && error.status === 404)) throw error;
          if (error.problem["outcome"]) return error.problem["outcome"] as Outcome;
        }
      }
      if (tries === TRIES_MAX) return undefined;
      await sleep(OUTCOME_PAUSE_MS);
    }
  }

  /** The queue's jobs, a page at a time. Pages grow from `limit` to the usual size. */
  async *pages(
    filter: Filter,
    limit: number = PAGE_JOBS,
    client: Client<AnyHandlers> = this.client,
  ): AsyncGenerator<readonly StoredJob[], void> {
    await this.checkDatabase();
    let cursor: string | undefined;
    do {
      const page = await client.jobs({
        ...filter,
        queue: this.queue,
        limit,
        cursor,
      });
      yield page.jobs;
      limit = Math.max(limit, PAGE_JOBS);
      cursor = page.cursor ?? undefined;
    } while (cursor !== undefined);
  }

  /** Frees a deduplication id, if `jobId` or any job has it; tells whether one had. */
  release(id: string, jobId?: string): Promise<boolean> {
    const { client, order, queue } = this;
    return order.run(reachOfAdding([{ jobId, deduplicationId: id }]), async () => {
      const job = await client.findUnique(uniqueKeyOf(queue, id), { queue });
      if (job === null || jobId && !candidatesOf(queue, jobId).includes(job.id)) return false;
      return await unless(404, client.job(job.id).amend({ releaseUniqueKey: true })) !== undefined;
    });
  }

  async isPaused(): Promise<boolean> {
    await this.checkDatabase();
    const { paused, pausedBy } = await this.client.queues.get(this.queue);
    return paused || pausedBy !== undefined;
  }

  /** The schedules that stand for its schedulers and repeatable jobs. */
  async schedules(client: Client<AnyHandlers> = this.client): Promise<Schedule[]> {
    await this.checkDatabase();
    const all: Schedule[] = [];
    let cursor: string | undefined;
    do {
      const page = await client.schedules.list({
        queue: this.queue,
        cursor,
        limit: PAGE_JOBS,
      });
      all.push(...page.schedules.filter(({ id, job }) => job && id.startsWith(SCHEDULE_PREFIX)));
      cursor = page.cursor ?? undefined;
    } while (cursor !== undefined);
    return all;
  }

  /** Deletes the job, unless it runs; tells whether it is gone. */
  async remove(job: StoredJob): Promise<boolean> {
    for (let tries = 1;; tries++) {
      try {
        return await this.#removeOnce(job);
      } catch (error) {
        const hasChanged = error instanceof RefusedError && error.status === 409;
        if (tries === TRIES_MAX || !(hasChanged || isUnanswered(error))) throw error;
        const now = await this.read(job.id);
        // Another job may have the id by now.
        if (now?.createdAt !== job.createdAt) return true;
        job = now;
      }
    }
  }

  /**
   * In BullMQ, a parent stops waiting for a child that is removed, where a node would cancel it. So this removes the
   * dependencies on jobs that are about to be deleted.
   */
  async releaseParents(jobs: readonly StoredJob[]): Promise<void> {
    const { flows } = this.patientClient;
    const open = jobs.filter(({ state }) => state !== "completed");
    for (const id of new Set(open.flatMap(({ upfront }) => upfront?.flows ?? []))) {
      const members = new Map(
        open.filter(({ upfront }) => upfront?.flows.includes(id)).map((job) => [job.id, job]),
      );
      const nodes = (await unless(404, flows.get(id)))?.jobs ?? [];
      const going = new Map(nodes.map(({ key, jobId }) => [key, members.get(jobId ?? "")]));
      for (const { jobId, state, dependsOn } of nodes) {
        if (jobId === null || state !== "waiting") continue;
        for (const { key, onFailure, early } of dependsOn) {
          const child = going.get(key);
          // Such a child holds nothing back, and its parent lists it among the ignored or failed ones.
          const hasCounted = child?.state === "failed" && (onFailure === "ignore" || early);
          if (child === undefined || hasCounted) continue;
          await unless([404, 409], flows.detach(id, { job: jobId, parent: child.id }));
        }
      }
    }
  }

  async #removeOnce(job: StoredJob): Promise<boolean> {
    const handle = this.client.job(job.id);
    let now: StoredJob | undefined = job;
    if (job.finishedAt === null) now = await unless(404, handle.revoke());
    if (now?.state === "running") return false;
    // A job between two attempts has started, so it can't be revoked.
    if (now?.finishedAt === null) now = await unless([404, 409], handle.cancel());
    if (now?.state === "running") await handle.ended();
    await this.releaseParents([now ?? job]);
    await unless(404, handle.purge({ onWarning: () => {} }));
    return true;
  }
}

/** The request may or may not have taken effect. */
export function isUnanswered(error: unknown): boolean {
  if (!(error instanceof RefusedError)) return error instanceof UnreachableError;
  return error.status === 502 || error.status === 504 || error.status >= 520;
}

export function isKept({ finishedAt, state, retention }: StoredJob): boolean {
  const keptMs = retention?.[state === "completed" ? state : "failed"] ?? Infinity;
  return finishedAt === null || keptMs > 0 && Date.parse(finishedAt) + keptMs > Date.now();
}

function clientOf(options: Address & { readonly outage?: number }): Client<AnyHandlers> {
  const id = JSON.stringify(options);
  if (!clients.has(id)) clients.set(id, plainClient(options));
  return clients.get(id)!;
}

/** It rounds large integers silently, as BullMQ does. */
function plainClient(options: Parameters<typeof createClient>[0]): Client<AnyHandlers> {
  return createClient({ ...options, bigint: false });
}

export function addressOf(connection: QueueBaseOptions["connection"]): Address {
  const { url, key } = (connection ?? {}) as RedisOptions;
  const { ORRERY_URL, ORRERY_KEY } = process.env;
  if (url !== undefined && /^https?:\/\//i.test(url)) {
    // Programs without types may give a list, as to a worker.
    return { url: String(url), key: key ?? ORRERY_KEY };
  }
  if (ORRERY_URL) return { url: ORRERY_URL, key: ORRERY_KEY };
  throw new Error(
    "orrery/bullmq has no address of a node: set ORRERY_URL, or give " +
      '`connection: { url: "http://HOST:8080" }`',
  );
}
