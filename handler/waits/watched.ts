/**
 * Watched promises: the promises of steps and waits, which know whether the handler still listens to them.
 *
 * A wait that has lost a `Promise.race` must neither take a signal nor keep its job waiting. `Promise.race` hands the
 * same resolving functions to all of its promises, so once one of them has called such a function, the others know
 * that theirs is spent. The same holds for `Promise.any`, and for the rejection of `Promise.all`.
 * @module
 */
import { Object, Promise } from "../attempt/primordials.ts";

/** `none`: nobody has listened yet. `lost`: all who did have got another promise's value. */
export type Interest = "none" | "awaited" | "lost";

/** The attempt that a watched promise belongs to. */
export interface Watcher {
  /** It has ended, and nothing is noted for it any more. */
  isOver: boolean;
  /** One of its promises has a new listener. */
  listened(listeners: Listeners): void;
  /** A promise library has got a value, and passes it on in its own time. */
  handedToLibrary(): void;
}

type Callback<Value, Result> = ((value: Value) => Result | PromiseLike<Result>) | null | undefined;

const nativeThen = Promise.prototype.then;
const sourceOf = Function.prototype.toString;
/** Resolving functions that were called. */
const spent = new WeakSet<object>();
/** By a rejecting function that was called: the resolving one that came with it. In a race, all promises have that one. */
const spentWith = new WeakMap<object, object>();
const listenersByPromise = new WeakMap<object, Listeners>();
/** True while this module calls the native `then`, which reads `constructor`, too. */
let isOwnCall = false;

/** Who listens to one promise. */
export class Listeners {
  /** How often it was awaited, and how often it was listened to in any way. */
  awaits = 0;
  count = 0;
  /** The function of a step has listened to it. */
  isInStep = false;
  /** A library such as Bluebird settles a promise of its own with it, and doesn't tell whether that loses a race. */
  isInLibrary = false;
  readonly races: { ok: object; fail: object }[] = [];
  readonly derived: Listeners[] = [];

  constructor(readonly watcher: Watcher | undefined) {}

  get interest(): Interest {
    if (this.awaits > 0) return "awaited";
    if (this.races.length + this.derived.length === 0) return "none";
    const isLost = this.derived.every(({ interest }) => interest === "lost") &&
      this.races.every(({ ok, fail }) => spent.has(ok) || spent.has(fail));
    return isLost ? "lost" : "awaited";
  }

  /** Like the interest `lost`, but not because a `Promise.all` has failed. */
  get hasLostRace(): boolean {
    return this.interest === "lost" && this.derived.every((one) => one.hasLostRace) &&
      this.races.every(({ ok, fail }) => spent.has(ok) || spentWith.get(fail) === ok);
  }

  /** Tells whether a step may be waiting for the promise. */
  get holdsUpStep(): boolean {
    return this.isInStep || this.derived.some((one) => one.holdsUpStep);
  }

  add(): void {
    this.count++;
    this.watcher?.listened(this);
  }
}

export class Watched<Value> extends Promise<Value> {
  /** Follows `source`. Its rejection is never an unhandled one. */
  static of<Value>(source: Promise<Value>, listeners = new Listeners(undefined)): Watched<Value> {
    const watched = following(source, listeners);
    ownThen(watched, undefined, () => {});
    return watched;
  }

  static {
    // `await` and `Promise.race` read this. For a native promise, the first then skips `then`, and the second calls it
    // with its own functions instead of those of a wrapper.
    Object.defineProperty(Watched.prototype, "constructor", {
      get(this: object) {
        const listeners = isOwnCall ? undefined : listenersByPromise.get(this);
        if (listeners !== undefined) {
          listeners.awaits++;
          listeners.add();
        }
        return Promise;
      },
    });
  }

  get interest(): Interest {
    return listenersByPromise.get(this)!.interest;
  }

  override then<Ok = Value, Failed = never>(
    ok?: Callback<Value, Ok>,
    fail?: Callback<unknown, Failed>,
  ): Promise<Ok | Failed> {
    const listeners = listenersByPromise.get(this)!;
    if (listeners.watcher?.isOver) return ownThen(this, ok, fail);
    listeners.add();
    if (!isResolving(ok) || !isResolving(fail)) {
      if (ok?.name === "resolve" && fail?.name === "reject") {
        listeners.isInLibrary = true;
        const handed = () => listeners.watcher?.handedToLibrary();
        ownThen(this, handed, handed);
      }
      const derived = new Listeners(listeners.watcher);
      listeners.derived.push(derived);
      return following(ownThen(this, ok, fail), derived);
    }
    // The read of `constructor` just before was not an `await`.
    if (listeners.awaits > 0) listeners.awaits--;
    listeners.races.push({ ok, fail });
    const settled = (by: object) => {
      spent.add(by);
      if (by === fail && !spentWith.has(fail)) spentWith.set(fail, ok);
    };
    return ownThen(
      this,
      (value) => (settled(ok), ok(value)),
      (error) => (settled(fail), fail(error)),
    );
  }
}

/** A promise that never settles: the code that awaits it doesn't go on, not even in `catch` or `finally`. */
export function never<Value>(): Promise<Value> {
  return new Promise(() => {});
}

function following<Value>(source: Promise<Value>, listeners: Listeners): Watched<Value> {
  const watched = new Watched<Value>((resolve, reject) => void ownThen(source, resolve, reject));
  listenersByPromise.set(watched, listeners);
  return watched;
}

function ownThen<Value, Ok, Failed>(
  promise: Promise<Value>,
  ok: Callback<Value, Ok>,
  fail: Callback<unknown, Failed>,
): Promise<Ok | Failed> {
  isOwnCall = true;
  try {
    // With zone.js, `then` returns promises of its own.
    if (!(promise instanceof Promise)) return (promise as Promise<Value>).then(ok, fail);
    return nativeThen.call(promise, ok, fail) as Promise<Ok | Failed>;
  } finally {
    isOwnCall = false;
  }
}

/** Tells whether the engine has made this function to settle a promise. */
function isResolving<Fn>(callback: Fn): callback is NonNullable<Fn> {
  return typeof callback === "function" && callback.name === "" &&
    /\{\s*\[native code\]\s*\}$/.test(sourceOf.call(callback));
}
