/**
 * Nodes: lists the processes on the store, and says why one takes no part.
 * @module
 */
import { error, type Findings, ok, warning } from "../../runtime/finding.ts";
import { explain, skewText, titleOf } from "../../runtime/roster/explanation.ts";
import { listingOf } from "../../runtime/roster/listing.ts";
import { rosterOf } from "../../runtime/roster/roster.ts";
import { NOBODY } from "../../runtime/roster/session_notes.ts";
import type { Store } from "../../runtime/store/port.ts";

/** A node on the machine `host` that can't join is an error. */
export async function* checkNodes(
  store: Pick<Store, "renew" | "sessions">,
  host: string,
): Findings {
  const { storeNowMs } = await store.renew(NOBODY, { ttlMs: 1, opening: false });
  const listing = listingOf({ sessions: await store.sessions(), storeNowMs });
  const { excluded } = rosterOf(listing);
  for (const one of listing.living.toSorted((a, b) => a.node < b.node ? -1 : 1)) {
    const { boot, notes, isStandby } = one;
    const title = titleOf(one);
    const exclusion = excluded.get(boot);
    if (exclusion !== undefined && exclusion.reason !== "joining") {
      const isOurs = notes?.process.startsWith(`${host},`) && exclusion.reason !== "replaced";
      yield (isOurs ? error : warning)(
        "nodes",
        `${title} takes no part: ${explain(one, exclusion)}`,
      );
    } else if (notes?.hasWrongClock) {
      yield warning("nodes", `${title} takes part, but ${skewText(notes.skewMs)}: use NTP on both`);
    } else yield ok("nodes", `${title} ${isStandby ? "is joining" : "takes part"}`);
  }
  const names = new Set(listing.living.map(({ node }) => node));
  for (const one of names.size === 0 ? [] : listing.lapsed.filter(({ node }) => !names.has(node))) {
    yield warning(
      "nodes",
      `${
        titleOf(one)
      } is down: it was killed, is frozen, or reaches neither the store nor another node`,
    );
  }
}
