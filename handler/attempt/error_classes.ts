/**
 * ErrorClasses: the names of an error's classes, for retry rules and for the copies that replays throw.
 * @module
 */
import { ERROR_BASES_MAX } from "../../actors/job/attempt/error.ts";
import { firstChars } from "../../runtime/cut.ts";
import { read } from "./error_report.ts";
import { Object } from "./primordials.ts";

const NAME_CHARS_MAX = 200;

/** The classes of the errors that these are copies of. */
export const classesByCopy = new WeakMap<object, readonly string[]>();

/** From its own class up to, but without, `Error`. That is known by name, because it may be another realm's. */
export function classesOf(thrown: unknown): readonly string[] {
  if (typeof thrown !== "object" || thrown === null) return [];
  const copied = classesByCopy.get(thrown);
  if (copied !== undefined) return copied;
  const names: string[] = [];
  try {
    let prototype = Object.getPrototypeOf(thrown);
    for (let depth = 0; prototype !== null && depth < ERROR_BASES_MAX; depth++) {
      const name = read(read(prototype, "constructor"), "name");
      if (name === "Error" || name === "Object") break;
      if (typeof name === "string" && name !== "") names.push(firstChars(name, NAME_CHARS_MAX));
      prototype = Object.getPrototypeOf(prototype);
    }
  } catch {
    // A proxy may throw on any access.
  }
  return names;
}
