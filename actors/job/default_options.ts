/**
 * DefaultOptions: the options that a handler declares for its jobs.
 *
 * Not here: their rules, and how a job's own go before them (gateway/jobs/job_options.ts).
 * @module
 */

/**
 * The job options that a handler may declare beside `queue`, `retry`, `timeout` and `idleTimeout`, which have rules of
 * their own. They are filled in when a job is accepted.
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
export type DefaultOptions = { readonly [Name in DefaultOptionName]?: unknown } & {
  /** The name of a handler. No job has this option: it is looked up at the failure (failure/on_failure.ts). */
  readonly onFailure?: unknown;
  /** Only {@link sharedFormOf} sets these. */
  readonly requireKey?: true;
  readonly cancelAfter?: unknown;
  readonly holds?: true;
};

export type DefaultOptionName = typeof DEFAULT_OPTIONS[number];

/** Why a handler's `onFailure` can't be its own name. */
export const OWN_FAILURE_RULE =
  "must name another handler, which gets the id, payload and error of the failed job. To run " +
  "the job itself again, use retry";

/** Those among a handler's fields; undefined: it has none. */
export function defaultOptionsIn(fields: DefaultOptions): DefaultOptions | undefined {
  const names = [...DEFAULT_OPTIONS, "onFailure" as const].filter((name) =>
    fields[name] !== undefined
  );
  return names.length === 0
    ? undefined
    : Object.fromEntries(names.map((name) => [name, fields[name]]));
}

/**
 * The options as nodes store and exchange them. Versions before 0.10.0 fail every submission if `collect` or `sla` has
 * a field that they don't know, but pass over an unknown option. So `collect.requireKey` stands beside `collect`, and
 * `sla.cancelAfter` beside `sla`. `retry.exhausted` is among them, because it must outlast a worker that dies.
 */
export function sharedFormOf(
  declared: DefaultOptions | undefined,
  retry?: { readonly exhausted?: string | undefined },
): DefaultOptions | undefined {
  const options = retry?.exhausted === "hold" ? { ...declared, holds: true as const } : declared;
  const { requireKey, ...collect } = Object(options?.collect);
  const { cancelAfter, ...sla } = Object(options?.sla);
  return options && {
    ...options,
    ...(requireKey !== undefined && { collect }),
    ...(requireKey && { requireKey }),
    ...(cancelAfter !== undefined && { sla, cancelAfter }),
  };
}

/** The options as their handler has declared them, from either form. */
export function declaredFormOf(
  { requireKey, cancelAfter, holds: _, ...options }: DefaultOptions,
): DefaultOptions {
  return {
    ...options,
    ...(requireKey && { collect: { ...Object(options.collect), requireKey } }),
    ...(cancelAfter !== undefined && { sla: { ...Object(options.sla), cancelAfter } }),
  };
}

/** For options in the form of {@link sharedFormOf}. */
export function declaresRequireKey(options: DefaultOptions | undefined): boolean {
  return options?.requireKey === true;
}

/** Likewise. */
export function declaresCancelAfter(options: DefaultOptions | undefined): boolean {
  return options?.cancelAfter !== undefined;
}
