/**
 * QueueUse: what of a queue's limits is in use, on all nodes, as the store has it.
 * @module
 */
import { JOB_KIND, parseAnyTally } from "../../actors/job/codec.ts";
import { decodeLimiter } from "../../actors/limiter/codec.ts";
import { limiterId } from "../../actors/limiter/ids.ts";
import { startsWithin } from "../../actors/limiter/rate_window.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { QueueSettings, QueueUse } from "./service.ts";

/** Reads it. Cost: O(tallies), unless `running` is known. */
export async function readQueueUse(
  { name, rate }: QueueSettings,
  { system, nowMs, running }: {
    readonly system: Pick<ActorSystem, "read" | "tallies">;
    readonly nowMs: number;
    readonly running?: number | undefined;
  },
): Promise<QueueUse> {
  if (running === undefined) {
    running = 0;
    for (const [tally, count] of await system.tallies(JOB_KIND)) {
      const parsed = parseAnyTally(tally);
      if (parsed?.queue === name && parsed.state === "running") running += count;
    }
  }
  if (rate === null) return { running, starts: null };
  const snapshot = await system.read(limiterId(name, null));
  const gate = snapshot && ifReadable(() => decodeLimiter(snapshot))?.gates.get("");
  return { running, starts: gate === undefined ? 0 : startsWithin(gate.window, rate, nowMs) };
}
