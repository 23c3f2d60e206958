/**
 * Exemptions: the processes that this node doesn't keep reserved, because they run a long at-most-once job.
 *
 * Intuition: a suspect never runs beside such a job, so holding the other jobs back would gain nothing before it ends.
 * The node lets the process work, and tries it again from time to time.
 *
 * Invariant: worker.EX1. If the next long at-most-once job has begun there by the time that the first ones have ended,
 * the process gets no more of those until the suspect has had its turn. Its other jobs go on.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { AttemptsOptions } from "../attempts_driver.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { type DueJobs, processOf, type WorkerInfo } from "./protocol.ts";

const TRY_EVERY_MS = 5_000;
/** A bar that isn't repeated ends by itself, ms. */
const BAR_MS = TRY_EVERY_MS + 1_500;

export interface ExemptionsOptions {
  readonly clock: Clock;
  readonly nodes: Nodes;
  readonly log: AttemptsOptions["log"];
  /** This node's jobs of the highest level that wait to run alone, of those that the worker takes. */
  readonly waitingFor: (worker: WorkerInfo) => DueJobs | undefined;
  /** The workers of this process may take any jobs again. */
  readonly released: (process: string) => void;
}

interface Exemption {
  readonly worker: WorkerInfo;
  /** Wall clock, ms. */
  readonly sinceMs: number;
  mayTry: boolean;
  /** (worker.EX1) */
  isBarred: boolean;
}

/** One per node. */
export class Exemptions {
  readonly #options: ExemptionsOptions;
  /** This node's, by process. */
  readonly #own = new Map<string, Exemption>();
  /** The processes that any node has barred from at-most-once jobs. */
  readonly #barred = new Map<string, Timer>();
  readonly #bars: Channel<string, void>;

  constructor(options: ExemptionsOptions) {
    const { clock, nodes, released } = options;
    this.#options = options;
    this.#bars = nodes.channel("workers/bar", (process: string) => {
      this.#barred.get(process)?.cancel();
      const lift = () => (this.#barred.delete(process), released(process));
      this.#barred.set(process, clock.after(BAR_MS, lift));
    });
  }

  has(process: string): boolean {
    return this.#own.has(process);
  }

  /** Tells whether it is time to see if the process still runs such a job. */
  mayTry(process: string): boolean {
    return this.#own.get(process)?.mayTry ?? true;
  }

  /** Tells whether the worker must not get at-most-once jobs now (worker.EX1). */
  isBarred(workerId: string): boolean {
    return this.#barred.size > 0 && this.#barred.has(processOf(workerId));
  }

  /** The oldest at-most-once attempt in the worker's process began at `startedAtMs`, and keeps `jobs` waiting. */
  add(worker: WorkerInfo, { jobs, startedAtMs }: { jobs: DueJobs; startedAtMs: number }): void {
    const { clock, log } = this.#options;
    const process = processOf(worker.id);
    const known = this.#own.get(process);
    if (known === undefined) {
      const one = { worker, sinceMs: clock.wallMs(), mayTry: false, isBarred: false };
      this.#own.set(process, one);
      this.#keep(process, one);
      const message = "a job that must run alone waits for an at-most-once job of this worker, " +
        "which takes other jobs meanwhile";
      return log("warn", message, logFields(worker, jobs));
    }
    known.mayTry = false;
    if (known.isBarred || startedAtMs < known.sinceMs) return;
    known.isBarred = true;
    this.#bar(process);
    const message = "a worker gets no new at-most-once jobs until those that it has have ended, " +
      "because they keep a job from running alone; another worker would take them";
    log("warn", message, logFields(worker, jobs));
  }

  /** The process runs no such job any more. */
  end(process: string): void {
    this.#own.delete(process);
  }

  #keep(process: string, one: Exemption): void {
    this.#options.clock.after(TRY_EVERY_MS, () => {
      if (this.#own.get(process) !== one) return;
      if (this.#options.waitingFor(one.worker) === undefined) return this.end(process);
      one.mayTry = true;
      if (one.isBarred) this.#bar(process);
      this.#keep(process, one);
    });
  }

  #bar(process: string): void {
    for (const node of this.#options.nodes.all()) this.#bars.tell(node, process);
  }
}

/** For a line of the log about a worker that is held back for `jobs`. */
export function logFields({ id, host }: WorkerInfo, { queue, name }: DueJobs) {
  return { event: "worker.held-back", worker: id, host, queue, handler: name };
}
