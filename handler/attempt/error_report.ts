/**
 * ErrorReport: the user's view of a thrown value: its texts, its codes, and its causes.
 *
 * Intuition: code may throw anything: text, null, an object with traps in its getters, an error with a message of 100
 * MB whose cause is itself. Reading it must never throw and never cost more than the bound (executor.E4). Errors of
 * HTTP clients contain the whole request with its keys, so fields are selected by name and nothing is dumped.
 * @module
 */
import {
  ERROR_BASES_MAX,
  ERROR_CHARS_MAX,
  type ErrorReport,
} from "../../actors/job/attempt/error.ts";
import { firstChars, lastChars, shortenWithLength } from "../../runtime/cut.ts";
import { redact } from "../../runtime/telemetry/redact.ts";
import { unwatched } from "./class_watch.ts";
import { withNumbers, withNumbersAsText } from "./error_numbers.ts";
import { PLUMBING, publicFieldsOf } from "./plain_value.ts";
import { JSON, Object } from "./primordials.ts";
import { readableMessage } from "./validation_message.ts";

const NAME_CHARS_MAX = 200;
/** Depth of nested causes. */
const DEPTH_MAX = 5;
/** Causes and gathered errors in one report, at all depths. */
const NESTED_MAX = 20;
/** Characters of all of them: they are part of a job's head, which is written at every change. */
const NESTED_CHARS_MAX = 8_192;
/** Characters of one text below the first error's own, and among the details. */
const TEXT_CHARS_MAX = 2_000;
export const DETAILS_MAX = 20;
/** How many of an `AggregateError`'s errors are shown. */
const GATHERED_MAX = 5;

/** Fields in which operating systems, HTTP clients, databases and programs give details, and no secrets. */
const DETAILS: readonly string[] = [
  ...["errno", "syscall", "address", "port", "hostname", "path", "dest"],
  ...["status", "statusCode", "statusText", "type", "reason", "param", "requestId"],
  ...["severity", "detail", "hint", "schema", "table", "column", "constraint", "sqlState"],
  ...["exitCode", "signal", "stdout", "stderr"],
  "childId",
];
/** Fields in which libraries keep a wrapped error. */
const CAUSES: readonly string[] = ["cause", "originalError", "original", "driverError"];

/** Characters of a stack that are read. */
const STACK_READ_MAX = 4 * ERROR_CHARS_MAX;
/** From the first frame that called a handler on, a stack is of no use. */
const CALLERS =
  /\n {4}at [^\n]*\/(executor\/(sandbox\/|modules\/|executor\.[jt]s)|handler\/(inline_runner|attempt\/otel_spans)\.[jt]s)[^]*$/;

type Details = Record<string, string | number | boolean>;

/** The remaining bounds for nested errors. */
interface Budget {
  chars: number;
  errors: number;
  readonly seen: Set<unknown>;
}

/** The report of `thrown`. Values that are not errors are called `NonError`. */
export function reportOf(thrown: unknown): ErrorReport {
  return unwatched(() => wholeReportOf(thrown));
}

function wholeReportOf(thrown: unknown): ErrorReport {
  const report = textsOf(thrown, { charsMax: ERROR_CHARS_MAX, other: "the handler threw " });
  const room = { chars: NESTED_CHARS_MAX, errors: NESTED_MAX, seen: new Set([thrown]) };
  try {
    return { ...report, ...factsOf(thrown), ...causesOf(thrown, { room, depth: 0 }) };
  } catch {
    return report; // A proxy may throw on any access.
  }
}

/** `text` within the bound for error texts; marks a cut. */
export function cut(text: string): string {
  return shortenWithLength(text, ERROR_CHARS_MAX);
}

/** A property of any value; undefined when it is missing or reading it throws. */
export function read(thrown: unknown, property: string | symbol): unknown {
  if (typeof thrown !== "object" && typeof thrown !== "function" || thrown === null) {
    return undefined;
  }
  try {
    return Reflect.get(thrown, property);
  } catch {
    return undefined;
  }
}

/** An error for a failure that no code has thrown, such as a time-out. */
export function errorOf({ name, message, stack }: ErrorReport): Error {
  return Object.assign(new Error(message), { name, stack: stack ?? `${name}: ${message}` });
}

/** An error's stack with those of its causes, for logs. */
export function stackText(error: unknown): string {
  const texts: string[] = [];
  let report: ErrorReport | undefined = reportOf(error);
  for (; report !== undefined; report = report.cause) {
    texts.push(report.stack ?? `${report.name}: ${report.message}`);
  }
  return texts.join("\nCaused by: ");
}

/** What is stored of an error that is part of a handler's value. */
export function errorValue(error: Error): object {
  return { ...publicFieldsOf(error), ...withoutStack(reportOf(error)) };
}

function withoutStack(
  { stack: _, bases: _bases, details, cause, errors, ...rest }: ErrorReport,
): object {
  return {
    ...withNumbers(details),
    ...rest,
    ...(cause && { cause: withoutStack(cause) }),
    ...(errors && { errors: errors.map(withoutStack) }),
  };
}

/** Tells whether what a sandbox sent is a bounded {@link ErrorReport}. */
export function isErrorReport(value: unknown): value is ErrorReport {
  return isReport(value, { errors: NESTED_MAX + 1 });
}

function isReport(value: unknown, left: { errors: number }): boolean {
  if (typeof value !== "object" || value === null || --left.errors < 0) return false;
  const { name, message, stack, code, details, cause, errors, bases } = value as Partial<
    ErrorReport
  >;
  return isText(name) && isText(message) && (stack === undefined || isText(stack)) &&
    (code === undefined || isPlain(code)) &&
    (details === undefined || isDetails(details)) &&
    (bases === undefined ||
      Array.isArray(bases) && bases.length <= ERROR_BASES_MAX && bases.every(isText)) &&
    (cause === undefined || isReport(cause, left)) &&
    (errors === undefined || Array.isArray(errors) && errors.every((one) => isReport(one, left)));
}

function isDetails(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const entries = Object.entries(value);
  return entries.length <= DETAILS_MAX && entries.every((entry) => entry.every(isPlain));
}

function isPlain(value: unknown): boolean {
  return isText(value) || typeof value === "number" || typeof value === "boolean";
}

function isText(value: unknown): boolean {
  return typeof value === "string" && value.length <= ERROR_CHARS_MAX;
}

/** Name, message and stack; `other` precedes a value that is no error. */
function textsOf(
  thrown: unknown,
  { charsMax, other }: { readonly charsMax: number; readonly other: string },
): ErrorReport {
  const message = read(thrown, "message");
  if (typeof message !== "string") {
    return {
      name: "NonError",
      message: shortenWithLength(`${other}${describe(thrown)}`, charsMax),
    };
  }
  const name = read(thrown, "name");
  const readable = readableMessage(message);
  const written = read(thrown, "stack");
  const stack = typeof written === "string" && readable !== message
    ? written.replace(message, () => readable)
    : written;
  const told = (text: string) =>
    shortenWithLength(name === "NotCapable" ? withAdvice(text) : text, charsMax);
  return {
    name: typeof name === "string" && name !== "" ? firstChars(name, NAME_CHARS_MAX) : "Error",
    message: told(readable),
    ...(typeof stack === "string" &&
      { stack: told(firstChars(stack, STACK_READ_MAX).replace(CALLERS, "")) }),
  };
}

/** Replaces Deno's advice, which is for programs started by hand. */
function withAdvice(text: string): string {
  return text.replace(
    /, run again with the --allow-(\w+) flag/,
    ": add `$1` to the `permissions` of its handler",
  );
}

/** Its code, and its other details by field. */
function factsOf(thrown: unknown): Pick<ErrorReport, "code" | "details"> {
  // The numeric codes of DOM exceptions are obsolete; their names say more.
  const code = thrown instanceof DOMException ? undefined : read(thrown, "code");
  const details = detailsOf(thrown);
  return {
    ...(typeof code === "number" && Number.isFinite(code) && { code }),
    ...((typeof code === "bigint" || typeof code === "string" && code !== "") &&
      { code: firstChars(`${code}`, NAME_CHARS_MAX) }),
    ...(Object.keys(details).length > 0 && { details }),
  };
}

function detailsOf(thrown: unknown): Details {
  const response = read(thrown, "response");
  const found: [string, unknown][] = [
    ["status", read(response, "status") ?? read(response, "statusCode")],
    ["statusText", read(response, "statusText")],
    ...namesOf(thrown).map((name): [string, unknown] => [name, read(thrown, name)]),
  ];
  const details: Record<string, unknown> = {};
  for (const [name, value] of found) {
    // The end of a program's output is the most useful part.
    if (typeof value === "string" && value !== "") details[name] = lastChars(value, TEXT_CHARS_MAX);
    else if (["boolean", "number", "bigint"].includes(typeof value)) details[name] = value;
  }
  const kept = Object.entries(withNumbersAsText(details)).slice(0, DETAILS_MAX);
  return redact(Object.fromEntries(kept)) as Details;
}

/** Errors are read by known fields; other thrown objects are shown completely. */
function namesOf(thrown: unknown): readonly string[] {
  if (!isPlainObject(thrown) || typeof read(thrown, "message") !== "string") return DETAILS;
  const told = ["name", "message", "stack", "code", "retryable", "retryAfter"];
  return Object.keys(thrown as object)
    .filter((name) => !told.includes(name) && name.length <= NAME_CHARS_MAX)
    .slice(0, DETAILS_MAX);
}

function causesOf(
  thrown: unknown,
  { room, depth }: { readonly room: Budget; readonly depth: number },
): Pick<ErrorReport, "cause" | "errors"> {
  if (depth >= DEPTH_MAX) return {};
  const below = { room, depth: depth + 1 };
  const causes = CAUSES.map((name) => read(thrown, name));
  const cause = nested(causes.find((one) => one !== undefined && one !== null), below);
  const gathered = read(thrown, "errors");
  const errors = Array.isArray(gathered)
    ? gathered.slice(0, GATHERED_MAX).flatMap((one) => nested(one, below) ?? [])
    : [];
  return { ...(cause && { cause }), ...(errors.length > 0 && { errors }) };
}

function nested(
  thrown: unknown,
  place: { readonly room: Budget; readonly depth: number },
): ErrorReport | undefined {
  const { room } = place;
  if (thrown === undefined || thrown === null || typeof thrown === "function") return undefined;
  if (room.seen.has(thrown) || room.errors <= 0 || room.chars <= 0) return undefined;
  if (typeof thrown === "object") room.seen.add(thrown);
  room.errors--;
  const charsMax = Math.min(room.chars, TEXT_CHARS_MAX);
  const report = { ...textsOf(thrown, { charsMax, other: "" }), ...factsOf(thrown) };
  room.chars -= JSON.stringify(report).length;
  return { ...report, ...causesOf(thrown, place) };
}

function describe(thrown: unknown): string {
  try {
    if (typeof thrown === "string") return JSON.stringify(firstChars(thrown, ERROR_CHARS_MAX));
    if (typeof thrown !== "object" || thrown === null) return String(thrown);
    if (Object.keys(thrown).length === 0 && !isPlainObject(thrown)) {
      return `a ${thrown.constructor.name}`;
    }
    const shown = redact({ thrown })["thrown"];
    return `an object: ${
      JSON.stringify(shown, (key, part) => PLUMBING.has(key) ? undefined : part)
    }`;
  } catch {
    return "an object that cannot be read";
  }
}

function isPlainObject(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
