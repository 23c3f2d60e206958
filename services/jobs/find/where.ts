/**
 * Where: finds jobs by the exact value of a field of their payload, as in `customer.id=17`.
 *
 * A shell takes quotes away, so a value without them means both a text and the number, boolean or null that is written so.
 * @module
 */
import { decimalOf, isWrittenNumber, parseExact } from "../../../runtime/json/numbers.ts";
import { storedPartOf } from "./text.ts";

export interface FieldCondition {
  /** Names of members and indexes of lists; null is any item of a list. */
  readonly path: readonly (string | null)[];
  readonly value: string;
  /** It was in quotes. */
  readonly isText: boolean;
}

const QUOTED = String.raw`"(?:[^"\\\x00-\x1f]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"`;
const NAME = String.raw`${QUOTED}|\*|(?!\$[.\[])[^\s.=!<>~^*"'\[\]]+`;
const INDEX = String.raw`\[(?:\d+|\*|${QUOTED})\]`;
const CONDITION = new RegExp(
  `^((?:${NAME}|${INDEX})(?:\\.(?:${NAME})|${INDEX})*)\\s*=\\s*(.*)$`,
  "su",
);
const NAMES = new RegExp(NAME, "gu");
const TEXT = new RegExp(`^${QUOTED}$`, "u");
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** The condition, or what is wrong with it. */
export function parseCondition(written: string): FieldCondition | string {
  const [, field, value = ""] = CONDITION.exec(written.trim()) ?? [];
  if (field === undefined) {
    return "must be FIELD=VALUE, as in customer.id=17, with no other comparison; " +
      'put a name with spaces or punctuation in double quotes, as in "first name"=Ann';
  }
  const isText = TEXT.test(value);
  if (!isText && /^($|[=<>~"'{[])/.test(value)) {
    return "needs one = and then a text, a number, true, false or null; " +
      "put a text that is empty or begins with punctuation in double quotes";
  }
  const path = field.match(NAMES)!
    .map((name): string | null => name === "*" ? null : name[0] === '"' ? JSON.parse(name) : name);
  return { path, value: isText ? JSON.parse(value) : value, isText };
}

/** Tells whether the JSON text `payload` meets all conditions. */
export function meetsAll(payload: string, conditions: readonly FieldCondition[]): boolean {
  const root = parseExact(payload);
  return conditions.every((condition) =>
    condition.path.reduce((found, name) => found.flatMap((one) => membersOf(one, name)), [root])
      .some((found) => isEqual(found, condition))
  );
}

function membersOf(value: unknown, name: string | null): unknown[] {
  if (typeof value !== "object" || value === null || isWrittenNumber(value)) return [];
  if (name === null) return Array.isArray(value) ? value : [];
  const member = Object.getOwnPropertyDescriptor(value, name);
  return member?.enumerable ? [member.value] : [];
}

function isEqual(found: unknown, { value, isText }: FieldCondition): boolean {
  if (isText || typeof found === "string") return found === value;
  if (typeof found === "boolean" || found === null) return String(found) === value;
  if (typeof found === "number" && found !== Number(value)) return false;
  return (typeof found === "number" || isWrittenNumber(found)) && NUMBER.test(value) &&
    decimalOf(JSON.stringify(found)) === decimalOf(value);
}

/** `FindQuery.text` for a condition; undefined: there is none. */
export function storedPartOfValue({ value, isText }: FieldCondition): string | undefined {
  if (isText || !NUMBER.test(value)) return storedPartOf(value);
  // 47110 may be stored as 4.711e4.
  return /^-?\d(\d*[1-9])0*$/.exec(value)?.[1];
}
