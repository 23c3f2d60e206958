/**
 * Site: which process and which sandboxes an attempt needs.
 *
 *     attempt                                      process                        sandbox
 *     ordinary                                     shared                         shared with equal permissions
 *     at most once                                 for such jobs of its handler   its own
 *     its job is a suspect (suspect_jobs.ts)       for its group                  shared with its handler
 *     its handler has ended a process              for its handler                shared with its handler
 *     its handler has blocked a sandbox             shared                         its own
 *     its handler was one of several in that one   shared                         shared with its handler
 *
 * Invariant: executor.SI1. An at-most-once attempt shares its process only with at-most-once attempts of its handler.
 * @module
 */
import type { PlacedHandler } from "../catalog/profiles.ts";
import type { IsolationLevel } from "./isolation_policy.ts";
import type { Profile } from "./protocol.ts";
import type { SuspectGroup } from "./suspect_jobs.ts";

/** The purpose of a host that is not shared. */
export interface Home {
  /** Equal for attempts that may share the host. */
  readonly key: string;
  /** Absent: it belongs to a handler. */
  readonly suspects?: SuspectGroup;
}

/** Where an attempt runs. */
export interface Site {
  /** Null: in a shared host. */
  readonly home: Home | null;
  readonly profile: Profile;
  readonly atMostOnce: boolean;
  /** It runs apart because of its handler's record, which a clean run improves. */
  readonly isolated: boolean;
}

/** The site of an attempt of `handler`. */
export function siteOf(
  handler: PlacedHandler,
  { atMostOnce, level, suspects }: {
    readonly atMostOnce: boolean;
    readonly level: IsolationLevel;
    readonly suspects: SuspectGroup | undefined;
  },
): Site {
  const { name } = handler.info;
  if (atMostOnce) {
    const home = { key: `at-most-once/${name}` }; // (executor.SI1)
    return { home, profile: ownProfile(handler, { exclusive: true }), atMostOnce, isolated: false };
  }
  const isolated = level !== "shared";
  if (!isolated && suspects === undefined) {
    return { home: null, profile: handler.profile, atMostOnce, isolated };
  }
  const profile = ownProfile(handler, { exclusive: level === "own-sandbox" });
  if (suspects) {
    return { home: { key: `suspects/${suspects.id}`, suspects }, profile, atMostOnce, isolated };
  }
  return {
    home: level === "own-host" ? { key: `handler/${name}` } : null,
    profile,
    atMostOnce,
    isolated,
  };
}

/** Tells whether a sandbox of one site also serves the other. */
export function isSameSite(one: Site, other: Site): boolean {
  return one.profile.id === other.profile.id && one.home?.key === other.home?.key;
}

/** The id of the profile that a reload replaces together with `profile`. */
export function wholeOf({ id, partOf }: Profile): string {
  return partOf ?? id;
}

/** A profile whose sandboxes load only this handler. */
function ownProfile(
  { profile, info: { name }, url, code }: PlacedHandler,
  { exclusive }: { readonly exclusive: boolean },
): Profile {
  return {
    id: `${profile.id}/${exclusive ? "exclusive" : "shared"}/${name}`,
    permissions: profile.permissions,
    modules: [{ name, url }],
    code,
    partOf: profile.id,
    exclusive,
  };
}
