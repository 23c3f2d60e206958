/**
 * AheadSearch: finds the schedules that a wrong clock has pushed ahead (actors/schedule/ahead.ts), and tells them.
 *
 * Nothing wakes such a schedule, and the node that wrote it saw nothing wrong. So all are read, a page at a time.
 * @module
 */
import { comingInLedger, isAhead } from "../../actors/schedule/ahead.ts";
import { decodeSchedule, LABEL_KEPT, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import { decodeEntry, LEDGER_STREAM } from "../../actors/schedule/ledger.ts";
import type { ScheduleMessage } from "../../actors/schedule/messages.ts";
import type { Clock } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import { FIND_LIMIT_MAX, JOURNAL_LINES_MAX, STORED_AHEAD_MS_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";

/** The pause after all schedules were read, ms. */
const PAUSE_MS = 60_000;
const ALL = {
  kind: SCHEDULE_KIND,
  labels: [LABEL_KEPT],
  order: "oldest",
  limit: FIND_LIMIT_MAX,
} as const;

export interface AheadSearchDeps {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "find" | "journal" | "readAll" | "ref">;
}

export class AheadSearch {
  #cursor: string | null = null;
  #pausedUntilMs = -Infinity;

  constructor(private readonly deps: AheadSearchDeps) {}

  /** Checks the next page, unless it pauses. Rejects with a `Fault`. */
  async step(): Promise<void> {
    const { clock, system } = this.deps;
    const [beganMs, cursor] = [clock.monotonicMs(), this.#cursor];
    if (beganMs < this.#pausedUntilMs) return;
    const page = await system.find({ ...ALL, ...cursor !== null && { cursor } });
    this.#cursor = page.cursor;
    if (page.cursor === null) this.#pausedUntilMs = beganMs + PAUSE_MS;
    for (const snapshot of page.snapshots) await this.#check(snapshot);
  }

  async #check(snapshot: Snapshot): Promise<void> {
    const { clock, system } = this.deps;
    const [{ id }, schedule, nowMs] = [snapshot, decodeSchedule(snapshot), clock.wallMs()];
    if (!isAhead(schedule, nowMs) && schedule.blockage?.cause !== "clock") return;
    const [lines, runs] = await Promise.all([
      system.journal({ id, stream: LEDGER_STREAM, after: 0, limit: JOURNAL_LINES_MAX }),
      system.readAll(schedule.open.map(actorId)),
    ]);
    const ledger = lines.flatMap(({ text }) => ifReadable(() => decodeEntry(text)) ?? []);
    const message: ScheduleMessage = {
      kind: "ahead",
      decidedToMs: schedule.decidedToMs,
      ...comingInLedger(ledger, nowMs),
      sleeping: schedule.open.filter((runId, at) =>
        ledger.some(({ jobId, nominalAtMs }) => jobId === runId && nominalAtMs > nowMs) &&
        (runs[at]?.index.wakeAtMs ?? 0) > nowMs + STORED_AHEAD_MS_MAX
      ),
    };
    await system.ref(SCHEDULE_KIND, id).ask(message);
  }
}
