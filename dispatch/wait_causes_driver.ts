/**
 * WaitCauses: finds out why due jobs don't start. Only the nodes that have tried to start a job know: its owner, and
 * those that it offers the job to because they have its handler.
 * @module
 */
import { handlerOfLane } from "../actors/job/codec.ts";
import type { Refusal, RunLimits } from "../actors/limiter/limits.ts";
import type { Tenant } from "../actors/tenant/lanes.ts";
import { reportIfBug } from "../runtime/caught_bug.ts";
import type { Channel, Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { ActorId } from "../runtime/ids.ts";
import { baseLane, type DueEntry } from "../runtime/snapshot.ts";

/** A node that hangs must not hold up a list of jobs. */
const OWNER_WAIT = { deadlineMs: 250 } as const;

export type ReachedTenant = Tenant & { readonly limits: RunLimits };

export type WaitCause =
  /** A limit is reached, or its limiter has not said yet whether it is. `tenant`: it is that of a tenant. */
  | { readonly kind: Refusal; readonly isUnanswered?: true; readonly tenant?: ReachedTenant }
  /** All slots of the nodes, or of the workers, are busy. `hasProbation`: apart from workers on probation. */
  | { readonly kind: "slot" | "worker"; readonly hasProbation?: true }
  /** No node that can start jobs has said that it owns the job; those named in `silent` have said nothing. */
  | { readonly kind: "owner"; readonly silent: readonly string[] }
  /** All of its workers are paused; or some are, and the others are busy. */
  | { readonly kind: "paused-workers" | "other-workers"; readonly hasProbation?: true }
  /** All of its workers would ignore the idempotency keys that it keeps. */
  | { readonly kind: "old-workers" }
  | { readonly kind: "shortage"; readonly shortage: string }
  /** It is a suspect, of which one worker runs only so many at once. */
  | { readonly kind: "suspect"; readonly groupSize: number };

/** Null: that node doesn't try to start the job. */
type Answer = WaitCause & { readonly isOffered?: true } | null;

export type WaitingJob = Pick<DueEntry, "id" | "lane">;

export interface WaitCausesOptions {
  readonly nodes: Nodes;
  readonly owns: (id: ActorId) => boolean;
  readonly hasHandler: (name: string) => boolean;
  readonly causeOf: (lane: string) => WaitCause;
  readonly unansweredOf: (lane: string) => Refusal | null;
  /** False while this node starts no jobs at all. */
  readonly mayWork: () => boolean;
}

/** One per node. */
export class WaitCauses {
  readonly #nodes: Nodes;
  readonly #questions: Channel<readonly WaitingJob[], Answer[]>;

  constructor(private readonly options: WaitCausesOptions) {
    this.#nodes = options.nodes;
    this.#questions = this.#nodes.channel(
      "jobs/waiting",
      (jobs) => jobs.map((job) => this.#known(job)),
    );
  }

  /** As far as this node knows. */
  here(lane: string): WaitCause {
    const cause = this.options.causeOf(lane);
    const kind = cause.kind === "paused-workers" ? null : this.options.unansweredOf(baseLane(lane));
    return kind === null ? cause : { kind, isUnanswered: true };
  }

  /** Of those jobs about which other nodes may know more. Never rejects. */
  async elsewhere(all: readonly WaitingJob[]): Promise<ReadonlyMap<string, WaitCause>> {
    const jobs = all.filter((job) => {
      const cause = this.#known(job);
      return !isOwners(cause) || cause?.kind === "slot" && handlerOfLane(job.lane) !== undefined;
    });
    if (jobs.length === 0) return new Map();
    const others = this.#nodes.others();
    const areAllAsked = others.length === this.options.nodes.others().length;
    const answers = await Promise.all(
      others.map(({ boot }) => this.#questions.ask(boot, jobs, OWNER_WAIT).catch(reportIfBug)),
    );
    const silent = others.filter((_, at) => answers[at] === undefined).map(({ name }) => name);
    return new Map(jobs.map((job, at): [string, WaitCause] => {
      const told = [this.#known(job), ...answers.map((some) => some?.[at])].filter((one) => !!one);
      if (areAllAsked && !told.some(isOwners)) return [job.id, { kind: "owner", silent }];
      return [job.id, told.find(({ kind }) => kind !== "slot") ?? told[0] ?? this.here(job.lane)];
    }));
  }

  #known({ id, lane }: WaitingJob): Answer {
    const { owns, hasHandler, mayWork } = this.options;
    if (!mayWork()) return null;
    if (owns(id)) return this.here(lane);
    return hasHandler(handlerOfLane(lane) ?? "") ? { ...this.here(lane), isOffered: true } : null;
  }
}

function isOwners(answer: Answer): boolean {
  return answer !== null && !answer.isOffered;
}
