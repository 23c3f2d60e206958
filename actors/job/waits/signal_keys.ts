/**
 * SignalKeys: which waits a signal is for, and the warnings when its key doesn't fit them.
 *
 * Invariants: waits.SK1. A strict signal goes only to a wait with the same key, or both have none. That also holds when
 * it returns to the mailbox, in a rerun or when its job continues as new. waits.SK2. A wait with `keylessSignals` also
 * takes signals without a key. Only the handler's present code knows whether it has that option, so a suspended job is
 * replayed when such a signal comes and its wait with a key doesn't take it. waits.SK3. While that lasts, the job
 * is held (passed_over.ts).
 * @module
 */
import { keyOf, withoutKey } from "../attempt/keys.ts";
import { checkOf } from "../attempt/waits.ts";
import { LOG_STREAM } from "../state.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { awaitedOf, type JobWaits, type OpenWait, type Signal } from "./state.ts";

/** Waits that a warning names. */
const WAITS_NAMED_MAX = 3;
/** Ended waits that a job remembers, in its head. Earlier ones are looked up in its history. */
const ENDED_KEPT_MAX = 32;

export const DROP_ADVICE = "Drop stale signals with: orrery drop-signals ID NAME --older-than TIME";

/** Tells whether every wait of the signal's name can take it, whatever its key. */
export function isForAnyKey({ key, strict }: Signal): boolean {
  return key === undefined && !strict;
}

export function isFor(
  signal: Signal,
  wait: Pick<OpenWait, "name" | "signal" | "takesKeyless">,
): boolean {
  if (signal.name !== wait.signal) return false;
  if (signal.key === keyOf(wait.name) || isForAnyKey(signal)) return true;
  return signal.key === undefined && wait.takesKeyless === true; // (waits.SK2)
}

/** Tells whether an awaited wait would take the signal if the handler's present code has `keylessSignals` for it. */
export function mayBeWanted({ name, key }: Signal, waits: JobWaits): boolean {
  return key === undefined && awaitedOf(waits).some((wait) => wait.signal === name);
}

/**
 * The warning for a strict signal without a key whose name the job awaits only with keys, or the reverse; otherwise
 * undefined. One with another key than those waits is taken to be early.
 */
export function whyNotTaken(signal: Signal, waits: JobWaits): string | undefined {
  if (!signal.strict) return undefined;
  const named = awaitedOf(waits).filter((wait) => wait.signal === signal.name);
  if (named.length === 0 || named.some((wait) => isFor(signal, wait))) return undefined;
  if (signal.key !== undefined && named.some(({ name }) => keyOf(name) !== undefined)) {
    return undefined;
  }
  const names = named.slice(0, WAITS_NAMED_MAX).map(({ name }) => `"${name}"`).join(", ") +
    (named.length > WAITS_NAMED_MAX ? " and others" : "");
  const key = signal.key === undefined ? "without a key" : `with the key "${signal.key}"`;
  return `no wait takes the signal "${signal.name}" ${key} now, because the job waits for ${names}, ` +
    "and the keys must be equal. The signal stays in the mailbox. " +
    adviceFor(signal);
}

function adviceFor({ key, byKey }: Signal): string {
  const resend = "If it is meant for a present wait, send it again with that wait's key";
  if (key !== undefined) return resend;
  const option =
    "the option keylessSignals: true (Python: keyless_signals=True, Go: KeylessSignals)";
  return byKey
    ? `A signal for a unique key has no key of its own, so the wait needs ${option}, or no key`
    : `${resend}. If its senders use no keys, give the wait ${option}`;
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

/** The entries of the job's remembered and open waits for this signal. */
function entriesFor(name: string, { endedSignals = [], open }: JobWaits): string[] {
  const prefix = `${checkOf(name)} `;
  const entries = endedSignals.filter((entry) => entry.startsWith(prefix));
  for (const wait of open) {
    const key = wait.signal === name ? keyOf(wait.name) : undefined;
    if (key !== undefined) entries.push(entryOf(name, key));
  }
  return entries;
}

/** Tells whether a key of this signal has had several waits. A retry lets the dropped waits begin again. */
function repeatsKeys(name: string, waits: JobWaits): boolean {
  const entries = entriesFor(name, waits);
  return Boolean(waits.dropped?.length) || new Set(entries).size < entries.length;
}

/** The same, or the signal has had only one key so far, which may then come again. */
function mayRepeatKeys(name: string, waits: JobWaits): boolean {
  return entriesFor(name, waits).length <= 1 || repeatsKeys(name, waits);
}

/** The warning for a signal whose wait has ended, and will hardly begin again; otherwise undefined. */
export function whyStale(signal: Signal, waits: JobWaits): string | undefined {
  const { name, key } = signal;
  if (key === undefined || !waits.endedSignals?.includes(entryOf(name, key))) return undefined;
  return mayRepeatKeys(name, waits) ? undefined : staleWarning(name, key);
}

/** Tells whether a signal that no present wait takes may be for an ended wait that only the job's history knows. */
export function mayBeForgotten(signal: Signal, waits: JobWaits): boolean {
  return signal.key !== undefined && waits.endedSignals?.length === ENDED_KEPT_MAX &&
    !waits.open.some((wait) => isFor(signal, wait)) && !repeatsKeys(signal.name, waits);
}

export function staleWarning(name: string, key: string): string {
  return `no wait takes the signal "${name}" with the key "${key}", because its wait has already ` +
    "ended. It stays in the mailbox and takes up room, also after continueAsNew. Send repetitions " +
    `with the same Idempotency-Key. ${DROP_ADVICE}`;
}

/** The warning for a wait with a key that takes a signal without one, unasked; otherwise undefined. */
export function whyDoubtful(signal: Signal, wait: OpenWait): string | undefined {
  if (signal.key !== undefined || keyOf(wait.name) === undefined || wait.takesKeyless) return;
  return `the wait "${wait.name}" has taken a signal without a key, which may have been meant for ` +
    "another wait. Send each signal with the key of its wait";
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
