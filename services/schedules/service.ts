/**
 * ScheduleService: what the gateway's routes ask of the node about recurring schedules, in the terms of the API.
 *
 * Not here: HTTP (gateway/schedules), how it is done over the actor system (schedule_service.ts).
 * @module
 */
import type { LedgerEntry } from "../../actors/schedule/ledger.ts";
import type { ScheduleProblem } from "../../actors/schedule/problems.ts";
import type { Occurrence } from "../../actors/schedule/recurrence/occurrence.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { ScheduleState, ScheduleStateName } from "../../actors/schedule/state.ts";
import type { Unanswered } from "../../runtime/actor/unanswered.ts";
import type { Within } from "../jobs/requests.ts";
import type { RunState } from "./last_run.ts";

/** A schedule, as committed. */
export interface ScheduleRecord {
  readonly id: string;
  readonly version: number;
  readonly schedule: ScheduleState;
  /** The nominal time of its next fire, ms; null: none comes, or none while it is paused. */
  readonly nextAtMs: number | null;
  /** Of its latest job or flow; absent: there is none, it is not kept any more, or it was not read. */
  readonly lastState?: RunState;
  /** True: a handler declared it, and no node or connected worker does any more. */
  readonly orphaned?: boolean;
  /** See shown_problems.ts; absent when there are none. */
  readonly problems?: readonly ScheduleProblem[];
  /** See warnings.ts; absent in lists, and when there are none. */
  readonly warnings?: readonly string[];
}

/** What became of a request to one schedule. */
export type ScheduleOutcome =
  | { readonly kind: "done"; readonly record: ScheduleRecord }
  | { readonly kind: "refused"; readonly why: string }
  | Unanswered;

/** What became of a trigger or a backfill. */
export type FiredOutcome =
  | Exclude<ScheduleOutcome, { kind: "done" }>
  /** `nextMs`: from where a backfill that was too long for one request goes on; null: it is done. */
  | { readonly kind: "fired"; readonly jobIds: readonly string[]; readonly nextMs: number | null };

/** A page of a list. */
export interface SchedulePage {
  readonly records: readonly ScheduleRecord[];
  readonly cursor: string | null;
}

/** A line of a ledger; `n` grows by one per line, from 1. */
export interface LedgerLine {
  readonly n: number;
  readonly entry: LedgerEntry;
}

/** What a spec that nobody has stored would do. */
export type Preview =
  | {
    readonly kind: "occurrences";
    readonly occurrences: readonly Occurrence[];
    readonly warnings?: readonly string[];
  }
  /** Its rule or zone is not understood, or a calendar unknown: which field, and why, for people. */
  | { readonly kind: "unreadable"; readonly path: string; readonly message: string };

/** The node's schedules. Methods that reach the store reject with `Fault`. */
export interface ScheduleService {
  /** Creates a schedule; `id` null: under a new id. `taken`: there is one of that id. */
  create(
    spec: ScheduleSpec,
    id: string | null,
  ): Promise<
    | { kind: "created"; record: ScheduleRecord }
    | { kind: "taken"; id: string }
    | Exclude<ScheduleOutcome, { kind: "done" | "missing" }>
  >;
  /** Creates it, or gives it another spec: no fire is lost or repeated by it. */
  replace(
    id: string,
    spec: ScheduleSpec,
  ): Promise<ScheduleOutcome & { readonly created?: boolean }>;
  /** Undefined: there is none, or it was deleted. */
  get(id: string): Promise<ScheduleRecord | undefined>;
  list(
    query: Within & {
      readonly state?: ScheduleStateName;
      readonly name?: string;
      readonly queue?: string;
      /** One that it excludes; pages may then be short. */
      readonly calendar?: string;
      /** True: only those that have problems. */
      readonly problems?: boolean;
      /** Part of its id or of its job's name, in any case; pages may then be short. */
      readonly search?: string;
      readonly limit: number;
      readonly cursor?: string;
    },
  ): Promise<SchedulePage>;
  pause(id: string, note: string | null): Promise<ScheduleOutcome>;
  resume(id: string): Promise<ScheduleOutcome>;
  remove(id: string): Promise<ScheduleOutcome>;
  /** Refused if it has a run of `unlessRunSinceMs` or later, or an open one that the new one must not overlap. */
  trigger(id: string, unlessRunSinceMs?: number): Promise<FiredOutcome>;
  /** `dryRun`: names the jobs, and creates none. */
  backfill(
    id: string,
    range: { readonly fromMs: number; readonly toMs: number; readonly dryRun?: boolean },
  ): Promise<FiredOutcome>;
  /** The next occurrences after `afterMs`, those that don't fire included; at most `limit`, none beyond its `count`. */
  next(
    id: string,
    options: { readonly afterMs: number; readonly limit: number },
  ): Promise<Preview | undefined>;
  /** The same of a spec that nobody has stored, or that would replace the one of `known`: for previews. */
  preview(
    spec: Omit<ScheduleSpec, "job">,
    options: {
      readonly afterMs: number;
      readonly limit: number;
      readonly known?: ScheduleState;
      /** The id that it has or will get, which alert rules may match. */
      readonly id?: string;
    },
  ): Preview;
  /** The ledger after line `after`, oldest first; undefined when there is no such schedule. */
  occurrences(
    id: string,
    query: { readonly after: number; readonly limit: number },
  ): Promise<readonly LedgerLine[] | undefined>;
}
