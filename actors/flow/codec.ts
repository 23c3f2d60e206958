/**
 * Codec: converts a flow between its request, its actor's state and its stored form.
 *
 * Intuition: a flow that is read because one of its jobs has ended needs its shape, not its jobs. So the body is
 * `[<length>,<shape>,<job>,<job>…]`: the shape is parsed, the jobs are cut out when they are created.
 *
 * Invariant: flow.C4. `decodeFlow` of what `draftOfFlow` and `encodeFlow` wrote is the state they were given, and
 * a body is valid JSON.
 * @module
 */
import type { Stored } from "../../runtime/actor/behaviour.ts";
import type { Draft, Indexing, Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { label, queueOfTally, tallyOf } from "../job/codec.ts";
import type { JobSpec } from "../job/spec.ts";
import { decodeBody, encodeBody } from "../job/stored/body.ts";
import { Graph } from "./graph.ts";
import { flowActorId } from "./ids.ts";
import {
  EDGE_POLICIES,
  type FlowEdge,
  type FlowFire,
  type FlowJob,
  type FlowJobPlan,
  type FlowNode,
  type FlowPlan,
  type FlowSpec,
} from "./spec.ts";
import { type FlowState, type FlowStateName, hasEnded } from "./state.ts";
import { decodeTrack, NODE } from "./upfront/nodes.ts";
import { sizeMarkOf } from "./upfront/storage.ts";

/** `Snapshot.kind` of a flow. */
export const FLOW_KIND = "flow";
/** The lane in which due flows wait to be woken. */
const FLOW_LANE = "flow/due";
/** The label of every flow that has not ended. */
export const LABEL_UNDER_WAY = "ended=no";

/** What a flow's head holds. */
type Head = Omit<FlowState, "spec" | "graph" | "createdAtMs">;
/** A job's length in the body, 1 when its time is relative, and 1 when its payload was dropped. */
type Cut = readonly [number, 0 | 1, 1?];
/**
 * n nodes: key, cut, edges (parent × 3 + policy) · f policy · c callback · k retention · i fingerprint ·
 * s the schedule's fire, which 0.2.0 ignores · u the jobs of an upfront flow, whose early edges have their bits inverted
 */
interface Shape {
  readonly n: readonly (readonly [string, Cut, readonly number[]])[];
  readonly f: number;
  readonly c: Cut | null;
  readonly k: readonly [number, number];
  readonly i: string | null;
  readonly s?: FlowFire;
  readonly u?: FlowSpec["jobIds"];
}

/** The label of flows in one state. */
export function flowStateLabel(state: FlowStateName): string {
  return `state=${state}`;
}

/** The draft of a flow at `nowMs`: it is woken at once, or when its fire is due, and creates its first jobs. */
export function draftOfFlow(
  plan: FlowPlan,
  { id, nowMs }: { readonly id: string; readonly nowMs: number },
): Omit<Draft, "shard"> {
  const spec = specOf(plan, nowMs);
  const flow: Omit<FlowState, "graph"> = {
    spec,
    createdAtMs: nowMs,
    state: "running",
    nodes: "w".repeat(spec.nodes.length),
    run: 1,
    wakeAtMs: Math.max(nowMs, plan.fire?.dueAtMs ?? nowMs),
    quiet: 0,
    endedAtMs: null,
  };
  return {
    id: flowActorId(id),
    kind: FLOW_KIND,
    createdAtMs: nowMs,
    body: encodeFlowBody(spec),
    ...encodeFlow(flow),
  };
}

/** The spec of the flow's job, for a job created at `nowMs`. */
export function readFlowJob(
  { text, relative }: FlowJob,
  { createdAtMs, nowMs }: { readonly createdAtMs: number; readonly nowMs: number },
): JobSpec {
  return decodeBody(text, relative ? nowMs : createdAtMs);
}

/** How long after its parents' end the flow's job is due, ms. */
export function delayOf(job: FlowJob, { createdAtMs }: Pick<FlowState, "createdAtMs">): number {
  return job.relative
    ? readFlowJob(job, { createdAtMs, nowMs: createdAtMs }).runAtMs - createdAtMs
    : 0;
}

/** The flow's first job, which has its schedule's id and stands for it in lists and alerts. */
export function firstJobOf(
  { spec, createdAtMs }: Pick<FlowState, "spec" | "createdAtMs">,
): JobSpec {
  const [first] = spec.nodes as [FlowNode, ...FlowNode[]];
  return readFlowJob(first.job, { createdAtMs, nowMs: createdAtMs });
}

/** Reads a flow's snapshot; throws a `corrupt` fault. */
export function decodeFlow(snapshot: Snapshot): FlowState {
  return decoded(snapshot.id, "a flow", () => {
    const spec = decodeFlowBody(snapshot.body);
    const head = JSON.parse(snapshot.head) as Head;
    withFields(head, { state: "string", nodes: "string", run: "number", endedAtMs: "number?" });
    if (head.nodes.length !== spec.nodes.length) throw new Error("a status for each node");
    return { spec, graph: new Graph(spec.nodes), createdAtMs: snapshot.createdAtMs, ...head };
  });
}

/** Writes the part of a flow that changes with every step. */
export function encodeFlow(flow: Omit<FlowState, "graph">): Stored {
  const { state, nodes, run, wakeAtMs, quiet, endedAtMs, taken, by, late, lastJoin } = flow;
  const head: Head = {
    state,
    nodes,
    run,
    wakeAtMs,
    quiet,
    endedAtMs,
    ...(flow.resumes && { resumes: flow.resumes }),
    ...(flow.retryTimes && { retryTimes: flow.retryTimes }),
    ...(taken && { taken }),
    ...(flow.expired && { expired: flow.expired }),
    ...(by !== undefined && { by }),
    ...(late && { late }),
    ...(flow.hasLarge && { hasLarge: true }),
    ...(lastJoin !== undefined && { lastJoin }),
    ...(flow.placeMs !== undefined && { placeMs: flow.placeMs }),
    ...(flow.priorities && { priorities: flow.priorities }),
    ...(flow.isMade && { isMade: true }),
    ...(flow.tracks && { tracks: flow.tracks }),
    ...(flow.orphans?.length && { orphans: flow.orphans }),
    ...(flow.lastLine && { lastLine: flow.lastLine }),
    ...(flow.outcomeBytes && { outcomeBytes: flow.outcomeBytes }),
    ...(flow.erasure && { erasure: flow.erasure }),
  };
  return { head: JSON.stringify(head), index: indexingOf(flow) };
}

/** Writes a flow's spec. */
export function encodeFlowBody(spec: FlowSpec): string {
  const jobs = spec.nodes.map(({ job }) => job);
  if (spec.callback) jobs.push(spec.callback);
  const shape: Shape = {
    n: spec.nodes.map(({ key, job, edges }) => [key, cutOf(job), edges.map(edgeNumber)]),
    f: EDGE_POLICIES.indexOf(spec.onFailure),
    c: spec.callback && cutOf(spec.callback),
    k: [spec.retention.completedMs, spec.retention.failedMs],
    i: spec.fingerprint,
    ...(spec.fire && { s: spec.fire }),
    u: spec.jobIds,
  };
  const text = JSON.stringify(shape);
  return `[${[text.length, text, ...jobs.map(({ text }) => text)].join(",")}]`;
}

function decodeFlowBody(body: string): FlowSpec {
  const comma = body.indexOf(",");
  let at = comma + 1;
  const cut = (chars: number): string => {
    const text = body.slice(at, at += chars);
    at++;
    return text;
  };
  const shape = JSON.parse(cut(Number(body.slice(1, comma)))) as Shape;
  const jobOf = ([chars, relative, forgotten]: Cut): FlowJob => ({
    text: cut(chars),
    relative: !!relative,
    ...(forgotten === 1 && { forgotten: true }),
  });
  const nodes = shape.n.map(([key, job, edges]) => ({
    key,
    job: jobOf(job),
    edges: edges.map(edgeOf),
  }));
  const [completedMs, failedMs] = shape.k;
  return {
    nodes,
    onFailure: policyOf(shape.f),
    callback: shape.c && jobOf(shape.c),
    retention: { completedMs, failedMs },
    fingerprint: shape.i,
    ...(shape.s && { fire: shape.s }),
    ...(shape.u && { jobIds: shape.u }),
  };
}

function specOf(plan: FlowPlan, nowMs: number): FlowSpec {
  const { nodes, onFailure, callback, retention, fingerprint, traceId, parentSpanId } = plan;
  const origin = {
    traceId,
    ...(parentSpanId !== undefined && { parentSpanId }),
    ...(plan.scheduleId !== undefined && { scheduleId: plan.scheduleId }),
  };
  const keep = ({ job, runAtMs, delayMs, isExisting }: FlowJobPlan): FlowJob => {
    const spec = {
      ...job,
      ...origin,
      fingerprint: null,
      runAtMs: runAtMs ?? nowMs + delayMs,
    };
    return {
      text: encodeBody(spec, nowMs),
      relative: runAtMs === null,
      ...(isExisting && { forgotten: true }),
    };
  };
  return {
    nodes: nodes.map((node) => ({ key: node.key, edges: node.edges, job: keep(node) })),
    callback: callback && keep(callback),
    onFailure,
    retention,
    fingerprint,
    ...(plan.fire && { fire: plan.fire }),
    ...(plan.jobIds && { jobIds: plan.jobIds }),
  };
}

function cutOf({ text, relative, forgotten }: FlowJob): Cut {
  const cut = [text.length, relative ? 1 : 0] as const;
  return forgotten ? [...cut, 1] : cut;
}

function edgeNumber({ parent, policy, isEarly }: FlowEdge): number {
  const number = parent * EDGE_POLICIES.length + EDGE_POLICIES.indexOf(policy);
  return isEarly ? ~number : number;
}

function edgeOf(number: number): FlowEdge {
  if (number < 0) return { ...edgeOf(~number), isEarly: true };
  const parent = Math.floor(number / EDGE_POLICIES.length);
  return { parent, policy: policyOf(number % EDGE_POLICIES.length) };
}

function policyOf(number: number) {
  const policy = EDGE_POLICIES[number];
  if (policy === undefined) throw new Error("a policy's number");
  return policy;
}

/** A flow is indexed by the queue of its first job: a caller who may see all jobs may see that one. */
function indexingOf(
  flow: Omit<FlowState, "graph">,
): Indexing {
  const { state, wakeAtMs } = flow;
  const { queue } = firstJobOf(flow);
  const labels = [flowStateLabel(state), label.queue(queue)];
  if (!hasEnded(state)) labels.push(LABEL_UNDER_WAY);
  return {
    wakeAtMs,
    lane: FLOW_LANE,
    rank: 0,
    expireAtMs: expireAtMs(flow),
    labels,
    tally: tallyOf(queue, state) + sizeMarkOf(flow),
  };
}

function expireAtMs(
  { state, spec, nodes, tracks = {}, wakeAtMs, endedAtMs }: Omit<FlowState, "graph">,
): number | null {
  // A failed flow still wakes up for its deadline, and an upfront one may have jobs that wait (upfront.F4).
  if (endedAtMs === null || wakeAtMs !== null || spec.jobIds && nodes.includes(NODE.waiting)) {
    return null;
  }
  const { completedMs, failedMs } = spec.retention;
  const ofJobs = Object.values(tracks).map((track) => decodeTrack(track).keptToMs ?? 0);
  return Math.max(endedAtMs + (state === "completed" ? completedMs : failedMs), ...ofJobs);
}

/** Tells whether a flow's tally lacks its queue, as in earlier versions. */
export function isWithoutQueue(tally: string): boolean {
  return queueOfTally(tally) === undefined;
}
