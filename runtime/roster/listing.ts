/**
 * Listing: the processes that a reading of the sessions shows.
 * @module
 */
import type { SessionsReading } from "../cluster/ownership_view.ts";
import type { Session } from "../store/port.ts";
import { liesAhead } from "./future_leases.ts";
import type { Listing } from "./roster.ts";
import { listedNodeOf } from "./session_notes.ts";

/** A process that joins or steps out has two sessions for a moment; it counts as a member then. */
export function listingOf(
  { sessions, storeNowMs }: SessionsReading,
  lives: (session: Session) => boolean = (one) =>
    one.leaseUntilMs > storeNowMs && !liesAhead(one, storeNowMs),
): Listing {
  const listed = sessions.filter(lives).map(listedNodeOf)
    .sort((one, other) => +other.isStandby - +one.isStandby);
  const living = new Map(listed.map((one) => [one.boot, one]));
  const lapsed = sessions.filter((one) => !lives(one)).map(listedNodeOf)
    .filter(({ boot, isStandby }) => !isStandby && !living.has(boot));
  return { living: [...living.values()], lapsed, storeNowMs };
}
