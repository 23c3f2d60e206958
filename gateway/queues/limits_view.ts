/**
 * LimitsView: a concurrency and a rate as the API shows them.
 * @module
 */
import type { Rate, RunLimits } from "../../actors/limiter/limits.ts";
import { NAMED_SPANS } from "../../runtime/duration.ts";

export function limitsView({ concurrency, rate }: RunLimits) {
  return { concurrency, rate: rateView(rate) };
}

function rateView(rate: Rate | null) {
  if (rate === null) return null;
  const { limit, perMs, burst } = rate;
  const names = Object.keys(NAMED_SPANS) as (keyof typeof NAMED_SPANS)[];
  const per = names.find((name) => NAMED_SPANS[name] === perMs) ?? perMs;
  return { limit, per, ...(burst !== undefined && { burst }) };
}
