/**
 * Names of submitted jobs: the part of their ids (ids.ts) that is the same in every attempt.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import type { SubmissionScope } from "./submission.ts";
import type { CallPlace } from "./submit_call.ts";

/** Hex digits of a submission's name: two of one shard never have the same. */
const NAME_CHARS = 20;

/** The name of what the job `jobId` submits with this key, or else at this place. */
export function submittedName(
  jobId: string,
  scope: Pick<SubmissionScope, "series" | "stepSeries">,
  keyOrPlace: string | CallPlace,
): string {
  const [name, turn] = typeof keyOrPlace === "object" ? keyOrPlace : [];
  const own = scope.stepSeries?.find((step) => step.name === name && step.turn === turn);
  return sha256(JSON.stringify([jobId, (own ?? scope).series, keyOrPlace])).slice(0, NAME_CHARS);
}
