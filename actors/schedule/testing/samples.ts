/**
 * Samples: schedules for tests: a plain spec, a recurrence that fires every minute, and a schedule with a simple host.
 * @module
 */
import type { Step } from "../../../runtime/actor/behaviour.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { actorId, type ShardId } from "../../../runtime/ids.ts";
import type { QuotaCheck } from "../../job/quota/quota_counter.ts";
import { contextOf, NOW_MS, specOf as jobSpecOf } from "../../job/testing/samples.ts";
import { scheduleBehaviour } from "../behaviour.ts";
import { draftOfSchedule } from "../codec.ts";
import { decodeEntry, type LedgerEntry } from "../ledger.ts";
import type { ScheduleEffect, ScheduleMessage, ScheduleReply } from "../messages.ts";
import type { Occurrence, Recurrence } from "../recurrence/occurrence.ts";
import { SCHEDULE_DEFAULTS, type ScheduleSpec } from "../spec.ts";
import type { ScheduleState } from "../state.ts";
import { Timetable } from "../timetable.ts";
import { NO_QUOTAS } from "../../job/testing/wiring.ts";

/** The interval of the samples' rule, ms. */
export const MINUTE_MS = 60_000;
export const ID = "nightly";

/** A schedule with only its job and `every` minute. */
export function specOf(overrides: Partial<ScheduleSpec> = {}): ScheduleSpec {
  const { runAtMs: _, traceId: __, fingerprint: ___, ...job } = jobSpecOf();
  return { ...SCHEDULE_DEFAULTS, rule: { kind: "every", everyMs: MINUTE_MS }, job, ...overrides };
}

/** Every `everyMs` from `anchorMs` on; `odd` adds remarks to some occurrences. */
export function everyMinute(
  anchorMs: number,
  { everyMs = MINUTE_MS, odd = () => ({}) }: {
    readonly everyMs?: number;
    readonly odd?: (atMs: number) => Partial<Occurrence>;
  } = {},
): Recurrence {
  return {
    after: (afterMs) => {
      const atMs = anchorMs +
        (Math.max(0, Math.floor((afterMs - anchorMs) / everyMs)) + 1) * everyMs;
      return { atMs, localMs: atMs, note: null, fires: true, ...odd(atMs) };
    },
  };
}

/** One schedule with a simple host: the result of a message is committed at once. */
export class HostedSchedule {
  state: ScheduleState;
  nowMs = NOW_MS;
  /** Every job that it created, in order. */
  readonly jobs: string[] = [];
  readonly ledger: LedgerEntry[] = [];
  /** The alert events of its pauses. */
  readonly pauses: string[] = [];
  effects: readonly ScheduleEffect[] = [];
  commits = 0;
  /** False: the node can't read its rule. */
  readable = true;
  readonly #behaviour;
  #snapshot: Snapshot;

  constructor(
    spec: ScheduleSpec = specOf(),
    odd?: (atMs: number) => Partial<Occurrence>,
    quotas: QuotaCheck = NO_QUOTAS,
  ) {
    this.#behaviour = scheduleBehaviour(({ jitterMs, rule }, { id, anchorMs }) => {
      const everyMs = rule.kind === "every" ? rule.everyMs : MINUTE_MS;
      const recurrence = everyMinute(anchorMs, { everyMs, ...(odd !== undefined && { odd }) });
      return new Timetable(this.readable ? recurrence : null, { id, jitterMs });
    }, {
      quotas,
      report: (events) => {
        const { failures } = this.state.streak ?? {};
        for (const { kind, status, message } of events) {
          if (kind !== "schedule.paused") continue;
          this.pauses.push(`${status} ${/\d+/.exec(message)?.[0] ?? failures}`);
        }
        return [];
      },
    });
    const draft = draftOfSchedule(spec, { id: ID, nowMs: NOW_MS });
    this.#snapshot = { ...draft, shard: 0 as ShardId, version: 1 };
    this.state = this.#behaviour.decode(this.#snapshot);
    this.tell({ kind: "wake" });
  }

  /** Sends it `message`; returns its reply. */
  tell(message: ScheduleMessage): ScheduleReply | undefined {
    const { version } = this.#snapshot;
    const context = {
      ...contextOf({ nowMs: this.nowMs }),
      id: actorId(`${ID}@schedule`),
      nextVersion: version + 1,
    };
    const step = this.#behaviour.receive(this.state, message, context);
    this.effects = step.effects;
    if (step.state !== this.state) this.#commit(step);
    return step.reply;
  }

  /** Wakes it at the time that it requested, or at `atMs`. */
  wake(atMs: number | null = this.state.wakeAtMs): void {
    this.nowMs = atMs ?? this.nowMs;
    this.tell({ kind: "wake" });
  }

  /** The jobs that it checks, if it does. */
  get asks(): readonly string[] {
    return this.effects.flatMap((effect) => effect.kind === "look" ? effect.jobIds : []);
  }

  /** The jobs it cancels. */
  get cancels(): readonly string[] {
    return this.effects.flatMap((effect) => effect.kind === "cancel" ? effect.jobIds : []);
  }

  /** `minute decision`, for every line of the ledger. */
  get decisions(): readonly string[] {
    return this.ledger.map(({ nominalAtMs, decision }) =>
      `${(nominalAtMs - NOW_MS) / MINUTE_MS} ${decision}`
    );
  }

  #commit({ state, carries }: Step<ScheduleState, ScheduleReply, ScheduleEffect>): void {
    const body = carries?.body ?? this.#snapshot.body;
    const version = this.#snapshot.version + 1;
    this.#snapshot = { ...this.#snapshot, ...this.#behaviour.encode(state), body, version };
    this.state = this.#behaviour.decode(this.#snapshot);
    this.jobs.push(...(carries?.inserts ?? []).map(({ id }) => id));
    this.ledger.push(...(carries?.lines?.texts ?? []).map(decodeEntry));
    this.commits++;
  }
}
