/**
 * HiddenValues: keeps a program with the scope `observe` from taking the fields of a hidden value for absent ones.
 * @module
 */
import { valuesRefusal } from "./failures.ts";

const STAND_IN = "(hidden from the scope observe)";
/** What promises, `JSON.stringify` and frameworks look for in any object. */
const PROBED = /^(then$|toJSON$|\$\$|__|@@)/;

/** `value`, which was read from `text`. Its stand-ins still print and serialize, but reading a field of one throws. */
export function withGuardedStandIns(value: unknown, text: string): unknown {
  return text.includes(STAND_IN) ? guarded(value) : value;
}

function guarded(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value) && value[0] === STAND_IN) return new Proxy(value, { get });
  const fields = value as Record<string, unknown>;
  for (const name of Object.keys(fields)) fields[name] = guarded(fields[name]);
  return value;
}

function get(standIn: object, name: string | symbol): unknown {
  if (typeof name === "symbol" || name in standIn || PROBED.test(name)) {
    return Reflect.get(standIn, name);
  }
  throw valuesRefusal(`the value with the field ${name} is`);
}
