/**
 * Reference: the API reference at `/docs`, which is Swagger UI with our OpenAPI document.
 *
 * The page loads from its own node alone. All its addresses are relative, so it works behind a proxy with a path
 * prefix. Requests that people try carry the key that they entered, or else the cookie of their sign-in.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { PROBLEM_KINDS } from "../http/problem.ts";
import { swaggerUiFile } from "./deps.ts";
import { EXAMPLE_BODIES } from "./examples.ts";
import { escapeHtml } from "./html.ts";
import type { Json, OpenApiDocument } from "./openapi.ts";

const STYLE = "body { margin: 0; background: #fafafa; } #problems { margin-bottom: 3rem; }";

const HEADERS = {
  "cache-control": "no-cache",
  "content-security-policy": [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self' 'sha256-${sha256(STYLE, "base64")}'`,
    "img-src 'self' data:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join("; "),
  "cross-origin-opener-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
};
const SCRIPT = "text/javascript; charset=utf-8";

/** The page. Swagger UI fills its first part; the second lists the types of errors. */
export function referencePage(): Response {
  const problems = Object.entries(PROBLEM_KINDS).map(([kind, [status, title]]) =>
    `<tr><td>${status}</td><td>urn:orrery:problem:${kind}</td><td>${escapeHtml(title)}</td></tr>`
  );
  const html = `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>Orrery API</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,"><link rel="stylesheet" href="docs/swagger-ui.css"><style>${STYLE}</style>
<script defer src="docs/swagger-ui-bundle.js"></script><script defer src="docs/start.js"></script>
</head><body>
<noscript>This page needs JavaScript. The same is in <a href="openapi.json">openapi.json</a>.</noscript>
<main id="reference"></main>
<section id="problems" class="swagger-ui"><div class="wrapper"><h2>Error types</h2>
<table><thead><tr><th>Status</th><th>Type</th><th>Title</th></tr></thead>
<tbody>${problems.join("\n")}</tbody></table></div></section>
</body></html>
`;
  return new Response(html, {
    headers: { ...HEADERS, "content-type": "text/html; charset=utf-8" },
  });
}

/** The script that starts Swagger UI. It sends requests to the address that the page came from. */
export function startScript(document: OpenApiDocument): Response {
  const script = `SwaggerUIBundle({
  dom_id: "#reference",
  spec: {
    ...${JSON.stringify(forPeople(document), withoutIntegerLimits)},
    servers: [{ url: new URL(".", location.href).href.slice(0, -1) }],
    externalDocs: { description: "openapi.json", url: new URL("openapi.json", location.href).href },
  },
  deepLinking: true,
  defaultModelsExpandDepth: 0,
  validatorUrl: null,
});
`;
  return new Response(script, { headers: { ...HEADERS, "content-type": SCRIPT } });
}

/** The files that have been asked for, by name. */
const files = new Map<string, { readonly text: string; readonly etag: string }>();

/** A script or a style sheet of Swagger UI, or 304 if the browser has it. */
export async function swaggerFile(name: string, request: Request): Promise<Response> {
  let file = files.get(name);
  if (file === undefined) {
    const text = await Deno.readTextFile(swaggerUiFile(name));
    // Weak, because the server may compress the file.
    files.set(name, file = { text, etag: `W/"${sha256(text, "base64")}"` });
  }
  const headers = { ...HEADERS, etag: file.etag };
  if (request.headers.get("if-none-match") === file.etag) {
    return new Response(null, { status: 304, headers });
  }
  const type = name.endsWith(".css") ? "text/css; charset=utf-8" : SCRIPT;
  return new Response(file.text, { headers: { ...headers, "content-type": type } });
}

/** Adds an example body to each operation, and its scope, because Swagger UI only shows the scopes of OAuth. */
function forPeople(document: OpenApiDocument): OpenApiDocument {
  const paths = structuredClone(document.paths);
  for (const operation of Object.values(paths).flatMap((methods) => Object.values(methods))) {
    const description = `${operation.description ?? ""}\n\n${scopeSentence(operation)}`;
    Object.assign(operation, { description });
    const body = operation.requestBody as { content: Record<string, Json> } | undefined;
    const example = EXAMPLE_BODIES[String(operation.operationId)];
    Object.assign(body?.content["application/json"] ?? {}, { example });
  }
  return { ...document, paths };
}

/** Zod limits every integer to the safe range, and Swagger UI would show these limits as example values. */
function withoutIntegerLimits(_name: string, value: unknown): unknown {
  return value === Number.MAX_SAFE_INTEGER || value === Number.MIN_SAFE_INTEGER ? undefined : value;
}

function scopeSentence({ security }: Json): string {
  const forms = security as readonly { readonly bearer?: readonly string[] }[];
  const scopes = forms.flatMap(({ bearer = [] }) => bearer);
  if (scopes.length === 0) return forms.length === 0 ? "Needs no key." : "Needs any valid key.";
  return `Needs the scope ${scopes.map((scope) => `\`${scope}\``).join(" or ")}.`;
}
