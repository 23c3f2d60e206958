/**
 * Tenants' limits: those that count the jobs of one concurrency key in many queues.
 *
 * Intuition: they belong to a pattern (queue/pauses.ts), and count the jobs in its queues. Those of different patterns
 * are independent, so a job needs room under each. Within a pattern, a tenant's own limits go before the stored common
 * ones, and those before the configuration's, field by field.
 * @module
 */
import type { Rate, RunLimits } from "../limiter/limits.ts";

/** Limits as they were set. `none`: no limit. Null: not set, so the more general one applies. */
export interface SetLimits {
  readonly concurrency: number | "none" | null;
  readonly rate: Rate | "none" | null;
}

export const NOT_SET: SetLimits = { concurrency: null, rate: null };

/** What is left out stays. */
export type LimitChanges = { readonly [Name in keyof SetLimits]?: SetLimits[Name] | undefined };

/** A part of a pattern's settings. */
export interface TenantSettings {
  readonly common: SetLimits;
  /** Some tenants may have limits of their own; absent: none has, so nobody reads any. */
  readonly hasOwn?: true;
  /** Somebody is checking whether any still has. */
  readonly check?: string;
}

/**
 * `has-own` follows each write of a tenant's limits, and voids a check. So `end-check` succeeds only if no write can have
 * escaped the search between `begin-check` and it.
 */
export type TenantSettingsChange =
  | { readonly kind: "common"; readonly changes: LimitChanges }
  | { readonly kind: "has-own" }
  | { readonly kind: "begin-check" | "end-check"; readonly check: string };

export function isSet({ concurrency, rate }: SetLimits): boolean {
  return concurrency !== null || rate !== null;
}

export function changedLimits(before: SetLimits, changes: LimitChanges): SetLimits {
  const { concurrency = before.concurrency, rate = before.rate } = changes;
  return { concurrency, rate };
}

/** The limits that apply where `set` goes before `general`. */
export function limitsInForce({ concurrency, rate }: SetLimits, general: RunLimits): RunLimits {
  if (concurrency === null && rate === null) return general;
  return {
    concurrency: concurrency === "none" ? null : concurrency ?? general.concurrency,
    rate: rate === "none" ? null : rate ?? general.rate,
  };
}

/** Undefined: nothing is set. */
export function changedTenantSettings(
  before: TenantSettings | undefined,
  change: TenantSettingsChange,
): TenantSettings | undefined {
  const after = applied(before ?? { common: NOT_SET }, change);
  return after.hasOwn || isSet(after.common) ? after : undefined;
}

function applied(settings: TenantSettings, change: TenantSettingsChange): TenantSettings {
  const { common } = settings;
  switch (change.kind) {
    case "common":
      return { ...settings, common: changedLimits(common, change.changes) };
    case "has-own":
      return { common, hasOwn: true };
    case "begin-check":
      return settings.hasOwn ? { ...settings, check: change.check } : settings;
    case "end-check":
      return settings.check === change.check ? { common } : settings;
  }
}

/** Tells whether a stored value has the form of `SetLimits`. */
export function areSetLimits(value: unknown): value is SetLimits {
  const { concurrency, rate } = (value ?? {}) as Partial<SetLimits>;
  const isRate = rate === null || rate === "none" ||
    typeof rate?.limit === "number" && typeof rate.perMs === "number" &&
      typeof (rate.burst ?? 0) === "number";
  return isRate &&
    (concurrency === null || concurrency === "none" || typeof concurrency === "number");
}
