/**
 * Context: builds the `ctx` of one attempt on a sink for its reports. Shared by sandboxes and inline code.
 *
 * Intuition: every call of a handler is checked and bounded here, at its source. A mistake in data to be stored throws
 * at the line that made it; no value of progress, status or a log line fails the attempt.
 *
 * Not here: steps (steps/), waits (waits/), the attempt's end (attempt.ts), lines (log.ts), transport of reports
 * (executor/sandbox/, inline_runner.ts).
 * @module
 */
import { checked, VALUE } from "../../runtime/arguments.ts";
import type { CallOptions, HandlerContext, StepOptions } from "../define.ts";
import { CHECKPOINT_CHARS_MAX } from "../../actors/job/attempt/attempt.ts";
import { QUEUE_DEFAULT } from "../../actors/job/spec.ts";
import { StepScope } from "../steps/scope.ts";
import { Attempt } from "./attempt.ts";
import { forNode, withUndoForNode } from "./inherit_key.ts";
import { encodeJson, lostIfRepeated } from "./json.ts";
import { handlerName, signalName } from "./names.ts";
import type { AttemptFacts, ContextParts } from "./parts.ts";
import { noticingProgress } from "./progress_sink.ts";
import { createPostpone } from "./postpone.ts";
import { parseValue } from "../../runtime/json/values.ts";
import { Date, defineGetter } from "./primordials.ts";
import { createSubmit } from "./submit.ts";

const ATTEMPT = Symbol("attempt");

/** The parameters of methods. Steps, waits and the node check their options themselves. */
const ONE = [VALUE];
const TWO = [VALUE, VALUE];
const THREE = [VALUE, VALUE, VALUE];
const CHECKPOINT = [VALUE, { keepLate: true }] as const;
const POSTPONE = [VALUE, { pause: true, fallback: true }] as const;

/** A `ctx` before it has its getters. */
interface PlainContext extends Omit<HandlerContext, "signal" | "lastCheckpoint" | "isLastAttempt"> {
  readonly [ATTEMPT]: Attempt;
}

/**
 * The getters are shared by all contexts. V8 puts a getter of an object literal into the old generation, where it keeps
 * its whole attempt alive; one of a prototype would be missing in `{ ...ctx }`.
 */
function signal(this: PlainContext): AbortSignal {
  this[ATTEMPT].steps.late.noteSignalRead();
  return this[ATTEMPT].signal;
}

function lastCheckpoint(this: PlainContext): unknown {
  return this[ATTEMPT].checkpoints.read();
}

function isLastAttempt(this: PlainContext): boolean {
  return this[ATTEMPT].steps.scope?.isLastTry ?? this.attempt >= this.maxAttempts;
}

/** The `ctx` of one attempt. */
export function createContext(facts: AttemptFacts, given: ContextParts): HandlerContext {
  const parts: ContextParts = facts.idleTimeoutMs === undefined
    ? given
    : { ...given, sink: noticingProgress(given.sink, () => attempt.noteProgress()) };
  const { sink, bigint, now } = parts;
  let oddProgress = false;
  const attempt: Attempt = new Attempt(facts, parts);
  const { steps, log } = attempt;
  const { maxAttempts = facts.attempt, job } = facts;
  const ctx: PlainContext = {
    jobId: facts.jobId,
    name: facts.name,
    queue: job?.queue ?? QUEUE_DEFAULT,
    tags: job?.tags ? [...job.tags] : [],
    metadata: { ...job?.metadata },
    createdAt: new Date(job?.createdAtMs ?? facts.scheduledForMs),
    attempt: facts.attempt,
    maxAttempts,
    idempotencyKey: facts.idempotencyKey ?? facts.jobId,
    concurrencyKey: facts.concurrencyKey ?? null,
    fence: facts.fence,
    scheduledFor: new Date(facts.scheduledForMs),
    parents: {},
    step: ((name, fn, options) => {
      attempt.warnOfUnit("the timeout of ctx.step", options?.timeout);
      return steps.use(name, fn, withUndoForNode(options) as StepOptions<never>);
    }) as HandlerContext["step"],
    currentStep: (() => attempt.currentStep()) as HandlerContext["currentStep"],
    emit: (value) => attempt.emitter.emit(StepScope.latestOf(steps), value),
    patched: (id) => attempt.patched(id),
    sleep: (when, options) => attempt.waits.sleep(when, options),
    waitFor: (signal, options) => attempt.waits.waitFor(signalName(signal), options) as never,
    call: (handler, payload, options) =>
      attempt.waits.call(
        handlerName(handler),
        payload,
        forNode(options) as CallOptions,
      ) as never,
    callEach: (handler, items, options) =>
      attempt.waits.callEach(handlerName(handler), items, forNode(options)) as never,
    continueAsNew: (payload) => attempt.continueAsNew(payload) as never,
    async checkpoint(value, options) {
      const text = encodeJson(value, {
        charsMax: CHECKPOINT_CHARS_MAX,
        what: "the checkpoint",
        readBack: { bigint },
        lost: lostIfRepeated(attempt.isRepeated),
      });
      const written = attempt.checkpoints.write(text, { keepLate: options?.keepLate === true });
      await steps.unwinding.unlessOver("ctx.checkpoint", written);
    },
    progress(percent: unknown) {
      const valid = percentOf(percent);
      if (valid !== undefined && !attempt.mutesProgress) sink.progress(valid);
      if ((valid === undefined || Math.abs(valid - Number(percent)) > 1) && !oddProgress) {
        oddProgress = true;
        const taken = valid === undefined ? "ignored" : `taken as ${valid}`;
        log("progress must be a number from 0 to 100:", percent, `is ${taken}`);
      }
      return Promise.resolve();
    },
    status(value) {
      attempt.setStatus(value);
      return Promise.resolve();
    },
    submit: createSubmit(
      (call) => steps.unwinding.unlessOver("ctx.submit", attempt.submit(call)),
      attempt,
      forNode,
    ),
    postpone: createPostpone(attempt, now),
    log,
    // Last, because V8 adds the properties after a computed key one by one.
    [ATTEMPT]: attempt,
  };
  if (facts.attempt > 1) {
    attempt.onRecovery = (attempts) =>
      Object.assign(ctx, { maxAttempts: ctx.maxAttempts + attempts });
  }
  ctx.step = checked("ctx.step", THREE, ctx.step);
  ctx.currentStep = checked("ctx.currentStep", [], ctx.currentStep);
  ctx.emit = checked("ctx.emit", ONE, ctx.emit);
  ctx.patched = checked("ctx.patched", ONE, ctx.patched);
  ctx.sleep = checked("ctx.sleep", TWO, ctx.sleep);
  ctx.waitFor = checked("ctx.waitFor", TWO, ctx.waitFor);
  ctx.call = checked("ctx.call", THREE, ctx.call);
  ctx.callEach = checked("ctx.callEach", THREE, ctx.callEach);
  ctx.continueAsNew = checked("ctx.continueAsNew", ONE, ctx.continueAsNew);
  ctx.checkpoint = checked("ctx.checkpoint", CHECKPOINT, ctx.checkpoint);
  ctx.progress = checked("ctx.progress", ONE, ctx.progress);
  ctx.status = checked("ctx.status", ONE, ctx.status);
  ctx.submit = checked("ctx.submit", THREE, ctx.submit);
  ctx.postpone = checked("ctx.postpone", POSTPONE, ctx.postpone);
  const text = facts.parents;
  if (text !== undefined) {
    let parents: unknown;
    const get = () => parents ??= parseValue(text, bigint);
    defineGetter(ctx, "parents", get);
  }
  defineGetter(ctx, "isLastAttempt", isLastAttempt);
  defineGetter(ctx, "lastCheckpoint", lastCheckpoint);
  defineGetter(ctx, "signal", signal);
  return ctx as PlainContext & HandlerContext;
}

/** To be told when the handler that has this `ctx` has returned or thrown. */
export function attemptOf(
  ctx: HandlerContext,
): Pick<Attempt, "replay" | "returned" | "threw" | "continues" | "close" | "signal"> {
  return (ctx as HandlerContext & PlainContext)[ATTEMPT];
}

/** The handler has thrown `error`. If that has ended a step's own retries, this was the job's last attempt. */
export function noteThrown(ctx: HandlerContext, error: unknown): void {
  const { errors } = (ctx as HandlerContext & PlainContext)[ATTEMPT].steps;
  if (errors.isSpent(error)) Reflect.defineProperty(ctx, "isLastAttempt", { value: true });
}

/** 0 to 100, without rounding errors. Undefined: no number. */
function percentOf(value: unknown): number | undefined {
  const text = typeof value === "string" ? value.trim().replace(/\s*%$/, "") : value;
  if (text === "" || !["number", "string", "bigint"].includes(typeof text)) return undefined;
  const number = Number(text);
  if (!Number.isFinite(number)) return undefined;
  return Math.min(100, Math.max(0, Math.round(number * 1e6) / 1e6));
}
