/**
 * Aborts: lets any number of calls watch one abort signal. Node warns of a leak when a signal has more than ten
 * listeners, and applications pass one signal to thousands of calls.
 * @module
 */

const WATCHERS = new WeakMap<AbortSignal, Set<() => void>>();
const NOTHING = () => {};

/** Calls `aborted` when the signal aborts from now on, until the returned function is called. */
export function onAbort(signal: AbortSignal | undefined, aborted: () => void): () => void {
  if (signal == null) return NOTHING;
  let watchers = WATCHERS.get(signal);
  if (watchers === undefined) {
    WATCHERS.set(signal, watchers = new Set());
    signal.addEventListener("abort", tellWatchers);
  }
  watchers.add(aborted);
  return () => {
    if (!watchers.delete(aborted) || watchers.size > 0) return;
    WATCHERS.delete(signal);
    signal.removeEventListener("abort", tellWatchers);
  };
}

/** Waits for `work`, which never rejects. Rejects with the signal's reason when that aborts first. */
export function unlessAborted<Value>(
  work: Promise<Value>,
  signal: AbortSignal | undefined,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const unwatch = onAbort(signal, () => reject(signal?.reason));
    void work.then(resolve).then(unwatch);
  });
}

function tellWatchers(this: AbortSignal): void {
  for (const aborted of [...WATCHERS.get(this) ?? []]) aborted();
}
