/**
 * Feature: the description of some kinds of actors that belong together. Nodes, test nodes and the simulator are built
 * from the list in features.ts, and so are `orrery doctor`, `orrery copy-store` and the checks of job ids.
 * @module
 */
import type { StoredKinds } from "../runtime/unreadable.ts";
import type { ReportEvents } from "./alert/event.ts";
import type { FlowDriverOptions } from "./flow/flow_driver.ts";
import type { ActorHost } from "./host_driver.ts";
import type { BeginTrace } from "./job/job_trace.ts";
import type { FanOutQuotas, QuotaAccount } from "./job/quota/quota_counter.ts";
import type { JobTemplate } from "./job/spec.ts";
import type { ChildNewsOptions } from "./job/waits/outbox_driver.ts";
import type { IsForWorkers } from "./job/worker_lanes.ts";
import type { OverlapTerms } from "./job/schedule_overlap.ts";
import type { NodeSettings } from "./node_settings.ts";

export interface Feature<Parts = unknown> {
  /** Its kinds of records: how each is read, what happens to one that can't be, and its journals. */
  readonly kinds: StoredKinds;
  /** The forms of its ids that a user's job could otherwise take. */
  readonly reservedIds?: readonly ReservedIds[];
  /**
   * Adds its actors to a node, and returns what others need of it. The `service` of that result becomes a service of
   * the gateway, under the feature's name. Absent: it needs parts of the node above `actors/`, which add it.
   */
  readonly install?: (node: FeatureNode) => Parts;
}

/** One form of ids. It must contain `@` or `~`. */
export interface ReservedIds {
  readonly has: (id: string) => boolean;
  /** For a user whose id has the form, such as "must not end in @flow". */
  readonly rule: string;
  /** Jobs that the feature makes have such ids. Absent: no job has one. */
  readonly ofJobs?: true;
}

/** What actors need of the job service, which alone can retry jobs as a user does. */
export interface Repairs {
  /** Finishes a stored follow-up (job.FU1). */
  readonly followUp: ChildNewsOptions["followUp"];
  /** What a flow asks before it retries one of its jobs. */
  readonly repairForFlow: FlowDriverOptions["repair"];
}

/** What features get of their node. */
export interface FeatureNode extends OverlapTerms {
  readonly host: ActorHost;
  readonly settings: NodeSettings;
  readonly quotas: QuotaAccount & FanOutQuotas;
  /** Turns events into alerts. */
  readonly report: ReportEvents;
  /** Undefined: tracing is off. */
  readonly beginTrace: BeginTrace | undefined;
  /** Tells whether new jobs of a queue take a place in the order of their key. */
  readonly isOrdered: (queue: string) => boolean;
  readonly isForWorkers: IsForWorkers;
  /** Gives the job of a schedule the options that its handler declares now. */
  readonly currentJobOf: (job: JobTemplate) => JobTemplate;
  /** The job service is built on the features, so ask only once the node has started. */
  readonly repairs: () => Repairs;
  /** The parts of another feature, which is installed first if it isn't yet. */
  partsOf<Parts>(feature: { readonly install: (node: FeatureNode) => Parts }): Parts;
}

/** Ids that end in `suffix`. */
export function idsEndingIn(suffix: string): ReservedIds {
  return { has: (id) => id.endsWith(suffix), rule: `must not end in ${suffix}` };
}

/** Ids that begin with `prefix`. */
export function idsBeginningWith(prefix: string): ReservedIds {
  return { has: (id) => id.startsWith(prefix), rule: `must not begin with ${prefix}` };
}
