/**
 * Compares an observer's answers with the exact OpenAPI document.
 * @module
 */
import type { Client } from "../../support/client.ts";
import type { Findings } from "./checker.ts";

interface Schema {
  readonly $ref?: string;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

interface Described {
  readonly operationId: string;
  readonly responses: Record<
    200,
    { description: string; content: Record<string, { schema: Schema }> }
  >;
}

interface Document {
  readonly paths: Record<string, { readonly get?: Described }>;
  readonly components: { readonly schemas: Record<string, Schema> };
}

/** The fields of the answers that the document lacks, and the required ones that are absent without its saying so. */
export async function undocumented(client: Client, { answers }: Findings): Promise<string[]> {
  const { paths, components } = (await client.get<Document>("/openapi.json?exact=true")).body;
  const faults = new Set<string>();
  for (const { request: { operation, scopes }, status, text } of answers) {
    if (status !== 200 || !scopes?.includes("observe")) continue;
    const { description, content } = Object.values(paths)
      .find(({ get }) => get?.operationId === operation)!.get!.responses[200];
    const compare = (value: unknown, schema: Schema, place: string): void => {
      if (typeof value !== "object" || value === null) return;
      const name = schema.$ref?.split("/").at(-1);
      if (name) return compare(value, components.schemas[name]!, name);
      const { anyOf, items, properties, required = [] } = schema;
      for (const form of anyOf ?? []) compare(value, form, place);
      if (Array.isArray(value)) {
        return value.forEach((item) => items && compare(item, items, place));
      }
      if (properties === undefined) return;
      for (const field of required.filter((one) => !(one in value))) {
        if (description.includes(`\`${place}.${field}\``)) continue;
        faults.add(`${operation} lacks ${place}.${field}`);
      }
      for (const [field, inner] of Object.entries(value)) {
        if (field in properties) compare(inner, properties[field]!, `${place}.${field}`);
        else faults.add(`${operation} has ${place}.${field}`);
      }
    };
    compare(JSON.parse(text), content["application/json"]!.schema, operation);
  }
  return [...faults];
}
