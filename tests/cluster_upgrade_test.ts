import { hasRedis } from "../tools/redis.ts";
import { THERE_AND_BACK, upgrade } from "./scenarios/upgrade.ts";
import { hasPreviousRelease } from "./support/previous_release.ts";
import { LONG } from "./support/test_length.ts";

const SIZE = LONG
  ? { ...THERE_AND_BACK, jobsPerSecond: 500 }
  : { names: ["a", "b"], upgraded: ["a"], turns: ["b"], jobsPerSecond: 5 };

Deno.test(
  "nodes of the previous release and of this one are one cluster while they replace each other",
  { ignore: !await hasRedis() || !await hasPreviousRelease() },
  async () => void await upgrade(SIZE),
);
