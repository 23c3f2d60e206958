/**
 * ClusterName: whether the store takes a node with this cluster name.
 * @module
 */
import { isShared } from "../../config/peer.ts";
import type { Config } from "../../config/schema.ts";
import { type Findings, ok } from "../../runtime/finding.ts";
import type { Store } from "../../runtime/store/port.ts";
import { checkClusterName } from "../joining/cluster_name.ts";

/** Throws what the node would be refused with. */
export async function* checkName(store: Store, config: Config): Findings {
  const { name } = await checkClusterName({ store, config });
  if (name !== null) yield ok("cluster.name", `the store belongs to "${name}", like this node`);
  else if (config.cluster.name !== null) {
    yield ok("cluster.name", `the node will record "${config.cluster.name}" when it is ready`);
  } else if (isShared(config.store)) {
    yield ok("cluster.name", "none; in production, set one to keep other clusters off this store");
  }
}
