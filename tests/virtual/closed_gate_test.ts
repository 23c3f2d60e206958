/** What is refused until all nodes are known to be upgraded is no wrong request: whoever has asked tries again. */
import assert from "node:assert/strict";
import { OPEN_GATE } from "../../services/versions/version_gate.ts";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

const HOLD = { exhausted: "hold" } as const;

/** Closes the gate of every node without a cluster, as that of a starting one is. */
function closedGate(): Disposable {
  OPEN_GATE.allows = () => false;
  return { [Symbol.dispose]: () => void Reflect.deleteProperty(OPEN_GATE, "allows") };
}

Deno.test("a request that needs the gate gets 503 until it opens, unless it is also wrong", async () => {
  const { send, start } = rerunNode({}, () => ({ main: () => null }));
  await start(null, { id: "later", delay: "1h" });
  const ask = async (line: string, body: object) => {
    const [method = "", path] = line.split(" ");
    const headers = { "content-type": "application/json" };
    const init = { method, headers, body: JSON.stringify(body) };
    const response = await send(`http://localhost${path}`, init);
    const { detail } = await response.json();
    return { status: response.status, detail, waits: response.headers.has("retry-after") };
  };
  const job = { name: "main", retry: HOLD };
  const requests: [string, object][] = [
    ["POST /job", job],
    ["POST /job", { name: "main", idleTimeout: "1m" }],
    ["POST /flow", { jobs: [{ job }] }],
    ["POST /schedule", { every: "1d", job }],
    ["POST /schedule", { every: "1d", flow: { jobs: [{ job }] } }],
    ["PATCH /job/later", { retry: HOLD }],
    ["POST /job/later/complete", { result: 1 }],
  ];
  {
    using _gate = closedGate();
    for (const [line, body] of requests) {
      const { status, detail, waits } = await ask(line, body);
      assert.deepEqual([status, waits], [503, true], `${line}: ${detail}`);
      assert.match(detail, /until every node of the cluster has been upgraded/);
    }
    const wrong = { key: "b", job: { name: "main", retention: "1m" } };
    const { status, detail } = await ask("POST /flow", { jobs: [{ job }, wrong] });
    assert.match(`${status} ${detail}`, /^400 jobs\[1\]\.job\.retention/);
  }
  for (const [line, body] of requests) {
    const { status, detail } = await ask(line, body);
    assert.ok(status < 300, `${line}: ${detail}`);
  }
});

Deno.test("a job whose child needs the gate doesn't fail for good", async () => {
  const { start, pass } = rerunNode({}, () => ({
    main: (ctx) => ctx.call("child", null, { retry: HOLD }),
    child: () => null,
  }));
  const startTooEarly = async () => {
    using _gate = closedGate();
    return await start();
  };
  const job = await startTooEarly();
  assert.match((await job.get()).error!.message, /has been upgraded/);
  await pass("1h");
  assert.equal((await job.get()).state, "completed");
});

for (const above of ["parent", "flow"]) {
  Deno.test(`a job that would keep keys is retried by its ${above} when the gate opens`, async () => {
    const keys: string[] = [];
    const { client, send, start, pass, done } = rerunNode({}, ({ step }) => ({
      main: (ctx) => ctx.call("order", null),
      async order(ctx) {
        await step(ctx, "book", { undo: { name: "undo" } });
        await ctx.call("card", null);
      },
      card: (ctx) => keys.push(ctx.idempotencyKey) > 1 ? null : Promise.reject(fatal("no answer")),
    }));
    const post = (path: string, body = {}) => {
      const headers = { "content-type": "application/json" };
      return send(`http://localhost${path}`, {
        method: "POST",
        headers,
        body: JSON.stringify(body),
      });
    };
    if (above === "parent") await start(null, { id: "top" });
    else await post("/flow", { id: "top", jobs: [{ job: { name: "order" } }] });
    await pass("1m");
    const path = above === "parent" ? "/job/top" : "/flow/top";
    {
      using _gate = closedGate();
      assert.equal((await post(`${path}/retry`)).status, 200);
      await pass("1h");
      assert.equal(done.filter((one) => one === "book").length, 1);
      await client.submit("undo", "plain");
      await pass("1s");
      assert.equal(done.at(-1), "undo plain");
    }
    await pass("1h");
    assert.equal((await (await send(`http://localhost${path}`)).json()).state, "completed");
    assert.deepEqual(keys, [keys[0], keys[0]]);
  });
}

Deno.test("a retried run waits for its schedule only when every node could release it", async () => {
  const { client, pass } = rerunNode({}, () => ({ main: (ctx) => ctx.sleep("1h") }));
  await client.schedules.put("sync", { every: "1m", job: { name: "main" } });
  await pass("70s");
  const first = client.job((await client.jobs({ scheduleId: "sync" })).jobs[0]!.id);
  const waitingAfterRetry = async () => {
    await first.cancel();
    await pass("1m");
    await first.retry({ fromStart: true });
    await pass("1s");
    return (await first.get()).waiting?.reason;
  };
  {
    using _gate = closedGate();
    assert.equal(await waitingAfterRetry(), undefined);
  }
  assert.equal(await waitingAfterRetry(), "concurrency-limit");
});
