/**
 * TypeWriter: GraphQL types from the schemas of the API.
 *
 * Intuition: what a field is, is told by its schema: a moment, an id, a span. Objects within objects are `JSON`, unless
 * the table says by which name GraphQL knows them; then they are types of their own.
 * @module
 */
import type { z } from "../../deps.ts";
import {
  type JsonSchema,
  jsonSchemaOf,
  type NamedSchemas,
  nameOf,
  resolved,
  typesOf,
} from "../docs/json_schema.ts";

/** One type. */
export interface TypeSource {
  readonly schema: z.ZodType;
  /** Further fields, as GraphQL writes them. */
  readonly more?: string;
  /** Fields that GraphQL has no use for. */
  readonly without?: readonly string[];
}

/** What the schemas don't say. */
export interface TypeHints {
  /** How GraphQL calls things: by their place (`Job.waiting`, or `*.order` for all), or by the name of their schema. */
  readonly names: Readonly<Record<string, string>>;
  /** By type, fields of answers that are there whoever asks; of others it is `id`. */
  readonly always: Readonly<Record<string, readonly string[]>>;
}

/** Writes types, and those of the objects within them that have a name. */
export class TypeWriter {
  readonly #written = new Map<string, string>();

  constructor(private readonly hints: TypeHints) {}

  /** The types as GraphQL writes them. */
  get text(): string {
    return [...this.#written.values()].join("\n");
  }

  /** What is answered. */
  type(name: string, source: TypeSource): this {
    this.#write({ name, kind: "type", ...source });
    return this;
  }

  /** What is sent. */
  input(name: string, source: TypeSource): this {
    this.#write({ name, kind: "input", ...source });
    return this;
  }

  /** Returns the fields of what is sent as the arguments of `field`, in parentheses. */
  arguments(field: string, { schema, ...options }: TypeSource): string {
    const { root, named } = jsonSchemaOf(schema, "input");
    return `(\n${this.#fieldsOf(root, { name: field, kind: "input", ...options }, named)})`;
  }

  #write({ name, kind, schema, ...options }: Definition & { readonly schema: z.ZodType }): void {
    const io = kind === "type" ? "output" : "input";
    const { root, named } = jsonSchemaOf(schema, io);
    this.#define(root, { name, kind, ...options }, named);
  }

  #define(schema: JsonSchema, definition: Definition, defs: NamedSchemas): void {
    const { name, kind } = definition;
    if (this.#written.has(name)) return;
    this.#written.set(name, ""); // It may hold itself.
    this.#written.set(name, `${kind} ${name} {\n${this.#fieldsOf(schema, definition, defs)}}`);
  }

  #fieldsOf(schema: JsonSchema, definition: Definition, defs: NamedSchemas): string {
    const { name, kind, more = "", without = [] } = definition;
    const { [name]: always = ["id"] } = this.hints.always;
    const fields = Object.entries(schema.properties ?? {})
      .filter(([field, { not }]) => not === undefined && !without.includes(field))
      .map(([field, property]) => {
        const type = this.#typeOf(property, { place: `${name}.${field}`, kind, defs });
        const isSure = (kind === "input" ? schema.required ?? [] : always).includes(field);
        const { description } = property;
        const about = description === undefined ? "" : `  ${JSON.stringify(description)}\n`;
        return `${about}  ${field}: ${type}${isSure ? "!" : ""}\n`;
      });
    return `${fields.join("")}${more}`;
  }

  #typeOf(schema: JsonSchema, at: Place): string {
    const { place, defs } = at;
    const named = nameOf(schema);
    const { names } = this.hints;
    const known = names[place] ?? names[place.replace(/^\w+/, "*")] ??
      (named === undefined ? undefined : names[named]);
    const whole = resolved(schema, defs);
    const [first, ...others] = (whole.anyOf ?? []).filter(({ type }) => type !== "null");
    if (first !== undefined && others.length === 0) return this.#typeOf(first, at);
    if (whole.type === "array") return `[${this.#typeOf(whole.items!, at)}!]`;
    if (whole.type === "object" && known !== undefined && whole.properties !== undefined) {
      this.#define(whole, { name: known, kind: at.kind }, defs);
    }
    return known ?? scalarOf(whole, place);
  }
}

interface Definition extends Omit<TypeSource, "schema"> {
  readonly name: string;
  readonly kind: "type" | "input";
}

interface Place {
  readonly place: string;
  readonly kind: "type" | "input";
  readonly defs: NamedSchemas;
}

function scalarOf(schema: JsonSchema, place: string): string {
  const { format } = schema;
  const [type, ...others] = typesOf(schema);
  if (others.length > 0) return "Duration";
  switch (type) {
    case "string":
      if (/[.i]ds?$/i.test(place)) return "ID";
      return format === "date-time" ? "DateTime" : "String";
    case "integer":
      return format === "int64" ? "Float" : "Int";
    case "number":
      return "Float";
    case "boolean":
      return "Boolean";
    default:
      return "JSON";
  }
}
