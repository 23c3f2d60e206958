/**
 * SandboxGate: lets a job start only when there is a sandbox for it.
 *
 * Intuition: a job that is woken asks for a sandbox before its start is stored. If one may come within a moment, the job
 * keeps its slot and is woken again. Otherwise it waits in its handler's lane, whose jobs the node doesn't ask for until a sandbox is free.
 *
 * Invariants: dispatch.WG1. A job keeps its slot for one such moment per wake-up. dispatch.WG2. A sandbox that is held
 * for a job which does not start is given up.
 * Not here: which sandboxes there are (executor/pool/).
 * @module
 */
import type { DueEntry } from "../runtime/snapshot.ts";
import type { WakeDecision } from "../runtime/wakeups/wake_admission.ts";
import type { SandboxNeed, StartingJob } from "../actors/job/attempt/attempt.ts";
import { handlerOfLane, isAtMostOnceLane } from "../actors/job/codec.ts";
import type { SandboxAnswer } from "../actors/job/start.ts";
import type { Sandboxes } from "./executor.ts";

/** One per node. */
export class SandboxGate {
  #sandboxes: Sandboxes | undefined;
  /** What follows the present wake-up of each job that got no sandbox. */
  readonly #next = new Map<string, Promise<void> | "lane">();
  /** Jobs that have had their moment (dispatch.WG1). */
  readonly #waited = new Set<string>();

  /** `vacancy` is to be called when a sandbox has become free. */
  constructor(readonly vacancy: () => void) {}

  /** Connects the executor's sandboxes; without any, every job may start. */
  join(sandboxes: Sandboxes | undefined): void {
    this.#sandboxes = sandboxes;
  }

  /** Why such jobs in their handler's lanes have no sandbox, for users; null: they have one, or need none. */
  shortageOf(need: SandboxNeed): string | null {
    return this.#sandboxes?.shortageOf(need) ?? null;
  }

  /** A job in the lane of the handler `name` has got a slot: the free sandbox is its own. */
  admitted({ id, lane }: DueEntry, name: string): void {
    this.#sandboxes?.recall({ jobId: id, name, exclusive: isAtMostOnceLane(lane) });
  }

  /** Asks for a sandbox for a job that could otherwise start now. */
  claim(job: StartingJob): SandboxAnswer {
    const answer = this.#sandboxes?.claim(job) ?? true;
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
    if (!started) this.#sandboxes?.release(id);
  }
}
