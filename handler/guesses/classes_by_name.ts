/**
 * Lets `instanceof` work on the copy of a stored error, by the names of its classes.
 *
 * A replay may run in a process in which no code has thrown such an error, so the class itself is known only when
 * `instanceof` asks for it.
 * @module
 */
import { classesByCopy } from "../attempt/error_classes.ts";
import { Error } from "../attempt/primordials.ts";

const isInstance = Function.prototype[Symbol.hasInstance];
/** The copies that take any class of the right name, each with the function that is told. */
const adaptable = new WeakMap<object, (className: string) => void>();

/** Changes `instanceof` for the whole process. */
export function takeClassesByName(copy: Error, guessed: (className: string) => void): void {
  adaptable.set(copy, guessed);
  Reflect.defineProperty(Error, Symbol.hasInstance, { value: hasInstance, configurable: true });
}

/** Classes of errors inherit this. A copy becomes an instance of the closest of its classes that has asked. */
function hasInstance(this: { name: string; prototype: object }, value: unknown): boolean {
  if (isInstance.call(this, value)) return true;
  const guessed = adaptable.get(value as object);
  if (!guessed || !classesByCopy.get(value as object)?.includes(this.name)) return false;
  if (Reflect.get(globalThis, this.name) !== this) guessed(this.name);
  Reflect.setPrototypeOf(value as object, this.prototype);
  return true;
}
