/**
 * Relays of calls from SQL: a call with `unique` asks for room in its quota only here, because only its key tells
 * whether it adds a job. A handler's submission has had its room since the attempt.
 * Nobody waits for a relay's answer, so what it is refused becomes a failed job.
 * @module
 */
import type { QuotaAccount } from "../../actors/job/quota/quota_counter.ts";
import { LOG_STREAM } from "../../actors/job/state.ts";
import { readRelayTask } from "../../actors/job/submitting/relay.ts";
import { actorId } from "../../runtime/ids.ts";
import type { SubmissionDeps } from "../../services/jobs/submit/needs.ts";
import { relayHandler } from "../../services/jobs/submit/relay_handler.ts";
import { Refused } from "../../services/refused.ts";
import { insertRefused, type RefusalDeps } from "./refusal.ts";

type Deps = SubmissionDeps & RefusalDeps & { readonly quotas: QuotaAccount };

/** The handler of all relays. One from SQL that finds its quota full makes a failed job, also if it is repeated. */
export function relayHandlerWithQuotas(
  deps: Deps,
): (
  ctx: { readonly jobId: string },
  payload: unknown,
) => ReturnType<ReturnType<typeof relayHandler>> {
  const unmetered = withRefusals(relayHandler({ ...deps, quotas: undefined }), deps);
  const metered = withRefusals(relayHandler(deps), deps);
  return async (ctx, payload) => {
    const { spec } = readRelayTask(payload);
    const isFromSql = spec.submittedBy === undefined;
    if (!isFromSql || !deps.quotas.holds(spec)) return await unmetered(ctx, payload);
    const id = actorId(`refused-${ctx.jobId}`);
    if (await deps.system.read(id) !== undefined) return { id, made: false };
    try {
      return await metered(ctx, payload);
    } catch (error) {
      if (!(error instanceof Refused && error.reason === "storage-full")) throw error;
      await insertRefused(deps, { spec, why: error.message, ids: [id] });
      return { id, made: false };
    }
  };
}

/** A submission whose key a job of another handler has (submit.U9) fails under the id that its caller was given. */
function withRefusals(relay: ReturnType<typeof relayHandler>, deps: Deps) {
  return async (ctx: { readonly jobId: string }, payload: unknown) => {
    const { refusal: why, ...relayed } = await relay(ctx, payload);
    if (why === undefined) return relayed;
    const { id, gate, spec } = readRelayTask(payload);
    const ids = [id, actorId(`refused-${ctx.jobId}`)];
    await insertRefused(deps, { spec: { ...spec, uniqueKey: gate!.key }, why, ids });
    if (spec.submittedBy !== undefined) {
      const lines = [`${new Date(deps.clock.wallMs()).toISOString()} ${id} was refused: ${why}`];
      await deps.system.append({ id: spec.submittedBy, stream: LOG_STREAM, lines });
    }
    return relayed;
  };
}
