/**
 * Token: what a JSON Web Token must say to be believed, and whom it is about. Pure; `jose` reads it and checks its
 * signature and its dates.
 *
 * Intuition: the header only helps to find the key. Which algorithms there are is ours to say; what a token says of
 * keys (`jku`, `jwk`, `x5u`) is never looked at.
 *
 * Invariants: auth.T1. `none` and every symmetric algorithm are refused. auth.T2. A token without `exp`, `sub`, our
 * issuer and our audience proves nothing. auth.T3. What a refusal says never repeats the token.
 * Source: RFC 7519, RFC 8725 (best practices).
 * @module
 */
import type { JWTVerifyOptions } from "./deps.ts";
import type { RequestRate } from "../../../services/rates/token_bucket.ts";
import {
  type Principal,
  type Scope,
  SCOPES,
  unclearScopes,
} from "../../../services/access/permissions.ts";

/** The algorithms (auth.T1). */
export const JWT_ALGORITHMS = ["RS256", "ES256", "EdDSA"] as const;
/** One of {@link JWT_ALGORITHMS}. */
export type JwtAlgorithm = (typeof JWT_ALGORITHMS)[number];

/** What tokens must say to be believed. */
export interface JwtRules {
  readonly issuer: string;
  readonly audience: string;
  readonly algorithms: readonly JwtAlgorithm[];
  /** The claim with the scopes: text divided by spaces, or a list. */
  readonly scopesClaim: string;
  /** What our scopes begin with there, e.g. `orrery:` for `orrery:read`. */
  readonly scopePrefix: string;
  /** The claim with the namespaces, a list; null: every token is good for the whole cluster. */
  readonly namespacesClaim: string | null;
  /** How far clocks may be apart, ms. */
  readonly leewayMs: number;
  /** Of each subject; null: no limit. */
  readonly rate: RequestRate | null;
}

/** Why a token proves nothing, for people (auth.T3). */
export class InvalidToken extends Error {}

const TYPE = /^(application\/)?(at\+)?jwt$/i;
/** One line that is seen: `auth0|1`, `Jane Doe`, `CN=ci,O=Example`. */
const SUBJECT = /^(?=.{1,200}$)[^\p{C}\p{Z}](?:[^\p{C}\p{Zl}\p{Zp}]*[^\p{C}\p{Z}])?$/u;
const NAMESPACE = /^[A-Za-z0-9][A-Za-z0-9._:-]{0,99}$/;

const NOT_SIGNED = "the token is not a signed JWT";
/** By the codes of `jose`. */
const REFUSALS: Readonly<Record<string, string>> = {
  ERR_JWS_INVALID: NOT_SIGNED,
  ERR_JWT_INVALID: NOT_SIGNED,
  ERR_JOSE_ALG_NOT_ALLOWED: "the token's algorithm is not accepted",
  ERR_JOSE_NOT_SUPPORTED: "the token has an unsupported critical header (crit)",
  ERR_JWKS_NO_MATCHING_KEY: "the token's signing key is unknown",
  ERR_JWKS_MULTIPLE_MATCHING_KEYS: "the token has no key id (kid)",
  ERR_JWS_SIGNATURE_VERIFICATION_FAILED: "the token's signature is invalid",
  ERR_JWT_EXPIRED: "the token has expired",
};
/** By the claim that does not hold. */
const CLAIM_REFUSALS: Readonly<Record<string, string>> = {
  iss: "the token is from another issuer",
  aud: "the token is for another audience (aud)",
  exp: "the token has no expiry",
  nbf: "the token is not valid yet",
  iat: "the token's issue time (iat) is in the future",
};

/** Tells whether a bearer token has the form of a JWT at all. */
export function looksLikeJwt(token: string): boolean {
  return /^[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+\.[A-Za-z0-9_-]*$/.test(token);
}

/** What `jose` is to hold a token to (auth.T1, auth.T2). */
export function verifyOptions(
  { issuer, algorithms, leewayMs }: JwtRules,
  nowMs: number,
): JWTVerifyOptions {
  return {
    issuer,
    requiredClaims: ["exp"],
    // One algorithm under two names (RFC 9864).
    algorithms: algorithms.flatMap((one) => one === "EdDSA" ? [one, "Ed25519"] : [one]),
    clockTolerance: leewayMs / 1_000,
    currentDate: new Date(nowMs),
  };
}

/** Refuses tokens that are for something else than access (RFC 8725 §3.11). */
export function requireJwtType({ typ }: { readonly typ?: unknown }): void {
  if (typ === undefined || (typeof typ === "string" && TYPE.test(typ))) return;
  throw new InvalidToken("the token's type (typ) is not JWT");
}

/** Why `jose` refused a token (auth.T3). */
export function refusalOf(
  { code, claim }: { readonly code: string; readonly claim?: unknown },
): InvalidToken {
  return new InvalidToken(REFUSALS[code] ?? CLAIM_REFUSALS[String(claim)] ?? NOT_SIGNED);
}

/** Who a token is about (auth.T2). Only for claims that `jose` found to hold; throws an {@link InvalidToken}. */
export function principalOf(
  claims: Readonly<Record<string, unknown>>,
  rules: JwtRules,
  nowMs: number,
): Principal {
  const { sub, exp, iat = 0 } = claims;
  if (!audiencesOf(claims).includes(rules.audience)) throw new InvalidToken(CLAIM_REFUSALS.aud);
  if (typeof sub !== "string" || !SUBJECT.test(sub)) {
    throw new InvalidToken("the token has no subject (sub)");
  }
  const untilMs = Number(exp) * 1_000 + rules.leewayMs;
  if (!Number.isFinite(untilMs)) throw new InvalidToken(CLAIM_REFUSALS.exp);
  if (Number(iat) * 1_000 > nowMs + rules.leewayMs) throw new InvalidToken(CLAIM_REFUSALS.iat);
  const namespaces = namespacesOf(claims, rules.namespacesClaim);
  const scopes = scopesOf(claims[rules.scopesClaim], rules.scopePrefix);
  return { name: `jwt:${sub}`, scopes, namespaces, untilMs, rate: rules.rate };
}

/** Cognito's access tokens have no `aud`: they name their client instead. */
function audiencesOf({ aud, token_use, client_id }: Readonly<Record<string, unknown>>): unknown[] {
  return aud === undefined && token_use === "access" ? [client_id] : [aud].flat();
}

/** What is none of our scopes is somebody else's. */
function scopesOf(claim: unknown, prefix: string): ReadonlySet<Scope> {
  const given: unknown[] = typeof claim === "string"
    ? claim.split(" ")
    : Array.isArray(claim)
    ? claim
    : [];
  const scopes = SCOPES.filter((scope) => given.includes(prefix + scope));
  const unclear = unclearScopes(scopes);
  if (unclear !== null) throw new InvalidToken(`the token's scope ${unclear}`);
  return new Set(scopes);
}

const NO_GROUPS = "the token grants no namespaces";
const NO_NAMESPACE =
  "the token grants no namespaces: none of its groups is a valid queue name (A-Z a-z 0-9 . _ " +
  ": -, starting with a letter or digit)";

/** Groups are made for many programs: one that can't be a namespace is none of ours. */
function namespacesOf(
  claims: Readonly<Record<string, unknown>>,
  name: string | null,
): readonly string[] | null {
  if (name === null) return null;
  const claim = claims[name];
  const groups: readonly unknown[] = Array.isArray(claim) ? claim : [claim];
  const namespaces = groups.filter((one) => typeof one === "string" && NAMESPACE.test(one));
  if (namespaces.length > 0) return [...new Set(namespaces as string[])];
  throw new InvalidToken(claim === undefined ? NO_GROUPS : NO_NAMESPACE);
}
