/**
 * SandboxRecord: one sandbox as its host sees it: its attempts, and whether its event loop turns.
 *
 * Intuition: a sandbox in a busy loop sends nothing, so everything here is read from shared memory: the slot of the
 * handler that was called last and still holds the thread, and how long the event loop has not turned.
 *
 * Invariants: executor.H1. A slot belongs to one attempt from its offer to its release, also while its code runs on
 * after its end. executor.H2. `blocker` names an attempt only when no other could be it: its first synchronous part
 * runs, or it is alone.
 * Not here: the consequences (scheduler.ts, watchdog.ts).
 * @module
 */
import type { StopReason } from "../../handler/attempt/outcomes.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { invariant } from "../../runtime/fault.ts";
import { ClaimTable, SLOTS_PER_SANDBOX } from "../pool/claims.ts";
import { LastLines } from "../pool/last_lines.ts";
import type { Profile, Suspicion, WireOrder } from "../pool/protocol.ts";

/** A synchronous part that lasts this long blocks its neighbours: offers that were not claimed are taken back. */
export const STALL_MS = 15;
/**
 * A sandbox's event loop beats every `BEAT_EVERY_MS` while it has attempts; after this long without a beat it is
 * blocked.
 */
export const BLOCKED_MS = 200;

/** One attempt in this host. */
export interface HostedAttempt {
  readonly order: WireOrder;
  /** Its sandbox and slot; null while it waits for one. */
  place:
    | { readonly sandbox: SandboxRecord; readonly slot: number; readonly sequence: number }
    | null;
  offeredAtMs: number;
  /** If it has not begun by then, it is sent back. */
  readonly beginByMs: number;
  /** When it was seen to have started; null before. */
  startedAtMs: number | null;
  /** When it last began its `idleTimeout` anew. */
  progressAtMs: number;
  stopping: { readonly reason: StopReason; readonly sinceMs: number } | null;
  /** Set when its sandbox says that a `fetch` has waited long. */
  hasSilentFetch?: true;
  /** What it was reported as a suspect of; once is enough. */
  suspected: Suspicion | null;
}

export class SandboxRecord {
  readonly id: number;
  readonly profile: Profile;
  readonly table = new ClaimTable();
  readonly lastLines = new LastLines();
  readonly attempts = new ChurnMap<number, HostedAttempt>();
  /** Attempts that have ended and whose code still runs, by slot. */
  readonly abandoned = new Map<number, HostedAttempt>();
  readonly bornMs: number;
  up = false;
  /** It takes no new attempts and ends when its last one has. */
  retiring = false;
  /** Its event loop was seen not to turn; it takes no new attempts until it does. */
  stalled = false;
  /** Number of punctual checks in a row at which its event loop did not turn. */
  stillChecks = 0;
  /** Number of checks in a row at which its event loop did not turn, late ones included. */
  silentChecks = 0;
  /** An offer was taken back from it, and its event loop has not turned since. */
  owesBeat = false;
  /** It has been stalled for so long that another sandbox replaces it. */
  lapsed = false;
  /** It is reserved for one exclusive attempt. */
  exclusive = false;
  /** Attempts offered to it so far. */
  served = 0;
  idleSinceMs: number;
  /** Memory of the host when this sandbox's event loop was last seen to turn, MiB. */
  freeRssMiB = Infinity;
  /** The sandbox's own memory before its last change, MiB. */
  #heapBeforeMiB = 0;
  #heapMiB = 0;
  #free: number[] = Array.from(
    { length: SLOTS_PER_SANDBOX },
    (_, at) => SLOTS_PER_SANDBOX - 1 - at,
  );
  #sequence = 0;
  #turn = 0;
  #turnSinceMs: number;
  #beats = 0;
  #beatSinceMs: number;

  constructor(id: number, { profile, nowMs }: { profile: Profile; nowMs: number }) {
    this.id = id;
    this.profile = profile;
    this.bornMs = nowMs;
    this.idleSinceMs = nowMs;
    this.#turnSinceMs = nowMs;
    this.#beatSinceMs = nowMs;
  }

  /** It can take new attempts. */
  get open(): boolean {
    return this.up && !this.retiring && !this.stalled && !this.exclusive && !this.full;
  }

  /** It has no slot for another attempt. */
  get full(): boolean {
    return this.#free.length === 0;
  }

  /** It is open, or will be by itself: it counts towards the wanted number of sandboxes. */
  get healthy(): boolean {
    return !this.retiring && !this.lapsed && !this.exclusive;
  }

  /** No code runs in it. */
  get empty(): boolean {
    return this.attempts.size === 0 && this.abandoned.size === 0;
  }

  /** All attempts whose handlers were called and may still run. */
  begun(): HostedAttempt[] {
    return [...this.attempts.values(), ...this.abandoned.values()]
      .filter((attempt) => attempt.startedAtMs !== null);
  }

  /** Gives `attempt` a slot and offers it to the sandbox. */
  offer(attempt: HostedAttempt, nowMs: number): { slot: number; sequence: number } {
    const slot = this.#free.pop();
    invariant(slot !== undefined, "an open seat has a free slot");
    this.#sequence = ClaimTable.nextSequence(this.#sequence);
    if (this.attempts.size === 0) this.#beatSinceMs = nowMs; // An idle sandbox does not beat.
    attempt.place = { sandbox: this, slot, sequence: this.#sequence };
    attempt.offeredAtMs = nowMs;
    this.attempts.set(slot, attempt);
    this.exclusive = attempt.order.exclusive;
    this.served++;
    this.table.offer(slot, this.#sequence);
    return { slot, sequence: this.#sequence };
  }

  /** `attempt` has ended, and keeps its slot until its code stops (executor.H1). */
  abandon(attempt: HostedAttempt): void {
    if (attempt.place?.sandbox !== this) return;
    this.attempts.delete(attempt.place.slot);
    this.abandoned.set(attempt.place.slot, attempt);
  }

  /** Frees the slot of `attempt`, which has ended or was revoked (executor.H1). */
  release(attempt: HostedAttempt, nowMs: number): void {
    if (attempt.place?.sandbox !== this) return;
    this.owesBeat ||= !this.#claimed(attempt);
    this.table.free(attempt.place.slot);
    this.attempts.delete(attempt.place.slot);
    this.abandoned.delete(attempt.place.slot);
    this.#free.push(attempt.place.slot);
    attempt.place = null;
    if (this.attempts.size > 0) return;
    this.exclusive = false;
    this.idleSinceMs = nowMs;
  }

  /** Lines that attempts have logged and the sandbox has not sent, by attempt. */
  unsentLines(): ReadonlyMap<HostedAttempt, readonly string[]> {
    const unsent = new Map<HostedAttempt, string[]>();
    if (this.attempts.size === 0) return unsent;
    for (const { slot, sequence, line } of this.lastLines.read()) {
      const attempt = this.attempts.get(slot);
      if (!attempt || attempt.place?.sequence !== sequence) continue;
      const lines = unsent.get(attempt);
      if (lines) lines.push(line);
      else unsent.set(attempt, [line]);
    }
    return unsent;
  }

  /** Reads the shared memory. */
  observe(nowMs: number): void {
    const turn = this.table.turn();
    if (turn !== this.#turn) {
      this.#turn = turn;
      this.#turnSinceMs = nowMs;
    }
    const beats = this.table.beats();
    if (beats !== this.#beats) this.owesBeat = false;
    if (beats !== this.#beats || this.attempts.size === 0 && !this.owesBeat) {
      this.#beats = beats;
      this.#beatSinceMs = nowMs;
      this.silentChecks = 0;
    } else this.silentChecks++;
    const heapMiB = this.table.heapMiB();
    if (heapMiB !== this.#heapMiB) {
      this.#heapBeforeMiB = this.#heapMiB;
      this.#heapMiB = heapMiB;
    }
    for (const attempt of this.attempts.values()) {
      if (attempt.startedAtMs === null && this.#claimed(attempt)) attempt.startedAtMs = nowMs;
    }
  }

  /** The sandbox's own memory at the next check if it grows as before, MiB. */
  get comingHeapMiB(): number {
    return this.#heapMiB + Math.max(0, this.#heapMiB - this.#heapBeforeMiB);
  }

  /** Attempts that were offered and not claimed. */
  unclaimed(): HostedAttempt[] {
    return this.attempts.values().filter((attempt) => !this.#claimed(attempt));
  }

  /** How long the handler that was called last has held the thread, ms; 0 when it does not any more. */
  busyMs(nowMs: number): number {
    return this.table.busySlot() === null ? 0 : nowMs - this.#turnSinceMs;
  }

  /** How long the event loop has not been seen to turn, ms. */
  silentMs(nowMs: number): number {
    return nowMs - this.#beatSinceMs;
  }

  /** The attempt whose first synchronous part holds the thread. */
  busyAttempt(): HostedAttempt | null {
    const slot = this.table.busySlot();
    return slot === null ? null : this.attempts.get(slot) ?? this.abandoned.get(slot) ?? null;
  }

  /** What blocks the event loop: an attempt (executor.H2), `unknown`, or null when it turns. */
  blocker(nowMs: number): HostedAttempt | "unknown" | null {
    const busy = this.busyMs(nowMs) >= STALL_MS ? this.busyAttempt() : null;
    if (busy) return busy;
    if (this.silentMs(nowMs) < BLOCKED_MS) return null;
    const started = this.begun();
    return started.length === 1 && started[0] ? started[0] : "unknown";
  }

  #claimed(attempt: HostedAttempt): boolean {
    return attempt.place !== null &&
      this.table.started(attempt.place.slot, attempt.place.sequence);
  }
}

/** How fast a sandbox on an overloaded machine still unpacks an offer. */
const UNPACKED_CHARS_PER_MS = 5_000;

/** How long a sandbox may need to unpack the history of `order`, before it can begin. */
export function unpackMsOf({ historyChars = 0 }: WireOrder): number {
  return historyChars / UNPACKED_CHARS_PER_MS;
}
