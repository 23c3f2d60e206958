/**
 * The node's part in a cluster: transport, membership and shards, and the messages between nodes about attempts,
 * queues, calendars, keys and drains.
 * @module
 */
import type { Dispatcher } from "../actors/dispatch/dispatcher_driver.ts";
import { linkOf, type PeerLink } from "../actors/dispatch/peer_handlers_driver.ts";
import { PeerSelector } from "../actors/dispatch/peer_selector.ts";
import type {
  AttemptAbort,
  AttemptDispatch,
  RemoteExecutors,
} from "../actors/dispatch/remote_executors.ts";
import type { AttemptKey } from "../actors/executor/port.ts";
import { laneOf } from "../actors/job/codec.ts";
import type { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";
import { VersionGate } from "../actors/versions/version_gate.ts";
import { type Endpoint, formatEndpoint } from "../config/endpoint.ts";
import { hasRole, slotsOf } from "../config/roles.ts";
import type { Config } from "../config/schema.ts";
import type { KeyCache, KeyUpdate } from "../services/keys/key_cache.ts";
import type { CalendarCache, CalendarUpdate } from "../services/calendars/calendar_cache.ts";
import type { Peers } from "../services/events/peers.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import type { NodeView, QueueSettings } from "../services/jobs/service.ts";
import { Cluster } from "../runtime/cluster/cluster_driver.ts";
import { Fault } from "../runtime/fault.ts";
import { type InstanceId, type NodeName, versionOfInstance } from "../runtime/ids.ts";
import type { MemberView } from "../runtime/membership/swim_events.ts";
import { systemClock } from "../runtime/system/system_clock.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import type { Transport } from "../runtime/transport/port.ts";
import { PROTOCOL } from "../runtime/transport/wire/message.ts";
import { readKeys } from "../runtime/transport/zmq/keys.ts";
import { openZmqTransport } from "../runtime/transport/zmq/driver.ts";
import { VERSION } from "../version.ts";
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

const RUN = "attempt/run";
const ABORT = "attempt/abort";
const CONFIRM = "attempt/confirm";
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
  /** Attempts that run on other nodes. */
  readonly away: RemoteExecutors;
  /** For jobs whose handler only some nodes have. */
  readonly link: PeerLink;
  /** Event feeds of other nodes. */
  readonly peers: Peers;
  /** The same for those of them that answer the API. */
  readonly gateways: Peers;
  /** Which features all nodes can read. */
  readonly versions: VersionGate = new VersionGate(() => this.cluster.versions());
  readonly #transport: Transport;
  readonly #peers: PeerSelector;
  readonly #options: NodeClusterOptions;

  private constructor(transport: Transport, options: NodeClusterOptions) {
    const { config, boot, url, running, log } = options;
    this.#options = options;
    this.#transport = transport;
    this.#peers = new PeerSelector(systemClock, Math.random);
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
    this.away = {
      boot,
      // A node without a session is not chosen: its attempts would soon count as lost.
      pick: () => this.#peers.pick(this.#others().filter(({ boot }) => this.cluster.isAlive(boot))),
      run: (at, dispatch, refused) => void this.#run(at, { dispatch, refused }),
      abort: (at, key) => this.cluster.calls.tell(at, ABORT, key),
      // Finds out whether a start was lost there.
      confirm: (at, key) => void this.cluster.calls.askUntilHandled(at, CONFIRM, key),
    };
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

  /** Answers other nodes' requests about this node's attempts, queues, calendars, keys and drain. */
  serve(
    { dispatcher, permits, queues, calendars, keys, drain, mayWork }: {
      readonly dispatcher: Dispatcher;
      readonly permits: PermitsDriver;
      readonly queues: QueueSettingsCache;
      readonly calendars: CalendarCache;
      readonly keys: KeyCache;
      readonly drain: () => void;
      /** True while new work may be started here. */
      readonly mayWork: () => boolean;
    },
  ): void {
    const { calls } = this.cluster;
    calls.serve(RUN, (dispatch) => mayWork() && dispatcher.accept(dispatch as AttemptDispatch));
    calls.serve(ABORT, (body) => {
      const { token, reason } = body as AttemptAbort;
      dispatcher.abort(token, reason);
    });
    calls.serve(CONFIRM, (key) => dispatcher.confirm(key as AttemptKey));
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

  /** Sends an attempt to that instance; false: it has no slot. The attempt's span is a child of the dispatch's. */
  async #ship(boot: InstanceId, dispatch: AttemptDispatch): Promise<boolean> {
    const { calls } = this.cluster;
    const { order } = dispatch;
    const { traces } = this.#options;
    const to = () => this.#others().find((member) => member.boot === boot)?.name ?? boot;
    const span = order.trace && traces?.dispatch(order, { ...order.trace, to: to() });
    if (span === undefined) return await calls.ask(boot, RUN, dispatch) === true;
    const { traceparent } = span;
    const trace = { ...order.trace, parent: traceparent };
    try {
      const traced = { ...dispatch, order: { ...order, trace } };
      const taken = await calls.ask(boot, RUN, traced, { traceparent }) === true;
      span.end(taken ? undefined : NO_ROOM);
      return taken;
    } catch (error) {
      span.end(error as Error);
      throw error;
    }
  }

  /** An order without an answer is settled by asking whether the attempt runs there. */
  async #run(
    boot: InstanceId,
    { dispatch, refused }: { readonly dispatch: AttemptDispatch; readonly refused: () => void },
  ): Promise<void> {
    const { calls } = this.cluster;
    try {
      if (await this.#ship(boot, dispatch)) return;
      this.#peers.markFull(boot);
      refused();
    } catch (error) {
      const undelivered = error instanceof Fault && error.code !== "timeout";
      if (undelivered) return refused();
      void calls.askUntilHandled(boot, CONFIRM, dispatch.order.key);
    }
  }
}

const NO_ROOM = { name: "NoRoom", message: "the node has no room" };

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
