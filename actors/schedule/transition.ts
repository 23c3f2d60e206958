/**
 * Transition: the effect of one message on a schedule: decisions, their jobs, and the ledger's lines.
 *
 * Intuition: a transition starts from the committed state, is driven by the reducer, and ends in one step that commits
 * everything together. It is created for one message.
 *
 *     due occurrence ── does not fire ──▶ dst-gap, excluded
 *        │ fires ── missed, not made up for ──▶ misfired
 *        ▼
 *     admitted ── an earlier run is not over ──▶ skipped-overlap, or waits, by the policy
 *        ▼
 *     made ── there is no room for its job ──▶ over-quota
 *        ▼
 *     its job is inserted ──▶ fired
 *
 * Invariants:
 *   schedule.H1. Every nominal time is decided once: `decidedToMs` passes it in the commit that holds its decision
 *       (promise.P3). Only those that a wrong clock has passed without a run are decided again (ahead.ts).
 *   schedule.H2. A job's id names schedule and nominal time, so that no time has two jobs, whatever is repeated
 *       (promise.P3).
 *   schedule.H3. With any overlap policy except `allow`, a job is created only when no earlier one is known to be open.
 *       With `skip-unstarted`, a job is open only until it starts, and blocks no trigger.
 *   schedule.H4. A step inserts at most `ATOMIC_INSERTS_MAX` actors; fires beyond that wait for the next.
 *   schedule.H6. No fire that the misfire policy makes up for is skipped for an overlap, nor are those that come
 *       meanwhile. Only with `skip-unstarted` does a run that has yet to start stand for that of `fire-once`.
 *   schedule.H7. Before a fire the ends of earlier runs are known: after too many failures in a row nothing fires.
 * @module
 */
import type { Step } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { ARM_AHEAD_MS, ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import { ScheduleEvents } from "../alert/schedule_alert_events.ts";
import { flowActorId } from "../flow/ids.ts";
import { afterFinding, type AheadFinding } from "./ahead.ts";
import { encodeBody } from "./codec.ts";
import { fireId, scheduleIdOf } from "./ids.ts";
import { Coming } from "./run/coming.ts";
import { Notes } from "./run/notes.ts";
import { isRetryOpen, letsRetriesPass, mayOverlap, retriesToRelease } from "./run/retries.ts";
import { draftsOfRun, jobsOf, runDraftCount, runId } from "./run/run.ts";
import { NO_STREAK, type RunEnds, withEnds, withRun } from "./run/streak.ts";
import type { Decision } from "./ledger.ts";
import type { ScheduleEffect, ScheduleReply } from "./messages.ts";
import { isMissed, madeUpFor } from "./misfire.ts";
import { problemReports } from "./problem_reports.ts";
import { blockageAfter, blockageOf, undeclaredOf } from "./problems.ts";
import type { SkipReason } from "./recurrence/occurrence.ts";
import { withSettled } from "./recurrence/settled_days.ts";
import type { ScheduleContext } from "./context.ts";
import { countsFailures, mayWait, type ScheduleSpec } from "./spec.ts";
import {
  BEHIND_MAX,
  type Blockage,
  CALENDARS_LOOK_EVERY_MS,
  LOOK_EVERY_MS,
  OPEN_MAX,
  READ_AGAIN_MS,
  REPORTS_MAX,
  sameState,
  type ScheduleState,
  UNREADABLE_PROBLEM_MS,
  WAITING_MAX,
  type WaitingFire,
  type WaitingRetry,
} from "./state.ts";
import type { DueRange, TimedOccurrence } from "./timetable.ts";

/** What a reducer of the schedule returns. */
export type ScheduleStep = Step<ScheduleState, ScheduleReply, ScheduleEffect>;

export class ScheduleTransition {
  #state: ScheduleState;
  readonly #id: string;
  readonly #notes: Notes;
  readonly #effects: ScheduleEffect[] = [];

  constructor(private readonly before: ScheduleState, private readonly scene: ScheduleContext) {
    this.#state = before;
    this.#notes = new Notes(scene.context, scene.report);
    this.#id = scheduleIdOf(scene.context.id);
  }

  /** The present state. */
  get state(): ScheduleState {
    return this.#state;
  }

  /** True while its decisions depend on whether its open jobs have ended, or on quotas. */
  get mustCheck(): boolean {
    return this.#mustCheck(this.#armed);
  }

  /** The same before {@link decideAhead}. */
  get mustCheckAhead(): boolean {
    return this.mustCheck || this.#mustCheck({ untilMs: this.scene.context.nowMs, by: "nominal" });
  }

  #mustCheck(range: Omit<DueRange, "fromMs">): boolean {
    const { state, waiting } = this.#state;
    if (state !== "active" || !this.#isBlocked && !this.#isHeld) return false;
    return waiting.length > 0 || this.#coming.fires(range);
  }

  /** True while something is to fire, and the ends of earlier runs are not known (schedule.H7). */
  get mustCount(): boolean {
    const { state, streak = NO_STREAK } = this.#state;
    return state === "active" && streak.running.length > 0 && this.#coming.fires(this.#armed);
  }

  /** The jobs of which it doesn't know whether they have ended, or how. */
  get unsettled(): ScheduleState["open"] {
    const { open, streak = NO_STREAK } = this.#state;
    return [...new Set([...open, ...streak.running])];
  }

  /** Replaces fields of the state. */
  set(patch: Partial<Omit<ScheduleState, "spec">>): void {
    this.#state = { ...this.#state, ...patch };
  }

  /** Sets another spec from now on, which does not apply to earlier occurrences. */
  respecify(spec: ScheduleSpec): void {
    const decidedToMs = Math.max(this.#state.decidedToMs, this.scene.context.nowMs);
    this.#state = { ...this.#state, spec, decidedToMs };
    this.#notes.body = encodeBody(spec);
  }

  /** See ahead.ts. */
  foundAhead(finding: AheadFinding): void {
    const { nowMs } = this.scene.context;
    this.set(afterFinding(this.#state, finding, { timetable: this.#coming.timetable, nowMs }));
  }

  /** These runs are no longer open, unless a job of theirs is being released (schedule.H10). */
  over(runIds: readonly string[]): void {
    const kept = new Set(retriesToRelease(this.#state).map((one) => one.runId));
    const open = this.#state.open.filter((id) => !runIds.includes(id) || kept.has(id));
    if (open.length < this.#state.open.length) this.set({ open });
  }

  /** True while retried jobs are listed. */
  get hasRetries(): boolean {
    return Boolean(this.#state.retries?.length);
  }

  /** Repeats the releases that have not been confirmed. */
  releaseAgain(): void {
    this.#release(retriesToRelease(this.before));
  }

  #release(retries: readonly WaitingRetry[]): void {
    if (retries[0] === undefined) return;
    this.set({ lastRetried: retries[0].runId });
    this.#effects.push({ kind: "release", jobIds: retries.map(({ jobId }) => jobId) });
  }

  /** Opens the run of the oldest retry, if nothing is open (schedule.H10). */
  #openRetry(): void {
    const { retries: [first] = [], open, waiting } = this.#state;
    if (first === undefined || open.length > 0 || letsRetriesPass(this.#state)) return;
    // Waiting fires and retries take turns, so that neither starves.
    const followsFire = this.before.open.length > 0 && !isRetryOpen(this.before);
    if (waiting.length === 0 || followsFire) this.set({ open: [first.runId] });
  }

  /** Requests a check of which jobs have ended, and how, and of quotas. */
  check(): void {
    this.#effects.push({ kind: "look", jobIds: this.unsettled, quotas: this.#isHeld });
  }

  /** Counts runs that ended; after too many failures in a row it raises an alert, or pauses (schedule.H7). */
  count(ends: RunEnds): void {
    const { state, spec, streak: before } = this.#state;
    if (state === "paused" || state === "deleted" || before === undefined) return;
    const { pauseAfterFailures = Infinity, alertAfterFailures = Infinity } = spec;
    const streak = withEnds(before, ends);
    this.set({ streak });
    const { failures } = streak;
    if (failures <= before.failures) return;
    if (failures >= alertAfterFailures) this.#notes.events.push(this.#events.failing(failures));
    if (failures < pauseAfterFailures || state !== "active") return;
    const { nowMs: atMs } = this.scene.context;
    const lastId = before.running.findLast((id) => ends.failed?.includes(id)) ?? null;
    this.#notes.decided({ atMs, dueAtMs: atMs }, "auto-paused", lastId);
    this.passOver();
    this.set({ state: "paused", pauseNote: `paused after ${failures} failures` });
    this.tellPaused("firing");
  }

  /** Reports to alerts that it paused after failures, or that this pause ended. */
  tellPaused(status: "firing" | "resolved"): void {
    const { state, streak: { failures } = NO_STREAK } = this.#state;
    if (state !== "paused" || failures === 0) return;
    const events = this.#events;
    this.#notes.events.push(status === "firing" ? events.paused(failures) : events.unpaused());
  }

  /** Closes the incidents that wait for a successful run. */
  closeIncidents(...reason: Parameters<ScheduleEvents["closed"]>): void {
    this.#notes.events.push(...this.#events.closed(...reason));
  }

  /** Decides everything that is due, and creates the jobs that are possible (schedule.H1). */
  decide(): void {
    if (this.#state.state !== "active") return;
    if (this.#state.waiting.length > 0) this.#openRetry();
    this.#makeWaiting();
    // A run that blocks a fire may end until then.
    const blocked = { untilMs: this.scene.context.nowMs };
    this.#decideAll(this.#coming.due(this.#isBlocked ? blocked : this.#armed));
  }

  /** Decides everything with a past nominal time, even if the jitter delays its job: that then has no delay left. */
  decideAhead(): void {
    if (this.#state.state !== "active") return;
    this.decide();
    this.#decideAll(this.#coming.due({ untilMs: this.scene.context.nowMs, by: "nominal" }));
  }

  #decideAll(due: readonly TimedOccurrence[]): void {
    const { nowMs } = this.scene.context;
    const ranEarly = new Set(this.#state.ranEarlyMs);
    const fires = due.filter(({ fires, atMs }) => fires && !ranEarly.has(atMs));
    const missed = fires.filter((one) => isMissed(one, nowMs));
    const inTime = fires.find((one) => !isMissed(one, nowMs));
    const { misfire } = this.#state.spec;
    const madeUp = new Set(madeUpFor(missed, { policy: misfire, nowMs, inTime }));
    this.#report(missed, missed.filter((one) => madeUp.has(one)).length);
    for (const one of due) {
      if (ranEarly.has(one.atMs)) this.#passEarlyRun(one);
      else if (!one.fires) this.#notes.decided(one, skipReasonOf(one));
      else if (madeUp.has(one)) this.#makeUp(one);
      else if (isMissed(one, nowMs)) this.#notes.decided(one, "misfired");
      else this.#admit(one);
      this.set({ decidedToMs: one.atMs });
      this.#settleDay(one);
    }
  }

  /** (recurrence.SD1) */
  #settleDay(one: TimedOccurrence): void {
    const { spec: { exclude }, settled = [] } = this.#state;
    if (exclude.move !== undefined) this.set({ settled: withSettled(settled, one, exclude) });
  }

  /** Its time has a run and a line in the ledger already (schedule.H8). That run may have waited until now. */
  #passEarlyRun({ atMs }: TimedOccurrence): void {
    const { spec, open, ranEarlyMs = [] } = this.#state;
    this.set({ ranEarlyMs: ranEarlyMs.filter((otherMs) => otherMs > atMs) });
    if (spec.overlap === "allow") return;
    this.set({ open: [...new Set([...open, runId(spec, this.#id, atMs)])].slice(-OPEN_MAX) });
  }

  /** Admits a fire that is made up for: an earlier run may delay it, but not prevent it (schedule.H6). */
  #makeUp(one: TimedOccurrence): void {
    const { spec: { misfire, overlap }, catchUpFromMs } = this.#state;
    const needsOneRun = overlap === "cancel-previous" || overlap === "skip-unstarted";
    if (needsOneRun && misfire.policy === "fire-once") return this.#admit(one);
    if (overlap !== "allow" && misfire.policy === "catch-up") {
      this.set({ catchUpFromMs: catchUpFromMs ?? one.atMs });
    }
    this.#makeOrWait(one);
  }

  #report(missed: readonly TimedOccurrence[], madeUp: number): void {
    const latestMs = missed.at(-1)?.atMs;
    if (latestMs === undefined) return;
    // An outage of the nodes doesn't count as time that it was blocked.
    if (this.#state.blockage?.isProblem === false) this.set({ blockage: null });
    this.#notes.events.push(this.#events.missed(missed.length, madeUp, latestMs));
  }

  /** Records all nominal times up to now, and waiting fires, as paused. */
  passOver(): void {
    this.dropWaiting("paused");
    const due = this.#coming.due({ untilMs: this.scene.context.nowMs, by: "nominal" });
    for (const one of due) {
      this.#notes.decided(one, "paused");
      this.#settleDay(one);
    }
    const last = due.at(-1)?.atMs ?? 0;
    this.set({ decidedToMs: Math.max(this.#state.decidedToMs, last) });
  }

  /** Drops the waiting fires. */
  dropWaiting(decision: "paused" | "skipped-overlap"): void {
    for (const fire of this.#state.waiting) {
      this.#notes.decided({ ...fire, atMs: fire.nominalAtMs }, decision);
    }
    if (this.#state.waiting.length > 0) this.set({ waiting: [] });
  }

  /** Creates the job of a trigger, which is open like any other. `isOnlyOne`: no other has this time. */
  trigger({ isOnlyOne }: { readonly isOnlyOne: boolean }): ActorId {
    const { nowMs, nextVersion } = this.scene.context;
    const name = fireId(this.#id, nowMs, "trigger-") +
      (isOnlyOne ? "" : `-${nextVersion.toString(36)}`);
    const id = this.#state.spec.flow === undefined ? actorId(name) : flowActorId(name);
    this.#make({ nominalAtMs: nowMs, dueAtMs: nowMs }, { decision: "triggered", id });
    return id;
  }

  /**
   * Creates the jobs of these nominal times, if they are decided fires of its timetable (schedule.H2) and do not wait
   * anyway. `full`: there was no room for all.
   */
  backfill(
    nominalAtMs: readonly number[],
  ): { readonly jobIds: readonly ActorId[]; readonly full: boolean } {
    const jobIds: ActorId[] = [];
    const waiting = new Set(this.#state.waiting.map((fire) => fire.nominalAtMs));
    // Occurrences that became due meanwhile have just been decided, which the caller could not know.
    const made = new Set(this.#notes.inserts.map(({ id }) => id));
    for (const atMs of new Set(nominalAtMs)) {
      const one = this.#coming.timetable.after(atMs - 1);
      const isDecidedFire = one?.atMs === atMs && one.fires && atMs <= this.#state.decidedToMs;
      if (!isDecidedFire || waiting.has(atMs)) continue;
      const id = runId(this.#state.spec, this.#id, atMs);
      if (made.has(id)) continue;
      if (!this.#hasRoom) return { jobIds, full: true };
      const fire = { nominalAtMs: atMs, dueAtMs: one.dueAtMs };
      this.#make(fire, { decision: "backfilled", id });
      jobIds.push(id);
    }
    return { jobIds, full: false };
  }

  /** The resulting step; without a commit when nothing changed. */
  step(reply: ScheduleReply = { kind: "done" }): ScheduleStep {
    this.#openRetry();
    const earlier = new Set(retriesToRelease(this.before));
    this.#release(retriesToRelease(this.#state).filter((one) => !earlier.has(one)));
    this.#settle();
    this.#wakeForRetries();
    this.#reportProblems();
    const effects = this.#effects;
    const changed = this.#notes.hasLines || !sameState(this.#state, this.before);
    if (!changed) return { state: this.before, reply, effects };
    return { state: this.#state, reply, effects, carries: this.#notes.carries };
  }

  /** Drops the marks that no longer hold, and reports what has changed. */
  #reportProblems(): void {
    const [before, after] = [this.before, this.#state];
    if (after.blockage) this.set({ blockage: blockageOf(after) });
    if (after.undeclared) this.set({ undeclared: undeclaredOf(after) });
    const { events, effects } = problemReports({ before, after }, this.#events);
    this.#notes.events.push(...events);
    this.#effects.push(...effects);
  }

  #countBlocked(atMs: number, cause: Blockage["cause"]): void {
    this.set({ blockage: blockageAfter(this.#state, { atMs, cause }) });
  }

  /** Sets its next wake-up, and whether it has ended. */
  #settle(): void {
    const { state, waiting } = this.#state;
    const readable = state !== "active" || this.#coming.timetable.readable;
    if (readable && this.#state.unreadable) this.set({ unreadable: null });
    if (state !== "active") return this.set({ wakeAtMs: null });
    const { nowMs } = this.scene.context;
    const next = this.#coming.next();
    if (next === null && waiting.length === 0 && readable) {
      return this.set({ state: "ended", wakeAtMs: null });
    }
    const blocked = this.#isBlocked;
    const againMs = waiting.length === 0 ? Infinity : blocked ? nowMs + LOOK_EVERY_MS : nowMs;
    const decideAtMs = readable ? this.#wakeFor(next) : this.#markUnreadable();
    this.set({ wakeAtMs: Math.min(decideAtMs, againMs, this.#calendarsLookMs) });
  }

  /** Retries go on while it is paused or has ended. */
  #wakeForRetries(): void {
    if (!this.hasRetries) return;
    const lookAtMs = this.scene.context.nowMs + LOOK_EVERY_MS;
    this.set({ wakeAtMs: Math.min(this.#state.wakeAtMs ?? Infinity, lookAtMs) });
  }

  /** Counted from its creation, so that schedules don't all wake at once, and other messages change nothing. */
  get #calendarsLookMs(): number {
    const { spec: { exclude }, createdAtMs } = this.#state;
    if (exclude.move === undefined || exclude.calendars.length === 0) return Infinity;
    const looks = Math.floor((this.#armed.untilMs - createdAtMs) / CALENDARS_LOOK_EVERY_MS);
    return createdAtMs + (looks + 1) * CALENDARS_LOOK_EVERY_MS;
  }

  /** Returns when to try again: the delays double. */
  #markUnreadable(): number {
    const [{ unreadable }, { nowMs }] = [this.#state, this.scene.context];
    const sinceMs = unreadable?.sinceMs ?? nowMs;
    const isProblem = nowMs - sinceMs >= UNREADABLE_PROBLEM_MS;
    if (isProblem !== unreadable?.isProblem) this.set({ unreadable: { sinceMs, isProblem } });
    return nowMs + Math.min(Math.max(nowMs - sinceMs, READ_AGAIN_MS.min), READ_AGAIN_MS.max);
  }

  /** When to wake up for `next`: slightly early, unless that is now and an earlier run blocks it (schedule.H3). */
  #wakeFor(next: TimedOccurrence | null): number {
    if (next === null) return Infinity;
    const { decideAtMs } = next;
    const isNear = decideAtMs <= this.scene.context.nowMs + ARM_AHEAD_MS;
    return isNear && this.#isBlocked ? decideAtMs + ARM_AHEAD_MS + 1 : decideAtMs;
  }

  get #events(): ScheduleEvents {
    const { job } = this.#state.spec;
    return new ScheduleEvents({ scheduleId: this.#id, job }, this.scene.context);
  }

  get #coming(): Coming {
    return new Coming(this.#id, this.#state, this.scene);
  }

  /** A wake-up may be slightly early. */
  get #armed(): Omit<DueRange, "fromMs"> {
    return { untilMs: this.scene.context.nowMs + ARM_AHEAD_MS };
  }

  /** Room for one more job, besides an alert outbox entry. */
  get #hasRoom(): boolean {
    const drafts = runDraftCount(this.#state.spec);
    return this.#notes.inserts.length + drafts + REPORTS_MAX <= ATOMIC_INSERTS_MAX;
  }

  /** True while a known earlier run blocks the next one (schedule.H3). */
  get #isBlocked(): boolean {
    return this.#state.spec.overlap !== "allow" && this.#state.open.length > 0;
  }

  /** True when there is a quota for its jobs. */
  get #isHeld(): boolean {
    const { quotas } = this.scene;
    return jobsOf(this.#state.spec).some((job) => quotas.holds(job));
  }

  /** True when no run of this schedule is known to be open or to wait. */
  get #isIdle(): boolean {
    return this.#state.open.length === 0 && this.#state.waiting.length === 0;
  }

  /** The open run belongs to a catch-up, whose runs are not cancelled for one another (schedule.H6). */
  get #catchesUp(): boolean {
    const { catchUpFromMs = null, last } = this.#state;
    return catchUpFromMs !== null && last !== null && last.nominalAtMs >= catchUpFromMs;
  }

  /** Admits a due fire, or not, by the overlap policy (schedule.H3). */
  #admit(one: TimedOccurrence): void {
    if (this.#coming.spent) return;
    const { spec, open, waiting } = this.#state;
    const makesRoom = spec.overlap === "cancel-previous" && waiting.length === 0;
    if (this.#isBlocked && !makesRoom) this.#countBlocked(one.atMs, "overlap");
    if (this.#waitsBehind()) return this.#wait(one);
    if (spec.overlap === "allow" || this.#isIdle) return this.#makeOrWait(one);
    // A row of retries must not take the place of all regular runs.
    const isBehindRetries = this.hasRetries && isRetryOpen(this.#state) && !mayOverlap(this.#state);
    const skips = spec.overlap === "skip" || spec.overlap === "skip-unstarted";
    switch (skips && isBehindRetries ? "queue-one" : spec.overlap) {
      case "skip":
      case "skip-unstarted":
        return this.#notes.decided(one, "skipped-overlap");
      case "queue-one":
        return waiting.length === 0 ? this.#wait(one) : this.#notes.decided(one, "skipped-overlap");
      case "queue-all":
        return this.#wait(one);
      case "cancel-previous":
        this.dropWaiting("skipped-overlap");
        this.#wait(one);
        this.#effects.push({ kind: "cancel", jobIds: open });
    }
  }

  /** True while a catch-up blocks a fire. One that falls further and further behind ends here (schedule.H6). */
  #waitsBehind(): boolean {
    const { catchUpFromMs = null, spec: { misfire }, waiting } = this.#state;
    if (catchUpFromMs === null) return false;
    if (!this.#isIdle && waiting.length < misfire.max + BEHIND_MAX) return true;
    this.set({ catchUpFromMs: null });
    return false;
  }

  #makeOrWait(one: TimedOccurrence): void {
    if (this.#coming.spent) return;
    const { spec, waiting } = this.#state;
    const free = spec.overlap === "allow" ? waiting.length === 0 : this.#isIdle;
    if (!free || !this.#hasRoom) return this.#wait(one);
    this.#fire({ nominalAtMs: one.atMs, dueAtMs: one.dueAtMs });
  }

  #wait(one: TimedOccurrence): void {
    const { waiting } = this.#state;
    if (waiting.length >= WAITING_MAX) return this.#notes.decided(one, "skipped-overlap");
    this.set({ waiting: [...waiting, { nominalAtMs: one.atMs, dueAtMs: one.dueAtMs }] });
  }

  /** Creates the jobs of waiting fires that are not blocked (schedule.H3, schedule.H4). */
  #makeWaiting(): void {
    for (let [first, ...rest] = this.#state.waiting; first; [first, ...rest] = rest) {
      const blocked = this.#isBlocked;
      if (blocked && this.#state.spec.overlap === "cancel-previous" && !this.#catchesUp) {
        this.#effects.push({ kind: "cancel", jobIds: this.#state.open });
      }
      if (blocked || !this.#hasRoom) return;
      this.set({ waiting: rest });
      this.#fire(first);
    }
  }

  #fire(fire: WaitingFire): void {
    if (this.scene.quotas.take(jobsOf(this.#state.spec))) {
      this.#countBlocked(fire.nominalAtMs, "quota");
      return this.#notes.decided({ ...fire, atMs: fire.nominalAtMs }, "over-quota");
    }
    this.#make(fire, {
      decision: "fired",
      id: runId(this.#state.spec, this.#id, fire.nominalAtMs),
    });
    this.set({ fired: this.#state.fired + 1 });
  }

  #make(
    fire: WaitingFire,
    { decision, id }: { readonly decision: Decision; readonly id: ActorId },
  ): void {
    const { spec, open } = this.#state;
    const tracked = spec.overlap !== "allow" && decision !== "backfilled";
    const counts = countsFailures(spec) && decision !== "backfilled";
    const observed = counts || tracked && (mayWait(spec) || this.hasRetries);
    const isCaughtUp = spec.misfire.policy === "catch-up" &&
      isMissed(fire, this.scene.context.nowMs);
    const belated = decision === "backfilled" || isCaughtUp;
    this.#notes.inserts.push(
      ...draftsOfRun(fire, { id, scheduleId: this.#id, spec, observed, belated, ...this.scene }),
    );
    this.#notes.decided({ ...fire, atMs: fire.nominalAtMs }, decision, id);
    if (counts) this.set({ streak: withRun(this.#state.streak ?? NO_STREAK, id) });
    const known = this.#state.last;
    const isOld = decision === "backfilled" && known !== null &&
      known.nominalAtMs >= fire.nominalAtMs;
    const last = isOld ? known : { nominalAtMs: fire.nominalAtMs, jobId: id };
    this.set({ last, ...(tracked && { open: [...open, id].slice(-OPEN_MAX) }) });
  }
}

function skipReasonOf({ note }: TimedOccurrence): SkipReason {
  return note === null || note === "moved" ? "excluded" : note;
}
