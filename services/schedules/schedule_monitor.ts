/**
 * ScheduleMonitor: tells schedules what they can't see between their times: whether any code still declares them,
 * that the run which blocked them has ended, and that a wrong clock has pushed them ahead.
 *
 * Intuition: one node does this for all. It must itself have missed a declaration for a while, so a restart, a change
 * of that node or an outage of the store begins the wait again. The schedule stores the finding, and reports it once.
 * @module
 */
import { isRunOver, type ReadAll } from "../../actors/schedule/run/ends_driver.ts";
import {
  decodeSchedule,
  LABEL_MONITORED,
  SCHEDULE_KIND,
  scheduleAsMaker,
  stateLabel,
} from "../../actors/schedule/codec.ts";
import { scheduleIdOf } from "../../actors/schedule/ids.ts";
import type { ScheduleMessage } from "../../actors/schedule/messages.ts";
import { isReported, PROBLEM_AFTER_MS, undeclaredOf } from "../../actors/schedule/problems.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import {
  type ScheduleState,
  type Undeclared,
  UNDECLARED_PAUSE_NOTE,
} from "../../actors/schedule/state.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Timer } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { AheadSearch, type AheadSearchDeps } from "./ahead_search.ts";

const CHECK_EVERY_MS = 15_000;
const PAGE_SIZE = 100;
/** How long a declaration must be missing, ms. A handler that runs without it is not merely restarting. */
const MISSING_MS = { "removed": 60_000, "handler-gone": PROBLEM_AFTER_MS };

export interface ScheduleMonitorDeps extends AheadSearchDeps {
  /** Null: it is declared. */
  readonly whyUndeclared: (id: string, spec: ScheduleSpec) => Undeclared["cause"] | null;
  /** Tells whether a schedule that was reported with this cause is to be paused. */
  readonly pauses: (cause: Undeclared["cause"]) => boolean;
  /** True while this node is the one that monitors, and knows the handlers of all others. */
  readonly isOurs: () => boolean;
}

interface Found {
  readonly snapshot: Snapshot;
  readonly schedule: ScheduleState;
}

/** One per node. */
export class ScheduleMonitor {
  /** Since when a declaration has been missing (monotonic, ms), in the last check and in this one. */
  #missingBefore = new Map<string, number>();
  #missing = new Map<string, number>();
  #hasLabelled = false;
  #timer: Timer | undefined;
  readonly #ahead: AheadSearch;

  constructor(private readonly deps: ScheduleMonitorDeps) {
    this.#ahead = new AheadSearch(deps);
  }

  start(): void {
    this.#timer = this.deps.clock.after(CHECK_EVERY_MS, async () => {
      // The store logs its own outages, and the next check tries again.
      await this.#check().catch(reportIfBug);
      if (this.#timer !== undefined) this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  async #check(): Promise<void> {
    [this.#missingBefore, this.#missing] = [this.#missing, new Map()];
    if (!this.deps.isOurs()) return;
    this.#hasLabelled ||= await this.#labelOld();
    for await (const page of this.#pages({ labels: [LABEL_MONITORED] })) {
      if (!this.deps.isOurs()) return;
      await Promise.all([this.#checkRuns(page), ...page.map((one) => this.#checkDeclaration(one))]);
    }
    await this.#ahead.step();
  }

  /** Earlier versions stored declared schedules without the label. True: all have it now. */
  async #labelOld(): Promise<boolean> {
    let isDone = true;
    for await (const page of this.#pages({ labels: [stateLabel("active")], text: "declared" })) {
      for (const { snapshot, schedule } of page) {
        if (!schedule.spec.declared || snapshot.index.labels.includes(LABEL_MONITORED)) continue;
        if ((await this.#tell(snapshot, { kind: "reindex" })).kind !== "replied") isDone = false;
      }
    }
    return isDone;
  }

  async #checkRuns(page: readonly Found[]): Promise<void> {
    const blocked = page.flatMap(({ snapshot, schedule }) => {
      const [jobId] = schedule.open;
      return jobId !== undefined && isReported(schedule, "blocked") ? { snapshot, jobId } : [];
    });
    if (blocked.length === 0) return;
    const readAll: ReadAll = (ids) => this.deps.system.readAll(ids);
    const runs = await readAll(blocked.map(({ jobId }) => actorId(jobId)));
    const look = { readAll, nowMs: this.deps.clock.wallMs() };
    await Promise.all(blocked.map(async ({ snapshot, jobId }, at) => {
      if (!await isRunOver(runs[at], scheduleAsMaker(snapshot), look)) return;
      await this.#tell(snapshot, { kind: "job-over", jobId });
    }));
  }

  async #checkDeclaration({ snapshot, schedule }: Found): Promise<void> {
    const { clock, whyUndeclared, pauses } = this.deps;
    const revision = schedule.spec.declared?.revision;
    if (revision === undefined) return;
    const known = undeclaredOf(schedule);
    const cause = whyUndeclared(scheduleIdOf(snapshot.id), schedule.spec);
    if (schedule.pauseNote === UNDECLARED_PAUSE_NOTE) {
      if (cause === null) await this.#tell(snapshot, { kind: "undeclared", mark: null });
      return;
    }
    if (cause === known?.cause && pauses(cause)) {
      return void await this.#tell(snapshot, { kind: "pause-undeclared" });
    }
    if (cause === (known?.cause ?? null)) return;
    if (cause === null) return void await this.#tell(snapshot, { kind: "undeclared", mark: null });
    const forMs = this.#missingForMs(`${snapshot.id} ${revision} ${cause}`);
    if (known === null && forMs < MISSING_MS[cause]) return;
    const sinceMs = known?.sinceMs ?? Math.round(clock.wallMs() - forMs);
    await this.#tell(snapshot, { kind: "undeclared", mark: { cause, revision, sinceMs } });
  }

  #missingForMs(key: string): number {
    const nowMs = this.deps.clock.monotonicMs();
    const sinceMs = this.#missingBefore.get(key) ?? nowMs;
    this.#missing.set(key, sinceMs);
    return nowMs - sinceMs;
  }

  #tell({ id }: Snapshot, message: ScheduleMessage) {
    return this.deps.system.ref(SCHEDULE_KIND, id).ask(message);
  }

  async *#pages(filter: { labels: string[]; text?: string }): AsyncGenerator<readonly Found[]> {
    const query = { ...filter, kind: SCHEDULE_KIND, order: "oldest", limit: PAGE_SIZE } as const;
    let page = await this.deps.system.find(query);
    while (true) {
      yield page.snapshots.map((snapshot) => ({ snapshot, schedule: decodeSchedule(snapshot) }));
      if (page.cursor === null) return;
      page = await this.deps.system.find({ ...query, cursor: page.cursor });
    }
  }
}
