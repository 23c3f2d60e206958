/**
 * RemoteExecutors: the dispatcher's way to attempts that run on other nodes.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import type { AttemptKey, AttemptOrder } from "../executor/port.ts";
import type { AbortReason, ExecutorPlace } from "../job/messages.ts";

/** An attempt on its way to where it runs. */
export interface AttemptDispatch {
  readonly order: Omit<AttemptOrder, "steps">;
  readonly lane: string;
  /** Earlier attempts may have left steps behind. */
  readonly repeated: boolean;
}

/** An attempt that is to stop. Version 0.2.0 sends no reason, and reads every one as `cancelled`. */
export interface AttemptAbort extends AttemptKey {
  readonly reason?: AbortReason;
}

/** The way to attempts that run in other process starts. What is lost on the way is said again. */
export interface RemoteExecutors {
  /** This process start: what runs here. */
  readonly boot: InstanceId;
  /** Another node that seems to have a free slot; undefined when none does. */
  pick(): ExecutorPlace | undefined;
  /** Has an attempt run there; `refused` is called if it certainly will not. */
  run(boot: InstanceId, shipment: AttemptDispatch, refused: () => void): void;
  abort(boot: InstanceId, attempt: AttemptAbort): void;
  confirm(boot: InstanceId, key: AttemptKey): void;
}
