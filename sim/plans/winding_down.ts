/**
 * Winding down plan: jobs of an ordered and of a unique key that end while their children and undos are at work.
 * @module
 */
import { RETRY_DEFAULT, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { Random } from "../world/random.ts";
import type { PlannedKeyed } from "./keys.ts";
import { ORDERED_QUEUE, type PlannedOrderedJob, type PlannedProducer } from "./ordered_keys.ts";
import type { PlannedChange } from "./planned_job.ts";

/** Its payload, a number, chooses its program (node/leaver.ts). */
export const LEAVER = "leaver";
const LEAVERS_KEY = "leavers";

interface WindingDownPlan {
  readonly producers: readonly PlannedProducer[];
  readonly keyed: readonly PlannedKeyed[];
  readonly actions: readonly PlannedChange[];
}

/** None in three runs of four. Users cancel and purge some of the ordered jobs. */
export function windingDownPlanOf(
  random: Random,
  { healAtMs }: { readonly healAtMs: number },
): WindingDownPlan {
  if (random.chance(0.75)) return { producers: [], keyed: [], actions: [] };
  const atMs = random.int(0, healAtMs * 0.4);
  const jobs = Array.from({ length: 5 }, (_, at) => jobOf(random, at));
  const actions = jobs.filter(() => random.chance(0.4)).flatMap(({ id }): PlannedChange[] => {
    const cancelAtMs = atMs + random.int(0, 4_000);
    return [
      { kind: "command", atMs: cancelAtMs, id, command: "cancel" },
      { kind: "command", atMs: cancelAtMs + random.int(1, 100), id, command: "purge" },
    ];
  });
  const onConflict = random.pick(["reject", "keep", "replace", "queue-one"] as const);
  const gate = { mode: "unique", key: LEAVERS_KEY, windowMs: null, onConflict } as const;
  const keyed = Array.from({ length: 16 }, (): PlannedKeyed => ({
    atMs: atMs + random.int(0, Math.min(5_000, healAtMs * 0.4)),
    gate,
    name: LEAVER,
    hasId: random.chance(0.2),
  }));
  return { producers: [{ atMs, batches: [jobs] }], keyed, actions };
}

function jobOf(random: Random, number: number): PlannedOrderedJob {
  return {
    id: `${LEAVERS_KEY}-${number}`,
    delayMs: 0,
    spec: {
      ...SPEC_DEFAULTS,
      name: LEAVER,
      payload: String(random.int(0, 99)),
      queue: ORDERED_QUEUE,
      concurrencyKey: LEAVERS_KEY,
      retry: { ...RETRY_DEFAULT, attempts: 2, baseMs: 100 },
    },
  };
}
