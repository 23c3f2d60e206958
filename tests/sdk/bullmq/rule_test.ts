/** A few seeds of `deno task bullmq`. */
import assert from "node:assert/strict";
import { isInstalled } from "../../../tools/programs.ts";
import { judgeSeeds } from "./rule/seeds.ts";

Deno.test({
  name: "work that BullMQ runs once is neither lost nor repeated",
  ignore: !isInstalled("redis-server"),
  async fn() {
    const seeds = Array.from({ length: 20 }, (_, at) => at + 1);
    assert.deepEqual(await judgeSeeds({ seeds, atOnce: 10 }), []);
  },
});
