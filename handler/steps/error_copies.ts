/**
 * Error copies: stores a step's error so that a replay's `catch` block takes the same way with its copy.
 *
 * The copy has the error's plain fields, and the names of its classes. A replay may run in a process in which no code
 * has thrown such an error, so the class itself is known only when `instanceof` asks for it.
 * @module
 */
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { redact } from "../../runtime/telemetry/redact.ts";
import { classesByCopy, classesOf } from "../attempt/error_classes.ts";
import { DETAILS_MAX, read, reportOf } from "../attempt/error_report.ts";
import { PLUMBING } from "../attempt/plain_value.ts";
import { Error, Object } from "../attempt/primordials.ts";
import { errorOf } from "../waits/errors.ts";

const TEXT_CHARS_MAX = 200;
const CLASSES_MAX = 10;
const NOT_COPIED = ["name", "message", "stack", "code", "retryable"];

const isInstance = Function.prototype[Symbol.hasInstance];
/** The copies that take any class of the right name. */
const adaptable = new WeakSet<object>();

export function storedReportOf(thrown: unknown): ErrorReport {
  const report = reportOf(thrown);
  if (!(thrown instanceof Error)) return report;
  const classes = classesOf(thrown).slice(0, CLASSES_MAX).join(" ");
  const fields = Object.keys(thrown)
    .filter((name) => !NOT_COPIED.includes(name) && !PLUMBING.has(name))
    .map((name) => [name, read(thrown, name)] as const)
    .filter((field) => field.every(isPlain));
  const all = {
    ...(classes && { classes }),
    ...(read(thrown, "response") !== undefined && { hasResponse: true }),
    ...report.details,
    ...redact(Object.fromEntries(fields)),
  };
  const details = Object.entries(all).slice(0, DETAILS_MAX);
  if (details.length === 0) return report;
  return { ...report, details: Object.fromEntries(details) as NonNullable<ErrorReport["details"]> };
}

/** For a strict handler, `instanceof` isn't changed. */
export function copyOf(
  report: ErrorReport,
  { retryable, isStrict }: { retryable: boolean; isStrict: boolean },
): Error {
  const { classes, hasResponse, ...details } = report.details ?? {};
  const copy = Object.assign(errorOf({ ...report, details }), !retryable && { retryable });
  const { status, statusText } = details;
  if (hasResponse) Object.assign(copy, { response: { status, statusText } });
  // Unlike the classes of other errors, this one doesn't inherit `instanceof` from `Error`.
  if (classes === "DOMException") {
    Object.setPrototypeOf(
      Object.assign(copy, { code: new DOMException("", report.name).code }),
      DOMException.prototype,
    );
  } else if (typeof classes === "string") {
    classesByCopy.set(copy, classes.split(" "));
    if (isStrict) return copy;
    adaptable.add(copy);
    Reflect.defineProperty(Error, Symbol.hasInstance, { value: hasInstance, configurable: true });
  }
  return copy;
}

/** Classes of errors inherit this. A copy becomes an instance of the closest of its classes that has asked. */
function hasInstance(this: { name: string; prototype: object }, value: unknown): boolean {
  if (isInstance.call(this, value)) return true;
  if (!adaptable.has(value as object)) return false;
  if (!classesByCopy.get(value as object)?.includes(this.name)) return false;
  Reflect.setPrototypeOf(value as object, this.prototype);
  return true;
}

function isPlain(value: unknown): boolean {
  return typeof value === "string"
    ? value.length <= TEXT_CHARS_MAX
    : typeof value === "boolean" || Number.isFinite(value);
}
