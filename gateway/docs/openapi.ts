/**
 * OpenAPI: the 3.1 document, made from the table of routes and the schemas that validate.
 *
 * Intuition: OpenAPI 3.1 schemas are JSON Schema 2020-12, which zod can write. Named schemas become
 * components; everything else stays in place.
 * @module
 */
import { z } from "../../deps.ts";
import type { AccessRequirement } from "../auth/access_requirements.ts";
import { JSON_TYPES } from "../http/body.ts";
import type { Route, RouteResponse } from "../http/route.ts";
import { jobEventSchema } from "../jobs/job_view.ts";
import { describeView } from "../observe/described_views.ts";
import { VIEWS } from "../observe/observed_routes.ts";
import { problemResponseSchema } from "../schemas/responses.ts";

/** A piece of the document. */
export type Json = Readonly<Record<string, unknown>>;

/** Bodies by their media types. */
type Content = Readonly<Record<string, { readonly schema: Json }>>;

/** The document. */
export interface OpenApiDocument extends Json {
  readonly openapi: "3.1.0";
  readonly paths: Readonly<Record<string, Readonly<Record<string, Json>>>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, Json>>;
    readonly securitySchemes: Readonly<Record<string, Json>>;
  };
}

/** Makes the document; once per gateway. `publicUrl`: where the API is for people; null: where the document is. */
export function openApiDocument(
  routes: readonly Route[],
  { version, publicUrl = null }: { readonly version: string; readonly publicUrl?: string | null },
): OpenApiDocument {
  const schemas = new SchemaWriter();
  const problem = {
    "application/problem+json": { schema: schemas.write(problemResponseSchema, "output") },
  };
  // OpenAPI 3.1 cannot describe the events of a stream, so no operation refers to this schema.
  schemas.write(jobEventSchema, "output");
  const paths: Record<string, Record<string, Json>> = {};
  for (const route of routes) {
    const item = paths[route.path] ??= {};
    item[route.method.toLowerCase()] = {
      ...operationJson(route, { schemas, problem }),
      security: securityJson(route.access),
    };
  }
  return {
    openapi: "3.1.0",
    info: {
      title: "Orrery",
      version,
      description:
        "Jobs that run on time and are never lost. Times are ISO 8601 UTC with milliseconds; " +
        "errors are RFC 9457 problem documents. An error response means that the request was " +
        "not accepted, except for 504, where the outcome is unknown.",
    },
    ...(publicUrl !== null && { servers: [{ url: publicUrl }] }),
    paths,
    components: {
      schemas: schemas.components,
      securitySchemes: {
        bearer: { type: "http", scheme: "bearer", description: "An API key or a JWT" },
        apiKey: { type: "apiKey", in: "header", name: "X-API-Key", description: "A key" },
      },
    },
  };
}

/** Either form of a key, with each scope that suffices; none for open routes. */
function securityJson(access: AccessRequirement): Json[] {
  if (access === "open") return [];
  if (access === "known") return [{ bearer: [] }, { apiKey: [] }];
  return [access.scope, access.or, access.isObservable && "observe"].filter(Boolean)
    .flatMap((scope) => [{ bearer: [scope] }, { apiKey: [scope] }]);
}

/** Every operation may be refused, so each has the problem document as its default answer. */
function operationJson(
  route: Route,
  { schemas, problem }: { schemas: SchemaWriter; problem: Content },
): Json {
  const { id, tag, summary, description } = route;
  const body = route.body === undefined
    ? route.rawBody
    : { schema: route.body.shown ?? route.body.schema, types: JSON_TYPES };
  const answers = Object.entries(route.responses).map(([status, answer]) => {
    // An error that declares no body of its own is a problem document.
    const content = contentOf(answer, schemas) ?? (Number(status) >= 400 ? problem : undefined);
    const view = status === "200" ? VIEWS[id]?.answer : undefined;
    if (view === undefined) return [status, { description: answer.description, content }];
    const observed = describeView(view, content!["application/json"]!.schema, schemas.components);
    const description = `${answer.description.replace(/\.?$/, ".")} ${observed}`;
    return [status, { description, content }];
  });
  const requestSchema = body === undefined ? {} : schemas.write(body.schema, "input");
  return {
    operationId: id,
    tags: [tag],
    summary,
    ...(description !== undefined && { description }),
    parameters: parameters(route, schemas),
    ...(body !== undefined && {
      requestBody: {
        required: route.body?.optional !== true,
        content: Object.fromEntries(body.types.map((type) => [type, { schema: requestSchema }])),
      },
    }),
    responses: {
      ...Object.fromEntries(answers),
      default: { description: "Refused", content: problem },
    },
  };
}

/** The body that a response declares, by its media type. */
function contentOf({ schema, type }: RouteResponse, schemas: SchemaWriter): Content | undefined {
  if (schema === undefined) return type ? { [type]: { schema: { type: "string" } } } : undefined;
  return { [type ?? "application/json"]: { schema: schemas.write(schema, "output") } };
}

/** The parameters in the path, the query and the headers. */
function parameters(route: Route, schemas: SchemaWriter): Json[] {
  const listed = (object: z.ZodObject | undefined, place: "path" | "query"): Json[] =>
    Object.entries(object?.shape ?? {}).map(([name, schema]) => ({
      name,
      in: place,
      required: place === "path" || !z.safeParse(schema, undefined).success,
      schema: schemas.write(schema as z.ZodType, "input"),
    }));
  const headers = Object.entries(route.headers ?? {}).map(([name, { description }]) => ({
    name,
    in: "header",
    required: false,
    description,
    schema: { type: "string" },
  }));
  return [...listed(route.params, "path"), ...listed(route.query, "query"), ...headers];
}

/** Writes zod schemas as JSON Schema; those with an id once, as components. */
class SchemaWriter {
  readonly components: Record<string, Json> = {};

  write(schema: z.ZodType, io: "input" | "output"): Json {
    const { $schema: _, $defs = {}, id: __, ...own } = z.toJSONSchema(schema, {
      io,
      target: "draft-2020-12",
      override: ({ jsonSchema }) => void delete jsonSchema.id,
    }) as Record<string, unknown> & { $defs?: Record<string, Json> };
    for (const [name, part] of Object.entries($defs)) this.components[name] ??= lifted(part);
    const name = schema.meta()?.id;
    if (name === undefined) return lifted(own);
    this.components[name] ??= lifted(own);
    return { $ref: `#/components/schemas/${name}` };
  }
}

/** The same schema with its references pointing into the components. */
function lifted(schema: Json): Json {
  const text = JSON.stringify(schema).replaceAll('"#/$defs/', '"#/components/schemas/');
  return JSON.parse(text) as Json;
}
