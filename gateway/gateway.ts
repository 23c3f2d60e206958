/**
 * Gateway: the HTTP API of a node: every route on one Hono app, and what holds for all of them.
 *
 * Intuition: a request passes the policy (bounds, stop, host name, other sites), is found by Hono, passes the guard
 * (who asks, and whether he may), and is answered by its route with a response or a problem. What a route throws
 * is a fault of the store or a bug; both become problems, so that nothing ever escapes.
 *
 * Invariants:
 *   gateway.G1. Every answer to a request that reaches {@link Gateway.fetch} is made by it; it never rejects.
 *   gateway.G2. Every refusal is `application/problem+json`.
 *   gateway.G3. After `refuseWork`, requests that could change something are refused with 503, except reports and heartbeats of workers.
 *   gateway.G4. A failure that nobody expected is logged once, and tells clients nothing of our inside.
 *
 * Not here: sockets (serve.ts), what happens between the policy and a route (http/mount.ts).
 * @module
 */
import type { JobSpec, RetryPolicy } from "../actors/job/spec.ts";
import type { JobTrace } from "../actors/trace/job_trace.ts";
import type { Hono } from "../deps.ts";
import type { Clock } from "../runtime/clock.ts";
import { MemoryBudget } from "../runtime/memory/budget.ts";
import { apiRoutes } from "./api.ts";
import type { ConnectionStatus } from "../services/brokers/status.ts";
import type { CalendarService } from "../services/calendars/service.ts";
import type { Audit } from "./audit/audit.ts";
import { Guard, type Security } from "./auth/guard.ts";
import type { RecordService } from "../services/records/record_service.ts";
import type { KeyService } from "../services/keys/key_service.ts";
import { EventStreams } from "./events/event_streams.ts";
import { BodyReader } from "./http/body.ts";
import { Deadlines } from "./http/deadlines.ts";
import { createRequestPolicy, Lifecycle, type RequestPolicy } from "./http/lifecycle.ts";
import type { Connection } from "./http/connection.ts";
import type { RequestEnv } from "./http/middleware.ts";
import { mount, type MountOptions } from "./http/mount.ts";
import { failureProblem, type Unexpected } from "./http/refusals.ts";
import { problemResponse } from "./http/problem.ts";
import type { QueueOf } from "./jobs/job_request.ts";
import { GATEWAY_LIMITS, type GatewayLimits } from "./limits.ts";
import { healthRoutes } from "./routes/operations.ts";
import type { AlertService } from "../services/alerts/alert_service.ts";
import type { DeclaredRetry } from "../services/declarations/declarations.ts";
import type { FlowService } from "../services/flows/service.ts";
import type { HistoryService } from "../services/history/history_service.ts";
import type { ScheduleService } from "../services/schedules/service.ts";
import type { JobService, NodeService } from "../services/jobs/service.ts";
import type { WebhookService } from "../services/webhooks/webhook_service.ts";
import type { WorkerService } from "../services/workers/worker_service.ts";
import type { WebhookRules } from "./webhooks/webhook_request.ts";

/** Tells the operator something; `fields` are JSON. */
export type GatewayLog = (
  level: "info" | "warn" | "error",
  message: string,
  fields: Readonly<Record<string, unknown>>,
) => void;

/** What a gateway is made with beside its services; all but the clock has a default. */
export interface GatewayOptions {
  readonly limits?: Partial<GatewayLimits>;
  readonly log?: GatewayLog;
  readonly clock: Clock;
  /** The node's memory budget; absent: one of its own, of the usual size. */
  readonly memory?: MemoryBudget;
  /** For jobs that say nothing about it. */
  readonly retention?: JobSpec["retention"];
  /** The retry rules that the handler of this name brings, for jobs that bring none of their own. */
  readonly retryOf?: (name: string) => RetryPolicy | undefined;
  /** The queue that the handler of this name declares. */
  readonly queueOf?: QueueOf;
  /** For warnings: unlike `retryOf`, it knows the handlers of other nodes and of workers. */
  readonly declaredRetry?: DeclaredRetry;
  /** What webhooks may do; absent: https alone, and no files of secrets. */
  readonly webhooks?: WebhookRules;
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
export interface GatewayServices {
  readonly jobs: JobService;
  readonly node: NodeService;
  readonly schedules: ScheduleService;
  readonly calendars: CalendarService;
  readonly flows: FlowService;
  readonly history: HistoryService;
  readonly alerts: AlertService;
  readonly webhooks: WebhookService;
  readonly keys: KeyService;
  /** Absent: remote workers are refused. */
  readonly workers?: WorkerService;
  /** Absent: unreadable records can't be deleted. */
  readonly records?: RecordService;
  /** Absent: the node has no connections to brokers. */
  readonly connections?: (() => readonly ConnectionStatus[]) | undefined;
}

/** A gateway, not yet listening. */
export interface Gateway {
  /** Answers a request (gateway.G1). `connection`: what it came over, for the audit log. */
  fetch(request: Request, connection?: Connection): Response | Promise<Response>;
  /** Refuses requests that could change something (gateway.G3). Idempotent. */
  refuseWork(): void;
  /** Refuses work, ends streams with `bye`, lets go of timers; resolves when nothing is under way. Idempotent. */
  stop(): Promise<void>;
  /** Requests under way. */
  readonly underWay: number;
}

/** Makes a gateway. */
export function createGateway(services: GatewayServices, options: GatewayOptions): Gateway {
  const limits: GatewayLimits = { ...GATEWAY_LIMITS, ...options.limits };
  const { clock } = options;
  const log: GatewayLog = options.log ?? (() => {});
  const lifecycle = new Lifecycle();
  const streams = new EventStreams(clock, limits);
  const bodyDeadlines = new Deadlines(clock, limits.requestBodyMs);
  const idle = new Deadlines(clock, limits.streamIdleMs);
  const unexpected = (error: unknown, where: string): void =>
    log("error", "a request failed unexpectedly", { event: "request.failed", where, error });

  const { security, audit, routed } = options;
  const dispatch = (request: Request, connection?: Connection) => app.fetch(request, connection);
  const bodies = new BodyReader(bodyDeadlines);
  const parts = { audit, limits, lifecycle, streams, bodies, idle, unexpected, dispatch };
  const guard = new Guard(services, { security, clock, declaredRetry: options.declaredRetry });
  const { bodyBytesMax } = limits;
  const memory = { budget: options.memory ?? new MemoryBudget(clock), deadlines: bodyDeadlines };
  const common = { guard, audit, bodies, bodyBytesMax, unexpected, routed, ...memory };
  const app: Hono<RequestEnv> = options.api === false
    ? mount(healthRoutes(services.node), { ...common, hint: NO_API })
    : mount(apiRoutes(services, { ...options, ...parts }), { ...common, hint: SEE_DOCS });
  const { hosts, names } = options;
  const policy = createRequestPolicy({ hosts, names, requestsMax: limits.requestsMax, lifecycle });
  return {
    fetch: guarded(app, { policy, lifecycle, unexpected }),
    refuseWork: () => lifecycle.stop(),
    get underWay() {
      return lifecycle.underWay;
    },
    async stop() {
      lifecycle.stop();
      streams.close();
      await lifecycle.whenIdle();
      bodyDeadlines.close();
      idle.close();
    },
  };
}

const SEE_DOCS = "see /docs for the available routes";
const NO_API = "this node only runs jobs and has no API: use a node with the gateway role";

/** The app behind its policy, counting what is under way (gateway.G1, gateway.G3). */
function guarded(
  app: Hono<RequestEnv>,
  { policy, lifecycle, unexpected }: {
    policy: RequestPolicy;
    lifecycle: Lifecycle;
    unexpected: Unexpected;
  },
): Gateway["fetch"] {
  const leave = (response: Response): Response => {
    lifecycle.end();
    return response;
  };
  const fail = (error: unknown, request: Request): Response => {
    const where = new URL(request.url).pathname;
    return leave(problemResponse(failureProblem(error, { where, unexpected }), where));
  };
  return (request, connection) => {
    const refusal = policy(request);
    if (refusal !== null) return problemResponse(refusal, new URL(request.url).pathname);
    lifecycle.begin();
    try {
      const answer = app.fetch(request, connection);
      return answer instanceof Promise
        ? answer.then(leave, (error) => fail(error, request))
        : leave(answer);
    } catch (error) {
      return fail(error, request);
    }
  };
}
