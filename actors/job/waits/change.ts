/**
 * WaitsChange: one change of a job's waits, with the outcomes and the actors that are committed with it.
 *
 * Invariants: waits.W1. A wait ends once, and its outcome is committed with its end. waits.W2. A signal leaves the mailbox
 * only for a handler that has received every earlier outcome, and so has shown that it still awaits the signal.
 * waits.W3. Times and signals end waits in the order in which they came, however late the job looks at them.
 * waits.KS6. In a job that a deadline may cancel, a signal for its key leaves the mailbox only for an attempt that runs.
 * Otherwise it would stay with a job whose handler has never got it. waits.KS7. For the same reason, no such signal
 * leaves it for a wait that the handler doesn't listen to.
 * @module
 */
import { isBlockedBy } from "../blockers.ts";
import type { AtomicWrites } from "../../../runtime/actor/behaviour.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import { keyOf } from "../attempt/keys.ts";
import { encodeEndedWait, stepStream } from "../attempt/step_journal.ts";
import type { WaitKey } from "../attempt/waits.ts";
import type { JobReply } from "../messages.ts";
import type { JobState } from "../state.ts";
import { DONE, type JobStep, transitionTo, unchanged } from "../step.ts";
import {
  endedSignalsWith,
  isForAnyKey,
  mayBeWanted,
  whyDoubtful,
  whyPassedOver,
  whyStale,
} from "./signal_keys.ts";
import {
  awaitedOf,
  type EndedWait,
  type JobWaits,
  NO_WAITS,
  type OpenWait,
  type Signal,
  type StepUndo,
} from "./state.ts";

export class WaitsChange {
  waits: JobWaits;
  readonly inserts: Omit<Draft, "shard">[] = [];
  /** A wait that the handler awaits has ended, or may end in a replay. */
  hasNews = false;
  /** A wait will take a signal when the job starts (waits.KS6). */
  hasSignalReady = false;
  /** An attempt begins or goes on after this change. */
  hasAttempt = false;
  #lines: { readonly stream: string; readonly texts: string[] } | undefined;

  constructor(readonly job: JobState, readonly nowMs: number) {
    this.waits = job.waits ?? NO_WAITS;
  }

  get isSuspended(): boolean {
    return isBlockedBy(this.job, "waits");
  }

  set(patch: Partial<JobWaits>): void {
    this.waits = { ...this.waits, ...patch };
  }

  replace(wait: OpenWait, by: OpenWait): void {
    this.set({ open: this.waits.open.map((one) => one === wait ? by : one) });
  }

  /** The journal of steps, to which outcomes go. */
  get history(): string {
    return stepStream(this.job.run);
  }

  /** A commit adds lines to one journal only. */
  mayWrite(stream: string): boolean {
    return this.#lines === undefined || this.#lines.stream === stream;
  }

  write(stream: string, text: string): void {
    (this.#lines ??= { stream, texts: [] }).texts.push(text);
  }

  /** Writes a line that counts for the storage quota. */
  writeCounted(stream: string, text: string): void {
    this.write(stream, text);
    this.set({ journalBytes: (this.waits.journalBytes ?? 0) + utf8Bytes(text) });
  }

  /** (waits.W1) */
  end(
    wait: OpenWait,
    outcome: Pick<EndedWait, "result" | "error" | "options" | "strict" | "tookKeyless" | "byKey"> =
      {},
  ): void {
    const {
      round: _round,
      fanOut: _fanOut,
      failure: _failure,
      unheard: _unheard,
      dormant,
      ...kept
    } = wait;
    const number = this.waits.ended + 1;
    this.write(
      this.history,
      encodeEndedWait({ ...kept, ...outcome, number, endedAtMs: this.nowMs }),
    );
    this.set({ open: this.waits.open.filter((one) => one !== wait), ended: number });
    if (wait.signal !== undefined) this.set({ endedSignals: endedSignalsWith(wait, this.waits) });
    this.hasNews ||= !dormant;
    const { undos, keptChild = wait.name } = this.waits;
    if (wait.child === undefined || outcome.error !== undefined) return;
    if (wait.undo !== undefined) {
      // After a rerun, the same job may undo an earlier child already.
      const others = undos?.filter(({ name, turn, job }) =>
        name !== wait.name || turn !== wait.turn || job?.job.payload !== (outcome.result ?? "null")
      );
      this.set({ undos: [...others ?? [], undoOfCall(wait, number)] });
    } else if (undos?.some(({ superseded }) => !superseded)) this.set({ keptChild });
  }

  /** Ends the waits whose time or signal has come. `isUpToDate`: the handler had every outcome before this change. */
  settle(isUpToDate: boolean): void {
    for (;;) {
      const awaited = awaitedOf(this.waits);
      const due = earliestOf(awaited, this.nowMs);
      const match = firstMatchOf(awaited, this.waits.mailbox);
      if (match !== undefined && match.signal.atMs <= (due?.untilMs ?? Infinity)) { // (waits.W3)
        if (!isUpToDate || this.hasNews) return; // (waits.W2)
        const mayBeCancelled = !this.hasAttempt && this.job.spec.sla.cancelAfterMs !== undefined;
        if (match.signal.byKey && mayBeCancelled) { // (waits.KS6)
          this.hasSignalReady = true;
          return;
        }
        this.set({ mailbox: this.waits.mailbox.filter((signal) => signal !== match.signal) });
        const { name, body: result, key, strict, byKey } = match.signal;
        const isKeyless = key === undefined && match.wait.takesKeyless;
        this.end(match.wait, { result, ...isKeyless ? { tookKeyless: true } : { strict }, byKey });
        if (byKey) this.set({ readByKey: (this.waits.readByKey ?? 0) + 1, handlingByKey: name });
        const twin = this.waits.mailbox.find((one) => addressOf(one) === addressOf(match.signal));
        this.warnOnce(() =>
          whyDoubtful(match.signal, match.wait) ?? (twin && whyStale(twin, this.waits))
        );
      } else if (due !== undefined) this.end(due);
      else return this.warnOnce(() => whyPassedOver(this.waits));
    }
  }

  /** Adds these to the mailbox, and lets a suspended job take them. */
  receive(signals: readonly Signal[]): void {
    this.set({ mailbox: [...this.waits.mailbox, ...signals] });
    if (!this.isSuspended) return;
    this.settle(true);
    this.replayFor(signals);
  }

  /** Makes the job due if its handler's present code may want one of these unread signals (waits.SK2). */
  replayFor(signals: readonly Signal[]): void {
    this.hasNews ||= signals.some((signal) => mayBeWanted(signal, this.waits));
  }

  /** Logs the run's first warning about a signal. */
  warnOnce(warning: () => string | undefined): void {
    const text = this.waits.signalWarning === undefined && warning();
    if (text) this.warn(text);
  }

  warn(text: string): void {
    this.set({ signalWarning: `${new Date(this.nowMs).toISOString()} ${text}` });
  }

  get carries(): AtomicWrites | undefined {
    const { inserts } = this;
    const lines = this.#lines;
    if (inserts.length === 0 && lines === undefined) return undefined;
    return { ...(inserts.length > 0 && { inserts }), ...(lines && { lines }) };
  }

  /** The step with this change. A suspended job that has news becomes due; nothing else is an event for listeners. */
  step(reply: JobReply = DONE): JobStep {
    const { job, waits, nowMs, carries } = this;
    const isReady = this.hasSignalReady && job.state === "scheduled";
    const wakes = (this.hasNews || isReady) && this.isSuspended;
    if (!wakes && waits === (job.waits ?? NO_WAITS) && carries === undefined) {
      return unchanged(job, reply);
    }
    const step = wakes
      ? transitionTo(job, {
        state: "pending",
        runAtMs: Math.min(job.runAtMs, nowMs),
        waits: this.hasNews ? { ...waits, suspended: undefined } : waits,
      }, { nowMs, reply })
      : unchanged({ ...job, waits }, reply);
    return carries === undefined ? step : { ...step, carries };
  }
}

/** The undo of the call that has ended with the job's `outcome`th outcome. */
export function undoOfCall({ name, turn }: WaitKey, outcome: number): StepUndo {
  const line = JOURNAL_LINES_MAX + outcome;
  return { name, turn, try: 1, check: 0, line, outcome, state: "ready" };
}

function earliestOf(waits: readonly OpenWait[], nowMs: number): OpenWait | undefined {
  let first: OpenWait | undefined;
  for (const wait of waits) {
    const { untilMs = Infinity } = wait;
    if (untilMs <= nowMs && untilMs < (first?.untilMs ?? Infinity)) first = wait;
  }
  return first;
}

/**
 * The oldest signal that a wait takes. Of several waits for one name, those of the latest report come first: an older
 * one may have lost a race without its library noticing. A signal with a key goes only to a wait with that key.
 */
function firstMatchOf(
  waits: readonly OpenWait[],
  mailbox: readonly Signal[],
): { readonly wait: OpenWait; readonly signal: Signal } | undefined {
  if (mailbox.length === 0) return undefined;
  const takers = new Map<string, OpenWait>();
  for (const wait of waits) {
    if (wait.signal === undefined) continue;
    const addresses = [wait.signal, exactAddress(wait.signal, keyOf(wait.name))];
    if (wait.takesKeyless) addresses.push(exactAddress(wait.signal)); // (waits.SK2)
    for (const address of addresses) {
      if (wait.round > (takers.get(address)?.round ?? -1)) takers.set(address, wait);
    }
  }
  const signal = mailbox.find((one) => {
    const taker = takers.get(addressOf(one));
    return taker !== undefined && one.atMs > (taker.lateUpToMs ?? -Infinity);
  });
  return signal && { signal, wait: takers.get(addressOf(signal))! };
}

function addressOf(signal: Signal): string {
  return isForAnyKey(signal) ? signal.name : exactAddress(signal.name, signal.key); // (waits.SK1)
}

/** Names of signals have no spaces, and keys aren't empty. */
function exactAddress(name: string, key = ""): string {
  return `${name} ${key}`;
}
