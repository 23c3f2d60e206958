/**
 * Signals: puts a signal into a job's mailbox, from where a wait takes it, now or later (change.ts), or a user drops it.
 *
 * Invariant: waits.W6. A signal with a known idempotency key is not stored again, and is acknowledged even after the
 * job's end.
 * waits.W13. A job that ends with signals in its mailbox says so in its log.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { TakenSignal } from "../attempt/attempt.ts";
import type { JobMessage, SignalRefusal } from "../messages.ts";
import { type JobState, LOG_STREAM } from "../state.ts";
import { type JobStep, refused, unchanged } from "../step.ts";
import { isBeingCancelled } from "../deadlines/being_cancelled.ts";
import { isCancelledByDeadline } from "../deadlines/cancel_time.ts";
import { WaitsChange } from "./change.ts";
import { DROP_ADVICE, mayBeForgotten, whyNotTaken, whyStale } from "./signal_keys.ts";
import { type JobWaits, NO_WAITS, type Signal } from "./state.ts";
import { isPassingOn, PASSING_ON } from "./key_signal_state.ts";

/** Signals in a mailbox, and characters of their bodies together: they are in memory with the job. */
const MAILBOX_SIGNALS_MAX = 1_000;
export const MAILBOX_CHARS_MAX = 256 * 1024;
/** So many times as much may be passed on to the next run, with the signals that waits have taken in vain. */
const PASSED_ON_FACTOR = 4;
/** Names of unread signals in a line of the log. */
const NAMES_LOGGED_MAX = 10;
const HALF_FULL = "the job's mailbox is more than half full of signals that its handler hasn't " +
  `taken, and a full one refuses signals. Its timeline lists them. ${DROP_ADVICE}`;

export function receiveSignal(
  job: JobState,
  { name, body, waitKey, idempotency }: Extract<JobMessage, { kind: "signal" }>,
  { nowMs }: Pick<ReducerContext, "nowMs">,
): JobStep {
  const change = new WaitsChange(job, nowMs);
  const { mailbox, keys, warnedOfFill } = change.waits;
  const refuse = (reason: SignalRefusal, why: string) =>
    unchanged(job, { kind: "refused", state: job.state, why, reason });
  const entry = idempotency && `${idempotency.key}:${idempotency.request}`;
  const earlier = idempotency && keys.find((one) => one.startsWith(`${idempotency.key}:`));
  if (earlier !== undefined) { // (waits.W6)
    return earlier === entry
      ? unchanged(job, { kind: "done", repeated: true })
      : refuse("key-reused", "the key was used for another signal");
  }
  if (job.finishedAtMs !== null) {
    return refused(job, `the job is already ${job.state}, so it takes no more signals`);
  }
  if (isBeingCancelled(job, nowMs)) {
    return refused(job, "the job is being cancelled, so it takes no more signals");
  }
  const signal: Signal = {
    name,
    body,
    atMs: nowMs,
    ...(waitKey !== undefined && { key: waitKey }),
    strict: true,
  };
  const stale = whyStale(signal, change.waits);
  const notTaken = stale ?? whyNotTaken(signal, change.waits);
  const isUnsure = notTaken === undefined && mayBeForgotten(signal, change.waits);
  change.warnOnce(() => stale);
  if (entry !== undefined) change.set({ keys: [...keys, entry] });
  change.receive([signal]);
  const fill = fillOf(change.waits.mailbox);
  if (fill <= 1) {
    // A mailbox that hovers around the half would cross it with every signal.
    const hasWarned = warnedOfFill === true && fillOf(mailbox) > 0.25;
    const warns = fill > 0.5 && !hasWarned;
    if (warns) change.warn(HALF_FULL);
    if (warns || warnedOfFill) change.set({ warnedOfFill: warns || hasWarned || undefined });
    return change.step({
      kind: "done",
      ...(notTaken && { notTaken }),
      ...(isUnsure && { lookIn: change.history }),
      ...(warns && { crowded: HALF_FULL }),
    });
  }
  return refuse("mailbox-full", whyFull(mailbox));
}

export function whyFull(mailbox: readonly Signal[]): string {
  return `the job's mailbox is full: it has ${mailbox.length} signals that its handler hasn't taken, and ` +
    `holds at most ${MAILBOX_SIGNALS_MAX}, with ${MAILBOX_CHARS_MAX} characters in all. If the job is only ` +
    `behind or paused, send the signal again later. ${DROP_ADVICE}`;
}

/** `drop-signals`: takes signals out of the mailbox, also that of a finished job, which a retry would find. */
export function dropSignals(
  job: JobState,
  { name, waitKey, olderThanMs }: Extract<JobMessage, { kind: "drop-signals" }>,
  { nowMs }: Pick<ReducerContext, "nowMs">,
): JobStep {
  if (isPassingOn(job)) return refused(job, PASSING_ON); // (waits.KS2)
  const { mailbox } = job.waits ?? NO_WAITS;
  const isMeant = (signal: Signal) =>
    signal.name === name && (waitKey === undefined || signal.key === waitKey) &&
    (olderThanMs === undefined || signal.atMs <= nowMs - olderThanMs);
  const kept = mailbox.filter((signal) => !isMeant(signal));
  const dropped = mailbox.length - kept.length;
  const change = new WaitsChange(job, nowMs);
  if (dropped > 0) {
    change.set({ mailbox: kept });
    const what = `${dropped} unread ${dropped === 1 ? "signal" : "signals"} "${name}"`;
    change.write(LOG_STREAM, `${new Date(nowMs).toISOString()} a request has dropped ${what}`);
  }
  return change.step({ kind: "done", dropped });
}

/** 1 for a full mailbox. */
export function fillOf(signals: readonly Pick<Signal, "body" | "key">[]): number {
  const chars = signals.reduce((sum, { body, key = "" }) => sum + body.length + key.length, 0);
  return Math.max(signals.length / MAILBOX_SIGNALS_MAX, chars / MAILBOX_CHARS_MAX);
}

/** The mailbox with the signals in front that waits have taken, but that the handler never got. They no longer count as read. */
export function withSignalsReturned(
  { mailbox, readByKey }: JobWaits,
  unread: readonly TakenSignal[],
  nowMs: number,
): Pick<JobWaits, "mailbox" | "readByKey"> {
  const atMs = mailbox[0]?.atMs ?? nowMs;
  const returned = unread.map(({ name, body, signalKey, byKey }): Signal => ({
    name,
    body,
    atMs,
    ...(signalKey && { key: signalKey }),
    ...(signalKey !== undefined && { strict: true }), // (waits.SK1)
    ...(byKey && { byKey }),
  }));
  const read = (readByKey ?? 0) - returned.filter(({ byKey }) => byKey).length;
  return {
    mailbox: [...returned, ...mailbox],
    ...(readByKey !== undefined && { readByKey: Math.max(read, 0) }),
  };
}

/** Why the job can't take `unread` back into its mailbox; null: it can. */
export function whyNoRoomFor(
  unread: readonly TakenSignal[],
  { mailbox }: JobWaits,
  end: "continue as new" | "complete",
): string | null {
  if (fillOf([...unread, ...mailbox]) <= PASSED_ON_FACTOR) return null;
  return `the job can't ${end}: its waits have taken ${unread.length} signals that the ` +
    "handler never awaited, and its mailbox has no room for them. Await each ctx.waitFor";
}

/** For a job that its deadline cancels while it is due after a wait. Only its journal says what has ended that wait. */
export function whyUnseen({ state, waits }: JobState, ended: JobState): string | undefined {
  const isWoken = state === "pending" && waits?.seen !== undefined && waits.ended > waits.seen;
  if (!isWoken || !isCancelledByDeadline(ended)) return undefined;
  return "a wait had ended before the job's deadline, but the job was still waiting for its turn to " +
    "go on. If a signal ended that wait, the handler may never have got it. The job's timeline shows the wait's outcome";
}

/** `step`, which ends its job at `nowMs`, with lines about its unread signals (waits.W13). `other` is one about those that aren't in its mailbox, or came by its key. */
export function withUnreadLogged(step: JobStep, nowMs: number, other?: string): JobStep {
  const mailbox = step.state.waits?.mailbox.filter(({ byKey }) => !byKey) ?? [];
  const { stream = LOG_STREAM, texts = [] } = step.carries?.lines ?? {};
  if (mailbox.length === 0 && other === undefined || stream !== LOG_STREAM) return step;
  const left = mailbox.length > 0 && `the job has ended with ${mailbox.length} unread ` +
      `${mailbox.length === 1 ? "signal" : "signals"}: ${namesOf(mailbox)}`;
  const lines = [left, other].filter(Boolean)
    .map((text) => `${new Date(nowMs).toISOString()} ${text}`);
  return { ...step, carries: { ...step.carries, lines: { stream, texts: [...texts, ...lines] } } };
}

/** The first of their names, each with the number of its signals. */
export function namesOf(signals: readonly Signal[]): string {
  const counts = new Map<string, number>();
  for (const { name } of signals) counts.set(name, (counts.get(name) ?? 0) + 1);
  const names = Array.from(counts, ([name, count]) => `"${name}" (${count})`);
  return names.slice(0, NAMES_LOGGED_MAX).join(", ") +
    (names.length > NAMES_LOGGED_MAX ? " and others" : "");
}
