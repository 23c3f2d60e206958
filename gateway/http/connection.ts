/**
 * Connection: the network connection that a request came over.
 * @module
 */
import type { Context } from "../../deps.ts";

/** What the platform knows of a request beside itself. */
export interface Connection {
  readonly remoteAddr?: Deno.Addr;
  /** The node itself repeats the request, which has counted towards its key's rate already. */
  readonly isRepeated?: boolean;
}

/** The address at the other end of a request's connection. */
export function addressOf(context: Context): string | undefined {
  const address = (context.env as Connection | undefined)?.remoteAddr;
  return address !== undefined && "hostname" in address ? address.hostname : undefined;
}
