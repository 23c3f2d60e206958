import assert from "node:assert/strict";
import { type JobSpec, TAGS_MAX } from "../../../actors/job/spec.ts";
import { NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import { Fault } from "../../../runtime/fault.ts";
import { actorId, isActorId } from "../../../runtime/ids.ts";
import { BufferedFeed } from "../../events/buffered_feed.ts";
import { FakeSystem } from "../../../gateway/testing/fake_system.ts";
import { flushPromises } from "../../../gateway/testing/setup.ts";
import { defaultQueueSettings } from "../queue_settings_cache.ts";
import type { JobNaming } from "../service.ts";
import { submitOne } from "./lists.ts";
import type { SubmissionDeps } from "./needs.ts";
import { idempotentJobId, UnorderedSubmissions } from "./submission.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../testing/wiring.ts";

const idempotent = { kind: "idempotent", key: "order-7" } as const;
const generated = { kind: "generated" } as const;

const submit = (deps: SubmissionDeps, spec: JobSpec, naming: JobNaming) =>
  submitOne(new UnorderedSubmissions(deps), { spec, naming });

function setup(system: SubmissionDeps["system"] = new FakeSystem(NOW_MS)) {
  const feed = new BufferedFeed({ boot: "boot-1" });
  const published: string[] = [];
  feed.subscribe({}, (event) => published.push(event.jobId));
  let made = 0;
  const deps: SubmissionDeps = {
    ...PLAIN_SUBMISSIONS,
    system,
    clock: new FakeSystem(NOW_MS).clock,
    ids: { next: () => actorId(`made-${++made}`) },
    feed,
    queues: plainQueueCache([{ ...defaultQueueSettings("slow"), paused: true }]),
  };
  return { deps, published };
}

Deno.test("idempotentJobId() is an id for every key, the same each time, and differs between keys", () => {
  for (const key of ["", "order-7", "🦉 / @", "x".repeat(10_000)]) {
    assert.ok(isActorId(idempotentJobId(key)));
  }
  assert.equal(idempotentJobId("order-7"), idempotentJobId("order-7"));
  assert.notEqual(idempotentJobId("order-7"), idempotentJobId("order-8"));
});

Deno.test("submit() with one key at the same time, many times, makes one job (submit.U2)", async () => {
  const { deps, published } = setup();
  const spec = specOf({ fingerprint: "f1" });
  const outcomes = await Promise.all(
    Array.from({ length: 10 }, () => submit(deps, spec, idempotent)),
  );
  const kinds = outcomes.map((outcome) => outcome.kind).sort();
  assert.deepEqual(kinds, ["accepted", ...Array.from({ length: 9 }, () => "replayed")]);
  assert.equal(published.length, 1);
});

Deno.test("submit() that the store did not take rejects, and tells no one (submit.U1)", async () => {
  const outage = new Fault("store.apply", "unavailable", { message: "gone" });
  const system = new FakeSystem(NOW_MS);
  system.create = () => Promise.reject(outage);
  const { deps, published } = setup(system);
  for (const naming of [generated, idempotent, { kind: "own", id: "order-7" } as const]) {
    await assert.rejects(submit(deps, specOf(), naming), outage);
  }
  assert.deepEqual(published, []);
});

Deno.test("submitAll() answers each of a list by itself, and none waits for another (submit.L1)", async () => {
  const system = new FakeSystem(NOW_MS);
  system.read = () => new Promise(() => {});
  const { deps, published } = setup(system);
  const own = (id: string, spec = specOf()) => ({ spec, naming: { kind: "own", id } }) as const;
  const tooManyTags = specOf({ tags: Array.from({ length: TAGS_MAX + 1 }, (_, n) => `t${n}`) });
  const told = new Map<number, string>();
  new UnorderedSubmissions(deps).submitAll(
    [own("flow/waits"), own("b"), own("bad", tooManyTags), own("b"), own("a")],
    (at, result) => told.set(at, result instanceof Error ? "error" : result.kind),
  );
  await flushPromises();
  const results = [0, 1, 2, 3, 4].map((at) => told.get(at));
  assert.deepEqual(results, [undefined, "accepted", "error", "taken", "accepted"]);
  assert.deepEqual(published, ["b", "a"]);
});

Deno.test("submit() gives up when no generated id is free", async () => {
  const system = new FakeSystem(NOW_MS);
  system.create = () => Promise.resolve({ kind: "exists" });
  const { deps } = setup(system);
  const unavailable = (thrown: unknown) => thrown instanceof Fault && thrown.code === "unavailable";
  await assert.rejects(submit(deps, specOf(), generated), unavailable);
  system.read = () => Promise.resolve(undefined);
  await assert.rejects(submit(deps, specOf(), idempotent), unavailable);
});

Deno.test("submit() says at once that the job's queue is paused", async () => {
  const outcome = await submit(setup().deps, specOf({ queue: "slow" }), generated);
  assert.equal(outcome.kind === "accepted" && outcome.record.waiting?.reason, "queue-paused");
});

Deno.test("submit() stores a job for later as scheduled", async () => {
  const outcome = await submit(setup().deps, specOf({ runAtMs: NOW_MS + 1 }), generated);
  assert.equal(outcome.kind === "accepted" && outcome.record.job.state, "scheduled");
});

Deno.test("submit() stores a repeated tag once, whoever asks", async () => {
  const spec = specOf({ tags: ["eu", "b7", "eu"] });
  const outcome = await submit(setup().deps, spec, generated);
  assert.deepEqual(outcome.kind === "accepted" && outcome.record.job.spec.tags, ["eu", "b7"]);
});

Deno.test("a repetition that has seen the job of a generated id counts as accepted, although that is deleted next", async () => {
  for (const [id, expected] of [["0".repeat(26), "taken"], ["own", "untraceable"]] as const) {
    const system = new FakeSystem(NOW_MS);
    const { deps } = setup(system);
    await submit(deps, specOf(), { kind: "own", id });
    const readAll = system.readAll.bind(system);
    system.readAll = (...asked) => readAll(...asked).finally(() => system.remove(actorId(id)));
    const outcome = await submit(deps, specOf(), { kind: "own", id, triedAtMs: 0 });
    assert.equal(outcome.kind, expected);
  }
});
