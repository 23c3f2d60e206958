/**
 * Failed calls: which of its failed children a job's retry runs again, because the handler has not dealt with their errors.
 * @module
 */
import { hasStopped } from "../failure/hold.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { AttemptOutcome } from "../attempt/attempt.ts";
import type { ErrorReport } from "../attempt/error.ts";
import { keyOf } from "../attempt/keys.ts";
import { waitId } from "../attempt/waits.ts";
import type { JobState } from "../state.ts";
import type { JobWaits, OpenWait } from "./state.ts";

/** The job has gone on to the waits `added`. */
export function afterNewWaits(waits: JobWaits, added: readonly OpenWait[]): Partial<JobWaits> {
  const { failedCalls: earlier = waits.earlierFailedCalls } = waits;
  const earlierFailedCalls = added.some(({ child }) => child) ? undefined : earlier;
  const sleeps = added.filter(({ kind, name }) => kind === "sleep" && name === "sleep").map(waitId);
  return {
    ...(waits.givenCalls && added.some(({ failure }) => !failure) && { givenCalls: undefined }),
    failedCalls: undefined,
    earlierFailedCalls,
    laterSleeps: earlierFailedCalls &&
      [...waits.failedCalls ? [] : waits.laterSleeps ?? [], ...sleeps],
    keyedFailedCalls: withOtherKeys(waits, added),
  };
}

/**
 * A step right after a call's error may have replaced that child's work. So such a call has not failed alongside the one
 * whose error has ended the attempt, and runs again only if the handler throws its own error.
 */
export function withoutReplacedCalls(
  job: JobState,
  { outcome, reactedTo }: {
    readonly outcome: AttemptOutcome;
    readonly reactedTo?: readonly string[];
  },
): JobState {
  const { waits } = job;
  if (reactedTo === undefined || waits === undefined || outcome.kind !== "error") return job;
  const { list, failedCalls } = findCauses(waits, outcome.error);
  const [childId, ids] = [childIdIn(outcome.error), new Set(reactedTo)];
  const isReplaced = (call: OpenWait) => call.child !== childId && ids.has(waitId(call));
  if (list === undefined || !failedCalls.some(isReplaced)) return job;
  const apart = [...waits.keyedFailedCalls ?? [], ...failedCalls.filter(isReplaced)];
  const keyedFailedCalls = [...new Map(apart.map((call) => [call.child, call])).values()];
  const left = failedCalls.filter((call) => !isReplaced(call));
  return { ...job, waits: { ...waits, [list]: left, keyedFailedCalls } };
}

/** The calls for which the job has failed, or is held instead: the one whose error it has, and those that failed alongside. Its retry runs them again. */
export function causesOf(job: JobState): readonly OpenWait[] {
  const { waits, error } = job;
  return waits !== undefined && hasStopped(job) ? findCauses(waits, error).failedCalls : [];
}

function findCauses(waits: JobWaits, error: ErrorReport | null) {
  const childId = childIdIn(error);
  const isCause = ({ child }: OpenWait) => child === childId;
  const list = (["failedCalls", "earlierFailedCalls"] as const)
    .find((name) => waits[name]?.some(isCause));
  const { keyedFailedCalls: keyed = [] } = waits;
  return { list, failedCalls: list === undefined ? keyed.filter(isCause) : waits[list]! };
}

/** Opens the failed calls again if one of them has failed the job. Their first outcomes stay, so they count once more. */
export function withFailedCalls(
  waits: JobWaits,
  error: ErrorReport | null,
  nowMs: number,
): JobWaits {
  const { open, keyedFailedCalls: keyed = [] } = waits;
  const { list, failedCalls } = findCauses(waits, error);
  if (failedCalls.length === 0) return waits;
  const begun = waits.begun + failedCalls.length;
  if (begun > JOURNAL_LINES_MAX) return waits;
  const left = keyed.filter(({ child }) => !failedCalls.some((one) => one.child === child));
  const sleeps = list === "earlierFailedCalls" ? waits.laterSleeps ?? [] : [];
  const ended = sleeps.filter((id) => !open.some((wait) => waitId(wait) === id));
  return {
    ...waits,
    ...(ended.length > 0 && { dropped: [...new Set([...waits.dropped ?? [], ...ended])] }),
    open: [...open, ...failedCalls.map((call) => ({ ...call, againMs: nowMs }))],
    begun,
    keyedFailedCalls: left.length === 0 ? undefined : left,
    ...(list && { [list]: undefined }),
  };
}

/** The child whose error this is, or has caused it. */
export function childIdIn(
  error: ErrorReport | null | undefined,
): string | number | boolean | undefined {
  return error ? error.details?.childId ?? childIdIn(error.cause) : undefined;
}

function withOtherKeys(
  { failedCalls = [], keyedFailedCalls = [] }: JobWaits,
  added: readonly OpenWait[],
): OpenWait[] | undefined {
  const keys = added.filter(({ child }) => child).map(({ name }) => keyOf(name));
  const kept = [...keyedFailedCalls, ...failedCalls].filter(({ name }) => {
    const own = keyOf(name);
    return own !== undefined && keys.every((key) => key !== undefined && key !== own);
  });
  return kept.length === 0 ? undefined : kept;
}
