/**
 * Description: checks a handler file's default export, as copied from its sandbox, and finds every mistake in it.
 *
 * Intuition: the sandbox copies the export's plain fields and the type of `run`; none of the handler's code comes here.
 * All problems of a file are reported at once, so that they can be fixed together.
 *
 * Not here: importing (sandbox/describe.ts), comparing files with one another (catalog.ts).
 * @module
 */
import { type TimeLimits } from "../actors/job/attempt/time_limits.ts";
import {
  DEFAULT_OPTIONS,
  type DefaultOptions,
  defaultOptionsIn,
  OWN_FAILURE_RULE,
} from "../actors/job/default_options.ts";
import { RETRY_RULES } from "../actors/job/spec.ts";
import { insteadOf } from "../actors/job/unknown_fields.ts";
import type { HandlerPermissions, HandlerRetry, HandlerSchedule } from "./define.ts";
import {
  parseDuration,
  retryMaxWarnings,
  slaWarnings,
  TIMEOUT_UNIT,
  unitWarnings,
} from "../runtime/duration.ts";
import { isSchema, SCHEMA_MARK } from "./attempt/payload_schema.ts";
import { withMarks } from "./attempt/retry_classes.ts";
import { type HandlerDefaults, NO_TIMEOUT, STRICT_RULE } from "../runtime/defaults.ts";

export { DEFAULT_OPTIONS, type DefaultOptions };

/** A default export as the sandbox copied it; the fields are untrusted. */
export interface RawDescription {
  /** `typeof` the default export, or `none`. */
  readonly exportType: string;
  /** `typeof` its `run`. */
  readonly runType: string;
  /** Its other fields, as JSON values; values that JSON cannot hold are replaced by the name of their type. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** A handler that can be loaded. */
export interface Description extends TimeLimits {
  readonly name: string;
  /** Null: the default. */
  readonly graceMs: number | null;
  readonly permissions: HandlerPermissions;
  readonly isolation: "worker" | "inline";
  readonly retry: HandlerRetry | null;
  readonly queue?: string;
  /** They are checked by the node, like those of any job. */
  readonly options?: DefaultOptions;
  /** Its fields are checked by the node, like those of any schedule. */
  readonly schedule?: HandlerSchedule;
  /** Values that may be meant differently. */
  readonly warnings: readonly string[];
}

/** Longest handler name. */
const NAME_CHARS_MAX = 200;
const NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._:/-]*$/;
const QUEUE_PATTERN = /^(?!orrery\.)[A-Za-z0-9][A-Za-z0-9._:-]{0,99}$/;
const FIELDS: readonly string[] = [
  "name",
  "run",
  "timeout",
  "idleTimeout",
  "grace",
  "permissions",
  "isolation",
  "retry",
  "description",
  "bigint",
  "strict",
  "unwind",
  "queue",
  "schema",
  "schedule",
  "onFailure",
  ...DEFAULT_OPTIONS,
];
const ERROR_LIST = "must be a list of error names; a handler or a step may also list classes";

/** The handler, or every problem with it. */
export type Described =
  | { readonly kind: "handler"; readonly description: Description }
  | { readonly kind: "problems"; readonly problems: readonly string[] };

/** Checks `raw` completely. `defaults`: those of its worker or node. */
export function describe(raw: RawDescription, defaults?: HandlerDefaults): Described {
  if (raw.exportType === "none") return rejected(["it has no default export"]);
  if (raw.exportType !== "object") {
    return rejected([`its default export is a ${raw.exportType}, not an object`]);
  }
  const { name, timeout, idleTimeout, grace, permissions, isolation, queue, schedule } = raw.fields;
  const retry = withMarks(raw.fields.retry);
  const problems = [
    ...nameProblems(name),
    ...(raw.runType === "function" ? [] : ["`run` must be a function"]),
    ...Object.entries({ timeout, idleTimeout })
      .filter(([, value]) => value !== undefined && !isTimeout(value))
      .map(([field]) => `\`${field}\` must be a duration above zero, such as "30s" or 30000`),
    ...(grace === undefined || parseDuration(grace) !== undefined
      ? []
      : ['`grace` must be a duration, such as "10s" or 10000']),
    ...permissionProblems(permissions),
    ...(isolation === undefined || isolation === "worker" || isolation === "inline"
      ? []
      : ['`isolation` must be "worker" or "inline"']),
    ...retryProblems(retry),
    ...(["undefined", "boolean"].includes(typeof raw.fields.bigint)
      ? []
      : ["`bigint` must be true or false"]),
    ...(raw.fields.strict === undefined || raw.fields.strict === true
      ? []
      : [`\`strict\` ${STRICT_RULE}`]),
    ...([undefined, "end", "always", "never"].includes(raw.fields.unwind as string)
      ? []
      : ['`unwind` must be "end", "always" or "never"']),
    ...declarationProblems(raw.fields),
    ...onFailureProblems(raw.fields),
    ...unknownFields(raw.fields, FIELDS),
  ];
  if (problems.length > 0) return rejected(problems);
  const options = defaultOptionsIn(raw.fields);
  return {
    kind: "handler",
    description: {
      name: name as string,
      ...handlerLimits(raw.fields, defaults),
      graceMs: parseDuration(grace) ?? null,
      permissions: (permissions ?? {}) as HandlerPermissions,
      isolation: isolation === "inline" ? "inline" : "worker",
      retry: (retry ?? null) as HandlerRetry | null,
      ...(typeof queue === "string" && { queue }),
      ...(options && { options }),
      ...(isRecord(schedule) && { schedule }),
      warnings: [
        ...unitWarnings("timeout", timeout, TIMEOUT_UNIT),
        ...unitWarnings("idleTimeout", idleTimeout, TIMEOUT_UNIT),
        ...unitWarnings("expires", options?.expires, TIMEOUT_UNIT),
        ...slaWarnings(options?.sla),
        ...unitWarnings("grace", grace, TIMEOUT_UNIT),
        ...retryMaxWarnings("retry.max", (retry as HandlerRetry | undefined)?.max),
      ],
    },
  };
}

/** (job.TL1) */
function handlerLimits(
  { timeout, idleTimeout }: RawDescription["fields"],
  defaults: HandlerDefaults | undefined,
): TimeLimits {
  const timeoutMs = timeout === undefined ? defaults?.timeoutMs : parseDuration(timeout);
  const hasOwn = (timeout ?? idleTimeout) !== undefined;
  const idleTimeoutMs = hasOwn ? parseDuration(idleTimeout) : defaults?.idleTimeoutMs;
  return {
    timeoutMs: timeoutMs ?? null,
    ...(timeoutMs && timeout === undefined ? { hasDefaultTimeout: true } : {}),
    ...(idleTimeoutMs ? { idleTimeoutMs, ...(!hasOwn && { hasDefaultIdleTimeout: true }) } : {}),
  };
}

function rejected(problems: readonly string[]): Described {
  return { kind: "problems", problems };
}

function nameProblems(name: unknown): string[] {
  if (typeof name !== "string") return ["`name` must be a string"];
  if (name.length > NAME_CHARS_MAX || !NAME_PATTERN.test(name)) {
    return [`\`name\` must be 1 to ${NAME_CHARS_MAX} characters from A-Z a-z 0-9 . _ : / -`];
  }
  return [];
}

function onFailureProblems({ name, onFailure }: RawDescription["fields"]): string[] {
  if (onFailure === undefined) return [];
  if (nameProblems(onFailure).length > 0) {
    return [
      '`onFailure` must be the name of a handler, as in { onFailure: "notify" }: it runs as a job of its own',
    ];
  }
  return onFailure === name ? [`\`onFailure\` ${OWN_FAILURE_RULE}`] : [];
}

function declarationProblems({ queue, schema, schedule }: RawDescription["fields"]): string[] {
  const problems: string[] = [];
  if (queue !== undefined && !(typeof queue === "string" && QUEUE_PATTERN.test(queue))) {
    problems.push(
      "`queue` must be 1 to 100 characters from A-Z a-z 0-9 . _ : -, start with a letter or " +
        "digit, and not start with `orrery.`",
    );
  }
  if (schema !== undefined && schema !== SCHEMA_MARK && !isSchema(schema)) {
    problems.push("`schema` must be a Standard Schema, as from zod 3.24, valibot 1 or later");
  }
  if (schedule !== undefined && !isRecord(schedule)) {
    problems.push('`schedule` must be an object of at most 16 KiB, such as { cron: "0 2 * * *" }');
  }
  return problems;
}

export function isTimeout(timeout: unknown): boolean {
  const ms = parseDuration(timeout);
  return timeout === NO_TIMEOUT || ms !== undefined && ms > 0;
}

function permissionProblems(permissions: unknown): string[] {
  if (permissions === undefined) return [];
  if (!isRecord(permissions)) return ["`permissions` must be an object"];
  const kinds: readonly string[] = PERMISSION_KINDS;
  return Object.entries(permissions).flatMap(([kind, grant]) => {
    if (!kinds.includes(kind)) return [`unknown permission \`${kind}\``];
    return typeof grant === "boolean" || isTextList(grant)
      ? []
      : [`permission \`${kind}\` must be true, false or a list of strings`];
  });
}

/** What is wrong with these retry rules. */
export function retryProblems(retry: unknown): string[] {
  if (retry === undefined) return [];
  if (!isRecord(retry)) return ["`retry` must be an object, such as { attempts: 3 }"];
  const { attempts, backoff, base, factor, max, jitter, on, notOn, exhausted } = retry;
  const rules: readonly (readonly [string, boolean])[] = [
    [
      "`retry.attempts` must be a whole number from 1 to 100",
      attempts === undefined || Number.isInteger(attempts) && within(attempts, [1, 100]),
    ],
    [
      '`retry.backoff` must be "exponential" or "fixed"',
      backoff === undefined || backoff === "exponential" || backoff === "fixed",
    ],
    ["`retry.base` must be a duration", base === undefined || parseDuration(base) !== undefined],
    [
      "`retry.factor` must be a number from 1 to 100",
      factor === undefined || within(factor, [1, 100]),
    ],
    ["`retry.max` must be a duration", max === undefined || parseDuration(max) !== undefined],
    ["`retry.jitter` must be a number from 0 to 1", jitter === undefined || within(jitter, [0, 1])],
    [`\`retry.on\` ${ERROR_LIST}`, on === undefined || isTextList(on)],
    [`\`retry.notOn\` ${ERROR_LIST}`, notOn === undefined || isTextList(notOn)],
    [
      '`retry.exhausted` must be "fail" or "hold"',
      exhausted === undefined || exhausted === "fail" || exhausted === "hold",
    ],
  ];
  return [
    ...rules.filter(([, holds]) => !holds).map(([problem]) => problem),
    ...unknownFields(retry, [...RETRY_RULES, "exhausted"], "retry."),
  ];
}

/** The advice is in brackets, because a handler's problems are joined with semicolons. */
function unknownFields(fields: object, known: readonly string[], path = ""): string[] {
  return Object.keys(fields).filter((field) => !known.includes(field)).map((field) => {
    const advice = insteadOf(field, known);
    return `unknown field \`${path}${field}\`${advice === undefined ? "" : ` (${advice})`}`;
  });
}

function within(value: unknown, [least, most]: readonly [number, number]): boolean {
  return typeof value === "number" && value >= least && value <= most;
}

function isTextList(value: unknown): boolean {
  return Array.isArray(value) && value.every((entry) => typeof entry === "string" && entry !== "");
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The kinds of permission, as Deno names them. */
export const PERMISSION_KINDS = [
  "net",
  "read",
  "write",
  "env",
  "run",
  "ffi",
  "sys",
  "import",
] as const;
