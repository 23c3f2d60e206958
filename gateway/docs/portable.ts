/**
 * Portable: the OpenAPI document in the part of JSON Schema that generators of clients understand.
 *
 * Whatever fits the exact document fits this one too. A client from it sends only what its user has set, and accepts
 * the fields and values that later releases add. Defaults and possible values that leave a schema go into its
 * description.
 * @module
 */
import { type JsonSchema, type NamedSchemas, nameOf, resolved, typesOf } from "./json_schema.ts";
import type { Json, OpenApiDocument } from "./openapi.ts";
import { capitalized, everywhere, mapValues, noted, type Rule, withSchemas } from "./rewriting.ts";

/** Durations share this schema, or each field would get a class of its own. */
const NUMBER_OR_STRING = { anyOf: [{ type: "number", format: "double" }, { type: "string" }] };

/** Rewrites the schemas of the exact document. Operations and schemas keep their names. */
export function portableDocument(exact: OpenApiDocument): OpenApiDocument {
  const named: NamedSchemas = exact.components.schemas;
  const operations = Object.values(exact.paths).flatMap((item) => Object.values(item));
  const sent = referredTo(operations.map((one) => [one.parameters, one.requestBody]), named);
  // An answer gets an open copy of a schema that requests use too.
  const unshared: Rule = (schema, place) => {
    const shared = sent.get(nameOf(schema) ?? "");
    return shared === undefined ? schema : { ...answer(shared, place), ...without(schema, "$ref") };
  };
  const added: Record<string, Json> = { NumberOrString: NUMBER_OR_STRING };
  const common = [noDefault, enumOfWords, plainCollection, sizedNumber, plainPattern, plainUnion];
  const request = everywhere([...common, namedUnion, namedCollections(added)]);
  const answer: Rule = everywhere([...common, openToAdditions, commonPart(named), unshared]);

  const operation = ({ responses, ...rest }: Json): Json => ({
    ...withSchemas(rest, (one) => request(one, capitalized(String(rest.operationId)))),
    responses: withSchemas(responses, (one) => answer(one, "")),
    // Java then sets optional parameters by name, and not by their position among up to 21.
    "x-group-parameters": true,
  });
  const schemas = mapValues(
    named,
    (one, name) => ({ ...(sent.has(name) ? request : answer)(one, name) }),
  );
  const paths = mapValues(exact.paths, (item) => mapValues(item, operation));
  return {
    ...exact,
    paths,
    components: { ...exact.components, schemas: { ...schemas, ...added } },
  };
}

/** Clients would send a default, and so override what a handler declares. */
function noDefault(schema: JsonSchema): JsonSchema {
  if (schema.default === undefined) return schema;
  return noted(without(schema, "default"), `Default: ${listed([schema.default])}.`);
}

/** Generators make an identifier of each value, which works only for words. */
function enumOfWords(schema: JsonSchema): JsonSchema {
  const values = schema.const === undefined ? schema.enum : [schema.const];
  if (values === undefined) return schema;
  const rest = without(schema, "const", "enum");
  return values.every((value) => typeof value === "string" && value !== "")
    ? { ...rest, enum: values }
    : noted(rest, `May be ${listed(values)}.`);
}

/** A tuple becomes a list, a map takes any key, and a forbidden field isn't offered. */
function plainCollection(schema: JsonSchema): JsonSchema {
  const { prefixItems, properties, propertyNames } = schema;
  if (prefixItems !== undefined) {
    const types = prefixItems.map(({ type }) => type).join(", ");
    return noted({ ...without(schema, "prefixItems"), items: {} }, `Items: ${types}.`);
  }
  if (propertyNames !== undefined) {
    const map = without(schema, "propertyNames", "required");
    return propertyNames.enum ? noted(map, `Keys: ${listed(propertyNames.enum)}.`) : map;
  }
  if (properties === undefined) return schema;
  const allowed = Object.entries(properties).filter(([, field]) => field.not === undefined);
  return { ...schema, properties: Object.fromEntries(allowed) };
}

/** Without a format, a number gets 32 bits. */
function sizedNumber(schema: JsonSchema): JsonSchema {
  const { minimum = -Infinity, maximum = Infinity } = schema;
  if (typesOf(schema).includes("number")) return { ...schema, format: "double" };
  const isLong = typesOf(schema).includes("integer") && Math.max(-minimum, maximum) >= 2 ** 31;
  return isLong ? { ...schema, format: "int64" } : schema;
}

/** Python would match a pattern against the parsed date, and its patterns have no Unicode classes. */
function plainPattern(schema: JsonSchema): JsonSchema {
  const isPlain = schema.format === undefined && !/\\p\{/i.test(schema.pattern ?? "");
  return isPlain ? schema : without(schema, "pattern");
}

/** A union has each scalar type once, because Java has one method for each. */
function plainUnion(schema: JsonSchema): JsonSchema {
  const { anyOf = [] } = schema;
  const types = anyOf.flatMap((one) =>
    nameOf(one) === "NumberOrString" ? ["number", "string"] : one.type ?? "object"
  );
  const distinct = [...new Set(types)];
  if (distinct.length === types.length || types.includes("object") || types.includes("array")) {
    return schema;
  }
  const type = distinct.length === 1 ? distinct[0]! : distinct;
  const notes = anyOf.flatMap((one) =>
    one.enum ? `May be ${listed(one.enum)}.` : one.description ?? []
  );
  return notes.reduce(noted, sizedNumber({ ...without(schema, "anyOf"), type }));
}

function namedUnion(schema: JsonSchema): JsonSchema {
  if ([schema.type].flat().sort().join() !== "number,string") return schema;
  return { ...without(schema, "type", "format"), $ref: "#/components/schemas/NumberOrString" };
}

/**
 * Java sends an unset list or map as an empty one, which overrides a handler's tags, unless it stands in `allOf`. There,
 * openapi-python-client understands only a reference. So each optional one moves into `added`.
 */
function namedCollections(added: Record<string, Json>): Rule {
  return (schema, place) => {
    if (schema.properties === undefined) return schema;
    const properties = mapValues(schema.properties, (field, key) => {
      const isMap = field.type === "object" && field.properties === undefined;
      if ((!isMap && field.type !== "array") || schema.required?.includes(key)) return field;
      const { description, ...collection } = field;
      const name = place + capitalized(key) + (isMap ? "Map" : "List");
      added[name] = collection;
      return {
        ...(description && { description }),
        allOf: [{ $ref: `#/components/schemas/${name}` }],
      };
    });
    return { ...schema, properties };
  };
}

/** Clients validate answers, and would refuse a new field, a new value or a raised limit. */
function openToAdditions(schema: JsonSchema): JsonSchema {
  const limits = ["minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems"];
  const open = sizedNumber(without(schema, "enum", "pattern", ...limits));
  if (schema.enum !== undefined) return noted(open, `Known values: ${listed(schema.enum)}.`);
  const isClosed = schema.type === "object" && !schema.additionalProperties;
  return isClosed ? { ...open, additionalProperties: true } : open;
}

/**
 * A union of open objects equals the one whose fields all others have too, such as a job's id. Ruby would read the union
 * as nil once a field is added.
 */
function commonPart(named: NamedSchemas): Rule {
  const fieldsOf = (one: JsonSchema) => resolved(one, named).required ?? [];
  return (schema) => {
    const common = schema.anyOf?.find((one, _, all) =>
      fieldsOf(one).length > 0 &&
      all.every((other) => fieldsOf(one).every((field) => fieldsOf(other).includes(field)))
    );
    return common === undefined ? schema : { ...without(schema, "anyOf"), ...common };
  };
}

/** The named schemas that `part` refers to, directly or through others. */
function referredTo(part: unknown, named: NamedSchemas, found = new Map<string, JsonSchema>()) {
  for (const [, name = ""] of JSON.stringify(part).matchAll(/"#\/components\/schemas\/(\w+)"/g)) {
    if (!found.has(name)) referredTo(named[name], named, found.set(name, named[name]!));
  }
  return found;
}

function listed(values: readonly unknown[]): string {
  return values.map((value) => JSON.stringify(value)).join(", ");
}

function without(schema: JsonSchema, ...keywords: string[]): JsonSchema {
  return Object.fromEntries(Object.entries(schema).filter(([key]) => !keywords.includes(key)));
}
