/**
 * FlowService: what the gateway's routes ask of the node about flows, in the terms of the API.
 *
 * Not here: HTTP (flow_routes.ts), how it is done over the actor system (flow_service.ts).
 * @module
 */
import type { FlowPlan } from "../../actors/flow/spec.ts";
import type { FlowState, FlowStateName, NodeStatus } from "../../actors/flow/state.ts";
import type { NamedTexts } from "../../actors/job/spec.ts";
import type { Unanswered } from "../../runtime/actor/unanswered.ts";
import type { RequestedBy, Within } from "../jobs/requests.ts";
import type { Naming } from "../jobs/service.ts";

/** A flow, as committed. */
export interface FlowRecord {
  readonly id: string;
  readonly version: number;
  readonly flow: FlowState;
}

/** What became of a submission. */
export type FlowCreation =
  | {
    readonly kind: "accepted" | "replayed";
    readonly record: FlowRecord;
    readonly warnings?: readonly string[];
  }
  /** `id`: of the flow that has the key; absent: the caller may not see it. */
  | { readonly kind: "key-reused"; readonly id?: string }
  /** Nothing was made, because it may have run already (`mayBeDeleted`). */
  | { readonly kind: "untraceable"; readonly id: string }
  /** There is a flow of that id, or jobs of an earlier one; `why` is for people. */
  | { readonly kind: "taken"; readonly id: string; readonly why: string };

/** What became of a request to one flow. */
export type FlowOutcome =
  | { readonly kind: "done"; readonly record: FlowRecord }
  /** Begun: open jobs are being stopped. */
  | { readonly kind: "stopping"; readonly record: FlowRecord }
  | { readonly kind: "refused"; readonly state: FlowStateName; readonly why: string }
  | Unanswered;

/** A page of a list. */
export interface FlowPage {
  readonly records: readonly FlowRecord[];
  readonly cursor: string | null;
}

export interface ParentsQuery {
  readonly jobId: string;
  readonly offset: number;
}

/** A job that another one of an upfront flow depends on. */
export interface FlowParent {
  readonly key: string;
  readonly jobId: string;
  readonly status: NodeStatus;
  readonly isDeleted: boolean;
  /** As in the flow's request. */
  readonly metadata: NamedTexts | null;
  /** Its result or error, as JSON text. */
  readonly detail: string;
}

export interface ParentsPage {
  readonly parents: readonly FlowParent[];
  readonly next: number | null;
}

/** The node's flows. Methods that reach the store reject with `Fault`. */
export interface FlowService {
  create(plan: FlowPlan, naming: Naming): Promise<FlowCreation>;
  get(id: string): Promise<FlowRecord | undefined>;
  /** The keys of the jobs that the flow counts as completed, and that have failed in a rerun since. */
  failedSince(record: FlowRecord): Promise<string[]>;
  /** Undefined: there is no such upfront flow, or it lacks that job. */
  parents(id: string, query: ParentsQuery): Promise<ParentsPage | undefined>;
  /** The newest first. */
  list(
    query: Within & {
      readonly state?: FlowStateName;
      readonly limit: number;
      readonly cursor?: string;
    },
  ): Promise<FlowPage>;
  /** Removes one dependency of an upfront flow. */
  detach(
    id: string,
    edge: { readonly jobId: string; readonly parentId: string },
  ): Promise<FlowOutcome>;
  /** Its jobs are told who asked, if anybody is known. */
  cancel(id: string, asked?: Pick<RequestedBy, "by">): Promise<FlowOutcome>;
  retry(id: string, asked?: Pick<RequestedBy, "by">): Promise<FlowOutcome>;
  /** Cancels one job that still waits for its parents. */
  revoke(id: string, key: string): Promise<FlowOutcome>;
}
