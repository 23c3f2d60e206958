/**
 * BesideRelays: the order of what one attempt submits for an ordered key, if some of it goes through relays: items, and
 * jobs with an id or a unique key.
 *
 * Intuition: a plain job joins its key at once, and a relay a moment later. Nothing waits for a relay, because what the
 * next job submits would then get ahead of it.
 *
 * Invariants: order.BI1. The jobs and items that an attempt submits for one ordered key take their places in the order of
 * the calls, or its job's log says that they may not. Nothing compares the rounds of a job that continues as new.
 * order.BI2. Relays delay no plain job, and only those of items wait for each other.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob, draftOfState, JOB_KIND, queueOfLane } from "../job/codec.ts";
import { isItem } from "../job/collect/list.ts";
import type { JobState } from "../job/state.ts";
import { type JobChange, type JobStep, withLogLine, withState } from "../job/step.ts";
import { isChildId } from "../job/submitting/child_ids.ts";
import { besideJobs, RELAY_QUEUE, relayTaskOf } from "../job/submitting/relay.ts";
import type { Place } from "./page.ts";
import { type IsOrdered, keyIdOf, takesPlace, takesPlaceAtOnce } from "./turns.ts";

const NAMED_WARNING =
  "this job submits jobs with an id or unique for an ordered key. Each of those takes its place " +
  "by itself, a moment after plain jobs, so the key's jobs may not run in the order of the calls. " +
  "For strict order, leave out id and unique, or submit the jobs with a client inside a step";
const ITEMS_WARNING =
  "this job submits both items and plain jobs for an ordered key. Items take their places " +
  "a moment after plain jobs, so the key's jobs may not run in the order of the calls. " +
  "For strict order, submit only one of the two kinds, or submit them with a client inside a step";

/** A job, or a relay with something, that is to take a place in `key`. `at` is its index among the commit's inserts. */
interface Call {
  readonly at: number;
  readonly id: ActorId;
  readonly job: JobState;
  readonly key: ActorId;
  readonly kind: "job" | "item" | "named";
  /** False for an item whose list takes its place when it is due. It may still join a list that has one. */
  readonly isAtOnce: boolean;
}

/** (order.BI1) The new jobs must have their tickets. */
export function orderBesideRelays(
  step: JobStep,
  { before, context: { nowMs } }: JobChange,
  { isOrdered }: { readonly isOrdered: IsOrdered },
): JobStep {
  const drafts = step.carries?.inserts;
  if (!drafts?.some(({ index }) => queueOfLane(index.lane) === RELAY_QUEUE)) return step;
  const calls = drafts.flatMap((draft, at) => callOf(draft, { at, nowMs, isOrdered }) ?? []);
  const continues = step.state.finishedAtMs === null;
  const inserts = [...drafts];
  let warning: string | undefined;
  for (const ofKey of Map.groupBy(calls, ({ key }) => key).values()) {
    warning ??= warningOf(ofKey.filter(({ isAtOnce }) => isAtOnce), { continues });
    const places = ofKey.flatMap(({ kind, id, job: { turn } }): Place[] =>
      kind === "job" && turn ? [[id, turn.ticket]] : []
    );
    if (places.length === 0) continue;
    const firstJob = ofKey.find(({ kind }) => kind === "job")!;
    for (const { at, id, job } of ofKey.filter(({ kind }) => kind === "item")) {
      // The news of those places may be slower than the relay (collect.C4).
      const spec = besideJobs(job.spec, at < firstJob.at ? { isAhead: true } : { behind: places });
      inserts[at] = draftOfState({ ...job, spec }, id);
      if (at > firstJob.at) break;
    }
  }
  const next = { ...step, carries: { ...step.carries, inserts } };
  if (warning === undefined) return next;
  const line = `${new Date(nowMs).toISOString()} ${warning}`;
  if (!continues) return withLogLine(next, line);
  // It is kept, so that not every round repeats it.
  if (before.keyWarning !== undefined) return next;
  const other = step.state.keyWarning;
  return withState(next, {
    ...step.state,
    keyWarning: other ? `${other}. Also, ${warning}` : line,
  });
}

/** For the calls of one key. If the job `continues` as new, the calls of its next round follow these. */
function warningOf(
  calls: readonly Call[],
  { continues }: { readonly continues: boolean },
): string | undefined {
  const kinds = calls.map(({ kind }) => kind);
  if (kinds.includes("named") && (continues || kinds.length > 1)) return NAMED_WARNING;
  if (!kinds.includes("item")) return undefined;
  return kinds.includes("job", continues ? 0 : kinds.indexOf("item")) ? ITEMS_WARNING : undefined;
}

function callOf(
  draft: Omit<Draft, "shard">,
  { at, nowMs, isOrdered }: {
    readonly at: number;
    readonly nowMs: number;
    readonly isOrdered: IsOrdered;
  },
): Call | undefined {
  if (draft.kind !== JOB_KIND || isChildId(draft.id)) return undefined;
  const job = decodeJob(draft as Snapshot);
  const spec = relayTaskOf(job.spec)?.spec ?? job.spec;
  if (!takesPlace(spec) || !isOrdered(spec.queue)) return undefined;
  const isAtOnce = takesPlaceAtOnce(spec, nowMs);
  if (!isAtOnce && !isItem(spec)) return undefined;
  const kind = spec === job.spec ? "job" : isItem(spec) ? "item" : "named";
  return { at, id: draft.id, job, key: keyIdOf(spec), kind, isAtOnce };
}
