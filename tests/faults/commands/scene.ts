/**
 * Scene: a few jobs on one node, and what their users know about them. Each job has a role, which is in its payload.
 * The `subject` is the job that waits.
 * @module
 */
import { defineJob, type HandlerContext } from "../../../handler/define.ts";
import { REPORT, type Reports } from "./reports.ts";
import { type Json, Site, type SiteOptions } from "./site.ts";

export const HOUR_MS = 3_600_000;
export const QUEUE = "shop.main";
export const KEY = "ann";

export interface Payload {
  readonly role: string;
  readonly note?: string;
}

/** A job as the API shows it. */
export interface Job extends Json {
  readonly id: string;
  readonly name: string;
  readonly queue: string;
  readonly concurrencyKey: string | null;
  readonly state: string;
  readonly payload: Payload;
  readonly runAt: string | null;
  readonly error: { readonly name: string; readonly message: string } | null;
  readonly upfront: { readonly waiting: boolean } | null;
  readonly waiting: { readonly reason: string; readonly detail: string } | null;
  readonly waitingFor: readonly { readonly kind: string }[];
  readonly undos: readonly { readonly state: string }[];
  readonly sla: {
    readonly breached: readonly string[];
    readonly cancelAfter?: number;
    readonly cancelAt?: string | null;
  } | null;
}

/** A call of a handler. */
export interface Start extends Pick<Job, "id" | "name" | "queue" | "concurrencyKey" | "payload"> {
  readonly atMs: number;
}

export type Program = (ctx: HandlerContext, payload: Payload) => unknown;

export interface SceneOptions extends SiteOptions {
  /** Hears of each request that the node has accepted. */
  readonly onRequest?: (line: string, body: unknown) => void;
  /** Wraps the context that handlers get. */
  readonly watch?: (ctx: HandlerContext) => HandlerContext;
}

/** Tells whether the job is held instead of failed. */
export function isExhausted({ heldSince, error }: Job): boolean {
  return Boolean(heldSince) && error?.name !== "ReplayMismatchError";
}

export class Violation extends Error {
  constructor(readonly rule: string, message: string) {
    super(`${rule}: ${message}`);
  }
}

export function expect(holds: unknown, rule: string, message: string): asserts holds {
  if (!holds) throw new Violation(rule, message);
}

export class Scene {
  readonly site: Site;
  readonly trace: string[] = [];
  readonly violations: Violation[] = [];
  /** The request that submits the subject. */
  readonly request: Json = jobFor("subject", { concurrencyKey: KEY, tags: ["vip"] });
  /** What the handler does for a role. */
  readonly programs: Record<string, Program> = {};
  /** The calls of handlers since the jobs were last read. */
  readonly starts: Start[] = [];
  /** The ids of the jobs whose handlers have returned. */
  readonly returned = new Set<string>();
  /** As they were last read. */
  jobs: readonly Job[] = [];
  /** When the pause of a queue, handler or tenant ends, by the kind of the pause and that name. */
  readonly pauses = new Map<`${string} ${string}`, number>();
  /** The requests that lift pauses and limits. */
  readonly lifts: [line: string, body: Json][] = [];
  /** The times before which jobs must not start, by id. */
  readonly times = new Map<string, number>();
  /** The subject depends on the job `parent`, and nobody has been told otherwise. */
  hasParent = false;
  isOrdered = false;
  /** Present if the handler `work` has `onFailure`. */
  reports: Reports | undefined;
  /** From now on, no handler fails or hangs. */
  isMended = false;
  readonly mended = Promise.withResolvers<void>();
  /** The random part of each job's idempotency key, by its id and creation. */
  readonly #incarnations = new Map<string, string>();

  constructor(readonly options: SceneOptions) {
    this.site = new Site(options, (isAlive) => [
      ...this.reports ? [this.reports.handler] : [],
      ...["work", "side"].map((name) =>
        defineJob({
          name,
          ...(name === "work" && this.reports && { onFailure: REPORT }),
          run: async (ctx, payload: Payload) => {
            if (!isAlive()) return;
            const { jobId: id, queue, concurrencyKey } = ctx;
            this.started({ id, name, queue, concurrencyKey, payload });
            this.#checkIncarnation(ctx);
            await this.programs[payload.role]?.(options.watch?.(ctx) ?? ctx, payload);
            this.returned.add(id);
          },
        })
      ),
    ]);
  }

  /** As the function `expect`, but the case goes on, so that one fault doesn't hide the next. */
  check(holds: unknown, rule: string, message: string): void {
    if (!holds) this.violations.push(new Violation(rule, message));
  }

  #checkIncarnation({ jobId, createdAt, idempotencyKey }: HandlerContext): void {
    const job = `${jobId} ${Number(createdAt)}`;
    const part = /#\w{12}/.exec(idempotencyKey)?.[0] ?? "";
    const isSame = part === (this.#incarnations.get(job) ?? part);
    this.check(isSame, "key", `the idempotency key of ${jobId} has changed to ${idempotencyKey}`);
    this.#incarnations.set(job, part);
  }

  started(start: Omit<Start, "atMs">): void {
    this.trace.push(`  ${start.id} starts`);
    this.starts.push({ ...start, atMs: this.site.nowMs });
  }

  /** The oldest job with the first of these roles that any has. */
  find(...roles: string[]): Job | undefined {
    return roles.map((role) => this.jobs.findLast((job) => job.payload.role === role)).find(
      Boolean,
    );
  }

  async send(line: string, body?: unknown) {
    const answer = await this.site.send(line, body);
    if (line.startsWith("GET")) return answer;
    const told = answer.status >= 300 || "matched" in answer.body
      ? JSON.stringify(answer.body)
      : "";
    this.trace.push(`${line} ${JSON.stringify(body) ?? ""} => ${answer.status} ${told}`);
    if (answer.status < 300) this.options.onRequest?.(line, body);
    expect(![400, 422, 500].includes(answer.status), "request", `${line}: ${told}`);
    return answer;
  }

  /** As `send`, for a request that must succeed. */
  async ask(line: string, body?: unknown): Promise<Json> {
    const answer = await this.send(line, body);
    expect(answer.status < 300, "request", `${line}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  async read(): Promise<readonly Job[]> {
    const all = (await this.ask("GET /jobs?limit=100")).jobs as Job[];
    const jobs = all.filter(({ name }) => name !== REPORT);
    this.reports?.see(jobs, "work");
    const shown = jobs.map(({ id, state, waiting }) =>
      `${id} ${state}${waiting ? ` (${waiting.reason})` : ""}`
    );
    this.trace.push(`  now: ${shown.join(", ")}`);
    return jobs;
  }
}

/** The id of the job that is submitted with `parentKey`. */
export const HEIR = "heir";

export function jobFor(role: string, options: Json = {}): Json {
  return { name: "work", queue: QUEUE, payload: { role }, ...options };
}

export function isOpen(job: Job | undefined): job is Job {
  return job?.finishedAt === null;
}

/** The undos of an ended job that have yet to begin, if none of its others is running. */
export function heldUndosOf({ undos }: Job): number {
  if (undos.some(({ state }) => state === "running")) return 0;
  return undos.filter(({ state }) => state === "ready").length;
}

export function pathOf(job: Job | undefined): string {
  return `/job/${encodeURIComponent(job?.id ?? "none")}`;
}
