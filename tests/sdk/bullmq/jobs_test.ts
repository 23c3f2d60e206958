/** The jobs of `orrery/bullmq` beside those of the real BullMQ. */
import { isInstalled } from "../../../tools/programs.ts";
import { JOB_SCENARIOS } from "./job_scenarios.ts";
import { compareWorkers } from "./worker_comparison.ts";

Deno.test({
  name: "the jobs of orrery/bullmq do what BullMQ's do",
  ignore: !isInstalled("redis-server"),
  fn: (test) => compareWorkers(test, JOB_SCENARIOS),
});
