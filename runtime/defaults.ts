/**
 * Defaults: what handlers get from their node or worker unless they set it themselves.
 * @module
 */
import { numberHint } from "./version_order.ts";

/** The only value of the setting `defaults`. */
export const DEFAULTS = "0.10";

/** The `idleTimeout` that `defaults` stands for. The libraries for Python and Go have copies. */
export const DEFAULTS_IDLE_TIMEOUT = "10m";

/** The rule that a worker's or node's own `timeout` has broken, because it stands beside `defaults`. */
export function timeoutBesideDefaultsRule(timeout: unknown): string {
  const value = JSON.stringify(timeout);
  const spellings = timeout === NO_TIMEOUT
    ? "Remove both"
    : "Remove defaults. To end only attempts " +
      `that store no progress, write idleTimeout: ${value} instead. To limit the whole attempt, keep timeout: ${value}`;
  return `can't be used beside defaults, which has changed its meaning. ${spellings} (see docs/upgrades.md)`;
}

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

/** The `timeout` or `idleTimeout` of a handler that declines the default one. */
export const NO_TIMEOUT = "none";

/** A worker with an `idleTimeout` has this word in its `sdk`, followed by the ms; the second if a handler says "none". */
export const IDLE_MARK = "idle/";
export const PARTLY_IDLE_MARK = "idle-partly/";

/** What handlers get that don't have these options themselves, ms. */
export interface HandlerDefaults {
  readonly timeoutMs: number | null;
  readonly idleTimeoutMs: number | null;
}
