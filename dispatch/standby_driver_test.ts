import assert from "node:assert/strict";
import { TestCluster } from "../runtime/cluster/testing/test_cluster.ts";
import { Standby } from "./standby_driver.ts";
import { setup } from "./testing/dispatch_fixture.ts";

Deno.test("a node that is excluded for its commits logs which of its running jobs that costs", async () => {
  for (const isRunning of [true, false]) {
    const cluster = new TestCluster();
    const node = (await cluster.settled("a1", "b1")).at(-1)!;
    const { attempts, run } = setup();
    const { clock } = cluster, { participation } = node.system;
    new Standby({ clock, participation, attempts, endPolls() {}, giveBack() {}, report() {} });
    await clock.pass(10_000);
    if (isRunning) run();
    node.storeFaults = ({ op }) => op === "apply" ? { fault: "mismatch" } : {};
    cluster.create(node, "refused").catch(() => {});
    await clock.pass(30_000);
    assert.match(
      node.messages[node.events.indexOf("node.excluded")]!,
      isRunning ? /injected\. Unless .* interrupted .* at-most-once: job-1$/ : /injected$/,
    );
  }
});
