/**
 * Tenants' limits over many queues: `GET|PUT|DELETE /tenants` for the default, and `/tenant/{key}` for one tenant.
 *
 * Invariant: tenant.TR1. A key with namespaces changes only limits that count jobs of its namespaces. Wider limits apply
 * beside them, so it can lift none.
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import { namespaceOfPattern } from "../../actors/queue/pauses.ts";
import { z } from "../../deps.ts";
import {
  type CommonLimits,
  scopeFor,
  type TenantRecord,
  type TenantService,
  type TenantsScope,
} from "../../services/tenants/tenant_service.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { invalid, Problem } from "../http/problem.ts";
import { type Route, route } from "../http/route.ts";
import { LIST_LIMIT_DEFAULT } from "../limits.ts";
import { openCursor, sealCursor } from "../routes/cursor.ts";
import { BAD_CURSOR } from "../routes/page.ts";
import { tagText } from "../schemas/fields.ts";
import {
  tenantDefaultsSchema,
  tenantListQuery,
  tenantQuery,
  tenantSchema,
  tenantsSchema,
  tenantUpdateSchema,
} from "./tenant_schemas.ts";
import { defaultsView, tenantView, widerView } from "./tenant_view.ts";

const READS = { access: { scope: "read", over: "queues" }, tag: "queues" } as const;
const WRITES = {
  access: { scope: "admin", over: "queues" },
  tag: "queues",
  query: tenantQuery,
} as const;

const params = z.strictObject({
  key: tagText.meta({ description: "A `concurrencyKey`. Write `/` as `,` or `%2F`." }),
});

const APPLIES =
  "A field that is left out stays as it is. The limits apply beside those of queues, " +
  "also to jobs that are waiting. Running jobs continue.";

export function tenantRoutes(tenants: TenantService): Route[] {
  return [listRoute(tenants), ...defaultsRoutes(tenants), ...oneTenantRoutes(tenants)];
}

function listRoute(tenants: TenantService): Route {
  return route({
    ...READS,
    method: "GET",
    path: "/tenants",
    id: "listTenants",
    summary: "Get the default limits of tenants, and list the tenants that have their own",
    query: tenantListQuery,
    responses: { 200: { description: "The default, and one page", schema: tenantsSchema } },
    handle: ({ query }, caller) =>
      inScope(query, caller, async (scope) => {
        const terms = `tenants ${scope.namespace ?? ""}`;
        const cursor = query.cursor && openCursor(query.cursor, terms);
        if (query.cursor && cursor === undefined) return BAD_CURSOR;
        const [common, page, namespaces] = await Promise.all([
          tenants.common(scope),
          tenants.list({ ...scope, limit: query.limit ?? LIST_LIMIT_DEFAULT, cursor }),
          namespacesWithLimits(caller),
        ]);
        return {
          ...await shownDefaults(tenants, scope, common),
          namespaces,
          tenants: page.tenants.map((one) => tenantView(one, common)),
          cursor: page.cursor === null ? null : sealCursor(page.cursor, terms),
        };
      }),
  });
}

function defaultsRoutes(tenants: TenantService): Route[] {
  const path = "/tenants";
  const responses = { 200: { description: "The default limits", schema: tenantDefaultsSchema } };
  return [
    route({
      ...WRITES,
      method: "PUT",
      path,
      id: "setTenantDefaults",
      summary: "Set the default limits, which each tenant has over all queues",
      description: `${APPLIES} Null: the limit of the configuration applies.`,
      body: { schema: tenantUpdateSchema },
      responses,
      handle: ({ query, body, sent, raw }, caller) =>
        inScope(query, caller, async (scope) => {
          noteForAudit(raw, { filter: { ...scope, ...sent as object } });
          const outcome = await tenants.putCommon(scope, body);
          if (outcome.kind === "too-early") return new Problem("not-ready", outcome.why);
          return await shownDefaults(tenants, scope, outcome.value);
        }),
    }),
    route({
      ...WRITES,
      method: "DELETE",
      path,
      id: "deleteTenantDefaults",
      summary: "Remove the default limits of tenants",
      description: "Those of the configuration apply again. Tenants keep their own limits.",
      responses,
      handle: ({ query, raw }, caller) =>
        inScope(query, caller, async (scope) => {
          noteForAudit(raw, { filter: { ...scope } });
          return await shownDefaults(tenants, scope, await tenants.removeCommon(scope));
        }),
    }),
  ];
}

function oneTenantRoutes(tenants: TenantService): Route[] {
  const responses = { 200: { description: "The tenant", schema: tenantSchema } };
  const common = { path: "/tenant/{key}", params, responses };
  return [
    route({
      ...READS,
      ...common,
      method: "GET",
      id: "getTenant",
      summary: "Get a tenant's limits over all queues, and its number of running jobs",
      description: "Every concurrency key is a tenant, also one without jobs or limits.",
      query: tenantQuery,
      handle: ({ params: { key }, query }, caller) =>
        inScope(
          query,
          caller,
          async (scope) => await shownTenant(tenants, scope, await tenants.get({ ...scope, key })),
        ),
    }),
    route({
      ...WRITES,
      ...common,
      method: "PUT",
      id: "setTenant",
      summary: "Set a tenant's own limits over all queues",
      description: `${APPLIES} They may be lower or higher than the default.`,
      body: { schema: tenantUpdateSchema },
      handle: ({ params: { key }, query, body, sent, raw }, caller) =>
        inScope(query, caller, async (scope) => {
          noteForAudit(raw, { filter: { ...scope, ...sent as object } });
          const outcome = await tenants.put({ ...scope, key }, body);
          if (outcome.kind === "too-early") return new Problem("not-ready", outcome.why);
          return await shownTenant(tenants, scope, outcome.value);
        }),
    }),
    route({
      ...WRITES,
      ...common,
      method: "DELETE",
      id: "deleteTenant",
      summary: "Remove a tenant's own limits",
      description: "It has the default limits again. Its jobs stay.",
      handle: ({ params: { key }, query, raw }, caller) =>
        inScope(query, caller, async (scope) => {
          noteForAudit(raw, { filter: { ...scope } });
          return await shownTenant(tenants, scope, await tenants.remove({ ...scope, key }));
        }),
    }),
  ];
}

/** Every route goes through this (tenant.TR1). */
function inScope<Answer>(
  { namespace }: TenantsScope,
  { principal }: Caller,
  handle: (scope: TenantsScope) => Answer,
): Answer | Problem {
  const scope = scopeFor(principal, namespace);
  if (scope !== undefined) return handle(scope);
  const message =
    "is needed, because each namespace of the key counts a tenant's jobs by itself: " +
    `name one of ${principal.namespaces?.join(", ")}`;
  return invalid([{ path: "namespace", message }]);
}

async function namespacesWithLimits({ jobs, principal }: Caller): Promise<string[]> {
  return (await jobs.queueSettings())
    .flatMap(({ name, tenants }) => (tenants && namespaceOfPattern(name)) ?? [])
    .filter((namespace) => covers(principal.namespaces, namespace)).sort();
}

async function shownDefaults(tenants: TenantService, scope: TenantsScope, common: CommonLimits) {
  return { ...defaultsView(common), ...await widerView(scope, (wider) => tenants.common(wider)) };
}

async function shownTenant(tenants: TenantService, scope: TenantsScope, tenant: TenantRecord) {
  const [common, wider] = await Promise.all([
    tenants.common(scope),
    widerView(scope, (one) => tenants.get({ ...one, key: tenant.key })),
  ]);
  return { ...tenantView(tenant, common), ...wider };
}
