import assert from "node:assert/strict";
import { decodeJob, draftOfJob } from "../../../actors/job/codec.ts";
import type { JobMessage } from "../../../actors/job/messages.ts";
import { NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import { relayJob } from "../../../actors/job/submitting/relay.ts";
import { uniqueKeyBehaviour } from "../../../actors/unique/behaviour.ts";
import type { DedupRule } from "../../../actors/unique/spec.ts";
import { Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { BufferedFeed } from "../../events/buffered_feed.ts";
import { sharedKeyHash } from "../../../actors/unique/names_driver.ts";
import { FakeSystem } from "../../../gateway/testing/fake_system.ts";
import { relayHandler } from "./relay_handler.ts";
import { plainJobBehaviour } from "../../../actors/job/testing/wiring.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../testing/wiring.ts";

const parent = actorId("order-7");
const GATE: DedupRule = { mode: "unique", key: "k", windowMs: null, onConflict: "keep" };
const spec = specOf({ name: "mail", payload: '{"n":1}', submittedBy: parent });

function setup() {
  const fake = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(uniqueKeyBehaviour);
  const told: string[] = [];
  const system = {
    create: fake.create.bind(fake),
    createAll: fake.createAll.bind(fake),
    find: fake.find.bind(fake),
    read: fake.read.bind(fake),
    readAll: fake.readAll.bind(fake),
    ref: fake.ref.bind(fake),
    shardOf: fake.shardOf.bind(fake),
    sweep: fake.sweep.bind(fake),
    tallies: fake.tallies.bind(fake),
    append: ({ id, lines }: { id: ActorId; lines: readonly string[] }) => {
      told.push(...lines.map((line) => `${id}: ${line}`));
      return Promise.resolve(true);
    },
  };
  const deps = {
    ...PLAIN_SUBMISSIONS,
    clock: fake.clock,
    feed: new BufferedFeed({ boot: "b" }),
    queues: plainQueueCache(),
  };
  const handler = relayHandler({ ...deps, system, ids: { next: () => actorId("unused") } });
  const relay = (id: string, gate: DedupRule | null = null, atMs = fake.nowMs) => {
    const { payload } = relayJob(spec, { id: actorId(id), gate, nowMs: atMs });
    return handler(null, JSON.parse(payload));
  };
  const job = async (id: string) => {
    const snapshot = await fake.read(actorId(id));
    return snapshot ? decodeJob(snapshot) : undefined;
  };
  const cancel = (id: string) =>
    fake.ref<JobMessage, unknown>("job", actorId(id)).ask({ kind: "cancel" });
  return { fake, handler, system, told, relay, job, cancel };
}

Deno.test("a relay makes the job under its own id, once, however often it is repeated (submit.RH1)", async () => {
  const { relay, job, told, cancel } = setup();
  assert.deepEqual(await relay("receipt-7", null, NOW_MS), { id: "receipt-7", made: true });
  const made = await job("receipt-7");
  assert.deepEqual([made?.spec.payload, made?.spec.submittedBy], ['{"n":1}', parent]);
  await cancel("receipt-7");
  assert.deepEqual(await relay("receipt-7", null, NOW_MS), { id: "receipt-7", made: true });
  assert.equal((await job("receipt-7"))?.state, "cancelled");
  assert.deepEqual(told, []);
});

Deno.test("an id that is taken stays whose it is, and the submitting job's log says so", async () => {
  const { fake, relay, job, told } = setup();
  await fake.create(draftOfJob(specOf(), { id: actorId("receipt-7"), nowMs: NOW_MS }));
  assert.deepEqual(await relay("receipt-7"), { id: "receipt-7", made: false });
  assert.equal((await job("receipt-7"))?.spec.name, "noop");
  assert.deepEqual(told, [
    "order-7: 2027-01-15T08:00:00.000Z receipt-7 was not created: a job with this id exists",
  ]);
});

Deno.test("of a unique key there is one job: the other submission says whose it is", async () => {
  const { relay, job, told, cancel } = setup();
  const [first, second] = [`${sharedKeyHash(GATE)}@1`, `${sharedKeyHash(GATE)}@2`];
  assert.deepEqual(await relay(first, GATE), { id: first, made: true });
  assert.deepEqual(await relay(second, GATE), { id: first, made: false });
  assert.equal(await job(second), undefined);
  assert.match(told[0] ?? "", /@2 was not created: its unique key has .*@1$/);
  await cancel(first);
  assert.deepEqual(await relay(first, GATE), { id: first, made: true }, "repeated after its end");
  assert.deepEqual(await relay(second, GATE), { id: second, made: true });
});

Deno.test("a store that is away is an error, and the relay is tried again", async () => {
  const { system, relay, job } = setup();
  const { createAll } = system;
  system.createAll = (_, done) =>
    done(0, new Fault("store.apply", "unavailable", { message: "x" }));
  await assert.rejects(relay("receipt-7"), { retryable: true });
  system.createAll = createAll;
  await relay("receipt-7");
  assert.ok(await job("receipt-7"));
});

Deno.test("of queue-one calls, the last that one node has read wins, in any order of their relays (job.CO1)", async () => {
  const gate = { ...GATE, onConflict: "queue-one" } as const;
  const cases = [
    [[["a 9"], ["a 11"], ["a 10"]], "a 11"],
    [[["a 1"], ["a 3", "a 2"]], "a 3"],
    [[["a 5"], ["b 1"]], "b 1"],
  ] as const;
  for (const [rounds, last] of cases) {
    const { handler, job } = setup();
    const idOf = (callOrder: string) =>
      actorId(`${sharedKeyHash(gate)}@${callOrder.replace(" ", "")}`);
    for (const together of rounds) {
      await Promise.all(together.map((callOrder) => {
        const call = { ...spec, callOrder, payload: `"${callOrder}"` };
        return handler(
          null,
          JSON.parse(relayJob(call, { id: idOf(callOrder), gate, nowMs: NOW_MS }).payload),
        );
      }));
    }
    assert.equal((await job(idOf(rounds[0][0])))?.spec.payload, `"${last}"`);
  }
});
