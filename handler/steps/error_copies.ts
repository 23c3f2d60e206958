/**
 * Error copies: stores a step's error so that a replay's `catch` block takes the same way with its copy.
 *
 * The copy has the error's plain fields, and the names of its classes. Of its other fields it has only the names,
 * so that reading one can be warned of.
 * @module
 */
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { redact } from "../../runtime/telemetry/redact.ts";
import { unwatched, watchClass } from "../attempt/class_watch.ts";
import { classesByCopy, classesOf } from "../attempt/error_classes.ts";
import { withNumbers, withNumbersAsText } from "../attempt/error_numbers.ts";
import { DETAILS_MAX, read, reportOf } from "../attempt/error_report.ts";
import { PLUMBING } from "../attempt/plain_value.ts";
import { Error, Object } from "../attempt/primordials.ts";
import { handlerMarksOf, isMark, marksByCopy } from "../attempt/retry_classes.ts";
import type { RetryWithClasses } from "../define.ts";
import { fieldNotStored, type Warn } from "../replay/warnings.ts";
import { errorOf } from "../waits/errors.ts";

const TEXT_CHARS_MAX = 200;
const CLASSES_MAX = 10;
const NOT_COPIED = ["name", "message", "stack", "code", "retryable"];

/** A field whose name is safe to store, and fits into a list with spaces. */
const FIELD_NAME = /^[A-Za-z]\w{0,39}$/;
/** What the responses of HTTP clients have besides their status. */
const RESPONSE_FIELDS = ["data", "body", "statusCode", "headers", "ok", "url"];

export interface CopyOptions {
  readonly step: string;
  readonly retryable: boolean;
  readonly warn: Warn;
  /** The handler tests the copy for one of the error's classes, and so gets another answer than the first time. */
  readonly onClassTested: () => void;
}

/** `retry`: the handler's rules. */
export function storedReportOf(thrown: unknown, retry: RetryWithClasses | undefined): ErrorReport {
  const report = reportOf(thrown);
  const retryMarks = handlerMarksOf(thrown, retry)?.join();
  if (!isInstanceOfError(thrown)) {
    return retryMarks === undefined
      ? report
      : withDetails(report, { retryMarks, ...report.details });
  }
  const classes = classesOf(thrown).slice(0, CLASSES_MAX).join(" ");
  const fields = Object.keys(thrown)
    .filter((name) => !NOT_COPIED.includes(name) && !PLUMBING.has(name))
    .map((name) => [name, read(thrown, name)] as const)
    .filter((field) => field.every(isPlain));
  const all = {
    ...(classes && { classes }),
    ...(retryMarks !== undefined && { retryMarks }),
    ...(read(thrown, "response") !== undefined && { hasResponse: true }),
    ...redact(withNumbersAsText({ ...withNumbers(report.details), ...Object.fromEntries(fields) })),
  };
  const omitted = Object.keys(thrown).filter((name) =>
    FIELD_NAME.test(name) && read(thrown, name) != null && !NOT_COPIED.includes(name) &&
    name !== "response" && !(name in all || name in report)
  ).join(" ").slice(0, TEXT_CHARS_MAX);
  return withDetails(report, { ...all, ...(omitted && { omittedFields: omitted }) });
}

function isInstanceOfError(thrown: unknown): thrown is Error {
  return unwatched(() => thrown instanceof Error);
}

function withDetails(report: ErrorReport, all: object): ErrorReport {
  const details = Object.entries(all).slice(0, DETAILS_MAX);
  if (details.length === 0) return report;
  return { ...report, details: Object.fromEntries(details) as NonNullable<ErrorReport["details"]> };
}

export function copyOf(
  report: ErrorReport,
  { step, retryable, warn, onClassTested }: CopyOptions,
): Error {
  const { classes, retryMarks, hasResponse, omittedFields, ...details } = report.details ?? {};
  const copy = Object.assign(errorOf({ ...report, details }), !retryable && { retryable });
  if (typeof retryMarks === "string") marksByCopy.set(copy, retryMarks.split(",").filter(isMark));
  const { status, statusText } = details;
  if (typeof omittedFields === "string") {
    watch(copy, omittedFields.split(" "), (field) => warn(fieldNotStored(step, field)));
  }
  if (hasResponse) {
    const response = { status, statusText };
    watch(response, RESPONSE_FIELDS, (field) => warn(fieldNotStored(step, `response.${field}`)));
    Object.assign(copy, { response });
  }
  // Unlike the classes of other errors, this one doesn't inherit `instanceof` from `Error`.
  if (classes === "DOMException") {
    Object.setPrototypeOf(
      Object.assign(copy, { code: new DOMException("", report.name).code }),
      DOMException.prototype,
    );
  } else if (typeof classes === "string") {
    const names = classes.split(" ");
    classesByCopy.set(copy, names);
    watchClass(copy, names, onClassTested);
  }
  return copy;
}

/** The fields stay undefined and hidden, but `onRead` is told of each read. */
function watch(object: object, fields: readonly string[], onRead: (field: string) => void): void {
  for (const field of fields.filter((one) => !(one in object))) {
    Object.defineProperty(object, field, {
      configurable: true,
      get: () => void onRead(field),
      set: (value) =>
        Object.defineProperty(object, field, { value, writable: true, enumerable: true }),
    });
  }
}

function isPlain(value: unknown): boolean {
  return typeof value === "string"
    ? value.length <= TEXT_CHARS_MAX
    : ["boolean", "number", "bigint"].includes(typeof value);
}
