import assert from "node:assert/strict";
import { decodeJob } from "../../../actors/job/codec.ts";
import { NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import {
  UNIQUE_KEY_KIND,
  uniqueKeyBehaviour,
  uniqueKeyId,
  type UniqueKeyMessage,
} from "../../../actors/unique/behaviour.ts";
import type { DedupRule } from "../../../actors/unique/spec.ts";
import { FakeSystem } from "../../../gateway/testing/fake_system.ts";
import { actorId, IdMaker } from "../../../runtime/ids.ts";
import type { OnCreated } from "../../../runtime/system/actor_system.ts";
import { plainCopyOf } from "../../decorate.ts";
import { BufferedFeed } from "../../events/buffered_feed.ts";
import type { SubmitOutcome } from "../service.ts";
import { submitOne } from "./lists.ts";
import { admitNamed } from "./named_admission.ts";
import type { SubmissionDeps } from "./needs.ts";
import { RESERVATION_MS } from "./shared_key.ts";
import { UnorderedSubmissions } from "./submission.ts";
import { sharedKeyHash } from "../../../actors/unique/names_driver.ts";
import { plainJobBehaviour } from "../../../actors/job/testing/wiring.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../testing/wiring.ts";

const gate: DedupRule = { mode: "unique", key: "post-7", windowMs: null, onConflict: "reject" };

function setup() {
  const system = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(uniqueKeyBehaviour);
  const deps: SubmissionDeps = {
    ...PLAIN_SUBMISSIONS,
    system,
    clock: system.clock,
    ids: new IdMaker((count) => crypto.getRandomValues(new Uint8Array(count))),
    feed: new BufferedFeed({ boot: "boot-1" }),
    queues: plainQueueCache(),
  };
  /** `beforeInsert` runs between the reservation and the job's insert. */
  const submit = (id: string, beforeInsert?: () => Promise<unknown>) => {
    const createAll: FakeSystem["createAll"] = (drafts, done: OnCreated) =>
      void Promise.resolve(beforeInsert?.()).then(
        () => system.createAll(drafts, done),
        (error) => done(0, error),
      );
    const submissions = new UnorderedSubmissions({
      ...deps,
      system: { ...plainCopyOf(deps.system), createAll },
    });
    return submitOne(submissions, { spec: specOf(), naming: { kind: "gated", gate, id } });
  };
  const tellKey = (message: UniqueKeyMessage) =>
    system.ref(UNIQUE_KEY_KIND, uniqueKeyId(sharedKeyHash(gate))).ask(message);
  const released = () =>
    (system.effects as { kind: string; jobId: string }[])
      .filter(({ kind }) => kind === "free").map(({ jobId }) => jobId);
  return { system, deps, submit, tellKey, released };
}

function told(outcome: SubmitOutcome): string {
  return `${outcome.kind} ${"record" in outcome ? outcome.record.id : outcome.id}`;
}

Deno.test("of many ids for one key, one job is made and released (unique.Q8)", async () => {
  const { system, submit, released } = setup();
  const ids = ["a", "b", "c", "a", "d"];
  const outcomes = await Promise.all(ids.map((id) => submit(id)));
  const [winner] = released();
  assert.deepEqual(released(), [winner]);
  assert.equal(outcomes.filter(({ kind }) => kind === "accepted").length, 1);
  for (const id of ids.filter((id) => id !== winner)) {
    const left = await system.read(actorId(id));
    assert.ok(left === undefined || decodeJob(left).purged, id);
  }
});

Deno.test("a reservation whose job never comes holds the key only for a moment", async () => {
  const { system, submit, released } = setup();
  await assert.rejects(submit("a", () => Promise.reject(new Error("the node died"))));
  assert.equal(told(await submit("b")), "accepted b");
  assert.equal(system.nowMs - NOW_MS, RESERVATION_MS);
  assert.deepEqual(released(), ["b"]);
});

Deno.test("a job that is stored after its reservation has gone never runs (unique.Q8)", async () => {
  const { system, submit, released } = setup();
  assert.equal(told(await submit("slow", () => submit("fast"))), "key-held fast");
  assert.deepEqual(released(), ["fast"]);
  const left = await system.read(actorId("slow"));
  assert.ok(left === undefined || decodeJob(left).purged);
});

Deno.test("the key releases a job whose submitter died after storing it, until that is confirmed", async () => {
  const { system, submit, tellKey, released } = setup();
  await assert.rejects(submit("a", () => Promise.resolve(system.nextAskOutcomes.push("deadline"))));
  assert.equal(decodeJob((await system.read(actorId("a")))!).waiting, "key");
  await tellKey({ kind: "wake" });
  assert.deepEqual(system.effects, [{ kind: "look", jobId: "a" }]);
  await tellKey({ kind: "looked", jobId: "a", over: false });
  await tellKey({ kind: "wake" });
  await tellKey({ kind: "freed", jobId: "a" });
  await tellKey({ kind: "wake" });
  assert.deepEqual(released(), ["a", "a"]);
});

Deno.test("a job doesn't follow the holder whose id it has taken", async () => {
  const { deps } = setup();
  const fail = () => Promise.reject(new Error("it has gone on"));
  const own = { id: actorId("a"), mayBeDeleted: false, insert: fail, taken: fail };
  const outcome = await admitNamed(
    deps,
    { hash: sharedKeyHash(gate), spec: specOf(), own },
    {
      found: { exists: false, read: { instead: null }, holder: null, job: null },
      holder: { dueAtMs: NOW_MS, untilMs: null, keptToMs: NOW_MS, after: "a" },
    },
  );
  assert.equal(outcome, "outrun");
});

Deno.test("`replace` leaves a job alone that has got the holder's id since the key was read", async () => {
  const { system, deps, submit } = setup();
  const id = actorId("a");
  await submit(id);
  let isReused = false;
  const readAll: FakeSystem["readAll"] = async (wanted) => {
    const found = await system.readAll(wanted);
    if (!wanted.includes(id) || isReused) return found;
    isReused = true;
    system.remove(id);
    const other = { spec: specOf({ payload: "1" }), naming: { kind: "own", id } } as const;
    assert.equal(told(await submitOne(new UnorderedSubmissions(deps), other)), "accepted a");
    return found;
  };
  const slow = new UnorderedSubmissions({
    ...deps,
    system: { ...plainCopyOf(deps.system), readAll },
  });
  const outcome = await submitOne(slow, {
    spec: specOf({ payload: "2" }),
    naming: { kind: "gated", gate: { ...gate, onConflict: "replace" }, id: "b" },
  });
  assert.equal(told(outcome), "accepted b");
  assert.equal(decodeJob((await system.read(id))!).spec.payload, "1");
});
