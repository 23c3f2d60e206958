/** A rolling upgrade from the previous release, and back. */
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { hasRedis } from "../../tools/redis.ts";
import { THERE_AND_BACK, upgrade } from "../scenarios/upgrade.ts";
import { hasRelease } from "../support/previous_release.ts";
import { LONG } from "../support/test_length.ts";

/** In the short form too a node goes back, so that only old nodes have what it wrote. */
const SIZE = LONG
  ? { ...THERE_AND_BACK, jobsPerSecond: 500 }
  : { names: ["a", "b"], upgraded: ["a"], turns: ["a", "a", "b"], jobsPerSecond: 5 };

Deno.test(
  `nodes of ${PREVIOUS_RELEASE} and of this version are one cluster while they replace each other`,
  { ignore: !await hasRedis() || !await hasRelease(PREVIOUS_RELEASE) },
  async () => void await upgrade(SIZE),
);
