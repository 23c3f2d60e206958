/**
 * AccessRequirements: what a route asks of whoever calls it, and how a refusal is sent.
 *
 * Invariants access.A1 and access.A2 are those of services/access/permissions.ts.
 * @module
 */
import { Problem } from "../http/problem.ts";
import { isObserver, type Principal, type Scope } from "../../services/access/permissions.ts";
import type { CallerServices } from "../../services/access/caller.ts";
import type { RequestRate } from "../../services/rates/token_bucket.ts";

/** What a route asks for. */
export type AccessRequirement =
  /** Nothing: it tells what everyone may know. */
  | "open"
  /** Any valid key. */
  | "known"
  /**
   * A scope; `queues`: over what belongs to queues, `cluster`: over what belongs to all (access.A2). `or`: a narrower
   * scope that suffices as well. `hasReserves`: the route itself refuses a caller who is {@link OverRate}.
   * `isObservable`: `observe` suffices too, and gets a view of the answer. Only observe/observed_routes.ts sets it.
   */
  | {
    readonly scope: Scope;
    readonly over: "queues" | "cluster";
    readonly or?: Scope;
    readonly hasReserves?: true;
    /** For requests that libraries send unasked: a key with a rate has this one for them, in a bucket of its own. */
    readonly ownBucket?: { readonly name: string; readonly rate: RequestRate };
    readonly isObservable?: true;
  };

/** A request has found no token in its key's bucket. */
export interface OverRate {
  readonly refusal: Problem;
  /** Takes a token from a further bucket of the key, and tells whether there was one. `rate` defaults to the key's. */
  readonly take: (bucket: string, rate?: RequestRate) => Promise<boolean>;
}

/** Who asks, with the services that he may use: a route cannot reach by mistake what he must not. */
export interface Caller extends CallerServices {
  readonly principal: Principal;
  /** Only routes with `hasReserves` get such a caller. */
  readonly overRate?: OverRate;
  /** Why one more job of a long request may not be taken: the key has expired, or its rate is used up; null: it may. */
  recheck(): Problem | null | Promise<Problem | null>;
}

const OF_OBSERVERS =
  ". The scope observe changes nothing, and shows no values of jobs: those need the scope read";

/** Why `principal` may not use a route; null when it may (access.A1, access.A2). */
export function authorizationProblem(
  principal: Principal,
  access: AccessRequirement,
): Problem | null {
  if (access === "open" || access === "known") return null;
  const { scope, over, or } = access;
  if (!hasScope(principal, access) && !onlyObserves(principal, access)) {
    const wanted = or === undefined ? scope : `${scope} or ${or}`;
    const detail = `this request needs the scope ${wanted}, which the key does not have`;
    return forbidden(isObserver(principal) ? detail + OF_OBSERVERS : detail, { scope });
  }
  if (over === "cluster" && principal.namespaces !== null) {
    return forbidden("this request needs a key that is not restricted to namespaces", { scope });
  }
  return null;
}

/** Tells whether it is only the scope `observe` that lets `principal` use a route. */
export function onlyObserves(
  principal: Principal,
  access: Extract<AccessRequirement, { readonly scope: Scope }>,
): boolean {
  return access.isObservable === true && !hasScope(principal, access) && isObserver(principal);
}

/** The refusal of `what`, such as a parameter, to an observer. */
export function needsRead(what: string): Problem {
  const detail = `${what} needs the scope read, which the key does not have`;
  return forbidden(`${detail}. The scope observe can't show values of jobs, or search for them`, {
    scope: "read",
  });
}

/** Tells whether `principal` has a scope that a route asks for. */
function hasScope(
  { scopes }: Principal,
  { scope, or }: Extract<AccessRequirement, { readonly scope: Scope }>,
): boolean {
  return scopes.has(scope) || (or !== undefined && scopes.has(or));
}

/** The refusal of who is known and may not. `scope`: the one that is missing. */
export function forbidden(detail: string, { scope }: { readonly scope?: Scope } = {}): Problem {
  const missing = scope === undefined ? "" : `, scope="${scope}"`;
  const challenge = `Bearer realm="orrery", error="insufficient_scope"${missing}`;
  return new Problem("forbidden", detail, { headers: { "www-authenticate": challenge } });
}

/** The refusal of who is not known. `invalid`: something was shown, and it does not hold. */
export function unauthorized(detail: string, { invalid }: { readonly invalid: boolean }): Problem {
  const error = invalid ? ', error="invalid_token"' : "";
  const challenge = `Bearer realm="orrery"${error}`;
  return new Problem("unauthorized", detail, { headers: { "www-authenticate": challenge } });
}

/** True for the route of workers. */
export function isWork(access: AccessRequirement): boolean {
  return typeof access === "object" && access.scope === "work";
}

/** True for routes that can change something. */
export function isWrite(access: AccessRequirement): boolean {
  return typeof access === "object" && access.scope !== "read";
}
