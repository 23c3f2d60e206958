/**
 * BegunLists: the latest lists of steps that have begun, while they wait for a request that goes out anyway.
 *
 * Invariant: worker.BL1. A list causes no request: it goes with its attempt's next report, or with a heartbeat.
 * @module
 */
import type { BegunReport } from "../../../actors/job/attempt/step_starts.ts";
import type { Timer } from "../../../runtime/clock.ts";
import { CLOCK } from "./clock.ts";
import type { Outbox, Sender } from "./outbox.ts";
import type { Report } from "./protocol.ts";
import { aged, type BegunList, wallMs } from "./begun_list.ts";

/** Most lists are gone by then, and needn't wake the heartbeat thread, ms. */
const HAND_OVER_MS = 100;

export class BegunLists {
  readonly #outbox: Outbox;
  readonly #toHeartbeats: (lists: readonly BegunList[]) => void;
  readonly #waiting = new Map<string, BegunList>();
  /** The tokens of those that the heartbeat thread doesn't have. */
  readonly #fresh = new Set<string>();
  #timer: Timer | undefined;

  constructor(outbox: Outbox, toHeartbeats: (lists: readonly BegunList[]) => void) {
    this.#outbox = outbox;
    this.#toHeartbeats = toHeartbeats;
  }

  set(token: string, steps: readonly BegunReport[]): void {
    this.#waiting.set(token, { token, seq: this.#outbox.nextSeq(), steps, atMs: wallMs() });
    this.#fresh.add(token);
    this.#timer ??= CLOCK.after(HAND_OVER_MS, () => {
      this.#timer = undefined;
      const lists = Array.from(this.#fresh, (token) => this.#waiting.get(token)!);
      this.#fresh.clear();
      if (lists.length > 0) this.#toHeartbeats(lists);
    });
  }

  /** Another report of this attempt follows. A heartbeat that has the list too may come later, or get lost. */
  sendBefore(attempt: Sender): void {
    const list = this.#waiting.get(attempt.token);
    if (list === undefined) return;
    this.forget(attempt.token);
    this.#outbox.add(attempt, (): Report => ({ kind: "begun", steps: aged(list) }), () => {});
  }

  forget(token: string): void {
    if (!this.#waiting.delete(token)) return;
    this.#fresh.delete(token);
    if (this.#fresh.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
