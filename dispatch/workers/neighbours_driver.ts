/**
 * Neighbours: tells whether a lost attempt was the only one in its worker's process, so that its job is to blame.
 *
 * Intuition: a worker's attempts may be supervised by any nodes, and their leases run out at different moments. So each
 * node remembers the attempts that it had to end without their worker, and all nodes are asked.
 *
 * Invariant: worker.N1. An attempt was alone only if every node that could have given that process another one says so.
 * @module
 */
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { PEER_WAIT } from "./limits.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { processOf } from "./protocol.ts";

/** How long an unreported end is remembered beyond the lease, for nodes whose leases stood still, ms. */
const KEPT_MS = 600_000;

/** An attempt of a worker. */
export interface Tenancy {
  readonly workerId: string;
  readonly jobId: string;
  /** When it began, or ended (wall clock, ms). */
  readonly atMs: number;
}

export interface LostAttempt extends Tenancy {
  /** By when its worker had gone (wall clock, ms). */
  readonly silentAtMs: number;
}

export interface NeighboursOptions {
  readonly clock: Clock;
  readonly nodes: Nodes;
  /** Tells whether this node still supervises an attempt that may have run beside this one. */
  readonly hasNeighbour: (lost: LostAttempt) => boolean;
}

/** One per node. */
export class Neighbours {
  readonly #options: NeighboursOptions;
  /** By process: the unreported ends of its latest two jobs, of which one is not the job that asks. */
  readonly #unreported = new Map<string, readonly Tenancy[]>();
  readonly #questions: Channel<LostAttempt, boolean>;

  constructor(options: NeighboursOptions) {
    this.#options = options;
    this.#questions = options.nodes.channel("workers/neighbours", (one) => this.#knowsOther(one));
  }

  /** This node has ended an attempt that its worker may have been running. */
  endedUnreported(ended: Tenancy, leaseMs: number): void {
    const process = processOf(ended.workerId);
    const other = this.#unreported.get(process)?.find((one) => one.jobId !== ended.jobId);
    const latest = other === undefined ? [ended] : [ended, other];
    this.#unreported.set(process, latest);
    this.#options.clock.after(leaseMs + KEPT_MS, () => {
      if (this.#unreported.get(process) === latest) this.#unreported.delete(process);
    });
  }

  /** `nodesThen`: the nodes of the cluster when the attempt began (worker.N1). Never rejects. */
  async wasAlone(attempt: LostAttempt, nodesThen: readonly InstanceId[]): Promise<boolean> {
    if (this.#knowsOther(attempt)) return false;
    const nodes = new Set([...nodesThen, ...this.#options.nodes.all()]);
    const answers = await Promise.all(
      Array.from(
        nodes,
        (node) => this.#questions.ask(node, attempt, PEER_WAIT).catch(fallBackTo(true)),
      ),
    );
    return !answers.includes(true);
  }

  #knowsOther(lost: LostAttempt): boolean {
    const { workerId, jobId, atMs } = lost;
    const ended = this.#unreported.get(processOf(workerId)) ?? [];
    return ended.some((one) => one.jobId !== jobId && one.atMs >= atMs) ||
      this.#options.hasNeighbour(lost);
  }
}
