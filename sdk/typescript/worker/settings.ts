/**
 * Settings: checks the options of `createWorker`, and its handlers by the rules of the handlers folder.
 * @module
 */
import { optionsProblem } from "../../../runtime/arguments.ts";
import { setImmediate } from "node:timers";
import { addressesOf, hasStrayComma } from "../client/addresses.ts";
import { compatRefusal } from "../../../runtime/environment_driver.ts";
import { declaredRule } from "../../../handler/attempt/declared.ts";
import type { AnyJob, HandlerContext } from "../../../handler/define.ts";
import type { Middleware } from "../../../handler/middleware.ts";
import { scheduleAsJson } from "../../../handler/attempt/json.ts";
import { checkedMiddleware } from "../../../handler/attempt/middleware_chain.ts";
import { checkedRun } from "../../../handler/attempt/payload_schema.ts";
import { describe, type Description, isTimeout } from "../../../handler/description.ts";
import {
  DURATION_FORMS,
  parseDuration,
  TIMEOUT_UNIT,
  unitWarnings,
} from "../../../runtime/duration.ts";
import type { GivenOptions, WorkerOptions } from "./options.ts";
import { type DeclaredHandler, HELD_MAX } from "./protocol.ts";
import {
  DEFAULTS,
  DEFAULTS_IDLE_TIMEOUT,
  defaultsRule,
  type HandlerDefaults,
  IDLE_MARK,
  LATE_RESULTS_RULE,
  NO_TIMEOUT,
  PARTLY_IDLE_MARK,
  STRICT_RULE,
  timeoutBesideDefaultsRule,
} from "../../../runtime/defaults.ts";

const CONCURRENCY_DEFAULT = 10;
const LEASE_MS = { default: 15_000, min: 1_000, max: 3_600_000 };
/** With a handler's grace period and the last reports, this fits into the 30 s that Kubernetes allows. */
const STOP_TIMEOUT_MS = 20_000;
const LIBRARY_CHARS_MAX = 150;
const OPTIONS: readonly (keyof WorkerOptions)[] = [
  "url",
  "key",
  "handlers",
  "fallback",
  "bigint",
  "concurrency",
  "queues",
  "lease",
  "name",
  "strict",
  "middleware",
  "logger",
  "onWarning",
  "library",
  "onReconnect",
  "onRefused",
  "defaults",
  "timeout",
  "idleTimeout",
  "dropLateResults",
];

/** A checked handler. */
export interface Handler {
  readonly definition: AnyJob;
  readonly description: Description;
  /** Checks the payload against the handler's schema, and calls the handler. */
  readonly run: (ctx: HandlerContext, payload: unknown) => unknown;
}

/** Checked options, with their defaults. */
export interface Settings {
  readonly urls: readonly string[];
  readonly key: string | undefined;
  readonly handlers: ReadonlyMap<string, Handler>;
  readonly fallback: WorkerOptions["fallback"];
  readonly bigint: boolean | undefined;
  readonly concurrency: number;
  readonly queues: readonly string[] | undefined;
  readonly leaseMs: number;
  readonly name: string | undefined;
  readonly library: string | undefined;
  readonly onReconnect: () => unknown;
  readonly onRefused: (error: Error) => unknown;
  readonly defaults: WorkerOptions["defaults"];
  readonly idleTimeoutMs: number | null;
  readonly middleware: readonly Middleware[];
  /** Neither throws. `warn` is for the worker's own problems. */
  readonly log: (level: "warn" | "error", message: string) => void;
  readonly warn: (message: string) => void;
}

/** Throws a `TypeError` that says what is wrong. */
export function settingsOf<Use>(options: GivenOptions<Use>): Settings {
  const { url, key, queues, name, defaults, concurrency = CONCURRENCY_DEFAULT } = options;
  check(
    !("stepsRestartTimeout" in options),
    "`stepsRestartTimeout` is gone. If it was true, write idleTimeout in place of timeout (see docs/upgrades.md)",
  );
  const problem = optionsProblem(options, OPTIONS);
  if (problem !== undefined) fail(problem);
  const refusal = compatRefusal();
  if (refusal !== undefined) throw new TypeError(refusal);
  const urls = addressesOf(url);
  check(!hasStrayComma(urls), "`url` has a comma that no http:// or https:// follows");
  check(
    urls.length > 0 && urls.every((one) => /^https?:\/\//i.test(one) && URL.canParse(one)),
    "`url` must be an address that begins with http:// or https://, or a list of them",
  );
  check(
    key === undefined || typeof key === "string" && /^[ -~]*$/.test(key),
    "`key` must be text without line breaks or other special characters",
  );
  checkConcurrency(concurrency, "createWorker");
  check(defaults === undefined || defaults === DEFAULTS, `\`defaults\` ${defaultsRule(defaults)}`);
  const { strict = true, timeout = NO_TIMEOUT } = options;
  const { idleTimeout = defaults === undefined ? NO_TIMEOUT : DEFAULTS_IDLE_TIMEOUT } = options;
  for (const [option, value] of Object.entries({ timeout, idleTimeout })) {
    check(
      isTimeout(value),
      `\`${option}\` must be a duration above zero, such as "10m", or "none"`,
    );
  }
  if (defaults !== undefined && options.timeout !== undefined) {
    fail(`\`timeout\` ${timeoutBesideDefaultsRule(timeout)}`);
  }
  check(strict === true, `\`strict\` ${STRICT_RULE}`);
  const { dropLateResults = true } = options;
  check(dropLateResults === true, `\`dropLateResults\` ${LATE_RESULTS_RULE}`);
  const { library, onReconnect = () => {} } = options;
  check(typeof onReconnect === "function", "`onReconnect` must be a function");
  check(
    library === undefined || typeof library === "string" && library.length <= LIBRARY_CHARS_MAX,
    `\`library\` must be text of up to ${LIBRARY_CHARS_MAX} characters`,
  );
  const leaseMs = parseDuration(options.lease ?? LEASE_MS.default) ?? NaN;
  check(
    leaseMs >= LEASE_MS.min && leaseMs <= LEASE_MS.max,
    '`lease` must be a duration from "1s" to "1h"',
  );
  const { logger = console } = options;
  check(
    typeof logger?.warn === "function" && typeof logger.error === "function",
    "`logger` must have the methods `warn` and `error`",
  );
  const log: Settings["log"] = (level, message) => {
    try {
      logger[level](`orrery worker: ${message}`);
    } catch (error) {
      console[level]("orrery worker: %s\n(and the logger threw)", message, error);
    }
  };
  const warn = (message: string) => {
    try {
      if (options.onWarning === undefined) log("warn", message);
      else options.onWarning(message);
    } catch (error) {
      console.warn(`orrery worker: ${message} (and onWarning threw)`, error);
    }
  };
  const { onRefused = throwRefusal } = options;
  check(typeof onRefused === "function", "`onRefused` must be a function");
  const middleware = checkedMiddleware(options.middleware, "createWorker");
  const { fallback, bigint } = options;
  check(
    fallback === undefined || typeof fallback === "function" && queues !== undefined,
    "`fallback` must be a function, and needs `queues`",
  );
  check(
    bigint === undefined || typeof bigint === "boolean" && fallback !== undefined,
    "`bigint` must be true or false, and is only for `fallback`: a handler has its own",
  );
  check(
    Array.isArray(options.handlers) && (options.handlers.length > 0 || fallback !== undefined),
    "`handlers` must be a list of at least one handler from defineJob",
  );
  for (const option of ["timeout", "idleTimeout"] as const) {
    for (const warning of unitWarnings(option, options[option], TIMEOUT_UNIT)) warn(warning);
    if (fallback === undefined || (options[option] ?? NO_TIMEOUT) === NO_TIMEOUT) continue;
    check(
      options.handlers.length > 0,
      `\`${option}\` applies only to \`handlers\`, so remove it, and submit the jobs of ` +
        "`fallback` with a `timeout`",
    );
    warn(
      `\`${option}\` doesn't apply to the jobs of \`fallback\`, which can run for ever: ` +
        `submit those with a \`timeout\`, and move the worker's into its handlers`,
    );
  }
  const idleTimeoutMs = parseDuration(idleTimeout) ?? null;
  const limits = { timeoutMs: parseDuration(timeout) ?? null, idleTimeoutMs };
  const handlers = handlersOf(options.handlers, limits, warn);
  return {
    urls,
    key: key || undefined,
    handlers,
    fallback,
    bigint,
    concurrency,
    queues,
    leaseMs,
    name,
    library,
    onReconnect,
    onRefused,
    defaults,
    idleTimeoutMs,
    middleware,
    log,
    warn,
  };
}

/** Throws a `TypeError` in the name of `caller`. */
export function checkConcurrency(concurrency: number, caller: string): void {
  if (Number.isInteger(concurrency) && concurrency >= 1 && concurrency <= HELD_MAX) return;
  throw new TypeError(`${caller}: \`concurrency\` must be a whole number from 1 to ${HELD_MAX}`);
}

/** The `timeout` of `stop()`, ms. */
export function stopTimeoutMs(timeout: unknown): number {
  const ms = parseDuration(timeout ?? STOP_TIMEOUT_MS);
  if (ms !== undefined) return ms;
  throw new TypeError(`worker.stop: \`timeout\` must be a duration (${DURATION_FORMS})`);
}

/** A handler as it is announced to the nodes. */
export function declarationOf({ definition, description }: Handler): DeclaredHandler {
  const { name, retry, timeoutMs, graceMs, options } = description;
  // A class may have a method of that name, which is no option.
  const schedule = typeof definition.schedule === "function" ? undefined : definition.schedule;
  return {
    name,
    queue: definition.queue,
    schedule: schedule && scheduleAsJson(schedule),
    retry: retry ?? undefined,
    timeout: timeoutMs ?? undefined,
    idleTimeout: description.hasDefaultIdleTimeout ? undefined : description.idleTimeoutMs,
    grace: graceMs ?? undefined,
    ...options,
  };
}

/** The word for the worker's `sdk` that tells the nodes of its `idleTimeout`. */
export function idleMarkOf({ idleTimeoutMs, handlers }: Settings): string | undefined {
  if (idleTimeoutMs === null) return undefined;
  const isDeclined = [...handlers.values()].some(({ description: one }) =>
    (one.timeoutMs ?? one.idleTimeoutMs) === undefined
  );
  return (isDeclined ? PARTLY_IDLE_MARK : IDLE_MARK) + idleTimeoutMs;
}

function handlersOf(
  definitions: readonly AnyJob[],
  defaults: HandlerDefaults,
  warn: Settings["warn"],
): Map<string, Handler> {
  const handlers = new Map<string, Handler>();
  definitions.forEach((definition, at) => {
    check(
      typeof definition === "object" && definition !== null,
      `handlers[${at}] must be a handler from defineJob, but is of type ${typeof definition}`,
    );
    const { run, ...own } = definition;
    // An inherited rule makes it get lists too, so the nodes must learn of it.
    const collect = own.collect ?? declaredRule(definition);
    const fields = collect === undefined ? own : { ...own, collect };
    const described = describe({ exportType: "object", runType: typeof run, fields }, defaults);
    const which = typeof fields.name === "string" ? `handler "${fields.name}"` : `handlers[${at}]`;
    if (described.kind === "problems") fail(`${which}: ${described.problems.join("; ")}`);
    const { description } = described;
    check(!handlers.has(description.name), `two handlers have the name "${description.name}"`);
    for (const warning of description.warnings) warn(`${which}: ${warning}`);
    handlers.set(description.name, { definition, description, run: checkedRun(definition) });
  });
  return handlers;
}

function check(holds: boolean, problem: string): void {
  if (!holds) fail(problem);
}

function fail(problem: string): never {
  throw new TypeError(`createWorker: ${problem}`);
}

/** Ends the process as a rejected `start()` would have. Outside of a promise, so that no listener takes it for a job's. */
function throwRefusal(cause: Error): void {
  setImmediate(() => {
    throw new Error(
      `orrery worker: the node refuses this worker, so it can run no jobs: ${cause.message}. ` +
        "Correct its key or options. To have it keep trying instead, pass `onRefused`",
      { cause },
    );
  });
}
