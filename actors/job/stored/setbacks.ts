/**
 * How a job's head stores its setbacks. They mostly name the same steps, so each id is stored once.
 * @module
 */
import type { Setback } from "../attempt/attempt.ts";
import { corrupt } from "./fields.ts";

/** The ids of the steps, and for each setback a hexadecimal number with a bit for each of its steps. */
type StoredSetbacks = [ids: string[], ...[kind: Setback["kind"], times: number, bits: string][]];

export function encodeSetbacks(setbacks: readonly Setback[]): StoredSetbacks {
  const ids = [...new Set(setbacks.flatMap(({ steps }) => steps))].sort();
  const bitOf = new Map(ids.map((id, at) => [id, 1n << BigInt(at)]));
  return [
    ids,
    ...setbacks.map(({ kind, times, steps }): StoredSetbacks[1] => {
      return [kind, times, steps.reduce((bits, id) => bits | bitOf.get(id)!, 0n).toString(16)];
    }),
  ];
}

/** Throws `corrupt` faults. */
export function decodeSetbacks([ids, ...setbacks]: readonly unknown[]): Setback[] {
  return setbacks.map((one) => {
    const [kind, times, bits] = Array.isArray(one) ? one : [];
    const isValid = typeof kind === "string" && typeof times === "number" &&
      typeof bits === "string" && /^[\da-f]+$/.test(bits);
    if (!Array.isArray(ids) || !isValid) {
      throw corrupt("job head", 'annotation "B" is not a list of setbacks');
    }
    const digits = BigInt(`0x${bits}`).toString(2);
    const steps = ids.filter((_, at) => digits[digits.length - 1 - at] === "1");
    return { kind: kind as Setback["kind"], steps, times };
  });
}
