/**
 * Compensations: finds the work that a job has begun after an error which its retry would take back by running the
 * failed step or child again. That work may have undone earlier steps, which the retry passes over.
 *
 * Intuition: a history doesn't tell a refund from a notice, so a person decides, with a rerun: of only what has failed
 * if that work undid nothing, and otherwise from the step that it undid. Both keep the key of what has failed.
 * Not here: which jobs a retry runs (planner.ts).
 * @module
 */
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import { isMarker, waitId } from "../../../actors/job/attempt/waits.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import { type ItemError, Items, type ItemUse } from "../../../handler/steps/items.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { Unmet } from "../requests.ts";
import { entriesOf, type Entry, follows, idOfLine } from "../rerun/entries.ts";
import { failuresOf, isFallback } from "../rerun/failures.ts";
import { Journal } from "../rerun/journal.ts";
import { Obstacle } from "../rerun/obstacle.ts";
import { hasFailed, type Subject } from "./fan_out.ts";

/** The job has begun `later` after it got the error of `failed`. */
export interface Compensation extends Subject {
  readonly failed: Entry;
  readonly later: Entry;
  /** The last step that may have replaced `failed`. A rerun can begin there, and keeps that error. */
  readonly fallback: Entry | undefined;
}

/** The job's own, and the first of them. Rejects with `Fault`. */
export async function readCompensation(
  system: Pick<ActorSystem, "journal">,
  subject: Subject,
): Promise<Compensation | undefined> {
  const { job } = subject;
  if (!hasFailed(job) && job.state !== "cancelled") return undefined;
  if (causesOf(job).length === 0 && !job.waits?.rerun?.length) return undefined;
  const lines = await new Journal(system, subject).outlines().catch((error) => {
    // A history that can't be read is for the job's next attempt to report.
    if (error instanceof Obstacle) return [];
    throw error;
  });
  const failed = failuresOf(job, lines);
  if (failed.size === 0) return undefined;
  // The error of an earlier try was followed by its retry.
  const present = lines.filter((line) => (failed.get(idOfLine(line)) ?? line) === line);
  const entries = entriesOf(job, present).filter(({ isInner, name }) =>
    !isInner && !isMarker(name)
  );
  const undone = new Set(
    job.waits?.undos?.filter(({ state, superseded }) => state === "completed" && !superseded)
      .map((undo) => waitId({ ...undo, kind: undo.outcome === undefined ? "step" : "call" })),
  );
  const found = firstReaction(entries, {
    hasFailed: ({ id }) => failed.has(id),
    mayUndo: ({ id, kind }) => kind !== "sleep" && kind !== "signal" && !undone.has(id),
  });
  if (found === undefined) return undefined;
  const hasUndone = job.waits?.undos?.some(({ state }) => state !== "ready");
  const last = entries.reduce((one, other) =>
    other.called.before < one.called.before ? one : other
  );
  const mayGoOn = !hasUndone && last.key === undefined && isFallback(last, found.failed, present);
  return { ...subject, ...found, fallback: mayGoOn ? last : undefined };
}

/** Goes through the history as the handler did, so that the other items of a loop are told by the libraries' rule. */
function firstReaction(
  entries: readonly Entry[],
  { hasFailed, mayUndo }: Record<"hasFailed" | "mayUndo", (entry: Entry) => boolean>,
): Pick<Compensation, "failed" | "later"> | undefined {
  const events = entries.flatMap((entry) => {
    const call = { entry, at: entry.called.before, isEnd: false };
    const { delivered } = entry;
    return delivered ? [call, { entry, at: delivered.at + 0.5, isEnd: true }] : [call];
  }).sort((one, other) => one.at - other.at);
  const items = new Items();
  const uses = new Map<Entry, ItemUse | undefined>();
  const errors = new Map<Entry, ItemError | undefined>();
  for (const { entry, isEnd } of events) {
    const use = uses.getOrInsertComputed(entry, () => items.begin(entry, { interest: "awaited" }));
    if (isEnd) {
      items.end(use);
      if (hasFailed(entry)) errors.set(entry, use && items.errorOf(use));
    } else if (mayUndo(entry)) {
      for (const [failed, error] of errors) {
        const isOtherItem = error && use && items.otherness(error, use);
        if (!isOtherItem && follows(entry, failed)) return { failed, later: entry };
      }
    }
  }
}

/** For a retry of `subject`, which would run the job of that compensation. */
export function refusalOfCompensation(
  subject: Subject,
  { id, job, failed, later, fallback }: Compensation,
): Unmet {
  const [cause, work] = [failed, later].map(({ name }) => JSON.stringify(withoutKey(name)));
  const doubt = fallback || later.delivered && later.last?.error === undefined
    ? ""
    : `. ${work} has not completed: if it stands in for ${cause}, first make sure that it had no effect`;
  const last = JSON.stringify(fallback?.name);
  const choice = (whom: string) =>
    fallback === undefined
      ? `If ${work} undid nothing`
      : `If ${last} stands in for ${cause}, or doesn't need it, retry ${whom} with --from-step ` +
        `${last}, which keeps the error of ${cause}. If nothing since that error has had an effect`;
  const text = (who: string, whom: string) =>
    `${who} got the error of ${cause} and then began ${work}, which may be a compensation, so a ` +
    `retry could build on work that was taken back. ${choice(whom)}, retry ${whom} with ` +
    `--from-step ${cause} --only-failed. Otherwise rerun it with --from-step and the first step ` +
    "that was undone, which gives the completed work from there on new idempotency keys" + doubt;
  const other = (which: string, whom: string) => text(`this retry would run ${which}, which`, whom);
  const [why, general] = id === subject.id ? [text("it", "it"), text("it", "it")] : [
    other(`the job ${id}`, `the job ${id}`),
    other(`a job ${JSON.stringify(job.spec.name)}`, "that job"),
  ];
  return { kind: "refused", state: subject.job.state, why, general };
}
