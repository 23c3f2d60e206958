/**
 * SignInRoutes: `GET /sign-in`, `GET /sign-in/callback`, `POST /sign-out`, `GET /me`.
 *
 * Sign-ins and sign-outs are written into the audit log here: their routes are open, and who comes is known afterwards.
 * @module
 */
import { type Context, z } from "../../../deps.ts";
import { type Audit, originOf } from "../../audit/audit.ts";
import { addressOf } from "../../http/connection.ts";
import { Problem } from "../../http/problem.ts";
import { responseOf } from "../../http/reply.ts";
import { type Route, route } from "../../http/route.ts";
import { booleanText } from "../../schemas/fields.ts";
import { callerResponseSchema, callerView } from "./caller_view.ts";
import { DASHBOARD_PAGE } from "./cookies.ts";
import { CALLBACK_PATH, SIGN_IN_PATH } from "./paths.ts";
import type { Redirect, SignIn, SignInFailure } from "./sign_in_driver.ts";
import { signInFailurePage } from "./sign_in_page.ts";

/** What the routes need. */
export interface SignInRouteDeps {
  /** Undefined: nobody signs in here. */
  readonly signIn: SignIn | undefined;
  readonly audit: Audit | undefined;
}

const tag = "operations" as const;
const signInQuery = z.object({
  to: z.string().regex(DASHBOARD_PAGE, "must be a page of the dashboard").default("/").meta({
    description: "The dashboard page to return to, such as `/jobs`.",
  }),
  afresh: booleanText.optional().meta({
    description:
      "`true` shows the provider's account chooser even if you are already signed in there.",
  }),
});
const signedOutResponseSchema = z.strictObject({
  next: z.string().nullable().meta({
    description: "The URL that also ends the session at the identity provider.",
  }),
}).meta({ id: "SignedOut" });
const NOBODY_SIGNS_IN = new Problem(
  "not-found",
  "single sign-on is not configured: set security.oidc on the nodes",
);
const PAGE = "text/html";
const TURNED_AWAY = {
  403: { description: "Access denied, with the reason and what to do", type: PAGE },
  503: { description: "The identity provider is unavailable", type: PAGE },
};

/** The routes. */
export function signInRoutes(deps: SignInRouteDeps): Route[] {
  return [beginRoute(deps), callbackRoute(deps), endRoute(deps), meRoute()];
}

function beginRoute({ signIn }: SignInRouteDeps): Route {
  return route({
    method: "GET",
    path: SIGN_IN_PATH,
    access: "open",
    id: "signIn",
    tag,
    summary: "Sign in to the dashboard, in a browser",
    query: signInQuery,
    responses: { 302: { description: "Redirect to the identity provider" }, ...TURNED_AWAY },
    handle: async ({ query: { to, afresh = false } }) => {
      if (signIn === undefined) return NOBODY_SIGNS_IN;
      return answer(await signIn.begin({ to, afresh }), "./");
    },
  });
}

function callbackRoute({ signIn, audit }: SignInRouteDeps): Route {
  return route({
    method: "GET",
    path: CALLBACK_PATH,
    access: "open",
    id: "finishSignIn",
    tag,
    summary: "Callback URL for the identity provider",
    responses: {
      302: { description: "Redirect to the dashboard, with a session cookie" },
      400: { description: "The sign-in was not started in this browser", type: PAGE },
      ...TURNED_AWAY,
    },
    handle: async ({ raw, context }) => {
      if (signIn === undefined) return NOBODY_SIGNS_IN;
      const { search } = new URL(raw.url);
      const { next, person } = await signIn.finish(raw.headers, search);
      const response = answer(next, "../");
      const who = person && `oidc:${person.name}`;
      record(audit, context, { who, action: "signIn", status: response.status });
      return response;
    },
  });
}

function endRoute({ signIn, audit }: SignInRouteDeps): Route {
  return route({
    method: "POST",
    path: "/sign-out",
    access: "open",
    id: "signOut",
    tag,
    summary: "End the browser's session, on all nodes",
    responses: { 200: { description: "Signed out", schema: signedOutResponseSchema } },
    handle: async ({ raw, context }) => {
      if (signIn === undefined) return NOBODY_SIGNS_IN;
      const { name, location, cookies } = await signIn.end(raw.headers);
      const response = withCookies(responseOf({ next: location }), cookies);
      if (name !== null) {
        record(audit, context, { who: `oidc:${name}`, action: "signOut", status: response.status });
      }
      return response;
    },
  });
}

function meRoute(): Route {
  return route({
    method: "GET",
    path: "/me",
    access: "known",
    id: "me",
    tag,
    summary: "The caller and its permissions",
    responses: {
      200: { description: "The API key or the signed-in user", schema: callerResponseSchema },
    },
    handle: (_, { principal }) => callerView(principal),
  });
}

function answer(next: Redirect | SignInFailure, top: "./" | "../"): Response {
  if (next.kind !== "onward") return signInFailurePage(next, top);
  const { location, cookies } = next;
  const headers = { location, "cache-control": "no-store", "referrer-policy": "no-referrer" };
  return withCookies(new Response(null, { status: 302, headers }), cookies);
}

function withCookies(response: Response, cookies: readonly string[]): Response {
  for (const cookie of cookies) response.headers.append("set-cookie", cookie);
  return response;
}

function record(
  audit: Audit | undefined,
  context: Context,
  entry: { readonly who: string | null; readonly action: string; readonly status: number },
): void {
  const { raw: { headers }, path } = context.req;
  audit?.record({ ...entry, target: path, ...originOf(headers, addressOf(context)) });
}
