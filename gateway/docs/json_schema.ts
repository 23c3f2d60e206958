/**
 * JsonSchema: as far as zod writes it, for those who make other descriptions of it.
 * @module
 */
import { z } from "../../deps.ts";

/** One schema. */
export interface JsonSchema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly pattern?: string;
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly allOf?: readonly JsonSchema[];
  readonly prefixItems?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | JsonSchema;
  readonly propertyNames?: JsonSchema;
  readonly description?: string;
  /** There where nothing may be given. */
  readonly not?: unknown;
}

/** Schemas by the names by which others refer to them. */
export type NamedSchemas = Readonly<Record<string, JsonSchema>>;

/** What `schema` takes or gives, and the named schemas in it: itself, too, if it has a name. */
export function jsonSchemaOf(
  schema: z.ZodType,
  io: "input" | "output",
): { readonly root: JsonSchema; readonly named: NamedSchemas } {
  const { $defs: named = {}, ...root } = z.toJSONSchema(schema, { io }) as JsonSchema & {
    readonly $defs?: NamedSchemas;
  };
  return { root: resolved(root, named), named };
}

/** The name that `schema` refers to. */
export function nameOf({ $ref }: JsonSchema): string | undefined {
  return $ref?.split("/").at(-1);
}

/** What `schema` refers to; itself if it refers to nothing. */
export function resolved(schema: JsonSchema, named: NamedSchemas): JsonSchema {
  const name = nameOf(schema);
  return name === undefined ? schema : named[name] ?? {};
}

/** The types of a value, but for null. */
export function typesOf({ type }: JsonSchema): readonly string[] {
  return [type ?? []].flat().filter((one) => one !== "null");
}
