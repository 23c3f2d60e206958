/**
 * Network: checks the node's addresses, and the proxy at its public one.
 * @module
 */
import { type Endpoint, formatEndpoint, isLoopback, isWildcard } from "../../config/endpoint.ts";
import { givenPeer, isShared } from "../../config/peer.ts";
import { requiresAuthentication } from "../../config/relations.ts";
import { processCount } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";
import { GATEWAY_LIMITS } from "../../gateway/limits.ts";
import { readKeys } from "../../runtime/transport/zmq/keys.ts";
import { advertisedBy } from "../joining/identity.ts";
import { NEEDS_CLUSTER_KEY } from "../joining/open_cluster.ts";
import { nodesOf } from "../processes/layout.ts";
import {
  error,
  type Finding,
  type Findings,
  note,
  ok,
  reasonOf,
  warning,
} from "../../runtime/finding.ts";

/** How long the public address may take to answer, and a stream to begin, ms. */
const ANSWER_MS = 5_000;

/** The running node of the configuration (own_node.ts). */
export interface OwnNode {
  /** The ports at which other nodes reach its processes. */
  readonly peerPorts: readonly number[];
}

/** Who can reach the API, and how. */
export function* checkApi({ node, security }: Config, own: OwnNode | undefined): Findings {
  yield checkPort("node.http", node.http, own !== undefined);
  if (isLoopback(node.http.host)) return;
  if (!requiresAuthentication(security)) {
    yield warning(
      "security.insecure",
      "anyone who can reach the port can run jobs: set security.keys",
    );
  } else if (node.tls === null && !node.hosts.publicUrl?.startsWith("https:")) {
    yield warning(
      "node.tls",
      "API keys cross the network in plain text: configure TLS, or add a proxy's https:// " +
        "URL to node.hosts",
    );
  }
}

/** How other nodes reach this one. */
export async function* checkPeer(config: Config, own: OwnNode | undefined): Findings {
  const { node, store, security: { curve } } = config;
  const given = givenPeer(node);
  if (given === null) {
    if (isShared(store) && node.processes === 1) yield checkUnsetPeer(config);
    if (isShared(store) && node.peer !== null) yield* checkClusterKey(curve);
    return;
  }
  const processes = nodesOf(node, { count: processCount(node), freePort: () => 0 });
  for (const { peer, advertise } of processes) {
    yield checkPort("node.peer", peer, own?.peerPorts.includes((advertise ?? peer).port) ?? false);
  }
  try {
    const { host } = await advertisedBy(config) ?? given;
    const hasRemoteSeeds = node.seeds.some((seed) => !isLoopback(seed.host));
    if (isWildcard(host) || isLoopback(host) && hasRemoteSeeds) {
      yield error(
        "node.advertise",
        `other machines can't reach ${host}: use this machine's address`,
      );
    } else if (isWildcard(given.host)) yield ok("node.advertise", `other nodes connect to ${host}`);
  } catch (thrown) {
    yield error("node.advertise", reasonOf(thrown));
  }
  yield* checkClusterKey(curve);
}

async function* checkClusterKey(curve: Config["security"]["curve"]): Findings {
  if (curve === null) return;
  const { publicKey, second } = await readKeys(curve.secretKeyFile, curve.allowed);
  yield ok("security.curve", `the public key, which all nodes must share, is ${publicKey}`);
  if (second === undefined) return;
  const [which, step] = second.isNext ? ["next", "switch"] : ["previous", "finish"];
  yield warning(
    "security.curve",
    `the ${which} key, ${second.publicKey}, is accepted too: when all nodes run with this file, ` +
      `go on with orrery keygen FILE --rotate ${step}`,
  );
}

function checkUnsetPeer({ node, security }: Config): Finding {
  if (node.peer === null) {
    return warning(
      "node.peer",
      "no other node can join this one: remove the setting to allow that",
    );
  }
  return security.curve === null && requiresAuthentication(security)
    ? warning("node.peer", `no other node can join this one, because ${NEEDS_CLUSTER_KEY}`)
    : ok(
      "node.peer",
      "only nodes on this machine can join, and with API keys only with a cluster key; see docs/cluster.md",
    );
}

/** Tells whether a program of this machine listens there. */
export function isInUse(endpoint: Endpoint): boolean {
  return checkPort("", endpoint, false).level === "warning";
}

function checkPort(field: string, endpoint: Endpoint, isOwn: boolean): Finding {
  const address = formatEndpoint(endpoint);
  try {
    Deno.listen({ hostname: endpoint.host, port: endpoint.port }).close();
    return ok(field, `${address} is free`);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.AddrInUse)) {
      return error(field, `can't listen on ${address}: ${reasonOf(thrown)}`);
    }
    return isOwn
      ? ok(field, `this node is running, and listens on ${address}`)
      : warning(field, `${address} is in use: unless that is this node, choose another port`);
  }
}

/** Asks a running node through its public address. `key` is needed for streams, if the node has keys. */
export async function* checkProxy(url: string, key: string | undefined): Findings {
  const ask = (path: string, init: RequestInit = {}) =>
    fetch(url + path, { ...init, redirect: "manual", signal: AbortSignal.timeout(ANSWER_MS) });
  const health = await ask("/healthz").then(
    async (answer) => (await answer.text()).includes('"alive"') ? null : `status ${answer.status}`,
    (thrown) => reasonOf(thrown.cause ?? thrown),
  );
  if (health !== null) {
    return yield warning(
      "proxy",
      `no node answers at ${url}/healthz (${health}); see docs/proxies.md`,
    );
  }
  yield ok("proxy", `a node answers at ${url}`);
  // The node refuses this method without reading the body, and may close the connection meanwhile.
  const body = new Uint8Array(GATEWAY_LIMITS.bulkBytesMax);
  const upload = await ask("/healthz", { method: "POST", body }).catch(() => null);
  await upload?.body?.cancel();
  if (upload?.status === 413) {
    yield warning(
      "proxy",
      "the proxy refuses large bulk submissions: raise client_max_body_size or its equivalent",
    );
  }
  try {
    const stream = await ask("/events", { headers: key ? { authorization: `Bearer ${key}` } : {} });
    for await (const _ of stream.body ?? []) break;
    const say = stream.status === 401 && !key ? note : warning;
    yield stream.ok
      ? ok("proxy", "event streams pass through")
      : say("proxy", `streams were not checked (status ${stream.status}): set ORRERY_KEY`);
  } catch {
    yield warning(
      "proxy",
      "the proxy buffers event streams: turn off its buffering and compression",
    );
  }
}
