/**
 * The node's part in a cluster: transport, membership and shards, and the messages between nodes about permits,
 * queues, calendars, keys and drains.
 * @module
 */
import { linkOf, type PeerLink } from "../dispatch/peer_handlers_driver.ts";
import { laneOf } from "../actors/job/codec.ts";
import type { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";
import { VersionGate } from "../services/versions/version_gate.ts";
import { type Endpoint, formatEndpoint } from "../config/endpoint.ts";
import { hasRole, slotsOf } from "../config/roles.ts";
import type { Config } from "../config/schema.ts";
import type { KeyCache, KeyUpdate } from "../services/keys/key_cache.ts";
import type { CalendarCache, CalendarUpdate } from "../services/calendars/calendar_cache.ts";
import type { Peers } from "../services/events/peers.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import type { NodeView, QueueSettings } from "../services/jobs/service.ts";
import { Cluster } from "../runtime/cluster/cluster_driver.ts";
import { type InstanceId, type NodeName, versionOfInstance } from "../runtime/ids.ts";
import type { MemberView } from "../runtime/membership/swim_events.ts";
import { systemClock } from "../runtime/system/system_clock.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import type { Transport } from "../runtime/transport/port.ts";
import { PROTOCOL } from "../runtime/transport/wire/message.ts";
import { readKeys } from "../runtime/transport/zmq/keys.ts";
import { openZmqTransport } from "../runtime/transport/zmq/driver.ts";
import { VERSION } from "../runtime/version.ts";
import type { NodeTraces } from "./traces/node_traces.ts";

export interface NodeClusterOptions {
  readonly config: Config;
  readonly boot: InstanceId;
  readonly log: Log;
  /** Where the node listens, e.g. `http://127.0.0.1:8080`. */
  readonly url: string;
  /** Number of attempts running here. */
  readonly running: () => number;
  /** Absent: tracing is off. */
  readonly traces?: NodeTraces | undefined;
}

const QUEUE = "queue/settings";
const CALENDAR = "calendar/news";
const KEY = "key/news";
const DRAIN = "node/drain";
const CLAIM = "limiter/claim";

/** A limiter's request that a node claims from it. */
export interface ClaimCall {
  readonly queue: string;
  readonly gates: readonly string[];
}

/** The message about a queue's settings. */
interface SettingsMessage {
  readonly settings: QueueSettings;
  readonly version: number;
}

export class NodeCluster {
  readonly cluster: Cluster;
  /** For the dispatcher, and for remote workers. */
  readonly link: PeerLink;
  /** Event feeds of other nodes. */
  readonly peers: Peers;
  /** The same for those of them that answer the API. */
  readonly gateways: Peers;
  /** Which features all nodes can read. */
  readonly versions: VersionGate = new VersionGate(() => this.cluster.versions());
  readonly #transport: Transport;
  readonly #options: NodeClusterOptions;

  private constructor(transport: Transport, options: NodeClusterOptions) {
    const { config, boot, url, running, log } = options;
    this.#options = options;
    this.#transport = transport;
    const { node } = config;
    this.cluster = new Cluster({
      clock: systemClock,
      transport,
      shards: config.shards,
      chance: Math.random,
      identity: {
        name: node.id as NodeName,
        boot,
        bornMs: systemClock.wallMs(),
        meta: {
          peer: transport.address,
          http: hasRole(config, "gateway") ? reachableHost(url, transport.address) : "",
          roles: node.roles,
          weight: node.weight,
          slots: slotsOf(config),
          version: VERSION,
          protocol: { min: PROTOCOL.oldest, max: PROTOCOL.newest },
          draining: false,
          leaving: false,
        },
      },
      seeds: node.seeds.map(formatEndpoint),
      resolve: addressesOf,
      load: () => ({ running: running(), waiting: 0 }),
      log,
    });
    const link = linkOf(this.cluster);
    // Nodes before 0.3.0 would log a warning about messages that they don't know.
    const others = () => link.others().filter(({ boot }) => versionOfInstance(boot) !== null);
    this.link = { ...link, others };
    const { calls } = this.cluster;
    this.peers = {
      others: () => this.#others(),
      ask: (to, channel, body) => calls.ask(to, channel, body),
      serve: (channel, answer) => calls.serve(channel, (body, from) => answer(body, from.boot)),
    };
    const answersApi = ({ meta }: MemberView) => meta.roles.includes("gateway");
    this.gateways = { ...this.peers, others: () => this.#others().filter(answersApi) };
  }

  /** Opens the node's transport at `peer`. */
  static async open(peer: Endpoint, options: NodeClusterOptions): Promise<NodeCluster> {
    const { node, security } = options.config;
    const { curve } = security;
    const { tracer } = options.traces ?? {};
    const transport = openZmqTransport({
      node: node.id as NodeName,
      boot: options.boot,
      bind: formatEndpoint(peer),
      ...(node.advertise !== null && { advertise: formatEndpoint(node.advertise) }),
      clock: systemClock,
      log: options.log,
      ...(tracer && { within: (traceparent, _channel, run) => tracer.runInSpan(traceparent, run) }),
      ...(curve !== null && { curve: await readKeys(curve.secretKeyFile, curve.allowed) }),
    });
    return new NodeCluster(transport, options);
  }

  /** Answers other nodes' requests about this node's permits, queues, calendars, keys and drain. */
  serve(
    { permits, queues, calendars, keys, drain }: {
      readonly permits: PermitsDriver;
      readonly queues: QueueSettingsCache;
      readonly calendars: CalendarCache;
      readonly keys: KeyCache;
      readonly drain: () => void;
    },
  ): void {
    const { calls } = this.cluster;
    calls.serve(CALENDAR, (update) => calendars.apply(update as CalendarUpdate));
    calls.serve(KEY, (update) => keys.apply(update as KeyUpdate));
    calls.serve(QUEUE, (word) => {
      const { settings, version } = word as SettingsMessage;
      queues.apply(settings, version);
    });
    calls.serve(CLAIM, (call) => {
      const { queue, gates } = call as ClaimCall;
      permits.called(laneOf(queue), gates);
    });
    calls.serve(DRAIN, drain);
    queues.onChange((settings, version) => {
      const word: SettingsMessage = { settings, version };
      for (const { boot } of this.#others()) void calls.askUntilHandled(boot, QUEUE, word);
    });
  }

  /** Asks another node to claim again from a limiter of this node. It may be lost: the node claims periodically anyway. */
  callForClaims(to: InstanceId, call: ClaimCall): void {
    this.cluster.calls.tell(to, CLAIM, call);
  }

  /** Broadcasts a committed change of a calendar to the other nodes. */
  broadcastCalendar(update: CalendarUpdate): void {
    for (const { boot } of this.#others()) {
      void this.cluster.calls.askUntilHandled(boot, CALENDAR, update);
    }
  }

  /** Broadcasts a committed change of a key to the other nodes. */
  broadcastKey(update: KeyUpdate): void {
    for (const { boot } of this.#others()) {
      void this.cluster.calls.askUntilHandled(boot, KEY, update);
    }
  }

  /** Every node as users see it, this one first. `fences`: how many shards each owns. */
  views(): NodeView[] {
    const shards = new Map<string, number>();
    for (const { owner } of this.cluster.fences()) {
      if (owner !== null) shards.set(owner.boot, (shards.get(owner.boot) ?? 0) + 1);
    }
    return this.cluster.members().map((member, at) =>
      viewOf(member, {
        scheme: new URL(this.#options.url).protocol,
        running: at === 0 ? this.#options.running() : member.load?.running ?? 0,
        shards: shards.get(member.boot) ?? 0,
      })
    );
  }

  /** Starts draining another node; false when there is none of that name. Rejects with a `Fault`. */
  async drain(name: string): Promise<boolean> {
    const member = this.#others().find((other) => other.name === name);
    if (member === undefined) return false;
    await this.cluster.calls.ask(member.boot, DRAIN, null);
    return true;
  }

  /** Closes the node's transport. */
  close(): Promise<void> {
    return this.#transport.close();
  }

  #others(): MemberView[] {
    return this.cluster.members().slice(1).filter(({ state }) =>
      state !== "dead" && state !== "left"
    );
  }
}

/** `scheme` is this node's: all nodes of a cluster have HTTPS, or none. */
function viewOf(
  { name, state, meta }: MemberView,
  { scheme, running, shards }: {
    readonly scheme: string;
    readonly running: number;
    readonly shards: number;
  },
): NodeView {
  return {
    id: name,
    state,
    roles: meta.roles,
    http: meta.http === "" ? null : `${scheme}//${meta.http}`,
    peer: meta.peer,
    load: { running, slots: meta.slots },
    shards,
    version: meta.version,
  };
}

/** The `host:port` of `url`. One that stands for all interfaces, as in a container, gets the host of `peer`. */
function reachableHost(url: string, peer: string): string {
  return url.replace(/^https?:\/\//, "").replace(
    /^(0\.0\.0\.0|\[::\])/,
    peer.slice(0, peer.lastIndexOf(":")),
  );
}

/** The addresses of a host name now; an address stands for itself. */
async function addressesOf(host: string): Promise<readonly string[]> {
  if (host === "localhost") return ["127.0.0.1"];
  if (/^[\d.]+$/.test(host) || host.startsWith("[")) return [host];
  const found = await Promise.allSettled([
    Deno.resolveDns(host, "A"),
    Deno.resolveDns(host, "AAAA").then((all) => all.map((one) => `[${one}]`)),
  ]);
  const addresses = found.flatMap((one) => one.status === "fulfilled" ? one.value : []);
  if (addresses.length === 0) throw new Error(`${host} does not resolve to an address`);
  return addresses;
}
