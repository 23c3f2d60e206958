/**
 * Relations: checks between sections, and settings that this version does not support.
 *
 * A known field that would have no effect is refused, because the user relies on it.
 * @module
 */
import { settingProblems, SHARED_STORE_FORMS } from "../runtime/store/kinds.ts";
import { sourceProblems } from "./broker_relations.ts";
import { formatEndpoint, isLoopback } from "./endpoint.ts";
import { givenPeer, isShared } from "./peer.ts";
import type { KnownSections, Problem } from "./problem.ts";
import type { Config } from "./schema.ts";
import { isSafeAddress } from "./security/oidc.ts";

/** Number of roles. */
const ROLES = 2;

/** All contradictions between valid sections. */
export function checkRelations(config: KnownSections): Problem[] {
  return [
    ...exposureProblems(config),
    ...signInProblems(config),
    ...contradictions(config),
    ...processProblems(config),
    ...storeProblems(config),
    ...alertProblems(config),
    ...keyProblems(config),
    ...sourceProblems(config),
  ];
}

/** Tells whether callers of the API must authenticate. */
export function requiresAuthentication({ keys, jwt, oidc }: Config["security"]): boolean {
  return keys.length > 0 || jwt !== null || oidc !== null;
}

/** Sign-in returns users to the dashboard's address with secrets, so that address must be safe. */
function* signInProblems({ node, security }: KnownSections): Generator<Problem> {
  if (node === undefined || security === undefined || security.oidc === null) return;
  const { publicUrl } = node.hosts;
  if (publicUrl !== null && isSafeAddress(publicUrl)) return;
  yield {
    path: "node.hosts",
    message:
      "security.oidc needs the dashboard's public URL in this list: https://…, or http://… on " +
      "this machine",
  };
}

function* exposureProblems({ node, security }: KnownSections): Generator<Problem> {
  if (node === undefined || security === undefined) return;
  if (isLoopback(node.http.host) || security.insecure || requiresAuthentication(security)) return;
  yield {
    path: "node.http",
    message:
      `other machines can reach ${formatEndpoint(node.http)} without an API key: listen on ` +
      "127.0.0.1, add keys to security.keys (orrery key create), or pass --insecure if the " +
      "network is trusted",
  };
}

function* contradictions({ node, store, security }: KnownSections): Generator<Problem> {
  if (node === undefined) return;
  if (new Set(node.roles).size < node.roles.length) {
    yield { path: "node.roles", message: "lists a role twice" };
  }
  const peer = givenPeer(node);
  const isSingle = node.peer === null || peer === null && store !== undefined && !isShared(store);
  if (peer === null && node.advertise !== null) {
    yield {
      path: "node.advertise",
      message: "this node does not listen for other nodes: set --peer HOST:PORT",
    };
  }
  if (peer === null && node.seeds.some(({ host }) => isSingle || !isLoopback(host))) {
    yield {
      path: "node.seeds",
      message: "joining a cluster needs node.peer: set --peer HOST:PORT",
    };
  }
  if (isSingle && new Set(node.roles).size < ROLES) {
    yield {
      path: "node.roles",
      message: "a single node needs both roles: set --peer, or remove the roles",
    };
  }
  if (peer === null) return;
  if (store !== undefined && !isShared(store)) {
    yield {
      path: "node.peer",
      message: `nodes of a cluster share one store: set --store ${SHARED_STORE_FORMS}`,
    };
  }
  if (security !== undefined && security.curve === null && !isLoopback(peer.host)) {
    yield {
      path: "node.peer",
      message: `other machines can reach ${formatEndpoint(peer)} without authentication: set ` +
        "security.curve (create keys with orrery keygen)",
    };
  }
}

/** Several processes are a cluster, also without `node.peer`. */
function* processProblems({ node, store, security }: KnownSections): Generator<Problem> {
  if (node === undefined || node.processes === 1 || givenPeer(node) !== null) return;
  const path = "node.processes";
  if (store !== undefined && !isShared(store)) {
    yield { path, message: `several processes share one store: set --store ${SHARED_STORE_FORMS}` };
  }
  if (security !== undefined && security.curve === null && requiresAuthentication(security)) {
    yield {
      path,
      message: "the API requires keys, but any program on this machine could join the cluster of " +
        "processes: set security.curve (create keys with orrery keygen)",
    };
  }
}

/** Settings that the store would ignore, or that its URL has too. */
function* storeProblems({ store }: KnownSections): Generator<Problem> {
  if (store === undefined) return;
  for (const { setting, message } of settingProblems(store)) {
    yield { path: `store.${setting}`, message };
  }
}

/** Rules that notify no channel, or share a name: their incidents would be the same. */
function* alertProblems({ alerts }: KnownSections): Generator<Problem> {
  if (alerts === undefined) return;
  const names = new Set<string>();
  for (const [at, { name, channels }] of alerts.rules.entries()) {
    for (const channel of channels) {
      if (Object.hasOwn(alerts.channels, channel)) continue;
      yield { path: `alerts.rules[${at}].channels`, message: `there is no channel ${channel}` };
    }
    if (names.has(name)) {
      yield {
        path: `alerts.rules[${at}].name`,
        message: `${name} is already the name of another rule`,
      };
    }
    names.add(name);
  }
}

/** Keys with the same name or secret. */
export function* duplicateKeys({ keys }: Pick<Config["security"], "keys">): Generator<Problem> {
  const seen = new Set<string>();
  for (const [at, { name, sha256 }] of keys.entries()) {
    if (seen.has(name)) {
      yield {
        path: `security.keys[${at}].name`,
        message: `${name} is already the name of another key`,
      };
    }
    if (seen.has(sha256)) {
      yield {
        path: `security.keys[${at}].sha256`,
        message: "is the same as that of an earlier key",
      };
    }
    seen.add(name).add(sha256);
  }
}

/** Includes an audit log that would never be written. */
function* keyProblems({ security, log }: KnownSections): Generator<Problem> {
  if (security === undefined) return;
  yield* duplicateKeys(security);
  const audited = security.audit === "log" ||
    (security.audit === null && requiresAuthentication(security));
  if (audited && (log?.level === "warn" || log?.level === "error")) {
    yield {
      path: "security.audit",
      message:
        `the audit log would not be printed at log.level ${log.level}: use file:PATH, or none`,
    };
  }
}
