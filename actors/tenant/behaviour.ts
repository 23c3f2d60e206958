/**
 * The actor that keeps one tenant's own limits. It never wakes, and is deleted soon after it has none.
 * @module
 */
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import type { Tenant } from "./lanes.ts";
import { areSetLimits, changedLimits, isSet, type LimitChanges, type SetLimits } from "./limits.ts";

export const TENANT_KIND = "tenant";

/** How long a record without limits is kept, ms. */
const KEPT_MS = 60_000;

export interface TenantState extends Tenant {
  readonly limits: SetLimits;
  readonly changedAtMs: number;
}

export interface TenantMessage {
  readonly kind: "change";
  readonly changes: LimitChanges;
}

/** The label of a pattern's tenants that have limits. */
export function tenantsLabel(pattern: string): string {
  return `tenants=${pattern}`;
}

export const tenantBehaviour: Behaviour<TenantState, TenantMessage, true, never> = {
  kind: TENANT_KIND,
  decode: decodeTenant,
  encode: (state) => ({
    head: JSON.stringify(state),
    index: passiveIndexing(
      TENANT_KIND,
      isSet(state.limits)
        ? { labels: [tenantsLabel(state.pattern)] }
        : { expireAtMs: Math.ceil(state.changedAtMs) + KEPT_MS },
    ),
  }),
  receive(state, { changes }, { nowMs }) {
    const limits = changedLimits(state.limits, changes);
    const isSame = JSON.stringify(limits) === JSON.stringify(state.limits);
    const next = isSame ? state : { ...state, limits, changedAtMs: nowMs };
    return { state: next, reply: true, effects: [] };
  },
};

export function draftOfTenant(id: ActorId, state: TenantState): Omit<Draft, "shard"> {
  return {
    id,
    kind: TENANT_KIND,
    createdAtMs: state.changedAtMs,
    body: "{}",
    ...tenantBehaviour.encode(state),
  };
}

/** Throws a `corrupt` fault. */
export function decodeTenant({ id, head }: Snapshot): TenantState {
  return decoded(id, "a tenant's limits", () => {
    const state: TenantState = withFields(JSON.parse(head), {
      pattern: "string",
      key: "string",
      changedAtMs: "number",
    });
    if (!areSetLimits(state.limits)) throw new TypeError("its limits are not valid");
    return state;
  });
}
