/**
 * JsonWriter: the one set of rules by which the client and handlers write their users' values.
 *
 * Intuition: `JSON.stringify` turns much into `{}` or `null` without a word. Here a value is written with its contents
 * (plain_value.ts), or its caller learns what and where it is. Only `undefined` and the methods of objects of a class
 * are left out. A value may be a gigabyte, or have getters that never end, so its size is counted while it is written.
 *
 * Invariant: handler.J1. The memory spent on a value beyond its bound is a small multiple of the bound.
 * Not here: the errors, which differ between handlers (json.ts) and the client (sdk/typescript/client/json_text.ts).
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import {
  entryCount,
  isError,
  isErrorWithRequest,
  isOrdinary,
  ownJson,
  plainValue,
  symbolKeyOf,
  tagOf,
  Unfit,
  withoutRequest,
} from "./plain_value.ts";
import { JSON, Object } from "./json_primordials.ts";

export const CIRCULAR = new Unfit("a circular reference");
/** A function under a key of a plain object. */
export const METHOD = new Unfit("a function", undefined, "nothing");
const NOT_FINITE = "use null or text";

/** Older browsers lack it. */
const { isRawJSON } = JSON as { isRawJSON?(value: unknown): value is { rawJSON: string } };

export interface WriterRules {
  /** `exceeded` throws. Absent: the text may have any length. */
  readonly bound?: { readonly charsMax: number; exceeded(): never };
  /** A `Response` of `fetch` is written as its status: `() => fetch(…)` returns one that nobody meant to keep. */
  readonly isReturned?: boolean | undefined;
  /** The JSON of a BigInt; may throw. */
  bigint(value: bigint, keys: readonly string[]): string;
  /** What is written of `NaN` and the infinities. Absent: they are unfit. */
  readonly nonFinite?: ((value: number) => string) | undefined;
  /** Called with what JSON does not keep, and the keys that lead to it. Unless this throws, `unfit.kept` is written. */
  unfit(unfit: Unfit, keys: readonly string[]): void;
  /** What is written of an error without a `toJSON`. */
  errorValue(error: Error): object;
}

/** `value` as JSON text; undefined becomes `null`. */
export function writeValue(value: unknown, rules: WriterRules): string {
  return new Writer(rules).write(value, "", false) ?? "null";
}

/** `name` followed by `keys`, as in `payload.items[2]["a b"]`. */
export function pathOf(name: string, keys: readonly string[]): string {
  return keys.reduce((path, whole) => {
    const key = firstChars(whole, 100);
    if (/^\d+$/.test(key)) return `${path}[${key}]`;
    if (!/^[\w$]+$/.test(key)) return `${path}[${JSON.stringify(key)}]`;
    return path === "" ? key : `${path}.${key}`;
  }, name);
}

/** The end of a sentence that has named the thing. */
export function whyUnfit({ advice }: Unfit): string {
  return `which JSON cannot represent${advice === undefined ? "" : `: ${advice}`}`;
}

function hasToJson(value: unknown): value is { toJSON(key: string): unknown } {
  return typeof (value as { toJSON?: unknown }).toJSON === "function";
}

/** An object that is being written, and the key of its part that is. */
interface Level {
  readonly value: unknown;
  readonly outer: Level | undefined;
  key: string | number | undefined;
}

class Writer {
  readonly #rules: WriterRules;
  #budget: number;
  /** The innermost object that is being written. */
  #level: Level | undefined;

  constructor(rules: WriterRules) {
    this.#rules = rules;
    this.#budget = rules.bound?.charsMax ?? Infinity;
  }

  /** Undefined: `value` is left out. `inInstance`: it lies within an object of a class, whose functions are no data. */
  write(value: unknown, key: string | number, inInstance: boolean): string | undefined {
    if (typeof value !== "object" || value === null) {
      // Applications give BigInts a `toJSON`.
      const mayHaveOwn = typeof value === "bigint" || typeof value === "function";
      if (!mayHaveOwn || !hasToJson(value)) return this.#plain(value, inInstance);
    }
    const outer = this.#level;
    for (let level = outer; level !== undefined; level = level.outer) {
      if (level.value === value) return this.#unfit(CIRCULAR);
    }
    this.#level = { value, outer, key: undefined };
    const own = hasToJson(value) ? ownJson(value, `${key}`) : value;
    const text = typeof own !== "object" || own === null || isOrdinary(own)
      ? this.#plain(own, inInstance || own !== value)
      : this.#instance(own, inInstance);
    this.#level = outer;
    return text;
  }

  #instance(value: object, inInstance: boolean): string | undefined {
    if (value instanceof Unfit) return this.#unfit(value);
    if (this.#rules.isReturned && tagOf(value) === "Response") {
      const { ok, status, statusText } = value as Response;
      return this.#object({ ok, status, statusText }, false);
    }
    if (entryCount(value) > this.#budget) this.#rules.bound?.exceeded();
    const plain = isError(value) ? this.#rules.errorValue(value) : plainValue(value);
    if (!(plain instanceof Unfit)) return this.#plain(plain, inInstance || plain === value);
    return this.#unfit(plain) ?? this.#object(value, true);
  }

  #plain(value: unknown, inInstance: boolean): string | undefined {
    switch (typeof value) {
      case "string":
        return this.#text(value);
      case "number":
        return value - value === 0 ? this.#spend(`${value}`) : this.#nonFinite(value);
      case "boolean":
        return this.#spend(`${value}`);
      case "bigint":
        return this.#spend(this.#rules.bigint(value, this.#place()));
      case "undefined":
        return undefined;
      case "function":
        return inInstance ? undefined : this.#leftOut("a function");
      case "symbol":
        return this.#leftOut("a symbol");
    }
    if (value === null) return this.#spend("null");
    if (Array.isArray(value)) return this.#array(value, inInstance);
    if (isRawJSON?.(value)) return this.#spend(value.rawJSON);
    const object = value as object;
    const symbol = inInstance ? undefined : symbolKeyOf(object);
    if (symbol !== undefined) {
      this.#unfit(new Unfit(`the key ${String(symbol)}`, "use text as the key", "nothing"));
    }
    return this.#object(isErrorWithRequest(object) ? withoutRequest(object) : object, inInstance);
  }

  #nonFinite(value: number): string | undefined {
    const { nonFinite } = this.#rules;
    if (nonFinite !== undefined) return this.#spend(nonFinite(value));
    return this.#unfit(new Unfit(`${value}`, NOT_FINITE));
  }

  #array(items: readonly unknown[], inInstance: boolean): string {
    const { length } = items;
    this.#take(length === 0 ? 2 : length + 1);
    let text = "";
    for (let at = 0; at < length; at++) {
      this.#level!.key = at;
      const item = this.write(items[at], at, inInstance) ?? this.#spend("null");
      text += at === 0 ? item : `,${item}`;
    }
    return `[${text}]`;
  }

  #object(object: object, inInstance: boolean): string {
    const keys = Object.keys(object);
    this.#take(2);
    let text = "";
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at]!;
      this.#level!.key = key;
      const member = this.write((object as Record<string, unknown>)[key], key, inInstance);
      if (member === undefined) continue;
      this.#take(text === "" ? 1 : 2);
      text += `${text === "" ? "" : ","}${this.#text(key)}:${member}`;
    }
    return `{${text}}`;
  }

  #text(text: string): string {
    if (text.length > this.#budget) this.#rules.bound?.exceeded();
    return this.#spend(JSON.stringify(text));
  }

  #leftOut(thing: string): string | undefined {
    const level = this.#level;
    if (level === undefined) return this.#unfit(new Unfit(thing));
    // A level has no key while its `toJSON` is written.
    if (typeof (level.key ?? level.outer?.key) !== "string") {
      return this.#unfit(new Unfit(thing, undefined, "null"));
    }
    return this.#unfit(thing === METHOD.thing ? METHOD : new Unfit(thing, undefined, "nothing"));
  }

  #unfit(unfit: Unfit): string | undefined {
    this.#rules.unfit(unfit, this.#place());
    return unfit.kept === "null" ? this.#spend("null") : undefined;
  }

  #place(): string[] {
    let keys: string[] = [];
    for (let level = this.#level; level !== undefined; level = level.outer) {
      if (level.key !== undefined) keys = [`${level.key}`, ...keys];
    }
    return keys;
  }

  #spend(text: string): string {
    this.#take(text.length);
    return text;
  }

  #take(chars: number): void {
    if ((this.#budget -= chars) < 0) this.#rules.bound?.exceeded(); // (handler.J1)
  }
}
