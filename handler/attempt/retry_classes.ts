/**
 * RetryClasses: classes in the retry rules `on` and `notOn`.
 *
 * Intuition: nodes compare names, but a bundler may change a class's name, and two classes may share one. So the classes
 * of a list are declared as one mark, and an instance of any of them is reported with that mark among its base classes.
 * A mark is the same in every build.
 * @module
 */
import type { ErrorClass, HandlerRetry, RetryWithClasses } from "../define.ts";
import { unwatched } from "./class_watch.ts";
import { classesByCopy } from "./error_classes.ts";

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

/** The marks of the lists that have a class of `thrown`. Of a copy's classes, only the names are known. */
export function marksOf(thrown: unknown, retry: RetryWithClasses | undefined): readonly string[] {
  const names = classesByCopy.get(thrown as object);
  try {
    return LISTS.filter((list) =>
      retry?.[list]?.some((one) =>
        isClass(one) && (names?.includes(one.name) || unwatched(() => thrown instanceof one))
      )
    )
      .map((list) => MARKS[list]);
  } catch {
    return []; // A proxy may throw on any access.
  }
}

/** The marks that the originals of these copies had, if their handler's rules had classes then. */
export const marksByCopy = new WeakMap<object, readonly string[]>();

/** The marks of `thrown` by its handler's rules; undefined if those have no classes. */
export function handlerMarksOf(
  thrown: unknown,
  retry: RetryWithClasses | undefined,
): readonly string[] | undefined {
  if (!retry || !LISTS.some((list) => retry[list]?.some(isClass))) return undefined;
  return marksByCopy.get(thrown as object) ?? marksOf(thrown, retry);
}

export function isMark(name: string): boolean {
  return name === MARKS.on || name === MARKS.notOn;
}

function isClass(value: unknown): value is ErrorClass {
  return typeof value === "function" && value.prototype !== undefined;
}
