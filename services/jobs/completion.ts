/**
 * Completion: prepares the messages that complete a job by hand or correct that, unless its result couldn't have its usual effects.
 *
 * Not here: what the job itself allows and does (actors/job/commands/complete.ts).
 * @module
 */
import { fingerprint } from "../../actors/alert/ids.ts";
import { COMPENSATED } from "../../actors/flow/resume.ts";
import { hasResult } from "../../actors/job/attempt/attempt.ts";
import { readJournal } from "../../actors/job/attempt/journal_driver.ts";
import { decodeLine, stepStream } from "../../actors/job/attempt/step_journal.ts";
import { isMarker } from "../../actors/job/attempt/waits.ts";
import {
  completedByOf,
  isRepetition,
  whyNoCompletion,
} from "../../actors/job/commands/complete.ts";
import { isExhausted } from "../../actors/job/failure/hold.ts";
import type { FollowUp, JobMessage } from "../../actors/job/messages.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
import { linesOf } from "../../actors/job/waits/kept_keys_driver.ts";
import { givenCallsOf } from "../../actors/job/waits/state.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { NEEDS_UPGRADE, type VersionGate } from "../versions/version_gate.ts";
import type { Subject } from "./going_on/fan_out.ts";
import { followUpOfPlan } from "./going_on/going_on.ts";
import { Planner } from "./going_on/planner.ts";
import { Outlooks } from "./in_flow/outlook.ts";
import { flowFollowUp } from "./in_flow/resume.ts";
import { readEach } from "./read_each.ts";
import type { CompletionRequest, Unmet } from "./requests.ts";
import { Standings } from "./standing.ts";

interface CompletionDeps {
  readonly system: Pick<ActorSystem, "read" | "readAll" | "journal">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly versions: VersionGate;
}

interface PreparedCompletion {
  readonly message: JobMessage;
  /** What its parent must take first. */
  readonly correction?: { readonly parent: ActorId; readonly message: JobMessage };
  readonly followUp?: FollowUp | undefined;
  readonly warnings: readonly string[];
}

/** Rejects with `Fault`. */
export async function prepareCompletion(
  { system, clock, versions }: CompletionDeps,
  id: ActorId,
  request: CompletionRequest,
): Promise<PreparedCompletion | Unmet> {
  const { result, key, dropsSubmissions, allowedHandlers: _, ...asked } = request;
  const job = ownJob(await system.read(id), asked.onBehalfOf ?? {});
  if (job === undefined) return { kind: "missing" };
  const { state, finishedAtMs, startedAtMs, maxAttempts } = job;
  const refusal = (why: string): Unmet => ({ kind: "refused", state, why });
  if (!versions.allows("completion")) {
    const why = `completing a job by hand ${NEEDS_UPGRADE}`;
    return { kind: "refused", state, why, isTooEarly: true };
  }
  const receipt = key === undefined ? undefined : fingerprint(`${key} ${result}`);
  const ifRead = { finishedAtMs, startedAtMs, maxAttempts };
  const message = { kind: "complete", result, receipt, ifRead, ...asked } as const;
  if (isRepetition(job, receipt)) return { message, warnings: [] };
  const correction = await correctionOf(system, { id, job }, result);
  if (correction) return { message: { ...message, corrects: true }, correction, warnings: [] };
  const why = whyNoCompletion(job);
  if (why !== null) return refusal(why);
  const submitting = dropsSubmissions ? undefined : await firstSubmittingStep(system, id, job);
  if (submitting !== undefined) {
    return refusal(
      `the step ${JSON.stringify(submitting)} has submitted jobs, which are only created when ` +
        "the handler returns. Submit those that you need yourself, and complete this job with " +
        "dropSubmissions (--drop-submissions)",
    );
  }
  if (state !== "failed") return { message, warnings: [] };
  const standings = new Standings(system);
  const { standing, parent } = await standings.of(id, job);
  const whom = parent ? `its parent ${parent.id}` : "its parent";
  if (standing === "untold") {
    return refusal(`${whom} is about to get its error, and may handle it: try again in a moment`);
  }
  if (standing === "handled") {
    return refusal(
      `${whom} has got its error and not failed for it, so it would never get the result: ` +
        "signal, complete or cancel the parent instead",
    );
  }
  const outlook = (await Outlooks.read(system, [id], request)).of(id, job);
  if (outlook?.refusal?.kind === "refused" && outlook.refusal.why === COMPENSATED) {
    return refusal(
      "its flow has started a compensation for it, so a result would report work that was taken " +
        "back: submit a new flow instead, and dismiss this failure",
    );
  }
  const kept = `${whom} keeps the failure that it has stored. A fan-out takes the result when it ` +
    "is repaired with --only-failed";
  const warnings = standing === "counted" || standing === "ignored" ? [kept] : [];
  const planner = new Planner(system, { ...request, nowMs: clock.wallMs() }, standings);
  const plan = await planner.ofChange({ id, job });
  if ("kind" in plan) return plan;
  const followUp = followUpOfPlan(plan, request) ?? (plan.flowJob && flowFollowUp(id, request));
  warnings.push(...plan.warnings, ...failureJobWarnings(id, job));
  for await (const stored of readEach(system, plan.ancestors)) {
    warnings.push(...failureJobWarnings(stored.id, ownJob(stored, {})));
  }
  return { message: { ...message, followUp }, followUp, warnings };
}

/** Undefined: its parent is not held at a result that it was given by hand (waits.GR1). */
async function correctionOf(
  system: CompletionDeps["system"],
  { id, job }: Subject,
  result: string,
): Promise<PreparedCompletion["correction"]> {
  const parent = job.spec.submittedBy;
  if (parent === undefined || completedByOf(job) === undefined) return undefined;
  const caller = ownJob(await system.read(parent), {});
  const call = caller && givenCallsOf(caller).find(({ wait }) => wait.child === id);
  const heldSinceMs = call && isExhausted(caller) ? caller.waits!.heldSinceMs : undefined;
  if (heldSinceMs === undefined) return undefined;
  // An attempt that was lost has not reported its steps to the job.
  let isAfter = false;
  for await (const line of linesOf(system, { id: parent, run: caller!.run, after: 0 })) {
    if ("wait" in line) isAfter ||= line.wait.number === call!.outcome;
    else if (isAfter && hasResult(line.step[3]) && !isMarker(line.step[0])) return undefined;
  }
  return { parent, message: { kind: "correct-call", child: id, result, heldSinceMs } };
}

/** Such a job may only notify, so it is no reason to refuse, as an undo is. */
function failureJobWarnings(id: ActorId, job: JobState | undefined): string[] {
  return (job?.failureJobs?.slice(-1) ?? []).map((created) =>
    `onFailure has created the job ${created} for the failure of ${id}. Cancel it if it ` +
    "shouldn't run, or take back what it has done"
  );
}

/** Its calls can't be made here: only the handler's executor knows what its sandbox may submit. */
async function firstSubmittingStep(
  system: Pick<ActorSystem, "journal">,
  id: ActorId,
  { run }: JobState,
): Promise<string | undefined> {
  for await (const { text } of readJournal(system, { id, stream: stepStream(run) })) {
    const line = ifReadable(() => decodeLine(text));
    if (line && "step" in line && line.step[3]?.submitted.length) return line.step[0];
  }
}
