/**
 * Api: every route of the API, and what they share.
 * @module
 */
import manifest from "../deno.json" with { type: "json" };
import { alertRoutes } from "./alerts/alert_routes.ts";
import { alertSettingsRoutes } from "./alerts/settings_routes.ts";
import { amendRoute } from "./jobs/amend_route.ts";
import { completeRoute } from "./jobs/complete_route.ts";
import { deadlockRoute } from "./jobs/deadlock_route.ts";
import { failureRoutes } from "./jobs/failure_routes.ts";
import type { Audit } from "./audit/audit.ts";
import { keyRoutes } from "./keys/key_routes.ts";
import { signInRoutes } from "./auth/oidc/sign_in_routes.ts";
import type { EventStreams } from "./events/event_streams.ts";
import { eventRoutes } from "./events/event_routes.ts";
import { streamRoute } from "./events/stream_route.ts";
import { waitRoute } from "./events/wait_route.ts";
import { fileRoutes } from "./files/file_routes.ts";
import { FlowParser } from "./flows/flow_parser.ts";
import { flowRoutes } from "./flows/flow_routes.ts";
import { type GraphqlDeps, graphqlRoute } from "./graphql/graphql_route.ts";
import { backlogRoute } from "./queues/backlog_route.ts";
import { historyRoute } from "./history/history_route.ts";
import type { BodyReader } from "./http/body.ts";
import type { Deadlines } from "./http/deadlines.ts";
import type { Lifecycle } from "./http/lifecycle.ts";
import { withRepetitions } from "./http/repetitions.ts";
import type { Route } from "./http/route.ts";
import { BATCH_BODIES_MAX, type GatewayLimits, jobBodyBytesMax } from "./limits.ts";
import { withObservers } from "./observe/observed_routes.ts";
import type { GatewayOptions, GatewayServices } from "./options.ts";
import { unreadableRoute, withRepair } from "./records/unreadable_routes.ts";
import { backupRoute } from "./routes/backup.ts";
import { connectionsRoute } from "./routes/connections.ts";
import { calendarRoutes } from "./calendars/calendar_routes.ts";
import { dashboardFileRoutes, dashboardRoute, dashboardSettingsRoute } from "./routes/dashboard.ts";
import { documentationRoutes } from "./routes/documentation.ts";
import { jobRoutes } from "./jobs/job_routes.ts";
import { uniqueRoutes } from "./jobs/unique_routes.ts";
import { waitRoutes } from "./jobs/wait_routes.ts";
import { jobActionRoutes } from "./jobs/job_action_routes.ts";
import { jobListRoutes } from "./jobs/job_list_routes.ts";
import { limitsRoute } from "./routes/limits_route.ts";
import { operationRoutes } from "./routes/operations.ts";
import { pauseRoutes, pausesOf } from "./queues/pause_routes.ts";
import { queueRoutes } from "./queues/queue_routes.ts";
import { scheduleRoutes } from "./schedules/schedule_routes.ts";
import { scheduleFiresRoutes } from "./schedules/schedule_fires_routes.ts";
import { scheduleListRoute } from "./schedules/schedule_list_routes.ts";
import { ScheduleParser } from "./schedules/schedule_parser.ts";
import type { ScheduleService } from "../services/schedules/service.ts";
import type { JobDefaults } from "./jobs/job_request.ts";
import { SubmissionParser } from "./jobs/submit/submission_parser.ts";
import { tenantRoutes } from "./tenants/tenant_routes.ts";
import { webhookRoutes } from "./webhooks/webhook_routes.ts";
import { replayRoutes } from "./workers/replay_routes.ts";
import { workerRoutes } from "./workers/worker_routes.ts";
import { BatchOrder } from "./jobs/submit/batch_order.ts";
import { previewRoute } from "./jobs/submit/preview_rows.ts";
import { batchRoute } from "./jobs/submit/submit_batch.ts";
import { bulkRoute } from "./jobs/submit/submit_many.ts";
import { submitRoute } from "./jobs/submit/submit_one.ts";

/** What the routes share. */
export interface ApiParts extends Omit<GatewayOptions, "limits" | "audit"> {
  readonly audit: Audit | undefined;
  readonly limits: GatewayLimits;
  readonly lifecycle: Lifecycle;
  readonly streams: EventStreams;
  readonly bodies: BodyReader;
  readonly idle: Deadlines;
  readonly unexpected: (error: unknown, where: string) => void;
  /** Answers a request as the routes do. */
  readonly dispatch: GraphqlDeps["dispatch"];
}

/** Every route, and the pages that describe them. */
export function apiRoutes(services: GatewayServices, parts: ApiParts): Route[] {
  const { alerts, webhooks, keys } = services;
  const { clock, limits: { valueBytesMax } } = parts;
  const version = parts.version ?? manifest.version;
  const api = [
    ...jobsRoutes(services, parts),
    amendRoute(clock, valueBytesMax),
    completeRoute(clock, valueBytesMax),
    ...schedulesRoutes(services, parts),
    ...flowRoutes(new FlowParser({ ...defaultsOf(parts), valueBytesMax }), {
      clock,
      valueBytesMax,
    }),
    ...failureRoutes(alerts.settings, clock),
    ...alertSettingsRoutes(alerts, parts.webhooks),
    ...alertRoutes({ alerts, clock }),
    ...webhookRoutes({ webhooks, clock, rules: parts.webhooks }),
    historyRoute(services.history),
    backlogRoute(services.backlogs),
    ...fileRoutes(clock),
    ...operationRoutes(services, parts),
    limitsRoute(valueBytesMax),
    ...workerRoutes({
      workers: services.workers,
      clock,
      lifecycle: parts.lifecycle,
      valueBytesMax,
      allows: parts.allows,
      handlers: () => services.node.handlers().handlers,
    }),
    ...pauseRoutes(pausesOf(services, clock)),
    ...tenantRoutes(services.tenants),
    ...replayRoutes(services.replays),
    connectionsRoute(services),
    backupRoute(services.node),
    unreadableRoute(services.records),
    ...keyRoutes({ keys, clock }),
    ...signInRoutes({ signIn: parts.security?.signIn, audit: parts.audit }),
    graphqlRoute({ clock, unexpected: parts.unexpected, dispatch: parts.dispatch, valueBytesMax }),
  ].map((route) =>
    withObservers(withRepair(withRepetitions(route, services.requests), services.records))
  );
  if (parts.pages === false) return api;
  const routes = [
    ...api,
    dashboardRoute(),
    dashboardSettingsRoute({ version, traceUrl: parts.traceUrl ?? null, node: services.node.node }),
  ];
  return [
    ...routes,
    ...documentationRoutes(routes, { version, publicUrl: parts.publicUrl ?? null }),
    ...dashboardFileRoutes(),
  ];
}

function jobsRoutes(services: GatewayServices, parts: ApiParts): Route[] {
  const { schedules } = services;
  const { clock, limits, streams, idle, lifecycle, unexpected, audit, traceOf, bodies } = parts;
  const { bodyBytesMax, bulkBytesMax, valueBytesMax } = limits;
  const jobBytesMax = jobBodyBytesMax(valueBytesMax);
  const batchBytesMax = Math.max(BATCH_BODIES_MAX * bodyBytesMax, jobBytesMax);
  const submissions = new SubmissionParser(clock, { ...defaultsOf(parts), valueBytesMax });
  const reader = scheduleReader(schedules, parts);
  const order = new BatchOrder(clock);
  const bulk = { bulkBytesMax, lineBytesMax: jobBytesMax, idle, lifecycle, unexpected, audit };
  return [
    submitRoute({
      clock,
      order,
      bodies,
      submissions,
      bodyBytesMax: jobBytesMax,
      schedules: reader,
    }),
    bulkRoute({ clock, bodies, submissions, ...bulk, traceOf }),
    batchRoute({
      clock,
      order,
      bodies,
      submissions,
      bodyBytesMax: batchBytesMax,
      unexpected,
      audit,
    }),
    previewRoute({ clock, submissions, bodyBytesMax: batchBytesMax, unexpected }),
    waitRoute({ clock, streams, audit, unexpected }),
    deadlockRoute(services.deadlocks),
    ...jobListRoutes(clock),
    ...jobActionRoutes(clock),
    ...jobRoutes(clock, valueBytesMax),
    ...uniqueRoutes(clock),
    ...waitRoutes(bodies, clock),
    ...eventRoutes({ clock, streams }),
    streamRoute({ clock, streams }),
    ...queueRoutes({
      pausesOf: pausesOf(services, clock),
      configuredOf: parts.configuredQueue,
      node: parts.settings,
    }),
  ];
}

function schedulesRoutes({ schedules, calendars }: GatewayServices, parts: ApiParts): Route[] {
  const reader = scheduleReader(schedules, parts);
  return [
    scheduleListRoute(),
    ...scheduleRoutes(reader),
    ...scheduleFiresRoutes(reader, parts.clock),
    ...calendarRoutes(calendars),
  ];
}

function scheduleReader(schedules: ScheduleService, parts: ApiParts): ScheduleParser {
  const defaults = { ...defaultsOf(parts), mayBeShown: true };
  return new ScheduleParser(schedules, { clock: parts.clock, defaults });
}

function defaultsOf(
  { retention, retryOf, declaredRetry, queueOf, optionsOf, allows, keyRules, settings }: ApiParts,
): JobDefaults {
  return {
    retention,
    inheritsPriority: settings.jobs.finishStartedFirst,
    retryOf,
    declaredRetry,
    queueOf,
    optionsOf,
    allows,
    keyRules,
  };
}
