/**
 * Events: the input, the effects and the bounds of a host's scheduler.
 * @module
 */
import type {
  HostCommand,
  HostEvent,
  SandboxCommand,
  SandboxEvent,
  WireOrder,
} from "../pool/protocol.ts";
import type { SandboxGroupSize } from "./sandbox_group.ts";
import type { SandboxRecord } from "./sandbox_record.ts";

/** Input of the scheduler. */
export type SchedulerEvent =
  | Exclude<HostCommand, { kind: "describe" | "ping" | "exit" | "run" }>
  /** Orders that came one after another; `wallMs` is the time on the clock of their `beginByMs`. */
  | { readonly kind: "run"; readonly orders: readonly WireOrder[]; readonly wallMs: number }
  | { readonly kind: "seat-up"; readonly sandbox: number }
  /** An `onStart` doesn't end, and only a new sandbox can call it again. */
  | { readonly kind: "hook-hung"; readonly sandbox: number }
  | { readonly kind: "seat-down"; readonly sandbox: number; readonly problem: string }
  | {
    readonly kind: "sandbox-said";
    readonly sandbox: number;
    readonly events: readonly SandboxEvent[];
  }
  /** Time passes; `rssMiB` is the memory of the whole process. */
  | { readonly kind: "tick"; readonly rssMiB: number };

/** Effects, in order. */
export type SchedulerEffect =
  | { readonly kind: "spawn"; readonly sandbox: SandboxRecord }
  /** `idle`: it runs no attempt's code, so there is time for its `onStop`. */
  | { readonly kind: "terminate"; readonly sandbox: number; readonly idle: boolean }
  | { readonly kind: "post"; readonly sandbox: number; readonly command: SandboxCommand }
  | { readonly kind: "tell"; readonly event: HostEvent }
  /** Memory outside of V8's bound runs out: notify the node, then end the process. */
  | { readonly kind: "die" };

/** Bounds of one host. */
export interface HostLimits {
  readonly size: SandboxGroupSize;
  /** Sandboxes that take attempts; more start only for attempts that would have none (executor.G3). */
  readonly sandboxesMax: number;
  /** Sandboxes beyond them that only wait for their last attempts to end. */
  readonly retiringMax: number;
  /** Profiles that have sandboxes without demand. */
  readonly warmProfilesMax: number;
  /** Attempts after which a sandbox is replaced, to get rid of what handlers left behind. */
  readonly recycleAfter: number;
  /** V8's bound per sandbox. */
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
