/**
 * Rewriting: applies rules to the schemas of an OpenAPI document.
 * @module
 */
import type { JsonSchema } from "./json_schema.ts";
import type { Json } from "./openapi.ts";

/** `place` says where the schema stands, such as `JobRequestTags`. */
export type Rule = (schema: JsonSchema, place: string) => JsonSchema;

/** Applies the rules in turn to a schema and all schemas in it, the inner ones first. */
export function everywhere(rules: readonly Rule[]): Rule {
  return function rewrite(schema, place): JsonSchema {
    const inner = (one: JsonSchema, key: string | number) =>
      rewrite(one, place + capitalized(`${key}`));
    const { properties, additionalProperties: others, items, anyOf, oneOf } = schema;
    return rules.reduce<JsonSchema>((one, rule) => rule(one, place), {
      ...schema,
      ...(properties && { properties: mapValues(properties, inner) }),
      ...(typeof others === "object" && { additionalProperties: inner(others, "value") }),
      ...(items && { items: inner(items, "item") }),
      ...(anyOf && { anyOf: anyOf.map(inner) }),
      ...(oneOf && { oneOf: oneOf.map(inner) }),
    });
  };
}

/** A part of an operation, with the schemas of its parameters and bodies rewritten. */
export function withSchemas(part: unknown, rewrite: (schema: JsonSchema) => JsonSchema): Json {
  return JSON.parse(
    JSON.stringify(part),
    (key, value) => key === "schema" ? rewrite(value) : value,
  );
}

/** Adds a sentence to the schema's description. */
export function noted(schema: JsonSchema, sentence: string): JsonSchema {
  const before = schema.description?.replace(/\.?$/, ". ") ?? "";
  return { ...schema, description: before + sentence };
}

/** The word with a capital first letter. */
export function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}

/** A record with the same keys and changed values. */
export function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  change: (value: From, key: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([key, one]) => [key, change(one, key)]));
}
