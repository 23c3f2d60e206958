/** What an operator is told about processes that take no part. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { hasRedis } from "../../tools/redis.ts";
import { notReady } from "../scenarios/same_configuration.ts";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("processes that take no part", { ignore: !await hasRedis() }, async (test) => {
  await using receiver = Receiver.start();
  await using redis = await RedisProcess.start();
  const alerts = {
    channels: { ops: { type: "webhook", url: receiver.url, allowPrivate: true } },
    rules: [{ on: ["node.lost"], channels: ["ops"], group: 500 }],
  };
  await using workspace = await Workspace.create({ config: { alerts } });
  const store = redis.url;
  const single = (id: string) => ({ store, args: ["--id", id, "--peer", "none"] });
  const told = () =>
    receiver.requests.map(({ body }) => {
      const { status, last } = body["data"] as { status: string; last: { message: string } };
      return `${status}: ${last.message}`;
    });
  const alerted = (text: RegExp) =>
    eventually(() => told().find((one) => text.test(one)), { what: () => `${text} in ${told()}` });
  const blue = await workspace.serve(single("a"));
  const job = await blue.client.submit({ name: "noop", delay: "1h" });
  const green = await workspace.serve(single("a"));
  const listed = (text: RegExp) =>
    eventually(async () => {
      const { out } = await runCli("nodes", "--url", green.node.url);
      return text.test(out) ? out : undefined;
    }, { what: `${text} among the nodes` });

  await test.step("a replaced lone node says so, sends workers away, and alerts until it ends", async () => {
    await notReady(blue.node, /another process was started as node a \(.*pid \d+\)/);
    await alerted(/^firing: node a \(.*pid \d+\) takes no part: another process/);
    await listed(/^a +alive .* 256 .*\na +excluded /m);
    const answer = await fetch(`${blue.node.url}/work`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ worker: { id: "w1", handlers: [{ name: "mail" }] } }),
    });
    assert.doesNotMatch(await answer.text(), /pid/);
    assert.deepEqual([answer.status, answer.headers.get("connection")], [503, "close"]);
    assert.equal((await blue.node.end()).code, 0);
    await alerted(/^resolved: node a \(/);
    await green.client.send(`/job/${job.id}/run`);
    await green.client.reach(job.id, "completed");
  });

  await test.step("a node that can't join is in the list, the metrics, an alert and the doctor", async () => {
    const why = /laptop \(.*\) takes no part: .*node\.peer is null/;
    const stray = workspace.launch(single("laptop"));
    assert.match(await listed(why), /^laptop +excluded +gateway,worker +0 /m);
    await alerted(why);
    const { out } = await runCli("metrics", "--url", green.node.url);
    assert.match(out, /^orrery_nodes_excluded 1$/m);
    const args = ["--store", store, "--http", "127.0.0.1:0"];
    const findings = await Array.fromAsync(examine({ args, env: {}, readFile: () => undefined }));
    const nodes = findings.filter(({ subject }) => subject === "nodes");
    assert.deepEqual(nodes.map(({ level }) => level), ["ok", "error"]);
    assert.match(nodes[1]!.message, why);
    await stray.end("SIGKILL");
    await alerted(/^resolved: node laptop \(/);
  });
});
