/**
 * What submissions need of the node.
 * @module
 */
import type { QuotaAccount } from "../../../actors/job/quota/quota_counter.ts";
import type { IsForWorkers } from "../../../actors/job/worker_lanes.ts";
import type { Reserved } from "../../../actors/order/standing_driver.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { WritableJobFeed } from "../../events/buffered_feed.ts";
import type { VersionGate } from "../../versions/version_gate.ts";
import type { QueueSettingsCache } from "../queue_settings_cache.ts";
import type { Receipts } from "./receipts.ts";

/** What submissions need of the node. */
export interface SubmissionDeps {
  readonly system: Pick<
    ActorSystem,
    | "append"
    | "beginReads"
    | "create"
    | "createAll"
    | "find"
    | "mayRefuseActors"
    | "read"
    | "readAll"
    | "ref"
    | "shardOf"
    | "sweep"
    | "tallies"
  >;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  /** `mayRepeat`: an earlier try of the submission got the same id. */
  readonly ids: { next(nowMs: number): ActorId; readonly mayRepeat?: boolean };
  readonly feed: WritableJobFeed;
  readonly queues: QueueSettingsCache;
  /** Absent: there is room for whatever comes. */
  readonly quotas?: QuotaAccount | undefined;
  /** Absent: receipts stay for their full time. */
  readonly receipts?: Pick<Receipts, "mayBePurged" | "purged"> | undefined;
  /** Absent: no repetitions come this way. */
  readonly versions?: Pick<VersionGate, "allows"> | undefined;
  /** The submissions were accepted earlier, and waited in relays. A full store still takes them. */
  readonly areAccepted?: true;
  /** The place in its ordered key that a relay has reserved for this one submission. */
  readonly reserved?: Reserved | undefined;
  /** Tells whether remote workers run such a job: it enters their lane at once. */
  readonly isForWorkers: IsForWorkers;
  /** Returns the `incarnation` of new jobs whose ids may have been used before. */
  readonly newIncarnation: () => string;
}
