/**
 * Upfront flows: all their jobs exist from the start, under their own ids, and are retried and deleted like any other.
 *
 * Intuition: the jobs are in any shard, so the flow can't commit with them. It creates all of them parked, commits
 * that, and only then releases any. From there on it only follows what they report (news.ts).
 *
 * Invariants:
 *   upfront.F1. No job is released before all exist, so repeating their creation never runs one twice.
 *   upfront.F2. A job is released only when each parent has completed, or has a failure that is ignored; or when a
 *     parent with an early edge has failed. No deletion releases a job.
 *   upfront.F3. A report counts only if it is newer than the last one of its job.
 *   upfront.F4. The flow is kept while a job may still report, or read its parents' results.
 *   upfront.F5. When a job is purged, or ends with a retention of 0, the jobs that it still holds back are cancelled,
 *     and so are all that wait for those. The end of a longer retention changes nothing.
 * Not here: the statuses of its nodes (nodes.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { placeAfterEnd, placeInFlow } from "../../job/kept_place.ts";
import { prioritiesAfterEnd } from "../../job/passed_priority.ts";
import { decodeBody, encodeBody } from "../../job/stored/body.ts";
import { BY_PURGE } from "../../job/upfront.ts";
import { encodeFlowBody } from "../codec.ts";
import { Graph } from "../graph.ts";
import type { FlowEffect, FlowMessage, NodeReport, Release } from "../messages.ts";
import { type FlowState, hasEnded, isSettled, outcomeOf } from "../state.ts";
import { Statuses } from "../statuses.ts";
import type { FlowStep } from "../transition.ts";
import { erase, moveOutcomes } from "./erasure.ts";
import {
  decodeTrack,
  DELETED_MS,
  encodeTrack,
  holdsBack,
  isMet,
  keepsOutcome,
  NO_LINE,
  NODE,
  PURGED_MS,
} from "./nodes.ts";
import { NewOutcomes } from "./outcomes.ts";

/** When messages to jobs are repeated, ms. */
const REPEAT_MS = 5_000;
const NO_RETRY =
  "an upfront flow goes on by itself when you retry its failed jobs: do that instead";

export function receiveUpfront(
  flow: FlowState,
  message: FlowMessage,
  { nowMs }: ReducerContext,
): FlowStep {
  const same: FlowStep = { state: flow, reply: { kind: "done" }, effects: [] };
  const refused = (why: string): FlowStep => ({
    ...same,
    reply: { kind: "refused", state: flow.state, why },
  });
  switch (message.kind) {
    case "wake":
    case "adopted":
      return advance(flow, { nowMs, repeats: true });
    case "made": {
      if (flow.isMade) return same;
      const made = withoutPayloads(withTaken({ ...flow, isMade: true }, message.taken));
      const carries = { body: encodeFlowBody(made.spec) };
      return { ...advance(made, { nowMs, repeats: true }), carries };
    }
    case "released": {
      const nodes = new Statuses(flow.nodes, flow.graph);
      for (const node of message.nodes) {
        if (nodes.at(node) === NODE.releasing) nodes.set(node, NODE.open);
      }
      return advance({ ...flow, nodes: nodes.text }, { nowMs });
    }
    case "reported":
      return reported(flow, message.reports, nowMs);
    case "erase":
      return erase(flow, message.jobIds);
    case "move-outcomes":
      return moveOutcomes(flow, message.lines);
    case "detach":
      return detached(flow, message, nowMs) ??
        refused(`${message.jobId} doesn't depend on ${message.parentId} in this flow`);
    case "cancel": {
      if (new Statuses(flow.nodes, flow.graph).allSettled) {
        return refused(`the flow has already ended: it is ${flow.state}`);
      }
      const by = message.by !== undefined && { by: message.by };
      const step = advance({ ...flow, ...by, state: "cancelling" }, { nowMs, repeats: true });
      return { ...step, reply: { kind: "stopping" } };
    }
    case "revoke":
      return refused("the jobs of an upfront flow exist already: cancel the job itself");
    case "retry":
    case "resume":
      return refused(NO_RETRY);
    default:
      return same;
  }
}

function reported(flow: FlowState, reports: readonly NodeReport[], nowMs: number): FlowStep {
  const { graph, spec } = flow;
  const nodes = new Statuses(flow.nodes, graph);
  const tracks = { ...flow.tracks };
  const outcomes = new NewOutcomes(flow, reports.length);
  const orphans = new Set(flow.orphans);
  let { placeMs, priorities } = flow;
  for (const { node, jobId, version, waits, end, ...report } of reports) {
    const last = tracks[node] && decodeTrack(tracks[node]);
    if (spec.jobIds![node] !== jobId || last && version <= last.version) continue; // (upfront.F3)
    if (flow.taken?.includes(node)) continue; // It is for an earlier flow with this id.
    let line = NO_LINE;
    if (end && end.detail !== "null" && keepsOutcome(flow, node)) { // (upfront.E1)
      // A purge repeats the end. In a single change, the job can't have run again.
      const isRepeated = last?.version === version - 1 && nodes.at(node) === end.status;
      line = isRepeated ? last.line : outcomes.add(end.detail);
    }
    nodes.set(node, end?.status ?? (waits ? NODE.waiting : NODE.open));
    if (end) {
      priorities = prioritiesAfterEnd(priorities, node, report.priority);
      placeMs = placeAfterEnd({ ...flow, placeMs }, report.placeMs, {
        hasOpenJobs: () => [NODE.open, NODE.releasing].some((one) => nodes.text.includes(one)),
        nowMs,
      });
    }
    const keepsFlow = end?.status !== NODE.completed || graph.edgesOf(node).length > 0; // (upfront.F4)
    // A job that was missing from the start has no version.
    const isDeleted = end?.keptToMs === PURGED_MS && version > 0;
    const keptToMs = isDeleted ? DELETED_MS : end?.keptToMs;
    tracks[node] = encodeTrack({ version, line, keptToMs: keepsFlow ? keptToMs : undefined });
    for (const { child, policy } of isDeleted || report.isOrphan ? graph.childrenOf(node) : []) {
      if (report.isOrphan || !isMet(policy, nodes.at(node))) orphans.add(child); // (upfront.F5)
    }
  }
  const { totals, carries } = outcomes;
  const step = advance({
    ...flow,
    nodes: nodes.text,
    tracks,
    ...(orphans.size > 0 && { orphans: [...orphans] }),
    placeMs,
    ...(priorities && { priorities }),
    ...totals,
  }, { nowMs, repeats: flow.isMade === true && orphans.size > (flow.orphans?.length ?? 0) });
  return carries === undefined ? step : { ...step, carries };
}

/** Undefined: there is no such edge. */
function detached(
  flow: FlowState,
  { jobId, parentId }: Extract<FlowMessage, { kind: "detach" }>,
  nowMs: number,
): FlowStep | undefined {
  const jobIds: readonly string[] = flow.spec.jobIds!;
  const child = flow.spec.nodes[jobIds.indexOf(jobId)];
  const edges = child?.edges.filter(({ parent }) => jobIds[parent] !== parentId);
  if (edges === undefined || edges.length === child!.edges.length) return undefined;
  const nodes = flow.spec.nodes.map((node) => node === child ? { ...node, edges } : node);
  const spec = { ...flow.spec, nodes };
  const orphans = flow.orphans?.filter((node) => jobIds[node] !== jobId);
  const graph = new Graph(nodes);
  const step = advance({ ...flow, spec, graph, ...(orphans && { orphans }) }, { nowMs });
  return { ...step, carries: { body: encodeFlowBody(spec) } };
}

/** Does what the statuses call for. `repeats`: also what it has asked for before. */
function advance(
  flow: FlowState,
  { nowMs, repeats = false }: { readonly nowMs: number; readonly repeats?: boolean },
): FlowStep {
  const nodes = new Statuses(flow.nodes, flow.graph);
  const effects: FlowEffect[] = [];
  const isCancelling = flow.state === "cancelling";
  const orphans =
    flow.orphans?.filter((node) => nodes.at(node) === NODE.waiting && !startsEarly(flow, node)) ??
      [];
  if (!flow.isMade) { // (upfront.F1)
    if (repeats) effects.push({ kind: "make" });
  } else if (!isCancelling) {
    if (repeats && orphans.length > 0) {
      const jobIds = orphans.map((node) => flow.spec.jobIds![node]!);
      effects.push({ kind: "cancel", jobIds, by: BY_PURGE, ifParked: true });
    }
    const jobs = releasesOf(flow, { repeats }).filter(({ node }) => !orphans.includes(node));
    for (const { node } of jobs) nodes.set(node, NODE.releasing);
    if (jobs.length > 0) {
      effects.push({
        kind: "release",
        jobs,
        place: placeInFlow(flow.placeMs ?? nowMs, flow.nodes.length),
      });
    }
  } else if (repeats) {
    const jobIds = flow.spec.jobIds!.filter((_, node) => !isSettled(nodes.at(node)));
    effects.push({ kind: "cancel", jobIds, ...(flow.by !== undefined && { by: flow.by }) });
  }
  const isAsking = !flow.isMade || nodes.has(NODE.releasing) || orphans.length > 0 ||
    isCancelling && !nodes.allSettled;
  const state = isAsking || nodes.has(NODE.open)
    ? isCancelling ? "cancelling" : "running"
    : flow.state === "cancelled" && nodes.allSettled
    ? flow.state
    : outcomeOf({ ...flow, nodes: nodes.text });
  const wakeAtMs = isAsking
    ? Math.min(nowMs + REPEAT_MS, repeats ? Infinity : flow.wakeAtMs ?? Infinity)
    : null;
  const endedAtMs = hasEnded(state) ? flow.endedAtMs ?? nowMs : null;
  const next = {
    ...flow,
    nodes: nodes.text,
    state,
    wakeAtMs,
    endedAtMs,
    ...(flow.orphans && { orphans }),
  };
  return { state: next, reply: { kind: "done" }, effects };
}

/** In the order of the request (upfront.F2). */
function releasesOf(
  flow: FlowState,
  { repeats }: { readonly repeats: boolean },
): Release[] {
  const { nodes, spec } = flow;
  return spec.nodes.flatMap(({ edges }, node) => {
    const isRepeated = repeats && nodes[node] === NODE.releasing;
    if (nodes[node] !== NODE.waiting && !isRepeated) return [];
    const isFree = !edges.some((edge) => holdsBack(flow, edge));
    const isEarly = startsEarly(flow, node);
    if (!isFree && !isEarly && !isRepeated) return [];
    const priorities = edges.map(({ parent }) => flow.priorities?.[parent])
      .filter((one) => one !== undefined);
    const passed = priorities.length > 0 && { priorities };
    return { node, jobId: spec.jobIds![node]!, ...(isEarly && { isEarly }), ...passed };
  });
}

function startsEarly({ graph, nodes }: FlowState, node: number): boolean {
  return graph.edgesOf(node).some(({ parent, isEarly }) =>
    isEarly && nodes[parent] === NODE.failed
  );
}

function withTaken(flow: FlowState, taken: readonly number[]): FlowState {
  const nodes = new Statuses(flow.nodes, flow.graph);
  for (const node of taken) nodes.set(node, NODE.failed);
  return taken.length === 0 ? flow : { ...flow, taken, nodes: nodes.text };
}

/** The jobs have them now. */
function withoutPayloads(flow: FlowState): FlowState {
  const { spec, createdAtMs } = flow;
  const nodes = spec.nodes.map((node) => {
    const text = encodeBody(
      { ...decodeBody(node.job.text, createdAtMs), payload: "null" },
      createdAtMs,
    );
    return { ...node, job: { ...node.job, text } };
  });
  return { ...flow, spec: { ...spec, nodes } };
}
