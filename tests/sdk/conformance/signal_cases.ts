/**
 * SignalCases: submissions that signal the job of a unique key, which only clients can make.
 * @module
 */
import assert from "node:assert/strict";
import type { Balancer } from "./balancer.ts";
import { type Program, until } from "./program.ts";
import { type Action, AWKWARD, FAIL, type Job, type Scene, step } from "./scene.ts";

const WAIT: Action = { op: "wait", kind: "signal", signal: "add" };

/** A submission that signals the job of `uniqueKey`. A job that it creates receives two signals, and ends. */
export function signalTo(scene: Scene, uniqueKey: string, body: unknown, options: object = {}) {
  const job = { name: scene.name("script"), payload: { do: [WAIT, WAIT] }, queue: scene.queue };
  return { ...job, uniqueKey, sends: { name: "add", body }, ...options };
}

/** The bodies in the mailbox of the key's job. */
export async function unreadOf(scene: Scene, key: string): Promise<unknown[]> {
  const { id } = await scene.api<Job>("GET", `/jobs/unique?key=${encodeURIComponent(key)}`);
  const path = `/job/${encodeURIComponent(id)}/timeline`;
  const { signals } = await scene.api<{ signals: { body: unknown }[] }>("GET", path);
  return signals.map(({ body }) => body);
}

/** The bodies that the jobs of keys have received, once there are `count` of them and all those jobs have ended. */
function received(scene: Scene, count: number): Promise<unknown[]> {
  return until(async () => {
    const jobs = (await scene.jobs()).filter((job) => "uniqueKey" in job && job.uniqueKey)
      .sort((one, other) => one.createdAt.localeCompare(other.createdAt));
    if (jobs.some(({ state }) => state !== "completed")) return false;
    const bodies = jobs.flatMap(({ result }) => result as { body: unknown }[]);
    return bodies.length >= count && bodies.map(({ body }) => body);
  }, () => `${count} signals to be received`);
}

async function ok<Value>(client: Program, call: object): Promise<Value> {
  const answer = await client.call(call);
  assert.deepEqual(Object.keys(answer), ["ok"], Deno.inspect(answer) + client.errors);
  return answer.ok as Value;
}

/** Drops the next answer that accepts something. Returns whether it has. */
function loseAnswer(balancer: Balancer): () => boolean {
  let isLost = false;
  balancer.drops = (_, __, status) => !isLost && (isLost = status < 300);
  return () => isLost;
}

export const SIGNAL_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "signal to a key: each is received once and in order, also after lost answers"(scene) {
    await scene.worker();
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    // Some libraries rename such fields in options, and convert such durations.
    const bodies = [AWKWARD, { max_wait: 5, delay: 7, run_at: null }, null, 4, 4, 4];
    for (const body of bodies) {
      const isLost = loseAnswer(balancer);
      await ok(client, { call: "submit", ...signalTo(scene, scene.queue, body) });
      assert.ok(isLost());
    }
    assert.deepEqual(await received(scene, bodies.length), bodies);
  },

  async "signal to a key: those behind one that fails its job go to the next"(scene) {
    const client = scene.client();
    const payload = { do: [WAIT, { ...FAIL, retryable: false }] };
    const jobs = [1, 2, 3].map((body) =>
      signalTo(scene, scene.queue, body, body === 1 ? { payload } : {})
    );
    await ok(client, { call: "submitMany", jobs });
    await scene.worker();
    const next = await until(
      async () => (await scene.jobs()).find(({ state }) => state === "completed") ?? false,
      () => "the successor",
    );
    assert.deepEqual((next.result as { body: unknown }[]).map(({ body }) => body), [2, 3]);
  },

  async "signal to a key: an idempotency key counts once, alone or in a list, across jobs"(scene) {
    await scene.worker();
    const client = scene.client();
    const keyed = (body: number) =>
      signalTo(scene, scene.queue, body, { idempotencyKey: `${scene.queue}-${body}` });
    for (const body of [1, 1, 2]) await ok(client, { call: "submit", ...keyed(body) });
    await received(scene, 2);
    const kinds = await ok(client, { call: "submitMany", jobs: [2, 3, 1, 4].map(keyed) });
    assert.deepEqual(kinds, ["accepted", "accepted", "accepted", "accepted"]);
    assert.deepEqual(await received(scene, 4), [1, 2, 3, 4]);
  },

  async "signal to a key: a list keeps its order through lost answers and refusals"(scene) {
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    const keys = ["a", "b", "c"].map((key) => scene.name(key));
    const numbers = Array.from({ length: 30 }, (_, number) => number);
    const jobs = numbers.map((number) => signalTo(scene, keys[number % 3]!, number));
    let requests = 0;
    balancer.refuses = () => [1, 9].includes(++requests) ? 503 : undefined;
    balancer.drops = () => [3, 6].includes(requests);
    assert.deepEqual(await ok(client, { call: "submitMany", jobs }), jobs.map(() => "accepted"));
    assert.ok(requests > 9 && balancer.seen.some(({ path }) => path === "/jobs/batch"));
    for (const [at, key] of keys.entries()) {
      assert.deepEqual(await unreadOf(scene, key), numbers.filter((number) => number % 3 === at));
    }
  },

  async "signal to a key: none of a list overtakes one that met a full mailbox"(scene) {
    const client = scene.client();
    const [full, other] = [scene.name("full"), scene.name("other")];
    const large = "x".repeat(60_000);
    const bodies = [large, large, large, large, large, "would fit"];
    const jobs = [...bodies.map((body) => signalTo(scene, full, body)), signalTo(scene, other, 1)];
    assert.deepEqual(
      await ok(client, { call: "submitMany", jobs }),
      ["accepted", "accepted", "accepted", "accepted", "refused", "refused", "accepted"],
    );
    assert.equal((await unreadOf(scene, full)).length, 4);
  },

  async "signal to a key: concurrent calls whose answers are lost count once each"(scene) {
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    const numbers = Array.from({ length: 20 }, (_, number) => number);
    const jobs = numbers.map((body) => ({ call: "submit", ...signalTo(scene, scene.queue, body) }));
    let answers = 0;
    balancer.drops = () => ++answers <= 2;
    const outcomes = await ok<object[]>(client, { call: "together", jobs });
    assert.deepEqual(outcomes.flatMap(Object.keys), numbers.map(() => "ok"));
    const unread = await unreadOf(scene, scene.queue) as number[];
    assert.deepEqual(unread.toSorted((one, other) => one - other), numbers);
  },

  async "signal to a key: a handler is told to use a client in a step"(scene) {
    await scene.worker();
    const send = { op: "submit", ...signalTo(scene, scene.queue, 1) };
    for (const action of [send, step("one", send)]) {
      const id = await scene.script([action], { retry: { attempts: 1 } });
      assert.match((await scene.ends(id, "failed")).error!.message, /a client inside a step/);
    }
    assert.equal((await scene.jobs()).length, 2);
  },
};
