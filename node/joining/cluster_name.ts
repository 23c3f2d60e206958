/**
 * ClusterName: the store records which cluster it belongs to, and nodes of another name, or none, don't start on it.
 *
 * Invariant: node.CN1. Only a ready node records its name: one that can't join the members must not lock them out.
 * @module
 */
import type { Config } from "../../config/schema.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { readFact, writeFact } from "./store_facts.ts";

/** How often a node that waits to join reads the name, and one that couldn't record it tries again, ms. */
const LOOK_EVERY_MS = 1_000;

interface Naming {
  readonly store: Pick<Store, "load" | "apply">;
  readonly config: Pick<Config, "cluster" | "shards">;
  readonly clock: Clock;
}

interface Recorded {
  readonly name: string | null;
  /** The id for the next change. */
  readonly next: ActorId;
}

/** What the store has recorded. Rejects with a Fault `mismatch` if that is a name, and not the configured one. */
export async function checkClusterName(
  { store, config }: Omit<Naming, "clock">,
): Promise<Recorded> {
  const recorded = await read(store);
  const [{ name }, own] = [recorded, config.cluster.name];
  if (name === null || name === own) return recorded;
  throw mismatch(
    `this store belongs to the cluster "${name}", but this node ` +
      (own === null ? "has no cluster name" : `to "${own}"`) +
      `. Check store.url. If the node is meant for "${name}", set cluster.name or ` +
      "ORRERY_CLUSTER_NAME to that. To rename the cluster, or to use a copy of its store, see " +
      "--forget-name in orrery prepare-store --help",
  );
}

/**
 * Records the node's name once it is `ready` (node.CN1). Rejects like {@link checkClusterName} if the store gets
 * another one first.
 */
export async function claimClusterName(
  node: Naming & { readonly log: Log },
  ready: Promise<void>,
): Promise<void> {
  const { clock, log, config: { cluster: { name } } } = node;
  let isReady = false;
  const becameReady = ready.then(() => isReady = true);
  for (;;) {
    const pause = delay(LOOK_EVERY_MS, { clock });
    await (isReady ? pause : Promise.race([pause, becameReady]));
    if (isReady && name === null) return;
    try {
      const recorded = await checkClusterName(node);
      if (!isReady || name === null) continue;
      if (recorded.name === name) return;
      if (await write(recorded.next, name, node)) {
        return log("info", `the store now belongs to the cluster "${name}"`, {
          event: "cluster.named",
        });
      }
      await checkClusterName(node);
    } catch (error) {
      if (!(error instanceof Fault) || error.code === "mismatch") throw error;
    }
  }
}

/** Removes the store's name; false if it has none. Rejects with a `Fault`, also if its name isn't `name`. */
export async function forgetClusterName(name: string, naming: Naming): Promise<boolean> {
  for (;;) {
    const recorded = await read(naming.store);
    if (recorded.name === null) return false;
    if (recorded.name !== name) {
      throw mismatch(
        `this store belongs to the cluster "${recorded.name}", not "${name}", and keeps its ` +
          "name: check store.url",
      );
    }
    if (await write(recorded.next, "", naming)) return true;
  }
}

async function read(store: Naming["store"]): Promise<Recorded> {
  const { value, next } = await readFact(store, "cluster-name");
  return { name: value || null, next };
}

/** False if another change came first. */
function write(next: ActorId, value: string, { store, config, clock }: Naming): Promise<boolean> {
  return writeFact(store, { value, atMs: clock.wallMs(), next }, config.shards);
}

function mismatch(message: string): Fault {
  return new Fault("store.open", "mismatch", { message });
}
