/**
 * SlowLink: moves a worker whose link to its node stays slow to an address that is far quicker.
 *
 * Intuition: a heartbeat's time without the node's `waitedMs` is that of the link. All addresses are then compared with
 * the same request at the same moment, so that whatever slows them all moves no worker.
 * @module
 */
import { CLOCK } from "./clock.ts";
import type { Connection } from "./connection.ts";
import { GAIN_MIN, SLOW_LINK_MS } from "./slow_requests.ts";

const SLOW_IN_A_ROW = 2;

export class SlowLink {
  readonly #connection: Connection;
  #turn = 0;
  #timesMs: number[] = [];

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Notes a heartbeat that was sent in this turn. */
  note(turn: number, linkMs: number): void {
    if (turn !== this.#turn || linkMs < SLOW_LINK_MS) this.#timesMs = [];
    this.#turn = turn;
    if (linkMs < SLOW_LINK_MS || this.#timesMs.push(linkMs) < SLOW_IN_A_ROW) return;
    void this.#compare(turn, Math.min(...this.#timesMs.splice(0)));
  }

  async #compare(turn: number, leastMs: number): Promise<void> {
    const connection = this.#connection;
    const beganMs = CLOCK.monotonicMs();
    let first: { turn: number; ms: number } | undefined;
    for (let other = turn + 1; other < turn + connection.addresses; other++) {
      void connection.probe(other).then((isAnswered) => {
        if (isAnswered) first ??= { turn: other, ms: CLOCK.monotonicMs() - beganMs };
      });
    }
    await connection.probe(turn);
    const ownMs = Math.min(leastMs, CLOCK.monotonicMs() - beganMs);
    if (first !== undefined && ownMs >= SLOW_LINK_MS && first.ms * GAIN_MIN < ownMs) {
      connection.move({ from: turn, to: first.turn });
    }
  }
}
