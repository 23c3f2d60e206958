/**
 * FileHooks: runs the `onStart` and `onStop` of handler files in one thread, with time limits.
 *
 * Intuition: several files may export the same function, for an application that they share: it runs once. An `onStart`
 * that failed is called again when a job needs it, because its database may be back by then. One that hangs is never
 * called beside itself, because both calls might succeed, so its thread has to be replaced.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { FileExports, Hook } from "./catalog/file_exports.ts";

/** How long `onStart` may take, ms. */
const START_HOOK_MS_MAX = 30_000;
/** An `onStart` that is merely slow has ended by then, ms. */
const HUNG_AFTER_MS = 300_000;
/** How long `onStop` may take, ms: it is part of the time that a node needs to stop. */
export const STOP_HOOK_MS_MAX = 5_000;

export type HookName = "onStart" | "onStop";

/** A handler file with its hooks. */
export interface HookedFile extends Pick<FileExports, HookName> {
  readonly url: string;
}

export interface FileHooksParts {
  readonly clock: Pick<Clock, "after">;
  /** A hook has thrown, or has not ended in time. */
  failed(url: string, hook: HookName, error: unknown): void;
  /** An `onStart` seems never to end. Undefined: nothing outlasts its first timeout, as in a test. */
  readonly hung: ((url: string) => void) | undefined;
}

/** `then` says what follows from it. */
export function hungStartError(then: string): Error {
  return new HookTimeout(`onStart has not ended within ${HUNG_AFTER_MS / 60_000} minutes: ${then}`);
}

class HookTimeout extends Error {
  override readonly name = "HookTimeout";
}

export class FileHooks {
  readonly #parts: FileHooksParts;
  /** Calls of `onStart` that run or have succeeded. */
  readonly #starts = new Map<Hook, Promise<unknown>>();
  readonly #files = new Set<HookedFile>();

  constructor(parts: FileHooksParts) {
    this.#parts = parts;
  }

  /** Runs the `onStart` of `file`; resolves when that has ended or failed, with a function to wrap its handlers' `run`. */
  async start(file: HookedFile): Promise<Starter> {
    this.#files.add(file);
    let isStarted = false;
    const start = async () => {
      await this.#limited(file, "onStart", this.#startOnce(file));
      isStarted = true;
    };
    await start().catch(() => {}); // It was reported, and jobs try again.
    return (run) => (...parts) => isStarted ? run(...parts) : start().then(() => run(...parts));
  }

  /** Runs the `onStop` of `files`, except those that other files still need. Never rejects. */
  async stop(files: readonly HookedFile[] = [...this.#files]): Promise<void> {
    const ending = files.filter((file) => this.#files.delete(file));
    const called = new Set(Array.from(this.#files, ({ onStop }) => onStop));
    const stops = ending.map(async (file) => {
      const { onStart, onStop } = file;
      const started = onStart === undefined ? Promise.resolve() : this.#starts.get(onStart);
      if (onStop === undefined || started === undefined || called.has(onStop)) return;
      called.add(onStop);
      await this.#limited(file, "onStop", started.then(() => onStop(), () => {}));
    });
    const needed = new Set(Array.from(this.#files, ({ onStart }) => onStart));
    for (const hook of this.#starts.keys()) if (!needed.has(hook)) this.#starts.delete(hook);
    await Promise.allSettled(stops);
  }

  #startOnce({ onStart, url }: HookedFile): Promise<unknown> {
    if (onStart === undefined) return Promise.resolve();
    let call = this.#starts.get(onStart);
    if (call === undefined) {
      call = Promise.resolve().then(() => onStart());
      call.catch(() => this.#starts.delete(onStart));
      this.#starts.set(onStart, call);
      const { clock, hung } = this.#parts;
      const timer = hung && clock.after(HUNG_AFTER_MS, () => hung(url));
      call.finally(() => timer?.cancel()).catch(() => {});
    }
    return call;
  }

  /** Waits for a call of a hook, and reports its failure. */
  async #limited(file: HookedFile, hook: HookName, call: Promise<unknown>): Promise<void> {
    if (file[hook] === undefined) return;
    const ms = hook === "onStart" ? START_HOOK_MS_MAX : STOP_HOOK_MS_MAX;
    try {
      await new Promise((resolve, reject) => {
        const late = () => reject(new HookTimeout(`${hook} did not end within ${ms / 1_000} s`));
        const timer = this.#parts.clock.after(ms, late);
        call.finally(() => timer.cancel()).then(resolve, reject);
      });
    } catch (error) {
      this.#parts.failed(file.url, hook, error);
      throw error;
    }
  }
}

/** Makes `run` wait for its file's `onStart`, and fail if that does. */
export type Starter = <Parts extends unknown[]>(
  run: (...parts: Parts) => unknown,
) => (...parts: Parts) => unknown;

/** A clock with the timers as they are now, before handlers or tests replace them. */
export function realTimers(): Pick<Clock, "after"> {
  const { setTimeout, clearTimeout } = globalThis;
  return {
    after(ms, then) {
      const timer = setTimeout(then, ms);
      return { cancel: () => clearTimeout(timer) };
    },
  };
}
