/**
 * Neighbours: tells whether a lost attempt was the only one of its worker, so that its job is to blame.
 *
 * Intuition: a worker's attempts may be supervised by any nodes, and their leases run out at different moments. So each
 * node remembers the attempts that it had to end without their worker, and all nodes are asked.
 *
 * Invariant: worker.N1. An attempt was alone only if every node that could have given its worker another one says so.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { PEER_WAIT } from "./limits.ts";
import type { Channel, Nodes } from "./nodes_driver.ts";

/** How long an unreported end is remembered beyond the lease, for nodes whose leases stood still, ms. */
const KEPT_MS = 600_000;

/** An attempt of a worker. */
export interface Tenancy {
  readonly workerId: string;
  readonly jobId: string;
  /** When it began, or ended (wall clock, ms). */
  readonly atMs: number;
}

export interface NeighboursOptions {
  readonly clock: Clock;
  readonly nodes: Nodes;
  /** The attempts of this worker that this node supervises, and that have not ended. */
  readonly countOf: (workerId: string) => number;
}

/** One per node. */
export class Neighbours {
  readonly #options: NeighboursOptions;
  /** By worker: the unreported ends of its latest two jobs, of which one is not the job that asks. */
  readonly #unreported = new Map<string, readonly Tenancy[]>();
  readonly #questions: Channel<Tenancy, boolean>;

  constructor(options: NeighboursOptions) {
    this.#options = options;
    this.#questions = options.nodes.channel("workers/neighbours", (one) => this.#knowsOther(one));
  }

  /** This node has ended an attempt that its worker may have been running. */
  endedUnreported(ended: Tenancy, leaseMs: number): void {
    const { workerId, jobId } = ended;
    const other = this.#unreported.get(workerId)?.find((one) => one.jobId !== jobId);
    const latest = other === undefined ? [ended] : [ended, other];
    this.#unreported.set(workerId, latest);
    this.#options.clock.after(leaseMs + KEPT_MS, () => {
      if (this.#unreported.get(workerId) === latest) this.#unreported.delete(workerId);
    });
  }

  /** `nodesThen`: the nodes of the cluster when the attempt began (worker.N1). Never rejects. */
  async wasAlone(attempt: Tenancy, nodesThen: readonly InstanceId[]): Promise<boolean> {
    if (this.#knowsOther(attempt)) return false;
    const nodes = new Set([...nodesThen, ...this.#options.nodes.all()]);
    const answers = await Promise.all(
      Array.from(nodes, (node) => this.#questions.ask(node, attempt, PEER_WAIT).catch(() => true)),
    );
    return !answers.includes(true);
  }

  #knowsOther({ workerId, jobId, atMs }: Tenancy): boolean {
    const ended = this.#unreported.get(workerId) ?? [];
    return ended.some((one) => one.jobId !== jobId && one.atMs >= atMs) ||
      this.#options.countOf(workerId) > 0;
  }
}
