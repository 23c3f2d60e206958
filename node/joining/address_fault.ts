/**
 * AddressFault: what only a node's own machine can tell about why others don't reach the address that it advertises.
 * @module
 */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { formatEndpoint, isLoopback, isWildcard, parseEndpoint } from "../../config/endpoint.ts";
import type { Config } from "../../config/schema.ts";

/** The machine, as far as addresses go. */
export interface Machine {
  addresses(): readonly string[];
  /** What a name stands for here; empty if that isn't known. */
  resolve(host: string): Promise<readonly string[]>;
}

const THIS_MACHINE: Machine = {
  addresses() {
    try {
      return Deno.networkInterfaces().map(({ address }) => address);
    } catch {
      // Some sandboxes don't list their interfaces.
      return [];
    }
  },
  resolve: (host) =>
    lookup(host, { all: true }).then((all) => all.map(({ address }) => address), () => []),
};

/**
 * Call it at the node's start. The returned function says what is wrong with the address now, if anything is known to
 * be, in words that follow the node's name.
 */
export function watchAddress(
  advertised: string,
  { peer }: Pick<Config["node"], "peer">,
  machine: Machine = THIS_MACHINE,
): () => string | undefined {
  const { host = "" } = parseEndpoint(advertised) ?? {};
  const listening = peer === null || peer === "auto" ? undefined : peer;
  // A node on loopback is meant to be reached from its own machine only.
  if (listening === undefined || isLoopback(listening.host)) return () => undefined;
  const own = [host, listening.host].filter((one) => machine.addresses().includes(one));
  let isOnLoopback = isLoopback(host);
  if (isIP(host) === 0) {
    void machine.resolve(host).then((all) =>
      isOnLoopback ||= all.length > 0 && all.every(isLoopback)
    );
  }
  return () => {
    const lost = own.find((one) => !machine.addresses().includes(one));
    if (lost !== undefined) {
      const settings = isWildcard(listening.host)
        ? "node.advertise, if that is set"
        : `node.peer (${formatEndpoint(listening)})`;
      return `has the address ${lost}, which its machine has lost since the node started: restart ` +
        `that node, with the new address in ${settings}`;
    }
    if (!isOnLoopback) return undefined;
    return `advertises ${host}, which on its machine stands for a loopback address: set ` +
      "node.advertise to an address or name that the other machines reach, or remove the setting";
  };
}
