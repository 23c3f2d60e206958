/**
 * Defaults: what handlers get from their node or worker unless they set it themselves.
 * @module
 */
import { numberHint } from "./version_order.ts";

/** The only value of the setting `defaults`. */
export const DEFAULTS = "0.10";

/** The options that `defaults` stands for. The libraries for Python and Go have copies. */
export const DEFAULTS_OPTIONS = { timeout: "10m", stepsRestartTimeout: true } as const;

/** The rule that `given`, another value of `defaults`, has broken. */
export function defaultsRule(given: unknown): string {
  return `must be the text "${DEFAULTS}", or be left out (see docs/upgrades.md)${
    numberHint(given)
  }`;
}

/** The rule that a `strict` other than true has broken. */
export const STRICT_RULE =
  "must be true, or be left out, because every handler is strict (see docs/upgrades.md)";

/** The same for `dropLateResults`. */
export const LATE_RESULTS_RULE =
  "must be true, or be left out. Give a step whose late result must stay the option " +
  "keepLateResult (see docs/upgrades.md)";

/** The `timeout` of a handler that declines the default one. */
export const NO_TIMEOUT = "none";

/** A worker with `stepsRestartTimeout` has this word in its `sdk`. */
export const STEPS_RESTART_MARK = "timeout/steps";

/** What handlers get that don't have these options themselves. */
export interface HandlerDefaults {
  readonly timeoutMs: number | null;
  /** Each stored result of a step begins that timeout anew. */
  readonly stepsRestartTimeout: boolean;
}
