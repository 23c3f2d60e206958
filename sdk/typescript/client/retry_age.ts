/**
 * RetryAge: since when a job may exist although no answer has said so. A repetition tells the node in `Retry-Age`, so that
 * a job which has run and was deleted meanwhile isn't made again.
 * @module
 */

/** How Node, Deno and Bun say that there was no connection. */
const NOT_CONNECTED =
  /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ConnectionRefused)$|\btcp connect error\b|\bdns error\b/;

/** One per job, over all its attempts. */
export class RetryAge {
  #sinceMs: number | undefined;

  /** The attempt that began at `beganMs`, as `Date.now()`, may have made the job. */
  start(beganMs: number): void {
    this.#sinceMs ??= beganMs;
  }

  /** Seconds since the first such attempt, rounded up; 0: there was none. */
  get ageS(): number {
    if (this.#sinceMs === undefined) return 0;
    return Math.max(1, Math.ceil((Date.now() - this.#sinceMs) / 1_000));
  }
}

/** The `Retry-Age` of a request with these jobs; undefined: it needs none. */
export function retryAgeHeader(retryAges: readonly RetryAge[]): string | undefined {
  if (retryAges.every(({ ageS }) => ageS === 0)) return undefined;
  const ages = retryAges.map(({ ageS }) => ageS);
  // The last number holds for the rest.
  while (ages.length > 1 && ages.at(-1) === ages.at(-2)) ages.pop();
  return ages.join();
}

/** Tells whether a request failed with `error` before any of it was sent. */
export function wasNotSent(error: unknown): boolean {
  for (let depth = 0; error instanceof Error && depth < 4; depth++, error = error.cause) {
    const { code, message } = error as Error & { code?: unknown };
    if (NOT_CONNECTED.test(String(code)) || NOT_CONNECTED.test(message)) return true;
  }
  return false;
}
