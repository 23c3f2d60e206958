/**
 * CollectCases: handlers that declare `collect`, and the items that clients and handlers submit for them.
 * @module
 */
import assert from "node:assert/strict";
import type { Balancer } from "./balancer.ts";
import { type Program, until } from "./program.ts";
import { AWKWARD, KEYS, type Scene } from "./scene.ts";

/** Starts a worker with the handler `collects`, whose lists are due at three items, and waits until all nodes know it. */
async function startCollecting(scene: Scene): Promise<void> {
  await scene.worker({ collect: true });
  // It is refused either way: for its lack of `wait` until the handler is known, and then for its delay.
  const body = JSON.stringify({ name: scene.name("collects"), collect: {}, delay: 1 });
  const headers = { authorization: `Bearer ${KEYS.user}`, "content-type": "application/json" };
  for (const node of scene.nodes) {
    await until(async () => {
      const response = await fetch(`${node}/job`, { method: "POST", headers, body });
      return (await response.json()).errors?.[0]?.path === "delay";
    }, () => `${node} to know the handler`);
  }
}

function item(scene: Scene, payload: unknown, options: object = {}) {
  return { name: scene.name("collects"), payload, queue: scene.queue, ...options };
}

async function ok<Value>(client: Program, call: object): Promise<Value> {
  const answer = await client.call(call);
  assert.deepEqual(Object.keys(answer), ["ok"], Deno.inspect(answer));
  return answer.ok as Value;
}

/** Drops the next answer that accepts something. Returns whether it has. */
function loseAnswer(balancer: Balancer): () => boolean {
  let isLost = false;
  balancer.drops = (_, __, status) => !isLost && (isLost = status < 300);
  return () => isLost;
}

/** Passes on only the first jobs of the next bulk request, and turns the others away as an overloaded node does. */
function takeOnly(balancer: Balancer, count: number): void {
  balancer.edits = (text) => {
    balancer.edits = undefined;
    const jobs = JSON.parse(text) as unknown[];
    const errors = jobs.map((_, index) => ({ index, status: 503, detail: "busy" })).slice(count);
    return {
      body: JSON.stringify(jobs.slice(0, count)),
      answer(text) {
        const answer = JSON.parse(text);
        return answer.jobs
          ? JSON.stringify({ ...answer, errors: answer.errors.concat(errors) })
          : text;
      },
    };
  };
}

export const COLLECT_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "collect: a handler gets its items as one list in order, also after lost answers"(scene) {
    await startCollecting(scene);
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    const items = [AWKWARD, ["a list itself"], null];
    const ids: string[] = [];
    for (const payload of items) {
      const isLost = loseAnswer(balancer);
      ids.push(await ok(client, { call: "submit", ...item(scene, payload) }));
      assert.ok(isLost());
    }
    assert.deepEqual(await ok(client, { call: "result", id: ids[0] }), items);
    assert.deepEqual(ids, [ids[0], ids[0], ids[0]]);
    assert.equal((await scene.jobs()).length, 1);
  },

  async "collect: many items keep their order through retries, and get their lists' ids"(scene) {
    await startCollecting(scene);
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    const ofKey = { collect: { key: "k", size: 2 } };
    const payloads = [1, "a", 2, 3, "b", 4, "c", 5, 6, "d"];
    const jobs = payloads.map((one) => item(scene, one, typeof one === "string" ? ofKey : {}));
    const isLost = loseAnswer(balancer);
    balancer.holds = () => {
      if (!isLost()) return;
      balancer.holds = () => {};
      takeOnly(balancer, 3);
    };
    takeOnly(balancer, 4);
    const ids = await ok<string[]>(client, { call: "submitManyIds", jobs });
    const lists = [[1, 2, 3], [4, 5, 6], ["a", "b"], ["c", "d"]];
    for (const [at, id] of ids.entries()) {
      const list = lists.find((one: unknown[]) => one.includes(payloads[at]));
      assert.deepEqual((await scene.ends(id)).result, list);
    }
    assert.equal((await scene.jobs()).length, lists.length);
  },

  async "collect: a job from before the declaration is a list of one, unless it is a whole list"(
    scene,
  ) {
    const client = scene.client();
    const submit = (payload: unknown, options?: object) =>
      ok<string>(client, { call: "submit", ...item(scene, payload, options) });
    const ids = [await submit("bare"), await submit([1, 2]), await submit(null)];
    ids.push(await submit([1, 2], { collect: false }));
    ids.push(await submit("own rule", { collect: { waitMs: 1 } }));
    await scene.worker({ collect: true });
    const results = await Promise.all(ids.map(async (id) => (await scene.ends(id)).result));
    assert.deepEqual(results, [["bare"], [[1, 2]], [null], [1, 2], ["own rule"]]);
  },

  async "collect: a handler submits items in order, and whole lists"(scene) {
    await startCollecting(scene);
    const submit = (payload: unknown, options?: object) => ({
      op: "submit",
      ...item(scene, payload, options),
    });
    const ofKey = { collect: { key: "k", size: 2 } };
    const actions = [submit(1), submit("a", ofKey), submit(2), submit("b", ofKey), submit(3)];
    await scene.ends(await scene.script([...actions, submit([4, 5], { collect: false })]));
    const results = await until(async () => {
      const lists = (await scene.jobs()).filter(({ name }) => name === scene.name("collects"));
      const done = lists.filter(({ state }) => state === "completed");
      return done.length === 3 && done.map(({ result }) => result);
    }, () => "three lists");
    assert.deepEqual(results.toSorted(), [[1, 2, 3], [4, 5], ["a", "b"]]);
  },
};
