/**
 * Events: the input, the effects and the bounds of a host's scheduler.
 * @module
 */
import type {
  HostCommand,
  HostEvent,
  WireOrder,
  WorkerCommand,
  WorkerEvent,
} from "../pool/protocol.ts";
import type { WorkerGroupSize } from "./worker_group.ts";
import type { WorkerRecord } from "./worker_record.ts";

/** Input of the scheduler. */
export type SchedulerEvent =
  | Exclude<HostCommand, { kind: "describe" | "ping" | "exit" | "run" }>
  /** Orders that came one after another; `wallMs` is the time on the clock of their `beginByMs`. */
  | { readonly kind: "run"; readonly orders: readonly WireOrder[]; readonly wallMs: number }
  | { readonly kind: "seat-up"; readonly worker: number }
  | { readonly kind: "seat-down"; readonly worker: number; readonly problem: string }
  | {
    readonly kind: "worker-said";
    readonly worker: number;
    readonly events: readonly WorkerEvent[];
  }
  /** Time passes; `rssMiB` is the memory of the whole process. */
  | { readonly kind: "tick"; readonly rssMiB: number };

/** Effects, in order. */
export type SchedulerEffect =
  | { readonly kind: "spawn"; readonly worker: WorkerRecord }
  /** `idle`: it runs no attempt's code, so there is time for its `onStop`. */
  | { readonly kind: "terminate"; readonly worker: number; readonly idle: boolean }
  | { readonly kind: "post"; readonly worker: number; readonly command: WorkerCommand }
  | { readonly kind: "tell"; readonly event: HostEvent }
  /** Memory outside of V8's bound runs out: notify the node, then end the process. */
  | { readonly kind: "die" };

/** Bounds of one host. */
export interface HostLimits {
  readonly size: WorkerGroupSize;
  /** Workers that take attempts; more start only for attempts that would have none (executor.G3). */
  readonly workersMax: number;
  /** Workers beyond them that only wait for their last attempts to end. */
  readonly retiringMax: number;
  /** Profiles that have workers without demand. */
  readonly warmProfilesMax: number;
  /** Attempts after which a worker is replaced, to get rid of what handlers left behind. */
  readonly recycleAfter: number;
  /** V8's bound per worker. */
  readonly heapMiB: number;
  /** The host is for one handler or one group of jobs: an attempt that is alone in it can affect no other. */
  readonly solo: boolean;
  /** It gets only processor time that others don't need; absent: no. */
  readonly lowPriority?: boolean;
}

/** The start parameters of a host. */
export interface HostSettings {
  readonly socketPath: string;
  readonly limits: HostLimits;
  /** The base of relative paths in handlers. */
  readonly workingDir: string;
}
