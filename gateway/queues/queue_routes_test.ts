import assert from "node:assert/strict";
import { teams } from "../auth/testing/teams.ts";
import { queueResponseSchema } from "../schemas/responses.ts";
import { setup } from "../testing/setup.ts";

const OPEN = {
  name: "mail",
  paused: false,
  concurrency: null,
  rate: null,
  perKey: { concurrency: null, rate: null, inherit: true },
  inUse: { running: 0, starts: null },
};

Deno.test("PUT /queue/{name} changes only what is given", async () => {
  const { ask } = setup();
  const put = async (body: unknown) =>
    queueResponseSchema.parse((await ask("PUT /queue/mail", { body })).json);
  assert.deepEqual(queueResponseSchema.parse((await ask("GET /queue/mail")).json), OPEN);
  await put({ concurrency: 5 });
  assert.deepEqual(await put({ paused: true, rate: null }), {
    ...OPEN,
    paused: true,
    concurrency: 5,
  });
  assert.deepEqual(await put({ concurrency: null }), { ...OPEN, paused: true });
});

Deno.test("PUT /queue/{name} sets rates, and limits of each key", async () => {
  const { ask } = setup();
  const put = async (body: unknown) =>
    queueResponseSchema.parse((await ask("PUT /queue/mail", { body })).json);
  const rate = { limit: 100, per: "minute" as const };
  const all = await put({ rate, perKey: { concurrency: 2, rate: { limit: 1, per: "1s" } } });
  const perKey = { concurrency: 2, rate: { limit: 1, per: "second" as const }, inherit: true };
  assert.deepEqual(all, { ...OPEN, rate, perKey, inUse: { running: 0, starts: 0 } });
  assert.deepEqual((await put({ perKey: { concurrency: null } })).perKey, {
    ...perKey,
    concurrency: null,
  });
  assert.deepEqual((await put({ rate: { limit: 3, per: 90_000 } })).rate, {
    limit: 3,
    per: 90_000,
  });
  assert.deepEqual(await put({ rate: null, perKey: null }), OPEN);
});

Deno.test("PUT /queue/{name} keeps a burst until its rate is replaced", async () => {
  const { ask } = setup();
  const ratesAfter = async (body: unknown) => {
    const queue = queueResponseSchema.parse((await ask("PUT /queue/mail", { body })).json);
    return [queue.rate, queue.perKey.rate, queue.keys?.["a"]?.rate];
  };
  const everywhere = (limits: object) => ({ ...limits, perKey: limits, keys: { a: limits } });
  const plain = { limit: 10, per: "second" };
  const rate = { ...plain, burst: 10 };
  assert.deepEqual(await ratesAfter(everywhere({ rate })), [rate, rate, rate]);
  assert.deepEqual(await ratesAfter(everywhere({ concurrency: 2 })), [rate, rate, rate]);
  assert.deepEqual(await ratesAfter(everywhere({ rate: plain })), [plain, plain, plain]);
});

Deno.test("PUT /queue/{name} refuses what is not offered, and nothing at all", async () => {
  const { ask, jobs } = setup();
  const cases: [unknown, string][] = [
    [{ rate: { per: "1s", max: 5 } }, "rate.limit"],
    [{ rate: { per: "fortnight", limit: 5 } }, "rate.per"],
    [{ rate: { per: "10ms", limit: 5 } }, "rate.per"],
    [{ rate: { per: "1s", limit: 5, burst: 6 } }, "rate.burst"],
    [{ perKey: { rate: { per: "1s", limit: 5, burst: 0 } } }, "perKey.rate.burst"],
    [{ keys: { a: { rate: { per: "1s", limit: 5, burst: 1.5 } } } }, "keys.a.rate.burst"],
    [{ perKey: { concurrency: 0 } }, "perKey.concurrency"],
    [{ concurrency: 0 }, "concurrency"],
    [{ concurrency: 1.5 }, "concurrency"],
    [{ paused: "yes" }, "paused"],
    [{ pause: true }, "pause"],
    [{}, ""],
  ];
  for (const [body, path] of cases) {
    const answer = await ask("PUT /queue/mail", { body });
    assert.equal(answer.status, 400, answer.text);
    assert.ok(answer.text.includes(`"path":"${path}"`), answer.text);
  }
  assert.equal(jobs.queues.size, 0);
});

Deno.test("PUT /queue/{name} changes the limits of the keys that it names, and GET /queues lists them", async () => {
  const { ask } = setup();
  const put = async (keys: unknown) => await ask("PUT /queue/mail", { body: { keys } });
  const rate = { limit: 5, per: "minute" };
  await put({ acme: { concurrency: 2 }, constructor: { rate } });
  await put({ acme: { rate } });
  const keys = { acme: { concurrency: 2, rate }, constructor: { concurrency: null, rate } };
  assert.deepEqual((await ask("GET /queues")).json, {
    queues: [{ ...OPEN, keys }],
    paused: { all: false, namespaces: [] },
  });
  const many = Object.fromEntries(Array.from({ length: 999 }, (_, n) => [`k${n}`, { rate }]));
  for (const wrong of [many, { "a b": { rate } }, { ["__proto__"]: { rate } }, { a: 2 }, []]) {
    assert.equal((await put(wrong)).status, 400);
  }
  assert.deepEqual((await put({ acme: null, constructor: { rate: null } })).json, OPEN);
});

Deno.test("a key with namespaces pauses only its own queues, and sees only the pauses that hold them", async () => {
  const { ask } = await teams();
  const post = (who: "blue" | "root", what: string, namespace?: string) =>
    ask(who, `POST /queues/${what}`, { body: { namespace } });
  assert.equal((await post("blue", "pause")).status, 403);
  assert.equal((await post("blue", "pause", "red")).status, 403);
  assert.equal((await post("root", "pause", "orrery.alerts")).status, 400);
  await post("root", "pause", "red");
  const own = await post("blue", "pause", "blue.eu");
  assert.deepEqual(own.json, { all: false, namespaces: ["blue.eu"] });
  await post("root", "pause");
  assert.equal((await post("blue", "resume")).status, 403);
  assert.deepEqual((await post("blue", "resume", "blue.eu")).json, { all: true, namespaces: [] });
  assert.equal((await ask("blue", "GET /queue/blue")).json.pausedBy, "*");
});
