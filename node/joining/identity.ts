/**
 * Identity: the id and the advertised address of a node whose configuration leaves them open.
 *
 * A node that starts under the id of another one displaces it. So a chosen id rests on something that only one process
 * can hold, and that it gets back when it restarts: its address, or on loopback, where ports change, a lock on a file.
 * @module
 */
import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { type Endpoint, formatEndpoint, isLoopback, isWildcard } from "../../config/endpoint.ts";
import { givenPeer, isShared } from "../../config/peer.ts";
import type { Config } from "../../config/schema.ts";
import { openConfiguredStore } from "../store_retry.ts";
import { hasKeylessPort } from "./open_cluster.ts";
import { asksForKeys } from "./required_keys.ts";
import { ownAddress } from "./own_address.ts";

/** Held until the process ends. */
const locks: Deno.FsFile[] = [];

/** `isNamed`: the user has set `node.id`. Rejects like {@link ownAddress}, or as the store does. */
export async function withIdentity(config: Config, isNamed: boolean): Promise<Config> {
  const { node, store } = config;
  if (node.peer === null || !isShared(store)) return config;
  const advertise = await advertisedBy(config);
  const address = advertise ?? givenPeer(node);
  const idOf = async (): Promise<string> => {
    if (address !== null && !isLoopback(address.host)) return isNamed ? node.id : idAt(address);
    // A given id is locked too, so that no other node chooses it.
    if (takes(node.id, store.url) || isNamed) return node.id;
    if (await isSuccessor(config)) return node.id;
    for (let n = 2;; n++) if (takes(`${node.id}${n}`, store.url)) return `${node.id}${n}`;
  };
  return { ...config, node: { ...node, advertise, id: await idOf() } };
}

/** A node that won't open a port for others replaces a lone one. A larger cluster doesn't admit it. */
async function isSuccessor(config: Config): Promise<boolean> {
  if (!hasKeylessPort(config)) return false;
  // The node gives the store's warnings when it opens it for good.
  const store = await openConfiguredStore({ config, log: () => {} }, undefined);
  try {
    return await asksForKeys({ config }, store);
  } finally {
    await store.close();
  }
}

/** What a node tells the others in place of the address that it listens on. */
export async function advertisedBy({ node, store }: Config): Promise<Endpoint | null> {
  const peer = givenPeer(node);
  if (node.advertise !== null || peer === null || !isWildcard(peer.host)) return node.advertise;
  return { host: await ownAddress(peer.host, store.url), port: peer.port };
}

/** Such as `web1-3fa9c27b`. Machines from one image often share a host name. */
function idAt(address: Endpoint): string {
  const host = /^[\w-]{1,63}/.exec(Deno.hostname())?.[0] ?? "node";
  return `${host}-${digestOf(address.port === 0 ? crypto.randomUUID() : formatEndpoint(address))}`;
}

/** False when another process on this machine has this id in this store. */
function takes(id: string, storeUrl: string): boolean {
  const store = storeUrl.replace(/^.*?\/\/([^/]*@)?/, "").replace(/^localhost\b/, "127.0.0.1")
    .replace(/:(6379|5432|27017)\b/, "").replace(/\/0?$/, "");
  const path = `${tmpdir()}/orrery-${Deno.uid()}-${digestOf(store)}-${id}.lock`;
  try {
    const file = Deno.openSync(path, { write: true, create: true, mode: 0o600 });
    const isFree = file.tryLockSync(true);
    if (isFree) locks.push(file);
    else file.close();
    return isFree;
  } catch {
    // A node also runs without a temporary folder. If it then displaces another, that one says so.
    return true;
  }
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}
