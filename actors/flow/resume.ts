/**
 * Resume: which nodes a flow takes up again with some of its failed jobs, while its other branches stay as they are.
 * @module
 */
import { admits, type FlowState, isSettled, type NodeStatus } from "./state.ts";

/** Why the flow can't go on from single jobs; null: it can. */
export function whyNoResume(flow: FlowState): string | null {
  if (flow.state === "completed") return "the flow has completed without this job";
  if (flow.state === "cancelled" || flow.state === "cancelling") {
    return "the flow was cancelled: use orrery flow retry to run all of its rest";
  }
  return whyForgotten(flow);
}

/** Names a job that a retry would have to create or run without its payload; null: there is none. */
export function whyForgotten({ spec, nodes }: FlowState): string | null {
  const node = spec.nodes.find(({ job }, at) => job.forgotten && nodes[at] !== "c");
  const key = node?.key ?? (spec.callback?.forgotten ? "~callback" : null);
  return key && `the flow's job ${key} was permanently deleted: submit a new flow`;
}

/** What became of the nodes below failed ones. */
export interface Aftermath {
  /** They were skipped or have failed too, and wait for their parents again. */
  readonly reopened: ReadonlySet<number>;
  /** They were started after the failure, as compensations are, and stay. */
  readonly started: ReadonlySet<number>;
}

export function aftermathOf({ graph, nodes }: FlowState, failed: readonly number[]): Aftermath {
  const [reopened, started] = [new Set<number>(), new Set<number>()];
  const parents = new Set(failed);
  for (const parent of parents) {
    for (const { child } of graph.childrenOf(parent)) {
      if (parents.has(child) || "sf".includes(nodes[child]!)) {
        reopened.add(child);
        parents.add(child);
      } else if ("orc".includes(nodes[child]!)) started.add(child);
    }
  }
  return { reopened, started };
}

/** Why a flow goes on from a job only if a user insists. */
export const COMPENSATED =
  "a compensation for this job has started, so the flow would go on with work that was taken " +
  "back. Submit a new flow instead, and dismiss this failure. Only if you have reversed the " +
  "compensation, or it does no harm, retry with resumeFlow: true (--resume-flow)";

/** Why the whole flow can't be retried after a compensation; null: none has started. */
export function whyNoRetry(flow: FlowState): string | null {
  if (!flow.graph.nodes.some((_, node) => hasStartedCompensation(flow, node))) return null;
  const why =
    "a compensation has started, so the flow would go on with work that was taken back. " +
    "Submit a new flow instead";
  return flow.state === "cancelled" ? why : `${why}. Only if you have reversed the ` +
    "compensation, or it does no harm, retry its failed jobs with resumeFlow: true (--resume-flow)";
}

/** Tells whether a compensation has started for the failure of this node, or of one that would run again with it. */
export function isCompensated(flow: FlowState, node: number): boolean {
  return [node, ...aftermathOf(flow, [node]).reopened].some((one) =>
    hasStartedCompensation(flow, one)
  );
}

function hasStartedCompensation({ graph, nodes }: FlowState, node: number): boolean {
  return "fxs".includes(nodes[node]!) &&
    graph.childrenOf(node).some(({ child, policy }) =>
      policy === "compensate" && "orcfx".includes(nodes[child]!)
    );
}

/** How a node depends on those above it. */
export interface Dependence {
  /** One of its parents runs or waits again, or has ended so that the node is skipped. */
  readonly isBlocked: boolean;
  /** The failed nodes in whose aftermath it is. */
  readonly failed: readonly number[];
}

/** By all of the node's edges, or by those that make it a compensation. */
export function dependenceOf(
  { graph, nodes }: FlowState,
  { node, by }: { readonly node: number; readonly by: "all" | "compensate" },
): Dependence {
  const edges = graph.edgesOf(node).filter(({ policy }) => by === "all" || policy === by);
  const above = new Set(edges.map(({ parent }) => parent));
  for (const one of above) {
    if ("sf".includes(nodes[one]!)) graph.edgesOf(one).forEach(({ parent }) => above.add(parent));
  }
  const isBlocked = edges.some(({ parent, policy }) => {
    const status = nodes[parent] as NodeStatus;
    return !isSettled(status) || !admits(policy, status);
  });
  return { isBlocked, failed: [...above].filter((one) => "fx".includes(nodes[one]!)) };
}
