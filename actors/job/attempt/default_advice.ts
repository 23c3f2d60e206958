/**
 * DefaultAdvice: names the option behind an error, where the handler's own code may not mention that option.
 * @module
 */
import type { HandlerDefaults } from "../../../runtime/defaults.ts";
import { isMismatch } from "../failure/hold.ts";
import type { AttemptOrder, AttemptOutcome } from "./attempt.ts";

const TIMEOUT = ". That is the default `timeout` here (docs/new-project.md): " +
  'give the handler a longer one, or "none"';
const RESTART = ". With `stepsRestartTimeout`, each stored step would restart it";
const STEPS = ". Or make each part of the work a step: a step's result restarts this timeout, " +
  "but a checkpoint or a cursor doesn't";
const STRICT = ". Handlers are `strict` by default here (docs/new-project.md), " +
  "unless they turn that option off";

/** The options of an attempt that have the default of its node or worker. */
export interface DefaultsInUse {
  readonly strict: boolean;
  readonly timeout: boolean;
  readonly stepsRestartTimeout: boolean;
}

/** Returns undefined if the attempt uses none. */
export function defaultsInUse(
  order: Pick<AttemptOrder, "timeoutMs">,
  handler: { readonly timeoutMs?: number | null } | undefined,
  defaults: HandlerDefaults | undefined,
): DefaultsInUse | undefined {
  if (handler === undefined || defaults === undefined) return undefined;
  const { strict, timeoutMs, stepsRestartTimeout } = defaults;
  const timeout = timeoutMs !== null && order.timeoutMs === null && handler.timeoutMs === timeoutMs;
  return strict || timeout ? { strict, timeout, stepsRestartTimeout } : undefined;
}

/** Follows the message of a timeout that is the default one. */
export function defaultTimeoutAdvice(
  { stepsRestartTimeout }: Pick<HandlerDefaults, "stepsRestartTimeout">,
): string {
  return TIMEOUT + (stepsRestartTimeout ? STEPS : RESTART);
}

export function withDefaultAdvice(
  outcome: AttemptOutcome,
  used: DefaultsInUse | undefined,
): AttemptOutcome {
  if (used === undefined || outcome.kind !== "timeout" && outcome.kind !== "error") return outcome;
  const { error } = outcome;
  const advice = outcome.kind === "timeout"
    ? used.timeout && defaultTimeoutAdvice(used)
    : used.strict && isMismatch(error) && STRICT;
  return advice ? { ...outcome, error: { ...error, message: error.message + advice } } : outcome;
}
