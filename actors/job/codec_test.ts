import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { Fault, InvariantError } from "../../runtime/fault.ts";
import { type ActorId, actorId, type ShardId } from "../../runtime/ids.ts";
import { laneWithoutKey, type Snapshot } from "../../runtime/snapshot.ts";
import { anyText } from "../../runtime/testing/any_text.ts";
import {
  decodeJob,
  draftOfJob,
  encodeJob,
  label,
  laneOf,
  newJob,
  parseTally,
  queueOfLane,
} from "./codec.ts";
import { type JobSpec, TAGS_MAX } from "./spec.ts";
import { JOB_STATES } from "./state.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "./testing/samples.ts";
import { NO_WAITS } from "./waits/state.ts";

const { id } = contextOf();

function snapshotOf(spec: JobSpec, overrides: Partial<Snapshot> = {}): Snapshot {
  const draft = draftOfJob(spec, { id, nowMs: NOW_MS });
  return { ...draft, shard: 0 as ShardId, version: 1, ...overrides };
}

const maybe = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: null });
const plain = { noNullPrototype: true };
const specs: fc.Arbitrary<JobSpec> = fc.record({
  name: fc.string(),
  payload: fc.json(),
  queue: fc.string(),
  priority: fc.nat(9),
  runAtMs: fc.nat(4_000_000_000_000),
  retry: fc.record({
    attempts: fc.integer({ min: 1, max: 100 }),
    backoff: fc.constantFrom("exponential", "fixed"),
    baseMs: fc.nat(),
    factor: fc.double({ min: 1, max: 100, noNaN: true }),
    maxMs: fc.nat(),
    jitter: fc.double({ min: 0, max: 1, noNaN: true }).filter((jitter) => !Object.is(jitter, -0)),
    on: fc.array(fc.string(), { maxLength: 3 }),
    notOn: fc.array(fc.string(), { maxLength: 3 }),
  }, plain),
  timeoutMs: maybe(fc.nat()),
  sla: fc.record({ startWithinMs: maybe(fc.nat()), finishWithinMs: maybe(fc.nat()) }, plain),
  delivery: fc.constantFrom("at-least-once", "at-most-once"),
  tags: fc.uniqueArray(fc.string(), { maxLength: 5 }),
  retention: fc.record({ completedMs: fc.nat(), failedMs: fc.nat() }, plain),
  concurrencyKey: maybe(fc.string()),
  traceId: maybe(fc.string()),
  fingerprint: maybe(fc.string()),
  scheduleId: fc.string(),
  nominalAtMs: fc.integer({ min: 0, max: NOW_MS }),
  observer: fc.constantFrom(actorId("a@schedule")),
  flowId: fc.string(),
  parents: fc.string(),
  parentSpanId: fc.string(),
  incarnation: fc.constant("3f0c9a17be42"),
  keyOrigin: fc.constantFrom("caller" as const, "declined" as const, "submitter" as const),
  retakesTurn: fc.constant(true as const),
  retakenTickets: fc.constant(["", "ticket"]),
  callersTurns: fc.constant(["accounts account-7"]),
  submittedBy: fc.constantFrom(actorId("a/b")),
  submitter: fc.constantFrom("ci", "jwt:alice"),
  namespaces: fc.array(fc.string(), { maxLength: 3 }),
  limits: fc.record({
    handlers: fc.option(fc.array(fc.string(), { maxLength: 3 })),
    waitingMax: fc.option(fc.nat()),
  }, { noNullPrototype: true }),
}, { ...plain, requiredKeys: ["name", "payload"] }).map((some) => specOf(some));

Deno.test("decodeJob() reads back every spec that draftOfJob() writes (job.C1)", async () => {
  await fc.assert(fc.property(specs, (spec) => {
    const snapshot = snapshotOf(spec);
    assert.deepEqual(decodeJob(snapshot), newJob(spec, NOW_MS));
    JSON.parse(snapshot.body);
    JSON.parse(snapshot.head);
  }));
});

Deno.test("draftOfJob() stores a plain pending job in a few bytes beyond its payload", () => {
  const payload = JSON.stringify({ text: "x".repeat(100) });
  const draft = draftOfJob(specOf({ name: "send-invoice", payload }), { id, nowMs: NOW_MS });
  assert.equal(draft.head, '{"s":1}');
  assert.equal(draft.body, `[${payload.length},${payload},{"n":"send-invoice"}]`);
  assert.ok(draft.body.length <= payload.length + 40);
});

Deno.test("draftOfJob() embeds any payload unchanged", () => {
  for (const payload of ['{ "a" : 1 }', '"],{\\"n\\":"', "[]", "null", '"🦉,"', "1,2"]) {
    assert.equal(decodeJob(snapshotOf(specOf({ payload }))).spec.payload, payload);
  }
});

Deno.test("newJob() is pending when due and scheduled when not", () => {
  assert.equal(newJob(specOf(), NOW_MS).state, "pending");
  assert.equal(newJob(specOf(), NOW_MS - 1).state, "scheduled");
});

Deno.test("newJob() drops repeated tags, which a snapshot's labels must not have, and bounds them", () => {
  const job = newJob(specOf({ tags: ["eu", "b", "eu"] }), NOW_MS);
  assert.deepEqual(job.spec.tags, ["eu", "b"]);
  const many = Array.from({ length: TAGS_MAX + 1 }, (_, at) => `tag-${at}`);
  assert.throws(() => newJob(specOf({ tags: many }), NOW_MS), InvariantError);
});

Deno.test("encodeJob() indexes a job by its state, name, queue, tags, schedule and flow", () => {
  const made = { scheduleId: "nightly", flowId: "order-7" };
  const spec = specOf({ queue: "mail", priority: 7, tags: ["eu"], ...made });
  assert.deepEqual(encodeJob(jobIn("pending", { spec })).index, {
    wakeAtMs: NOW_MS,
    lane: "job/mail",
    rank: 7,
    expireAtMs: null,
    labels: [
      "state=pending",
      "name=noop",
      "queue=mail",
      "tag=eu",
      "schedule=nightly",
      "flow=order-7",
    ],
    tally: `mail/pending/${"0".repeat(3 + 7)}10`,
  });
});

Deno.test("encodeJob() wakes exactly the jobs that wait for a time or a slot", () => {
  for (const state of JOB_STATES) {
    const job = jobIn(state);
    const waits = ["scheduled", "pending", "retrying"].includes(state);
    assert.equal(encodeJob(job).index.wakeAtMs, waits ? job.runAtMs : null, state);
  }
  assert.equal(encodeJob(jobIn("pending", { waiting: "key" })).index.wakeAtMs, null);
});

Deno.test("encodeJob() lets finished jobs expire after the retention of their end", () => {
  const spec = specOf({ retention: { completedMs: 10, failedMs: 500 } });
  const expiry = JOB_STATES.map((state) => encodeJob(jobIn(state, { spec })).index.expireAtMs);
  const end = NOW_MS - 1;
  assert.deepEqual(expiry, [null, null, null, null, end + 10, end + 500, end + 500]);
});

Deno.test("encodeJob() keeps a job until its steps are undone (waits.U2)", () => {
  const spec = specOf({ retention: { completedMs: 0, failedMs: 0 } });
  const expiry = (["ready", "running", "completed", "failed"] as const).map((state) => {
    const undos = [{ name: "book", turn: 1, try: 1, check: 0, line: 1, state }];
    return encodeJob(jobIn("cancelled", { spec, waits: { ...NO_WAITS, undos } })).index.expireAtMs;
  });
  assert.deepEqual(expiry, [null, null, NOW_MS - 1, NOW_MS - 1]);
});

Deno.test("parseTally() reads queue, state and size back, whatever the queue is called", async () => {
  const queues = fc.oneof(fc.string(), fc.constantFrom("a/pending", "a/pending/12", "12", "a\n/"));
  const sizes = fc.integer({ min: 0, max: 200_000 });
  await fc.assert(
    fc.property(queues, fc.constantFrom(...JOB_STATES), sizes, (queue, state, chars) => {
      const spec = specOf({ queue, payload: JSON.stringify("x".repeat(chars)) });
      const job = jobIn(state, { spec });
      const { bytesEach = 0, waits: _, ...read } = parseTally(encodeJob(job).index.tally)!;
      assert.deepEqual(read, { queue, state });
      const bytes = spec.payload.length + job.result.length + job.checkpoint.length;
      const isCounted = state !== "running" && bytes > 1_024;
      const ratio = bytesEach / bytes;
      assert.ok(isCounted ? ratio > 0.74 && ratio < 1.5 : bytesEach === 768, `${chars}: ${ratio}`);
    }),
    { seed: 660_812_107, examples: [["a", "scheduled", 1_014], ["a", "scheduled", 1_015]] },
  );
  assert.equal(parseTally("queue"), undefined);
  assert.equal(parseTally("mail/12"), undefined);
  assert.equal(parseTally("mail/unheard"), undefined);
});

Deno.test("label has the labels by which jobs are found", () => {
  assert.equal(label.schedule("nightly"), "schedule=nightly");
  assert.equal(label.flow("order-7"), "flow=order-7");
});

Deno.test("decodeJob() refuses unknown fields, and names them", () => {
  const body = snapshotOf(specOf()).body;
  const head = (text: string, problem: RegExp) => ({ part: { head: text }, problem });
  const bodied = (text: string, problem: RegExp) => ({ part: { body: text }, problem });
  const cases = [
    head("", /head: is not JSON/),
    head("[]", /head: is not an object/),
    head("{}", /field "s" is not a state/),
    head('{"s":7}', /field "s" is not a state/),
    head('{"s":"1"}', /field "s" is not a number/),
    head('{"s":1,"q":1}', /unknown field "q"/),
    head('{"s":1,"__proto__":1}', /unknown field "__proto__"/),
    head('{"s":1,"k":1}', /field "k" is not a text/),
    head('{"s":1,"a":{}}', /field "a" is not a list/),
    head('{"s":1,"a":[[1]]}', /list of attempts/),
    head('{"s":2,"r":[1,"t"]}', /running attempt/),
    head('{"s":5,"e":["Error"]}', /\[name, message, stack\]/),
    head('{"s":5,"e":["Error","m",1]}', /stack/),
    head('{"s":5,"x":["pause"]}', /service levels/),
    bodied("", /body: is not \[length/),
    bodied("{}", /body: is not \[length/),
    bodied('[9,null,{"n":"noop"}]', /body: is not \[length/),
    bodied("[4,null,{}]", /has no name/),
    bodied('[4,null,{"n":"noop"', /body: is not \[length/),
    bodied('[4,null,{"n":"noop","U":1}]', /unknown field "U"/),
    bodied('[4,null,{"n":"noop","g":[1]}]', /field "g" is not a list of texts/),
    bodied('[4,null,{"n":"noop","k":[1]}]', /pair of numbers/),
    bodied('[4,null,{"n":"noop","y":{"z":1}}]', /retry: unknown field "z"/),
  ];
  for (const { part, problem } of cases) {
    assert.throws(
      () => decodeJob(snapshotOf(specOf(), { body, ...part })),
      (thrown) =>
        thrown instanceof Fault && thrown.code === "corrupt" && problem.test(thrown.message),
      JSON.stringify(part),
    );
  }
});

Deno.test("draftOfJob() leaves the id to the caller", () => {
  const own: ActorId = actorId("order-7/charge");
  assert.equal(draftOfJob(specOf(), { id: own, nowMs: NOW_MS }).id, own);
});

Deno.test("laneOf() gives each queue and key a lane of its own, which determines the queue", async () => {
  const text = anyText(12);
  const key = fc.option(text);
  await fc.assert(fc.property(text, key, text, key, (queue, key, otherQueue, otherKey) => {
    const lane = laneOf(queue, key);
    assert.equal(lane === laneOf(otherQueue, otherKey), queue === otherQueue && key === otherKey);
    assert.equal(queueOfLane(lane), queue);
    assert.equal(laneWithoutKey(lane), laneOf(queue));
  }));
  assert.equal(laneOf("mail", "a/b"), "job/mail/a/b");
  assert.equal(queueOfLane("schedule/due"), null);
});

Deno.test("a job remembers who changed and who cancelled it, and is stored as before if no one did", () => {
  const signed = { ...jobIn("cancelled"), changedBy: "ci", cancelledBy: "jwt:alice" };
  const { head } = encodeJob(signed);
  const { changedBy, cancelledBy } = decodeJob(snapshotOf(signed.spec, { head }));
  assert.deepEqual([changedBy, cancelledBy], ["ci", "jwt:alice"]);
  assert.doesNotMatch(encodeJob(jobIn("cancelled")).head, /"[id]"/);
});

Deno.test("a job remembers the version of its latest webhook event, and is stored as before without any", () => {
  const told = { ...jobIn("running"), newsVersion: 4 };
  const { head } = encodeJob(told);
  assert.equal(decodeJob(snapshotOf(told.spec, { head })).newsVersion, 4);
  assert.ok(!encodeJob(jobIn("running")).head.includes('"n"'));
});
