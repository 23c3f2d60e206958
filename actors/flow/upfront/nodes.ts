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
  /** When the job is deleted, or {@link WAIVED_MS}. Undefined: its deletion doesn't matter to the flow. */
  readonly keptToMs?: number | undefined;
}

export const NO_LINE = 0;
/** The `keptToMs` in the report of a job that is purged, or has a retention of 0. */
export const PURGED_MS = 0;
/** What its track has instead: a time that has passed. */
export const DELETED_MS = 1;
/** In a track: nothing waits for the job. It was missing when the flow began, or 0.10.0 has stored its purge. */
const WAIVED_MS = 0;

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

/** Tells whether a dependency with this policy, on a job with this status, lets its job run (upfront.F2). */
export function isMet(policy: EdgePolicy, status: NodeStatus): boolean {
  if (status === NODE.completed) return true;
  return policy === "ignore" && (status === NODE.failed || status === NODE.cancelled);
}

/** Tells whether a dependency still holds its job back, as far as the flow knows. */
export function holdsBack(
  flow: FlowState,
  { parent, policy }: { readonly parent: number; readonly policy: EdgePolicy },
): boolean {
  return !isMet(policy, flow.nodes[parent] as NodeStatus) && keptToMs(flow, parent) !== WAIVED_MS;
}

/** Tells whether the flow keeps the node's result or error. It does so only for the node's dependents. */
export function keepsOutcome({ graph, erasure }: FlowState, node: number): boolean {
  const isErased = (one: number) => erasure?.nodes.includes(one) ?? false;
  return !isErased(node) && graph.childrenOf(node).some(({ child }) => !isErased(child));
}
