/**
 * Flow: jobs that wait for one another, as one actor, from its creation until all of them have ended.
 *
 *     running ──all settled──▶ completed, failed ──retry, resume──▶ running
 *        └──cancel──▶ cancelling ──all settled──▶ cancelled ──retry──▶ running
 *
 * Intuition: a job that ends notifies its flow, which may fail. The flow then reads its jobs without a commit, and when
 * it has their ends and results, it creates the jobs that may run now, in one commit with the statuses (transition.ts,
 * flow.F1–flow.F5). While jobs are open it also checks them periodically.
 *
 * Not here: access to its jobs (flow_driver.ts).
 * @module
 */
import type { Behaviour, ReducerContext } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { ReportEvents } from "../alert/event.ts";
import {
  decodeFlow,
  encodeFlow,
  FLOW_KIND,
  flowStateLabel,
  isWithoutQueue,
  LABEL_UNDER_WAY,
} from "./codec.ts";
import { forget } from "./forget.ts";
import type { FlowEffect, FlowMessage, FlowReply } from "./messages.ts";
import { COMPENSATED, isCompensated, whyForgotten, whyNoResume, whyNoRetry } from "./resume.ts";
import { withScheduleDuties } from "./scheduled.ts";
import { FLOW_STATES, type FlowState, hasEnded } from "./state.ts";
import { type FlowStep, type FlowTerms, FlowTransition } from "./transition.ts";
import { receiveUpfront } from "./upfront/reducer.ts";

/** The flow as a kind of actor; `report` takes the alert events of scheduled flows. */
export function flowBehaviour(
  report: ReportEvents,
  terms: FlowTerms,
): Behaviour<FlowState, FlowMessage, FlowReply, FlowEffect> {
  return {
    kind: FLOW_KIND,
    decode: decodeFlow,
    encode: encodeFlow,
    receive: (flow, message, context) =>
      withScheduleDuties(receive(flow, message, { context, terms }), flow, { context, report }),
    cached: true,
    wakes: { wake: () => ({ kind: "wake" }), overdue: null },
    adopts: { label: LABEL_UNDER_WAY, message: { kind: "adopted" } },
    reindexes: [{
      among: FLOW_STATES.map(flowStateLabel),
      isOld: isWithoutQueue,
      message: { kind: "reindex" },
    }],
  };
}

function receive(
  flow: FlowState,
  message: FlowMessage,
  { context, terms }: { readonly context: ReducerContext; readonly terms: FlowTerms },
): FlowStep {
  if (flow.spec.jobIds !== undefined) return receiveUpfront(flow, message, context);
  const turn = new FlowTransition(flow, context, terms);
  switch (message.kind) {
    case "wake":
    case "adopted":
      turn.checkAllJobs();
      turn.advance();
      return turn.step({ kind: "done" }, { woken: message.kind === "wake" });
    case "job-over": {
      const node = turn.openNodeOf(message.jobId);
      if (node !== undefined) turn.checkJob(node);
      return turn.step();
    }
    case "looked":
      if (message.run !== flow.run) return turn.step(); // (flow.F6)
      for (const ending of message.ends) {
        if (message.resumes === flow.resumes || ending.end === "c") turn.settle(ending);
        else turn.checkAgain(ending.node); // (flow.F6)
      }
      turn.advance(message.gathered);
      return turn.step();
    case "retried":
      if (message.run !== flow.run) return turn.step(); // (flow.F6)
      turn.retried(message.node, message.outcome);
      turn.advance();
      return turn.step();
    case "reindex":
      return { state: { ...flow }, effects: [] };
    case "cancel":
      return cancelled(flow, turn, message.by);
    case "revoke":
      return revoked(flow, turn, message.key);
    case "retry":
      return retried(flow, turn, message.by);
    case "resume": {
      const why = whyNoResume(flow);
      if (why !== null) return refused(flow, why);
      const hasCompensation = ({ id }: { readonly id: string }) => {
        const node = flow.graph.placeOf(id.slice(id.indexOf("/") + 1));
        return node !== undefined && isCompensated(flow, node);
      };
      if (message.unlessCompensated && message.jobs.some(hasCompensation)) {
        return refused(flow, COMPENSATED);
      }
      turn.resume(message.jobs, message.by);
      turn.advance();
      return turn.step();
    }
    case "forget":
      return forget(flow, message.jobIds, context);
    case "detach":
      return refused(flow, "only the dependencies of an upfront flow can be removed");
    // For an earlier, upfront flow with this id.
    case "made":
    case "released":
    case "reported":
    case "erase":
    case "move-outcomes":
      return turn.step();
    default:
      return unreachable(message);
  }
}

function cancelled(flow: FlowState, turn: FlowTransition, by: string | undefined): FlowStep {
  if (hasEnded(flow.state)) return refused(flow, `the flow has already ended: it is ${flow.state}`);
  if (flow.state === "running") turn.cancel(by);
  turn.stopOpen();
  const stopping = turn.open.length > 0;
  turn.advance();
  return turn.step({ kind: stopping ? "stopping" : "done" });
}

function revoked(flow: FlowState, turn: FlowTransition, key: string): FlowStep {
  const node = flow.graph.placeOf(key);
  if (node === undefined) return refused(flow, `the flow has no job with the key ${key}`);
  if (!turn.revoke(node)) {
    return refused(flow, `${key} no longer waits for its parents: if it has a job, cancel that`);
  }
  turn.advance();
  return turn.step();
}

function retried(flow: FlowState, turn: FlowTransition, by: string | undefined): FlowStep {
  if (flow.state !== "failed" && flow.state !== "cancelled") {
    const why = `only a failed or cancelled flow can be retried; this one is ${flow.state}`;
    return refused(flow, why);
  }
  const why = whyForgotten(flow) ?? whyNoRetry(flow);
  if (why !== null) return refused(flow, why);
  turn.rerun(by);
  turn.advance();
  return turn.step();
}

function refused(flow: FlowState, why: string): FlowStep {
  return { state: flow, reply: { kind: "refused", state: flow.state, why }, effects: [] };
}
