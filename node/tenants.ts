/**
 * Tenants of a node: applies their limits over many queues, and makes their service.
 * @module
 */
import type { ActorHost } from "../actors/host_driver.ts";
import { UNLIMITED } from "../actors/limiter/limits.ts";
import type { NodeSettings } from "../actors/node_settings.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import { TenantService } from "../services/tenants/tenant_service.ts";
import type { Allows } from "../services/versions/version_gate.ts";
import type { Slots } from "../dispatch/slots.ts";
import type { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";

export interface TenantsOptions {
  readonly host: ActorHost;
  readonly settings: Pick<NodeSettings, "tenants">;
  /** The host must keep it. */
  readonly queues: QueueSettingsCache;
  readonly slots: Slots;
  readonly permits: PermitsDriver;
  readonly allows: Allows;
}

/** Before the runtime's start. */
export function applyTenants(options: TenantsOptions): TenantService {
  const { host: { clock, system }, queues, allows, settings } = options;
  return new TenantService({
    clock,
    system,
    queues,
    allows,
    configured: settings.tenants ?? UNLIMITED,
    nodes: {
      running: (lanes) => Promise.resolve(lanes.map(() => 0)),
      changed: async (_, known) => void await known,
    },
  });
}
