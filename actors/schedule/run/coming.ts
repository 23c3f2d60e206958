/**
 * Coming: the undecided occurrences of a schedule.
 * @module
 */
import type { ScheduleContext } from "../context.ts";
import type { ScheduleState } from "../state.ts";
import type { DueRange, TimedOccurrence, Timetable } from "../timetable.ts";

export class Coming {
  constructor(
    private readonly id: string,
    private readonly state: ScheduleState,
    private readonly scene: Pick<ScheduleContext, "timetableOf">,
  ) {}

  /** True when all allowed fires are made or wait. */
  get spent(): boolean {
    const { spec, fired, waiting } = this.state;
    return spec.count !== null && fired + waiting.length >= spec.count;
  }

  /** All its times, decided ones too. */
  get timetable(): Timetable {
    const { spec, createdAtMs, settled } = this.state;
    return this.scene.timetableOf(spec, { id: this.id, anchorMs: createdAtMs, settled });
  }

  /** The next occurrence; null: there is none, or no fire is left. */
  next(): TimedOccurrence | null {
    return this.spent ? null : this.timetable.after(this.state.decidedToMs);
  }

  /** The due ones. */
  due(range: Omit<DueRange, "fromMs">): readonly TimedOccurrence[] {
    if (this.spent) return [];
    return this.timetable.due({ fromMs: this.state.decidedToMs, ...range });
  }

  /** Tells whether any of them is to fire. */
  fires(range: Omit<DueRange, "fromMs">): boolean {
    return this.due(range).some(({ fires }) => fires);
  }
}
