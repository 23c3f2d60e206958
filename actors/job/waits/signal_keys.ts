/**
 * SignalKeys: which waits a signal is for, and the warnings when its key doesn't fit them.
 *
 * Invariant: waits.SK1. A strict signal goes only to a wait with the same key, or both have none. That also holds when
 * it returns to the mailbox, in a rerun or when its job continues as new.
 * @module
 */
import { keyOf, withoutKey } from "../attempt/keys.ts";
import { checkOf } from "../attempt/waits.ts";
import { LOG_STREAM } from "../state.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { awaitedOf, type JobWaits, type OpenWait, type Signal } from "./state.ts";

/** Waits that a warning names. */
const WAITS_NAMED_MAX = 3;
/** Ended waits that a job remembers, in its head. A repeated signal usually comes soon. */
const ENDED_KEPT_MAX = 32;

export const DROP_ADVICE = "Drop stale signals with: orrery drop-signals ID NAME --older-than TIME";

/** Tells whether every wait of the signal's name can take it, whatever its key. */
export function isForAnyKey({ key, strict }: Signal): boolean {
  return key === undefined && !strict;
}

export function isFor(signal: Signal, wait: Pick<OpenWait, "name" | "signal">): boolean {
  return signal.name === wait.signal && (isForAnyKey(signal) || signal.key === keyOf(wait.name));
}

/** The warning for a strict signal whose name the job awaits, but only with other keys; otherwise undefined. */
export function whyNotTaken(signal: Signal, waits: JobWaits): string | undefined {
  if (!signal.strict) return undefined;
  const named = awaitedOf(waits).filter((wait) => wait.signal === signal.name);
  if (named.length === 0 || named.some((wait) => isFor(signal, wait))) return undefined;
  const names = named.slice(0, WAITS_NAMED_MAX).map(({ name }) => `"${name}"`).join(", ") +
    (named.length > WAITS_NAMED_MAX ? " and others" : "");
  const key = signal.key === undefined ? "without a key" : `with the key "${signal.key}"`;
  return `no wait takes the signal "${signal.name}" ${key} now, because the job waits for ${names}, ` +
    "and with jobs.strictSignalKeys the keys must be equal. The signal stays in the mailbox. If it " +
    "is meant for a present wait, send it again with that wait's key";
}

/** As {@link whyNotTaken}, for the mailbox. Signals with a key are left out, because they often come early. */
export function whyPassedOver(waits: JobWaits): string | undefined {
  const keyless = waits.mailbox.filter(({ strict, key }) => strict && key === undefined);
  const byName = new Map(keyless.map((signal) => [signal.name, signal]));
  return Array.from(byName.values(), (signal) => whyNotTaken(signal, waits)).find(Boolean);
}

/**
 * The job's `endedSignals` after the end of `wait`. One with a name of its own is left out, because a wait of another
 * name may follow for the same signal and key.
 */
export function endedSignalsWith(wait: OpenWait, waits: JobWaits): JobWaits["endedSignals"] {
  const key = keyOf(wait.name);
  if (key === undefined || withoutKey(wait.name) !== wait.signal) return waits.endedSignals;
  return [...waits.endedSignals ?? [], entryOf(wait.signal, key)].slice(-ENDED_KEPT_MAX);
}

function entryOf(signal: string, key: string): string {
  return `${checkOf(signal)} ${checkOf(key)}`;
}

/** Tells whether the job's waits for this signal have had several keys, and none twice. Otherwise a key may come again. */
function changesKeys(name: string, { endedSignals = [], open }: JobWaits): boolean {
  const prefix = `${checkOf(name)} `;
  const entries = endedSignals.filter((entry) => entry.startsWith(prefix));
  for (const wait of open) {
    const key = wait.signal === name ? keyOf(wait.name) : undefined;
    if (key !== undefined) entries.push(entryOf(name, key));
  }
  return entries.length > 1 && new Set(entries).size === entries.length;
}

/** The warning for a signal whose wait has ended, and will hardly begin again; otherwise undefined. */
export function whyStale(signal: Signal, waits: JobWaits): string | undefined {
  const { name, key } = signal;
  // A retry lets the dropped waits begin again.
  if (key === undefined || waits.dropped?.length) return undefined;
  if (!waits.endedSignals?.includes(entryOf(name, key)) || !changesKeys(name, waits)) {
    return undefined;
  }
  return `no wait takes the signal "${name}" with the key "${key}", because its wait has already ` +
    "ended. It stays in the mailbox and takes up room, also after continueAsNew. Send repetitions " +
    `with the same Idempotency-Key. ${DROP_ADVICE}`;
}

/** The warning for a wait with a key that takes a signal without one; otherwise undefined. */
export function whyDoubtful(signal: Signal, wait: OpenWait): string | undefined {
  if (signal.key !== undefined || keyOf(wait.name) === undefined) return undefined;
  return `the wait "${wait.name}" has taken a signal without a key, which may have been meant for ` +
    "another wait. Send each signal with the key of its wait, and set jobs.strictSignalKeys";
}

/** Logs the job's `signalWarning`. A commit adds lines to one journal only, so that may have to wait for the next. */
export function logSignalWarning(step: JobStep, { before }: JobChange): JobStep {
  const { waits } = step.state;
  // Another run begins with new waits.
  const line = waits?.signalWarning ?? before.waits?.signalWarning;
  if (waits === undefined || !line) return step;
  const { stream = LOG_STREAM, texts = [] } = step.carries?.lines ?? {};
  if (stream !== LOG_STREAM) return step;
  const carries = { ...step.carries, lines: { stream, texts: [...texts, line] } };
  return withState({ ...step, carries }, { ...step.state, waits: { ...waits, signalWarning: "" } });
}
