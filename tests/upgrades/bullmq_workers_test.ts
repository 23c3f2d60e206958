/** Today's `orrery/bullmq` on a node that has no cooldowns, and lacks the overlap rule of its schedulers. */
import { isInstalled } from "../../tools/programs.ts";
import { compareWorkers } from "../sdk/bullmq/worker_comparison.ts";
import { ON_ANY_NODE } from "../sdk/bullmq/worker_scenarios.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

Deno.test({
  name: "the workers of orrery/bullmq do what BullMQ's do on a node of 0.6.0",
  ignore: !isInstalled("redis-server") || !await hasRelease("0.6.0"),
  fn: async (test) =>
    await compareWorkers(test, { scenarios: ON_ANY_NODE, source: await folderOfRelease("0.6.0") }),
});
