/**
 * KeySignals: the signals that are sent to a unique key instead of a job's id, and what becomes of those that its job
 * leaves unread.
 *
 *     unfinished ──completes, has read some and leaves some──▶ passing on ──its key has admitted the successor──▶ over
 *         └──ends in any other way──▶ over, and says what it leaves
 *
 * Intuition: they share the mailbox with the job's other signals, and are marked. A job that is passing them on still
 * holds its key, so no later signal can overtake them.
 *
 * Invariants: waits.KS1. A signal is committed with its receipt, and is not taken if it may have come since its sender
 * looked for that receipt. waits.KS2. A job that is passing on its signals keeps them, and is neither deleted nor run
 * again. waits.KS3. Only a job that has read such a signal has a successor, so every chain of successors ends.
 * waits.KS4. A job that ends without a successor says in its log what it leaves. waits.KS5. A job that is being
 * cancelled takes no such signal, and has no successor even if its attempt completes.
 * Not here: the creation of the successor (actors/unique/successor_driver.ts), and the sender's side
 * (services/jobs/submit/key_signaller.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { type ActorId, actorId, fnv1a } from "../../../runtime/ids.ts";
import { isBeingCancelled } from "../deadlines/being_cancelled.ts";
import type { JobMessage } from "../messages.ts";
import { type JobState, LOG_STREAM } from "../state.ts";
import {
  type JobChange,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withState,
} from "../step.ts";
import { WaitsChange } from "./change.ts";
import { isPassingOn, leftByKey, unreadByKey } from "./key_signal_state.ts";
import { fillOf, namesOf, whyFull } from "./signals.ts";
import { NO_WAITS, type Signal } from "./state.ts";

/** Characters of each mark in `KeySignals.recent`, and the marks that it has. Two equal ones only cost a second look. */
const MARK_CHARS = 4;
const RECENT_MAX = 128;
const NO_MARK = "-".repeat(MARK_CHARS);

type Offer = Extract<JobMessage, { readonly kind: "key-signals" }>;

/** `key-signals`: takes the first of the signals, as far as the mailbox has room (waits.KS1). */
export function receiveKeySignals(
  job: JobState,
  { signals, since, submission, submittedAtMs }: Offer,
  { nowMs }: Pick<ReducerContext, "nowMs">,
): JobStep {
  if (job.finishedAtMs !== null) return refused(job, `the job is already ${job.state}`);
  if (isBeingCancelled(job, nowMs)) { // (waits.KS5)
    const why = "it is being cancelled";
    return unchanged(job, { kind: "refused", state: job.state, why, reason: "being-cancelled" });
  }
  const { count = 0, recent = "" } = job.keySignals ?? {};
  const marks = signals.map(({ receipt }) => receipt ? markOf(receipt.id) : NO_MARK);
  if (mayHaveCome(marks, { recent, newer: count - since })) {
    return refused(job, "it has got other signals meanwhile");
  }
  const change = new WaitsChange(job, nowMs);
  const mailbox = [...change.waits.mailbox];
  let taken = 0;
  for (const { name, body, strict } of signals) {
    const signal: Signal = { name, body, atMs: nowMs, byKey: true, ...(strict && { strict }) };
    // The first needs no room if a wait takes it at once.
    if (taken > 0 && fillOf([...mailbox, signal]) > 1) break;
    mailbox.push(signal);
    taken++;
  }
  change.receive(mailbox.slice(mailbox.length - taken));
  if (fillOf(change.waits.mailbox) > 1) {
    const why = whyFull(mailbox.slice(0, -taken));
    return unchanged(job, { kind: "refused", state: job.state, why, reason: "mailbox-full" });
  }
  change.inserts.push(...signals.slice(0, taken).flatMap(({ receipt }) => receipt ?? []));
  const step = change.step({ kind: "done", taken });
  const keySignals = {
    ...job.keySignals,
    count: count + taken,
    recent: (recent + marks.slice(0, taken).join("")).slice(-RECENT_MAX * MARK_CHARS),
    submission,
    submittedAtMs,
  };
  return withState(step, { ...step.state, keySignals });
}

function markOf(receiptId: string): string {
  return (fnv1a(receiptId) >>> 0).toString(36).padStart(MARK_CHARS, "0").slice(-MARK_CHARS);
}

/** Tells whether one of these marks may be among those of the job's `newer` latest signals. */
function mayHaveCome(
  marks: readonly string[],
  { recent, newer }: { readonly recent: string; readonly newer: number },
): boolean {
  const known = marks.filter((mark) => mark !== NO_MARK);
  if (newer === 0 || known.length === 0) return false;
  const from = recent.length - newer * MARK_CHARS;
  return newer < 0 || from < 0 || known.some((mark) => recent.includes(mark, from));
}

/** Decides whether a job that completes has a successor (waits.KS3), and forgets that when it runs again. */
export function decideSuccessor(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  if (job.keySignals === undefined || job.finishedAtMs === before.finishedAtMs) return step;
  const { successor: _, wasStopped: _earlier, ...keySignals } = job.keySignals;
  if (job.finishedAtMs === null) {
    // Other jobs of its key may have got signals meanwhile, so senders must look for their receipts again.
    const again = { ...keySignals, count: keySignals.count + 1, recent: "" };
    return withState(step, { ...job, keySignals: again });
  }
  const passesOn = job.state === "completed" && Boolean(job.waits?.readByKey) &&
    unreadByKey(job).length > 0;
  if (!passesOn) return step;
  if (before.running?.cancelling) { // (waits.KS5)
    return withState(step, { ...job, keySignals: { ...keySignals, wasStopped: true } });
  }
  return withState(step, {
    ...job,
    keySignals: { ...keySignals, successor: successorId(context) },
  });
}

/** It has the form of the id of any job of the key. */
function successorId({ id, unique }: ReducerContext): ActorId {
  const name = [1, 2, 3]
    .map((part) => (fnv1a(`${part} ${unique} ${id}`) >>> 0).toString(36).padStart(7, "0"));
  return actorId(`${id.slice(0, id.indexOf("@"))}@${name.join("").slice(-20)}`);
}

/** `passed-on`: its successor has its signals. If it `isLost`, the job's key has gone to another job without them. */
export function passedOn(
  job: JobState,
  { successor, isLost }: Extract<JobMessage, { readonly kind: "passed-on" }>,
  { nowMs }: Pick<ReducerContext, "nowMs">,
): JobStep {
  if (!isPassingOn(job) || job.keySignals?.successor !== successor) return unchanged(job);
  const { successor: _, ...withoutSuccessor } = job.keySignals;
  const { waits = NO_WAITS } = job;
  const patch = isLost
    ? { keySignals: withoutSuccessor }
    : { waits: { ...waits, mailbox: waits.mailbox.filter(({ byKey }) => !byKey) } };
  // The job has ended already, so this is no event for webhooks and streams.
  const step = isLost ? transitionTo(job, patch, { nowMs }) : unchanged({ ...job, ...patch });
  const text = isLost
    ? whatIsLeft(step.state)
    : `the job ${successor} has got the signals that this job left unread: ${
      namesOf(unreadByKey(job))
    }`;
  const texts = [`${new Date(nowMs).toISOString()} ${text}`];
  return { ...step, carries: { lines: { stream: LOG_STREAM, texts } } };
}

/** For a finished job: which signals of its key no job handles, why, and what to do; undefined: there are none (waits.KS4). */
export function whatIsLeft(job: JobState): string | undefined {
  const { unread, interrupted } = leftByKey(job);
  if (job.finishedAtMs === null || unread.length === 0 && interrupted === undefined) return;
  const left = `${unread.length} unread ${unread.length === 1 ? "signal" : "signals"} of its ` +
    `unique key: ${namesOf(unread)}`;
  if (job.state === "completed") {
    const why = job.keySignals?.wasStopped
      ? "it was being cancelled"
      : job.waits?.readByKey
      ? "its key has gone to another job"
      : "it has read none";
    return `the job has completed with ${left}. No new job gets them, because ${why}. Its ` +
      "timeline lists them, and a retry with fromStart gives them to this job again";
  }
  const parts = [
    interrupted !== undefined &&
    `while it may still have been handling the signal "${interrupted}"`,
    unread.length > 0 && `with ${left}`,
  ];
  return `the job ${job.state === "failed" ? "has failed" : "was cancelled"} ${
    parts.filter(Boolean).join(", and ")
  }. No new job gets its signals. Its timeline lists them, and a retry lets this job go on with them${
    interrupted === undefined ? "" : `. With fromStart, it doesn't get that "${interrupted}" again`
  }`;
}
