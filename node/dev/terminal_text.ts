/**
 * TerminalText: the output of `orrery dev`: lines of the node's log, and the progress of jobs.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { isExhausted, isHeld } from "../../actors/job/failure/hold.ts";
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { CONTINUED_NAME } from "../../actors/job/attempt/postponement.ts";
import { WAITING } from "../../actors/job/attempt/suspension.ts";
import { firstChars } from "../../runtime/cut.ts";
import { waitingFor } from "../../services/jobs/timeline.ts";
import { decodedUrl } from "../../executor/stack_url.ts";
import { RECOMMENDED_INIT } from "../../runtime/installation_driver.ts";
import { styleText } from "node:util";
import type { AttemptRecord, JobState } from "../../actors/job/state.ts";

/** Colours a text, or returns it unchanged. */
export type Paint = (colour: "red" | "green" | "yellow" | "cyan" | "dim", text: string) => string;

/** For terminals. */
export const COLOURS: Paint = (colour, text) => styleText(colour, text, { validateStream: false });
/** For files and pipes. */
export const PLAIN: Paint = (_colour, text) => text;

const RESULT_CHARS_SHOWN = 200;
const FRAMES_SHOWN = 3;
const NO_HANDLER = `none yet: run \`orrery ${RECOMMENDED_INIT}\` to create one, or start a worker`;
/** Log events that are obvious to a user who has just started or stopped the node. */
const HIDDEN: ReadonlySet<unknown> = new Set(["node.draining", "node.stopped", "keys.read"]);

/** A line of the node's log as text; undefined: it is not printed. */
export function logText(
  line: Readonly<Record<string, unknown>>,
  paint: Paint,
): string | undefined {
  const event = line["event.action"] ?? line["event"];
  const own = Object(line["orrery"]) as Readonly<Record<string, unknown>>;
  if (HIDDEN.has(event)) return undefined;
  switch (event) {
    case "node.ready":
      return `${paint("green", "ready")}  ${paint("cyan", String(line["http"]))} is the dashboard`;
    case "handlers.loaded":
      return `${paint("green", "handlers")}  ${own["files"] || NO_HANDLER}`;
    case "handlers.warning":
      return `${paint("yellow", String(own["file"]))}  ${own["warning"]}`;
    case "handlers.hook-failed":
      return `${paint("red", String(own["file"]))}  ${own["hook"]} failed: ${own["problem"]}`;
    case "handlers.unusable": {
      const still = own["still"] === undefined
        ? ""
        : `\n  ${own["still"]} keeps running its last working version`;
      return `${paint("red", String(own["file"]))}  ${own["problem"]}${still}`;
    }
  }
  const level = String(line["log.level"]);
  // The stack within the node says nothing about the project.
  const told = [...new Set([line["message"], line["error.message"]])]
    .filter((text) => text !== undefined && text !== "").join(": ");
  if (level === "info") return told;
  return `${paint(level === "error" ? "red" : "yellow", level)}  ${told}${fieldsText(own)}`;
}

function fieldsText(fields: Readonly<Record<string, unknown>>): string {
  const texts = Object.entries(fields).map(([name, value]) =>
    `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`
  );
  return texts.length === 0 ? "" : `  ${texts.join(" ")}`;
}

const WAITS_SHOWN_MAX = 3;

/** The news of a job whose attempts until `sinceMs` were printed: failed attempts, and its end. */
export function jobTexts(job: JobState, sinceMs: number, paint: Paint): string[] {
  const ended = job.attempts.filter(({ startedAtMs }) => startedAtMs > sinceMs);
  const failed = ended.filter(({ outcome, error }) =>
    outcome !== "ok" && outcome !== "cancelled" && error?.name !== WAITING.name &&
    error?.name !== CONTINUED_NAME
  );
  // The job holds only its latest error in full, the attempts' errors without stacks.
  const texts = failed.map((attempt, at) =>
    attemptText(
      attempt,
      at === failed.length - 1 ? job.error ?? attempt.error : attempt.error,
      paint,
    )
  );
  if (ended[0]?.error?.name === CONTINUED_NAME) texts.unshift(`continues as new, run ${job.run}`);
  if (isBlockedBy(job, "waits") && ended.length > 0) {
    const waits = waitingFor(job).map(({ kind, name, untilMs }) =>
      (kind === name ? kind : `${kind} ${name}`) +
      (untilMs === undefined ? "" : ` until ${new Date(untilMs).toISOString()}`)
    );
    const more = waits.length > WAITS_SHOWN_MAX ? ", …" : "";
    return [...texts, `waits for ${waits.slice(0, WAITS_SHOWN_MAX).join(", ")}${more}`];
  }
  if (isExhausted(job) && failed.length > 0) {
    return [...texts, `${paint("red", "held")} until you retry, complete or cancel it`];
  }
  if (isHeld(job) && failed.length > 0) {
    return [...texts, `${paint("red", "held")}, and tried again at ${timeText(job.runAtMs)}`];
  }
  switch (job.state) {
    case "completed":
      return [
        ...texts,
        `${paint("green", "completed")}${tookText(ended.at(-1))}${resultText(job)}`,
      ];
    case "failed":
      return [...texts, `${paint("red", "failed")} with no retries left${endText(job, failed)}`];
    case "cancelled":
      return [...texts, paint("yellow", "cancelled")];
    case "retrying":
    case "scheduled":
      return failed.length === 0 ? texts : [...texts, `again at ${timeText(job.runAtMs)}`];
    default:
      return texts;
  }
}

function attemptText(
  { number, outcome }: AttemptRecord,
  error: ErrorReport | null,
  paint: Paint,
): string {
  const how = outcome === "error" ? "failed" : outcome === "timeout" ? "timed out" : outcome;
  return `${paint("red", `attempt ${number} ${how}`)}${
    error === null ? "" : `  ${errorText(error)}`
  }`;
}

/** An end without an attempt, such as an expiry, was not printed yet. */
function endText({ error }: JobState, failed: readonly AttemptRecord[]): string {
  return failed.length > 0 || error === null ? "" : `  ${errorText(error)}`;
}

function errorText({ name, message, stack = "" }: ErrorReport): string {
  const frames = stack.split("\n").filter((line) => /^\s+at /.test(line)).slice(0, FRAMES_SHOWN);
  return [`${name}: ${message}`, ...frames].join("\n").replaceAll(
    /file:\/\/\S+/g,
    (url) => decodedUrl(url.slice("file://".length)),
  );
}

function tookText(attempt: AttemptRecord | undefined): string {
  return attempt === undefined ? "" : ` in ${attempt.finishedAtMs - attempt.startedAtMs} ms`;
}

function resultText({ result }: JobState): string {
  if (result === "null") return "";
  const cut = result.length > RESULT_CHARS_SHOWN
    ? `${firstChars(result, RESULT_CHARS_SHOWN)}…`
    : result;
  return `  ${cut}`;
}

/** A time as a wall clock shows it. */
export function timeText(atMs: number): string {
  return new Date(atMs).toTimeString().slice(0, 8);
}
