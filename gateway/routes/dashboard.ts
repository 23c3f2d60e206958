/**
 * DashboardRoutes: the dashboard at `/`, and the files that it loads.
 *
 * The page may load from its own origin alone, runs no script that stands in it, and can be framed by
 * nobody. It holds no data: all of that comes through the API, with the API's rules.
 * @module
 */
import { z } from "../../deps.ts";
import { callerResponseSchema, callerView } from "../auth/oidc/caller_view.ts";
import { type Asset, type Dashboard, dashboardAssets } from "../../dashboard/assets.ts";
import { type Route, route } from "../http/route.ts";

const POLICY = [
  "default-src 'none'",
  ...["script-src", "style-src", "img-src", "connect-src"].map((what) => `${what} 'self'`),
  // Text cannot become markup, not even by mistake: there is no way of making it so that is allowed.
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");
const SAFE = {
  "content-security-policy": POLICY,
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
};
/** What is the same for all who ask. */
export interface DashboardSettings {
  readonly node: string;
  readonly version: string;
  /** With `{traceId}` in it; null: traces are shown nowhere. */
  readonly traceUrl: string | null;
}

/** With what the caller may do. */
export const settingsResponseSchema = z.strictObject({
  node: z.string(),
  version: z.string(),
  traceUrl: z.string().nullable(),
  key: callerResponseSchema,
}).meta({ id: "DashboardSettings" });

const YEAR_S = 365 * 24 * 3_600;

const tag = "operations" as const;

/** `GET /`: the one of these routes that the documentation names. */
export function dashboardRoute(): Route {
  const dashboard = dashboardAssets();
  return route({
    method: "GET",
    path: "/",
    access: "open",
    id: "dashboard",
    tag,
    summary: "The dashboard",
    responses: { 200: { description: "The page", type: "text/html" } },
    handle: ({ raw }) => pageResponse(raw, dashboard),
  });
}

/** What the page needs to know of the node and of who asks. */
export function dashboardSettingsRoute(settings: DashboardSettings): Route {
  return route({
    method: "GET",
    path: "/dashboard/settings",
    access: "known",
    id: "dashboardSettings",
    tag,
    summary: "Node and caller details for the dashboard",
    responses: { 200: { description: "The settings", schema: settingsResponseSchema } },
    handle: (_, { principal }) => ({ ...settings, key: callerView(principal) }),
  });
}

/** The files that the page loads. */
export function dashboardFileRoutes(): Route[] {
  return dashboardAssets().files.map((asset) =>
    route({
      method: "GET",
      path: asset.path,
      access: "open",
      id: "dashboardFile",
      tag,
      summary: "A file of the dashboard",
      responses: {},
      handle: () => fileResponse(asset),
    })
  );
}

function pageResponse(
  { headers: asked }: Request,
  { page, tag }: Pick<Dashboard, "page" | "tag">,
): Response {
  const headers = { ...SAFE, etag: tag, "cache-control": "no-cache" };
  if (asked.get("if-none-match") === tag) return new Response(null, { status: 304, headers });
  return new Response(page, {
    headers: { ...headers, "content-type": "text/html; charset=utf-8" },
  });
}

/** Kept for ever: another content has another address (gateway.D1). */
function fileResponse({ type, text }: Asset): Response {
  const headers = { ...SAFE, "content-type": type };
  const kept = `public, max-age=${YEAR_S}, immutable`;
  return new Response(text, { headers: { ...headers, "cache-control": kept } });
}
