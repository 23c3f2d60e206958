/**
 * AccessRequirements: what a route asks of whoever calls it, and how a refusal is sent.
 *
 * Invariants access.A1 and access.A2 are those of services/access/permissions.ts.
 * @module
 */
import { Problem } from "../http/problem.ts";
import type { Principal, Scope } from "../../services/access/permissions.ts";
import type { KnownHandlers } from "../schemas/request_warnings.ts";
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
   */
  | {
    readonly scope: Scope;
    readonly over: "queues" | "cluster";
    readonly or?: Scope;
    readonly hasReserves?: true;
  };

/** A request has found no token in its key's bucket. */
export interface OverRate {
  readonly refusal: Problem;
  /** Takes a token from a further bucket of the key, and tells whether there was one. `rate` defaults to the key's. */
  readonly take: (bucket: string, rate?: RequestRate) => Promise<boolean>;
}

/** Who asks, with the services that he may use: a route cannot reach by mistake what he must not. */
export interface Caller extends CallerServices, KnownHandlers {
  readonly principal: Principal;
  /** Only routes with `hasReserves` get such a caller. */
  readonly overRate?: OverRate;
  /** Why one more job of a long request may not be taken: the key has expired, or its rate is used up; null: it may. */
  recheck(): Problem | null | Promise<Problem | null>;
}

/** Why `principal` may not use a route; null when it may (access.A1, access.A2). */
export function authorizationProblem(
  principal: Principal,
  access: AccessRequirement,
): Problem | null {
  if (access === "open" || access === "known") return null;
  const { scope, over, or } = access;
  if (!hasScope(principal, access)) {
    const wanted = or === undefined ? scope : `${scope} or ${or}`;
    return forbidden(`this request needs the scope ${wanted}, which the key does not have`, {
      scope,
    });
  }
  if (over === "cluster" && principal.namespaces !== null) {
    return forbidden("this request needs a key that is not restricted to namespaces", { scope });
  }
  return null;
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
