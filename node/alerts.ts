/**
 * Alerts of a node: alert outbox entries, incidents and deliveries, and the monitors of queues and nodes.
 * @module
 */
import { AlertDriver } from "../actors/alert/alert_driver.ts";
import { type AlertChannel, secretOfChannel } from "../actors/alert/channel.ts";
import { deliveryHandler } from "../actors/alert/delivery/delivery_driver.ts";
import {
  channelsExposingPasswords,
  EXPOSED_PASSWORD,
} from "../actors/alert/delivery/exposed_passwords_driver.ts";
import { DELIVERY_HANDLER, DELIVERY_QUEUE } from "../actors/alert/delivery/job.ts";
import { ResendDriver } from "../actors/alert/delivery/resend_driver.ts";
import { RoutingKeys } from "../actors/alert/delivery/routing_keys.ts";
import type { ActorHost } from "../actors/host_driver.ts";
import { SECRET_STORE, SecretMissingError, Secrets } from "../runtime/secrets/secrets_driver.ts";
import type { AlertEvent, ReportEvents } from "../actors/alert/event.ts";
import { incidentBehaviour } from "../actors/alert/incident/behaviour.ts";
import { decodeIncident, INCIDENT_KIND } from "../actors/alert/incident/codec.ts";
import { IncidentDriver } from "../actors/alert/incident/incident_driver.ts";
import { installationOf } from "../actors/alert/installation_driver.ts";
import { alertEventsOf } from "../actors/alert/job_alert_events.ts";
import { draftOfAlertEvents } from "../actors/alert/outbox.ts";
import { type AlertRule, concerns } from "../actors/alert/rule.ts";
import { settingsBehaviour } from "../actors/alert/settings/behaviour.ts";
import { failureOf } from "../actors/job/failure/group.ts";
import { AlertSettingsService } from "../services/alerts/settings_service.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import type { Encryption } from "../services/secrets/encryption.ts";
import { MonitorDriver } from "../actors/alert/monitor/monitor_driver.ts";
import {
  StoreMonitor,
  type StoreMonitorOptions,
} from "../actors/alert/outage/store_monitor_driver.ts";
import type { EgressSettings } from "../runtime/http/proxy.ts";
import type { InlineRun } from "../handler/inline_runner.ts";
import { JOB_KIND, laneOf } from "../actors/job/codec.ts";
import { DueJobs } from "../services/backlogs/due_jobs.ts";
import type { JobSubscriber } from "../actors/job/events.ts";
import type { BeginTrace } from "../actors/job/job_trace.ts";
import type { ObservedConnection } from "../actors/alert/monitor/connection_monitor.ts";
import type { ObservedMember } from "../actors/alert/monitor/node_monitor.ts";
import { Alerts, type AlertService } from "../services/alerts/alert_service.ts";
import type { Fault } from "../runtime/fault.ts";
import type { ActorId, ShardId } from "../runtime/ids.ts";
import type { NodeCluster } from "./cluster.ts";
import { watchedNodes } from "./joining/known_nodes.ts";

/** Outbox entries and incidents that are processed at once. */
const REPORTS_AWAKE_MAX = 512;
const INCIDENTS_AWAKE_MAX = 128;
/** Deliveries that run at once on a node, besides its slots. */
const DELIVERIES_MAX = 64;
/** Characters of an installation's name. */
const INSTALLATION_CHARS = 12;
/** The owner of this shard monitors the queues. */
const WATCH_SHARD = 0 as ShardId;

/** The capacity for deliveries on every node, besides its slots. */
export const DELIVERY_CAPACITY = { [laneOf(DELIVERY_QUEUE)]: DELIVERIES_MAX } as const;

export interface NodeAlertsOptions {
  readonly rules: readonly AlertRule[];
  readonly channels: Readonly<Record<string, AlertChannel>>;
  /** Whether channels that are set through the API may reach private addresses. */
  readonly allowPrivate: boolean;
  readonly egress: EgressSettings;
  /** The dashboard's address for users; null: none. */
  readonly publicUrl: string | null;
  readonly host: ActorHost;
  readonly node: string;
  readonly cluster: NodeCluster | undefined;
  readonly sealing: Pick<Encryption, "sealer" | "open" | "start">;
  readonly beginTrace: BeginTrace | undefined;
  readonly queues: Pick<QueueSettingsCache, "isOrdered">;
}

export class NodeAlerts {
  readonly #options: NodeAlertsOptions;
  readonly #settings: AlertSettingsService;
  readonly #driver: AlertDriver;
  readonly #watch: MonitorDriver;
  readonly #store: StoreMonitor;
  readonly #resend: ResendDriver;
  readonly #routingKeys = new RoutingKeys();
  #installation: string | undefined;
  /** The channels that have been warned of. */
  #exposed: readonly string[] = [];
  #connections: (() => readonly ObservedConnection[]) | undefined;
  /** The handler of deliveries. */
  readonly handlers: ReadonlyMap<string, InlineRun>;

  /** Adds its actors to the host. */
  constructor(options: NodeAlertsOptions) {
    const { host, publicUrl } = options;
    const { clock, log, system } = host;
    const { rules, channels } = this.#settings = new AlertSettingsService({
      ...options,
      clock,
      log,
      system,
      prepare: () => this.#readInstallation(),
      changed: () => {
        this.#watch.useRules(this.#settings.rules());
        this.#resend.start();
        void this.#checkPasswords();
      },
    });
    this.#options = options;
    this.#driver = new AlertDriver({
      clock,
      rules,
      log,
      system,
      outbox: (route) => host.outbox(route, REPORTS_AWAKE_MAX),
    });
    this.#register();
    this.#watch = this.#makeWatch();
    this.#resend = new ResendDriver({
      clock,
      channels,
      log,
      system,
      publicUrl,
      secrets: SECRET_STORE,
      egress: options.egress,
      isOurs: () => this.watchesForAll,
    });
    const run = deliveryHandler({
      clock,
      channels,
      publicUrl,
      secrets: SECRET_STORE,
      routingKeys: this.#routingKeys,
      egress: options.egress,
    });
    this.handlers = new Map([[DELIVERY_HANDLER, run]]);
    this.#store = this.#monitorStore(run);
  }

  /** What alerts take of jobs' changes; where there is no rule, jobs cost nothing more. */
  #jobs(): JobSubscriber {
    const messages: JobSubscriber["messages"] = (event) => {
      if (this.#settings.rules().length === 0) return undefined;
      const { id, version: nextVersion, atMs: nowMs } = event;
      const events = alertEventsOf(event);
      if (events.length === 0) return undefined;
      const isSilent = this.#settings.silenceOf(failureOf(event.after) ?? "", nowMs) !== undefined;
      const heard = events.filter(({ kind }) => !isSilent || kind !== "job.failed");
      const entries = this.report(heard, { id, nextVersion, nowMs });
      return entries.length === 0 ? undefined : { entries };
    };
    return {
      messages,
      ended: ({ after }) => this.#watch.ended(after),
    };
  }

  /** The same for the events of other actors. */
  readonly report: ReportEvents = (events, context) => {
    const rules = this.#settings.rules();
    const concerning = events.filter((event) => rules.some((rule) => concerns(rule, event)));
    return concerning.length === 0 ? [] : [draftOfAlertEvents(concerning, context)];
  };

  /** The rules of the configuration and those that were set through the API. */
  readonly rules = (): readonly AlertRule[] => this.#settings.rules();

  #register(): void {
    const { host, beginTrace } = this.#options;
    const { clock, system } = host;
    const incidents = new IncidentDriver({
      clock,
      members: () => this.#members(),
      read: (ids) => system.readAll(ids),
      send: (id, message) => system.signal({ kind: INCIDENT_KIND, id }, message),
    });
    const installation = () => this.#installation;
    host.register({
      behaviour: incidentBehaviour(this.#settings.rules, { beginTrace, installation }),
      perform: (effect, snapshot) => incidents.perform(effect, snapshot),
      admission: INCIDENTS_AWAKE_MAX,
    });
    host.register({
      behaviour: settingsBehaviour,
      perform: (_, snapshot) => this.#settings.apply(snapshot),
    });
    host.keep(this.#settings.stored);
    host.events.subscribe(this.#jobs());
  }

  /** The service behind the API; `ids` generates ids of jobs. */
  service(ids: { next(nowMs: number): ActorId }): AlertService {
    const { node, host: { clock, system } } = this.#options;
    return new Alerts({
      system,
      clock,
      ids,
      node,
      installation: () => this.#installation,
      settings: this.#settings,
      silenced: () => this.#store.silenced(),
      raised: () => this.#driver.raised,
    });
  }

  /** Reads the name of this installation if a channel of the file needs it. Before the start. */
  async prepare(): Promise<void> {
    if (Object.keys(this.#options.channels).length > 0) await this.#readInstallation();
  }

  async #readInstallation(): Promise<void> {
    if (this.#installation !== undefined) return;
    const { clock, system } = this.#options.host;
    const fresh = crypto.randomUUID().replaceAll("-", "").slice(0, INSTALLATION_CHARS);
    this.#installation = await installationOf(system, { fresh, nowMs: clock.wallMs() });
  }

  /** Starts the monitors, and logs channels that can't be used at present. */
  start(): void {
    this.#watch.start();
    this.#resend.start();
    this.#options.sealing.start(() => this.#settings.openChannels());
    void this.#checkSecrets();
    void this.#checkPasswords();
  }

  /** Monitors the node's connections to brokers from now on. */
  monitorConnections(list: () => readonly ObservedConnection[]): void {
    this.#connections = list;
  }

  /** Stops the monitors. */
  close(): void {
    this.#watch.close();
    this.#store.close();
    this.#resend.close();
  }

  /** Number of events of each kind that this node has accepted since its start. */
  get raised(): ReadonlyMap<AlertEvent["kind"], number> {
    return this.#driver.raised;
  }

  /** Supervision has given an actor up for a while. */
  actorQuarantined(id: ActorId, error: unknown): void {
    const shard = this.#options.host.system.shardOf(id);
    this.#watch.quarantined({ actor: id, shard, error: String(error) });
  }

  /** The store's health has changed. */
  storeHealth(fault: Fault | null): void {
    this.#store.health(fault);
  }

  #members(): readonly ObservedMember[] {
    const { host, cluster } = this.#options;
    return watchedNodes(host.system.participation, cluster?.cluster.members());
  }

  /** True for the one node that monitors for the whole cluster. */
  get watchesForAll(): boolean {
    const { system } = this.#options.host;
    return system.mayWork && system.owned().includes(WATCH_SHARD);
  }

  #makeWatch(): MonitorDriver {
    const { rules, node, queues, host: { clock, store, system, nodes } } = this.#options;
    const due = new DueJobs({ clock, store, isOrdered: (queue) => queues.isOrdered(queue) });
    return new MonitorDriver({
      clock,
      rules,
      boot: nodes.self,
      node,
      members: () => this.#members(),
      lapsed: () => system.participation.view.lapsed,
      connections: () => this.#connections?.() ?? [],
      monitorsQueues: () => this.watchesForAll,
      dueJobs: async (query) =>
        await due.read({ ...query, tallies: await system.tallies(JOB_KIND) }),
      raise: (event, only) => this.#driver.raise(event, only),
      checkStore: () => this.#store.check(),
      countEnds: (counts) => this.#driver.countEnds(counts),
    });
  }

  #monitorStore(deliver: StoreMonitorOptions["deliver"]): StoreMonitor {
    const { node, host: { clock, log, nodes, store, system } } = this.#options;
    const { rules, channels } = this.#settings;
    const monitor = new StoreMonitor({
      clock,
      log,
      node,
      nodes,
      rules,
      channels,
      deliver,
      installation: () => this.#installation,
      silenceOf: async (id) => {
        const snapshot = await system.read(id);
        return (snapshot && decodeIncident(snapshot).silence?.untilMs) ?? 0;
      },
      silentMs: () => system.storeSilentMs,
      count: () => this.#driver.count({ kind: "store.down", status: "firing" }),
      tell: (event, rule) => this.#driver.tell(event, rule),
    });
    store.server?.onReplaced((server) => monitor.replaced(server));
    return monitor;
  }

  async #checkPasswords(): Promise<void> {
    const { log } = this.#options.host;
    const exposed = await channelsExposingPasswords(this.#settings.channels(), SECRET_STORE);
    for (const channel of exposed.filter((name) => !this.#exposed.includes(name))) {
      log("warn", EXPOSED_PASSWORD, { event: "alerts.unencrypted", channel });
    }
    this.#exposed = exposed;
  }

  /** Logs missing secrets of channels now instead of with the first alert. */
  async #checkSecrets(): Promise<void> {
    const { channels, host: { log } } = this.#options;
    for (const [name, channel] of Object.entries(channels)) {
      const secrets = new Secrets(SECRET_STORE);
      try {
        await secrets.addresses(channel.url);
        await secrets.readIf(secretOfChannel(channel));
        if (channel.type === "pagerduty") {
          this.#routingKeys.seen(name, await secrets.readAll(channel.routingKey));
        }
      } catch (error) {
        const problem = error instanceof SecretMissingError ? error.message : "cannot be read";
        log("error", "an alert channel cannot be used", {
          event: "alerts.channel",
          channel: name,
          problem,
        });
      }
    }
  }
}
