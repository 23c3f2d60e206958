/**
 * LockDown: removes functions from a sandbox's realm that a handler must not use, before any handler is imported.
 *
 * Intuition: Deno's permissions protect the machine from a handler; this protects its neighbours and the sandbox's own
 * code. Functions that would end the sandbox (exit, close) throw instead, so that the calling attempt fails, with its
 * own error. Functions that send messages directly are removed. Packages may replace everything else, because the
 * sandbox's own code has copies (attempt/primordials.ts).
 *
 * Invariants: executor.L1. After `lockDown`, functions that end the sandbox throw, also through `node:process`.
 * executor.L2. Signals are handled by the node: a handler may listen for them, but receives none. Limits: handlers with
 * the same permissions share a realm; they can affect each other through globals. A handler that must be isolated needs
 * different permissions.
 * @module
 */

/** Raised when a handler uses what its sandbox does not offer. */
class ForbiddenError extends Error {
  override readonly name = "ForbiddenError";
  readonly retryable = false;
}

type Owner = Record<string, unknown>;

/** Locks the realm down. Must run before handlers are imported. */
export function lockDown(): void {
  const scope = globalThis as unknown as Owner;
  forbid(scope, ["postMessage", "close", "Worker"]);
  replace(scope, "BroadcastChannel", undefined);
  forbid(Deno as unknown as Owner, ["exit"], "Deno.");
  for (const key of ["addSignalListener", "removeSignalListener"]) {
    replace(Deno as unknown as Owner, key, () => {}); // (executor.L2)
  }
  const process = scope.process as Owner | undefined;
  if (process) forbid(process, ["exit", "reallyExit", "abort", "kill"], "process.");
}

function forbid(owner: Owner, keys: readonly string[], prefix = ""): void {
  for (const key of keys) {
    // A function expression, because `new Worker()` must throw, too.
    replace(owner, key, function (): never {
      throw new ForbiddenError(
        `${prefix}${key} is not available to handlers: return or throw instead`,
      );
    });
  }
}

/** Replaces a property, so that the original can't be reached. */
function replace(owner: Owner, key: string, value: unknown): void {
  Object.defineProperty(owner, key, { value, writable: true, configurable: true });
}
