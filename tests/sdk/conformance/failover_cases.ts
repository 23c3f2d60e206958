/**
 * FailoverCases: a client with several addresses, each of which is a proxy that fails on demand.
 * @module
 */
import assert from "node:assert/strict";
import { createClient } from "../../../sdk/typescript/client.ts";
import { pause } from "../../support/eventually.ts";
import { Balancer, type Seen } from "./balancer.ts";
import { type Caller, until } from "./program.ts";
import { KEYS, say, type Scene } from "./scene.ts";
import { signalTo, unreadOf } from "./signal_cases.ts";

const HOUR_MS = 3_600_000;
/** A second more than a client first allows a write to arrive. */
const SLOW_UPLOAD_MS = 5_000;
const NEVER = new Promise<void>(() => {});

export const isCheck = ({ path }: Seen) => path === "/readyz";
export const callsAt = ({ seen }: Balancer) => seen.filter((request) => !isCheck(request));

/** The answer of a call that must succeed. */
export async function ok<Value = string>(client: Caller, call: object): Promise<Value> {
  const answer = await client.call(call);
  assert.deepEqual(Object.keys(answer), ["ok"], Deno.inspect(answer) + client.errors);
  return answer.ok as Value;
}

/** A call of `submit`, for a job that no worker needs to run. */
export function submission(scene: Scene, payload: unknown, options: object = {}) {
  const job = { name: scene.name("echo"), payload, queue: scene.queue, delayMs: HOUR_MS };
  return { call: "submit", ...job, ...options };
}

/** The sorted payloads of the scene's jobs. */
export async function payloads(scene: Scene): Promise<unknown[]> {
  return (await scene.jobs()).map(({ payload }) => payload).sort();
}

/** A client that has made a call at the first of its two addresses. */
async function begin(scene: Scene) {
  const [first, second] = [await scene.balancer(), await scene.balancer()];
  const client = scene.client({ urls: [first.url, second.url] });
  // A node that the machine keeps from answering a check would rightly be left.
  for (const one of [first, second]) one.refuses = (request) => isCheck(request) ? 204 : undefined;
  assert.deepEqual(await client.call({ call: "get", id: "none" }), {
    error: "refused",
    status: 404,
  });
  assert.deepEqual(callsAt(second), []);
  return { first, second, client };
}

/** Addresses whose checks tell these stores. */
function ofStores(scene: Scene, stores: readonly string[]): Promise<Balancer[]> {
  return Promise.all(stores.map(async (store) => {
    const one = await scene.balancer();
    one.refuses = (request) => isCheck(request) ? 204 : undefined;
    one.refusalHeaders = { "node-store": store };
    return one;
  }));
}

/** From its next call on, the address answers checks as a node that isn't ready. */
function notReady(balancer: Balancer, reason: string): void {
  const from = callsAt(balancer).length;
  balancer.refuses = (request) =>
    !isCheck(request) ? undefined : callsAt(balancer).length > from ? 503 : 204;
  balancer.refusalHeaders = { "content-type": "application/problem+json" };
  balancer.refusalBody = JSON.stringify({ status: 503, ready: false, reasons: [reason] });
}

/** Hands a request that a balancer has swallowed to a node. */
function deliver(scene: Scene, { method, path, body, headers }: Seen): Promise<Response> {
  const { host: _host, connection: _connection, ...others } = headers;
  assert.equal(others.authorization, `Bearer ${KEYS.user}`);
  return fetch(scene.nodes[0] + path, { method, body, headers: others as Record<string, string> });
}

/**
 * Makes the address silent from its next call on. The returned function hands the calls that it has swallowed to a
 * node, as a frozen node would find them when it wakes, and resolves when they are answered.
 */
function silence(scene: Scene, balancer: Balancer): () => Promise<void> {
  const from = callsAt(balancer).length;
  balancer.holds = () => callsAt(balancer).length > from ? NEVER : undefined;
  return async () => {
    const swallowed = callsAt(balancer).slice(from);
    assert.ok(swallowed.length > 0);
    for (const late of swallowed) {
      await until(async () => {
        const response = await deliver(scene, late);
        await response.text();
        return response.status < 500;
      }, () => `an answer to the late ${late.method} ${late.path}`);
    }
  };
}

/** Only the TypeScript client promises the order of calls that aren't awaited. */
export async function keepsOrderOfKey(scene: Scene): Promise<void> {
  const [first, second] = [await scene.balancer(), await scene.balancer()];
  for (const one of [first, second]) one.refuses = (request) => isCheck(request) ? 204 : undefined;
  const client = createClient({ url: [first.url, second.url], key: KEYS.user });
  const { queue } = scene;
  await client.queues.put(queue, { perKey: { ordered: true } });
  const submit = (text: string) =>
    client.submit(scene.name("script"), { do: [say(text)] }, { queue, concurrencyKey: "k" });
  const texts = Array.from({ length: 40 }, (_, n) => `job ${n}`);
  const wake = silence(scene, first);
  await Promise.all(texts.map(submit));
  await wake();
  const last = await submit("last");
  const worker = await scene.worker();
  await worker.says(last.id, "last");
  assert.deepEqual(worker.allSaid().map(({ text }) => text), [...texts, "last"]);
}

export const FAILOVER_CASES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "concurrent submissions leave a silent node, and its late requests make no second job": async (
    scene,
  ) => {
    const { first, client } = await begin(scene);
    const wake = silence(scene, first);
    const names = ["a", "b", "c", "d", "e"];
    const jobs = names.map((name) => submission(scene, name));
    const answers = await ok<object[]>(client, { call: "together", jobs });
    assert.deepEqual(answers.flatMap(Object.keys), names.map(() => "ok"));
    await wake();
    assert.deepEqual(await payloads(scene), names);
    assert.ok(first.seen.filter(isCheck).every(({ headers }) => !headers.authorization));
  },

  "a submission that the network delivers after its job was deleted makes no second one": async (
    scene,
  ) => {
    const [first, second] = [await scene.balancer(), await scene.balancer()];
    const client = scene.client({ urls: [first.url, second.url] });
    await client.call({ call: "get", id: "none" });
    first.holds = () => callsAt(first).some(({ method }) => method === "POST") ? NEVER : undefined;
    const id = await ok(client, submission(scene, "once"));
    const job = createClient({ url: scene.nodes, key: KEYS.user }).job(id);
    await job.cancel();
    await job.purge();
    // A node that the machine has kept from answering a check was left before this call.
    for (const late of callsAt(first).filter(({ method }) => method === "POST")) {
      assert.match(await (await deliver(scene, late)).text(), /problem:late-request/);
    }
    assert.deepEqual(await payloads(scene), []);
  },

  "a call isn't lost when a node's clock has jumped ahead since its check": async (scene) => {
    const { first, second, client } = await begin(scene);
    // The first node was checked, but hasn't told its time. The next check tells one of long ago.
    const statuses = [503];
    first.refusalHeaders = { "node-time": "1" };
    const hasUsedThatTime = () =>
      callsAt(first).some(({ headers }) => Number(headers["arrive-by"]) < HOUR_MS);
    first.refuses = (request) => {
      if (!isCheck(request)) return statuses.shift();
      if (hasUsedThatTime()) first.refusalHeaders = {};
      return 204;
    };
    await ok(client, submission(scene, "unique", { uniqueKey: scene.queue }));
    assert.ok(hasUsedThatTime());
    assert.deepEqual([await payloads(scene), callsAt(second)], [["unique"], []]);
  },

  "writes succeed over a link that is too slow for their first deadline": async (scene) => {
    const proxies = [await scene.balancer(), await scene.balancer()];
    for (const proxy of proxies) {
      proxy.holds = (request) => isCheck(request) ? undefined : pause(SLOW_UPLOAD_MS);
    }
    const client = scene.client({ urls: proxies.map(({ url }) => url) });
    await ok(client, submission(scene, "a", { uniqueKey: scene.queue }));
    const jobs = ["b", "c"].map((name) => submission(scene, name));
    assert.deepEqual(await ok(client, { call: "submitMany", jobs }), ["accepted", "accepted"]);
    assert.deepEqual(await payloads(scene), ["a", "b", "c"]);
  },

  "a list of jobs leaves a silent node, and exists once": async (scene) => {
    const { first, client } = await begin(scene);
    const wake = silence(scene, first);
    const jobs = ["a", "b"].map((name) => submission(scene, name));
    assert.deepEqual(await ok(client, { call: "submitMany", jobs }), ["accepted", "accepted"]);
    await wake();
    assert.deepEqual(await payloads(scene), ["a", "b"]);
  },

  "items keep their order across a move, and a late one isn't added again": async (scene) => {
    const { first, client } = await begin(scene);
    const item = (n: number) =>
      submission(scene, n, { delayMs: undefined, collect: { waitMs: HOUR_MS, size: 3 } });
    await ok(client, item(1));
    const wake = silence(scene, first);
    for (const n of [2, 3, 4]) await ok(client, item(n));
    await wake();
    assert.deepEqual(await payloads(scene), [[1, 2, 3], [4]]);
  },

  "signals keep their order across a move, and a late one isn't received again": async (scene) => {
    const { first, client } = await begin(scene);
    await scene.worker();
    const wait = { op: "wait", kind: "signal", signal: "go" };
    const id = await scene.script([wait, wait, wait]);
    const signal = (payload: number) => ok(client, { call: "signal", id, name: "go", payload });
    const wake = silence(scene, first);
    await signal(1);
    await signal(2);
    await wake();
    await signal(3);
    assert.deepEqual((await scene.ends(id)).result, [{ body: 1 }, { body: 2 }, { body: 3 }]);
  },

  "signals for a key keep their order across a move, and late ones aren't received again": async (
    scene,
  ) => {
    for (const call of ["submit", "submitMany"]) {
      const { first, client } = await begin(scene);
      const key = `${scene.queue} ${call}`;
      const send = async (bodies: number[]) => {
        const jobs = bodies.map((body) => signalTo(scene, key, body));
        if (call === "submitMany") await ok(client, { call, jobs });
        else for (const job of jobs) await ok(client, { call, ...job });
      };
      const wake = silence(scene, first);
      await send([1, 2, 3]);
      await wake();
      await send([4]);
      assert.deepEqual(await unreadOf(scene, key), [1, 2, 3, 4]);
    }
  },

  "a unique job without an id isn't repeated at another node, but the next call goes there": async (
    scene,
  ) => {
    const { first, second, client } = await begin(scene);
    const wake = silence(scene, first);
    const unique = submission(scene, "unique", { uniqueKey: scene.queue });
    assert.deepEqual(await client.call(unique), { error: "unreachable" });
    assert.deepEqual(callsAt(second), []);
    await ok(client, submission(scene, "next"));
    await wake();
    assert.deepEqual(await payloads(scene), ["next", "unique"]);
  },

  "the unique jobs of a list aren't repeated at another node, unless they have ids": async (
    scene,
  ) => {
    const { first, second, client } = await begin(scene);
    const wake = silence(scene, first);
    const unique = (name: string, id?: string) =>
      submission(scene, name, { uniqueKey: `${scene.queue}-${name}`, id });
    await client.call({ call: "submitMany", jobs: [unique("a", `${scene.queue}-a`), unique("b")] });
    assert.deepEqual(callsAt(second).filter(({ body }) => body.includes('"b"')), []);
    assert.deepEqual(await payloads(scene), ["a"]);
    await wake();
    assert.equal((await payloads(scene)).filter((name) => name === "a").length, 1);
  },

  "a unique job without an id isn't repeated after a proxy's 502 or 504, but a plain one is":
    async (
      scene,
    ) => {
      for (const status of [502, 504]) {
        const { first, second, client } = await begin(scene);
        const unique = (name: string) =>
          submission(scene, name, { uniqueKey: `${scene.queue}-${name}` });
        const isFirst = ({ body }: Seen) =>
          callsAt(first).filter((one) => one.body === body).length === 1;
        first.refuses = (request) => isCheck(request) ? 204 : isFirst(request) ? status : undefined;
        assert.ok("error" in await client.call(unique("alone")));
        const jobs = [unique("a"), unique("b")];
        assert.deepEqual(await ok(client, { call: "submitMany", jobs }), ["unknown", "unknown"]);
        const posts = callsAt(first).filter(({ method }) => method === "POST");
        assert.deepEqual([posts.map(({ path }) => path), callsAt(second)], [
          ["/job", "/jobs/batch"],
          [],
        ]);
        await ok(client, submission(scene, status));
      }
      assert.deepEqual(await payloads(scene), [502, 504]);
    },

  "a submission isn't repeated at a node of another store, and the client says so": async (
    scene,
  ) => {
    const [first, second] = [await scene.balancer(), await scene.balancer()];
    for (const [one, store] of [[first, "one"], [second, "other"]] as const) {
      one.refuses = (request) => isCheck(request) ? 204 : undefined;
      one.refusalHeaders = { "node-store": store };
    }
    first.drops = () => true;
    const client = scene.client({ urls: [first.url, second.url] });
    assert.deepEqual(await client.call(submission(scene, "once")), { error: "unreachable" });
    assert.deepEqual(callsAt(second), []);
    await until(() => /has another store than/.test(client.errors), () => "the warning");
    assert.ok(client.errors.includes(first.url) && client.errors.includes(second.url));
  },

  "a new client says if its addresses have different stores, whether the first is up or not":
    async (
      scene,
    ) => {
      for (const status of [204, 502]) {
        const all = [await scene.balancer(), ...await ofStores(scene, ["one", "other"])];
        all[0]!.refuses = (request) => isCheck(request) ? status : undefined;
        const client = scene.client({ urls: all.map(({ url }) => url) });
        // The call doesn't end before the warning, because a client that is idle gives up asking.
        const warned = () =>
          until(() => /has another store than/.test(client.errors), () => "the warning");
        for (const one of all) {
          one.holds = (request) => isCheck(request) ? undefined : warned().then(() => {});
        }
        await ok(client, submission(scene, status));
      }
    },

  "no call waits for an address that isn't in use, and one store causes no warning": async (
    scene,
  ) => {
    const all = await ofStores(scene, ["one", "one", "other"]);
    all[2]!.holds = () => NEVER;
    const client = scene.client({ urls: all.map(({ url }) => url) });
    for (const name of ["a", "b"]) await ok(client, submission(scene, name));
    assert.doesNotMatch(client.errors, /another store/);
  },

  "an address that was down is asked for its store later": async (scene) => {
    const all = await ofStores(scene, ["one", "other"]);
    const late = all[1]!;
    const { refuses, refusalHeaders } = late;
    let isDown = false;
    late.refusalHeaders = {};
    late.refuses = () => (isDown = true, 502);
    const client = scene.client({ urls: all.map(({ url }) => url) });
    const callUntil = async (isDone: () => boolean) => {
      for (let tries = 0; !isDone(); tries++) {
        assert.ok(tries < 300, "the client hasn't asked");
        await client.call({ call: "get", id: "none" });
        await pause(100);
      }
    };
    await callUntil(() => isDown);
    Object.assign(late, { refuses, refusalHeaders });
    await callUntil(() => /has another store than/.test(client.errors));
  },

  "a node without an API gets no call": async (scene) => {
    const [bare, other] = [await scene.balancer(), await scene.balancer()];
    bare.refuses = (request) => isCheck(request) ? 204 : 404;
    bare.refusalHeaders = { "node-api": "none" };
    await ok(scene.client({ urls: [bare.url, other.url] }), submission(scene, "once"));
    assert.deepEqual(callsAt(bare), []);
  },

  "a call that hangs at an excluded node goes on at another": async (scene) => {
    const { first, second, client } = await begin(scene);
    notReady(first, "excluded");
    let hasWaitedOut = false;
    first.holds = async (request) => {
      if (isCheck(request)) return;
      await until(() => callsAt(second).length > 0 || first.seen.length > 12, () => "the move");
      hasWaitedOut = callsAt(second).length === 0;
    };
    await ok(client, submission(scene, "once"));
    assert.deepEqual([hasWaitedOut, await payloads(scene)], [false, ["once"]]);
  },

  "a slow call at a node that drains is neither cut nor repeated": async (scene) => {
    const { first, second, client } = await begin(scene);
    notReady(first, "draining");
    // Six checks take longer than a call may hang at an excluded node.
    const checks = first.seen.filter(isCheck).length + 6;
    first.holds = async (request) => {
      if (isCheck(request)) return;
      await until(() => first.seen.filter(isCheck).length >= checks, () => "the client's checks");
    };
    await ok(client, submission(scene, "slow", { uniqueKey: scene.queue }));
    assert.deepEqual(callsAt(second), []);
  },

  "a retry isn't repeated at another node": async (scene) => {
    const { first, second, client } = await begin(scene);
    silence(scene, first);
    assert.deepEqual(await client.call({ call: "retry", id: "any" }), { error: "unreachable" });
    assert.deepEqual(callsAt(second), []);
  },

  "a cancellation that a silent node may still carry out isn't repeated at another node": async (
    scene,
  ) => {
    const { first, second, client } = await begin(scene);
    silence(scene, first);
    assert.deepEqual(await client.call({ call: "cancel", id: "any" }), { error: "unreachable" });
    assert.deepEqual(callsAt(second), []);
  },

  "any call goes to the next node if the first refuses connections": async (scene) => {
    const [gone, other] = [await Balancer.start(scene.nodes), await scene.balancer()];
    const client = scene.client({ urls: [gone.url, other.url] });
    // The client then keeps no connection, whose end would leave it in doubt.
    gone.refuses = (request) => isCheck(request) ? 204 : 404;
    gone.refusalHeaders = { connection: "close", "node-time": String(Date.now()) };
    await client.call({ call: "get", id: "none" });
    await gone[Symbol.asyncDispose]();
    await ok(client, submission(scene, "unique", { uniqueKey: scene.queue }));
    assert.deepEqual(await payloads(scene), ["unique"]);
  },

  "a new client sends no call to a node that is silent, and reads commas as a list": async (
    scene,
  ) => {
    const [silent, other] = [await scene.balancer(), await scene.balancer()];
    silent.holds = () => NEVER;
    const client = scene.client({ url: `${silent.url}, ${other.url}` });
    await ok(client, submission(scene, "unique", { uniqueKey: scene.queue }));
    assert.deepEqual(callsAt(silent), []);
  },

  "a stream goes on at another node": async (scene) => {
    const { first, client } = await begin(scene);
    await scene.worker();
    const id = await scene.script([{ op: "step", name: "s", do: [{ op: "emit", value: "x" }] }]);
    await scene.ends(id);
    silence(scene, first);
    const events = await ok<{ type: string }[]>(client, { call: "stream", id });
    assert.deepEqual(events.map(({ type }) => type).filter((one) => one !== "job"), [
      "chunk",
      "end",
    ]);
  },

  "a slow call at a node that answers is neither cut nor repeated": async (scene) => {
    const { first, second, client } = await begin(scene);
    // Five checks take longer than it takes to leave a silent node.
    const checks = first.seen.filter(isCheck).length + 5;
    first.holds = async (request) => {
      if (isCheck(request)) return;
      await until(() => first.seen.filter(isCheck).length >= checks, () => "the client's checks");
    };
    await ok(client, submission(scene, "slow", { uniqueKey: scene.queue }));
    assert.deepEqual(callsAt(second), []);
  },

  "a call is not cut while no node answers checks": async (scene) => {
    const { first, second, client } = await begin(scene);
    second.holds = () => NEVER;
    first.holds = async (request) => {
      if (isCheck(request)) return await NEVER;
      await until(() => second.seen.length >= 3, () => "a second comparison");
    };
    await ok(client, submission(scene, "slow", { uniqueKey: scene.queue }));
    assert.deepEqual(callsAt(second), []);
  },

  "a node that isn't ready is left": async (scene) => {
    const { first, client } = await begin(scene);
    first.refuses = () => 503;
    await ok(client, submission(scene, "moved", { uniqueKey: scene.queue }));
    assert.equal(callsAt(first).filter(({ method }) => method === "POST").length, 1);
  },

  "a refusal of a node that is ready, as for a full store or a rate limit, moves nothing": async (
    scene,
  ) => {
    const { first, second, client } = await begin(scene);
    const statuses = [503, 429];
    first.refuses = (request) => isCheck(request) ? 204 : statuses.shift();
    await ok(client, submission(scene, "stays"));
    assert.deepEqual(callsAt(second), []);
  },
};
