/**
 * WaitCauses: finds out why due jobs don't start. Only the nodes that have tried to start a job know: its owner, and
 * those that it offers the job to because they have its handler.
 * @module
 */
import { handlerOfLane } from "../actors/job/codec.ts";
import type { Refusal } from "../actors/limiter/limits.ts";
import type { Channel, Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { ActorId } from "../runtime/ids.ts";
import type { DueEntry } from "../runtime/snapshot.ts";

/** A node that hangs must not hold up a list of jobs. */
const OWNER_WAIT = { deadlineMs: 250 } as const;

export type WaitCause =
  /** A limit is reached, or all slots of the nodes, or of the workers, are busy. */
  | { readonly kind: Refusal | "slot" | "worker" }
  /** All of its workers are paused; or some are, and the others are busy. */
  | { readonly kind: "paused-workers" | "other-workers" }
  | { readonly kind: "shortage"; readonly shortage: string }
  /** It is a suspect, of which one worker runs only so many at once. */
  | { readonly kind: "suspect"; readonly groupSize: number };

export type WaitingJob = Pick<DueEntry, "id" | "lane">;

export interface WaitCausesOptions {
  readonly nodes: Nodes;
  readonly owns: (id: ActorId) => boolean;
  readonly hasHandler: (name: string) => boolean;
  readonly causeOf: (lane: string) => WaitCause;
}

/** One per node. */
export class WaitCauses {
  readonly #nodes: Nodes;
  readonly #questions: Channel<readonly WaitingJob[], (WaitCause | null)[]>;

  constructor(private readonly options: WaitCausesOptions) {
    this.#nodes = options.nodes.since("0.5.0");
    this.#questions = this.#nodes.channel(
      "jobs/waiting",
      (jobs) => jobs.map((job) => this.#known(job)),
    );
  }

  /** As far as this node knows. */
  here(lane: string): WaitCause {
    return this.options.causeOf(lane);
  }

  /** Of those jobs about which other nodes may know more, as far as they answer. Never rejects. */
  async elsewhere(all: readonly WaitingJob[]): Promise<ReadonlyMap<string, WaitCause>> {
    const jobs = all.filter((job) => {
      const cause = this.#known(job);
      return cause === null || cause.kind === "slot" && handlerOfLane(job.lane) !== undefined;
    });
    const causes = new Map<string, WaitCause>();
    await Promise.all((jobs.length === 0 ? [] : this.#nodes.others()).map(async ({ boot }) => {
      const answers = await this.#questions.ask(boot, jobs, OWNER_WAIT).catch(() => []);
      answers.forEach((cause, at) => {
        const { id } = jobs[at]!;
        if (cause && (causes.get(id)?.kind ?? "slot") === "slot") causes.set(id, cause);
      });
    }));
    return causes;
  }

  #known({ id, lane }: WaitingJob): WaitCause | null {
    const { owns, hasHandler, causeOf } = this.options;
    return owns(id) || hasHandler(handlerOfLane(lane) ?? "") ? causeOf(lane) : null;
  }
}
