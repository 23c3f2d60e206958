/**
 * Documentation: `/openapi.json` and `/docs`.
 * @module
 */
import { z } from "../../deps.ts";
import type { openApiDocument } from "../docs/openapi.ts";
import { jsonText } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import { booleanText } from "../schemas/fields.ts";

const GENERATOR_RULE = "must be java, csharp or ruby; leave it out for other generators";

/** Loaded when somebody first asks for the page. */
const reference = () => import("../docs/reference.ts");

/** The routes that describe `routes` and themselves. The document is written when somebody first asks for it. */
export function documentationRoutes(
  routes: readonly Route[],
  about: Parameters<typeof openApiDocument>[1],
): Route[] {
  let written: ReturnType<typeof write> | undefined;
  const write = async () => {
    const { openApiDocument } = await import("../docs/openapi.ts");
    const { portableDocument } = await import("../docs/portable.ts");
    const document = openApiDocument([...routes, ...own], about);
    return {
      document,
      exact: JSON.stringify(document),
      portable: JSON.stringify(portableDocument(document)),
    };
  };
  const adapted = new Map<string, string>();
  const own = [
    route({
      method: "GET",
      path: "/openapi.json",
      access: "open",
      id: "openApi",
      tag: "operations",
      summary: "Get the OpenAPI document",
      query: z.object({
        exact: booleanText.optional().meta({
          description:
            "Adds this release's defaults, enums and closed objects, which suit validators but break generated clients.",
        }),
        generator: z.enum(["java", "csharp", "ruby"], GENERATOR_RULE).optional().meta({
          description: "Adapts the document to this generator of OpenAPI Generator.",
        }),
      }).refine(({ exact, generator }) => !exact || generator === undefined, {
        path: ["generator"],
        message: "exact and generator can't be used together",
      }),
      responses: { 200: { description: "The OpenAPI document", schema: z.looseObject({}) } },
      handle: async ({ query }) => {
        const { exact, portable } = await (written ??= write());
        const { generator } = query;
        if (generator === undefined) return jsonText(query.exact ? exact : portable);
        const { documentFor } = await import("../docs/for_generator.ts");
        const text = adapted.getOrInsertComputed(
          generator,
          () => JSON.stringify(documentFor(generator, JSON.parse(portable))),
        );
        return jsonText(text);
      },
    }),
    route({
      method: "GET",
      path: "/docs",
      access: "open",
      id: "docs",
      tag: "operations",
      summary: "Browse the API reference",
      responses: { 200: { description: "The page", type: "text/html" } },
      handle: async () => (await reference()).referencePage(),
    }),
  ];
  const file = (name: string, respond: (request: Request) => Promise<Response>) =>
    route({
      method: "GET",
      path: `/docs/${name}`,
      access: "open",
      id: "docsFile",
      tag: "operations",
      summary: "A file of the API reference",
      responses: {},
      handle: ({ raw }) => respond(raw),
    });
  return [
    ...own,
    file(
      "start.js",
      async () => (await reference()).startScript((await (written ??= write())).document),
    ),
    ...["swagger-ui-bundle.js", "swagger-ui.css"].map((name) =>
      file(name, async (request) => (await reference()).swaggerFile(name, request))
    ),
  ];
}
