/** Workers that share a key with a rate, at a gateway whose node answers at once. */
import assert from "node:assert/strict";
import { IdMaker } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { hashOfKey, KeyRing } from "../../services/keys/key_ring.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import type { WorkerService, WorkRequest } from "../../services/workers/worker_service.ts";
import { createGateway } from "../gateway.ts";
import { fakeServices, plainGatewayOptions } from "../testing/setup.ts";

const RATE = { requests: 5, perMs: 1_000, burst: 5 };
const POLL = { poll: { number: 1, free: 1 } };
const REPORT = { reports: [{ token: "t", kind: "completed" }] };
const HEARTBEAT = { heartbeat: { held: ["t"], finishedPoll: 1 } };
const EMPTY_HEARTBEAT = { heartbeat: { held: [], finishedPoll: 1 } };

function setup() {
  const clock = new VirtualClock();
  const keys = new KeyRing((["work", "read"] as const).map((name) => (
    {
      name,
      sha256: hashOfKey(name),
      scopes: [name],
      namespaces: ["shop"],
      expiresMs: null,
      rate: RATE,
    }
  )));
  const security = { keys, limiter: new RateLimiter({ clock }) };
  const admitted: WorkRequest[] = [];
  const connected = () => new Set(admitted.map(({ worker }) => worker.id));
  const workers: Partial<WorkerService> = {
    digests: { digestOf: () => "digest", declaration: () => undefined },
    isConnected: ({ id }) => connected().has(id),
    countOfKey: () => connected().size,
    exchange(request) {
      admitted.push(request);
      const verdicts = request.reports.map(() => ({ verdict: "ok" } as const));
      return Promise.resolve({ attempts: [], verdicts, stop: [] });
    },
  };
  const ids = new IdMaker((count) => new Uint8Array(count));
  const gateway = createGateway(
    { ...fakeServices({ clock, ids, security }).services, workers: workers as WorkerService },
    { ...plainGatewayOptions(clock), security },
  );
  const send = async (id: string, work: object, key = "work") =>
    await gateway.fetch(
      new Request("http://localhost/work", {
        method: "POST",
        headers: { authorization: `Bearer ${key}`, "content-type": "application/json" },
        body: JSON.stringify({ worker: { id, handlers: [{ name: "greet" }] }, ...work }),
      }),
    );
  /** Twenty workers send this at once. Returns how many of them weren't refused for the rate. */
  const flood = async (work: object, key?: string) => {
    const answers = await Array.fromAsync({ length: 20 }, (_, at) => send(`w${at}`, work, key));
    return answers.filter(({ status }) => status !== 429).length;
  };
  return { clock, admitted, send, flood };
}

Deno.test("reports and heartbeats each keep a key's whole rate, and no more (worker.RR1)", async () => {
  const { clock, send, flood } = setup();
  for (let second = 0; second < 2; second++) {
    await clock.pass(1_000);
    assert.deepEqual([await flood(POLL), await flood({})], [5, 0]);
    for (const work of [EMPTY_HEARTBEAT, REPORT, HEARTBEAT]) assert.equal(await flood(work), 5);
  }
  for (const work of [POLL, REPORT, HEARTBEAT]) {
    assert.equal((await send("late", work)).headers.get("retry-after"), "1");
  }
});

Deno.test("above the rate, a request's reports or heartbeat are taken without its poll", async () => {
  const { admitted, flood } = setup();
  assert.deepEqual([await flood({ ...REPORT, ...POLL }), await flood({ ...HEARTBEAT, ...POLL })], [
    10,
    5,
  ]);
  assert.equal(admitted.filter(({ poll }) => poll !== undefined).length, 5);
});

Deno.test("the heartbeats that follow refused polls leave the regular ones their tokens (worker.RR1)", async () => {
  const { clock, send, flood } = setup();
  for (let second = 0; second < 5; second++) {
    await flood(POLL);
    for (let refused = 0; refused < 10; refused++) await send("w0", HEARTBEAT);
    if (second % 2 === 0) assert.equal((await send("w1", HEARTBEAT)).status, 200);
    await clock.pass(1_000);
  }
});

Deno.test("a key that may not work has no reserves", async () => {
  const { admitted, flood } = setup();
  assert.deepEqual([await flood(HEARTBEAT, "read"), admitted], [5, []]);
});

Deno.test("polls wait longer once a key has more workers than requests a second", async () => {
  const { clock, send } = setup();
  for (let count = 1; count <= 6; count++) {
    const { pollWaitMs } = await (await send(`w${count}`, POLL)).json();
    assert.equal(pollWaitMs, count <= 5 ? 3_000 : 10_000);
    await clock.pass(1_000);
  }
});

Deno.test("above the rate, a refused declaration gets 429 and uses no reserve", async () => {
  const { clock, flood } = setup();
  const forbidden = { id: "w", handlers: [{ name: "greet", queue: "billing.mail" }] };
  for (const worker of [{ id: "w", handlers: 1 }, { id: "w", declaration: 1 }, forbidden]) {
    await clock.pass(1_000);
    assert.deepEqual([await flood({ ...REPORT, worker }), await flood(REPORT)], [5, 5]);
  }
});

Deno.test("above the rate, an unknown digest still gets its 400, so that the heartbeat is sent again", async () => {
  const { send, flood } = setup();
  await flood(POLL);
  const worker = { id: "w", declaration: "forgotten" };
  assert.equal((await send("w", { ...HEARTBEAT, worker })).status, 400);
  assert.equal((await send("w", HEARTBEAT)).status, 200);
});
