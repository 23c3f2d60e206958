/**
 * Intake: one node of a cluster reads the inbox, and admits its rows.
 *
 * It polls, and doesn't LISTEN: NOTIFY would make all callers' commits wait for each other, can't be used in a prepared
 * transaction, and doesn't pass through PgBouncer. The reader is the owner of one fixed shard, which keeps rows in order
 * and spares double work. Two readers at once, during a takeover, are harmless (store.I1).
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Inbox } from "../../runtime/store/inbox.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { Admission } from "./admission.ts";

/** Whoever owns the shard of this id reads the inbox. */
const READER = actorId("orrery.inbox");

/** The pause between reads, ms; it is shorter for a moment after each row. */
const PAUSE_MS = 15;
const BUSY_PAUSE_MS = 2;
const BUSY_FOR_MS = 100;
/** While no row comes, the pause grows with the time since the last one, so that an idle database pays little. */
const PAUSE_SHARE = 0.01;
const IDLE_PAUSE_MS = 200;

/** What the intake needs of the node. */
export interface IntakeDeps {
  readonly inbox: Omit<Inbox, "has">;
  readonly admission: Pick<Admission, "admit" | "discarded">;
  readonly system: Pick<NodeSystem, "ownsShardOf" | "mayWork">;
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  readonly log: Log;
}

/** One per node. */
export class Intake {
  #timer: Timer | undefined;
  #round: Promise<void> | undefined;
  #stopped = false;
  #failing = false;
  #lastRowMs = -Infinity;

  constructor(private readonly deps: IntakeDeps) {}

  start(): void {
    this.#next(0);
  }

  /** Resolves when the rows that it has read are admitted. The others wait for the next reader. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    await this.#round;
  }

  #next(pauseMs: number): void {
    if (this.#stopped) return;
    const round = () => void (this.#round = this.#take().then((ms) => this.#next(ms)));
    if (pauseMs === 0) round();
    else this.#timer = this.deps.clock.after(pauseMs, round);
  }

  /** One page; returns the pause before the next. */
  async #take(): Promise<number> {
    const { inbox, admission, system, clock, log } = this.deps;
    if (!system.mayWork || !system.ownsShardOf(READER)) return IDLE_PAUSE_MS;
    try {
      const rows = await inbox.read(0);
      const leftOver = await admission.admit(rows);
      if (leftOver.length > 0) {
        await inbox.discard(leftOver);
        await admission.discarded(rows);
      }
      this.#failing = false;
      if (rows.length > 0) this.#lastRowMs = clock.monotonicMs();
      return pauseAfter(clock.monotonicMs() - this.#lastRowMs);
    } catch (error) {
      if (!this.#failing) {
        log("warn", "jobs from SQL can't be taken now; retrying", { event: "sql.delayed", error });
      }
      this.#failing = true;
      return IDLE_PAUSE_MS;
    }
  }
}

/** The pause when the last row came `quietMs` ago. */
function pauseAfter(quietMs: number): number {
  if (quietMs < BUSY_FOR_MS) return BUSY_PAUSE_MS;
  return Math.min(IDLE_PAUSE_MS, Math.max(PAUSE_MS, Math.floor(quietMs * PAUSE_SHARE)));
}
