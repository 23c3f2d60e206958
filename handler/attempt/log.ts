/**
 * Log: formats any values as lines for a job's log, and bounds their number.
 *
 * Intuition: lines are for users: texts as they are, errors with their stack and causes, everything else as JSON. A
 * handler that has logged much may go on, but slowly, so that hours of work can be followed.
 *
 * Invariant: handler.C3. An attempt logs `LOG_LINES_MAX` lines, and `LINES_PER_SECOND` from then on (executor.E4);
 * dropped lines are counted.
 * @module
 */
import { shortenWithLength } from "../../runtime/cut.ts";
import { redact } from "../../runtime/telemetry/redact.ts";
import { LOG_LINE_CHARS_MAX } from "../../actors/job/attempt/attempt.ts";
import { unwatched } from "./class_watch.ts";
import { stackText } from "./error_report.ts";
import { encodeForLog } from "./json.ts";

/** Lines that one attempt may log at any speed: a job's journal keeps no more. */
export const LOG_LINES_MAX = 1_000;
/** Lines per second that it may log after these. */
const LINES_PER_SECOND = 10;

/** Writes lines to `write` within the bound (handler.C3); `nowMs` returns a monotonic time. */
export function boundedLog(
  write: (line: string) => void,
  nowMs: () => number = () => performance.now(),
): (...parts: readonly unknown[]) => void {
  let left = LOG_LINES_MAX;
  let missed = 0;
  let sinceMs: number | undefined;
  return (...parts) => {
    if (left <= 0) {
      if (sinceMs === undefined) {
        write(
          `[log rate limit: only ${LOG_LINES_MAX} lines are kept at once, then ${LINES_PER_SECOND} ` +
            "per second]",
        );
        sinceMs = nowMs();
      }
      const earned = Math.floor((nowMs() - sinceMs) / 1_000) * LINES_PER_SECOND;
      if (earned <= 0) return void missed++;
      left = Math.min(earned, LOG_LINES_MAX);
      sinceMs = nowMs();
      if (missed > 0) write(`[${missed} lines dropped]`);
      missed = 0;
    }
    left--;
    write(unwatched(() => logLine(parts)));
  };
}

/** Splits text that comes in pieces into lines, with carriage returns applied as on a terminal. */
export class PrintedLines {
  #rest = "";
  /** Holds the first bytes of a character until its others are printed. */
  #decoder: TextDecoder | undefined;

  constructor(private readonly write: (line: string) => void) {}

  add(piece: string | Uint8Array): void {
    const text = typeof piece === "string"
      ? piece
      : (this.#decoder ??= new TextDecoder()).decode(piece, { stream: true });
    const lines = (this.#rest + text).split(/\r?\n/);
    // One character too many, so that the log marks the cut.
    this.#rest = visible(lines.pop() ?? "").slice(0, LOG_LINE_CHARS_MAX + 1);
    for (const line of lines) this.write(visible(line));
  }

  /** Writes a last line without an end. */
  end(): void {
    this.#rest += this.#decoder?.decode() ?? "";
    if (this.#rest !== "") this.write(this.#rest);
    this.#rest = "";
  }
}

/** The part of a line that a terminal would show after its carriage returns. */
function visible(line: string): string {
  const end = line.endsWith("\r") ? line.length - 2 : line.length;
  return line.slice(line.lastIndexOf("\r", end) + 1);
}

/** One line for the log from any values, the first of which may contain the placeholders of `console.log`. Never throws. */
export function logLine(parts: readonly unknown[]): string {
  const first = parts[0];
  const filled = typeof first === "string" && parts.length > 1 && first.includes("%")
    ? fill(first, parts.slice(1))
    : parts;
  return shortenWithLength(filled.map(shown).join(" "), LOG_LINE_CHARS_MAX);
}

/** `template` with its placeholders replaced, and the remaining values. */
function fill(template: string, values: readonly unknown[]): readonly unknown[] {
  let used = 0;
  const text = template.replace(/%([sdifjoOc%])/g, (mark, kind) => {
    if (kind === "%") return "%";
    if (used >= values.length) return mark;
    const value = values[used++];
    if (kind === "c") return ""; // Colours, for browsers.
    if (kind === "s" || kind === "j" || kind === "o" || kind === "O") return shown(value);
    return numberText(value, kind);
  });
  return [text, ...values.slice(used)];
}

function numberText(value: unknown, kind: string): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "object" || typeof value === "symbol") return "NaN";
  const number = Number(value);
  return String(kind === "i" ? Math.trunc(number) : number);
}

function shown(part: unknown): string {
  if (typeof part === "string") return part.slice(0, LOG_LINE_CHARS_MAX + 1);
  if (typeof part === "number" || typeof part === "bigint") return String(part);
  try {
    if (part instanceof Error) return stackText(part);
    let note = "";
    const lost = (line: string) => void (note ||= ` (${line})`);
    return encodeForLog(part, {
      charsMax: LOG_LINE_CHARS_MAX,
      what: "it",
      nonFinite: String,
      lost,
    }) +
      note;
  } catch {
    return typeof part === "object" ? JSON.stringify(redact({ part })["part"]) : `[${typeof part}]`;
  }
}
