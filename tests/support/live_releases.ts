/**
 * LiveReleases: the releases whose nodes and libraries a run of the tests starts.
 *
 * An ordinary run starts the last two releases, and the oldest one that can be mixed with this version, so that it takes no
 * longer with each release. `deno task test:all-releases` and the long form also start those in between.
 * @module
 */
import { isOlder } from "../../runtime/version_order.ts";
import { hasRelease, type Release, RELEASES } from "./previous_release.ts";
import { LONG } from "./test_length.ts";

const STARTS_ALL = LONG || Deno.env.get("ORRERY_TESTS") === "all-releases";

/** `oldest` and all later releases, the latest first. */
export function releasesSince(oldest: Release): Release[] {
  return RELEASES.filter((version) => !isOlder(version, oldest));
}

/** Tells whether this run tests `version`. `oldest` is the first release that has what the test needs. */
export function isTested(version: Release, oldest = RELEASES.at(-1)!): boolean {
  return STARTS_ALL || RELEASES.indexOf(version) < 2 || version === oldest;
}

/** Like `isTested`, but also false if the clone lacks that release's source. */
export async function startsRelease(version: Release, oldest?: Release): Promise<boolean> {
  return isTested(version, oldest) && await hasRelease(version);
}

/** Tells whether a test takes all its stores and turns with `version`. Before 0.6.0, only the long form does. */
export function isTestedInFull(version: Release): boolean {
  return LONG || !isOlder(version, "0.6.0");
}
