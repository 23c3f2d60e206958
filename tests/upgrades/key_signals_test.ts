/** Signals for unique keys beside a node of 0.9.0, which would give a job no successor. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease } from "../support/previous_release.ts";

/** No worker has this handler, so its job waits. */
const SIGNAL = { name: "absent", unique: { key: "k" }, signal: { name: "add" } };

Deno.test("signals for keys beside 0.9.0", { ignore: !await hasRedis() }, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [newer, old] = [rig.nodes[0]!, rig.nodes[1]!];
  let id = "";

  await test.step("both nodes refuse them", async () => {
    const { status, body } = await newer.client.post(SIGNAL);
    assert.equal(status, 409);
    assert.match(JSON.stringify(body), /a signal for the job of a unique key.*0\.10\.0/);
    assert.equal((await old.client.post(SIGNAL)).status, 400);
  });

  await test.step("without the older node, they are accepted", async () => {
    await old.process.end();
    id = await eventually(async () => {
      const { status, body } = await newer.client.post(SIGNAL);
      return status === 202 ? body.id : undefined;
    }, { what: "an accepted signal" });
  });

  await test.step("doctor --rollback names the job until it has ended", async () => {
    const doctor = async () => {
      const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
      const sources = { args, env: {}, readFile: () => undefined };
      const findings = await Array.fromAsync(examine(sources, { rollback: "0.9.0" }));
      return findings.map(({ message }) => message).join();
    };
    assert.match(await doctor(), /a signal for the job of a unique key/);
    await newer.client.send("/jobs/cancel", { json: { ids: [id] } });
    assert.doesNotMatch(await doctor(), /a signal for the job of a unique key/);
  });

  await test.step("after a rollback, the job can be read, and its key is free", async () => {
    await newer.process.end();
    await rig.restart(old);
    const { signal: _, ...plain } = SIGNAL;
    const status = await eventually(async () => {
      const { status } = await old.client.post(plain);
      return status === 503 ? undefined : status;
    }, { what: "an answer of the older node" });
    assert.equal(status, 202);
    assert.deepEqual(old.process.lines.filter(({ level }) => level === "error"), []);
  });
});
