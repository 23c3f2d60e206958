/**
 * Reference: the tables of all fields, for `docs/reference/configuration.md`, generated from the schema, so that they always
 * agree.
 *
 * @module
 */
import { configJsonSchema } from "./schema.ts";

/** One field as documented. */
export interface FieldReference {
  readonly path: string;
  readonly type: string;
  readonly fallback: string;
  readonly unit: string;
  readonly about: string;
}

/** The page's headings, each with the top-level fields that stand under it. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  "Node and cluster: ports, roles and slots": ["node", "cluster"],
  "Store and shards": ["store", "shards"],
  "Handlers and sandboxes": ["handlers", "executors"],
  "Workers and jobs": ["workers", "jobs"],
  "Queues: concurrency and rate limits": ["queues", "tenants"],
  "Schedules": ["calendars", "schedules"],
  "Security: API keys, JWTs, sign-in and quotas": ["security", "namespaces"],
  "Secrets of jobs": ["secrets"],
  "Brokers": ["connections", "sources"],
  "Alerts": ["alerts"],
  "Webhooks and the egress proxy": ["webhooks", "egress"],
  "Retention, payload size and shutdown": ["retention", "limits", "timings"],
  "Logs, metrics and traces": ["log", "telemetry", "dashboard"],
};

/** The text of the JSON Schema file. */
export function schemaFileText(): string {
  return `${JSON.stringify(configJsonSchema(), null, 2)}\n`;
}

type Schema = Readonly<Record<string, unknown>>;

/** Every field that isn't deprecated, in the schema's order. */
export function fieldReferences(): FieldReference[] {
  return walk(configJsonSchema(), "");
}

/** A heading and a table for each section. Throws if a field is in none. */
export function referenceSections(): string {
  return [...Map.groupBy(fieldReferences(), ({ path }) => sectionOf(path))]
    .map(([title, fields]) => `### ${title}\n\n${tableOf(fields)}`).join("\n\n");
}

function sectionOf(path: string): string {
  const [top = ""] = path.split(".");
  const section = Object.entries(SECTIONS).find(([, fields]) => fields.includes(top));
  if (section === undefined) throw new Error(`add "${top}" to SECTIONS in config/reference.ts`);
  return section[0];
}

/** The fields as a Markdown table. */
function tableOf(fields: readonly FieldReference[]): string {
  const rows = fields.map((field) =>
    `| ${[`\`${field.path}\``, field.type, field.fallback, field.unit, field.about].join(" | ")} |`
  );
  return ["| Field | Type | Default | Unit | Meaning |", "| --- | --- | --- | --- | --- |", ...rows]
    .join("\n");
}

function walk(schema: Schema, path: string): FieldReference[] {
  if (schema["deprecated"] === true) return [];
  if (typeof schema["description"] === "string") {
    return [referenceOf(schema, path), ...inside(schema, path)];
  }
  return inside(schema, path);
}

function inside(schema: Schema, path: string): FieldReference[] {
  const under = (name: string) => (path === "" ? name : `${path}.${name}`);
  const properties = (schema["properties"] ?? {}) as Record<string, Schema>;
  const named = Object.entries(properties)
    .filter(([name]) => name !== "$schema")
    .flatMap(([name, inner]) => walk(inner, under(name)));
  const any = schema["additionalProperties"];
  const items = schema["items"];
  const either = Array.isArray(schema["anyOf"]) ? schema["anyOf"] as readonly Schema[] : [];
  return [
    ...named,
    ...either.flatMap((one) => inside(one, path)),
    ...(isSchema(any) ? walk(any, under("*")) : []),
    ...(isSchema(items) ? walk(items, `${path}[]`) : []),
  ];
}

function referenceOf(schema: Schema, path: string): FieldReference {
  const relation = schema["relation"];
  const about = [schema["description"], relation].filter((text) => text !== undefined).join(" ");
  return {
    path,
    type: typeOf(schema),
    fallback: "default" in schema ? `\`${JSON.stringify(schema["default"])}\`` : "–",
    unit: typeof schema["unit"] === "string" ? schema["unit"] : "–",
    about,
  };
}

function typeOf(schema: Schema): string {
  const { type, anyOf } = schema;
  const choices = schema["enum"];
  if (Array.isArray(choices)) return choices.map((choice) => `\`${choice}\``).join(", ");
  if (Array.isArray(anyOf)) return anyOf.map((one) => typeOf(one as Schema)).join(" or ");
  if (Array.isArray(type)) return type.join(" or ");
  if (type === "array") {
    return isSchema(schema["items"]) ? `list of ${typeOf(schema["items"])}` : "list";
  }
  if (typeof type !== "string") return "see text";
  const { minimum, maximum } = schema;
  const bounded = typeof maximum === "number" && maximum < Number.MAX_SAFE_INTEGER;
  return bounded ? `${type}, ${minimum} to ${maximum}` : type;
}

function isSchema(value: unknown): value is Schema {
  return typeof value === "object" && value !== null;
}
