/**
 * Callback: the payload of the job that runs at a flow's end.
 *
 * Intuition: whatever handler is named, its payload gets the member `flow`. The built-in `http` sends its `body`, so
 * there the summary is the body, unless the user gave one.
 * @module
 */
import { parseAsWritten } from "../../runtime/json/numbers.ts";
import {
  admits,
  countsOf,
  type FlowState,
  isSettled,
  type NodeCounts,
  type NodeOutcome,
  type NodeStatus,
  outcomeOf,
  withExpiryNoted,
} from "./state.ts";

/** Keys of failed jobs in a summary; the counts include all. */
const FAILED_LISTED_MAX = 100;

/** The summary of a flow's end. */
export interface FlowSummary {
  readonly id: string;
  readonly state: FlowState["state"];
  readonly createdAt: string;
  readonly endedAt: string;
  readonly counts: NodeCounts;
  /** Keys of the jobs that failed, missed their deadline or expired, the first ones. */
  readonly failed: readonly string[];
}

/** The summary of a flow that has ended. */
export function summaryOf(flow: FlowState, { id, endedAtMs }: {
  readonly id: string;
  readonly endedAtMs: number;
}): FlowSummary {
  const expired = new Set(flow.expired);
  const failed = flow.graph.nodes.filter((_, node) =>
    statusOf(flow, node) === "f" || statusOf(flow, node) === "x" && expired.has(node)
  );
  return {
    id,
    state: flow.state,
    createdAt: new Date(flow.createdAtMs).toISOString(),
    endedAt: new Date(endedAtMs).toISOString(),
    counts: countsOf(flow.nodes),
    failed: failed.slice(0, FAILED_LISTED_MAX).map(({ key }) => key),
  };
}

/** The callback's payload, JSON text: `payload`, which is an object or null, and the summary. */
export function callbackPayload(
  { name, payload }: { readonly name: string; readonly payload: string },
  flow: FlowSummary,
): string {
  const given = parseAsWritten(payload) as Record<string, unknown> | null;
  if (name === "http") return JSON.stringify({ method: "POST", body: flow, ...given });
  return JSON.stringify({ ...given, flow });
}

/** The summary in the payload of a callback; undefined: it has none, such as an `http` job with a body of its own. */
export function summaryIn(
  { name, payload }: { readonly name: string; readonly payload: string },
  flowId: string,
): FlowSummary | undefined {
  const found: Partial<FlowSummary> | undefined = JSON.parse(payload)?.[memberOf(name)];
  return found?.id === flowId && found.counts ? found as FlowSummary : undefined;
}

/** The payload of a callback that has a summary, with another one. */
export function withSummary(
  { name, payload }: { readonly name: string; readonly payload: string },
  summary: FlowSummary,
): string {
  return JSON.stringify({ ...parseAsWritten(payload) as object, [memberOf(name)]: summary });
}

/**
 * An ended flow as it would be if it had followed the reruns of its jobs. `ends` has theirs by node, as far as they
 * are still stored. It is no success while a job stays skipped that could run by now.
 */
export function afterReruns(flow: FlowState, ends: ReadonlyMap<number, NodeOutcome>): FlowState {
  const { graph } = flow;
  const nodes = [...flow.nodes] as NodeStatus[];
  let isIncomplete = false;
  for (const node of graph.order) {
    const mayRun = graph.edgesOf(node).every(({ parent, policy }) => {
      const status = nodes[parent]!;
      return isSettled(status) && admits(policy, status);
    });
    const status = ends.get(node)?.end ?? nodes[node]!;
    // A compensation that has become needless is cancelled in a rerun, where the flow would have skipped it.
    nodes[node] = status === "x" && !mayRun ? "s" : status;
    isIncomplete ||= status === "s" && mayRun;
  }
  let rerun: FlowState = { ...flow, nodes: nodes.join("") };
  for (const [node, { hasExpired }] of ends) rerun = withExpiryNoted(rerun, node, hasExpired);
  const state = outcomeOf(flow.state === "cancelled" ? { ...rerun, state: "cancelling" } : rerun);
  return { ...rerun, state: state === "completed" && isIncomplete ? "failed" : state };
}

function memberOf(handler: string): string {
  return handler === "http" ? "body" : "flow";
}

function statusOf({ nodes }: FlowState, node: number): NodeStatus | undefined {
  return nodes[node] as NodeStatus | undefined;
}
