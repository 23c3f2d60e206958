/**
 * ApiTypes: the OpenAPI document as TypeScript types, for the client and the dashboard.
 * @module
 */
import { type JsonSchema, resolved } from "../../gateway/docs/json_schema.ts";
import type { OpenApiDocument } from "../../gateway/docs/openapi.ts";
import { setup } from "../../gateway/testing/setup.ts";
import { astToString, openapiTS } from "./deps.ts";

const HEADER = `/**
 * ApiTypes: the types of the API. Do not edit: \`deno task docs\` generates them from the OpenAPI document.
 * @module
 */
`;

/** The text of the client's `api_types.ts`, from the document that a gateway serves. */
export async function apiTypesText(): Promise<string> {
  const json = (await setup().ask("GET /openapi.json?exact=true"))
    .json as unknown as OpenApiDocument;
  const types = await openapiTS(JSON.stringify(json, simplified(json)), {
    immutable: true,
    // Requests may leave out a field that has a default.
    defaultNonNullable: false,
    // Each schema is also exported under its own name.
    rootTypes: true,
    rootTypesNoSchemaPrefix: true,
    rootTypesKeepCasing: true,
  });
  return HEADER + astToString(types);
}

/** A JSON replacer that rewrites the two keywords that openapi-typescript ignores: `not` and `propertyNames`. */
function simplified({ components }: OpenApiDocument) {
  return (_key: string, schema: JsonSchema | null): unknown => {
    if (schema?.not !== undefined) return false;
    const names = resolved(schema?.propertyNames ?? {}, components.schemas).enum;
    if (schema === null || names === undefined) return schema;
    const { propertyNames: _, additionalProperties: value, ...rest } = schema;
    return { ...rest, properties: Object.fromEntries(names.map((name) => [name, value])) };
  };
}
