/** What a fan-out's `maxFailures` means in flows and schedules, in a full quota or store, and for each kind of parent. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { needsRoom } from "../../runtime/store/batch.ts";
import { counts, countsOf, fanOutNode, FINAL, REPAIR } from "../support/fan_out_node.ts";

/** Unlike the client, this doesn't repeat a request that is refused. */
function request({ send }: { readonly send: typeof fetch }, line: string, json: object) {
  const [method = "", path] = line.split(" ");
  const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify(json)];
  return send(`http://localhost${path}`, { method, headers, body });
}

Deno.test("a stopped fan-out ends in a full quota, and its repair waits for room", async () => {
  const config = { namespaces: { team: { storageMiB: 1 } } };
  const node = fanOutNode("wBcd", { concurrency: 2 }, config);
  const { client, terms, pass, ran, result } = node;
  /** Lets the quota's last count grow old, which a jump of the wall clock doesn't. */
  const recount = async () => {
    const { clock } = node.world;
    for (const untilMs = clock.monotonicMs() + 1_500; clock.monotonicMs() < untilMs;) {
      await clock.tick();
    }
  };
  await node.start({ queue: "team" });
  // Results are stored whatever the quota says, so these jobs overfill it.
  const fillers = await Promise.all(
    Array.from({ length: 6 }, () => client.submit("large", null, { queue: "team" })),
  );
  await pass("1m");
  await recount();
  assert.equal((await request(node, "POST /job", { name: "large", queue: "team" })).status, 429);
  await (await node.child(0)).signal("go");
  await pass("1m");
  assert.deepEqual([ran(), await result()], ["Bw", counts(1, 1, 2)]);
  terms.isDown = false;
  await node.repair();
  await pass("1m");
  assert.deepEqual([ran(), (await node.job.get()).state], ["B", "scheduled"]);
  for (const { id } of fillers) await node.orrery(`purge ${id} --yes`);
  await recount();
  await pass("5m");
  assert.deepEqual([ran(), await result()], ["cd", counts(4, 0, 0)]);
});

Deno.test("a fan-out stops in a full store, which refuses its repair until there is room", async () => {
  const { world: { store }, start, child, pass, ran, result, send, terms, repair } = fanOutNode(
    "wBcd",
  );
  await start();
  const apply = store.apply.bind(store);
  const full = new Fault("store.apply", "full", { message: "OOM" });
  store.apply = (batch) => batch.some(needsRoom) ? Promise.reject(full) : apply(batch);
  await (await child(0)).signal("go");
  await pass("1s");
  assert.deepEqual([ran(), await result()], ["wB", counts(1, 1, 2)]);
  terms.isDown = false;
  const wish = { fromStep: "item", onlyFailed: true };
  assert.equal((await request({ send }, "POST /job/main/retry", wish)).status, 503);
  store.apply = apply;
  await repair();
  assert.deepEqual([ran(), await result()], ["Bcd", counts(4, 0, 0)]);
});

for (const upfront of [false, true]) {
  Deno.test(`a stop holds back ${upfront ? "an upfront" : "a"} flow only if its job fails`, async () => {
    for (const throws of [false, true]) {
      const { client, terms, pass, ran, orrery } = fanOutNode("aBc");
      terms.after = (_, batch) => {
        if (throws && batch.failed) throw Object.assign(new Error("stopped"), FINAL);
      };
      const jobs = [
        { key: "main", job: { name: "main" } },
        { key: "next", job: { name: "item", payload: "n" }, dependsOn: ["main"] },
      ].map((one) => ({ ...one, ...(upfront && { jobId: one.key }) }));
      await client.flows.submit({ id: "f", upfront, jobs });
      await pass("10s");
      assert.equal(ran(), throws ? "aB" : "aBn");
      if (!throws) continue;
      terms.isDown = false;
      const line = upfront ? REPAIR : REPAIR.replace("main", "f/main");
      const { code, err } = await orrery(line);
      assert.equal(code, 0, err);
      await pass("10s");
      assert.equal(ran(), "Bcn");
    }
  });
}

Deno.test("a flow's callback can have a fan-out that stops", async () => {
  const { client, pass, ran } = fanOutNode("aBc");
  const jobs = [{ key: "first", job: { name: "item", payload: "n" } }];
  await client.flows.submit({ jobs, callback: { name: "main" } });
  await pass("10s");
  assert.equal(ran(), "naB");
});

Deno.test("each run of a schedule counts for itself, and a stop doesn't hold back the next", async () => {
  const { client, terms, pass, ran } = fanOutNode("AbCd", { maxFailures: 2 });
  const seen: object[] = [];
  terms.after = (_, batch) => seen.push(countsOf(batch));
  await client.schedules.put("s", { cron: "* * * * *", overlap: "skip", job: { name: "main" } });
  await pass("150s");
  assert.deepEqual([ran(), seen], ["AbCAbC", [counts(1, 2, 1), counts(1, 2, 1)]]);
});

Deno.test("at-most-once jobs, and jobs that keep their place, stop and are repaired alike", async () => {
  for (const options of [{ delivery: "at-most-once" }, { keepPlace: true, delay: 1 }] as const) {
    const { terms, start, repair, ran, result } = fanOutNode(
      "aBc",
      "delivery" in options ? options : {},
    );
    await start(options);
    assert.deepEqual([ran(), await result()], ["aB", counts(1, 1, 1)]);
    terms.isDown = false;
    await repair();
    assert.deepEqual([ran(), await result()], ["Bc", counts(3, 0, 0)]);
  }
});

Deno.test("maxFailures is refused as an option of a job, a flow or a schedule", async () => {
  const node = fanOutNode("");
  const [job, limit] = [{ name: "main" }, { maxFailures: 1 }];
  const requests = [
    ["POST /job", { ...job, ...limit }],
    ["POST /flow", { jobs: [{ key: "a", job }], ...limit }],
    ["POST /flow", { jobs: [{ key: "a", job: { ...job, ...limit } }] }],
    ["PUT /schedule/s", { cron: "* * * * *", job, ...limit }],
    ["PUT /schedule/s", { cron: "* * * * *", job: { ...job, ...limit } }],
  ] as const;
  for (const [line, json] of requests) {
    const answer = await request(node, line, json);
    assert.equal(answer.status, 400, JSON.stringify(json));
    assert.match(await answer.text(), /maxFailures/);
  }
});
