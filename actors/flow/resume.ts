/**
 * Resume: which nodes a flow takes up again with some of its failed jobs, while its other branches stay as they are.
 * @module
 */
import type { FlowState } from "./state.ts";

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
