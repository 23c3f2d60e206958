/**
 * OwnAddress: the address at which other machines reach a node that listens on all interfaces.
 * @module
 */
import { isLoopback, parseEndpoint } from "../../config/endpoint.ts";
import { Fault } from "../../runtime/fault.ts";

const LINK_LOCAL = /^(169\.254\.|fe80:)/i;
const CONNECT_MS = 5_000;
const DEFAULT_PORTS: readonly (readonly [scheme: RegExp, port: number])[] = [
  [/^rediss?-sentinel:/, 26_379],
  [/^redis/, 6379],
  [/^postgres/, 5432],
  [/^mongodb:/, 27_017],
];

/**
 * The machine's only address of the family of `wildcard`, or else the one from which it reaches the store. Rejects with
 * a `Fault`, which is retryable while the store is unreachable.
 */
export async function ownAddress(wildcard: string, storeUrl: string): Promise<string> {
  const family = wildcard.includes(":") ? "IPv6" : "IPv4";
  const addresses = Deno.networkInterfaces()
    .flatMap((one) => one.family === family ? one.address : [])
    .filter((address) => !isLoopback(address) && !LINK_LOCAL.test(address));
  const address = addresses.length > 1 ? await addressTowards(storeUrl) : addresses[0];
  if (address !== undefined && addresses.includes(address)) return address;
  throw new Fault("transport.open", "mismatch", {
    message: `can't tell at which ${family} address other nodes reach this machine, which has ` +
      `${addresses.join(", ") || "none"}: set --advertise HOST:PORT`,
  });
}

/** Undefined when the URL names no server, as with a socket file or `mongodb+srv`. */
async function addressTowards(storeUrl: string): Promise<string | undefined> {
  const port = DEFAULT_PORTS.find(([scheme]) => scheme.test(storeUrl))?.[1];
  const hosts = /\/\/(?:[^/]*@)?([^/?]*)/.exec(storeUrl)?.[1]?.split(",") ?? [];
  const servers = hosts.flatMap((one) =>
    parseEndpoint(one) ?? parseEndpoint(`${one}:${port}`) ?? []
  );
  if (servers.length === 0) return undefined;
  const signal = AbortSignal.timeout(CONNECT_MS);
  return await Promise.any(servers.map(async ({ host, port }) => {
    using connection = await Deno.connect({ hostname: host, port, signal });
    return connection.localAddr.hostname;
  })).catch(({ errors: [cause] }: AggregateError) => {
    const message = `can't connect to the store to learn this machine's address: ${cause.message}`;
    throw new Fault("store.open", "unavailable", { message });
  });
}
