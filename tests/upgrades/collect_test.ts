/** Collected jobs beside a node of 0.8.0, and after a rollback to it. */
import assert from "node:assert/strict";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { examine } from "../../node/doctor/examine.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import type { Client } from "../support/client.ts";
import { ClusterRig, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const NUMBERS = Array.from({ length: 20 }, (_, at) => at);

function add(client: Client, payload: number) {
  const job = {
    name: "echo",
    queue: "mail",
    payload,
    collect: { wait: "1d", size: NUMBERS.length },
  };
  return client.post(job, { "idempotency-key": `n${payload}` });
}

Deno.test("collect beside 0.8.0", {
  ignore: !await startsRelease("0.8.0") || !await hasRedis(),
}, async (test) => {
  const source = await folderOfRelease("0.8.0");
  await using rig = await ClusterRig.start(["new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  const newer = rig.nodes[0]!;
  const obstacles = async () => {
    const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
    const sources = { args, env: {}, readFile: () => undefined };
    const findings = await Array.fromAsync(examine(sources, { rollback: "0.8.0" }));
    return findings.filter(({ subject, level }) => subject === "rollback" && level !== "ok");
  };
  await newer.client.queue("mail", { paused: true });
  const { id } = (await add(newer.client, 0)).body;

  await test.step("the doctor names a list until it has closed", async () => {
    for (const number of NUMBERS.slice(1, -1)) await add(newer.client, number);
    assert.deepEqual((await obstacles()).map(({ message }) => message.endsWith(id)), [true]);
    await add(newer.client, NUMBERS.at(-1)!);
    assert.deepEqual(await obstacles(), []);
  });

  const whole = { name: "echo", queue: "mail", payload: [1], collect: false };
  const wholeId = (await newer.client.submit(whole)).id;
  const old = await rig.add("old");
  await rig.untilBalanced();

  await test.step("a cluster with the older member refuses items and whole lists", async () => {
    for (const { status, body } of [await add(newer.client, 99), await newer.client.post(whole)]) {
      assert.equal(status, 409);
      assert.match(body.detail, /collect needs version 0\.9\.0.*old/);
    }
  });

  await test.step("that version runs closed lists, and leaves receipts alone", async () => {
    await newer.process.end();
    await eventually(
      async () => (await old.client.queue("mail", { paused: false })).status === 200 || undefined,
      { what: "the end of the pause" },
    );
    assert.deepEqual((await old.client.reach(id, "completed")).result, NUMBERS);
    assert.deepEqual((await old.client.reach(wholeId, "completed")).result, [1]);
    assert.equal((await old.client.list()).length, 2);
    assert.equal((await old.process.end()).code, 0);
    assert.deepEqual(old.process.lines.filter(({ level }) => level === "error"), []);
    const store = await openStore(rig.redis.url, { shards: SHARDS }, { clock });
    const receipts = await store.tallies(RECEIPT_KIND).finally(() => store.close());
    assert.deepEqual([...receipts.values()], [NUMBERS.length]);
  });

  await test.step("after the next upgrade, a repetition is still recognised", async () => {
    await rig.restart(newer);
    const { status, body } = await eventually(async () => {
      const answer = await add(newer.client, 7);
      return answer.status === 409 || answer.status === 503 ? undefined : answer;
    }, { what: "a cluster without the older member" });
    assert.deepEqual([status, body.id], [200, id]);
  });
});
