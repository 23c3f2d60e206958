/**
 * Tenants of a node: applies their limits over many queues to its slots and permits, and makes their service.
 *
 * Invariant: tenant.NT1. The limiters hear of every running job of a tenant that has a limit, also if it began without.
 * @module
 */
import type { ActorHost } from "../actors/host_driver.ts";
import { isLimited, UNLIMITED } from "../actors/limiter/limits.ts";
import type { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";
import type { NodeSettings } from "../actors/node_settings.ts";
import { isQueuePattern, queuePattern } from "../actors/queue/pauses.ts";
import { tenantLane, tenantOfLane, tenantsLine, tenantsQueue } from "../actors/tenant/lanes.ts";
import { limitsInForce, NOT_SET } from "../actors/tenant/limits.ts";
import type { Slots } from "../dispatch/slots.ts";
import type { TenantLimits } from "../dispatch/tenant_limits_driver.ts";
import { laneWithoutKey } from "../runtime/snapshot.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import { askUpgraded, limitChangesOf } from "../services/limits/limit_changes_driver.ts";
import {
  type TenantChange,
  type TenantNodes,
  TenantService,
} from "../services/tenants/tenant_service.ts";
import type { Allows } from "../services/versions/version_gate.ts";
import { sharedOf } from "./queues.ts";

/** How often a node of a cluster looks for running jobs whose tenant's limits it should read again, ms. */
const LOOK_EVERY_MS = 1_000;

export interface TenantsOptions {
  readonly host: ActorHost;
  readonly settings: Pick<NodeSettings, "tenants">;
  /** The host must keep it. */
  readonly queues: QueueSettingsCache;
  readonly slots: Slots;
  readonly permits: PermitsDriver;
  readonly tenantLimits: TenantLimits;
  readonly allows: Allows;
}

/** Before the runtime's start. */
export function applyTenants(options: TenantsOptions): TenantService {
  const { host: { clock, system, nodes }, queues, slots, permits, tenantLimits, allows } = options;
  const configured = options.settings.tenants;
  const runningIn = (pattern: string) => [...slots.takenByTenant(pattern).keys()];

  let isLooking = false;
  const look = () => {
    isLooking = tenantLimits.hasAny && !nodes.isAlone;
    if (!isLooking) return;
    for (const name of slots.busyTenants()) tenantLimits.need(name); // (tenant.NT1)
    clock.after(LOOK_EVERY_MS, look);
  };

  const applyPattern = (pattern: string) => {
    const { common: own = NOT_SET, hasOwn = false } = queues.settings(pattern).tenants ?? {};
    const common = limitsInForce(own, pattern === queuePattern() ? configured : UNLIMITED);
    if (!tenantLimits.setPattern(pattern, { common, hasOwn })) return;
    slots.countTenants(tenantLimits.hasAny ? tenantLimits : null);
    const ofKey = (key: string) => {
      const limits = tenantLimits.limitsOf(tenantLane({ pattern, key }));
      return limits && sharedOf(limits, nodes.isAlone);
    };
    const shared = { ...UNLIMITED, perKey: UNLIMITED, queue: tenantsQueue(pattern), version: 0 };
    permits.limit(tenantsLine(pattern), hasOwn || isLimited(common) ? { ...shared, ofKey } : null);
    for (const name of runningIn(pattern)) {
      if (tenantLimits.need(name) === "known") permits.keyLimitsRead(name, false); // (tenant.NT1)
    }
    system.limitsChanged();
    if (!isLooking) look();
  };
  applyPattern(queuePattern());
  queues.onChange(({ name }) => isQueuePattern(name) && applyPattern(name));

  const apply = async ({ pattern, key }: TenantChange) => {
    const isInUse = (name: string) => slots.takenIn(name) > 0 || permits.has(name);
    const own = key === undefined ? undefined : tenantLane({ pattern, key });
    if (own !== undefined) tenantLimits.forget(own);
    const names = own === undefined
      ? [...new Set([...runningIn(pattern), ...permits.lanesIn(tenantsLine(pattern))])]
      : [own].filter(isInUse);
    await tenantLimits.know(names);
    for (const name of own === undefined ? names : [own]) permits.keyLimitsRead(name, true);
    if (own !== undefined) slots.freed(own);
    await Promise.all(names.map((name) => permits.confirmed(name)));
    return names.length > 0;
  };

  const running = (lanes: readonly string[]) => {
    const byLine = new Map<string, ReadonlyMap<string, number>>();
    const takenOf = (lane: string) => slots.takenByTenant(tenantOfLane(lane).pattern);
    return lanes.map((lane) =>
      byLine.getOrInsertComputed(laneWithoutKey(lane), () => takenOf(lane)).get(lane) ?? 0
    );
  };
  const counts = nodes.channel("tenant/running", running);
  const tenantNodes: TenantNodes = {
    async running(lanes) {
      const answers = await askUpgraded(counts, lanes, { clock, nodes });
      return lanes.map((_, at) => answers.reduce((sum, one) => sum + (one?.[at] ?? 0), 0));
    },
    changed: limitChangesOf({ clock, nodes, channel: "tenant/changed", apply }),
  };
  return new TenantService({ clock, system, queues, allows, configured, nodes: tenantNodes });
}
