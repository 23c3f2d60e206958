/**
 * The node's part in a cluster: transport, membership and shards.
 * @module
 */
import { type Channel, Nodes } from "../runtime/cluster/nodes_driver.ts";
import { type NodeVersion, VersionGate } from "../services/versions/version_gate.ts";
import { type Endpoint, formatEndpoint } from "../config/endpoint.ts";
import { hasRole, slotsOf } from "../config/roles.ts";
import type { Config } from "../config/schema.ts";
import { Cluster } from "../runtime/cluster/cluster_driver.ts";
import type { InstanceId, NodeName } from "../runtime/ids.ts";
import type { Load } from "../runtime/membership/messages.ts";
import type { Store } from "../runtime/store/port.ts";
import { systemClock } from "../runtime/system/system_clock.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import type { Transport } from "../runtime/transport/port.ts";
import { PROTOCOL } from "../runtime/transport/wire/message.ts";
import { type CurveKeys, fingerprintOf, readKeys } from "../runtime/transport/zmq/keys.ts";
import { openZmqTransport } from "../runtime/transport/zmq/driver.ts";
import { VERSION } from "../runtime/version.ts";
import { watchAddress } from "./joining/address_fault.ts";
import { readMemberVersions } from "./joining/member_versions.ts";
import type { NodeTraces } from "./traces/node_traces.ts";

export interface NodeClusterOptions {
  readonly config: Config;
  readonly boot: InstanceId;
  readonly log: Log;
  /** Where the node listens, e.g. `http://127.0.0.1:8080`. */
  readonly url: string;
  /** How busy this node is. */
  readonly load: () => Load;
  /** Another node asks this one to drain. */
  readonly onDrain: () => void;
  /** Absent: tracing is off. */
  readonly traces?: NodeTraces | undefined;
}

export class NodeCluster {
  readonly cluster: Cluster;
  readonly nodes: Nodes;
  /** Which features all nodes can read. */
  readonly versions: VersionGate = new VersionGate(() =>
    this.cluster.versions() ?? this.#firstVersions
  );
  readonly #drains: Channel<null, void>;
  readonly #transport: Transport;
  #firstVersions: readonly NodeVersion[] | undefined;

  private constructor(
    transport: Transport,
    keys: CurveKeys | undefined,
    options: NodeClusterOptions,
  ) {
    const { config, boot, url, load, log } = options;
    this.#transport = transport;
    const { node } = config;
    this.cluster = new Cluster({
      clock: systemClock,
      transport,
      key: keys && fingerprintOf(keys),
      secondKey: keys?.second?.fingerprint,
      addressFault: watchAddress(transport.address, node),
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
      load,
      log,
    });
    this.nodes = new Nodes(boot, this.cluster);
    this.#drains = this.nodes.channel("node/drain", (_: null) => options.onDrain());
  }

  /** Opens the node's transport at `peer`. */
  static async open(peer: Endpoint, options: NodeClusterOptions): Promise<NodeCluster> {
    const { node, security } = options.config;
    const { curve } = security;
    const { tracer } = options.traces ?? {};
    const keys = curve === null ? undefined : await readKeys(curve.secretKeyFile, curve.allowed);
    const transport = openZmqTransport({
      node: node.id as NodeName,
      boot: options.boot,
      bind: formatEndpoint(peer),
      ...(node.advertise !== null && { advertise: formatEndpoint(node.advertise) }),
      clock: systemClock,
      log: options.log,
      ...(tracer && { within: (traceparent, _channel, run) => tracer.runInSpan(traceparent, run) }),
      ...(keys && { curve: keys }),
      keyAt: (address) => opened.cluster.keyAt(address),
    });
    const opened: NodeCluster = new NodeCluster(transport, keys, options);
    return opened;
  }

  /** Lets the gate answer before the node has joined, when it loads its handlers. Rejects as the store does. */
  async readVersions(store: Store): Promise<void> {
    this.#firstVersions = await readMemberVersions(store);
  }

  /** Starts draining another node; false when there is none of that name. Rejects with a `Fault`. */
  async drain(name: string): Promise<boolean> {
    // One that takes no part may still be reached.
    const living = this.cluster.members().filter(({ state }) =>
      state !== "dead" && state !== "left"
    );
    const member = [...this.nodes.others(), ...living].find((other) => other.name === name);
    if (member === undefined) return false;
    await this.#drains.ask(member.boot, null);
    return true;
  }

  /** Closes the node's transport. */
  close(): Promise<void> {
    return this.#transport.close();
  }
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
