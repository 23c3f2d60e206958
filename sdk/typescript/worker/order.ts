/**
 * An attempt of the worker protocol as the order for a runner.
 * @module
 */
import type { AttemptOrder, KeptStep } from "../../../actors/job/attempt/attempt.ts";
import type { JobRequestCall } from "../../../actors/job/submitting/submit_call.ts";
import type { Attempt, Step } from "./protocol.ts";

export function orderOf(attempt: Attempt): AttemptOrder {
  const { token, jobId, name, queue, payload, fence, scheduledForMs, parents } = attempt;
  const { concurrencyKey, tags, metadata, createdAtMs } = attempt;
  return {
    key: { jobId, attempt: attempt.attempt, token },
    name,
    payload,
    isList: attempt.isList,
    timeoutMs: attempt.timeoutMs ?? null,
    notBeforeMs: 0,
    scheduledForMs,
    maxAttempts: attempt.maxAttempts,
    fence,
    checkpoint: attempt.checkpoint ?? "null",
    checkpointFinal: attempt.checkpointFinal,
    checkpointNote: attempt.checkpointNote,
    valueBytesMax: attempt.valueBytesMax,
    idempotencyKey: attempt.idempotencyKey,
    steps: attempt.steps?.map(keptStepOf) ?? [],
    begun: attempt.begun,
    stepKeys: attempt.stepKeys,
    otherStepsKey: attempt.otherStepsKey,
    restoresStatus: attempt.restoresStatus,
    initialStatus: attempt.initialStatus,
    waits: attempt.waits,
    exclusive: false,
    // Also without a parent: the application may trace a job that the node doesn't.
    trace: { parent: attempt.traceparent ?? "", queue },
    ...(parents !== undefined && { parents }),
    ...(concurrencyKey !== undefined && { concurrencyKey }),
    ...(tags !== undefined && { tags }),
    ...(metadata !== undefined && { metadata }),
    ...(createdAtMs !== undefined && { createdAtMs }),
  };
}

function keptStepOf({ name, result, turn, submitted = [], inner = [], ...marks }: Step): KeptStep {
  const calls = submitted.map((call): JobRequestCall => ({ ...call, kind: "submit" }));
  return [name, result, turn, { submitted: calls, inner, ...marks }];
}
