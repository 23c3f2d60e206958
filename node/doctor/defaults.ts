/**
 * Defaults: finds the workers and queues that don't follow the configuration's `defaults`.
 *
 * Workers aren't stored, so it asks the node that runs at the configuration's address, if one does.
 * @module
 */
import { hasRole } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";
import { defaultsDifference } from "../../dispatch/workers/worker_defaults.ts";
import { type Findings, note, ok, reasonOf, warning } from "../../runtime/finding.ts";
import type { WorkerList } from "../../sdk/typescript/client/api_types.ts";
import type { QueueSettings } from "../../services/jobs/service.ts";
import { runningNode } from "./running_node.ts";

const NAMES_MAX = 5;

type Queue = Pick<QueueSettings, "name" | "perKey">;

/** `key` needs the scope `read`, if the node has keys. It finds nothing where nobody uses `defaults`. */
export async function* checkDefaults(config: Config, key: string | undefined): Findings {
  const { url, isRunning, read } = await runningNode(config.node);
  if (!isRunning) {
    if (config.defaults === null) return;
    return yield ok("defaults", `workers were not compared, because no node answers at ${url}`);
  }
  try {
    yield* checkWorkers(JSON.parse(await read("/workers", key)), config);
    if (!config.inherit.concurrencyKey) return;
    yield* checkQueues(JSON.parse(await read("/queues", key)).queues, config);
  } catch (thrown) {
    if (config.defaults === null) return;
    // Nothing is wrong with a node that has no API, or that asks for a key which it wasn't given.
    yield (key && hasRole(config, "gateway") ? warning : note)(
      "defaults",
      `workers and queues were not checked (${
        reasonOf(thrown)
      }): run this beside a node with the API, ` +
        "and set ORRERY_KEY to a key with the scope read",
    );
  }
}

function* checkWorkers({ workers }: WorkerList, { defaults }: Config): Findings {
  const byDifference = new Map<string, string[]>();
  for (const worker of workers) {
    const difference = defaultsDifference(worker, defaults);
    if (difference === undefined) continue;
    byDifference.set(difference, [...byDifference.get(difference) ?? [], worker.name ?? worker.id]);
  }
  for (const [difference, names] of byDifference) {
    yield warning("defaults", `${subjectOf("worker", names)} ${difference}`);
  }
  if (defaults !== null && byDifference.size === 0) {
    yield ok("defaults", `no connected worker differs from this node's "${defaults}"`);
  }
}

function* checkQueues(queues: readonly Queue[], config: Config): Findings {
  const names = queues.filter(({ perKey }) => !perKey.inherit).map(({ name }) => name)
    .filter((name) => config.queues[name]?.perKey?.inherit !== false);
  if (names.length === 0) return;
  yield warning(
    "defaults",
    `${
      subjectOf("queue", names)
    } runs without perKey.inherit, and stored settings win over the default: ` +
      `run orrery queue ${
        names[0]
      } --inherit true, or set it to false in cluster.json if you mean that`,
  );
}

function subjectOf(kind: string, all: readonly string[]): string {
  const names = [...new Set(all)];
  if (names.length === 1) return `the ${kind} ${names[0]}`;
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  return `each of the ${kind}s ${names.slice(0, NAMES_MAX).join(", ")}${more}`;
}
