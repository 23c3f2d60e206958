/**
 * KnownLimits: the limits that a node may rightly have believed in at some time, given when they were changed.
 * @module
 */
import { type RunLimits, UNLIMITED } from "../../actors/limiter/limits.ts";
import type { Span } from "./history.ts";

/** A change takes "about five seconds" at most, counted from the end of any fault that holds it up, ms. */
const SPREAD_MS = 5_500;

/** The number of a concurrency or a rate. */
export type Measure = (limits: RunLimits) => number | null;

export const CONCURRENCY: Measure = ({ concurrency }) => concurrency;
export const RATE: Measure = ({ rate }) => rate?.limit ?? null;

export class KnownLimits {
  /** By tenant, or null for those of every tenant: from when they were asked for, until the next had spread. */
  readonly #settings = new Map<string | null, (Span & { readonly limits: RunLimits })[]>();

  /** `faults` are sorted by their beginnings. */
  constructor(private readonly faults: readonly Span[]) {}

  /** Returns what to call with the time of the answer. */
  asked(tenant: string | null, limits: RunLimits, nowMs: number): (answeredMs: number) => void {
    const settings = this.#settingsOf(tenant);
    const before = settings.at(-1)!;
    settings.push({ limits, fromMs: nowMs, toMs: Infinity });
    return (answeredMs) => {
      before.toMs = this.faults.reduce(
        (ms, fault) => fault.fromMs < ms ? Math.max(ms, fault.toMs + SPREAD_MS) : ms,
        answeredMs + SPREAD_MS,
      );
    };
  }

  /** All values of a tenant's limit in some span; Infinity: none. */
  valuesOf(tenant: string, measure: Measure, { fromMs, toMs }: Span): number[] {
    const of = (whom: string | null) =>
      this.#settingsOf(whom).filter((one) => one.fromMs <= toMs && one.toMs >= fromMs)
        .map(({ limits }) => measure(limits));
    return of(tenant).flatMap((own) => own ?? of(null).map((common) => common ?? Infinity));
  }

  #settingsOf(tenant: string | null) {
    return this.#settings.getOrInsert(tenant, [{ limits: UNLIMITED, fromMs: 0, toMs: Infinity }]);
  }
}
