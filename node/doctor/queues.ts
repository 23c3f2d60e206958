/**
 * Queues: finds the queues whose stored settings override the configuration.
 * @module
 */
import { decodeQueue, QUEUE_KIND } from "../../actors/queue/behaviour.ts";
import { overrideWarning } from "../../actors/queue/overrides.ts";
import type { Config } from "../../config/schema.ts";
import { type Findings, note } from "../../runtime/finding.ts";
import type { Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { Queues } from "../../sdk/typescript/client/api_types.ts";
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import { configuredQueues } from "../queues.ts";
import { everyActor } from "./every_actor.ts";
import { runningNode } from "./running_node.ts";

/** Compares the store with the configuration. Settings that can't be read are named by another check. */
export async function* checkQueueOverrides(
  store: Pick<Store, "find" | "tallies">,
  config: Pick<Config, "queues">,
): Findings {
  const byName = new Map(configuredQueues(config).map((queue) => [queue.name, queue]));
  for await (const snapshot of everyActor(store, QUEUE_KIND)) {
    const stored = ifReadable(() => decodeQueue(snapshot));
    if (stored === undefined) continue;
    const configured = byName.get(stored.name) ?? defaultQueueSettings(stored.name);
    const text = overrideWarning(stored, configured);
    if (text !== undefined) yield note("queues", text);
  }
}

/** For a store that a running node holds: asks that node, which compares with the file that it was started with. */
export async function* askForQueueOverrides(config: Config, key: string | undefined): Findings {
  const { isRunning, read } = await runningNode(config.node);
  if (!isRunning) return;
  // Without a key to read with, the node's own log has the same warnings.
  const answer = await read("/queues", key).catch(() => undefined);
  if (answer === undefined) return;
  const { queues }: Queues = JSON.parse(answer);
  yield* queues.flatMap(({ warnings = [] }) => warnings.map((text) => note("queues", text)));
}
