/**
 * WaitCauses: finds out why due jobs don't start. Only the node that owns a job has tried to start it, so that one is
 * asked.
 * @module
 */
import type { Refusal } from "../actors/limiter/limits.ts";
import type { Channel, Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { ActorId } from "../runtime/ids.ts";
import type { DueEntry } from "../runtime/snapshot.ts";

/** A node that hangs must not hold up a list of jobs. */
const OWNER_WAIT = { deadlineMs: 250 } as const;

export type WaitCause =
  /** A limit is reached, or all slots of the nodes, or of the workers, are busy. */
  | { readonly kind: Refusal | "slot" | "worker" }
  | { readonly kind: "sandbox"; readonly shortage: string }
  /** It is a suspect, of which one worker runs only so many at once. */
  | { readonly kind: "suspect"; readonly groupSize: number };

export type WaitingJob = Pick<DueEntry, "id" | "lane">;

export interface WaitCausesOptions {
  readonly nodes: Nodes;
  readonly owns: (id: ActorId) => boolean;
  readonly causeOf: (lane: string) => WaitCause;
}

/** One per node. */
export class WaitCauses {
  readonly #nodes: Nodes;
  readonly #questions: Channel<readonly WaitingJob[], (WaitCause | null)[]>;

  constructor(private readonly options: WaitCausesOptions) {
    const { nodes, owns, causeOf } = options;
    this.#nodes = nodes.since("0.5.0");
    this.#questions = this.#nodes.channel(
      "jobs/waiting",
      (jobs) => jobs.map(({ id, lane }) => owns(id) ? causeOf(lane) : null),
    );
  }

  /** As far as this node knows. */
  here(lane: string): WaitCause {
    return this.options.causeOf(lane);
  }

  /** Of those jobs whose owners are other nodes, and answer. Never rejects. */
  async elsewhere(all: readonly WaitingJob[]): Promise<ReadonlyMap<string, WaitCause>> {
    const jobs = all.filter(({ id }) => !this.options.owns(id));
    const causes = new Map<string, WaitCause>();
    await Promise.all((jobs.length === 0 ? [] : this.#nodes.others()).map(async ({ boot }) => {
      const answers = await this.#questions.ask(boot, jobs, OWNER_WAIT).catch(() => []);
      answers.forEach((cause, at) => cause && causes.set(jobs[at]!.id, cause));
    }));
    return causes;
  }
}
