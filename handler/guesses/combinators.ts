/**
 * Combinators: lets a race be seen through `Promise.all` and through `async` functions.
 *
 * Both return native promises, which tell nobody that they have lost. So `Promise.race`, `any`, `all` and `allSettled`
 * are wrapped, from the first attempt on whose handler is not strict.
 * A call that has a watched promise, or directly follows a step or wait, has its other promises and its
 * result watched too. Every other call goes straight to the original.
 * @module
 */
import { Object, Promise } from "../attempt/primordials.ts";
import { adopt, combine, type Listeners, listenersOf, type Watcher } from "../waits/watched.ts";

/** What a handler runs without a pause, from a step or wait on. */
export interface Stretch {
  readonly watcher: Watcher;
  /** The native promises that it has put into races. */
  readonly racers: Listeners[];
}

const { queueMicrotask } = globalThis;
const { apply } = Reflect;
const { isArray } = Array;
let current: Stretch | undefined;
let areWrapped = false;
/** What had the global name `Promise` at the last look. */
let known = Promise;

/** A step or wait was called: the stretch goes on, or begins. */
export function stretchOf(watcher: Watcher): Stretch {
  if (current?.watcher === watcher) return current;
  const stretch = current = { watcher, racers: [] };
  queueMicrotask(() => {
    if (current === stretch) current = undefined;
  });
  return stretch;
}

/** Runs the function of a step, whose promises are no business of the workflow. */
export function outsideOfStretch<Result>(run: () => Result): Result {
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
