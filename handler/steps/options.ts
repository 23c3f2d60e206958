/**
 * The options of `ctx.step`: checked before its function runs.
 * @module
 */
import { optionsProblem } from "../../runtime/arguments.ts";
import { SUBMIT_REQUEST_CHARS_MAX } from "../../actors/job/submitting/submit_call.ts";
import type { RetryWithClasses, StepOptions, UndoOptions } from "../define.ts";
import { handlerPolicy } from "../../actors/job/retry_policy.ts";
import type { RetryPolicy } from "../../actors/job/spec.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { withWholeDelay } from "../../runtime/whole_delay.ts";
import { encodeJson } from "../attempt/json.ts";
import { handlerName } from "../attempt/names.ts";
import { withMarks } from "../attempt/retry_classes.ts";
import { retryProblems } from "../description.ts";
import { withKey } from "../../actors/job/attempt/keys.ts";

/** A step that cannot be identified, has wrong options, or is one too many. Not retried: the same code would do the same. */
export class StepRefusedError extends Error {
  override readonly name = "StepRefusedError";
  readonly retryable = false;
}

export interface StepRules {
  /** With its key. */
  readonly name: string;
  readonly timeoutMs?: number | undefined;
  readonly retry?: StepRetry | undefined;
  readonly undo?: Undo | undefined;
  readonly keepsLateResult?: boolean | undefined;
}

export interface StepRetry {
  readonly policy: RetryPolicy;
  /** As they were given. */
  readonly rules: RetryWithClasses;
}

interface Undo {
  /** As in a call of `ctx.submit`. */
  readonly request: string;
  readonly payloadOf: ((result: never) => unknown) | undefined;
}

const OPTIONS = ["key", "timeout", "retry", "undo", "keepLateResult"];

/** Throws a `TypeError` that names the mistake. */
export function rulesOf(name: string, options: StepOptions<never>): StepRules {
  const unfit = optionsProblem(options, OPTIONS);
  if (unfit !== undefined) throw new TypeError(unfit);
  const { key, timeout, retry, undo, keepLateResult } = options;
  if (keepLateResult !== undefined && typeof keepLateResult !== "boolean") {
    throw new TypeError("keepLateResult must be true or false");
  }
  const marked = withMarks(retry);
  const [problem] = retryProblems(marked);
  if (problem !== undefined) throw new TypeError(problem);
  if (retry?.exhausted !== undefined) {
    throw new TypeError(
      "a step can't be held by itself: give retry.exhausted to its handler or job",
    );
  }
  const timeoutMs = parseDuration(timeout);
  if (timeout !== undefined && !timeoutMs) {
    throw new TypeError('timeout must be a duration above zero, such as "30s"');
  }
  return {
    // An undefined key is most likely a misspelt field of an item.
    name: "key" in options ? withKey(name, key) : name,
    timeoutMs,
    retry: retry && { policy: handlerPolicy(marked!), rules: retry },
    undo: undo === undefined ? undo : undoOf(undo),
    keepsLateResult: keepLateResult,
  };
}

export function undoOf(undo: NonNullable<StepOptions<never>["undo"]>): Undo {
  const name = handlerName(undo);
  const { payload, ...job } = typeof name === "string"
    ? { name }
    : { ...undo as UndoOptions<never> };
  job.name = handlerName(job.name);
  if (typeof job.name !== "string" || job.name === "") {
    throw new TypeError(
      'undo must name the handler that undoes the step, as in { undo: "cancel-booking" }: it runs ' +
        "as a job of its own, also when this handler isn't running",
    );
  }
  if (payload !== undefined && typeof payload !== "function") {
    throw new TypeError("undo.payload must be a function, which gets the step's result");
  }
  const { inherit, ...rules } = job.retry ?? {};
  const [problem] = retryProblems(inherit === undefined ? job.retry : rules);
  if (problem !== undefined) throw new TypeError(`in undo, ${problem}`);
  const bounds = { charsMax: SUBMIT_REQUEST_CHARS_MAX, what: "the option undo" };
  return { request: encodeJson(withWholeDelay(job), bounds), payloadOf: payload };
}
