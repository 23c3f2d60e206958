/**
 * TenantSchemas: the requests and answers about tenants' limits over many queues.
 * @module
 */
import { z } from "../../deps.ts";
import { cursor } from "../jobs/job_filter.ts";
import { LIST_LIMIT_MAX } from "../limits.ts";
import { CONCURRENCY_MAX, rateLimit } from "../queues/queue_settings.ts";
import { userDefinedName, wholeText } from "../schemas/fields.ts";
import { cursorResponseSchema, rate, warnings } from "../schemas/responses.ts";

const OR_NONE = '"none" for no limit, or null for the default';
const CONCURRENCY_RULE = `must be a whole number from 1 to ${CONCURRENCY_MAX}, ${OR_NONE}. ` +
  "To stop a tenant, pause it";
const RATE_RULE = `must be like {"limit":100,"per":"minute"}, ${OR_NONE}`;
const none = z.literal("none");

/** Says which field of a rate is wrong, which a union would leave out. */
function rateError({ errors }: { readonly errors?: readonly z.core.$ZodIssue[][] }): string {
  const [issue] = errors?.[0] ?? [];
  return issue?.path.length ? `its ${issue.path.join(".")} ${issue.message}` : RATE_RULE;
}

export const tenantQuery = z.strictObject({
  namespace: userDefinedName.optional().meta({
    description:
      "The limits that count only the jobs of the queue NAME and all queues NAME.*. Default: " +
      "all queues of the API key.",
  }),
});

export const tenantListQuery = tenantQuery.extend({
  limit: wholeText(1, LIST_LIMIT_MAX).optional(),
  cursor,
});

/** Fields that are left out stay as they are. */
export const tenantUpdateSchema = z.strictObject({
  concurrency: z.union([
    z.int(CONCURRENCY_RULE).min(1, CONCURRENCY_RULE).max(CONCURRENCY_MAX, CONCURRENCY_RULE),
    none,
  ], CONCURRENCY_RULE).nullable().optional().meta({
    description: `How many jobs of a tenant may run at once; ${OR_NONE}.`,
  }),
  rate: z.union([rateLimit, none], { error: rateError }).nullable().optional().meta({
    description: `How fast the jobs of a tenant may start; ${OR_NONE}.`,
  }),
}).refine((limits) => Object.keys(limits).length > 0, "set concurrency, rate or both")
  .meta({ id: "TenantUpdate" });

const limits = {
  namespace: z.string().nullable().meta({
    description: "The namespace whose jobs the limits count; null: all queues.",
  }),
  concurrency: z.int().nullable().meta({ description: "The limit in force; null: none." }),
  rate,
};

const source = z.enum(["tenant", "default", "configuration"]).nullable();

const defaults = {
  ...limits,
  limitsFrom: z.strictObject({ concurrency: source, rate: source }).meta({
    id: "TenantLimitSources",
    description:
      "Where each limit was set: for this `tenant`, as the `default` by `PUT /tenants`, or in the " +
      "`configuration`; null: nowhere.",
  }),
  wider: z.array(z.strictObject(limits).meta({ id: "WiderTenantLimits" })).optional().meta({
    description:
      "The limits over all queues, or over a wider namespace, which apply as well. Absent if " +
      "there are none, and in the items of a list.",
  }),
  warnings,
};

export const tenantSchema = z.strictObject({
  key: z.string().meta({ description: "The `concurrencyKey` of its jobs." }),
  ...defaults,
  inUse: z.strictObject({
    running: z.int().meta({ description: "Its running jobs in these queues, on all nodes." }),
  }),
}).meta({ id: "Tenant" });

export const tenantDefaultsSchema = z.strictObject(defaults).meta({ id: "TenantDefaults" });

export const tenantsSchema = z.strictObject({
  ...defaults,
  namespaces: z.array(z.string()).meta({
    description: "The API key's namespaces in which limits for tenants are set.",
  }),
  tenants: z.array(tenantSchema).meta({
    description: "Those with limits of their own, the oldest first.",
  }),
  cursor: cursorResponseSchema,
}).meta({ id: "Tenants" });
