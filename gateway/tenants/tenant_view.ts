/**
 * TenantView: tenants' limits as the API shows them.
 * @module
 */
import type { RunLimits } from "../../actors/limiter/limits.ts";
import { namespacesOver } from "../../actors/queue/namespaces.ts";
import type { SetLimits } from "../../actors/tenant/limits.ts";
import type { z } from "../../deps.ts";
import type {
  CommonLimits,
  TenantRecord,
  TenantsScope,
} from "../../services/tenants/tenant_service.ts";
import { limitsView } from "../queues/limits_view.ts";
import type { tenantDefaultsSchema, tenantSchema } from "./tenant_schemas.ts";

type DefaultsView = z.output<typeof tenantDefaultsSchema>;
type Limited = Pick<CommonLimits, "namespace" | "limits">;

const NAMES = ["concurrency", "rate"] as const;

export function defaultsView(common: CommonLimits): DefaultsView {
  const warnings = NAMES.filter((name) => isOverridden(common, name)).map((name) =>
    `the default ${name} was set through the API, so tenants.${name} of cluster.json doesn't ` +
    "apply until you remove it"
  );
  return {
    ...placedView(common),
    limitsFrom: sourcesOf(common),
    ...(warnings.length > 0 && { warnings }),
  };
}

export function tenantView(
  tenant: TenantRecord,
  common: CommonLimits,
): z.output<typeof tenantSchema> {
  return {
    key: tenant.key,
    ...placedView(tenant),
    limitsFrom: sourcesOf(common, tenant.own),
    inUse: { running: tenant.running },
  };
}

/** The limits of the scopes around `scope`, the widest first. It shows nothing of their jobs. */
export async function widerView(
  { namespace }: TenantsScope,
  read: (scope: TenantsScope) => Promise<Limited>,
): Promise<Pick<DefaultsView, "wider">> {
  if (namespace === undefined) return {};
  const names = namespacesOver(namespace).filter((one) => one !== namespace).toSorted();
  const all = await Promise.all([undefined, ...names].map((namespace) => read({ namespace })));
  const wider = all.filter(({ limits }) => NAMES.some((name) => limits[name] !== null));
  return wider.length === 0 ? {} : { wider: wider.map(placedView) };
}

function placedView({ namespace, limits }: Limited) {
  return { namespace, ...limitsView(limits) };
}

function sourcesOf({ own, configured }: CommonLimits, ofTenant?: SetLimits) {
  const sourceOf = (name: keyof RunLimits) => {
    if (ofTenant && ofTenant[name] !== null) return "tenant" as const;
    if (own[name] !== null) return "default" as const;
    return configured[name] === null ? null : "configuration" as const;
  };
  return { concurrency: sourceOf("concurrency"), rate: sourceOf("rate") };
}

function isOverridden({ own, configured }: CommonLimits, name: keyof RunLimits): boolean {
  return own[name] !== null && configured[name] !== null;
}
