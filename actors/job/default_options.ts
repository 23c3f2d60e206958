/**
 * DefaultOptions: the options that a handler declares for its jobs.
 *
 * Not here: their rules, and how a job's own go before them (gateway/jobs/job_options.ts).
 * @module
 */

/**
 * The job options that a handler may declare beside `queue`, `retry` and `timeout`, which have rules of their own. They
 * are filled in when a job is accepted.
 */
export const DEFAULT_OPTIONS = [
  "priority",
  "expires",
  "sla",
  "delivery",
  "tags",
  "retention",
  "concurrencyKey",
  "metadata",
  "maxPostponements",
  "collect",
] as const;

/** A handler's {@link DEFAULT_OPTIONS}, as JSON in the form of a request. */
export type DefaultOptions = { readonly [Name in typeof DEFAULT_OPTIONS[number]]?: unknown };

/** Those among a handler's fields; undefined: it has none. */
export function defaultOptionsIn(fields: DefaultOptions): DefaultOptions | undefined {
  const names = DEFAULT_OPTIONS.filter((name) => fields[name] !== undefined);
  return names.length === 0
    ? undefined
    : Object.fromEntries(names.map((name) => [name, fields[name]]));
}

/** Tells whether they have the field `collect.requireKey`, whatever its value. */
export function declaresRequireKey(options: DefaultOptions | undefined): boolean {
  return Object(options?.collect).requireKey !== undefined;
}
