/**
 * The files of Swagger UI. Orrery's npm package has copies of them (tools/dist.ts).
 * @module
 */

/** Where a file of swagger-ui-dist is. */
export function swaggerUiFile(name: string): URL {
  return import.meta.url.endsWith(".js")
    ? new URL(`./swagger-ui/${name}`, import.meta.url)
    : new URL(name, import.meta.resolve("swagger-ui-dist/package.json"));
}
