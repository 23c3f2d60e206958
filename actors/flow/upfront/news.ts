/**
 * News: what a job tells its upfront flows. It may be deleted at its end, so they can't read it as other flows do.
 *
 * Invariant: upfront.N1. Every end, retry and purge of a job, every change of when it is deleted, and every new wait for a
 * flow, reaches each of its flows at least once, in any order.
 * @module
 */
import { countsAsFailed } from "../../job/deadlines/cancel_time.ts";
import { priorityPassedBy } from "../../job/passed_priority.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import type { JobEvent, JobMessages } from "../../job/events.ts";
import type { FlowMembership, JobState } from "../../job/state.ts";
import { BY_PURGE } from "../../job/upfront.ts";
import { largeChars } from "../../job/value_limit.ts";
import { CHILD_NEWS_MARK } from "../../job/waits/outbox.ts";
import { draftOfEntry, type Outbox, type OutboxItem } from "../../outbox/outbox.ts";
import { AT_ONCE } from "../../outbox/timing.ts";
import { flowActorId } from "../ids.ts";
import type { JobReport, NodeReport } from "../messages.ts";
import { NODE, PURGED_MS } from "./nodes.ts";

export interface FlowNews {
  readonly report: JobReport;
  readonly to: readonly FlowMembership[];
}

export const FLOW_OUTBOX: Outbox = {
  kind: "flow-news",
  title: "a message from a job to its flows",
  timing: AT_ONCE,
  check: (news) =>
    void withFields(withFields(news as FlowNews, { to: "array" }).report, { jobId: "string" }),
  isLarge: (news) => largeChars((news as FlowNews).report.end?.detail ?? "") > 0,
};

/** What goes into the outbox with a job's change (upfront.N1). */
export function newsForFlows(
  { id, version, atMs, before, after }: JobEvent,
): JobMessages | undefined {
  const { upfront } = after.purged ? before : after;
  if (upfront === undefined) return undefined;
  const earlier = reportOf(before, { id, version });
  // A purge repeats the end, whose own news may come later.
  const report = after.purged ? asDeleted(earlier) : reportOf(after, { id, version });
  const keptToMs = earlier.end?.keptToMs;
  const isKnown = after.purged
    ? keptToMs !== undefined && keptToMs <= atMs // It only gives up its id (upfront.F2).
    : before.finishedAtMs === after.finishedAtMs && keptToMs === report.end?.keptToMs;
  if (isKnown && !waitsAgain(before, after)) return undefined;
  return { entries: [draftOfFlowNews({ report, to: upfront.flows }, atMs)] };
}

function waitsAgain(before: JobState, after: JobState): boolean {
  const [old, flows] = [before.upfront?.flows ?? [], after.upfront?.flows ?? []];
  return old !== flows &&
    old.some(({ id, waits }, at) => !waits && flows[at]?.id === id && flows[at].waits);
}

export function draftOfFlowNews(content: FlowNews, nowMs: number): Omit<Draft, "shard"> {
  const { jobId, version } = content.report;
  const id = actorId(`${jobId}${CHILD_NEWS_MARK}${nowMs.toString(36)}-${version.toString(36)}-f`);
  return draftOfEntry(FLOW_OUTBOX, { id, content, nowMs });
}

export function itemsOfNews({ report, to }: FlowNews): OutboxItem<NodeReport>[] {
  return to.map(({ id, node, waits }) => ({
    to: flowActorId(id),
    item: { ...report, node, waits },
  }));
}

export function reportOf(
  job: JobState,
  { id: jobId, version }: { readonly id: ActorId; readonly version: number },
): JobReport {
  const { state, finishedAtMs, result, error, place, spec: { retention } } = job;
  if (finishedAtMs === null) return { jobId, version };
  const status = state === "completed"
    ? NODE.completed
    : countsAsFailed(job)
    ? NODE.failed
    : NODE.cancelled;
  const keptMs = status === NODE.completed ? retention.completedMs : retention.failedMs;
  const detail = status === NODE.completed
    ? result
    : JSON.stringify(error && { name: error.name, message: error.message });
  const keptToMs = keptMs === 0 ? PURGED_MS : finishedAtMs + keptMs;
  return {
    jobId,
    version,
    end: { status, detail, keptToMs },
    ...(state === "cancelled" && job.cancelledBy === BY_PURGE && { isOrphan: true }),
    ...(place && { placeMs: place.atMs, priority: priorityPassedBy(job) }),
  };
}

/** A job that is deleted before its end counts as cancelled. */
export function asDeleted(report: JobReport): JobReport {
  return {
    ...report,
    end: { status: NODE.cancelled, detail: "null", ...report.end, keptToMs: PURGED_MS },
  };
}
