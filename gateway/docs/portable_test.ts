/**
 * Checks that `/openapi.json` has nothing that breaks a generated client. `tests/sdk/generated` runs real ones.
 * @module
 */
import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";
import { type JsonSchema, type NamedSchemas, nameOf, typesOf } from "./json_schema.ts";
import type { OpenApiDocument } from "./openapi.ts";

const { ask } = setup();
const served = (await ask("GET /openapi.json")).json as OpenApiDocument;

/** Every object in `value` and in what it refers to, with its path. */
function partsOf(value: unknown, path: string, found = new Map<JsonSchema, string>()) {
  if (typeof value !== "object" || value === null || found.has(value)) return found;
  // The keys of these two are names, not keywords.
  if (!/\.(properties|responses)$/.test(path)) found.set(value, path);
  const name = nameOf(value);
  if (name !== undefined) partsOf(served.components.schemas[name], name, found);
  for (const [key, part] of Object.entries(value)) partsOf(part, `${path}.${key}`, found);
  return found;
}

function partsOfOperations(field: string): Map<JsonSchema, string> {
  const found = new Map<JsonSchema, string>();
  for (const operation of Object.values(served.paths).flatMap((item) => Object.values(item))) {
    partsOf(operation[field], `${operation.operationId}.${field}`, found);
  }
  return found;
}

const ALL = partsOf(served, "");
const BODIES = partsOfOperations("requestBody");
const ANSWERS = partsOfOperations("responses");

const is = (schema: JsonSchema, type: string) => typesOf(schema).includes(type);
const has = (...keywords: string[]) => (schema: JsonSchema) =>
  keywords.some((one) => one in schema);

const REFUSED: Readonly<Record<string, [typeof ALL, (schema: JsonSchema) => boolean]>> = {
  "default, which clients would send": [ALL, has("default")],
  "keyword that generators misread": [ALL, has("const", "not", "prefixItems", "propertyNames")],
  "list without a schema for its items": [
    ALL,
    (one) => is(one, "array") && typeof one.items !== "object",
  ],
  "enum of anything but words": [
    ALL,
    (one) => (one.enum ?? []).some((value) => typeof value !== "string" || value === ""),
  ],
  "integer that overflows a client's 32 bits": [
    ALL,
    (one) => is(one, "integer") && one.format !== "int64" && (one.maximum ?? Infinity) >= 2 ** 31,
  ],
  "number that Go rounds to 32 bits": [ALL, (one) => is(one, "number") && one.format !== "double"],
  "pattern that Python can't apply": [
    ALL,
    ({ pattern, format }) => pattern !== undefined && (!!format || /\\p\{/i.test(pattern)),
  ],
  "optional list or map that Java sends empty": [
    BODIES,
    ({ properties = {}, required = [] }) =>
      Object.entries(properties).some(([name, field]) => {
        const one: JsonSchema = served.components.schemas[nameOf(field) ?? ""] ?? field;
        const isMap = one.type === "object" && one.properties === undefined;
        return !required.includes(name) && (one.type === "array" || isMap);
      }),
  ],
  "inline allOf, which openapi-python-client takes for an object": [
    ALL,
    ({ allOf = [] }) => allOf.some((one) => one.$ref === undefined),
  ],
  "answer that refuses new fields": [
    ANSWERS,
    (one) => is(one, "object") && !one.additionalProperties,
  ],
  "answer with a union of objects, where Ruby refuses new fields": [
    ANSWERS,
    ({ anyOf = [] }) => anyOf.filter((one) => one.$ref ?? one.properties).length > 1,
  ],
  "answer that refuses new values": [
    ANSWERS,
    has("enum", "oneOf", "pattern", "maximum", "maxLength", "maxItems"),
  ],
};

for (const [construct, [parts, isRefused]] of Object.entries(REFUSED)) {
  Deno.test(`/openapi.json has no ${construct}`, () => {
    assert.ok(parts.size > 500, `only ${parts.size} parts`);
    assert.deepEqual([...parts].filter(([one]) => isRefused(one)).map(([, path]) => path), []);
  });
}

Deno.test("/openapi.json has the schemas and fields of the exact document, and describes what it drops", async () => {
  const exact = (await ask("GET /openapi.json?exact=true")).json as OpenApiDocument;
  const schemas: NamedSchemas = served.components.schemas;
  const fieldsOf = ({ properties = {}, required }: JsonSchema) => ({
    names: Object.keys(properties).filter((name) => properties[name]?.not === undefined),
    required,
  });
  for (const [name, schema] of Object.entries(exact.components.schemas)) {
    assert.deepEqual(fieldsOf(schemas[name]!), fieldsOf(schema), name);
  }
  assert.equal(exact.components.schemas.Job?.additionalProperties, false);
  assert.match(schemas.Job!.properties!.state!.description!, /^Known values: "scheduled", /);
  assert.match(schemas.AlertRuleRequest!.properties!.group!.description!, /\. Default: "500ms"\.$/);
});
