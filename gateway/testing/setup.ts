/**
 * Setup: a gateway over fakes, and short ways to ask it.
 * @module
 */
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import { incidentBehaviour } from "../../actors/alert/incident/behaviour.ts";
import { settingsBehaviour } from "../../actors/alert/settings/behaviour.ts";
import type { Clock } from "../../runtime/clock.ts";
import { AlertSettingsService } from "../../services/alerts/settings_service.ts";
import { plainFlowBehaviour } from "../../actors/flow/testing/wiring.ts";
import { IdMaker, type InstanceId } from "../../runtime/ids.ts";
import { redact } from "../../runtime/telemetry/redact.ts";
import { Alerts } from "../../services/alerts/alert_service.ts";
import { createFlowService } from "../../services/flows/flow_service.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { BacklogService } from "../../services/backlogs/backlog_service.ts";
import { timedPauseBehaviour } from "../../actors/timed_pause/behaviour.ts";
import { TimedPausesInForce } from "../../actors/timed_pause/in_force.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { TimedPauses } from "../../services/pauses/timed_pauses_driver.ts";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { queueBehaviour } from "../../actors/queue/behaviour.ts";
import { tenantBehaviour } from "../../actors/tenant/behaviour.ts";
import { TenantService } from "../../services/tenants/tenant_service.ts";
import { HistoryService } from "../../services/history/history_service.ts";
import { createGateway, type Gateway } from "../gateway.ts";
import type { GatewayOptions } from "../options.ts";
import { FakeCalendarService } from "./fake_calendars.ts";
import { FakeNode } from "./fake_node.ts";
import { FakeScheduleService } from "./fake_schedules.ts";
import { FakeSystem } from "./fake_system.ts";
import { FakeJobService } from "./fake_jobs.ts";
import type { KeyService } from "../../services/keys/key_service.ts";
import { keyServiceFor } from "./keys.ts";
import { webhookServiceOn } from "./webhooks.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { NO_SEALING, PLAIN_FLOWS, plainQueueCache } from "../../services/testing/wiring.ts";
import { idleWorkers } from "../../dispatch/testing/wiring.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import { createRecordService } from "../../services/records/record_service.ts";
import { RequestReceipts } from "../../services/requests/request_receipts.ts";
import { ReplayService } from "../../services/replays/replay_service.ts";
import { WorkerService } from "../../services/workers/worker_service.ts";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import { PLAIN_SETTINGS } from "../../actors/job/testing/wiring.ts";

/** A request in short: objects become JSON. */
export interface TestRequest {
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

/** An answer, read. */
export interface TestResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  // Tests look into answers of every shape; the assertions are what checks them.
  readonly json: Record<string, unknown>;
}

/** Everything a test of the gateway needs. */
export interface GatewayUnderTest {
  readonly jobs: FakeJobService;
  readonly node: FakeNode;
  readonly schedules: FakeScheduleService;
  readonly calendars: FakeCalendarService;
  readonly keys: KeyService;
  /** Where flows live: the real service over an actor system without a store. */
  readonly flowSystem: FakeSystem;
  /** Where incidents live, likewise. */
  readonly alertSystem: FakeSystem;
  /** Where webhooks live, likewise. */
  readonly webhookSystem: FakeSystem;
  readonly clock: VirtualClock;
  readonly gateway: Gateway;
  /** What was logged. */
  readonly logged: string[];
  /** `ask("POST /job", {body: {name: "a"}})`. */
  ask(request: string, ask?: TestRequest): Promise<TestResponse>;
  /** The same, without reading the answer. */
  fetch(request: string, ask?: TestRequest): Promise<Response>;
}

/** The services of a gateway: fakes, or real ones over actor systems without a store. */
export function fakeServices(
  { clock, ids, security }: { clock: Clock; ids: IdMaker; security: GatewayOptions["security"] },
) {
  const jobs = new FakeJobService(clock);
  const node = new FakeNode();
  const schedules = new FakeScheduleService(clock);
  const calendars = new FakeCalendarService();
  const flowSystem = new FakeSystem(clock.wallMs()).host(plainFlowBehaviour);
  const flows = createFlowService({ ...PLAIN_FLOWS, system: flowSystem, clock, ids });
  const alertSystem = new FakeSystem(clock.wallMs()).host(
    incidentBehaviour(() => [], { installation: () => undefined }),
  ).host(
    settingsBehaviour,
  );
  const ops = {
    type: "slack",
    url: { kind: "env", name: "ORRERY_OPS" },
    allowPrivate: false,
  } as const;
  const settings = new AlertSettingsService({
    system: alertSystem,
    clock,
    rules: [],
    channels: { ops },
    sealing: NO_SEALING,
    prepare: () => Promise.resolve(),
    changed: () => {},
    log: () => {},
  });
  const alerts = new Alerts({
    system: alertSystem,
    clock,
    ids,
    node: "a",
    settings,
    installation: () => "prod",
    silenced: () => {},
    raised: () => new Map([["job.failed", 3]]),
  });
  const webhookSystem = new FakeSystem(clock.wallMs());
  const webhooks = webhookServiceOn(webhookSystem, clock);
  const keys = keyServiceFor(security, clock);
  const history = new HistoryService({ system: flowSystem, clock, unstored: () => [] });
  const backlogs = new BacklogService({
    clock,
    store: new MemoryStore(clock, { shards: 1 }),
    history,
    jobs,
    queues: plainQueueCache([]),
    workersFor: () => 0,
  });
  const services = {
    timedPauses: timedPausesOn(clock),
    tenants: tenantsOn(clock),
    workers: new WorkerService({
      clock,
      system: flowSystem,
      workers: idleWorkers(),
      isMissing: () => false,
    }),
    replays: new ReplayService(flowSystem, () => {
      throw new Error("this gateway reads no submissions of handlers");
    }),
    records: createRecordService(flowSystem, () => Promise.resolve()),
    requests: new RequestReceipts(new FakeSystem(clock.wallMs()), clock),
    deadlocks: { check: () => Promise.resolve(undefined) },
    replayWarnings: () => Promise.resolve([]),
    jobs,
    history,
    backlogs,
    node,
    schedules,
    calendars,
    flows,
    alerts,
    webhooks,
    keys,
  };
  return { services, flowSystem, alertSystem, webhookSystem };
}

/** Timed pauses over an actor system without a store. */
export function timedPausesOn(clock: Clock): TimedPauses {
  return new TimedPauses({
    clock,
    system: new FakeSystem(clock.wallMs()).host(timedPauseBehaviour),
    nodes: new Nodes("a" as InstanceId),
    inForce: new TimedPausesInForce(),
    onChange() {},
  });
}

/** Tenants' limits over an actor system without a store. No job runs. */
export function tenantsOn(clock: Clock): TenantService {
  return new TenantService({
    clock,
    system: new FakeSystem(clock.wallMs()).host(queueBehaviour).host(tenantBehaviour),
    queues: plainQueueCache([]),
    configured: UNLIMITED,
    allows: () => true,
    nodes: {
      running: (lanes) => Promise.resolve(lanes.map(() => 0)),
      changed: () => Promise.resolve(),
    },
  });
}

/** The options of a gateway that logs nothing, and whose handlers declare nothing. */
export function plainGatewayOptions(clock: Clock): GatewayOptions {
  return {
    clock,
    log: () => {},
    memory: new MemoryBudget(clock),
    settings: PLAIN_SETTINGS,
    limits: {},
    configuredQueue: defaultQueueSettings,
    retention: RETENTION_DEFAULT,
    webhooks: { allowHttp: false, secretFiles: false },
    retryOf: () => undefined,
    allows: () => true,
    queueOf: () => undefined,
    optionsOf: () => undefined,
    keyRules: { inherits: () => true, isOrdered: () => false },
    declaredRetry: () => undefined,
  };
}

/** A gateway over fakes; time stands still. */
export function setup(options: Partial<GatewayOptions> = {}): GatewayUnderTest {
  const clock = new VirtualClock(Date.UTC(2026, 0, 1));
  const ids = new IdMaker((count) => new Uint8Array(count));
  const { services, ...systems } = fakeServices({ clock, ids, security: options.security });
  const logged: string[] = [];
  const log = (level: string, message: string, fields: Readonly<Record<string, unknown>>): void =>
    void logged.push(`${level} ${message} ${JSON.stringify(redact(fields))}`);
  const gateway = createGateway(services, { ...plainGatewayOptions(clock), log, ...options });
  const fetch = async (request: string, ask: TestRequest = {}): Promise<Response> =>
    await gateway.fetch(newRequest(request, ask));
  return {
    ...services,
    ...systems,
    clock,
    gateway,
    logged,
    fetch,
    ask: async (request, ask) => await read(await fetch(request, ask)),
  };
}

/** Reads a whole answer; `json` is empty when it is no JSON. */
export async function read(response: Response): Promise<TestResponse> {
  const { status, headers } = response;
  const text = await response.text();
  const isJson = headers.get("content-type")?.includes("json") ?? false;
  return { status, headers, text, json: isJson && text !== "" ? JSON.parse(text) : {} };
}

/** Resolves once every promise that can go on without outside help has done so: one turn of the event loop. */
export function flushPromises(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, 0));
}

/** `"POST /job"` and its parts as a request; strings and streams are sent as they are. */
export function newRequest(request: string, { body, headers = {} }: TestRequest): Request {
  const [method = "GET", path = "/"] = request.split(" ");
  const raw = body === undefined || typeof body === "string" || body instanceof ReadableStream ||
    body instanceof Uint8Array;
  return new Request(`http://127.0.0.1${path}`, {
    method,
    headers: { ...(body !== undefined && { "content-type": "application/json" }), ...headers },
    ...(body !== undefined && { body: raw ? body as BodyInit : JSON.stringify(body) }),
  });
}

/** What a stream has sent so far, as text, up to and with `until`. Cancel it with `stop`. */
export class StreamReader {
  readonly #reader: ReadableStreamDefaultReader<string>;
  text = "";

  constructor(response: Response) {
    if (response.body === null) throw new Error("the response has no body");
    this.#reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  }

  /** Reads until `wanted` has come; throws when the stream ends before. */
  async until(wanted: string): Promise<string> {
    while (!this.text.includes(wanted)) {
      const { done, value } = await this.#reader.read();
      if (done) throw new Error(`the stream ended before ${wanted}: ${this.text}`);
      this.text += value;
    }
    return this.text;
  }

  /** Reads to the end. */
  async toEnd(): Promise<string> {
    for (;;) {
      const { done, value } = await this.#reader.read();
      if (done) return this.text;
      this.text += value;
    }
  }

  async stop(): Promise<void> {
    await this.#reader.cancel();
  }
}
