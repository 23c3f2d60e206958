/**
 * Backoff: the pauses between the retries of Orrery's own work. It is apart from async.ts so that pure cores can use it.
 * The retry policies of jobs are in actors/job/backoff.ts.
 * @module
 */

/** Named as in Deno's `@std/async`. */
export interface BackoffOptions {
  /** The first pause, ms. */
  readonly minTimeout: number;
  /** The longest pause, ms. */
  readonly maxTimeout: number;
}

/** A pause that doubles with each retry, ms. The first retry is number 0. */
export function exponentialBackoff(
  retries: number,
  { minTimeout, maxTimeout }: BackoffOptions,
): number {
  return Math.min(minTimeout * 2 ** retries, maxTimeout);
}
