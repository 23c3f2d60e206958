/**
 * ForGenerator: the portable document, without what one generator of OpenAPI Generator gets wrong.
 *
 * These changes aren't in the portable document itself, because each would change methods or types that work in the
 * clients of other languages.
 * @module
 */
import { type JsonSchema, type NamedSchemas, resolved, typesOf } from "./json_schema.ts";
import type { Json, OpenApiDocument } from "./openapi.ts";
import { everywhere, mapValues, noted, type Rule, withSchemas } from "./rewriting.ts";

type Change = (document: OpenApiDocument) => OpenApiDocument;

const CHANGES = {
  java: [queryUnionsAs("array")],
  ruby: [optionalUntypedBodies, integersInUnions],
  // C# would join a list with commas, and the node would read it as one value.
  csharp: [queryUnionsAs("string"), untypedUnions, onlyBearer],
} satisfies Record<string, readonly Change[]>;

/** Adapts the portable document to the generator of this name. */
export function documentFor(
  generator: keyof typeof CHANGES,
  portable: OpenApiDocument,
): OpenApiDocument {
  const changes: readonly Change[] = CHANGES[generator];
  return changes.reduce((document, change) => change(document), portable);
}

/** Java and C# write a union into the query as the debugging text of its class, so only one member stays. */
function queryUnionsAs(type: "array" | "string"): Change {
  const narrowed = (schema: JsonSchema): JsonSchema => {
    const { anyOf, ...rest } = schema;
    const member = anyOf?.find((one) => one.type === type);
    return member === undefined ? schema : { ...rest, ...member };
  };
  return (document) =>
    withOperations(document, ({ parameters }) => withSchemas({ parameters }, narrowed));
}

/** Ruby raises a `NameError` for a required body that may be any JSON, such as a signal's. */
function optionalUntypedBodies(document: OpenApiDocument): OpenApiDocument {
  return withOperations(document, ({ requestBody }) => {
    const body = requestBody as { content: Record<string, { schema: JsonSchema }> } | undefined;
    const schema = body?.content["application/json"]?.schema;
    return schema !== undefined && isUntyped(resolved(schema, document.components.schemas))
      ? { requestBody: { ...body, required: false } }
      : {};
  });
}

/** In a union, Ruby takes `number` for `Float` alone, and reads an integer, such as an error's code, as nil. */
function integersInUnions(document: OpenApiDocument): OpenApiDocument {
  return withRule(document, (schema) => {
    const types = membersOf(schema).flatMap(typesOf);
    if (types.length < 2 || !types.includes("number") || types.includes("integer")) return schema;
    return schema.anyOf === undefined
      ? { ...schema, type: [schema.type ?? [], "integer"].flat() }
      : { ...schema, anyOf: [...schema.anyOf, { type: "integer" }] };
  });
}

/** C#'s classes for unions don't compile, or write other JSON. An untyped value is written as it is given. */
function untypedUnions(document: OpenApiDocument): OpenApiDocument {
  const named: NamedSchemas = document.components.schemas;
  const kept = Object.entries(document.components.schemas).filter(([, one]) =>
    membersOf(one).length < 2
  );
  const components = { ...document.components, schemas: Object.fromEntries(kept) };
  return withRule({ ...document, components }, (schema) => {
    const members = membersOf(resolved(schema, named));
    if (members.length < 2 && !members.some(isUntyped)) return schema;
    const { description } = schema;
    const untyped: JsonSchema = description === undefined ? {} : { description };
    if (members.some(isUntyped)) return untyped;
    const types = new Set(members.flatMap((one) => typesOf(resolved(one, named))));
    return noted(untyped, `Type: ${[...types].join(" or ")}.`);
  });
}

/** C# demands a token for every scheme, and by default writes `Bearer` into `X-API-Key` too. */
function onlyBearer(document: OpenApiDocument): OpenApiDocument {
  const { apiKey: _, ...securitySchemes } = document.components.securitySchemes;
  return withOperations(
    { ...document, components: { ...document.components, securitySchemes } },
    ({ security }) => ({ security: (security as Json[]).filter((one) => "bearer" in one) }),
  );
}

/** The alternatives that a schema allows, apart from null. */
function membersOf(schema: JsonSchema): readonly JsonSchema[] {
  return (schema.anyOf ?? schema.oneOf)?.filter(({ type }) => type !== "null") ??
    typesOf(schema).map((type) => ({ type }));
}

function isUntyped({ type, $ref, anyOf, oneOf, allOf }: JsonSchema): boolean {
  return (type ?? $ref ?? anyOf ?? oneOf ?? allOf) === undefined;
}

/** Applies the rule to every schema of the document. */
function withRule(document: OpenApiDocument, rule: Rule): OpenApiDocument {
  const rewrite = (schema: JsonSchema) => ({ ...everywhere([rule])(schema, "") });
  const schemas = mapValues(document.components.schemas, rewrite);
  return withOperations(
    { ...document, components: { ...document.components, schemas } },
    (operation) => withSchemas(operation, rewrite),
  );
}

/** Replaces the fields of each operation that `change` returns. */
function withOperations(
  document: OpenApiDocument,
  change: (operation: Json) => Json,
): OpenApiDocument {
  const changed = (operation: Json): Json => ({ ...operation, ...change(operation) });
  return { ...document, paths: mapValues(document.paths, (item) => mapValues(item, changed)) };
}
