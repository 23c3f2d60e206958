/**
 * What happens in a run beside submissions.
 * @module
 */
import type { PlannedFlowCommand } from "./flows.ts";
import type { PlannedTeamCommand } from "./owners.ts";
import type { PlannedChange } from "./planned_job.ts";
import type { PlannedScheduleCommand } from "./schedules.ts";
import type { PlannedSignals } from "./workflows.ts";

/** An action or a fault at `atMs`. */
export type PlannedAction =
  | PlannedChange
  | PlannedSignals
  /** Another node cancels it by its version; see concurrent_writer.ts. */
  | {
    readonly kind: "interfere";
    readonly atMs: number;
    readonly id: string;
    readonly thinkMs: number;
  }
  | {
    readonly kind: "limit";
    readonly atMs: number;
    readonly queue: string;
    readonly paused: boolean;
    readonly concurrency: number | null;
  }
  | { readonly kind: "crash"; readonly atMs: number; readonly downMs: number }
  | { readonly kind: "leave"; readonly atMs: number; readonly downMs: number }
  | { readonly kind: "pause"; readonly atMs: number; readonly forMs: number }
  | {
    readonly kind: "jump";
    readonly atMs: number;
    readonly clock: "node" | "store";
    readonly byMs: number;
  }
  /** Its messages to and from other nodes are lost for a while. */
  | { readonly kind: "cut"; readonly atMs: number; readonly forMs: number }
  | { readonly kind: "newcomer"; readonly atMs: number }
  | PlannedScheduleCommand
  | PlannedFlowCommand
  | PlannedTeamCommand
  | {
    readonly kind: "weather";
    readonly atMs: number;
    readonly forMs: number;
    readonly profile: FaultProfile;
  };

/** The faults of store calls. */
export type FaultProfile = "fair" | "slow" | "flaky" | "outage" | "full";
