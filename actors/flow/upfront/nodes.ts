/**
 * Nodes: what an upfront flow knows of each of its jobs. This file gives names to the stored characters and tuples.
 *
 *     waiting ──its dependencies are met──▶ releasing ──▶ open ──▶ completed, failed, cancelled
 *
 * A retry takes an ended node back to `open`, or to `waiting` if its job was never released or waits again.
 * @module
 */
import { NEVER_MS } from "../../job/waits/state.ts";
import type { EdgePolicy } from "../spec.ts";
import type { FlowState, NodeStatus, StoredTrack } from "../state.ts";

/** The statuses of an upfront flow's nodes. */
export const NODE = {
  /** Its job waits for its parents. */
  waiting: "w",
  /** The flow has decided to release its job, which has yet to confirm that. */
  releasing: "r",
  /** Its job is released, and has not ended. */
  open: "o",
  completed: "c",
  failed: "f",
  cancelled: "x",
} as const satisfies Record<string, NodeStatus>;

/** The latest report of a node's job. */
export interface Track {
  /** The job's version at that report. */
  readonly version: number;
  /** The line with its result or error (outcomes.ts), or {@link NO_LINE}. */
  readonly line: number;
  /** When the job is deleted, or {@link PURGED_MS}. Undefined: its deletion doesn't matter to the flow. */
  readonly keptToMs?: number | undefined;
}

export const NO_LINE = 0;
/** The `keptToMs` of a job that is purged, or has a retention of 0. */
export const PURGED_MS = 0;

/** What decides whether a dependency on a job is met. */
export interface ParentState {
  readonly status: NodeStatus;
  readonly isPurged: boolean;
}

/** Undefined: the node's job has not reported yet. */
export function trackOf({ tracks }: Pick<FlowState, "tracks">, node: number): Track | undefined {
  const stored = tracks?.[node];
  return stored && decodeTrack(stored);
}

export function decodeTrack([version, line, keptToMs]: StoredTrack): Track {
  return { version, line, keptToMs };
}

export function encodeTrack({ version, line, keptToMs }: Track): StoredTrack {
  return keptToMs === undefined ? [version, line] : [version, line, keptToMs];
}

export function keptToMs(flow: FlowState, node: number): number {
  return trackOf(flow, node)?.keptToMs ?? NEVER_MS;
}

export function parentStateOf(flow: FlowState, node: number): ParentState {
  return { status: flow.nodes[node] as NodeStatus, isPurged: keptToMs(flow, node) === PURGED_MS };
}

/** Tells whether a dependency with this policy lets its job run (upfront.F2). */
export function isMet(policy: EdgePolicy, { status, isPurged }: ParentState): boolean {
  if (status === NODE.completed) return true;
  const hasEnded = status === NODE.failed || status === NODE.cancelled;
  return hasEnded && (policy === "ignore" || isPurged);
}

/** Tells whether the flow keeps the node's result or error. It does so only for the node's dependents. */
export function keepsOutcome({ graph, erasure }: FlowState, node: number): boolean {
  const isErased = (one: number) => erasure?.nodes.includes(one) ?? false;
  return !isErased(node) && graph.childrenOf(node).some(({ child }) => !isErased(child));
}
