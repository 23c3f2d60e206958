/**
 * Served: the HTTP API: requests and answers, GraphQL, kinds of problems.
 * @module
 */
import { parse } from "../../gateway/graphql/deps.ts";
import { TYPE_DEFS } from "../../gateway/graphql/type_defs.ts";
import { PROBLEM_KINDS } from "../../gateway/http/problem.ts";
import { setup } from "../../gateway/testing/setup.ts";
import { type Json, shapeOfSchema } from "./json_schema.ts";
import { NOTHING, optional, type Shape, shapeOf } from "./shape.ts";

interface Operation {
  readonly operationId: string;
  readonly parameters: readonly {
    readonly name: string;
    readonly in: string;
    readonly required: boolean;
    readonly schema: Json;
  }[];
  readonly requestBody?: { readonly required?: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}

type Content = Readonly<Record<string, { readonly schema: Json }>>;

/** Every route in the OpenAPI document. */
export async function readRoutes(): Promise<Shape> {
  const { json } = await setup().ask("GET /openapi.json?exact=true");
  const { paths, components } = json as unknown as {
    readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
    readonly components: { readonly schemas: Readonly<Record<string, Json>> };
  };
  const read = (schema: Json) =>
    shapeOfSchema(schema, (reference) => components.schemas[reference.split("/").at(-1)!] ?? {});
  const contentOf = (content: Content = {}): Readonly<Record<string, Shape>> =>
    Object.fromEntries(Object.entries(content).map(([type, { schema }]) => [type, read(schema)]));
  const routes: Record<string, Shape> = {};
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      const { operationId, parameters, requestBody, responses } = operation;
      const parts: Record<string, Shape> = { operation: JSON.stringify(operationId) };
      for (const { name, in: place, required, schema } of parameters) {
        parts[`(${place} ${name})`] = required ? read(schema) : optional(read(schema));
      }
      // Either content type of a body is enough.
      for (const [type, shape] of Object.entries(contentOf(requestBody?.content))) {
        parts[`(${type})`] = optional(shape);
      }
      for (const [status, { content }] of Object.entries(responses)) {
        parts[status] = shapeOf(["answer"], contentOf(content));
      }
      routes[`${method.toUpperCase()} ${path}`] = shapeOf(["route"], parts);
    }
  }
  return shapeOf(["routes"], routes);
}

/** The GraphQL schema. */
export function readGraph(): Shape {
  const types: Record<string, Shape> = {};
  for (const definition of parse(TYPE_DEFS).definitions) {
    if (!("name" in definition) || definition.name === undefined) continue;
    const name = definition.name.value;
    if (definition.kind === "EnumTypeDefinition") {
      const values = (definition.values ?? []).map((one) => JSON.stringify(one.name.value));
      types[name] = shapeOf(values);
    } else if (definition.kind === "InputObjectTypeDefinition") {
      const fields = (definition.fields ?? []).map((field) => [
        `(${field.name.value})`,
        typeShape(field.type, field.defaultValue !== undefined),
      ]);
      types[name] = shapeOf(["input"], Object.fromEntries(fields));
    } else if (definition.kind === "ObjectTypeDefinition") {
      const fields = (definition.fields ?? []).map((field) => {
        const given = (field.arguments ?? []).map((one) => [
          `(${one.name.value})`,
          typeShape(one.type, one.defaultValue !== undefined),
        ]);
        const words = [typeShape(field.type, false)].flatMap((text) => text.split(" | "));
        return [field.name.value, shapeOf(words, Object.fromEntries(given))];
      });
      types[name] = shapeOf(["type"], Object.fromEntries(fields));
    } else types[name] = "scalar";
  }
  return shapeOf(["schema"], types);
}

interface TypeNode {
  readonly kind: string;
  readonly name?: { readonly value: string };
  readonly type?: TypeNode;
}

function typeShape(type: TypeNode, hasDefault: boolean): string {
  if (type.kind === "NonNullType" && !hasDefault) return typeText(type.type!);
  return shapeOf([typeText(type).replace(/!$/, ""), NOTHING]) as string;
}

function typeText({ kind, name, type }: TypeNode): string {
  if (kind === "NonNullType") return `${typeText(type!)}!`;
  return kind === "ListType" ? `[${typeText(type!)}]` : name?.value ?? "";
}

/** Every kind of refusal, with its status. */
export function readProblems(): Shape {
  const kinds = Object.entries(PROBLEM_KINDS).map(([kind, [status]]) => [kind, `${status}`]);
  return shapeOf(["kinds"], Object.fromEntries(kinds));
}
