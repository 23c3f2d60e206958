/**
 * ClassWatch: notices an `instanceof` to which the copy of a stored error answers otherwise than the error did.
 *
 * A replay may run in a process in which no code has thrown such an error, so a class is known only when it asks. Only
 * `Symbol.hasInstance` tells which one does, and so tells a decision from the `instanceof Error` of a logger.
 * @module
 */
import { Error } from "./primordials.ts";

interface Watch {
  readonly classes: readonly string[];
  readonly onAsked: () => void;
}

const watches = new WeakMap<object, Watch>();
/** What `Error` had before the first watch. */
let isInstance: ((this: unknown, value: unknown) => boolean) | undefined;
let isOwnLook = false;

/**
 * Calls `onAsked` when anyone but Orrery tests `copy` in vain for a class with one of these names. From the first call
 * on, `Error` has a `Symbol.hasInstance` of its own, which changes no answer.
 */
export function watchClass(copy: Error, classes: readonly string[], onAsked: () => void): void {
  watches.set(copy, { classes, onAsked });
  if (isInstance !== undefined) return;
  isInstance = Error[Symbol.hasInstance];
  Reflect.defineProperty(Error, Symbol.hasInstance, { value: hasInstance, configurable: true });
}

/** Classes of errors inherit this. */
function hasInstance(this: { readonly name: string }, value: unknown): boolean {
  if (isInstance!.call(this, value)) return true;
  const watch = watches.get(value as object);
  if (!isOwnLook && watch?.classes.includes(this.name)) watch.onAsked();
  return false;
}

/** Runs code of Orrery that reads thrown values, and decides nothing by a copy's class. */
export function unwatched<Result>(look: () => Result): Result {
  const wasOwnLook = isOwnLook;
  isOwnLook = true;
  try {
    return look();
  } finally {
    isOwnLook = wasOwnLook;
  }
}
