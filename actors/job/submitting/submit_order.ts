/**
 * SubmitOrder: the order of a job's calls of `ctx.submit`, across its attempts.
 *
 * Intuition: a replay skips stored steps, so it can't see where their calls stood among those that it makes again. So a
 * step that has submitted is stored with the places of all calls that its attempt had made by then. A call has the same
 * place in every attempt.
 *
 * Invariant: submit.SO1. Calls keep the order in which they were first made.
 * @module
 */
import type { StepEffects } from "../attempt/attempt.ts";
import type { CallPlace, JobRequestCall } from "./submit_call.ts";

export type PlacedCall = Pick<JobRequestCall, "step" | "number">;

/** A stored try of a step. */
interface StoredCalls extends Pick<StepEffects, "submitOrder"> {
  readonly submitted?: readonly PlacedCall[] | undefined;
}

/** Calls that versions up to 0.4.0 stored outside of steps have no number, and share the place 0. */
export function placeOf({ step, number = 0 }: PlacedCall): CallPlace {
  return step ?? number;
}

/** `effects` with the places of the calls that its attempt has `made`, unless its own calls tell as much. */
export function withSubmitOrder(effects: StepEffects, made: readonly CallPlace[]): StepEffects {
  const isNeeded = effects.submitted.some((call, at) => placeOf(call) !== made[at]);
  return isNeeded ? { ...effects, submitOrder: [...made] } : effects;
}

/** (submit.SO1) `calls` are the restored ones, followed by those of an attempt that began with these `steps`. */
export function inSubmitOrder<Call extends PlacedCall>(
  calls: readonly Call[],
  steps: readonly StoredCalls[],
): readonly Call[] {
  const ranks = new Map<string, number>();
  for (const { submitOrder, submitted = [] } of steps) {
    for (const place of submitOrder ?? submitted.map(placeOf)) {
      if (!ranks.has(JSON.stringify(place))) ranks.set(JSON.stringify(place), ranks.size);
    }
  }
  const rankOf = (call: Call) => ranks.get(JSON.stringify(placeOf(call))) ?? ranks.size;
  return ranks.size === 0 ? calls : calls.toSorted((one, other) => rankOf(one) - rankOf(other));
}
