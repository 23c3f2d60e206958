/**
 * Decides whether a node listens for other nodes. One that doesn't loads none of the cluster's modules.
 * @module
 */
import { isShared, LOOPBACK_PEER } from "../../config/peer.ts";
import type { Config } from "../../config/schema.ts";
import { Fault } from "../../runtime/fault.ts";
import type { NodeCluster, NodeClusterOptions } from "../cluster.ts";

/** The node's part in a cluster, or else why it has none, and what to do about that. */
export type Joining =
  | { readonly cluster: NodeCluster; readonly whyAlone?: undefined }
  | { readonly cluster?: undefined; readonly whyAlone: string };

/** A port without a key would let any program on the machine bypass the API's keys. */
export const NEEDS_CLUSTER_KEY = "its API asks for keys, so its links need one too: set " +
  "security.curve on all nodes (orrery keygen creates the key)";

export async function openCluster(
  options: NodeClusterOptions & { readonly asksForKeys: boolean },
): Promise<Joining> {
  const { peer, seeds, roles } = options.config.node;
  if (peer === null) return { whyAlone: 'node.peer is null: remove it, or set it to "auto"' };
  if (!isShared(options.config.store)) return { whyAlone: "its store is a file" };
  const { NodeCluster } = await import("../cluster.ts");
  if (peer !== "auto") return { cluster: await NodeCluster.open(peer, options) };
  const alone = (whyAlone: string): Joining => {
    if (seeds.length === 0 && roles.length > 1) return { whyAlone };
    const message = `a node with seeds or a single role needs a cluster, but ${whyAlone}`;
    throw new Fault("transport.open", "mismatch", { message });
  };
  if (hasKeylessPort(options.config) && options.asksForKeys) return alone(NEEDS_CLUSTER_KEY);
  try {
    return { cluster: await NodeCluster.open(LOOPBACK_PEER, options) };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    options.log("warn", `no other node can join this one: ${error.message}`, {
      event: "config.warning",
    });
    return alone(error.message);
  }
}

/** For when the API gets its first key: closes a port that nobody asked for, unless other nodes use it. */
export async function guardKeylessPort(
  { cluster, config, log }: Pick<NodeClusterOptions, "config" | "log"> & {
    readonly cluster?: NodeCluster | undefined;
  },
): Promise<void> {
  if (cluster === undefined || !hasKeylessPort(config)) return;
  if (cluster.nodes.others().length === 0) return await cluster.close();
  const message =
    "any program on this machine can join this cluster, and a node that restarts can't, because " +
    NEEDS_CLUSTER_KEY;
  log("warn", message, { event: "config.warning" });
}

/** Tells whether nobody has asked for its port for other nodes, and no key protects that. */
export function hasKeylessPort({ node, security }: Config): boolean {
  return node.peer === "auto" && security.curve === null;
}
