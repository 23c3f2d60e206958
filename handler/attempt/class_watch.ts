/**
 * ClassWatch: notices `instanceof` on the copy of a stored error, without a change to any class.
 * @module
 */
import { Error, Object } from "./primordials.ts";

/** What `console.log` shows in an object's place. */
const INSPECT = Symbol.for("nodejs.util.inspect.custom");

let isOwnLook = false;

/** Calls `onAsked` when anyone but Orrery asks for the class of `copy`. The console gets `shown` instead. */
export function watchClass(copy: Error, onAsked: () => void, shown: Error): void {
  // `instanceof` walks the chain of prototypes, without telling what it looks for.
  const prototype = Object.create(Error.prototype, { [INSPECT]: { value: () => shown } });
  const getPrototypeOf = () => (isOwnLook || onAsked(), Error.prototype);
  Object.setPrototypeOf(copy, new Proxy(prototype, { getPrototypeOf }));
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
