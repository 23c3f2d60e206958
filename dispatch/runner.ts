/**
 * Runner: the interface of everything that runs jobs: this node, the other nodes, and remote workers.
 *
 * A runner with free slots asks the matcher for due jobs of its pools, and reserves room for them. Each is then woken with the reservation's message, and either
 * its start is committed and it runs, or the room is given back. Reports go through {@link Attempts} on the node that
 * supervises the attempt.
 * @module
 */
import type { DueEntry } from "../runtime/snapshot.ts";
import type {
  Demand,
  DueActors,
  NoRoom,
  Run,
  WakeDecision,
} from "../runtime/wakeups/wake_admission.ts";
import type { AttemptOrder } from "../actors/job/attempt/attempt.ts";
import type { JobEffect, RunEffect, StartMessage } from "../actors/job/messages.ts";

export type AbortEffect = Extract<JobEffect, { kind: "abort" }>;
export type ConfirmEffect = Extract<JobEffect, { kind: "confirm" }>;

/** An attempt whose start is committed. */
export interface AttemptDispatch {
  readonly order: AttemptOrder;
  readonly lane: string;
  /** Earlier attempts may have left steps behind. */
  readonly repeated: boolean;
}

/** Room for the first jobs of a run. For each of them, `run` or `release` is called once. */
export interface Reservation {
  readonly count: number;
  readonly start: StartMessage;
  /** As in `WakeAdmission`. */
  beforeWake?(entry: DueEntry): Promise<WakeDecision> | undefined;
  afterWake?(entry: DueEntry): Promise<WakeDecision> | undefined;
  run(effect: Pick<RunEffect, "order" | "repeated" | "trialMs">): void;
  release(entry: DueEntry): void;
}

/** The matcher, as runners use it. */
export interface Matching extends Omit<DueActors, "match"> {
  /** Makes a demand whose reservations the dispatcher knows of. */
  demand(
    wanted: Pick<Demand, "pools" | "count">,
    reserve: (run: Run, pool: string) => Reservation | NoRoom | "expected",
  ): Demand;
}

export interface Runner {
  /** The pool of a lane; undefined: its jobs are not for this runner. `handler`: that of the lane, if it has one. */
  poolOf(lane: string, handler: string | undefined): string | undefined;
  /** Stops an attempt. */
  abort(effect: AbortEffect): void;
  /** Ends an attempt that should be running and is not (dispatch.X4). */
  confirm(effect: ConfirmEffect): void;
}
