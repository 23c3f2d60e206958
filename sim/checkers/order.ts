/**
 * Order: what flows promise about their jobs.
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../actors/flow/codec.ts";
import { flowActorId, flowJobId } from "../../actors/flow/ids.ts";
import type { FlowState, NodeStatus } from "../../actors/flow/state.ts";
import { actorId } from "../../runtime/ids.ts";
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import type { Ledger } from "../record/ledger.ts";
import type { Checker } from "./checker.ts";

/** flow.F1. */
export const order: Checker = {
  name: "flow-order",
  proves: "a job of a flow is made when those before it are over, and as their ends allow",
  watch: ({ fail, ledger }) => ({
    see: (event) => {
      if (event.kind !== "inserted" || event.after.job.spec.flowId === undefined) return;
      const slash = event.id.indexOf("/");
      const id = event.id.slice(0, Math.max(0, slash));
      const flow = flowOf(ledger, id);
      const node = flow?.spec.nodes.find(({ key }) => key === event.id.slice(slash + 1));
      if (flow === undefined || node === undefined) return;
      for (const { parent, policy } of node.edges) {
        const key = flow.spec.nodes[parent]?.key ?? "";
        const job = jobOf(ledger, id, key);
        if (job === undefined ? policy !== "ignore" : job.finishedAtMs === null) {
          fail(event.id, `was made, and ${key} before it is ${job?.state ?? "not made"}`);
        } else if (job !== undefined && policy !== "ignore") {
          const wanted = policy === "fail";
          if ((job.state === "completed") !== wanted) {
            fail(event.id, `was made after ${key}, which is ${job.state}: ${policy}`);
          }
        }
      }
    },
  }),
};

const ENDS: Partial<Record<NodeStatus, JobStateName>> = {
  c: "completed",
  f: "failed",
  x: "cancelled",
};

/** flow.F3, flow.F5. */
export const flowEnds: Checker = {
  name: "flow-ends",
  proves: "at rest every flow has ended, and says of each of its jobs how that ended",
  watch: ({ fail, ledger }) => ({
    atRest: () => {
      for (const [actor, { snapshot }] of ledger.others) {
        if (snapshot.kind !== FLOW_KIND) continue;
        const flow = decodeFlow(snapshot);
        if (flow.endedAtMs === null) fail(actor, `still ${flow.state}: ${flow.nodes}`);
        for (const [at, { key }] of flow.spec.nodes.entries()) {
          const status = flow.nodes[at] as NodeStatus;
          const found = jobOf(ledger, actor.slice(0, actor.indexOf("@")), key);
          const job = found === TAKEN ? undefined : found;
          if (flow.taken?.includes(at)) {
            if (job !== undefined) fail(actor, `${key} says that another's job has its id`);
            continue;
          }
          // Jobs that another run skips, or that are cancelled before it, may have run and ended in an earlier one.
          const isEarlier = (status === "s" || status === "x") && flow.run > 1 &&
            job?.finishedAtMs !== null;
          if (job?.state !== ENDS[status] && !isEarlier) {
            fail(actor, `${key} is "${status}", its job ${job?.state}`);
          }
        }
      }
    },
  }),
};

/** What the flow's children see in place of a job that belongs to others: a failure. */
const TAKEN = { state: "failed", finishedAtMs: 0 } as const;

/** The job that a flow made under a key, or its replacement. */
function jobOf(
  ledger: Ledger,
  flowId: string,
  key: string,
): Pick<JobState, "state" | "finishedAtMs"> | undefined {
  const job = ledger.committed(flowJobId(flowId, key))?.job;
  return job !== undefined && job.spec.flowId !== flowId ? TAKEN : job;
}

function flowOf(ledger: Ledger, id: string): FlowState | undefined {
  const commit = id === "" ? undefined : ledger.others.get(actorId(flowActorId(id)));
  return commit && decodeFlow(commit.snapshot);
}
