/**
 * RetryClasses: classes in the retry rules `on` and `notOn`.
 *
 * Intuition: nodes compare names, but a bundler may change a class's name, and two classes may share one. So the classes
 * of a list are declared as one mark, and an instance of any of them is reported with that mark among its base classes.
 * A mark is the same in every build.
 * @module
 */
import type { ErrorClass, HandlerRetry, RetryWithClasses } from "../define.ts";

const MARKS = { on: "(classes in on)", notOn: "(classes in notOn)" } as const;
const LISTS = ["on", "notOn"] as const;

/** The rules as nodes take them. Invalid ones stay invalid. */
export function withMarks(retry: RetryWithClasses | undefined): HandlerRetry | undefined;
export function withMarks(retry: unknown): unknown;
export function withMarks(retry: unknown): unknown {
  for (const list of LISTS) {
    const errors = (retry as RetryWithClasses | undefined)?.[list];
    if (!Array.isArray(errors) || !errors.some(isClass)) continue;
    retry = { ...retry as object, [list]: [...errors.filter((one) => !isClass(one)), MARKS[list]] };
  }
  return retry;
}

/** The marks of the lists that have a class of `thrown`. */
export function marksOf(thrown: unknown, retry: RetryWithClasses | undefined): readonly string[] {
  try {
    return LISTS.filter((list) =>
      retry?.[list]?.some((one) => isClass(one) && thrown instanceof one)
    )
      .map((list) => MARKS[list]);
  } catch {
    return []; // A proxy may throw on any access.
  }
}

/** The copy of a stored error has lost its class, so it has the marks that the original had by its handler's rules. */
export const marksByCopy = new WeakMap<object, readonly string[]>();

export function isMark(name: string): boolean {
  return name === MARKS.on || name === MARKS.notOn;
}

function isClass(value: unknown): value is ErrorClass {
  return typeof value === "function" && value.prototype !== undefined;
}
