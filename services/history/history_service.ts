/**
 * HistoryService: what happened to jobs in the last hour, day or week, on all nodes together.
 *
 * Intuition: counts move from a node's memory to a delta and from there into records. They are read in the same order,
 * so none slips through, and one that is met twice is known by its number (history.H2).
 * @module
 */
import {
  decodeDelta,
  decodeRecord,
  type Delta,
  deltaId,
  DELTAS,
  lacks,
  recordId,
} from "../../actors/history/behaviour.ts";
import { Histogram } from "../../actors/history/histogram.ts";
import { JobStats } from "../../actors/history/job_stats.ts";
import { type RangeName, RANGES, stepStartMs } from "../../actors/history/ranges.ts";
import { OTHER, readSeries, type Series } from "../../actors/history/series_table.ts";
import type { Clock } from "../../runtime/clock.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { assertQueueAccess, covers } from "../access/permissions.ts";

/** Groups of one answer, those with the latest work; the others are one more. */
export const GROUPS_MAX = 500;
/** Records that are read at once: jobs wait a few ms for the largest. */
const RECORDS_PER_READ = 2;

/** Which jobs, and for how long. */
export interface HistoryQuery {
  readonly range: RangeName;
  readonly queue?: string | undefined;
  readonly name?: string | undefined;
  /** Absent: no groups. */
  readonly by?: "name" | "queue" | undefined;
  /** Those of the caller; null: the whole cluster. */
  readonly namespaces: readonly string[] | null;
}

/** The jobs of one handler or queue, and how many of them ended in each step. */
export interface HistoryGroup {
  readonly total: JobStats;
  readonly completed: number[];
  readonly failed: number[];
  readonly runTimes: (Histogram | undefined)[];
}

/** The answer. The last of the steps is under way. */
export interface History {
  readonly fromMs: number;
  readonly toMs: number;
  readonly stepMs: number;
  readonly total: JobStats;
  readonly steps: readonly JobStats[];
  /** By name; `OTHER`: those for whose names there was no room. */
  readonly groups: Map<string, HistoryGroup>;
}

/** Reads the history. */
export class HistoryService {
  constructor(
    private readonly deps: {
      readonly clock: Pick<Clock, "wallMs">;
      readonly system: Pick<ActorSystem, "find" | "readAll">;
      /** What this node has counted and not yet stored. */
      readonly unstored: () => readonly Delta[];
    },
  ) {}

  /** Rejects with `Refused` for a queue of others, and with the faults of the store. */
  async read(query: HistoryQuery): Promise<History> {
    assertQueueAccess(query, query.queue);
    const history = emptyHistory(query.range, this.deps.clock.wallMs());
    await this.visit(query.range, history, (step) => counterOf(history, { query, step }));
    for (const step of history.steps) history.total.add(step);
    return history;
  }

  /** Shows the series of all namespaces to the visitor of their step, the latest step first. Step 0 begins at `fromMs`. */
  async visit(
    range: RangeName,
    { fromMs, toMs }: Pick<History, "fromMs" | "toMs">,
    visitorOf: (step: number) => (series: Series) => void,
  ): Promise<void> {
    const { stepMs } = RANGES[range];
    const deltas = Map.groupBy(await this.#deltas(), ({ minuteMs }) => recordId(range, minuteMs));
    const last = Math.floor((toMs - fromMs) / stepMs);
    const unread = Array.from({ length: last + 1 }, (_, at) => last - at);
    while (unread.length > 0) {
      const steps = unread.splice(0, RECORDS_PER_READ);
      const ids = steps.map((step) => recordId(range, fromMs + step * stepMs));
      for (const [at, snapshot] of (await this.deps.system.readAll(ids)).entries()) {
        const record = snapshot && ifReadable(() => decodeRecord(snapshot));
        const more = deltas.get(ids[at]!)?.filter((delta) => lacks(record, delta)) ?? [];
        const visitor = visitorOf(steps[at]!);
        for (const { table } of record ? [record, ...more] : more) readSeries(table, visitor);
      }
    }
  }

  async #deltas(): Promise<Iterable<Delta>> {
    const deltas = new Map(this.deps.unstored().map((delta) => [deltaId(delta), delta]));
    for (let query = DELTAS;;) {
      const { snapshots, cursor } = await this.deps.system.find(query);
      for (const snapshot of snapshots) deltas.set(snapshot.id, decodeDelta(snapshot));
      if (cursor === null) return deltas.values();
      query = { ...DELTAS, cursor };
    }
  }
}

function emptyHistory(range: RangeName, toMs: number): History {
  const { stepMs, steps } = RANGES[range];
  return {
    fromMs: stepStartMs(range, toMs) - steps * stepMs,
    toMs,
    stepMs,
    total: new JobStats(),
    steps: Array.from({ length: steps + 1 }, () => new JobStats()),
    groups: new Map(),
  };
}

/** Adds the series that `query` asks for to one step of `history`. */
function counterOf(
  history: History,
  { query, step }: { readonly query: HistoryQuery; readonly step: number },
): (series: Series) => void {
  return (series) => {
    const { queue, name, stats } = series;
    const isAsked = (query.queue ?? queue) === queue && (query.name ?? name) === name;
    if (!isAsked || !covers(query.namespaces, queue)) return;
    history.steps[step]!.add(stats);
    if (query.by === undefined || stats.events === 0) return;
    const group = groupOf(history, series[query.by]);
    group.total.add(stats);
    group.completed[step]! += stats.completed;
    group.failed[step]! += stats.failed;
    (group.runTimes[step] ??= new Histogram()).add(stats.runTime);
  };
}

function groupOf({ groups, steps }: History, name: string): HistoryGroup {
  const key = groups.size < GROUPS_MAX || groups.has(name) ? name : OTHER;
  let group = groups.get(key);
  if (group === undefined) {
    const zeros = () => steps.map(() => 0);
    group = { total: new JobStats(), completed: zeros(), failed: zeros(), runTimes: [] };
    groups.set(key, group);
  }
  return group;
}
