/**
 * Jobs from SQL in a node: the intake of the store's inbox, if it has one, and the handler of carriers.
 * @module
 */
import type { InlineRun } from "../../handler/inline_runner.ts";
import type { Inbox } from "../../runtime/store/inbox.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Admission, type AdmissionDeps } from "./admission.ts";
import { CARRIER_HANDLER, carrierHandler } from "./carrier.ts";
import { Intake } from "./intake.ts";

export interface SqlJobsOptions extends AdmissionDeps {
  readonly system: NodeSystem;
  readonly clock: Clock;
  /** Undefined: the store has none. */
  readonly inbox: Inbox | undefined;
}

export interface NodeSqlJobs {
  /** Undefined if the store has no inbox. */
  readonly intake: Intake | undefined;
  /** Internal handlers, by name. */
  readonly handlers: ReadonlyMap<string, InlineRun>;
}

export function sqlJobsOf(options: SqlJobsOptions): NodeSqlJobs {
  const { inbox } = options;
  const admission = new Admission(options);
  return {
    intake: inbox && new Intake({ ...options, inbox, admission }),
    handlers: new Map([[CARRIER_HANDLER, carrierHandler(admission, options)]]),
  };
}
