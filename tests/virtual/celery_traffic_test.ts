/** Pauses, quotas and counts leave out Celery's remote control. tests/node/celery_control_test.ts has the keys. */
import assert from "node:assert/strict";
import { ControlBounds } from "../../actors/job/quota/control_bounds.ts";
import { command, EVENT_LOG, INTAKE, REPLY, REVOCATION } from "../support/celery_jobs.ts";
import { type Job, only, protocolNode } from "../support/protocol_node.ts";

interface Warned {
  readonly warnings?: readonly string[];
}

for (const pause of [{}, { namespace: "shop" }, { for: "1h" }]) {
  Deno.test(`the pause ${JSON.stringify(pause)} holds all but remote control`, async () => {
    const node = await protocolNode();
    const intake = node.workerOf("intake", INTAKE);
    const any = node.workerOf("any", { queues: INTAKE.queues, fallback: true });
    await node.ask("POST /queues/pause", pause);
    const local = await node.submit({ name: "echo", queue: REVOCATION.queue });
    await node.submit({ name: "greet", queue: command().queue });
    const sent = await node.ask<Job & Warned>("POST /job", command());
    assert.deepEqual([sent.waiting, sent.warnings], [null, undefined]);
    const revocation = await node.submit(REVOCATION);
    assert.deepEqual(await any.poll(5), []);
    assert.equal(only(await intake.poll(5)).jobId, sent.id);
    assert.equal((await node.job(revocation.id)).state, "completed");
    assert.equal((await node.job(local.id)).waiting?.reason, "queue-paused");

    await node.submit(command());
    await node.ask("POST /queues/resume", "namespace" in pause ? pause : {});
    assert.equal(only(await any.poll(5)).name, "greet");
    assert.deepEqual(await any.poll(5), []);
    assert.equal((await node.job(local.id)).state, "completed");
  });
}

for (const pause of [{ paused: true }, { paused: true, for: "1h" }]) {
  Deno.test(`${JSON.stringify(pause)} for the queue of commands holds them, and says so`, async () => {
    const node = await protocolNode();
    const intake = node.workerOf("intake", INTAKE);
    const { warnings } = await node.ask<Warned>("PUT /queue/shop.celery.pidbox", pause);
    assert.match(only(warnings), /workers answer no ping/);
    const sent = await node.ask<Warned>("POST /job", command());
    assert.match(only(sent.warnings), /remote control is stopped.*"shop.celery.pidbox" is paused/);
    assert.deepEqual(await intake.poll(), []);
    await node.ask("PUT /queue/shop.celery.pidbox", { paused: false });
    only(await intake.poll());
  });
}

Deno.test("commands pass a namespace's full slots, and other jobs of their queue don't", async () => {
  const node = await protocolNode({ namespaces: { shop: { slots: 1 } } });
  const [intake, other] = [node.workerOf("intake", INTAKE), node.workerOf("other")];
  await node.submit({ name: "endless", queue: "shop.celery" });
  await node.submit({ queue: "shop.celery" });
  assert.deepEqual(await other.poll(), []);
  for (let round = 0; round < 2; round++) {
    await node.submit(command());
    await node.pass(100);
    await intake.report(only(await intake.poll()), { kind: "completed" });
  }
  await node.submit({ queue: command().queue });
  assert.deepEqual(await other.poll(), []);
});

Deno.test("a full storage quota refuses no remote control, until it is changed into a job", async () => {
  const node = await protocolNode({ namespaces: { shop: { storageMiB: 1 } } });
  const large = { name: "noop", queue: "shop.work", delay: "1h", payload: "x".repeat(200_000) };
  for (let count = 0; count < 5; count++) await node.submit(large);
  const message = REPLY.payload.message + large.payload;
  const reply = await node.submit({ ...REPLY, payload: { message } });
  await node.submit(EVENT_LOG);
  await node.ask(`POST /job/${EVENT_LOG.id}/amend`, { log: Array(100).fill("x".repeat(4_000)) });
  const refused = [
    await node.until(node.send("POST /job", large)),
    await node.until(node.send(`PATCH /job/${reply.id}`, { queue: "shop.work" })),
  ];
  assert.deepEqual(refused.map(({ status }) => status), [429, 429]);
});

Deno.test("counts, lists, bulk actions and the history have remote control only by its queue", async () => {
  const node = await protocolNode();
  const own = await node.submit({ name: "noop", queue: REVOCATION.queue });
  for (const job of [command(), REPLY, EVENT_LOG]) await node.submit(job);
  await node.ask("POST /jobs", Array(300).fill(REVOCATION));
  await node.pass(61_000);
  const total = async (path: string) => (await node.ask<{ total: number }>(`GET ${path}`)).total;
  const paths = ["/jobs/counts", "/jobs/matches", "/jobs/matches?name=noop"];
  for (const path of paths) assert.equal(await total(path), 1, path);
  assert.equal(only((await node.ask<{ jobs: Job[] }>("GET /jobs?limit=1")).jobs).id, own.id);
  assert.equal(
    only((await node.ask<{ jobs: Job[] }>("GET /jobs?tag=reader")).jobs).state,
    "completed",
  );
  const history = JSON.stringify(await node.ask("GET /history?by=queue"));
  assert.deepEqual([...new Set(history.match(/shop\.[a-z.]+/g))], [REVOCATION.queue]);
  assert.equal(
    (await node.ask<{ done: number }>("POST /jobs/purge", { state: "completed" })).done,
    1,
  );
  for (const path of paths.slice(0, 2)) {
    assert.equal(await total(`${path}?queue=${REVOCATION.queue}`), 300);
  }
  const { queue } = REVOCATION;
  assert.equal((await node.ask<{ done: number }>("POST /jobs/purge", { queue })).done, 300);
});

Deno.test("remote control has a bound for each kind, which invented queues share", () => {
  const bounds = new ControlBounds(new Map([["quota", 1_000]]));
  bounds.counted(
    new Map([
      ["shop.a.pidbox/controlpending", 9_999],
      ["shop.a.pidbox/pending", 50_000],
      ["quota.celery.revocations/controlcompleted/20", 342],
    ]),
  );
  const refusal = (queue: string, more = {}) => bounds.take({ queue, ...more }, 1)?.detail;
  assert.equal(refusal("shop.a.pidbox"), undefined);
  assert.match(refusal("shop.a.pidbox")!, /limited to 10000 waiting commands in shop.a.pidbox/);
  assert.match(refusal("shop.b.pidbox", { namespaces: ["shop"] })!, /commands in shop:/);
  bounds.add("a.pidbox", { waiting: 10_000, bytes: 0 });
  assert.match(refusal("b.pidbox", { limits: { waitingMax: 1 } })!, /in all queues together/);
  assert.match(refusal("quota.b.celery.revocations")!, /256 MiB of revocations in quota:/);
  assert.equal(refusal("shop.celery.replies", { namespaces: ["shop"] }), undefined);
  assert.equal(refusal("shop.b.pidbox", { namespaces: ["shop.b"] }), undefined);
});

Deno.test("a node refuses the command that passes its bound", async () => {
  const node = await protocolNode();
  for (let round = 0; round < 10; round++) {
    await node.ask("POST /jobs", Array(1_000).fill(command()));
  }
  const { status, body } = await node.until(node.send("POST /job", command()));
  assert.equal(status, 429);
  assert.match(JSON.stringify(body), /remote control is limited to 10000 waiting commands/);
});

Deno.test("one namespace can't use up a bound that it shares with others", () => {
  const bounds = new ControlBounds(new Map([["shop", 1_000]]));
  bounds.counted(new Map([["shop.a.celery.pidbox/controlpending", 10_000]]));
  const refusal = (queue: string, more: object) => bounds.take({ queue, ...more }, 1)?.detail;
  assert.equal(refusal("celery.pidbox", { limits: { waitingMax: 1 } }), undefined);
  assert.equal(refusal("shop.b.celery.pidbox", { namespaces: ["shop.b"] }), undefined);
  assert.match(refusal("shop.a.other.pidbox", {})!, /commands in shop:/);
});

Deno.test("a key that may not run noop stores little as remote control", () => {
  const bounds = new ControlBounds(new Map());
  bounds.counted(new Map([["shop.celery.revocations/controlcompleted/20", 22]]));
  const refusal = (handlers: string[]) =>
    bounds.take({
      queue: "shop.b.celery.revocations",
      namespaces: ["shop"],
      limits: { handlers, waitingMax: 1 },
    }, 1)?.detail;
  assert.match(refusal(["celery:add"])!, /16 MiB of revocations in shop:/);
  assert.equal(refusal(["celery:add", "noop"]), undefined);
});

Deno.test("a small storage quota bounds remote control, however its jobs grow", async () => {
  const node = await protocolNode({ namespaces: { shop: { storageMiB: 1 } } });
  const payload = { message: REPLY.payload.message + "x".repeat(195_000) };
  const statusesOf = async (count: number, send: (at: number) => Promise<[string, object]>) => {
    const statuses = [];
    for (let at = 0; at < count; at++) {
      statuses.push((await node.until(node.send(...await send(at)))).status);
      await node.pass(1_100);
    }
    return statuses;
  };
  const inQueue = (at: number) => ({ ...REPLY, queue: `shop.${at}.celery.replies` });
  assert.deepEqual(
    await statusesOf(6, async (at) => {
      const { id } = await node.submit(at % 2 ? inQueue(at) : { ...inQueue(at), payload: null });
      return [`PATCH /job/${id}`, { payload }];
    }),
    [200, 200, 200, 200, 200, 429],
  );
  assert.deepEqual(
    await statusesOf(1, () => Promise.resolve(["POST /job", { ...inQueue(9), payload }])),
    [429],
  );
  const log = (at: number) => ({ ...EVENT_LOG, id: `log-${at}`, queue: `shop.${at}` });
  assert.deepEqual(
    await statusesOf(5, (at) => Promise.resolve(["POST /job", log(at)])),
    [202, 202, 202, 202, 429],
  );
  await node.submit(command());
});

Deno.test("no other worker gets a job of remote control", async () => {
  const node = await protocolNode();
  const jobs = [command(), { ...REPLY, delay: 0 }, REVOCATION, { ...EVENT_LOG, delay: 0 }];
  const queues = jobs.map(({ queue }) => queue);
  const others = [
    node.workerOf("any", { queues, fallback: true }),
    node.workerOf("named", { queues, handlers: [{ name: "noop" }, ...INTAKE.handlers] }),
    node.workerOf("foreign", { ...INTAKE, queues: ["other.celery.pidbox"] }),
  ];
  for (const other of others) await other.poll();
  const ids = [];
  for (const job of jobs) ids.push((await node.submit(job)).id);
  for (const other of others) assert.deepEqual(await other.poll(5), []);
  const states = await Promise.all(ids.map(async (id) => (await node.job(id)).state));
  assert.deepEqual(states, ["pending", "completed", "completed", "completed"]);
});
