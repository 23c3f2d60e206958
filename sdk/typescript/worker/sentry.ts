/**
 * The application's own Sentry, of version 8 or later, if it has set one up. No package is imported for this: every copy
 * of Sentry's SDK finds the others through the global `__SENTRY__`, and so does this file.
 * @module
 */
import type { Attempt } from "./protocol.ts";

interface Scope {
  setTags(tags: Readonly<Record<string, string | number>>): void;
  clone(): Scope;
  getScopeData(): { readonly fingerprint: readonly string[] };
  setFingerprint(parts: readonly string[]): void;
  addEventProcessor(change: (event: { fingerprint?: string[] | undefined }) => object): void;
  captureException(error: unknown, hint: object): void;
  getClient(): { flush(timeoutMs: number): PromiseLike<unknown> } | undefined;
}

/** Sentry's "async context strategy". */
interface Strategy {
  withIsolationScope<Result>(run: (scope: Scope) => Result): Result;
  getCurrentScope(): Scope;
}

/** Sentry ignores an object that it has seen, and jobs may fail with the same one. */
const captured = new WeakSet<object>();

function strategy(): Strategy | undefined {
  const carrier = (globalThis as { __SENTRY__?: { version?: string } }).__SENTRY__;
  if (carrier?.version === undefined) return undefined;
  const { acs } = Reflect.get(carrier, carrier.version) as { acs?: Partial<Strategy> } ?? {};
  return acs?.withIsolationScope && acs.getCurrentScope ? acs as Strategy : undefined;
}

/** Calls `run` in a scope of its own, whose events name the job. */
export function inSentryScope(attempt: Attempt, run: () => void): void {
  const sentry = strategy();
  if (sentry === undefined) return run();
  sentry.withIsolationScope((scope) => {
    scope.setTags({
      "orrery.job.id": attempt.jobId,
      "orrery.job.name": attempt.name,
      "orrery.job.queue": attempt.queue,
      "orrery.job.attempt": attempt.attempt,
    });
    run();
  });
}

/** Sends an event, unless the application has already sent one for this error. Call it in the job's scope. */
export function captureFailure(error: Error, { jobId, fence }: Attempt): void {
  const scope = strategy()?.getCurrentScope().clone();
  if (scope === undefined) return;
  // Sentry 11 drops an event that looks like the one before it. The mark is gone before events are grouped.
  const mark = `orrery ${jobId} ${fence}`;
  scope.setFingerprint([...scope.getScopeData().fingerprint, mark]);
  scope.addEventProcessor((event) => {
    const parts = event.fingerprint?.filter((part) => part !== mark) ?? [];
    return { ...event, fingerprint: parts.length > 0 ? parts : undefined };
  });
  const { name, message, stack } = error;
  const fresh = captured.has(error) ? Object.assign(new Error(message), { name, stack }) : error;
  captured.add(error);
  scope.captureException(fresh, { mechanism: { type: "orrery", handled: false } });
}

/** Resolves when Sentry has sent its events, or after `timeoutMs`. */
export async function flushSentry(timeoutMs: number): Promise<void> {
  await strategy()?.getCurrentScope().getClient()?.flush(timeoutMs);
}
