/**
 * Compare: the conditions of a filter for which the store has no index, so that jobs are read and compared.
 * @module
 */
import { decodeJob } from "../../../actors/job/codec.ts";
import { startSinceRetryOf } from "../../../actors/job/first_start.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { payloadOf } from "../../../actors/job/stored/body.ts";
import { keyOfLane, label } from "../../../actors/job/stored/indexing.ts";
import { LABEL_STEP_BACKOFF } from "../../../actors/job/stored/wait_labels.ts";
import { isChildId } from "../../../actors/job/submitting/child_ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { decoded } from "../../../runtime/unreadable.ts";
import type { JobFilter } from "../requests.ts";
import { storedPartOf, textTest } from "./text.ts";
import { waitsFor } from "./waiting_for.ts";
import { meetsAll, storedPartOfValue } from "./where.ts";

/** The start of an id that a library has made, as lists show it. Other ids may be `worker-1` and `worker-12`. */
const SHORT_WORKER_ID = /^[0-9a-f]{8,16}$/;

/** A job that is in a backoff has one of these. */
const BACKOFF_LABELS = [label.state("retrying"), LABEL_STEP_BACKOFF];
const QUEUED_LABELS = (["scheduled", "pending", "retrying"] as const).map(label.state);

/** Each job of `filter` has one of these labels; undefined: it has no such condition. */
export function alternativesOf({ inBackoff, queued }: JobFilter): readonly string[] | undefined {
  return inBackoff ? BACKOFF_LABELS : queued && QUEUED_LABELS;
}

type JobTest = (id: string, job: JobState) => boolean;

/** Tells whether `filter` has such conditions. */
export function needsComparing(filter: JobFilter): boolean {
  return (filter.concurrencyKey ?? filter.where) !== undefined || testsOf(filter).length > 0;
}

/** `FindQuery.text`: the longest text that all jobs of `filter` have as they are stored. */
export function storedPartOfFilter(filter: JobFilter): string | undefined {
  const { search = "", concurrencyKey = "", worker = "", idPrefix = "", where = [] } = filter;
  const texts = [search, concurrencyKey, worker, idPrefix];
  return [...texts.map(storedPartOf), ...where.map(storedPartOfValue)]
    .filter((part) => part !== undefined).sort((one, other) => other.length - one.length)[0];
}

/** A test of whether a stored job meets them, and waits for what `filter` says. `tookAtLeastMs` needs `nowMs`. */
export function comparisonOf(filter: JobFilter, nowMs?: number): (snapshot: Snapshot) => boolean {
  const { concurrencyKey, waitingFor, where } = filter;
  const tests = testsOf(filter, nowMs);
  return (snapshot) => {
    let job: JobState | undefined;
    return (alternativesOf(filter)?.some((one) => snapshot.index.labels.includes(one)) ?? true) &&
      (concurrencyKey === undefined || keyOfLane(snapshot.index.lane) === concurrencyKey) &&
      (waitingFor === undefined || waitsFor(snapshot, waitingFor)) &&
      (where === undefined ||
        decoded(snapshot.id, "a job", () => meetsAll(payloadOf(snapshot.body), where))) &&
      tests.every((test) => test(snapshot.id, job ??= decodeJob(snapshot)));
  };
}

function testsOf(filter: JobFilter, nowMs = -Infinity): JobTest[] {
  const { search, worker, level, finishedFromMs, finishedToMs, idPrefix, tookAtLeastMs } = filter;
  const tests: JobTest[] = [];
  if (idPrefix !== undefined) tests.push((id) => id.startsWith(idPrefix));
  if (tookAtLeastMs !== undefined) {
    tests.push((_, job) => {
      const startMs = startSinceRetryOf(job);
      return startMs !== null && (job.finishedAtMs ?? nowMs) - startMs >= tookAtLeastMs;
    });
  }
  if (level !== undefined) {
    tests.push((id, { spec }) => level === (spec.submittedBy && isChildId(id) ? "child" : "top"));
  }
  if (finishedFromMs !== undefined) {
    tests.push((_, { finishedAtMs }) => finishedAtMs !== null && finishedAtMs >= finishedFromMs);
  }
  if (finishedToMs !== undefined) {
    tests.push((_, { finishedAtMs }) => finishedAtMs !== null && finishedAtMs < finishedToMs);
  }
  if (worker !== undefined) {
    const isShort = SHORT_WORKER_ID.test(worker);
    const isMeant = (id = "") => isShort ? id.startsWith(worker) : id === worker;
    tests.push((_, { running, attempts }) =>
      isMeant(running?.worker?.id) || attempts.some((one) => isMeant(one.worker))
    );
  }
  if (search !== undefined) tests.push(textTest(search));
  return tests;
}
