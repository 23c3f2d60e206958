/**
 * HiddenValues: what the command line says to a key with the scope `observe`, which sees jobs without their values.
 * @module
 */
import type { Answer } from "./command.ts";

/** A note for standard error if the answer, or a thing that it lists, has come without its values. */
export function hiddenValuesNotes(answer: Answer): string[] {
  const things = [answer, ...Object.values(answer).filter(Array.isArray).flat()];
  return things.some((thing) => thing?.valuesHidden === true)
    ? ["values are hidden: payloads, results and errors' messages need a key with the scope read"]
    : [];
}
