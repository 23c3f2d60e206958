/** The workers and schedulers of `orrery/bullmq` beside those of the real BullMQ. */
import { isInstalled } from "../../../tools/programs.ts";
import { compareWorkers } from "./worker_comparison.ts";
import { ON_ANY_NODE, ON_THIS_VERSION } from "./worker_scenarios.ts";

Deno.test({
  name: "the workers of orrery/bullmq do what BullMQ's do",
  ignore: !isInstalled("redis-server"),
  fn: (test) => compareWorkers(test, { scenarios: { ...ON_ANY_NODE, ...ON_THIS_VERSION } }),
});
