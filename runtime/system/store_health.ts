/**
 * StoreHealth: whether the node's store works, judged by the session and by writes.
 *
 * Intuition: a session is renewed by a tiny write. On a full disk it may still succeed, while every job is refused. So
 * a failed write counts as well, but only for a while: when clients stop sending work because of it, no write would
 * ever prove that the store works again.
 *
 * Invariants: system.H1. Unhealthy while renewals fail. system.H2. Unhealthy for `WRITE_FAULT_SHOWN_MS` after a write
 * failed, or until another is committed, unless the store was full or only some of the writes pass.
 * system.H3. Each change of the fault is reported once.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { Fault } from "../fault.ts";
import { WRITE_FAULT_SHOWN_MS } from "../limits.ts";

export class StoreHealth {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #tell: (fault: Fault | null) => void;
  #session: Fault | null = null;
  #write: { readonly fault: Fault; readonly untilMs: number } | null = null;
  /** Until when the write fault that a commit has ended would have lasted. */
  #sparedUntilMs = -Infinity;
  #isRelapse = false;
  #reported: Fault | null = null;
  #renewedMs: number | undefined;

  constructor(
    { clock, tell }: {
      readonly clock: Pick<Clock, "monotonicMs">;
      /** Called when the present fault changes; null: none any more (system.H3). */
      readonly tell: (fault: Fault | null) => void;
    },
  ) {
    this.#clock = clock;
    this.#tell = tell;
  }

  /** The present fault; null: none is known. */
  get fault(): Fault | null {
    if (this.#session !== null) return this.#session; // (system.H1)
    const write = this.#write;
    return write !== null && this.#clock.monotonicMs() < write.untilMs ? write.fault : null; // (system.H2)
  }

  /** The time since a renewal last succeeded or failed, ms; 0 before the first. */
  get silentMs(): number {
    return this.#renewedMs === undefined ? 0 : this.#clock.monotonicMs() - this.#renewedMs;
  }

  /** A renewal of the session succeeded (null) or failed. */
  renewed(fault: Fault | null): void {
    // The whole store was away, which explains the failed writes.
    if (this.#session !== null) this.#isRelapse = false;
    this.#session = fault;
    this.#renewedMs = this.#clock.monotonicMs();
    this.#compare();
  }

  /** A batch of writes was refused by the store. */
  writeFailed(fault: Fault): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= (this.#write?.untilMs ?? -Infinity)) this.#isRelapse = nowMs < this.#sparedUntilMs;
    this.#write = { fault, untilMs: nowMs + WRITE_FAULT_SHOWN_MS };
    this.#compare();
  }

  /** The store has committed a write (system.H2). */
  committed(): void {
    if (this.#write === null || this.#write.fault.code === "full" || this.#isRelapse) return;
    this.#sparedUntilMs = this.#write.untilMs;
    this.#write = null;
    this.#compare();
  }

  #compare(): void {
    const fault = this.fault;
    if (fault?.code === this.#reported?.code) return;
    this.#reported = fault;
    this.#tell(fault);
  }
}
