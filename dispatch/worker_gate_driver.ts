/**
 * WorkerGate: lets a job start only when a sandbox has a worker for it.
 *
 * Intuition: a job that is woken asks for a worker before its start is stored. If one may come within a moment, the job
 * keeps its slot and is woken again. Otherwise it waits in its handler's lane, which is shut until a worker is free.
 *
 * Invariants: dispatch.WG1. A job keeps its slot for one such moment per wake-up. dispatch.WG2. A worker that is held
 * for a job which does not start is given up.
 * Not here: which workers there are (executor/pool/).
 * @module
 */
import type { DueEntry } from "../runtime/snapshot.ts";
import type { WakeDecision } from "../runtime/wakeups/wake_admission.ts";
import type { StartingJob, WorkerNeed } from "../actors/job/attempt/attempt.ts";
import { handlerOfLane, isAtMostOnceLane } from "../actors/job/codec.ts";
import type { WorkerAnswer } from "../actors/job/start.ts";
import type { SandboxWorkers } from "./executor.ts";

/** One per node. */
export class WorkerGate {
  #workers: SandboxWorkers | undefined;
  /** What follows the present wake-up of each job that got no worker. */
  readonly #next = new Map<string, Promise<void> | "lane">();
  /** Jobs that have had their moment (dispatch.WG1). */
  readonly #waited = new Set<string>();
  /** Lanes that were refused. */
  readonly #shut = new Set<string>();

  /** `open` is called for a lane that may get a worker now. */
  constructor(private readonly open: (lane: string) => void) {}

  /** Connects the executor's workers; without any, every job may start. */
  join(workers: SandboxWorkers | undefined): void {
    this.#workers = workers;
  }

  /** Why such jobs in their handler's lanes have no worker, for users; null: they have one, or need none. */
  shortageOf(need: WorkerNeed): string | null {
    return this.#workers?.shortageOf(need) ?? null;
  }

  /** Tells whether `lane`, which is that of the handler `name`, must stay shut. */
  refuses(lane: string, name: string): boolean {
    if (this.shortageOf({ name, exclusive: isAtMostOnceLane(lane) }) === null) return false;
    this.#shut.add(lane);
    return true;
  }

  /** A job of that lane has got a slot: the free worker is its own. */
  admitted({ id, lane }: DueEntry, name: string): void {
    this.#workers?.recall({ jobId: id, name, exclusive: isAtMostOnceLane(lane) });
  }

  /** A worker has become free. */
  vacancy(): void {
    const lanes = [...this.#shut];
    this.#shut.clear();
    for (const lane of lanes) this.open(lane);
  }

  /** Asks for a worker for a job that could otherwise start now. */
  claim(job: StartingJob): WorkerAnswer {
    const answer = this.#workers?.claim(job) ?? true;
    if (answer === true) return "ready";
    const mayWait = answer !== false && !this.#waited.has(job.jobId);
    this.#next.set(job.jobId, mayWait ? answer : "lane");
    return mayWait ? "soon" : "none";
  }

  /** What becomes of an entry whose job has handled its wake-up; undefined: that is over. */
  afterWake({ id, lane }: DueEntry): Promise<WakeDecision> | undefined {
    const next = this.#next.get(id);
    if (next === undefined) return undefined;
    this.#next.delete(id);
    // A job that is in its handler's lane already has not changed, so nothing else puts it back.
    if (next === "lane") {
      return handlerOfLane(lane) === undefined ? undefined : Promise.resolve("again");
    }
    this.#waited.add(id);
    return next.then(() => "wake");
  }

  /** The wake-up of a job has ended without its start (dispatch.WG2), or with it. */
  wakeEnded(id: string, { started }: { readonly started: boolean }): void {
    this.#next.delete(id);
    this.#waited.delete(id);
    if (!started) this.#workers?.release(id);
  }
}
