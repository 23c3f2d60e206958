/**
 * The application's own Sentry, of version 8 or later, if it has set one up. The library doesn't depend on it: every copy
 * of Sentry's SDK finds the others through the global `__SENTRY__`, and so does this file. Only spans need its package.
 * @module
 */
import type { Span, Tracer } from "../../../handler/attempt/otel_spans.ts";
import type { Attempt } from "./protocol.ts";

interface Scope {
  setTags(tags: Readonly<Record<string, string | number>>): void;
  clone(): Scope;
  getScopeData(): { readonly fingerprint: readonly string[] };
  setFingerprint(parts: readonly string[]): void;
  addEventProcessor(change: (event: { fingerprint?: string[] | undefined }) => object): void;
  captureException(error: unknown, hint: object): void;
  setSDKProcessingMetadata(data: object): void;
  getClient(): Client | undefined;
}

interface Client {
  flush(timeoutMs: number): PromiseLike<unknown>;
  getOptions?(): { readonly tracesSampleRate?: number; readonly tracesSampler?: unknown };
  getSdkMetadata():
    | { readonly sdk?: { readonly packages?: { readonly name: string }[] } }
    | undefined;
}

/** The exports of `@sentry/node` and its relatives. */
interface Package {
  getClient(): Client | undefined;
  startNewTrace<Result>(run: () => Result): Result;
  startSpanManual<Result>(options: object, run: (span: Span) => Result): Result;
}

/** Sentry's "async context strategy". */
interface Strategy {
  withIsolationScope<Result>(run: (scope: Scope) => Result): Result;
  withScope?<Result>(run: (scope: Scope) => Result): Result;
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

/** The requests that `run` makes leave no breadcrumbs and no spans. */
export function hiddenFromSentry<Result>(run: () => Result): Result {
  const sentry = strategy();
  if (sentry?.withScope === undefined) return run();
  return sentry.withScope((scope) => {
    scope.setSDKProcessingMetadata({ __SENTRY_SUPPRESS_TRACING__: true });
    return run();
  });
}

/** Undefined: Sentry doesn't trace. Rejects if the package that set it up can't be imported, as in a bundle. */
export async function loadSentryTracer(): Promise<Tracer | undefined> {
  const client = strategy()?.getCurrentScope().getClient();
  const { tracesSampleRate, tracesSampler } = client?.getOptions?.() ?? {};
  if (!tracesSampleRate && !tracesSampler) return undefined;
  const name = client?.getSdkMetadata()?.sdk?.packages?.[0]?.name.replace(/^npm:/, "") ??
    "@sentry/node";
  const sentry: Package = await import(/* webpackIgnore: true */ /* @vite-ignore */ name);
  if (sentry.getClient() !== client) throw new Error(`another version of ${name} was found`);
  return {
    startActiveSpan(name, { kind, attributes }, run) {
      const start = (op: string) => sentry.startSpanManual({ name, op, attributes }, run);
      const isStep = kind === undefined;
      return isStep ? start("function") : sentry.startNewTrace(() => start("queue.process"));
    },
  };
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
