/**
 * Submit: `ctx.submit`, on the handler's side: its arguments become two texts, which the node parses.
 *
 * Invariant: handler.SU1. A refusal, here or by the node, fails the attempt, whether or not the handler waited for it:
 * no submission is lost silently.
 * Not here: the rules (node/executor/handler_submission.ts), the further handling of the jobs (submissions.ts).
 * @module
 */
import {
  SUBMIT_REQUEST_CHARS_MAX,
  type SubmitCall,
} from "../../actors/job/submitting/submit_call.ts";
import { withWholeDelay } from "../../runtime/whole_delay.ts";
import type { HandlerContext } from "../define.ts";
import type { Attempt } from "./attempt.ts";
import { reportOf } from "./error_report.ts";
import { withDeclaredRule } from "./item_options.ts";
import { encodeJson, encodeValue, lostIfRepeated, type ValueLimit } from "./json.ts";
import { handlerName } from "./names.ts";

/** `ctx.submit`; `submit` sends a call to the node, and resolves with the new job's id. `known` fits options to the node. */
export function createSubmit(
  submit: (call: SubmitCall) => Promise<string>,
  attempt: Pick<Attempt, "warnOfUnits" | "isRepeated"> & ValueLimit,
  known: (options: unknown) => unknown = (options) => options,
): HandlerContext["submit"] {
  return (handler, payload, options) => {
    const name = handlerName(handler);
    attempt.warnOfUnits("ctx.submit", options);
    const sent = known(withDeclaredRule(handler, options));
    const submitted = submit(
      callOf({ name, payload, options: sent, isRepeated: attempt.isRepeated }, attempt),
    );
    submitted.catch(() => {}); // (handler.SU1)
    return submitted;
  };
}

/** The options of a step or a wait may be given, whose key can be a number. */
function keyAsText(options: unknown): { readonly key: string } | undefined {
  const { key } = Object(options);
  return Number.isFinite(key) || typeof key === "bigint" ? { key: String(key) } : undefined;
}

function callOf(
  { name, payload, options, isRepeated }: {
    readonly name: string;
    readonly payload: unknown;
    readonly options: unknown;
    readonly isRepeated: boolean;
  },
  limit: ValueLimit,
): SubmitCall {
  const lost = lostIfRepeated(isRepeated);
  try {
    return {
      kind: "submit",
      payload: encodeValue(payload, limit, { what: "the payload", lost }),
      request: encodeJson({ ...withWholeDelay(options) as object, ...keyAsText(options), name }, {
        charsMax: SUBMIT_REQUEST_CHARS_MAX,
        what: "the options argument",
        lost,
      }),
    };
  } catch (error) {
    return { kind: "unfit", problem: reportOf(error).message };
  }
}
