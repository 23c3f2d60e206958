/**
 * FlowState: everything about one flow, as its actor holds it.
 *
 * A node's status is one character:
 *
 *     w waits for its parents ──▶ o open: its job is made ──▶ c completed, f failed, x cancelled
 *      └──▶ s skipped, n cancelled before its job was made
 *     after a retry of the flow:  v waits, its job may exist ──▶ r being retried ──▶ o
 *                                                                  └ its job is gone ──▶ w
 *
 * upfront/nodes.ts has the statuses of an upfront flow.
 * @module
 */
import type { PassedPriorities } from "../job/passed_priority.ts";
import type { ErrorReport } from "../job/attempt/error.ts";
import type { JobStateName } from "../job/state.ts";
import type { Graph } from "./graph.ts";
import type { EdgePolicy, FlowSpec } from "./spec.ts";

/** A node's status. */
export type NodeStatus = "w" | "v" | "o" | "r" | NodeEnd;
/** The status of a node that has ended. */
export type NodeEnd = JobEnd | "s" | "n";
/** How a job of a flow ended. */
export type JobEnd = "c" | "f" | "x";

export interface NodeOutcome {
  readonly end: JobEnd;
  readonly hasExpired?: true;
}

export const JOB_ENDS: Partial<Record<JobStateName, JobEnd>> = {
  completed: "c",
  failed: "f",
  cancelled: "x",
};

/** `running`: jobs are open or wait; `cancelling`: open jobs are being stopped; the others: the flow has ended. */
export type FlowStateName = typeof FLOW_STATES[number];

/** Every state, for schemas. */
export const FLOW_STATES = ["running", "cancelling", "completed", "failed", "cancelled"] as const;

/** A flow: its spec and all that changes. */
export interface FlowState {
  readonly spec: FlowSpec;
  readonly graph: Graph;
  readonly createdAtMs: number;
  readonly state: FlowStateName;
  /** One {@link NodeStatus} for each node, in their order. */
  readonly nodes: string;
  /** 1, and one more with every retry. */
  readonly run: number;
  /** How often it was resumed while it ran (flow.F6); absent: never. */
  readonly resumes?: number;
  /** By node, when the jobs start that a resumption has yet to retry; absent: at once. */
  readonly retryTimes?: Readonly<Record<number, RetryTime>> | undefined;
  /** When it must check its jobs by itself, ms; null once it has ended. */
  readonly wakeAtMs: number | null;
  /** Checks in a row without a change. */
  readonly quiet: number;
  readonly endedAtMs: number | null;
  /** Nodes that failed because another job has their id; absent: none. */
  readonly taken?: readonly number[];
  /** Nodes whose jobs had expired when they last ended; absent: none. */
  readonly expired?: readonly number[] | undefined;
  /** The user who cancelled or retried it last, for its jobs. Absent: unknown. */
  readonly by?: string;
  /** It has missed its schedule's `succeedBy`, and has reported that. */
  readonly late?: true;
  /** One of its jobs was given large results of its parents. */
  readonly hasLarge?: true;
  /** The time in the place of its later jobs, from the job that has ended last; absent: that had none. */
  readonly placeMs?: number | undefined;
  readonly priorities?: PassedPriorities | undefined;
  /** As in `CreatesJobs` (actors/order/turns.ts). */
  readonly lastJoin?: string;
  /** It is an upfront flow, and all its jobs exist. */
  readonly isMade?: true;
  /** What the jobs of an upfront flow have reported, by node. */
  readonly tracks?: Readonly<Record<number, StoredTrack>>;
  /** Its waiting nodes whose jobs are to be cancelled, because a job that they depend on was deleted. */
  readonly orphans?: readonly number[];
  /** The number of the last line in its journals of results and errors (upfront/outcomes.ts). */
  readonly lastLine?: number;
  /** The size of those lines, for quotas. Lines that 0.7.0 wrote are not counted. */
  readonly outcomeBytes?: number;
  /** Absent: none of its jobs was purged with its descendants. */
  readonly erasure?: Erasure;
}

/** When a retried job starts, as in a job's own `retry`; by default at once. */
export interface RetryTime {
  readonly atMs?: number;
  readonly keepsTime?: boolean;
}

/** A `Track` as it is stored. Only upfront/nodes.ts looks inside. */
export type StoredTrack = readonly [version: number, line: number, keptToMs?: number];

/** What an upfront flow has erased (upfront/erasure.ts). */
export interface Erasure {
  readonly nodes: readonly number[];
  /** The journals up to this line take no further lines, and are to be dropped. */
  readonly closedTo: number;
  /** The journals up to this line have been dropped. */
  readonly droppedTo: number;
}

/** The error of a node whose job could not be created. */
export function idTaken(jobId: string): ErrorReport {
  return { name: "IdTaken", message: `the id ${jobId} is in use by a job outside the flow` };
}

/** A node's state for users. */
export type NodeStateName =
  | "waiting"
  | "active"
  | "completed"
  | "failed"
  | "cancelled"
  | "skipped";

/** The states of nodes by status. */
export const NODE_STATES: Readonly<Record<NodeStatus, NodeStateName>> = {
  w: "waiting",
  v: "waiting",
  o: "active",
  r: "active",
  c: "completed",
  f: "failed",
  x: "cancelled",
  n: "cancelled",
  s: "skipped",
};

/** How many nodes there are in each state, and in all. */
export type NodeCounts = Readonly<Record<NodeStateName | "total", number>>;

/** Counts the nodes of a flow. */
export function countsOf(nodes: string): NodeCounts {
  const counts = {
    total: nodes.length,
    waiting: 0,
    active: 0,
    completed: 0,
    failed: 0,
    cancelled: 0,
    skipped: 0,
  };
  for (const status of nodes) counts[NODE_STATES[status as NodeStatus]]++;
  return counts;
}

/** The flow after another end of this node's job. */
export function withExpiryNoted(flow: FlowState, node: number, hasExpired = false): FlowState {
  const { expired = [] } = flow;
  if (expired.includes(node) === hasExpired) return flow;
  const nodes = hasExpired ? [...expired, node] : expired.filter((one) => one !== node);
  return { ...flow, expired: nodes.length > 0 ? nodes : undefined };
}

/** Tells whether a node has ended. */
export function isSettled(status: NodeStatus): status is NodeEnd {
  return "cfxsn".includes(status);
}

/** Tells whether a node waits for its parents. */
export function isWaiting(status: NodeStatus): boolean {
  return status === "w" || status === "v";
}

/** Tells whether a flow has ended. */
export function hasEnded(state: FlowStateName): boolean {
  return state !== "running" && state !== "cancelling";
}

/** The effect of a parent's end on a child, by the policy of their edge. */
export function admits(policy: EdgePolicy, parent: NodeEnd): boolean {
  switch (policy) {
    case "fail":
      return parent === "c";
    case "ignore":
      return true;
    case "compensate":
      return parent === "f" || parent === "x";
  }
}

/** How a flow ends whose jobs have these statuses. */
export function outcomeOf({ graph, spec, state, nodes }: FlowState): FlowStateName {
  if (state === "cancelling" && /[xn]/.test(nodes)) return "cancelled";
  const failed = [...nodes].some((status, node) => {
    if (status !== "f" && status !== "x") return false;
    const children = graph.childrenOf(node);
    return children.length === 0
      ? spec.onFailure !== "ignore"
      : children.some(({ policy }) => policy !== "ignore");
  });
  return failed ? "failed" : nodes.includes("n") ? "cancelled" : "completed";
}
