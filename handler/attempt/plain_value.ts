/**
 * PlainValue: what JSON gets of an object that is not a plain one: its contents, or the reason why it can't be written.
 *
 * Maps of texts or numbers become objects, other maps lists of pairs, and sets lists.
 * Kinds are told by their tags, because `instanceof` fails between realms, such as Jest's and Node's.
 * @module
 */
import { Object } from "./json_primordials.ts";

/** A value that JSON does not keep: "`thing`, which JSON cannot represent: `advice`". */
export class Unfit {
  /** `kept`: what is written in its place where it is not refused. Absent: it always is. */
  constructor(
    readonly thing: string,
    readonly advice?: string,
    readonly kept?: "null" | "fields" | "nothing",
  ) {}
}

/** Fields of HTTP clients' errors and responses with keys, cookies and sockets. */
export const PLUMBING: ReadonlySet<string> = new Set([
  ...["config", "request", "response", "headers", "options", "agent", "socket", "client"],
]);

const { toString } = globalThis.Object.prototype;
const { toString: sourceOf } = Function.prototype;
/** A private field in the source of a class: as it is written, or as TypeScript, esbuild, Babel and SWC compile it. */
const PRIVATE_FIELD =
  /[{;}\n]\s*#[\w$]+\s*[=;}\n]|\b_[\w$]+\.set\(this,|(__privateAdd|PrivateFieldInitSpec|_private_field_init)\(this,/;
const FRAME = /\n\s+at /;
const ADD_TO_JSON = "give its class a toJSON method, or pass its data";
const ENCODE_IT = "encode it as text, such as base64";
/** By prototype. */
const traitsOfClasses = new WeakMap<object, Traits>();

interface Traits {
  readonly hasPrivateFields: boolean;
  /** It is built in, or has getters: an instance without fields is more than an empty object. */
  readonly mayHideState: boolean;
}

/** Tells whether `value` is an array or an object of no class. */
export function isOrdinary(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === globalThis.Object.prototype || prototype === null || Array.isArray(value) ||
    Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, "hasOwnProperty");
}

/** "Map", "Error", "Response" and so on. */
export function tagOf(value: object): string {
  // Their subclasses may have tags of their own.
  if (value instanceof Map) return "Map";
  if (value instanceof Set) return "Set";
  return toString.call(value).slice(8, -1);
}

/** How many entries the plain form of `value` has, before anything is copied. */
export function entryCount(value: object): number {
  const tag = tagOf(value);
  return tag === "Map" || tag === "Set" ? (value as Set<unknown>).size : 0;
}

/** The replacement of an object that is neither ordinary nor an error; the object itself if its fields are all of it. */
export function plainValue(value: object): unknown {
  const tag = tagOf(value);
  switch (tag) {
    case "Map":
    case "Headers":
    case "URLSearchParams":
      return entriesOf([...value as Map<unknown, unknown>]);
    case "Set":
      return [...value as Set<unknown>];
    case "Number":
    case "String":
    case "Boolean":
    case "BigInt":
      return value.valueOf();
    case "RegExp":
      return new Unfit("a RegExp", "pass its source and flags", "fields");
    case "ArrayBuffer":
      return new Unfit("binary data", ENCODE_IT);
    case "SharedArrayBuffer":
    case "Blob":
    case "File":
      return new Unfit("binary data", ENCODE_IT, "fields");
  }
  if (ArrayBuffer.isView(value)) return new Unfit("binary data", ENCODE_IT);
  if (typeof (value as PromiseLike<unknown>).then === "function") {
    return new Unfit("a promise", "await it", "fields");
  }
  const { hasPrivateFields, mayHideState } = traitsOf(Object.getPrototypeOf(value));
  const name = value.constructor?.name || tag;
  const isOpaque = Object.keys(value).length === 0 &&
    (mayHideState || tag !== "Object" || Reflect.ownKeys(value).length > 0);
  if (!hasPrivateFields && !isOpaque) return value;
  const which = hasPrivateFields ? "with private fields" : "without public fields";
  return new Unfit(`an instance of ${name} ${which}`, ADD_TO_JSON, "fields");
}

/** A symbol under which `value` has data, as the conditions of Sequelize do. */
export function symbolKeyOf(value: object): symbol | undefined {
  const symbols = Object.getOwnPropertySymbols(value);
  return symbols.length === 0
    ? undefined
    : symbols.find((symbol) =>
      Object.getOwnPropertyDescriptor(value, symbol)?.enumerable &&
      !["function", "undefined"].includes(typeof Reflect.get(value, symbol))
    );
}

/** What the `toJSON` of `value` gives. That of a date is null if the date is invalid, also in libraries. */
export function ownJson(value: { toJSON(key: string): unknown }, key: string): unknown {
  const json = value.toJSON(key);
  if (json === null && Number.isNaN(value.valueOf?.())) {
    return new Unfit("an invalid date", undefined, "null");
  }
  if (typeof json !== "object" || json === null || !isError(value)) return json;
  const { stack: _, ...rest } = withoutRequest(json) as { stack?: unknown };
  return Array.isArray(json) ? json : rest;
}

/** Tells whether a plain object is the copy of an HTTP client's error, which includes the request with its keys. */
export function isErrorWithRequest(value: { config?: unknown; stack?: unknown }): boolean {
  return Object.hasOwn(value, "config") && typeof value.stack === "string" &&
    FRAME.test(value.stack);
}

export function withoutRequest(value: object): object {
  if (!Object.hasOwn(value, "config")) return value;
  return Object.fromEntries(Object.entries(value).filter(([name]) => !PLUMBING.has(name)));
}

/** The fields of an error that may be shown. */
export function publicFieldsOf(error: Error): object {
  return Object.fromEntries(
    Object.entries(error).filter(([name, value]) =>
      !PLUMBING.has(name) && name !== "stack" && typeof value !== "function"
    ),
  );
}

export function isError(value: object): value is Error {
  return value instanceof Error || ["Error", "DOMException"].includes(tagOf(value));
}

function traitsOf(prototype: object | null): Traits {
  if (prototype === null || Object.getPrototypeOf(prototype) === null) {
    return { hasPrivateFields: false, mayHideState: false };
  }
  let traits = traitsOfClasses.get(prototype);
  if (traits !== undefined) return traits;
  const base = traitsOf(Object.getPrototypeOf(prototype));
  const members = Object.getOwnPropertyDescriptors(prototype) as PropertyDescriptorMap;
  const constructor = Object.hasOwn(members, "constructor") && prototype.constructor;
  const source = typeof constructor === "function" ? sourceOf.call(constructor) : "";
  traits = {
    hasPrivateFields: base.hasPrivateFields || PRIVATE_FIELD.test(source),
    mayHideState: base.mayHideState || source.includes("[native code]") ||
      Object.values(members).some(({ get }) => get !== undefined),
  };
  traitsOfClasses.set(prototype, traits);
  return traits;
}

/** An object if all keys are different texts, else the pairs. */
export function entriesOf(entries: readonly (readonly [unknown, unknown])[]): object {
  const keys = entries.map(([key]) => key);
  const names = keys.filter((key) => typeof key === "string" || typeof key === "number");
  return new Set(names.map(String)).size === entries.length
    ? Object.fromEntries(entries as readonly (readonly [string, unknown])[])
    : entries;
}
