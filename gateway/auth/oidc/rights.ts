/**
 * Rights: from a user's groups to permissions.
 *
 * Intuition: a key has scopes and namespaces, and each scope holds over all of them. Somebody in two groups may read
 * everything and write in `billing` alone: no one pair says that. So each request is answered with the pair that fits
 * what it asks for: the namespaces in which he has that scope, and the other scopes that he has in all of those.
 *
 * One answer can't have the values of some jobs and hide those of others. So `observe` counts only for somebody who has
 * `read` nowhere. Where another group changes what `observe` means, the person and the operator are told.
 *
 * Invariant: auth.R1. No pair allows what none of his groups does.
 * @module
 */
import {
  covers,
  type Principal,
  revealedBy,
  type Scope,
  SCOPES,
} from "../../../services/access/permissions.ts";
import type { AccessRequirement } from "../access_requirements.ts";

/** What the members of a group may do. */
export interface Right {
  readonly scopes: readonly Scope[];
  /** Null: everywhere. */
  readonly namespaces: readonly string[] | null;
}

/** What each group may do, by its name; {@link EVERYBODY} are all who can sign in. */
export type GroupRights = Readonly<Record<string, Right>>;

/** Scopes, and where all of them hold. */
export type Grant = Pick<Principal, "scopes" | "namespaces">;

/** Stands for a group of which everybody is. */
const EVERYBODY = "*";

/** Those of `groups` that mean something here. */
export function knownGroups(groups: readonly string[], rights: GroupRights): readonly string[] {
  return [...new Set([...groups, EVERYBODY])].filter((one) => Object.hasOwn(rights, one));
}

/** What is allowed to a member of `groups` who asks for `access` (auth.R1). */
export function grantFor(
  groups: readonly string[],
  rights: GroupRights,
  access: AccessRequirement,
): Grant {
  const own = knownGroups(groups, rights).map((one) => rights[one]!);
  const giving = (scope: Scope) => own.filter(({ scopes }) => scopes.includes(scope));
  const given = SCOPES.filter((scope) => giving(scope).length > 0);
  const held = given.filter((scope) => scope !== "observe" || !given.includes("read"));
  const placesOf = (scope: Scope) => placesIn(giving(scope));
  // The dashboard takes these for the namespaces in which he sees jobs.
  const all = {
    scopes: new Set(held),
    namespaces: placesOf(held.includes("observe") ? "observe" : held[0]!),
  };
  if (typeof access === "string") return all;
  const observes = access.isObservable && held.includes("observe");
  const [wanted = observes ? "observe" : undefined] = [
    access.scope,
    ...(access.or === undefined ? [] : [access.or]),
  ]
    .filter((scope) => held.includes(scope))
    .toSorted((a, b) => Number(placesOf(a) !== null) - Number(placesOf(b) !== null));
  // Who lacks it is told so by what he has.
  if (wanted === undefined) return all;
  const namespaces = placesOf(wanted);
  const holds = (scope: Scope) => includes(placesOf(scope), namespaces);
  return { scopes: new Set(held.filter(holds)), namespaces };
}

/** How the other groups of an observer change what he sees. For the person, who reads it on every page. */
export function observerWarnings(
  groups: readonly string[],
  rights: GroupRights,
): readonly string[] {
  const giving = (scope: Scope) =>
    knownGroups(groups, rights).filter((one) => rights[one]!.scopes.includes(scope));
  const placesOf = (names: readonly string[]) => placesIn(names.map((one) => rights[one]!));
  const [observing, reading, alerted] = [giving("observe"), giving("read"), giving("alerts")];
  if (observing.length === 0) return [];
  if (reading.length > 0) {
    const read = placesOf(reading);
    return includes(read, placesOf(observing)) ? [] : [
      `Only jobs in ${read!.join(", ")} are shown. The scope read (from ${
        reading.join(", ")
      }) takes ` +
      `the place of the scope observe (from ${
        observing.join(", ")
      }), so other jobs are left out of ` +
      "lists and counts, and aren't found. To see them, ask for read there too, or for observe alone.",
    ];
  }
  // Alerts belong to the whole cluster.
  return placesOf(alerted) !== null ? [] : [
    `The scope alerts (from ${alerted.join(", ")}) shows errors' messages ` +
    "in the alerts of all namespaces, although the scope observe hides them elsewhere.",
  ];
}

/** The same for the operator, who is also told of the scopes with which an observer could reach values. */
export function groupConflicts(groups: readonly string[], rights: GroupRights): readonly string[] {
  const { scopes } = grantFor(groups, rights, "known");
  if (!scopes.has("observe")) return observerWarnings(groups, rights);
  return [...scopes].flatMap((scope) => revealedBy(scope) ?? []);
}

/** All of their namespaces; null: everywhere. */
function placesIn(rights: readonly Right[]): readonly string[] | null {
  return rights.some(({ namespaces }) => namespaces === null)
    ? null
    : [...new Set(rights.flatMap(({ namespaces }) => namespaces ?? []))];
}

function includes(outer: readonly string[] | null, inner: readonly string[] | null): boolean {
  return outer === null || (inner !== null && inner.every((one) => covers(outer, one)));
}
