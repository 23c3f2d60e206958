/**
 * JobTerms: everything that a job's decision needs of its node, as one value in which nothing is optional.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { NodeSettings } from "../node_settings.ts";
import type { ReservationTerms } from "../order/reservations.ts";
import type { DeclaredCancelAfter } from "./deadlines/declared_deadline.ts";
import type { RequiredKeyTerms } from "./collect/required_key.ts";
import type { EarlyRetryTerms } from "./commands/early_retry.ts";
import type { EndTerms } from "./ending.ts";
import type { JobEvents } from "./events.ts";
import type { OnFailureTerms } from "./failure/on_failure.ts";
import type { TieBreaker } from "./tie_breaker.ts";
import type { StartMessage } from "./messages.ts";
import type { OverlapTerms } from "./schedule_overlap.ts";
import type { StartTerms } from "./start.ts";
import type { KeyRules } from "./submitting/inherited_keys.ts";
import type { HandledTerms } from "./waits/handled.ts";
import type { PagingTerms } from "./waits/paging.ts";
import type { IsForWorkers } from "./worker_lanes.ts";

export interface JobTerms
  extends
    StartTerms,
    EndTerms,
    RequiredKeyTerms,
    ReservationTerms,
    HandledTerms,
    PagingTerms,
    OnFailureTerms,
    OverlapTerms,
    EarlyRetryTerms {
  readonly settings: NodeSettings;
  /** The message for a job that is being woken, which says who runs it; undefined: this node does. */
  readonly startOf: (id: ActorId) => StartMessage | undefined;
  readonly isForWorkers: IsForWorkers;
  readonly cancelAfterOf: DeclaredCancelAfter;
  readonly keyRules: KeyRules;
  readonly tieBreaker: Pick<TieBreaker, "take">;
  /** Who hears of its changes. */
  readonly events: Pick<JobEvents, "withMessages">;
}
