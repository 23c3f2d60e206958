/**
 * Middleware: audit, authorization and redaction, as Hono middleware. mount.ts puts them before a route in this order.
 * @module
 */
import type { Context, MiddlewareHandler } from "../../deps.ts";
import type { Principal } from "../../services/access/permissions.ts";
import { type Audit, originOf } from "../audit/audit.ts";
import { notesOf } from "../audit/audit_notes.ts";
import type { AccessRequirement, Caller } from "../auth/access_requirements.ts";
import { DeniedCaller, type Guard } from "../auth/guard.ts";
import { writeOnlyResponse } from "../auth/write_only_response.ts";
import { addressOf } from "./connection.ts";
import { type Problem, problemResponse } from "./problem.ts";
import type { Route } from "./route.ts";

/** What the middleware and the handler of a request tell each other. */
export interface RequestEnv {
  Variables: {
    /** Who sent the request, also if it was denied; null: no valid key or session. Set by {@link authorization}. */
    principal: Principal | null | undefined;
    /** The services that the sender may use. Set by {@link authorization} if it lets the request through. */
    caller: Caller;
    /** Why the request was refused. Set by {@link refuse}. */
    problem: Problem | undefined;
  };
}

type Middleware = MiddlewareHandler<RequestEnv>;

/**
 * Writes a line to the audit log for every write, and for every read by a key with `auditReads`, even if denied.
 * Requests of workers are written only if they are denied.
 */
export function auditLog(audit: Audit, { id, access }: Route): Middleware {
  return async function auditLog(context, next) {
    await next();
    const principal = context.get("principal");
    if (principal === undefined) return; // The key could not be checked, so the route did not run.
    if (!(isWrite(access) || principal?.auditReads) || !audit.isOn) return;
    const { req, res } = context;
    // A worker makes thousands of requests.
    if (isWork(access) && res.status !== 401 && res.status !== 403) return;
    const problem = context.get("problem");
    audit.record({
      who: principal?.name ?? null,
      ...(principal?.person && { subject: principal.person.subject }),
      action: id,
      target: res.headers.get("location") ?? req.path,
      status: res.status,
      ...(problem && { problem: problem.kind }),
      ...notesOf(req.raw),
      ...originOf(req.raw.headers, addressOf(context)),
    });
  };
}

/** Lets a request through if its key or session is valid, within its rate limit, and has the access that is required. */
export function authorization(guard: Guard, access: AccessRequirement): Middleware {
  return async function authorization(context, next) {
    const checked = guard.authorize(context.req.raw.headers, access);
    const caller = checked instanceof Promise ? await checked : checked; // (auth.U2)
    context.set("principal", caller.principal);
    if (caller instanceof DeniedCaller) return refuse(context, caller.problem);
    context.set("caller", caller);
    await next();
  };
}

/** Reduces the response to a write to ids, states and counts, if the key may write but not read. */
export function redaction(access: AccessRequirement): Middleware {
  return async function redaction(context, next) {
    await next();
    if (mayReadResponse(context.get("caller").principal, access)) return;
    context.res = await writeOnlyResponse(context.res);
  };
}

/** The response for `problem`, which is also noted for the audit log. */
export function refuse(context: Context<RequestEnv>, problem: Problem): Response {
  context.set("problem", problem);
  return problemResponse(problem, context.req.path);
}

/** True for the route of workers. */
export function isWork(access: AccessRequirement): boolean {
  return typeof access === "object" && access.scope === "work";
}

/** True for routes that can change something. */
export function isWrite(access: AccessRequirement): boolean {
  return typeof access === "object" && access.scope !== "read";
}

/** Admin routes show no jobs, and a route's narrower scope includes reading its response. */
function mayReadResponse({ scopes }: Principal, access: AccessRequirement): boolean {
  if (scopes.has("read") || typeof access !== "object") return true;
  return access.scope === "admin" || (access.or !== undefined && scopes.has(access.or));
}
