/**
 * DefaultAdvice: says of a timeout that it is the default one, because the handler's own code doesn't mention it.
 * @module
 */
import type { HandlerDefaults } from "../../../runtime/defaults.ts";
import type { AttemptOrder, AttemptOutcome } from "./attempt.ts";

const TIMEOUT = ". That is the default `timeout` here: " +
  'give the handler a longer one, or "none"';
const RESTART = ". With `stepsRestartTimeout`, each stored step would restart it";
const STEPS = ". Or make each part of the work a step: a step's result restarts this timeout, " +
  "but a checkpoint or a cursor doesn't";

/** The default timeout of a node or worker, for an attempt that has it. */
export type DefaultsInUse = Pick<HandlerDefaults, "stepsRestartTimeout">;

/** Returns undefined if the attempt has another timeout, or none. */
export function defaultsInUse(
  order: Pick<AttemptOrder, "timeoutMs">,
  handler: { readonly timeoutMs?: number | null } | undefined,
  defaults: HandlerDefaults | undefined,
): DefaultsInUse | undefined {
  if (defaults?.timeoutMs == null || order.timeoutMs !== null) return undefined;
  return handler?.timeoutMs === defaults.timeoutMs ? defaults : undefined;
}

/** Follows the message of a timeout that is the default one. */
export function defaultTimeoutAdvice({ stepsRestartTimeout }: DefaultsInUse): string {
  return TIMEOUT + (stepsRestartTimeout ? STEPS : RESTART);
}

export function withDefaultAdvice(
  outcome: AttemptOutcome,
  used: DefaultsInUse | undefined,
): AttemptOutcome {
  if (used === undefined || outcome.kind !== "timeout") return outcome;
  const { error } = outcome;
  return { ...outcome, error: { ...error, message: error.message + defaultTimeoutAdvice(used) } };
}
