/**
 * Children: reads the jobs that `ctx.call` and `ctx.callEach` ask for, by the same rules as those of `ctx.submit`.
 * @module
 */
import { isItem, notCollected } from "../../actors/job/collect/list.ts";
import { batchOf, childId, childPlace } from "../../actors/job/submitting/child_ids.ts";
import type { Submission } from "../../actors/job/submitting/submission.ts";
import {
  type JobRequestCall,
  SIGNAL_FROM_JOB_RULE,
  SubmissionRefused,
} from "../../actors/job/submitting/submit_call.ts";
import type { NewWait, WaitKind, WaitReport, WaitRequest } from "../../actors/job/attempt/waits.ts";
import { ID_CHARS_MAX } from "../../runtime/ids.ts";

/** Reads a call with the attempt's permissions; `unmetered`: without taking anything of a quota. Throws its refusal. */
export type ReadCall = (call: JobRequestCall, options: { unmetered: boolean }) => Submission;

/** What the ids of a fan-out's children add: a dash and an index. */
const INDEX_CHARS = 7;

/** `report` with the jobs of its new calls. Throws a `SubmissionRefused`. */
export function withChildren(report: WaitReport, read: ReadCall): WaitReport {
  const begin = report.begin.map((wait): NewWait =>
    wait.kind === "call"
      ? { ...wait, undoJob: undoJobOf(wait, read), child: childOf(wait, read) }
      : wait.kind === "each" && wait.total > 0
      ? { ...wait, child: childOf(wait, read) }
      : wait
  );
  return { known: report.known, awaited: report.awaited, revision: report.revision, begin };
}

/** The same for any request. The items of a fan-out are checked now, and count for quotas when they get their child. */
export function checkedRequest(request: WaitRequest, read: ReadCall): WaitRequest {
  if (request.kind === "outcomes" || request.kind === "cursor" || request.kind === "emit") {
    return request;
  }
  if (request.kind === "wait") return { kind: "wait", ...withChildren(request, read) };
  if (request.kind === "undo") return { ...request, child: childOf(request, read) };
  const children = request.payloads.map((payload) =>
    childOf({ ...request, kind: "each", payload }, read)
  );
  const payloads = children.map(({ job }) => job.payload);
  return { ...request, payloads, batch: batchOf(children[0]!.id) };
}

function undoJobOf(
  { name, turn, undo: request, detached }: Extract<NewWait, { kind: "call" }>,
  read: ReadCall,
): Submission | undefined {
  if (request === undefined) return undefined;
  if (detached) {
    throw new SubmissionRefused("undo: a detached child outlives this job, so it can't be undone");
  }
  return childOf({ kind: "undo", name, turn, request, payload: "null" }, read);
}

function childOf(
  { kind, name, turn, request, payload }:
    & { readonly kind: WaitKind | "undo"; readonly name: string; readonly turn: number }
    & Pick<JobRequestCall, "request" | "payload">,
  read: ReadCall,
): Submission {
  const options = JSON.parse(request);
  if (options?.signal !== undefined) {
    throw new SubmissionRefused(`signal: ${SIGNAL_FROM_JOB_RULE}`);
  }
  const naming = ["id", "key", "unique"].find((option) => options?.[option] !== undefined);
  if (naming !== undefined) {
    throw new SubmissionRefused(`${naming}: a child job gets its id from its parent; use name`);
  }
  const step = childPlace({ kind, name, turn }, options?.name);
  const child = read({ kind: "submit", request, payload, step }, { unmetered: kind !== "call" });
  if (isItem(child.job)) {
    throw new SubmissionRefused(`collect: ${notCollected(child.job.name, "a call or an undo")}`);
  }
  const id = childId(child.id);
  if (child.relay !== undefined || id.length + INDEX_CHARS > ID_CHARS_MAX) {
    throw new SubmissionRefused(
      "this job's id is too long for it to have children, whose ids begin with it: use at most 160 characters",
    );
  }
  return { ...child, id };
}
