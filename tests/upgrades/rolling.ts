/**
 * Rolling: the test of a rolling upgrade from one release.
 * @module
 */
import { hasRedis } from "../../tools/redis.ts";
import { THERE_AND_BACK, upgrade } from "../scenarios/upgrade.ts";
import { isTestedInFull, startsRelease } from "../support/live_releases.ts";
import type { Release } from "../support/previous_release.ts";
import { LONG } from "../support/test_length.ts";

const SIZE = LONG
  ? { ...THERE_AND_BACK, jobsPerSecond: 500 }
  : { names: ["a", "b"], upgraded: ["a"], turns: ["b"], jobsPerSecond: 5 };
/** A node also goes back, so that only old nodes have what it wrote. */
const FULL_SIZE = LONG ? SIZE : { ...SIZE, turns: ["a", "a", "b"] };

/** Registers that test. */
export async function rollingTest(from: Release): Promise<void> {
  Deno.test(
    `nodes of ${from} and of this version are one cluster while they replace each other`,
    { ignore: !await hasRedis() || !await startsRelease(from) },
    async () => void await upgrade({ ...isTestedInFull(from) ? FULL_SIZE : SIZE, from }),
  );
}
