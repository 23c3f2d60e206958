/**
 * Checks what a handler's sandbox sends about waits and its stream: its data is untrusted.
 * @module
 */
import {
  CHUNK_CHARS_MAX,
  EMIT_REPORT_MAX,
  type EmitEntry,
  fitsReport,
} from "../../actors/job/attempt/chunks.ts";
import { BATCH_NAME } from "../../actors/job/submitting/child_ids.ts";
import { SUBMIT_REQUEST_CHARS_MAX } from "../../actors/job/submitting/submit_call.ts";
import {
  CURSOR_CHARS_MAX,
  FAN_OUT_CONCURRENCY,
  FAN_OUT_ITEMS_MAX,
  FAN_OUT_PAGES_MAX,
  ITEMS_PER_PAGE_MAX,
  NEW_WAITS_MAX,
  REPORTED_NAME_CHARS_MAX,
  REVISION,
  SIGNAL_NAME,
  WAIT_ID_CHARS_MAX,
  WAIT_NAME_CHARS_MAX,
  WAIT_PAYLOAD_CHARS_MAX,
  type WaitReport,
  type WaitRequest,
} from "../../actors/job/attempt/waits.ts";
import { DURATION_MS_MAX } from "../../runtime/duration.ts";
import { INSTANT_MS_END } from "../../runtime/instant.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import { isValueText } from "../../actors/job/value_limit.ts";

type Fields = Readonly<Record<string, unknown>>;

export function isWaitRequest(value: unknown): value is WaitRequest {
  const request = fieldsOf(value);
  if (request.kind === "wait") return isWaitReport(value);
  if (request.kind === "cursor") {
    return isKey(request) && isText(request.value, CURSOR_CHARS_MAX.each);
  }
  if (request.kind === "emit") {
    const { first, entries } = request;
    return isWhole(first, 1, Number.MAX_SAFE_INTEGER) &&
      isList(entries, EMIT_REPORT_MAX.entries, isEmitEntry) && fitsReport(entries as EmitEntry[]);
  }
  if (request.kind === "undo") {
    return isKey(request) && isWhole(request.try ?? 1, 1, JOURNAL_LINES_MAX) &&
      (request.dropped ?? true) === true && isChildCall(request);
  }
  if (!isWhole(request.page, 0, FAN_OUT_PAGES_MAX)) return false;
  if (request.kind === "outcomes") {
    return typeof request.batch === "string" && BATCH_NAME.test(request.batch) &&
      isWhole(request.after, 0, JOURNAL_LINES_MAX);
  }
  const { payloads } = request;
  return request.kind === "items" && isKey(request) &&
    isText(request.request, SUBMIT_REQUEST_CHARS_MAX) &&
    isList(payloads, ITEMS_PER_PAGE_MAX, isValueText) &&
    payloads.length > 0 && arePayloadsBounded(payloads);
}

export function isWaitReport(value: unknown): value is WaitReport {
  const { known, begin, awaited, revision = REVISION } = fieldsOf(value);
  return revision === REVISION && isWhole(known, 0, 2 * JOURNAL_LINES_MAX) &&
    isList(begin, NEW_WAITS_MAX, isNewWait) &&
    arePayloadsBounded(begin.map((wait) => fieldsOf(wait).payload)) &&
    isList(awaited, 2 * JOURNAL_LINES_MAX, (id) => isText(id, WAIT_ID_CHARS_MAX));
}

/** Tells whether `text` is JSON in one line. */
export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return !/[\n\r]/.test(text);
  } catch {
    return false;
  }
}

function isEmitEntry(value: unknown): boolean {
  const entry = fieldsOf(value);
  if (!isKey(entry)) return false;
  if (!("value" in entry)) return entry.discard === true;
  return isText(entry.value, CHUNK_CHARS_MAX) && isJson(entry.value as string);
}

function isNewWait(value: unknown): boolean {
  const wait = fieldsOf(value);
  const { kind, check, delayMs, untilMs, signal } = wait;
  if (!isKey(wait) || check !== undefined && !isText(check, WAIT_NAME_CHARS_MAX)) return false;
  if (!isText(wait.after ?? "", WAIT_ID_CHARS_MAX)) return false;
  if (!isWhole(wait.stepsSince ?? 0, 0, JOURNAL_LINES_MAX)) return false;
  if (kind === "call" || kind === "each") {
    return isChildCall(wait) && isText(wait.undo ?? "", SUBMIT_REQUEST_CHARS_MAX) &&
      (kind === "call" ? typeof wait.detached === "boolean" : (
        isWhole(wait.total, 0, FAN_OUT_ITEMS_MAX) &&
        isWhole(wait.concurrency, 1, FAN_OUT_CONCURRENCY.max) &&
        (wait.maxFailures === undefined || isWhole(wait.maxFailures, 1, FAN_OUT_ITEMS_MAX))
      ));
  }
  if (delayMs !== undefined && !isWhole(delayMs, 0, DURATION_MS_MAX)) return false;
  if (untilMs !== undefined && !isWhole(untilMs, 0, INSTANT_MS_END)) return false;
  if (kind === "sleep") return (delayMs ?? untilMs) !== undefined;
  return kind === "signal" && typeof signal === "string" && SIGNAL_NAME.test(signal);
}

function isChildCall({ request, payload }: Fields): boolean {
  return isText(request, SUBMIT_REQUEST_CHARS_MAX) && isValueText(payload);
}

function isKey({ name, turn }: Fields): boolean {
  return isText(name, REPORTED_NAME_CHARS_MAX) && isWhole(turn, 1, Number.MAX_SAFE_INTEGER);
}

function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null ? value as Fields : {};
}

function isList(value: unknown, max: number, fits: (item: unknown) => boolean): value is unknown[] {
  return Array.isArray(value) && value.length <= max && Array.from(value).every(fits);
}

/** The last payload may begin just below the bound. */
function arePayloadsBounded(payloads: readonly unknown[]): boolean {
  return charsOf(payloads.slice(0, -1)) < WAIT_PAYLOAD_CHARS_MAX;
}

function charsOf(texts: readonly unknown[]): number {
  return texts.reduce<number>((sum, text) => sum + (typeof text === "string" ? text.length : 0), 0);
}

function isText(value: unknown, charsMax: number): boolean {
  return typeof value === "string" && value.length <= charsMax;
}

function isWhole(value: unknown, min: number, max: number): boolean {
  return Number.isInteger(value) && Number(value) >= min && Number(value) <= max;
}
