/**
 * The commands that show, set and remove tenants' limits over all queues.
 * @module
 */
import { segment } from "../../sdk/typescript/client/address.ts";
import type { Tenant, TenantDefaults, Tenants } from "../../sdk/typescript/client/api_types.ts";
import {
  type Answer,
  type Commands,
  givenAny,
  jsonBody,
  queryText,
  type Request,
  type Values,
} from "../command.ts";
import { pageText, table } from "../table.ts";
import { limitsOf } from "./queue_command.ts";
import { rateText, setText } from "./queue_limits_text.ts";

const SETTING = {
  options: ["concurrency", "rate", "burst", "reset", "namespace"],
  meanings: {
    concurrency: "maximum jobs of a tenant running at once; none: no limit; default: unset it",
    rate: "rate limit: a tenant's job starts per interval; none: no limit; default: unset it",
    burst: "how many jobs may start at once under --rate; 1 spaces them evenly",
    reset: "unset both limits",
    namespace: "the limits that count only the jobs of the queue NAME and all queues NAME.*",
  },
} as const;

const SOURCES = { tenant: "its own", default: "default", configuration: "cluster.json" };

export const TENANT_COMMANDS: Commands = {
  "tenant limit": {
    takes: "KEY",
    summary: "show or change the limits of a concurrency key over all queues",
    examples: [
      "tenant limit acme --concurrency 10 --rate 600/minute",
      "tenant limit acme",
      "tenant limit acme --rate none --namespace reports",
      "tenant limit acme --reset",
    ],
    ...SETTING,
    request: ([key = ""], values) => ({
      ...changeOf(values),
      path: `/tenant/${segment(key)}${queryText({ namespace: values.namespace })}`,
      show: tenantText,
    }),
  },
  "tenant default": {
    summary: "show or change the limits of each tenant that doesn't have its own",
    examples: ["tenant default --concurrency 2", "tenant default", "tenant default --reset"],
    ...SETTING,
    request: (_, values) => ({
      ...changeOf(values),
      path: `/tenants${queryText({ namespace: values.namespace })}`,
      show: (answer) => limitsLines("each tenant", answer as TenantDefaults).join("\n"),
    }),
  },
  "tenant limits": {
    summary: "list the tenants that have limits of their own",
    examples: ["tenant limits", "tenant limits --namespace reports"],
    options: ["namespace", "limit", "cursor"],
    meanings: { namespace: SETTING.meanings.namespace },
    request: (_, { namespace, limit, cursor }) => ({
      path: `/tenants${queryText({ namespace, limit, cursor })}`,
      show: listText,
    }),
  },
};

/** Empty: the limits are only read. */
function changeOf(values: Values): Partial<Request> {
  const limit = (name: "concurrency" | "rate") => {
    const text = values[name];
    if (text === "default" || text === "none") return text === "none" ? text : null;
    return limitsOf({ [name]: text, ...(name === "rate" && { burst: values.burst }) }, "")[name];
  };
  const limits = givenAny({ concurrency: limit("concurrency"), rate: limit("rate") });
  if (values.burst !== undefined && !values.rate?.includes("/")) {
    throw new Error("--burst needs a rate limit, such as --rate 10/second");
  }
  if (limits === undefined) return values.reset ? { method: "DELETE" } : {};
  if (values.reset) throw new Error("--reset can't be used together with limits");
  return { method: "PUT", ...jsonBody(limits) };
}

function tenantText(answer: Answer): string {
  const tenant = answer as Tenant;
  return [...limitsLines(tenant.key, tenant), `in use  ${tenant.inUse.running} running`].join("\n");
}

function listText(answer: Answer): string {
  const page = answer as Tenants;
  const rows = page.tenants.map((one) => [one.key, String(one.inUse.running), ...limitCells(one)]);
  const others = page.namespaces.filter((one) => one !== page.namespace);
  return [
    ...limitsLines("each tenant", page),
    pageText(table(rows, ["TENANT", "RUNNING", "CONCURRENCY", "RATE"]), page.cursor) ||
    "no tenant has limits of its own",
    ...others.length > 0 ? [`further limits with --namespace: ${others.join(", ")}`] : [],
  ].join("\n");
}

function limitsLines(whose: string, limits: TenantDefaults): string[] {
  const [concurrency, rate] = limitCells(limits);
  return [
    `${whose} in ${placeText(limits)}  concurrency ${concurrency}, rate ${rate}`,
    ...(limits.wider ?? []).map((one) => `also, in ${placeText(one)}  ${setText(one)}`),
  ];
}

function limitCells({ concurrency, rate, limitsFrom }: TenantDefaults): string[] {
  const cell = (text: string | number | null, from: keyof typeof SOURCES | null) =>
    `${text ?? "none"}${from === null ? "" : ` (${SOURCES[from]})`}`;
  return [cell(concurrency, limitsFrom.concurrency), cell(rate && rateText(rate), limitsFrom.rate)];
}

function placeText({ namespace }: Pick<TenantDefaults, "namespace">): string {
  return namespace === null ? "all queues" : `namespace ${namespace}`;
}
