/**
 * Mount: the routes on a Hono app, each behind the guard, each answer a response.
 *
 * Intuition: what holds for every route is done here, once: who asks is found out, what he may is checked against
 * what the route asks for, what the route returns or throws becomes a response, and what could have changed
 * something is written into the audit log.
 *
 * Invariants: http.M1. No route is reached without {@link Guard.authorize}; paths that no route has neither, so a
 * stranger cannot tell which there are. http.M2. A failure that nobody expected is told once, and tells clients nothing
 * of our inside.
 * @module
 */
import { type Context, Hono } from "../../deps.ts";
import { type Audit, originOf } from "../audit/audit.ts";
import { notesOf } from "../audit/audit_notes.ts";
import type { AccessRequirement, Caller } from "../auth/access_requirements.ts";
import { DeniedCaller, type Guard } from "../auth/guard.ts";
import { writeOnlyResponse } from "../auth/write_only_response.ts";
import type { Principal } from "../../services/access/permissions.ts";
import { Problem, problemResponse } from "./problem.ts";
import { failureProblem, type Unexpected } from "./refusals.ts";
import { responseOf } from "./reply.ts";
import { type BodyOptions, callHandler, type Route } from "./route.ts";
import {
  FixedPathRouter,
  honoPath,
  noRouteProblem,
  pathBeforeProxy,
  RouteIndex,
} from "./route_index.ts";

/** What the platform knows of a request beside itself. */
export interface Connection {
  readonly remoteAddr?: Deno.Addr;
}

/** What all routes are mounted with. */
export interface MountOptions extends BodyOptions {
  readonly guard: Guard;
  /** Undefined: nothing is written down. */
  readonly audit: Audit | undefined;
  readonly unexpected: Unexpected;
  /** What to do about an unknown path, for people. */
  readonly hint: string;
  /** Told which route answers a request, within it; undefined: nobody wants to know. */
  readonly routed: ((method: string, path: string) => void) | undefined;
}

/** Puts `routes` on an app (http.M1, http.M2). */
export function mount(routes: readonly Route[], options: MountOptions): Hono {
  const { guard, unexpected, hint, routed } = options;
  const app = new Hono({ router: new FixedPathRouter() });
  const index = new RouteIndex(routes);
  for (const route of routes) {
    app.on(route.method, [honoPath(route.path)], (context: Context) => {
      routed?.(route.method, route.path);
      return andThen(
        guard.authorize(context.req.raw.headers, route.access),
        (admitted) => answer(route, { admitted, context, options }),
      );
    });
  }
  app.notFound((context) => {
    const { path, method, raw } = context.req;
    const methods = index.methods(path);
    const asked = methods.length > 0 ? undefined : pathBeforeProxy(context.req, index);
    if (asked !== undefined) {
      return app.fetch(
        new Request(new URL(asked + new URL(raw.url).search, raw.url), raw),
        context.env,
      );
    }
    return andThen(guard.authorize(raw.headers, "known"), (admitted) => {
      if (admitted instanceof DeniedCaller) return problemResponse(admitted.problem, path);
      if (method !== "OPTIONS" || methods.length === 0) {
        return problemResponse(noRouteProblem(path, { methods, hint }), path);
      }
      const allow = [...methods, "OPTIONS"].join(", ");
      return new Response(null, { status: 204, headers: { allow } });
    });
  });
  app.onError((error, context) =>
    problemResponse(
      failureProblem(error, { where: context.req.path, unexpected }),
      context.req.path,
    )
  );
  return app;
}

/** The address at the other end of a request's connection. */
export function addressOf(context: Context): string | undefined {
  const address = (context.env as Connection | undefined)?.remoteAddr;
  return address !== undefined && "hostname" in address ? address.hostname : undefined;
}

interface AdmittedRequest {
  readonly admitted: Caller | DeniedCaller;
  readonly context: Context;
  readonly options: MountOptions;
}

function answer(route: Route, asked: AdmittedRequest): Response | Promise<Response> {
  const { admitted, context, options } = asked;
  const { bodies, bodyBytesMax, unexpected } = options;
  const finish = (result: unknown) => finished(route, asked, result);
  if (admitted instanceof DeniedCaller) return finish(admitted.problem);
  const fail = (error: unknown) =>
    finish(failureProblem(error, { where: context.req.path, unexpected }));
  try {
    const result = callHandler(route, { context, caller: admitted, bodies, bodyBytesMax });
    return result instanceof Promise ? result.then(finish).catch(fail) : finish(result);
  } catch (error) {
    return fail(error);
  }
}

/** The response to what a route returned, written down if it was a write, or a read of who is watched. */
function finished(
  route: Route,
  { admitted, context, options: { audit } }: AdmittedRequest,
  result: unknown,
): Response | Promise<Response> {
  const response = result instanceof Problem
    ? problemResponse(result, context.req.path)
    : responseOf(result);
  const { principal } = admitted;
  const written = changes(route.access);
  if (!written && principal?.auditReads !== true) return response;
  if (audit?.isOn === true) {
    audit.record({
      who: principal?.name ?? null,
      ...(principal?.person && { subject: principal.person.subject }),
      action: route.id,
      target: response.headers.get("location") ?? context.req.path,
      status: response.status,
      ...(result instanceof Problem && { problem: result.kind }),
      ...notesOf(context.req.raw),
      ...originOf(context.req.raw.headers, addressOf(context)),
    });
  }
  const reads = !written || principal === null || principal.scopes.has("read") ||
    readsHere(principal, route.access);
  return reads ? response : writeOnlyResponse(response);
}

/** Who has the narrower scope of a route may read what it answers; what needs `admin` shows no job. */
function readsHere({ scopes }: Principal, access: AccessRequirement): boolean {
  if (typeof access !== "object") return false;
  return access.scope === "admin" || (access.or !== undefined && scopes.has(access.or));
}

function changes(access: AccessRequirement): boolean {
  return typeof access === "object" && access.scope !== "read";
}

/** Goes on at once where nothing has to be waited for: a promise on the way of a submission costs. */
function andThen<Value, Result>(
  value: Value | Promise<Value>,
  next: (value: Value) => Result | Promise<Result>,
): Result | Promise<Result> {
  return value instanceof Promise ? value.then(next) : next(value);
}
