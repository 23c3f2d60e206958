/**
 * KeySignals: the signals that are sent to a unique key instead of a job's id, and what becomes of those that its job
 * leaves unread.
 *
 *     unfinished ──ends, and has read one or got a new one──▶ passing on ──its key has admitted the successor──▶ over
 *         ├──ends without either──▶ keeping ──its key has admitted the job of the next submission──▶ over
 *         └──a person cancels it──▶ over, with its signals
 *
 * Intuition: they share the mailbox with the job's other signals, and are marked. The key's next job begins with those
 * that are unread, so no later signal can overtake them.
 *
 * Invariants: waits.KS1. A signal is committed with its receipt, and is not taken if it may have come since its sender
 * looked for that receipt. waits.KS2. A job that owes signals to another is not deleted, and doesn't run again with those
 * that the other has got. waits.KS3. Only a job that has read such a signal, or got one after its creation, has a
 * successor at once, so every chain of successors ends. waits.KS4. Any other keeps them for the key's next submission.
 * waits.KS5. A job that is being cancelled takes no such signal. If a person has cancelled it, it passes on none, even
 * if its attempt completes.
 * Not here: the creation of the successor (actors/unique/successor_driver.ts), and the sender's side
 * (services/jobs/submit/key_signaller.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { type ActorId, actorId, fnv1a } from "../../../runtime/ids.ts";
import { isBeingCancelled } from "../deadlines/being_cancelled.ts";
import { BY_DEADLINE } from "../deadlines/cancel_time.ts";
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
import { keepsSignals, owesSignals, unreadByKey } from "./key_signal_state.ts";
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
  const isAboutToTake = change.hasSignalReady && fillOf(job.waits?.mailbox ?? []) <= 1;
  if (fillOf(change.waits.mailbox) > 1 && !isAboutToTake) {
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

/** Decides who gets the signals that a job leaves at its end, and forgets that when it runs again. */
export function decideSuccessor(step: JobStep, change: JobChange): JobStep {
  const job = step.state;
  // A failed job that is completed by hand has decided that at its failure.
  const isAsBefore = (job.finishedAtMs === null) === (change.before.finishedAtMs === null);
  if (job.keySignals === undefined || isAsBefore) return step;
  const { successor: _, keptAs: _kept, wasStopped, ...keySignals } = job.keySignals;
  if (job.finishedAtMs === null) {
    // Other jobs of its key may have got signals meanwhile, so senders must look for their receipts again.
    const again = { ...keySignals, count: keySignals.count + 1, recent: "" };
    return withState(step, { ...job, keySignals: again });
  }
  if (unreadByKey(job).length === 0 || wasStopped || isEndedByPerson(change)) return step; // (waits.KS5)
  const id = successorId(change.context);
  const goesOn = Boolean(job.waits?.readByKey) || keySignals.count > 0; // (waits.KS3)
  const next = goesOn ? { successor: id } : { keptAs: id };
  return withState(step, { ...job, keySignals: { ...keySignals, ...next } });
}

/** A job of a parent, flow or schedule has an id of its own, so it has no signals of a key, and none of them cancels here. */
function isEndedByPerson({ before, message }: JobChange): boolean {
  return message.kind === "cancel" ||
    before.running?.cancelling === true && before.cancelledBy !== BY_DEADLINE;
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
  { successor, keptAs, isLost }: Extract<JobMessage, { readonly kind: "passed-on" }>,
  { nowMs }: Pick<ReducerContext, "nowMs">,
): JobStep {
  if (!owesSignals(job)) return unchanged(job);
  const { successor: named, keptAs: kept, ...keySignals } = job.keySignals!;
  if ((named ?? kept) !== (keptAs ?? successor)) return unchanged(job);
  const { waits = NO_WAITS } = job;
  const patch = isLost ? { keySignals } : {
    keySignals: { ...keySignals, successor },
    waits: { ...waits, mailbox: waits.mailbox.filter(({ byKey }) => !byKey) },
  };
  const step = isLost
    ? transitionTo(job, patch, { nowMs })
    // The job has ended already, so this is no event for webhooks and streams.
    : unchanged({ ...job, ...patch });
  const names = namesOf(unreadByKey(job));
  const text = isLost
    ? `the job's unique key has gone to a job that can't get its unread signals: ${names}. A retry gives them to this job`
    : `the job ${successor} has got the signals that this job left unread: ${names}`;
  const texts = [`${new Date(nowMs).toISOString()} ${text}`];
  return { ...step, carries: { lines: { stream: LOG_STREAM, texts } } };
}

/** For a finished job: why the unread signals of its key are still in its mailbox; undefined: they aren't. */
export function whatIsLeft(job: JobState): string | undefined {
  const unread = unreadByKey(job);
  if (unread.length === 0 || job.keySignals?.successor !== undefined) return undefined;
  const fate = keepsSignals(job)
    ? "It has read none, so they wait for the job of the key's next submission"
    : "It was cancelled, so they stay with it, and a retry lets it read them";
  return `the job has ended with ${unread.length} unread ` +
    `${unread.length === 1 ? "signal" : "signals"} of its unique key: ${namesOf(unread)}. ${fate}`;
}
