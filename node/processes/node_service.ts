/**
 * What the API tells about the node's process, and does to it: readiness, load, metrics, handlers and drains.
 * @module
 */
import type { Executor } from "../../dispatch/executor.ts";
import type { Slots } from "../../dispatch/slots.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type { NodeService, NodeView } from "../../services/jobs/service.ts";
import { VERSION } from "../../runtime/version.ts";
import type { NodeCluster } from "../cluster.ts";
import type { Metrics } from "../metrics/metrics.ts";
import type { NodeOptions } from "../options.ts";
import { forSharedPort } from "./shared_port.ts";

/** The service of the node that listens at `url`. */
export function nodeServiceOf(
  { system, slots, executor, cluster, metrics }: {
    readonly system: NodeSystem;
    readonly slots: Slots;
    readonly executor: Executor;
    readonly cluster?: NodeCluster | undefined;
    readonly metrics?: Metrics | undefined;
  },
  { url, options }: { readonly url: string; readonly options: NodeOptions },
): NodeService {
  const { config, siblings } = options;
  const { id, roles } = config.node;
  const load = () => ({ running: slots.running, slots: slots.total });
  const alone = (): NodeView => ({
    id,
    state: system.readiness().reasons.includes("draining") ? "draining" : "alive",
    roles,
    http: url,
    peer: null,
    load: load(),
    shards: system.owned().length,
    version: VERSION,
  });
  const node: NodeService = {
    node: id,
    readiness: () => system.readiness(),
    shards: () => system.shards(),
    load,
    nodes: () => Promise.resolve(cluster?.views() ?? [alone()]),
    metrics: metrics && (() => metrics.render()),
    handlers: () => executor.status(),
    reloadHandlers: () => executor.reload(),
    drain: (name) => {
      if (name !== id) return cluster?.drain(name) ?? Promise.resolve(false);
      options.onDrain?.();
      return Promise.resolve(true);
    },
  };
  return siblings && cluster
    ? forSharedPort(node, { ids: siblings, cluster: cluster.cluster })
    : node;
}
