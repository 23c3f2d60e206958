/**
 * Provisional starts: which attempts may run before their start is committed.
 *
 * Intuition: if the node dies, an at-least-once job runs again, whether the store has seen its start or not. So the
 * attempt begins at once, and one that ends soon is committed once, from `pending` to its end. That is right only where
 * nobody relies on having seen the start.
 *
 * Invariants: job.J21. Only the first attempt of a job is ever provisional, here, and one at most: the next one is
 * counted, whatever became of it. job.J22. What must not begin twice starts durably, and so does whatever others watch
 * or count: delivery at most once, keys, limits, service levels, expiry, schedules, flows, observers, and listeners for
 * `running`.
 * job.J23. Every attempt has a higher fence than all before it: a provisional one has that of the version that it began
 * from, which no commit of a start ever gives.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { hasSla } from "./deadlines/sla.ts";
import type { JobMessage } from "./messages.ts";
import type { JobState } from "./state.ts";

/** Tells whether nobody can tell a repetition of the job's first attempt from its first (job.J22). */
export function mayStartProvisionally({ spec, attempts, run }: JobState): boolean {
  return spec.delivery === "at-least-once" && attempts.length === 0 && run === undefined &&
    spec.concurrencyKey === null && !hasSla(spec) && spec.expiry === undefined &&
    spec.observer === undefined && spec.flowId === undefined && spec.scheduleId === undefined;
}

/** The fence of an attempt that starts now (job.J23). */
export function fenceOf({ nextVersion }: ReducerContext, isProvisional: boolean): number {
  return isProvisional ? nextVersion - 1 : nextVersion;
}

/** Tells whether a message concludes an attempt: it and its start are then one change (actor.B4). */
export function concludes({ kind }: JobMessage): boolean {
  return kind === "ended" || kind === "ended-submitting";
}
