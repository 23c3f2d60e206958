import assert from "node:assert/strict";
import { draftOfJob, draftOfState } from "../../actors/job/codec.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import { jobIn, NOW_MS, specOf } from "../../actors/job/testing/samples.ts";
import { draftOfQueue, queueBehaviour, queueId } from "../../actors/queue/behaviour.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId, IdMaker } from "../../runtime/ids.ts";
import { BufferedFeed, jobChangeOf } from "../events/buffered_feed.ts";
import { AUDIT_IDS_MAX } from "../limits.ts";
import { createJobService } from "./job_service.ts";
import { BULK_COMMANDS_IN_FLIGHT_MAX } from "./concurrently.ts";
import { defaultQueueSettings } from "./queue_settings_cache.ts";
import type { JobNaming, JobService, QueueSettings, StreamedEvent } from "./service.ts";
import { submitOne } from "./submit/lists.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { plainJobBehaviour } from "../../actors/job/testing/wiring.ts";
import { PLAIN_JOBS, plainQueueCache } from "../testing/wiring.ts";

const GENERATED = { kind: "generated" } as const;

function setup() {
  const system = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(queueBehaviour);
  const { clock } = system;
  const feed = new BufferedFeed({ boot: "boot-1" });
  const queues = plainQueueCache();
  const ids = new IdMaker((count) => new Uint8Array(count));
  const handlers = () => [];
  const service = createJobService({ ...PLAIN_JOBS, system, clock, ids, feed, queues, handlers });
  const events: StreamedEvent[] = [];
  feed.subscribe({}, (event) => events.push(event));
  const plant = (id: string, state: JobStateName, tags: string[] = []) =>
    system.insert(draftOfState(jobIn(state, { spec: specOf({ tags }) }), actorId(id)));
  return { system, service, feed, queues, events, ids, plant };
}

const submit = (service: JobService, spec: JobSpec, naming: JobNaming) =>
  submitOne(service, { spec, naming });
const idempotent = (key: string) => ({ kind: "idempotent", key }) as const;
const keyed = (fingerprint: string) => specOf({ fingerprint });

// Submissions -------------------------------------------------------------------------------------

Deno.test("a submission is accepted under a new id, stored, and told to the feed", async () => {
  const { service, system, events } = setup();
  const outcome = await submit(service, specOf({ name: "pay" }), GENERATED);
  assert.ok(outcome.kind === "accepted");
  const { record } = outcome;
  assert.deepEqual([record.job.state, record.version, record.waiting], ["pending", 1, null]);
  assert.deepEqual(await service.get(record.id), record);
  assert.equal(record.shard, system.shardOf(actorId(record.id)));
  assert.deepEqual(
    events.map(({ jobId, version, name, state }) => [jobId, version, name, state]),
    [[record.id, 1, "pay", "pending"]],
  );
});

Deno.test("a submission is answered even if the feed fails (submit.L1)", async () => {
  const { service, feed } = setup();
  feed.publish = () => {
    throw new Error("the feed failed");
  };
  await assert.rejects(submit(service, specOf(), GENERATED), /the feed failed/);
});

Deno.test("a submission tries another id when a generated one is taken", async () => {
  const { service, system } = setup();
  const twin = new IdMaker((count) => new Uint8Array(count));
  const taken = twin.next(NOW_MS);
  system.insert(draftOfJob(specOf(), { id: taken, nowMs: NOW_MS }));
  const outcome = await submit(service, specOf(), GENERATED);
  assert.ok(outcome.kind === "accepted" && outcome.record.id !== taken);
});

Deno.test("a submission under an own id keeps it, and says so when it is taken", async () => {
  const { service, events } = setup();
  const own = { kind: "own", id: "order-7" } as const;
  const first = await submit(service, specOf(), own);
  assert.ok(first.kind === "accepted" && first.record.id === "order-7");
  assert.deepEqual(await submit(service, specOf(), own), { kind: "taken", id: "order-7" });
  assert.equal(events.length, 1);
});

Deno.test("a submission keeps own ids away from queues' settings", async () => {
  const { service } = setup();
  const id = queueId("mail");
  assert.deepEqual(await submit(service, specOf(), { kind: "own", id }), { kind: "taken", id });
});

Deno.test("a submission with the same key and request makes one job (submit.U2)", async () => {
  const { service, events } = setup();
  const first = await submit(service, keyed("f1"), idempotent("order-7"));
  const again = await submit(service, keyed("f1"), idempotent("order-7"));
  assert.ok(first.kind === "accepted" && again.kind === "replayed");
  assert.equal(again.record.id, first.record.id);
  assert.match(first.record.id, /^k[\w-]{43}$/);
  assert.equal(events.length, 1);
});

Deno.test("a submission with the same key and another request is refused", async () => {
  const { service } = setup();
  await submit(service, keyed("f1"), idempotent("order-7"));
  assert.equal((await submit(service, keyed("f2"), idempotent("order-7"))).kind, "key-reused");
  assert.equal((await submit(service, keyed("f1"), idempotent("order-8"))).kind, "accepted");
});

Deno.test("a submission takes two jobs without fingerprints for two requests", async () => {
  const { service } = setup();
  await submit(service, specOf(), idempotent("order-7"));
  assert.equal((await submit(service, specOf(), idempotent("order-7"))).kind, "key-reused");
});

Deno.test("a submission replays a job in the state it has come to", async () => {
  const { service } = setup();
  const first = await submit(service, keyed("f1"), idempotent("order-7"));
  assert.ok(first.kind === "accepted");
  await service.command(first.record.id, "cancel");
  const again = await submit(service, keyed("f1"), idempotent("order-7"));
  assert.equal(again.kind === "replayed" && again.record.job.state, "cancelled");
});

Deno.test("a submission makes the job anew when its key's old one is swept meanwhile", async () => {
  const { service, system } = setup();
  const first = await submit(service, keyed("f1"), idempotent("order-7"));
  assert.ok(first.kind === "accepted");
  const read = system.read.bind(system);
  system.read = (id) => {
    system.remove(id);
    return read(id);
  };
  assert.equal((await submit(service, keyed("f1"), idempotent("order-7"))).kind, "accepted");
});

// Reads -------------------------------------------------------------------------------------------

Deno.test("get() finds no job under an unknown id, an impossible one or a queue's", async () => {
  const { service, system } = setup();
  system.insert(draftOfQueue({ ...defaultQueueSettings("mail"), paused: true }, 0));
  for (const id of ["unknown", "no spaces", queueId("mail"), "nightly@schedule"]) {
    assert.equal(await service.get(id), undefined);
  }
});

Deno.test("list() filters by every field, in the order asked for", async () => {
  const { service, plant } = setup();
  plant("one", "failed", ["eu"]);
  plant("two", "pending", ["eu"]);
  plant("three", "failed");
  const ids = async (filter: Parameters<typeof service.list>[0]["filter"], order = "oldest") => {
    const query = { filter, order: order as "oldest" | "newest", limit: 50 };
    return (await service.list(query)).records.map((record) => record.id);
  };
  assert.deepEqual(await ids({}), ["one", "two", "three"]);
  assert.deepEqual(await ids({}, "newest"), ["three", "two", "one"]);
  assert.deepEqual(await ids({ state: "failed" }), ["one", "three"]);
  assert.deepEqual(await ids({ state: "failed", tag: "eu" }), ["one"]);
  assert.deepEqual(await ids({ name: "noop", queue: "default" }), ["one", "two", "three"]);
  assert.deepEqual(await ids({ scheduleId: "nightly" }), []);
  assert.deepEqual(await ids({ fromMs: NOW_MS }), []);
  assert.deepEqual(await ids({ toMs: NOW_MS }), ["one", "two", "three"]);
});

Deno.test("list() goes by the queues of the namespaces that are asked for", async () => {
  const { service, system, plant } = setup();
  plant("other", "failed");
  for (const queue of ["red", "red.eu", "reds"]) {
    system.insert(draftOfState(jobIn("failed", { spec: specOf({ queue }) }), actorId(queue)));
  }
  const query = { filter: {}, order: "newest", limit: 5, within: ["red"] } as const;
  const { records, cursor } = await service.list(query);
  assert.deepEqual([records.map(({ id }) => id), cursor], [["red.eu", "red"], null]);
});

Deno.test("list() fills its page from short ones, and its cursor goes on from there", async () => {
  const { service, system, plant } = setup();
  for (let n = 0; n < 7; n++) plant(`job-${n}`, "pending");
  system.pageMax = 2;
  const first = await service.list({ filter: {}, order: "oldest", limit: 5 });
  assert.equal(first.records.length, 5);
  const cursor = first.cursor ?? "";
  const rest = await service.list({ filter: {}, order: "oldest", limit: 5, cursor });
  assert.deepEqual(rest.records.map((record) => record.id), ["job-5", "job-6"]);
  assert.equal(rest.cursor, null);
});

Deno.test("counts() tells jobs by queue and state, and leaves out what is no job", async () => {
  const { service, system, plant } = setup();
  plant("one", "failed");
  plant("two", "failed");
  const odd = specOf({ queue: "a/b" });
  system.insert(draftOfState(jobIn("pending", { spec: odd }), actorId("three")));
  const large = { ...odd, payload: JSON.stringify("x".repeat(5_000)) };
  system.insert(draftOfState(jobIn("pending", { spec: large }), actorId("four")));
  system.insert(draftOfQueue({ ...defaultQueueSettings("mail"), paused: true }, 0));
  assert.deepEqual(
    await service.counts(),
    new Map([["default", new Map([["failed", 2]])], ["a/b", new Map([["pending", 2]])]]),
  );
});

Deno.test("logs() gives a job's lines, none for a quiet one, nothing for no job", async () => {
  const { service, system, plant } = setup();
  const { id } = plant("one", "running");
  assert.deepEqual(await service.logs("one", { after: 0, limit: 10 }), []);
  await system.append({ id, stream: "log", lines: ["a", "b", "c"] });
  assert.deepEqual(await service.logs("one", { after: 1, limit: 1 }), [{ n: 2, text: "b" }]);
  for (const unknown of ["two", "no spaces"]) {
    assert.equal(await service.logs(unknown, { after: 0, limit: 10 }), undefined);
  }
});

Deno.test("steps() gives what a job's attempts completed, in its order", async () => {
  const { service, system, plant } = setup();
  const { id } = plant("one", "running");
  assert.deepEqual(await service.steps("one"), []);
  await system.append({ id, stream: "step", lines: ['["charge",{"id":7}]', '["mail",null]'] });
  assert.deepEqual(await service.steps("one"), [
    { name: "charge", result: '{"id":7}' },
    { name: "mail", result: "null" },
  ]);
  assert.equal(await service.steps("two"), undefined);
});

Deno.test("steps() gives large results page by page", async () => {
  const { service, system, plant } = setup();
  const { id } = plant("one", "running");
  const lines = Array.from(
    { length: 40 },
    (_, at) => JSON.stringify([`${at}`, "x".repeat(250_000)]),
  );
  await system.append({ id, stream: "step", lines });
  assert.equal((await service.steps("one"))?.length, 40);
  const page = await service.steps("one", { after: 30, bytesMax: 600_000 });
  assert.deepEqual(page?.map(({ name }) => name), ["30", "31", "32"]);
});

// Commands ----------------------------------------------------------------------------------------

Deno.test("command() tells what became of it, with the job as it is now", async () => {
  const { service, plant } = setup();
  plant("waiting", "pending");
  plant("working", "running");
  plant("finished", "completed");
  const done = await service.command("waiting", "cancel");
  assert.ok(done.kind === "done" && done.record.job.state === "cancelled");
  assert.equal(done.record.version, 2);
  const stopping = await service.command("working", "cancel");
  assert.ok(stopping.kind === "stopping" && stopping.record.job.running?.cancelling);
  const refused = await service.command("finished", "cancel");
  assert.ok(refused.kind === "refused" && refused.state === "completed");
  const again = await service.command("waiting", "retry");
  assert.ok(again.kind === "done" && again.record.job.state === "pending");
});

Deno.test("a job keeps the name of who changed it, and of who cancelled it", async () => {
  const { service, plant } = setup();
  for (const id of ["one", "two"]) plant(id, "pending");
  const by = "ci";
  await service.update("one", { priority: 5 }, { by });
  await service.command("one", "cancel", { by: "jwt:alice" });
  await service.bulk({ filter: {}, command: "cancel", limit: 9, by });
  const names = async (id: string) => {
    const { changedBy, cancelledBy } = (await service.get(id))!.job;
    return [changedBy, cancelledBy];
  };
  assert.deepEqual(await names("one"), ["ci", "jwt:alice"]);
  assert.deepEqual(await names("two"), [undefined, "ci"]);
  await service.command("two", "retry", { by: "eve" });
  assert.deepEqual(await names("two"), ["eve", "ci"]);
});

Deno.test("command() on what is no job is missing", async () => {
  const { service, system } = setup();
  system.insert(draftOfQueue({ ...defaultQueueSettings("mail"), paused: true }, 0));
  for (const id of ["unknown", "no spaces", queueId("mail"), "nightly@schedule"]) {
    assert.deepEqual(await service.command(id, "cancel"), { kind: "missing" });
  }
});

Deno.test("command() passes trouble on: busy did nothing, a deadline or a crash may have", async () => {
  const { service, system, plant } = setup();
  plant("one", "pending");
  system.nextAskOutcomes.push("busy", "deadline", "crashed");
  for (const kind of ["busy", "unknown", "unknown"]) {
    assert.equal((await service.command("one", "cancel")).kind, kind);
  }
});

Deno.test("bulk() applies a command to every job of the filter", async () => {
  const { service, plant } = setup();
  plant("one", "failed");
  plant("two", "cancelled");
  plant("three", "pending");
  const retried = await service.bulk({ filter: {}, command: "retry", limit: 100 });
  const ids = ["one", "two", "three"];
  const reason = "only a failed or cancelled job can be retried; this one is pending";
  const refusals = [{ reason, count: 1, unanswered: false, example: { id: "three", reason } }];
  assert.deepEqual(retried, {
    warnings: ["this includes cancelled jobs; to leave them out, filter by the state failed"],
    matched: 3,
    done: 2,
    refused: 1,
    refusals,
    cursor: null,
    first: ids,
  });
  const filter = { state: "pending" } as const;
  const cancelled = await service.bulk({ filter, command: "cancel", limit: 100 });
  assert.deepEqual(cancelled, { matched: 3, done: 3, refused: 0, cursor: null, first: ids });
});

Deno.test("bulk() stops at its limit with a cursor that goes on, and bounds what is under way", async () => {
  const { service, system, plant } = setup();
  for (let n = 0; n < 400; n++) plant(`job-${n}`, "pending");
  system.pageMax = 200;
  const request = { filter: {}, command: "cancel", limit: 300 } as const;
  const first = await service.bulk(request);
  assert.deepEqual([first.matched, first.done], [300, 300]);
  assert.equal(system.concurrentAsksMax, BULK_COMMANDS_IN_FLIGHT_MAX);
  const rest = await service.bulk({ ...request, cursor: first.cursor ?? "" });
  assert.deepEqual([rest.matched, rest.done, rest.refused, rest.cursor], [100, 100, 0, null]);
  assert.equal(rest.first.length, AUDIT_IDS_MAX);
});

Deno.test("bulk() for a team reaches all of its queues, and tells nothing of others", async () => {
  const { service } = setup();
  // With more than 200 queues, the store can't leave the others out.
  for (const own of [2, 201]) {
    const name = `job${own}`;
    const queues = ["red", "blues", ...Array.from({ length: own }, (_, at) => `blue.${at}`)];
    for (const queue of queues) {
      await submitOne(service, { spec: specOf({ name, queue }), naming: GENERATED });
    }
    const request = { filter: { name }, command: "cancel", limit: 500 } as const;
    const team = { ...request, onBehalfOf: { namespaces: ["blue"] } };
    const [dry, real] = [await service.bulk({ ...team, dryRun: true }), await service.bulk(team)];
    assert.deepEqual(
      [dry.matched, dry.preview?.total, real.matched, real.done],
      Array(4).fill(own),
    );
    assert.equal((await service.bulk(request)).done, 2);
  }
});

Deno.test("bulk() counts a job that was busy as refused", async () => {
  const { service, system, plant } = setup();
  plant("one", "pending");
  system.nextAskOutcomes.push("busy");
  const result = await service.bulk({ filter: {}, command: "cancel", limit: 10 });
  assert.deepEqual([result.matched, result.done, result.refused], [1, 0, 1]);
  assert.equal(result.refusals?.[0]?.unanswered, true);
});

// Queues ------------------------------------------------------------------------------------------

const mail: QueueSettings = { ...defaultQueueSettings("mail"), paused: true, concurrency: 5 };

Deno.test("queue() of a queue nobody set is what the configuration says", async () => {
  const { service, queues } = setup();
  assert.deepEqual(await service.queue("mail"), { ...mail, paused: false, concurrency: null });
  queues.stored.apply({ settings: { ...mail, paused: false }, version: 0 });
  assert.deepEqual(await service.queue("mail"), { ...mail, paused: false });
});

Deno.test("setQueue() keeps the settings and lets the dispatcher know at once", async () => {
  const { service, queues } = setup();
  const heard: QueueSettings[] = [];
  queues.onChange((settings) => heard.push(settings));
  assert.deepEqual(await service.setQueue(mail), mail);
  const open = { ...mail, paused: false };
  assert.deepEqual(await service.setQueue(open), open);
  assert.deepEqual(heard, [mail, open]);
  assert.deepEqual(await service.queue("mail"), open);
});

Deno.test("setQueue() wins over a first setting that came in between", async () => {
  const { service, system, queues } = setup();
  system.beforeCreate = () => {
    system.beforeCreate = () => {};
    system.insert(draftOfQueue({ ...mail, concurrency: 1 }, 0));
  };
  assert.deepEqual(await service.setQueue(mail), mail);
  assert.equal(queues.settings("mail").concurrency, 5);
});

Deno.test("setQueue() that was not answered is a fault, and nothing is told", async () => {
  const { service, system, queues } = setup();
  const codes = { busy: "overloaded", deadline: "timeout", crashed: "unavailable" } as const;
  for (const [trouble, code] of Object.entries(codes)) {
    system.nextAskOutcomes.push(trouble as keyof typeof codes);
    const failed = (thrown: unknown) => thrown instanceof Fault && thrown.code === code;
    const rejection = assert.rejects(service.setQueue(mail), failed);
    system.nowMs += 10_000; // The time in which it asks again.
    await rejection;
  }
  assert.equal(queues.isPaused("mail"), false);
});

Deno.test("setQueue() asks again while the queue has no owner", async () => {
  const { service, system } = setup();
  system.nextAskOutcomes.push("deadline", "busy");
  assert.deepEqual(await service.setQueue(mail), mail);
});

Deno.test("queue() learns what another node has set", async () => {
  const { service, system, queues } = setup();
  system.insert(draftOfQueue(mail, 0));
  assert.deepEqual(await service.queue("mail"), mail);
  assert.equal(queues.isPaused("mail"), true);
});

Deno.test("get() needs no read during the event of a job's end, and reads the store after it", async () => {
  const { service, system, feed, plant } = setup();
  plant("a", "completed");
  const stored = (await service.get("a"))!;
  system.read = () => Promise.resolve(undefined);
  let during: Promise<unknown> | undefined;
  feed.subscribe({ jobId: "a" }, () => void (during = service.get("a")));
  const event = { id: actorId("a"), version: stored.version, atMs: NOW_MS };
  feed.publish(jobChangeOf({ ...event, after: stored.job }));
  assert.deepEqual([await during, await service.get("a")], [stored, undefined]);
  feed.publish(jobChangeOf({ ...event, after: { ...stored.job, purged: true } }));
  assert.equal(await during, undefined);
  assert.ok(feed.since(0, { wants: () => true }).events.every((held) => !("ended" in held)));
});
