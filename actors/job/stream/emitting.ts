/**
 * Emitting: how a job stores the chunks of its running attempt, and the results of the steps that have emitted them.
 *
 * Invariants: stream.E1. Only the current attempt adds to the stream, and each of its entries once. stream.E2. A step
 * that has emitted is stored only with all its chunks, and in the commit that takes it out of the open ones. So no
 * result arrives after its chunks were discarded.
 * Not here: what happens to the stream when an attempt or a run is over (discarding.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { EmitEntry } from "../attempt/chunks.ts";
import { stepStream } from "../attempt/step_journal.ts";
import type { JobMessage, JobReply } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type JobStep, refused, transitionTo, unchanged } from "../step.ts";
import { ALWAYS_STORED_BYTES } from "../waits/waiting.ts";
import { encodeStreamLine, FIRST_CHECK, lineOf, stepOf, type StreamEntry } from "./line.ts";
import { type JobStream, nextLineOf, placeOfLine, STREAM_BYTES_MAX } from "./state.ts";

const STALE = "the attempt is no longer the current one";
const MISSING: JobReply = {
  kind: "done",
  refusal: "earlier chunks of this attempt are missing, probably because the store has lost writes",
  mayRetry: true,
};
const TOO_LARGE = `a job's stream can have ${STREAM_BYTES_MAX / 2 ** 20} MiB, with the chunks ` +
  "that were discarded. Emit less, or go on with ctx.continueAsNew, which begins a new stream, " +
  "as a retry with fromStart does";
const TOO_MANY = `${JOURNAL_LINES_MAX} steps of a job can emit at once`;
const NO_RETENTION = "a job with a retention of 0 is deleted before its readers have the last " +
  "chunks. Give the job or its handler a longer retention";

type Message<Kind> = Extract<JobMessage, { readonly kind: Kind }>;

/** `emit`: adds the entries that the stream doesn't have yet, as one line (stream.E1). */
export function emit(
  job: JobState,
  { token, report, noRoom }: Message<"emit">,
  { nowMs, nextVersion }: Pick<ReducerContext, "nowMs" | "nextVersion">,
): JobStep {
  if (job.running?.token !== token) return refused(job, STALE);
  const { completedMs, failedMs } = job.spec.retention;
  if (completedMs === 0 || failedMs === 0) return refusal(job, NO_RETENTION);
  const before = job.stream ?? emptyStream(nextVersion);
  if (report.first > before.entries + 1) return unchanged(job, MISSING);
  const fresh = report.entries.slice(before.entries + 1 - report.first);
  if (fresh.length === 0) return unchanged(job);
  const { added, open } = taken(before, fresh);
  const counted = { ...before, entries: before.entries + fresh.length, open };
  if (added.length === 0) return unchanged({ ...job, stream: counted });
  const line = lineOf(before.check, [...nextLineOf(before).entries, ...added]);
  const text = encodeStreamLine(line);
  const bytes = before.bytes + utf8Bytes(text);
  if (bytes > STREAM_BYTES_MAX) return refusal(job, TOO_LARGE);
  if (open.length > JOURNAL_LINES_MAX) return refusal(job, TOO_MANY);
  if (noRoom !== undefined && bytes > ALWAYS_STORED_BYTES) {
    return unchanged(job, { kind: "done", refusal: noRoom, mayRetry: true });
  }
  const lines = before.lines + 1;
  const stream = { ...counted, lines, bytes, check: line.checks.at(-1)!, discards: [] };
  // Those who wait for the stream learn of it by this one event.
  const step = before.lines === 0
    ? transitionTo(job, { stream }, { nowMs })
    : unchanged({ ...job, stream });
  const journal = placeOfLine(stream, lines).stream;
  return { ...step, carries: { lines: { stream: journal, texts: [text] } } };
}

/** `emitted-step`: stores the result of a step that has emitted (stream.E2). */
export function storeEmittedStep(
  job: JobState,
  { token, step, last, line }: Message<"emitted-step">,
): JobStep {
  if (job.running?.token !== token) return refused(job, STALE);
  const { stream } = job;
  if (stream === undefined || stream.entries < last) return unchanged(job, MISSING);
  const own = stream.open.find(([open]) => open === step);
  // This message has come before.
  if (own === undefined) return unchanged(job);
  if (own[1] !== last) {
    return refusal(job, `emitted is ${last}, but the step's last chunk has the number ${own[1]}`);
  }
  const open = stream.open.filter((one) => one !== own);
  const lines = { stream: stepStream(job.run), texts: [line] };
  return { ...unchanged({ ...job, stream: { ...stream, open } }), carries: { lines } };
}

function emptyStream(since: number): JobStream {
  return { since, lines: 0, bytes: 0, check: FIRST_CHECK, discards: [], entries: 0, open: [] };
}

/** What these entries add to the stream. The chunks of a stored result can't be discarded. */
function taken(
  stream: JobStream,
  entries: readonly EmitEntry[],
): Pick<JobStream, "open"> & { readonly added: readonly StreamEntry[] } {
  const open = new Map(stream.open);
  const added: StreamEntry[] = [];
  entries.forEach((entry, at) => {
    const step = stepOf(entry);
    if ("value" in entry) {
      open.set(step, stream.entries + at + 1);
      // A store would replace half of a surrogate pair, and the check would no longer fit.
      added.push({ step, value: entry.value.trim().toWellFormed() });
    } else if (open.delete(step)) added.push({ step });
  });
  return { added, open: [...open] };
}

function refusal(job: JobState, why: string): JobStep {
  return unchanged(job, { kind: "done", refusal: why });
}
