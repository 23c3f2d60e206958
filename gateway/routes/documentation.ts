/**
 * Documentation: `/openapi.json` and `/docs`.
 * @module
 */
import { z } from "../../deps.ts";
import type { openApiDocument } from "../docs/openapi.ts";
import { jsonText } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";

/** The routes that describe `routes` and themselves. Both are written when somebody first asks for one. */
export function documentationRoutes(
  routes: readonly Route[],
  about: Parameters<typeof openApiDocument>[1],
): Route[] {
  let written: ReturnType<typeof write> | undefined;
  const write = async () => {
    const { openApiDocument } = await import("../docs/openapi.ts");
    const { docsPage, htmlResponse } = await import("../docs/pages.ts");
    const document = openApiDocument([...routes, ...own], about);
    const [text, page] = [JSON.stringify(document), docsPage(document)];
    return { document: () => jsonText(text), page: () => htmlResponse(page) };
  };
  const own = [
    route({
      method: "GET",
      path: "/openapi.json",
      access: "open",
      id: "openApi",
      tag: "operations",
      summary: "This document",
      responses: { 200: { description: "The document", schema: z.looseObject({}) } },
      handle: async () => (await (written ??= write())).document(),
    }),
    route({
      method: "GET",
      path: "/docs",
      access: "open",
      id: "docs",
      tag: "operations",
      summary: "This document for people",
      responses: { 200: { description: "The page", type: "text/html" } },
      handle: async () => (await (written ??= write())).page(),
    }),
  ];
  return own;
}
