/**
 * Peer: what `node.peer` means.
 * @module
 */
import { storeKindOf } from "../runtime/store/kinds.ts";
import type { Endpoint } from "./endpoint.ts";
import type { Config } from "./schema.ts";

/** Where a node listens for other nodes when it chooses by itself. */
export const LOOPBACK_PEER: Endpoint = { host: "127.0.0.1", port: 0 };

/** The address that the configuration gives, if any. */
export function givenPeer({ peer }: Pick<Config["node"], "peer">): Endpoint | null {
  return peer === "auto" ? null : peer;
}

/** Tells whether other nodes can use this store, too. */
export function isShared({ url }: Config["store"]): boolean {
  return storeKindOf(url)?.shared === true;
}
