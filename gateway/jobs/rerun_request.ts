/**
 * RerunRequest: the fields with which a retry, of one job or of many, names the step to run again from.
 * @module
 */
import { z } from "../../deps.ts";
import { WAIT_NAME_CHARS_MAX } from "../../actors/job/attempt/waits.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { RerunWish } from "../../services/jobs/requests.ts";
import { whole } from "../schemas/fields.ts";

const ID_CHARS_MAX = 100;

function text(charsMax: number) {
  const rule = `must be a string of 1 to ${charsMax} characters`;
  return z.string(rule).min(1, rule).max(charsMax, rule).optional();
}

export const rerunShape = {
  fromStep: text(WAIT_NAME_CHARS_MAX).meta({
    description:
      "Runs this step, child or fan-out again, and what came after it, also in a waiting or completed " +
      "job. `NAME [key KEY]` means one key, and the name alone all keys.",
  }),
  fromTurn: whole(1, JOURNAL_LINES_MAX).optional().meta({
    description: "With `fromStep`: which use of a repeated name is meant. By default the first.",
  }),
  rerunId: text(ID_CHARS_MAX).meta({
    description:
      "With `fromStep`: a job takes the rerun with this id only once. Without an id, a " +
      "request for many jobs leaves alone all that were ever rerun from that step.",
  }),
  onlyItems: z.boolean().optional().meta({
    description:
      "With `fromStep` of a step with a key: the steps of other keys stay, even if they began later.",
  }),
  onlyFailed: z.boolean().optional().meta({
    description:
      "With `fromStep` of a fan-out: only its failed, cancelled and skipped items run, and the others keep their results. " +
      "With a step or call whose stored error has failed the job: it runs again, and the work after that error stays.",
  }),
};

type RerunFields = z.output<z.ZodObject<typeof rerunShape>>;

export function checkRerun(
  request: RerunFields & Partial<Record<"payload" | "fromStart" | "acceptChange", unknown>>,
  context: z.RefinementCtx,
): void {
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if (request.fromStep === undefined) {
    for (const name of ["fromTurn", "rerunId", "onlyItems", "onlyFailed"] as const) {
      if (request[name] !== undefined) refuse(name, "needs fromStep");
    }
    return;
  }
  const { payload, fromStart, acceptChange } = request;
  const others = { payload: payload !== undefined, fromStart, acceptChange };
  for (const [name, isGiven] of Object.entries(others)) {
    if (isGiven) refuse(name, `fromStep and ${name} can't be used together`);
  }
}

/** Undefined: the request names no step. */
export function rerunWishOf(
  { fromStep: step, fromTurn: turn = 1, rerunId: id, onlyItems, onlyFailed }: RerunFields,
): RerunWish | undefined {
  return step === undefined ? undefined : {
    step,
    turn,
    ...(id !== undefined && { id }),
    ...(onlyItems && { onlyItems }),
    ...(onlyFailed && { onlyFailed }),
  };
}
