/**
 * Person: who signed in, from what the identity provider claims of him.
 *
 * Intuition: providers agree on `sub`, which is for machines, and on little else. People know each other by a login or
 * an address, so that is shown and written down, with `sub` beside it; and groups are wherever the provider has them.
 *
 * Invariant: auth.P1. A mail address that the provider did not verify names nobody and gives no rights: anyone can
 * claim one.
 * Source: OpenID Connect Core §5.1, §5.7.
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";

/** What a provider claims. */
export type Claims = Readonly<Record<string, unknown>>;

/** Somebody who signed in. */
export interface Person {
  readonly subject: string;
  readonly name: string;
  readonly groups: readonly string[];
  /** Why there are no groups, for people; null: there are. */
  readonly missing: string | null;
}

const NAME_CHARS_MAX = 200;
const GROUPS_MAX = 1_000;
const TOO_MANY =
  "The identity provider omitted your groups because there are too many for a token. " +
  "Configure it to send only the groups assigned to this application.";

/** Reads claims; `groupsClaim`: a claim's name, or a path into objects. (auth.P1) */
export function personOf(claims: Claims, groupsClaim: string): Person {
  const { sub, preferred_username: login, email, email_verified: verified } = claims;
  // Cognito's userinfo has it as text.
  const isVerified = verified === true || verified === "true";
  const names = [login, isVerified ? email : undefined, sub];
  const name = names.find((one) => typeof one === "string" && one.trim() !== "");
  const isUnproved = groupsClaim === "email" && !isVerified;
  const found: readonly unknown[] = isUnproved ? [] : [claimAt(claims, groupsClaim)].flat();
  const groups = found.filter((one): one is string => typeof one === "string" && one !== "");
  return {
    subject: String(sub),
    name: shown(String(name)),
    groups: groups.slice(0, GROUPS_MAX),
    missing: groups.length > 0 ? null : whyNone(claims, groupsClaim),
  };
}

function whyNone(claims: Claims, groupsClaim: string): string {
  // So providers say that a list is kept elsewhere.
  const elsewhere = (claims["_claim_names"] ?? {}) as Claims;
  if (Object.hasOwn(elsewhere, groupsClaim)) return TOO_MANY;
  if (claimAt(claims, groupsClaim) === undefined) {
    return `The identity provider sent no groups: its response has no "${groupsClaim}" claim.`;
  }
  return groupsClaim === "email"
    ? "The identity provider has not verified your email address."
    : "The identity provider reports that you are not in any group.";
}

/** A claim by its name, which may hold dots, or by its path; undefined: there is none. */
export function claimAt(claims: Claims, path: string): unknown {
  if (Object.hasOwn(claims, path)) return claims[path];
  for (let dot = path.indexOf("."); dot !== -1; dot = path.indexOf(".", dot + 1)) {
    const inner = claims[path.slice(0, dot)];
    if (typeof inner === "object" && inner !== null && Object.hasOwn(claims, path.slice(0, dot))) {
      return claimAt(inner as Claims, path.slice(dot + 1));
    }
  }
  return undefined;
}

/** Names go into logs, jobs and pages: one line of visible text. */
function shown(name: string): string {
  return firstChars(name.replaceAll(/[\p{C}\p{Z}]+/gu, " ").trim(), NAME_CHARS_MAX);
}
