/**
 * Ordered key plan: the batches of producers whose jobs must run in order.
 * @module
 */
import { type JobSpec, RETRY_DEFAULT, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { Random } from "../world/random.ts";
import type { PlannedChange } from "./planned_job.ts";

/** The queue with `perKey.ordered`. */
export const ORDERED_QUEUE = "ordered";

/** A job of a producer. Its payload is its number in the key. */
export interface PlannedOrderedJob {
  readonly id: string;
  readonly delayMs: number;
  readonly spec: Omit<JobSpec, "runAtMs">;
}

/** A producer sends the batches of one key, each when the one before it was accepted. */
export interface PlannedProducer {
  readonly atMs: number;
  readonly batches: readonly (readonly PlannedOrderedJob[])[];
}

/** Handlers of short and of long runs, and one that dies. */
const NAMES = ["quick", "quick", "quick", "work", "crasher"] as const;

/** None in two runs of three; else up to three keys, and some of their jobs are cancelled. */
export function orderedPlanOf(
  random: Random,
  { healAtMs }: { readonly healAtMs: number },
): { readonly producers: readonly PlannedProducer[]; readonly actions: readonly PlannedChange[] } {
  if (random.chance(2 / 3)) return { producers: [], actions: [] };
  const producers = Array.from({ length: random.int(1, 3) }, (_, at) => {
    let count = 0;
    const job = () => jobOf(random, { key: `o${at}`, number: count++ });
    return {
      atMs: random.int(0, healAtMs * 0.6),
      batches: Array.from({ length: 4 }, () => Array.from({ length: random.int(1, 4) }, job)),
    };
  });
  const actions = producers.flatMap(({ atMs, batches }) =>
    batches.flat().filter(() => random.chance(0.15)).map(({ id }): PlannedChange => ({
      kind: "command",
      atMs: atMs + random.int(0, 3_000),
      id,
      command: "cancel",
    }))
  );
  return { producers, actions };
}

function jobOf(
  random: Random,
  { key, number }: { readonly key: string; readonly number: number },
): PlannedOrderedJob {
  return {
    id: `${key}-${number}`,
    delayMs: random.chance(0.8) ? 0 : random.int(1, 2_000),
    spec: {
      ...SPEC_DEFAULTS,
      name: random.pick(NAMES),
      payload: String(number),
      queue: ORDERED_QUEUE,
      concurrencyKey: key,
      priority: random.int(0, 9),
      retry: { ...RETRY_DEFAULT, attempts: 2, baseMs: 100 },
    },
  };
}
