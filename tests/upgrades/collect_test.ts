/** Collected jobs beside nodes of 0.8.0 and 0.9.0, and after a rollback. */
import assert from "node:assert/strict";
import { decodeJob } from "../../actors/job/codec.ts";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { decodeOrderedKey } from "../../actors/order/behaviour.ts";
import { PAGE_PLACES } from "../../actors/order/page.ts";
import { keyIdOf } from "../../actors/order/turns.ts";
import { examine } from "../../node/doctor/examine.ts";
import { actorId } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { RefusedError } from "../../sdk/typescript/client/failures.ts";
import { withUpgradeAdvice } from "../../sdk/typescript/client/field_versions.ts";
import { hasRedis } from "../../tools/redis.ts";
import type { Client } from "../support/client.ts";
import { ClusterRig, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

const KEYED = { name: "keyed", collect: { wait: "1m", requireKey: true } };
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

Deno.test("items beside 0.9.0", {
  ignore: !await startsRelease("0.9.0") || !await hasRedis(),
}, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [newer, old] = rig.nodes.map(({ client }) => client) as [Client, Client];

  await test.step("both fill the same lists, and know each other's receipts", async () => {
    for (const key of NUMBERS) {
      const post = (client: Client, payload: number) =>
        client.post({
          name: "echo",
          payload,
          priority: payload,
          collect: { key: `${key}`, wait: "1d", size: 3 },
        }, { "idempotency-key": `n${payload}` });
      const { id } = (await post(newer, 0)).body;
      for (const [client, payload] of [[old, 0], [old, 1], [newer, 1]] as const) {
        assert.equal((await post(client, payload)).body.id, id);
      }
      assert.match(JSON.stringify((await post(newer, 2)).body), /has another priority/);
      assert.deepEqual((await old.reach(id, "completed")).result, [0, 1, 2]);
    }
  });

  await test.step("neither takes a worker that requires a key", async () => {
    const answers = await Array.fromAsync(
      rig.nodes,
      async ({ process }) => (await declareRequiredKey(process.url)).json(),
    );
    assert.match(answers[0].detail, /collect.requireKey needs version 0\.10\.0/);
    assert.match(answers[0].detail, /gets no jobs until then, for any of its handlers/);
    const advice = withUpgradeAdvice(new RefusedError(answers[1])).problem.detail;
    assert.match(advice, /collect.requireKey: upgrade all nodes to 0\.10\.0/);
  });

  await test.step("its heartbeats don't make such a worker count", async () => {
    const heartbeat = { held: [], finishedPoll: 0 };
    const answer = await declareRequiredKey(rig.nodes[0]!.process.url, { heartbeat });
    assert.deepEqual([answer.status, (await answer.json()).stop], [200, []]);
    assert.deepEqual((await newer.request<{ workers: unknown[] }>("/workers")).body.workers, []);
  });

  await newer.queue("ordered", { perKey: { ordered: true } });
  const item = (concurrencyKey: string, payload: number, more = {}) => ({
    name: "echo",
    queue: "ordered",
    concurrencyKey,
    payload,
    collect: { wait: "1d" },
    ...more,
  });

  await test.step("an item overtakes a plain job of its ordered key only with a warning", async () => {
    const overtaken = new Set<boolean>();
    for (let key = 0; overtaken.size < 2; key++) {
      assert.ok(key < 100, "each version owns some lists");
      const first = (await newer.post(item(`k${key}`, 1))).body;
      await newer.submit(item(`k${key}`, 2, { collect: undefined }));
      const { body, body: { id } } = await newer.post(item(`k${key}`, 3));
      assert.equal(
        /may run before a job.*Upgrade all nodes/.test(JSON.stringify(body)),
        id === first.id,
      );
      overtaken.add(id === first.id);
    }
  });
});

Deno.test("0.9.0 runs the lists of an ordered key that 0.10.0 has noted more about", {
  ignore: !await startsRelease("0.9.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  const newer = rig.nodes[0]!;
  await newer.client.queue("mail", { paused: true, perKey: { ordered: true } });
  const post = async (list: number, payload: number) => {
    const job = { name: "echo", queue: "mail", concurrencyKey: "ann", expires: "1h", payload };
    return (await newer.client.post({ ...job, collect: { key: `${list}`, wait: 1 } })).body.id;
  };
  const ids: string[] = [];
  for (let list = 0; list < 3 * PAGE_PLACES; list++) ids.push(await post(list, list));
  assert.equal(await post(1, -1), ids[1]);

  const store = await openStore(rig.redis.url, { shards: SHARDS }, { clock });
  try {
    const list = decodeJob((await store.load([actorId(ids[1]!)]))[0]!);
    assert.ok(list.lateItemsExpireAtMs !== undefined);
    assert.deepEqual(list.spec.collect && list.spec.collect.mixed, ["order"]);
    assert.ok(decodeOrderedKey((await store.load([keyIdOf(list.spec)]))[0]!).listPages);
  } finally {
    await store.close();
  }

  const old = await rig.add("old");
  await rig.untilBalanced();
  await newer.process.end();
  await eventually(
    async () => (await old.client.queue("mail", { paused: false })).status === 200 || undefined,
    { what: "the end of the pause" },
  );
  const lists = await Array.fromAsync(ids, (id) => old.client.reach(id, "completed"));
  assert.deepEqual(
    lists.map(({ result }) => result),
    ids.map((_, at) => at === 1 ? [1, -1] : [at]),
  );
  lists.slice(1).forEach(({ startedAt }, before) =>
    assert.ok(startedAt! >= lists[before]!.finishedAt!)
  );
  assert.deepEqual(old.process.lines.filter(({ level }) => level === "error"), []);
});

for (const declarer of ["a worker", "a node"]) {
  Deno.test(`a node of 0.9.0 takes items for ${declarer}'s handler with requireKey`, {
    ignore: !await startsRelease("0.9.0") || !await hasRedis(),
  }, async () => {
    const source = await folderOfRelease("0.9.0");
    await using folder = await Workspace.create();
    const declared = JSON.stringify(KEYED).slice(1, -1);
    await folder.writeHandler("keyed", `export default { ${declared}, run() {} };`);
    await using rig = await ClusterRig.start(["new"], {
      sourceOf: (name) => name === "old" ? source : undefined,
      args: { new: declarer === "a node" ? ["--handlers", folder.path("handlers")] : [] },
    });
    const newer = rig.nodes[0]!;
    if (declarer === "a worker") await (await declareRequiredKey(newer.process.url)).text();
    await eventually(async () => {
      const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
      const sources = { args, env: {}, readFile: () => undefined };
      const findings = await Array.fromAsync(examine(sources, { rollback: "0.9.0" }));
      return findings.find(({ message }) => message.includes("collect.requireKey"));
    }, { what: "the doctor to find the stored declaration" });
    const { client } = await rig.add("old");
    await rig.untilBalanced();
    const item = { name: "keyed", payload: 1, collect: { key: "ann" } };
    const [first, second] = [await client.post(item), await newer.client.post(item)];
    assert.deepEqual([first.status, second.body.id], [202, first.body.id]);
    assert.equal((await newer.client.post({ name: "keyed", payload: 1 })).status, 400);
    const warning = await eventually(
      () => newer.process.lines.find(({ event }) => event === "declaration.key-not-required"),
      { what: "the warning" },
    );
    assert.match(JSON.stringify(warning), /keyed declares collect.requireKey.*old \(0\.9\.0\)/);
  });
}

function declareRequiredKey(url: string, more = {}): Promise<Response> {
  const body = JSON.stringify({ worker: { id: "w", handlers: [KEYED] }, ...more });
  const headers = { "content-type": "application/json" };
  return fetch(`${url}/work`, { method: "POST", headers, body });
}
