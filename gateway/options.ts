/**
 * What a gateway is made of.
 * @module
 */
import type { Allows } from "../services/versions/version_gate.ts";
import type { QueueState } from "../actors/queue/state.ts";
import type { CalendarService } from "../actors/calendar/service.ts";
import type { FeatureServices } from "../actors/features.ts";
import type { JobTrace } from "../actors/job/job_trace.ts";
import type { JobSpec, RetryPolicy } from "../actors/job/spec.ts";
import type { KeyRules } from "../actors/job/submitting/inherited_keys.ts";
import type { ReplayWarnings } from "../services/jobs/replay_warnings.ts";
import type { Clock } from "../runtime/clock.ts";
import { MemoryBudget } from "../runtime/memory/budget.ts";
import type { AlertService } from "../services/alerts/alert_service.ts";
import type { ConnectionStatus } from "../services/brokers/status.ts";
import type { DeclaredRetry } from "../services/declarations/declarations.ts";
import type { Deadlocks } from "../services/deadlocks/deadlocks_driver.ts";
import type { FlowService } from "../services/flows/service.ts";
import type { BacklogService } from "../services/backlogs/backlog_service.ts";
import type { HistoryService } from "../services/history/history_service.ts";
import type { JobService, NodeService } from "../services/jobs/service.ts";
import type { KeyService } from "../services/keys/key_service.ts";
import type { RequestService } from "../services/requests/request_receipts.ts";
import type { RecordService } from "../services/records/record_service.ts";
import type { TenantService } from "../services/tenants/tenant_service.ts";
import type { TimedPauses } from "../services/pauses/timed_pauses_driver.ts";
import type { ReplayService } from "../services/replays/replay_service.ts";
import type { ScheduleService } from "../services/schedules/service.ts";
import type { WebhookService } from "../services/webhooks/webhook_service.ts";
import type { WorkerService } from "../services/workers/worker_service.ts";
import type { Audit } from "./audit/audit.ts";
import type { Security } from "./auth/guard.ts";
import type { MountOptions } from "./http/mount.ts";
import type { OptionsOf, QueueOf } from "./jobs/job_request.ts";
import type { GatewayLimits } from "./limits.ts";
import type { GatewayLog } from "./log.ts";
import type { WebhookRules } from "./webhooks/webhook_request.ts";
import type { NodeSettings } from "../actors/node_settings.ts";

/** What a gateway is made with beside its services. */
export interface GatewayOptions {
  /** Those that differ from `GATEWAY_LIMITS`. */
  readonly limits: Partial<GatewayLimits>;
  readonly log: GatewayLog;
  readonly clock: Clock;
  /** What all nodes of this store share (node/store_fingerprint.ts); undefined: it isn't known. */
  readonly storeFingerprint?: () => string | undefined;
  /** The node's memory budget. */
  readonly memory: MemoryBudget;
  /** For jobs that say nothing about it. */
  readonly retention: JobSpec["retention"];
  /** The retry rules that the handler of this name brings, for jobs that bring none of their own. */
  readonly retryOf: (name: string) => RetryPolicy | undefined;
  /** The queue that the handler of this name declares. */
  readonly queueOf: QueueOf;
  /** The other options that it declares for its jobs. */
  readonly optionsOf: OptionsOf;
  readonly allows: Allows;
  readonly keyRules: KeyRules;
  readonly settings: NodeSettings;
  /** The settings that a queue has without stored ones. */
  readonly configuredQueue: (name: string) => QueueState;
  /** Unlike `retryOf`, it knows the handlers of other nodes and of workers. */
  readonly declaredRetry: DeclaredRetry;
  /** What webhooks may do. */
  readonly webhooks: WebhookRules;
  /** False: health is all that is answered. For a node without the role `gateway`. */
  readonly api?: boolean;
  /** False: the API alone, without the pages for people. */
  readonly pages?: boolean;
  /** Shown in the documentation. */
  readonly version?: string;
  /** Where traces are looked at, with `{traceId}` in it; null: nowhere. */
  readonly traceUrl?: string | null;
  /** Where people find it, as in `https://example.com/orrery`; null: where they find the node. */
  readonly publicUrl?: string | null;
  /** Host names (without port) that requests may be addressed to; undefined: any. */
  readonly hosts?: readonly string[];
  /** Hosts, as in an `Origin`, whose pages are the gateway's own; absent: the one that a request is addressed to. */
  readonly names?: readonly string[];
  /** How callers prove who they are; undefined: nobody is asked. */
  readonly security?: Security;
  /** Where it is written down who changed what; undefined: nowhere. */
  readonly audit?: Audit;
  /** Told which route answers a request, within it; absent: nobody wants to know. */
  readonly routed?: MountOptions["routed"];
  /** Where the request that is being answered stands in a trace; absent: nowhere. */
  readonly traceOf?: () => JobTrace | undefined;
}

/** The services that a gateway stands before. */
export interface GatewayServices extends FeatureServices {
  readonly jobs: JobService;
  readonly node: NodeService;
  readonly schedules: ScheduleService;
  /** Named here too, because programs that embed a node rely on its type. */
  readonly calendars: CalendarService;
  readonly flows: FlowService;
  readonly history: HistoryService;
  readonly backlogs: BacklogService;
  readonly alerts: AlertService;
  readonly webhooks: WebhookService;
  readonly keys: KeyService;
  readonly workers: WorkerService;
  readonly timedPauses: TimedPauses;
  readonly tenants: TenantService;
  readonly replays: ReplayService;
  readonly records: RecordService;
  readonly requests: RequestService;
  readonly deadlocks: Pick<Deadlocks, "check">;
  readonly replayWarnings: ReplayWarnings["list"];
  /** Absent: the node has no connections to brokers. */
  readonly connections?: (() => readonly ConnectionStatus[]) | undefined;
}
