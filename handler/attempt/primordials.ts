/**
 * Primordials: the built-ins that the code around handlers uses, as they were before any handler was loaded.
 *
 * Intuition: handlers and their packages may replace parts of `Promise`, `JSON` or `Map`. A module that imports these
 * names keeps the originals: the import shadows the global, and objects created by the copies have a prototype that
 * other code cannot reach.
 *
 * Limits: strings, and arrays written as `[]`, have the global methods; code that must not fail uses {@link List}.
 * @module
 */
import { copied } from "./json_primordials.ts";

export { JSON, Object } from "./json_primordials.ts";

const { defineProperties, getOwnPropertyDescriptors } = globalThis.Object;

/** `Copy`, an empty subclass of `Base`, with the present methods of `Base` as its own. */
export function own<Base extends { readonly prototype: object }>(Base: Base, Copy: Base): Base {
  const { constructor: _, ...methods } = getOwnPropertyDescriptors(Base.prototype) as
    & PropertyDescriptorMap
    & { constructor: unknown };
  defineProperties(Copy.prototype, methods);
  return Copy;
}

export const Atomics = copied(globalThis.Atomics);

/** Gives `object` an enumerable getter, in half the time of `Object.defineProperty`. */
export const defineGetter: (object: object, key: string, get: () => unknown) => void = Function
  .prototype.call.bind(Reflect.get(globalThis.Object.prototype, "__defineGetter__"));

export const Date = globalThis.Date;
export type Date = globalThis.Date;
export const Error = globalThis.Error;
export type Error = globalThis.Error;
/** The engine's own, also if a library such as Bluebird or zone.js has taken its global name before. */
export const Promise = (async () => {})().constructor as PromiseConstructor;
export type Promise<Value> = globalThis.Promise<Value>;

export const AbortController = own(
  globalThis.AbortController,
  class extends globalThis.AbortController {},
);
export type AbortController = globalThis.AbortController;

export const Map: MapConstructor = own(
  globalThis.Map,
  class<Key, Value> extends globalThis.Map<Key, Value> {} as MapConstructor,
);
export type Map<Key, Value> = globalThis.Map<Key, Value>;

/** An array with methods of its own. */
export const List: ArrayConstructor = own(
  globalThis.Array,
  class<Item> extends globalThis.Array<Item> {} as unknown as ArrayConstructor,
);
