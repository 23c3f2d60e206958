/**
 * RetryAge: since when a job may exist although no answer has said so. A repetition tells the node in `Retry-Age`, so that
 * a job which has run and was deleted meanwhile isn't made again.
 * @module
 */
import { steadyMs } from "./steady_clock.ts";

/** How Node, Deno and Bun say that there was no connection. */
const NOT_CONNECTED =
  /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ConnectionRefused)$|\btcp connect error\b|\bdns error\b/;

/** One per job, over all its attempts. */
export class RetryAge {
  #sinceMs: number | undefined;

  /** The attempt that began at `beganMs`, as `steadyMs()`, may have made the job. */
  start(beganMs: number): void {
    this.#sinceMs ??= beganMs;
  }

  /** Seconds since the first such attempt, rounded up; 0: there was none. */
  get ageS(): number {
    if (this.#sinceMs === undefined) return 0;
    return Math.max(1, Math.ceil((steadyMs() - this.#sinceMs) / 1_000));
  }
}

/** The `Retry-Age` of a request with these jobs; undefined: it needs none. */
export function retryAgeHeader(retryAges: readonly RetryAge[]): string | undefined {
  const ages = retryAges.map(({ ageS }) => ageS);
  if (!ages.some(Boolean)) return undefined;
  // The last number holds for the rest.
  while (ages.length > 1 && ages.at(-1) === ages.at(-2)) ages.pop();
  return ages.join();
}

/** Tells whether a request failed with `error` before any of it was sent. */
export function wasNotSent(error: unknown, depth = 0): boolean {
  if (!(error instanceof Error) || depth > 4) return false;
  const { code, syscall, message } = error as Error & { code?: unknown; syscall?: unknown };
  // One for each address of a host's name.
  const causes = error instanceof AggregateError && error.errors[0] ? error.errors : [error.cause];
  return syscall === "connect" || NOT_CONNECTED.test(String(code)) || NOT_CONNECTED.test(message) ||
    causes.every((one) => wasNotSent(one, depth + 1));
}
