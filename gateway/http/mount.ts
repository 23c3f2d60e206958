/**
 * Mount: puts the routes on a Hono app, each behind the guard.
 *
 * Intuition: a request is authorized, handled, cut down to what its key may read, and written to the audit log. These
 * are steps of one handler, because each of Hono's middleware would cost every request two more async calls.
 *
 * Invariants:
 *   http.M1. No route runs before {@link Guard.authorize} has allowed it. Unknown paths need a key too, so a stranger
 *       can't find out which paths exist.
 *   http.M2. An unexpected failure is logged once, and its details are not sent to the client.
 * @module
 */
import { type Context, Hono } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { type MemoryBudget, SMALL_BYTES } from "../../runtime/memory/budget.ts";
import type { Principal } from "../../services/access/permissions.ts";
import type { Audit } from "../audit/audit.ts";
import { auditRequest, isAudited } from "../audit/audited_request.ts";
import { isWork } from "../auth/access_requirements.ts";
import { admitControl, exemptionOf } from "../auth/control_requests.ts";
import { DeniedCaller, type Guard } from "../auth/guard.ts";
import { isWriteOnly, writeOnlyResponse } from "../auth/write_only_response.ts";
import { tellTimeIfAhead, unlessLate } from "./arrive_by.ts";
import type { Deadlines } from "./deadlines.ts";
import { LateAnswer, lateResponse } from "./late_answer.ts";
import { Problem, problemResponse } from "./problem.ts";
import { failureProblem, type Unexpected } from "./refusals.ts";
import { jsonText, responseOf } from "./reply.ts";
import { RequestMemory } from "./request_memory.ts";
import {
  type BodyOptions,
  callHandler,
  type Incoming,
  misplacedFieldsOf,
  type Route,
} from "./route.ts";
import { RouteHints } from "./route_hints.ts";
import {
  FixedPathRouter,
  honoPath,
  noRouteProblem,
  pathBeforeProxy,
  RouteIndex,
} from "./route_index.ts";
import { outgoing, type Sending, withRoomFor } from "./within_budget.ts";

/** What all routes are mounted with. */
export interface MountOptions extends BodyOptions {
  readonly guard: Guard;
  readonly clock: Clock;
  readonly budget: MemoryBudget;
  /** Watches over clients that are sent a large answer. */
  readonly deadlines: Deadlines;
  /** Undefined: there is no audit log. */
  readonly audit: Audit | undefined;
  readonly unexpected: Unexpected;
  /** What to do about an unknown path, for people. */
  readonly hint: string;
  /** Called with the route that a request matched, before anything else. */
  readonly routed: ((method: string, path: string) => void) | undefined;
}

/** Puts `routes` on an app (http.M1, http.M2). */
export function mount(routes: readonly Route[], options: MountOptions): Hono {
  const { guard, unexpected, hint } = options;
  const app = new Hono({ router: new FixedPathRouter() });
  for (const route of routes) app.on(route.method, [honoPath(route.path)], handler(route, options));

  const index = new RouteIndex(routes);
  const hints = new RouteHints(routes);
  app.notFound(async (context) => {
    const { path, method, raw } = context.req;
    const methods = index.methods(path);
    const asked = methods.length > 0 ? undefined : pathBeforeProxy(context.req, index);
    if (asked !== undefined) {
      const url = new URL(asked + new URL(raw.url).search, raw.url);
      const response = await app.fetch(new Request(url, raw), context.env);
      const isProblem = response.headers.get("content-type")?.startsWith(
        "application/problem+json",
      );
      if (!isProblem || response.body === null) return response;
      // `/job/7/status` has been taken for the job `7/status`.
      const meant = response.status === 404 && hints.meant(context.req);
      const problem = await response.json();
      const detail = meant ? `${problem.detail}; ${meant}` : problem.detail;
      return Response.json({ ...problem, detail, instance: path }, response);
    }
    const caller = await guard.authorize(raw.headers, "known");
    if (caller instanceof DeniedCaller) return problemResponse(caller.problem, path);
    if (method !== "OPTIONS" || methods.length === 0) {
      const meant = hints.meant(context.req) ?? hints.related(context.req);
      return problemResponse(noRouteProblem(path, { methods, hint: meant ?? hint }), path);
    }
    const allow = [...methods, "OPTIONS"].join(", ");
    return new Response(null, { status: 204, headers: { allow } });
  });
  app.onError((error, { req: { path } }) =>
    problemResponse(failureProblem(error, { where: path, unexpected }), path)
  );
  return app;
}

/** Runs a route if the guard allows it (http.M1), and turns what it returns or throws into a response. */
function handler(route: Route, options: MountOptions): (context: Context) => Promise<Response> {
  const { guard, audit, routed, budget, deadlines, bodies, bodyBytesMax, unexpected } = options;
  const admitting = withControlRequests(unlessLate(route, options.clock), audit);
  const call = withRoomFor(route, (incoming: Incoming) => callHandler(admitting, incoming));
  const conclude = (
    answer: Response | Problem,
    { context, caller: { principal } }: Concluded,
  ): Response => {
    const problem = answer instanceof Problem ? answer : undefined;
    const response = answer instanceof Problem ? problemResponse(answer, context.req.path) : answer;
    if (route.method === "POST") tellTimeIfAhead(context.req.raw.headers, response, options.clock);
    if (audit !== undefined) auditRequest(audit, route, { context, principal, response, problem });
    return response;
  };
  return async (context) => {
    routed?.(route.method, route.path);
    const { raw } = context.req;
    const checked = guard.authorize(raw.headers, admitting.access, context.env);
    const caller = checked instanceof Promise ? await checked : checked; // (auth.U2)
    if (caller instanceof DeniedCaller) return conclude(caller.problem, { context, caller });
    const misplaced = misplacedFieldsOf(route, raw.url);
    const memory = new RequestMemory(budget, caller.principal.name, route.memoryKinds);
    const incoming = { context, caller, memory, misplaced, bodies, bodyBytesMax, deadlines };
    let answer: Response | Problem;
    let result: unknown;
    try {
      result = await call(incoming);
      if (result instanceof Problem) answer = misplaced?.explain(result) ?? result;
      else {
        if (result instanceof LateAnswer) answer = lateResponseOf(result, incoming, unexpected);
        else answer = responseOf(result);
        if (isWriteOnly(caller.principal, route.access)) answer = await writeOnlyResponse(answer);
        answer = outgoing(answer, incoming);
      }
    } catch (error) {
      // Hono's onError writes no line to the audit log.
      answer = failureProblem(error, { where: context.req.path, unexpected });
    } finally {
      if (!(result instanceof LateAnswer)) memory.release();
    }
    // An invalid request has never been asked whether it is remote control.
    if (caller.overRate && !isWork(route.access) && exemptionOf(raw) === undefined) {
      answer = caller.overRate.refusal;
    }
    return conclude(answer, incoming);
  };
}

/** The route, which first finds out whether a request is Celery's remote control, if that matters. */
function withControlRequests(route: Route, audit: Audit | undefined): Route {
  const { remoteControl, access, handle } = route;
  if (remoteControl === undefined || typeof access !== "object") return route;
  const exemptionOf: typeof remoteControl = async (request, caller) => {
    try {
      return await remoteControl(request, caller);
    } catch {
      // A job that can't be read is no remote control. The route may still delete it, or report the fault.
      return undefined;
    }
  };
  const handleAfterAsking: Route["handle"] = async (request, caller) =>
    await admitControl(request.raw, caller, await exemptionOf(request, caller)) ??
      await handle(request, caller);
  return {
    ...route,
    access: { ...access, hasReserves: true },
    handle: (request, caller) =>
      caller.overRate || audit?.isOn && isAudited(access, caller.principal)
        ? handleAfterAsking(request, caller)
        : handle(request, caller),
  };
}

interface Concluded {
  readonly context: Context;
  readonly caller: { readonly principal: Principal | null };
}

/** The request keeps its memory until the answer's value is known. */
function lateResponseOf<Value>(
  answer: LateAnswer<Value>,
  sending: Sending,
  unexpected: Unexpected,
): Response {
  const rest = async () => {
    try {
      const text = answer.rest(await answer.value);
      if (text.length <= SMALL_BYTES) return text;
      return outgoing(jsonText(text), sending).body!;
    } catch (error) {
      unexpected(error, sending.context.req.path);
      throw error;
    } finally {
      sending.memory.release();
    }
  };
  return lateResponse(rest(), answer.gone, answer);
}
