/**
 * OwnNode: finds out whether the node of this configuration is running, so that its ports and its store are rightly in use.
 *
 * A node of another project may have the same port and id, so only its fingerprint counts (../fingerprint.ts).
 * @module
 */
import { get as httpGet } from "node:http";
import { get as httpsGet } from "node:https";
import { formatEndpoint, isWildcard } from "../../config/endpoint.ts";
import { isShared } from "../../config/peer.ts";
import type { Config } from "../../config/schema.ts";
import { FINGERPRINT_HEADER } from "../../gateway/routes/operations.ts";
import { listedNodeOf } from "../../runtime/roster/session_notes.ts";
import { fileFingerprint, sessionFingerprint } from "../fingerprint.ts";
import { openConfiguredStore } from "../store_retry.ts";
import { isInUse, type OwnNode } from "./network.ts";

const ANSWER_MS = 5_000;

/**
 * Undefined: nothing listens at `node.http`, or something else does. `isNamed`: the user has set `node.id`. A shared
 * store is opened, so it must exist.
 */
export async function findOwnNode(config: Config, isNamed: boolean): Promise<OwnNode | undefined> {
  if (!isInUse(config.node.http)) return undefined;
  const fingerprint = await askFingerprint(config.node);
  if (fingerprint === undefined) return undefined;
  if (!isShared(config.store)) {
    return fingerprint === fileFingerprint(config.store) ? { peerPorts: [] } : undefined;
  }
  const listed = await listNodes(config).catch(() => []); // Other checks say what is wrong with the store.
  const found = listed.find(({ boot }) => sessionFingerprint(boot) === fingerprint);
  if (found === undefined) return undefined;
  // The processes of one command have its id with a number.
  const idOf = (name: string) => config.node.processes === 1 ? name : name.replace(/-\d+$/, "");
  if (isNamed && idOf(found.node) !== config.node.id) return undefined;
  const own = listed.filter(({ node }) => idOf(node) === idOf(found.node));
  return { peerPorts: own.map(({ peer }) => Number(peer.split(":").at(-1))) };
}

async function listNodes(config: Config) {
  const store = await openConfiguredStore({ config, log: () => {}, onlyReads: true }, undefined);
  try {
    return (await store.sessions()).map(listedNodeOf);
  } finally {
    await store.close();
  }
}

/** It sends no key. The certificate isn't verified, because it is for the node's public name, not for this address. */
function askFingerprint({ http, tls }: Config["node"]): Promise<string | undefined> {
  const address = formatEndpoint(isWildcard(http.host) ? { ...http, host: "localhost" } : http);
  const options = {
    agent: false,
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(ANSWER_MS),
  };
  const [get, scheme] = tls === null ? [httpGet, "http"] : [httpsGet, "https"];
  return new Promise((resolve) => {
    get(`${scheme}://${address}/healthz`, options, (answer) => {
      resolve(answer.headers[FINGERPRINT_HEADER]?.toString());
      answer.destroy();
    }).on("error", () => resolve(undefined));
  });
}
