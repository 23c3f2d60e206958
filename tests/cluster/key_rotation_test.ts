/** The cluster key is changed under load, by rollouts that wait for readiness like that of `deploy/kubernetes`. */
import assert from "node:assert/strict";
import { keygen } from "../../cli/offline/keygen.ts";
import { examine } from "../../node/doctor/examine.ts";
import { delay } from "../../runtime/async.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { notReady } from "../scenarios/same_configuration.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { LONG } from "../support/test_length.ts";

const NAMES = LONG ? ["a", "b", "c"] : ["a", "b"];

Deno.test("a cluster changes its key", { ignore: !await hasRedis() }, async (test) => {
  const config = { security: { curve: { secretKeyFile: "cluster.key" } } };
  await using rig = await ClusterRig.start([], { inline: ["ledger"], config });
  const path = rig.workspace.path("cluster.key");
  await keygen([path]);
  const oldFile = await Deno.readTextFile(path);
  for (const name of NAMES) await rig.add(name);

  const jobs: { id: string }[] = [];
  /** Submits jobs through `node` until `change` is over. */
  const underLoad = async (node: RigNode, change: Promise<unknown>) => {
    let isOver = false;
    const load = async () => {
      while (!isOver) {
        const job = { id: `job-${jobs.length}`, name: "ledger", payload: { ms: 200 } };
        jobs.push(job);
        await node.client.submitAll([job]);
        await delay(150, { clock });
      }
    };
    await Promise.all([load(), change.finally(() => isOver = true)]);
  };

  const stepThatDoctorNames = async () => {
    const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
    const readFile = () => JSON.stringify({ security: { curve: { secretKeyFile: path } } });
    const findings = await Array.fromAsync(examine({ args, env: {}, readFile }));
    return /--rotate (\w+)/.exec(JSON.stringify(findings))?.[1];
  };

  for (const [step, next] of [["add", "switch"], ["switch", "finish"], ["finish"]]) {
    await test.step(`--rotate ${step}`, async () => {
      assert.equal((await keygen([path], step)).code, 0);
      assert.equal(await stepThatDoctorNames(), next);
      for (const name of NAMES) {
        const old = rig.nodes[0]!;
        await underLoad(old, rig.add(`${name}-${step}`).then(() => rig.untilAgreed()));
        rig.forget(old);
        await underLoad(rig.nodes.at(-1)!, old.process.end());
        assert.equal((await old.process.exit()).code, 0);
      }
    });
  }
  await test.step("a node with the old key stays out, and no job is lost", async () => {
    await Deno.writeTextFile(path, oldFile);
    const late = rig.workspace.launch({
      store: rig.redis.url,
      args: ["--id", "late"],
      env: { LEDGER_NODE: "late" },
    });
    await underLoad(rig.nodes[0]!, notReady(late, /another cluster key/));
    const done = await rig.nodes[0]!.client.complete(jobs);
    const ledger = await rig.workspace.ledger();
    assert.deepEqual(ledger.filter((line) => line.endsWith(" late")), []);
    const starts = ledger.filter((line) => line.startsWith("start"));
    console.log(`${done.length} jobs completed, in ${starts.length} attempts`);
  });
});
