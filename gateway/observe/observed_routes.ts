/**
 * ObservedRoutes: opens the routes that have a view to the scope `observe`. All others stay closed to it.
 *
 * Invariant: observe.O1. No answer to an observer contains a value or a part of one, and no request lets it search for
 * one. Values are payloads, results, errors' messages and stacks, logs, steps' results, checkpoints, statuses, metadata,
 * signals' bodies, chunks and items. Refusals pass as they are, so those of a route with a view must quote none.
 * @module
 */
import { invariant } from "../../runtime/fault.ts";
import { type Caller, needsRead, onlyObserves } from "../auth/access_requirements.ts";
import { Problem } from "../http/problem.ts";
import { responseOf } from "../http/reply.ts";
import type { Route, RouteRequest } from "../http/route.ts";
import { HASHED_TAG, JOB_VIEWS } from "./job_views.ts";
import { OPERATION_VIEWS } from "./operation_views.ts";
import { PLAN_VIEWS } from "./plan_views.ts";
import { type RouteView, type RouteViews, shownBy } from "./view.ts";

export const VIEWS: RouteViews = { ...JOB_VIEWS, ...PLAN_VIEWS, ...OPERATION_VIEWS };

/** Refused also where a route would ignore them, so that nobody takes its answer for the result of a search. */
const SEARCHES = ["search", "where"];

/** `route`, which observers may use too if it has a view. */
export function withObservers(route: Route): Route {
  const view = VIEWS[route.id];
  if (view === undefined) return route;
  invariant(
    route.method === "GET" && typeof route.access === "object" && route.access.scope === "read",
    `${route.id} has a view, but is no request that only reads`,
  );
  const access = { ...route.access, isObservable: true } as const;
  const allowed = view.query?.split(" ") ?? [];
  const refused = [...SEARCHES, ...Object.keys(route.query?.shape ?? {})]
    .filter((name) => !allowed.includes(name));
  return {
    ...route,
    access,
    handle: (request, caller) =>
      onlyObserves(caller.principal, access)
        ? refusalOf(request, refused) ?? observe(route, view, { request, caller })
        : route.handle(request, caller),
  };
}

function refusalOf({ raw }: RouteRequest, refused: readonly string[]): Problem | undefined {
  const { searchParams } = new URL(raw.url);
  const name = refused.find((one) => searchParams.has(one));
  if (name !== undefined) return needsRead(name);
  return searchParams.getAll("tag").some((tag) => HASHED_TAG.test(tag))
    ? needsRead("a tag that is a hash of values")
    : undefined;
}

async function observe(
  route: Route,
  view: RouteView,
  { request, caller }: { readonly request: RouteRequest; readonly caller: Caller },
): Promise<unknown> {
  const answer = await route.handle(request, caller);
  if (answer instanceof Problem) return answer;
  return shownBy(view.answer, await responseOf(answer).json());
}
