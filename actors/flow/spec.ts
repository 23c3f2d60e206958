/**
 * FlowSpec: the user's request for a flow: jobs, their dependencies, and the policies for failures.
 *
 * Not here: how requests are validated (gateway/schemas), execution (behaviour.ts).
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { JobTemplate } from "../job/spec.ts";

/**
 * The effect of a parent's end on a child.
 *
 *     parent       fail     ignore   compensate
 *     completed    runs     runs     is skipped
 *     failed       skipped  runs     runs
 *     cancelled    skipped  runs     runs
 *     skipped      skipped  runs     is skipped
 *
 * A child runs when all its edges let it. A flow fails with every failed or cancelled job that has an
 * edge other than `ignore`, or no child at all unless the flow itself says `ignore`.
 */
export type EdgePolicy = "fail" | "ignore" | "compensate";

/** Every policy, for schemas. */
export const EDGE_POLICIES: readonly EdgePolicy[] = ["fail", "ignore", "compensate"];

/** A job of a flow as requested. */
export interface FlowJobPlan {
  readonly job: JobTemplate;
  /** An absolute time, ms; null: see `delayMs`. */
  readonly runAtMs: number | null;
  /** How long after its creation it runs, ms. */
  readonly delayMs: number;
  /** An upfront flow only looks for it, and never creates it. */
  readonly isExisting?: true;
}

/** An edge from a parent to its child. */
export interface FlowEdge {
  /** The parent's index among the nodes. */
  readonly parent: number;
  readonly policy: EdgePolicy;
  /** The parent's failure releases the child of an upfront flow at once. */
  readonly isEarly?: true;
}

/** A flow as requested. Its edges have no cycle. */
export interface FlowPlan {
  readonly nodes: readonly (FlowJobPlan & {
    /** Unique in its flow. */
    readonly key: string;
    readonly edges: readonly FlowEdge[];
  })[];
  /** Present: it is an upfront flow (upfront/), and these are its nodes' jobs. */
  readonly jobIds?: readonly ActorId[];
  /** The policy for failures of jobs without children; edges already have theirs. */
  readonly onFailure: EdgePolicy;
  /** The job that is created when all others have ended. */
  readonly callback: FlowJobPlan | null;
  /** How long the flow is kept once it has ended, ms. */
  readonly retention: { readonly completedMs: number; readonly failedMs: number };
  /** W3C trace id of the request, for all jobs. */
  readonly traceId: string | null;
  /** The span of its submission, which is the parent of all its jobs' attempts; absent: they are not traced. */
  readonly parentSpanId?: string;
  /** SHA-256 of the canonical request, hex, when it came with an Idempotency-Key; else null. */
  readonly fingerprint: string | null;
  /** The schedule that created it; absent: a user submitted it. */
  readonly scheduleId?: string;
  /** Absent: a user submitted it, or a node of 0.2.0 started it. */
  readonly fire?: FlowFire;
}

/** The times of the schedule's fire that started a flow, ms. */
export interface FlowFire {
  /** `ctx.scheduledFor` of all its jobs. */
  readonly nominalAtMs: number;
  /** No job runs before. */
  readonly dueAtMs: number;
  /** The time of its first jobs that have deadlines; absent: they count from their creation. */
  readonly fromMs?: number;
  /** When the flow must have completed; null: no deadline. */
  readonly succeedByMs: number | null;
}

/** All jobs of a flow, its callback last. */
export function jobsOfPlan({ nodes, callback }: FlowPlan): readonly FlowJobPlan[] {
  return callback === null ? nodes : [...nodes, callback];
}

/** The flow with every job changed. */
export function withJobs(plan: FlowPlan, change: (job: JobTemplate) => JobTemplate): FlowPlan {
  const changed = <Planned extends FlowJobPlan>(planned: Planned): Planned => ({
    ...planned,
    job: change(planned.job),
  });
  return {
    ...plan,
    nodes: plan.nodes.map(changed),
    callback: plan.callback && changed(plan.callback),
  };
}

/** A job of a flow as stored: parsed only when the job is created. */
export interface FlowJob {
  /** A job's stored body, written for the time of the flow's creation. */
  readonly text: string;
  /** True: its time counts from its own creation, not from the flow's. */
  readonly relative: boolean;
  /** Its job can't be created: it was purged, and its payload dropped, or it had to exist. */
  readonly forgotten?: true;
}

/** A node as stored. */
export interface FlowNode {
  readonly key: string;
  readonly edges: readonly FlowEdge[];
  readonly job: FlowJob;
}

/** An accepted flow: its immutable body. */
export interface FlowSpec
  extends Omit<FlowPlan, "nodes" | "callback" | "traceId" | "parentSpanId" | "scheduleId"> {
  readonly nodes: readonly FlowNode[];
  readonly callback: FlowJob | null;
}

/** Nodes of one flow: as many as one transition handles within a few ms. */
export const FLOW_NODES_MAX = 2_000;
/** Edges of one flow. */
export const FLOW_EDGES_MAX = 10_000;
/** The shortest time that a flow's jobs are kept, ms, so that late children still find their parents' results. */
export const FLOW_JOB_KEPT_MIN_MS = 3 * 86_400_000;
/** How long an upfront flow is kept at least after its end, ms, so that a repeated request finds it. */
export const UPFRONT_KEPT_MS = 600_000;

/** The job with the retention that it has in an ordinary flow. */
export function keptForFlow<Job extends JobTemplate>(job: Job): Job {
  const { completedMs, failedMs } = job.retention;
  const retention = {
    completedMs: flowRetentionOf(completedMs),
    failedMs: flowRetentionOf(failedMs),
  };
  return { ...job, retention };
}

/** How long an ordinary flow keeps a job that asks for `ms`. */
export function flowRetentionOf(ms: number): number {
  return Math.max(ms, FLOW_JOB_KEPT_MIN_MS);
}
