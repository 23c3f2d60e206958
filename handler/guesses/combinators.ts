/**
 * Combinators: lets a race be seen through `Promise.all` and through `async` functions.
 *
 * Both return native promises, which tell nobody that they have lost. So `Promise.race`, `any`, `all` and `allSettled`
 * are wrapped when the first handler that isn't strict runs. If a call gets a watched promise, or is made in a
 * {@link SyncSection}, its other promises and its result are watched too.
 * Every other call goes straight to the original.
 * @module
 */
import { Object, Promise } from "../attempt/primordials.ts";
import { adopt, combine, type Listeners, listenersOf, type Watcher } from "../waits/watched.ts";

/**
 * The code that a handler runs synchronously after it has called a step or wait, up to the next microtask.
 *
 * In `Promise.race([collect(), other()])`, a `waitFor` at the start of `collect` is in the same section as the race.
 * Nothing else shows that the race's native promises belong to this attempt, and may depend on that wait.
 */
export interface SyncSection {
  readonly watcher: Watcher;
  /** The native promises that were passed to `Promise.race` or `Promise.any` in this section. */
  readonly racers: Listeners[];
}

const { queueMicrotask } = globalThis;
const { apply } = Reflect;
const { isArray } = Array;
let current: SyncSection | undefined;
let areWrapped = false;
/** What had the global name `Promise` at the last look. */
let known = Promise;

/** Called for each step or wait. Returns the current section of `watcher`, or begins one. */
export function enterSection(watcher: Watcher): SyncSection {
  if (current?.watcher === watcher) return current;
  const section = current = { watcher, racers: [] };
  queueMicrotask(() => {
    if (current === section) current = undefined;
  });
  return section;
}

/** Runs the function of a step, whose own promises must not be watched. */
export function outsideOfSection<Result>(run: () => Result): Result {
  const around = current;
  current = undefined;
  try {
    return run();
  } finally {
    current = around;
  }
}

function watcherOf(values: readonly unknown[]): Watcher | undefined {
  for (let at = 0; at < values.length; at++) {
    const watcher = listenersOf(values[at])?.watcher;
    if (mayAdopt(watcher)) return watcher;
  }
  return mayAdopt(current?.watcher) ? current?.watcher : undefined;
}

function mayAdopt(watcher: Watcher | undefined): boolean {
  return watcher !== undefined && !watcher.isStrict && !watcher.isOver;
}

export function wrapCombinators(): void {
  if (globalThis.Promise !== known) handOverRaces(known = globalThis.Promise);
  if (areWrapped) return;
  areWrapped = true;
  wrap("all");
  wrap("allSettled");
  wrap("any");
  wrap("race");
}

/** A library that has taken the global name doesn't tell who has lost a race, so the native function decides that. */
function handOverRaces(library: PromiseConstructor): void {
  if (library === Promise || typeof library !== "function") return;
  for (const name of ["any", "race"] as const) {
    const original = library[name];
    Reflect.set(library, name, function (this: unknown, values: unknown): unknown {
      return isArray(values) && values.some(listenersOf)
        ? library.resolve(apply(Promise[name], Promise, [values]))
        : apply(original, this, [values]);
    });
  }
}

function wrap(name: "all" | "allSettled" | "any" | "race"): void {
  const original = Promise[name];
  const isRace = name === "race" || name === "any";
  const { [name]: value } = {
    [name](this: unknown, values: unknown): unknown {
      const watcher = this === Promise && isArray(values) ? watcherOf(values) : undefined;
      if (watcher === undefined) return apply(original, this, [values]);
      let watched = 0;
      for (const one of values as unknown[]) {
        const adopted = adopt(one, watcher);
        if (adopted) adopted.isForeign = true;
        if (adopted && isRace) current?.racers.push(adopted);
        if (listenersOf(one) !== undefined) watched++;
      }
      return combine(() => apply(original, this, [values]), watcher, isRace ? 0 : watched);
    },
  };
  if (!Object.isFrozen(Promise)) Object.defineProperty(Promise, name, { value });
}
