/**
 * ScheduleService over the actor system.
 *
 * Intuition: as with jobs, changes are questions to the schedule's actor, and reads go to the store,
 * where only committed states are.
 * @module
 */
import type { AlertRule } from "../../actors/alert/rule.ts";
import { label } from "../../actors/job/codec.ts";
import type { QuotaCheck } from "../../actors/job/quota/quota_counter.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import {
  decodeSchedule,
  draftOfSchedule,
  isWithoutQueue,
  jobNameLabel,
  LABEL_KEPT,
  LABEL_PROBLEM,
  SCHEDULE_KIND,
  stateLabel,
} from "../../actors/schedule/codec.ts";
import { isScheduleId, scheduleActorId, scheduleIdOf } from "../../actors/schedule/ids.ts";
import { type Decision, decodeEntry, LEDGER_STREAM } from "../../actors/schedule/ledger.ts";
import type { ScheduleCommand } from "../../actors/schedule/messages.ts";
import { nextFire } from "../../actors/schedule/recurrence/next_fire.ts";
import {
  InvalidRuleError,
  type Occurrence,
  type Recurrence,
} from "../../actors/schedule/recurrence/occurrence.ts";
import type { Recurrences } from "../../actors/schedule/recurrence/recurrences.ts";
import { jobsOf, runId } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import type { AskOutcome } from "../../runtime/actor/behaviour.ts";
import { unanswered } from "../../runtime/actor/unanswered.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX, JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { reserveQuota } from "../jobs/reserve_quota.ts";
import { queuesWithin } from "../jobs/search.ts";
import { FIRES_CHECKED_MAX } from "../limits.ts";
import { withLastStates } from "./last_run.ts";
import { findMissingTimes, type MissingTimesPage } from "./missing_times.ts";
import { askSchedule, type CommandReply } from "./ask_schedule.ts";
import type {
  FiredOutcome,
  Preview,
  ScheduleOutcome,
  ScheduleRecord,
  ScheduleService,
} from "./service.ts";
import { scheduleWarnings, type WarningContext } from "./warnings.ts";

/** Tries to find a free generated id, or to catch a schedule that is swept between insert and read. */
const NAMING_TRIES_MAX = 3;

/** Why another spec is refused that would end its schedule at once. */
const NOTHING_LEFT =
  "the schedule would never fire again: counted from its creation, its rule has no times " +
  "left or has reached count";

/** Why nothing can be said of the times of a rule that another version or other time zones understood. */
const UNREADABLE =
  "the schedule's rule or one of its calendars is missing or can't be read, so its times are " +
  "unknown: the schedule's warnings say which";

/** Decisions with a job. */
const HAD_JOB: readonly Decision[] = ["fired", "backfilled"];

/** What the service needs of the node. */
export interface ScheduleServiceDeps {
  readonly system: Pick<
    ActorSystem,
    "create" | "ref" | "read" | "readAll" | "find" | "tallies" | "journal"
  >;
  readonly clock: Pick<Clock, "wallMs">;
  readonly ids: { next(nowMs: number): ActorId };
  readonly recurrences: Recurrences;
  readonly calendars: { has(name: string): boolean; lastDateOf: WarningContext["lastDateOf"] };
  readonly alertRules: () => readonly AlertRule[];
  readonly quotas: QuotaCheck;
}

/** The node's schedule service. It holds no resources: nothing to close. */
export function createScheduleService(deps: ScheduleServiceDeps): ScheduleService {
  return new Schedules(deps);
}

/** Which occurrences are asked for: after `afterMs`, at most `limit`, of them `left` that fire. */
interface WantedOccurrences {
  readonly anchorMs: number;
  readonly settled?: ScheduleState["settled"];
  readonly afterMs: number;
  readonly limit: number;
  readonly left: number;
}

class Schedules implements ScheduleService {
  constructor(private readonly deps: ScheduleServiceDeps) {}

  async create(spec: ScheduleSpec, id: string | null): ReturnType<ScheduleService["create"]> {
    const { system, clock, ids } = this.deps;
    for (let tries = 0; tries < NAMING_TRIES_MAX; tries++) {
      const nowMs = clock.wallMs();
      const name = id ?? ids.next(nowMs);
      const made = await system.create(draftOfSchedule(spec, { id: name, nowMs }));
      if (made.kind === "created") {
        return { kind: "created", record: this.#withWarnings(this.#recordOf(made.snapshot)) };
      }
      const there = await system.read(scheduleActorId(name));
      if (there === undefined || id === null) continue;
      const { state, spec: { job: earlier } } = decodeSchedule(there);
      // One that was deleted comes back with its record and its open jobs: not to another team.
      const isOwn = covers(spec.job.namespaces ?? null, earlier.queue);
      if (state !== "deleted" || !isOwn) return { kind: "taken", id: name };
      const outcome = await this.#command(name, { kind: "replace", spec });
      if (outcome.kind === "done") return { kind: "created", record: outcome.record };
      if (outcome.kind !== "missing") return outcome;
    }
    return { kind: "busy" };
  }

  async replace(id: string, spec: ScheduleSpec): ReturnType<ScheduleService["replace"]> {
    const before = await this.get(id);
    if (before === undefined) {
      const outcome = await this.create(spec, id);
      if (outcome.kind === "created") {
        return { kind: "done", record: outcome.record, created: true };
      }
      if (outcome.kind !== "taken") return outcome;
    } else if (this.#hasNothingLeft(spec, before.schedule)) {
      return { kind: "refused", why: NOTHING_LEFT };
    }
    return { ...await this.#command(id, { kind: "replace", spec }), created: false };
  }

  async get(id: string): Promise<ScheduleRecord | undefined> {
    const snapshot = await this.#read(id);
    if (snapshot === undefined) return undefined;
    const record = this.#recordOf(snapshot);
    if (record.schedule.state === "deleted") return undefined;
    return (await withLastStates([this.#withWarnings(record)], this.deps.system))[0];
  }

  async list(
    { state, name, queue, calendar, problems, search = "", limit, cursor, ...whose }: Parameters<
      ScheduleService["list"]
    >[0],
  ): ReturnType<ScheduleService["list"]> {
    const labels = [state === undefined ? LABEL_KEPT : stateLabel(state)];
    if (name !== undefined) labels.push(jobNameLabel(name));
    if (queue !== undefined) labels.push(label.queue(queue));
    if (problems) labels.unshift(LABEL_PROBLEM);
    const { system } = this.deps;
    const page = await system.find({
      ...await queuesWithin(system, SCHEDULE_KIND, { ...whose, isOld: isWithoutQueue }),
      kind: SCHEDULE_KIND,
      labels,
      order: "newest",
      limit,
      ...(cursor !== undefined && { cursor }),
    });
    const has = (text: string) => text.toLowerCase().includes(search.toLowerCase());
    const records = page.snapshots.map((one) => this.#recordOf(one))
      .filter(({ id, schedule }) => has(id) || has(schedule.spec.job.name))
      .filter(({ schedule: { spec } }) => !calendar || spec.exclude.calendars.includes(calendar));
    return { records: await withLastStates(records, system), cursor: page.cursor };
  }

  pause(id: string, note: string | null): Promise<ScheduleOutcome> {
    return this.#command(id, { kind: "pause", note });
  }

  resume(id: string): Promise<ScheduleOutcome> {
    return this.#command(id, { kind: "resume" });
  }

  async remove(id: string): Promise<ScheduleOutcome> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return this.#command(id, { kind: "delete" });
  }

  async trigger(id: string, unlessRunSinceMs?: number): Promise<FiredOutcome> {
    const record = await this.get(id);
    if (record !== undefined) await reserveQuota(this.deps.quotas, jobsOf(record.schedule.spec));
    const outcome = await this.#ask(id, {
      kind: "trigger",
      ...(unlessRunSinceMs !== undefined && { unlessRunSinceMs }),
    });
    if (outcome.kind !== "replied") return unanswered(outcome);
    const { reply } = outcome;
    if (reply.kind === "refused") return reply;
    return { kind: "fired", jobIds: reply.kind === "fired" ? reply.jobIds : [], nextMs: null };
  }

  /** As many looks, and steps of the actor, as the range takes; those that it may take are bounded. */
  async backfill(
    id: string,
    { fromMs, toMs, dryRun }: Parameters<ScheduleService["backfill"]>[1],
  ): Promise<FiredOutcome> {
    const { system, clock, recurrences } = this.deps;
    const record = await this.get(id);
    if (record === undefined) return { kind: "missing" };
    const { spec, createdAtMs, settled } = record.schedule;
    const recurrence = recurrences.ifReadable(spec, createdAtMs, settled);
    if (recurrence === null) return { kind: "refused", why: UNREADABLE };
    if (!dryRun) await reserveQuota(this.deps.quotas, jobsOf(record.schedule.spec));
    const madeMs = await this.#madeMs(id);
    const untilMs = Math.min(toMs, clock.wallMs());
    const jobIds: string[] = [];
    let nextMs: number | null = fromMs;
    for (let looks = 0; nextMs !== null && looks < BACKFILL_LOOKS_MAX; looks++) {
      if (jobIds.length >= BACKFILL_MAX) break;
      const look: MissingTimesPage = await findMissingTimes(system, recurrence, {
        id,
        spec,
        fromMs: nextMs,
        toMs: untilMs,
        madeMs,
      });
      nextMs = look.nextMs;
      if (dryRun) {
        const waiting = new Set(record.schedule.waiting.map(({ nominalAtMs }) => nominalAtMs));
        const timesMs = look.missingMs.filter((ms) => !waiting.has(ms));
        jobIds.push(...timesMs.map((ms) => runId(spec, id, ms)));
        continue;
      }
      for (let left = look.missingMs; left.length > 0;) {
        const nominalAtMs = left.slice(0, ATOMIC_INSERTS_MAX);
        const outcome = await this.#ask(id, { kind: "backfill", nominalAtMs }).catch((error) => {
          if (jobIds.length === 0 || !(error instanceof Fault)) throw error;
          return { kind: "busy" } as const;
        });
        const reply = outcome.kind === "replied" ? outcome.reply : unanswered(outcome);
        if (reply.kind !== "fired") {
          // What was made stays made: whoever asks again goes on where this ended.
          if (jobIds.length > 0) return { kind: "fired", jobIds, nextMs: nominalAtMs[0] ?? null };
          return reply.kind === "done" ? { kind: "fired", jobIds, nextMs: null } : reply;
        }
        jobIds.push(...reply.jobIds);
        const made = new Set(reply.jobIds);
        const found = nominalAtMs.filter((ms) => !made.has(runId(spec, id, ms)));
        left = [...reply.full ? found : [], ...left.slice(nominalAtMs.length)];
      }
    }
    return { kind: "fired", jobIds, nextMs };
  }

  /** Nominal times that had a job, as far as the ledger reaches back: the job may have been deleted since. */
  async #madeMs(id: string): Promise<ReadonlySet<number>> {
    const lines = await this.occurrences(id, { after: 0, limit: JOURNAL_LINES_MAX }) ?? [];
    const made = lines.filter(({ entry }) => HAD_JOB.includes(entry.decision));
    return new Set(made.map(({ entry }) => entry.nominalAtMs));
  }

  async next(
    id: string,
    options: Parameters<ScheduleService["next"]>[1],
  ): Promise<Preview | undefined> {
    const record = await this.get(id);
    if (record === undefined) return undefined;
    const { spec, createdAtMs, state, decidedToMs, settled } = record.schedule;
    if (state === "ended") return { kind: "occurrences", occurrences: [] };
    const afterMs = Math.max(options.afterMs, decidedToMs);
    const left = leftOf(spec, record.schedule);
    return this.#preview(spec, { ...options, afterMs, anchorMs: createdAtMs, settled, left });
  }

  preview(
    spec: ScheduleSpec,
    options: Parameters<ScheduleService["preview"]>[1],
  ): ReturnType<ScheduleService["preview"]> {
    const { clock, calendars } = this.deps;
    const unknown = spec.exclude.calendars.find((name) => !calendars.has(name));
    if (unknown !== undefined) {
      const message = `there is no calendar ${unknown}: create it with PUT /calendar/${unknown}`;
      return { kind: "unreadable", path: "exclude.calendars", message };
    }
    const { known, id = "", ...wanted } = options;
    const anchorMs = known?.createdAtMs ?? clock.wallMs();
    const preview = this.#preview(spec, { ...wanted, anchorMs, left: leftOf(spec, known) });
    if (preview.kind !== "occurrences") return preview;
    return { ...preview, ...this.#warnings(spec, id, anchorMs) };
  }

  async occurrences(
    id: string,
    { after, limit }: Parameters<ScheduleService["occurrences"]>[1],
  ): ReturnType<ScheduleService["occurrences"]> {
    if (await this.#read(id) === undefined) return undefined;
    const query = { id: scheduleActorId(id), stream: LEDGER_STREAM, after, limit };
    const lines = await this.deps.system.journal(query);
    return lines.flatMap(({ n, text }) =>
      ifReadable(() => ({ n, entry: decodeEntry(text) })) ?? []
    );
  }

  #preview(spec: ScheduleSpec, wanted: WantedOccurrences): Preview {
    try {
      return { kind: "occurrences", occurrences: this.#occurrences(spec, wanted) };
    } catch (error) {
      if (!(error instanceof InvalidRuleError)) throw error;
      return { kind: "unreadable", path: error.field, message: error.message };
    }
  }

  #occurrences(
    spec: ScheduleSpec,
    { anchorMs, settled, afterMs, limit, left }: WantedOccurrences,
  ): readonly Occurrence[] {
    const recurrence = this.deps.recurrences.of(spec, anchorMs, settled);
    const list: Occurrence[] = [];
    let fires = 0;
    let next = recurrence.after(afterMs);
    for (
      ;
      next !== null && list.length < limit && fires < left;
      next = recurrence.after(next.atMs)
    ) {
      list.push(next);
      if (next.fires) fires++;
    }
    return list;
  }

  /** Tells whether a schedule that began when `known` did, and fired as often, has no fire left under `spec`. */
  #hasNothingLeft(spec: ScheduleSpec, known: ScheduleState): boolean {
    const afterMs = this.deps.clock.wallMs();
    const left = leftOf(spec, known);
    const { createdAtMs: anchorMs, settled } = known;
    const options = { anchorMs, settled, afterMs, limit: FIRES_CHECKED_MAX, left };
    if (this.#occurrences(spec, { ...options, limit: 1 })[0]?.fires) return false;
    const coming = this.#occurrences(spec, options);
    return coming.length < FIRES_CHECKED_MAX && !coming.some(({ fires }) => fires);
  }

  #recordOf(snapshot: Snapshot): ScheduleRecord {
    const { id, version } = snapshot;
    const schedule = decodeSchedule(snapshot);
    return { id: scheduleIdOf(id), version, schedule, nextAtMs: this.#nextAtMs(schedule) };
  }

  #withWarnings(record: ScheduleRecord): ScheduleRecord {
    const { spec, state, createdAtMs } = record.schedule;
    if (state === "ended" || state === "deleted") return record;
    return { ...record, ...this.#warnings(spec, record.id, createdAtMs) };
  }

  #warnings(spec: ScheduleSpec, id: string, anchorMs: number): Pick<ScheduleRecord, "warnings"> {
    const { recurrences, clock, calendars, alertRules } = this.deps;
    let recurrence: Recurrence;
    try {
      recurrence = recurrences.of(spec, anchorMs);
    } catch (error) {
      if (!(error instanceof InvalidRuleError)) throw error;
      return { warnings: [`${error.field}: ${error.message}`] };
    }
    const warnings = scheduleWarnings(spec, {
      id,
      recurrence,
      nowMs: clock.wallMs(),
      lastDateOf: (name) => calendars.lastDateOf(name),
      rules: alertRules(),
    });
    return warnings.length === 0 ? {} : { warnings };
  }

  /** Its next fire, unless it is paused or none is left. */
  #nextAtMs(
    { spec, createdAtMs, state, decidedToMs, fired, waiting, settled }: ScheduleState,
  ): number | null {
    const spent = spec.count !== null && fired + waiting.length >= spec.count;
    if (state !== "active" || spent) return null;
    const recurrence = this.deps.recurrences.ifReadable(spec, createdAtMs, settled);
    if (recurrence === null) return null;
    return nextFire(recurrence, spec, decidedToMs)?.atMs ?? null;
  }

  async #read(id: string): Promise<Snapshot | undefined> {
    return isScheduleId(id) ? await this.deps.system.read(scheduleActorId(id)) : undefined;
  }

  async #command(id: string, message: ScheduleCommand): Promise<ScheduleOutcome> {
    const outcome = await this.#ask(id, message);
    if (outcome.kind !== "replied") return unanswered(outcome);
    const { reply, snapshot } = outcome;
    if (reply.kind === "refused") return reply;
    return { kind: "done", record: this.#withWarnings(this.#recordOf(snapshot)) };
  }

  async #ask(id: string, command: ScheduleCommand): Promise<AskOutcome<CommandReply>> {
    if (!isScheduleId(id)) return { kind: "missing" };
    return await askSchedule(this.deps.system, id, command);
  }
}

/** Jobs that one request to backfill makes, about; whoever wants more goes on where it ended. */
const BACKFILL_MAX = JOURNAL_LINES_MAX;
/** Looks of one such request, each at `LOAD_IDS_MAX` times: most of them may have jobs. */
const BACKFILL_LOOKS_MAX = 20;

/** Fires that `count` still allows to a schedule that fired as often as `known` did. */
function leftOf(
  { count }: Pick<ScheduleSpec, "count">,
  known?: Pick<ScheduleState, "fired" | "waiting">,
): number {
  return (count ?? Infinity) - (known?.fired ?? 0) - (known?.waiting.length ?? 0);
}
