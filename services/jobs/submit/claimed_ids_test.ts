import assert from "node:assert/strict";
import { draftOfFlow } from "../../../actors/flow/codec.ts";
import { jobPlan, planOf } from "../../../actors/flow/testing/samples.ts";
import { draftOfJob } from "../../../actors/job/codec.ts";
import { NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import { actorId, IdMaker } from "../../../runtime/ids.ts";
import { BufferedFeed } from "../../events/buffered_feed.ts";
import type { JobNaming } from "../service.ts";
import { FakeSystem } from "../../../gateway/testing/fake_system.ts";
import { firstTakenId, TAKEN_BY_OTHERS, whyClaimed } from "./claimed_ids.ts";
import { sharedKeyHash } from "../../../actors/unique/names_driver.ts";
import { submitOne } from "./lists.ts";
import type { SubmissionDeps } from "./needs.ts";
import { idempotentJobId, UnorderedSubmissions } from "./submission.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../testing/wiring.ts";

function setup() {
  const system = new FakeSystem(NOW_MS);
  const plant = (id: string, patch: Parameters<typeof specOf>[0] = {}) =>
    system.insert(draftOfJob(specOf(patch), { id: actorId(id), nowMs: NOW_MS }));
  const ids = new IdMaker((count) => new Uint8Array(count));
  const feed = new BufferedFeed({ boot: "b" });
  const deps: SubmissionDeps = {
    ...PLAIN_SUBMISSIONS,
    system,
    clock: system.clock,
    ids,
    feed,
    queues: plainQueueCache(),
  };
  /** Submits as a team, whose jobs go to the queue of its name; null: as who may do everything. */
  const as = async (team: string | null, naming: JobNaming, fingerprint: string | null = null) => {
    const spec = team === null ? {} : { queue: team, namespaces: [team] };
    const outcome = await submitOne(new UnorderedSubmissions(deps), {
      spec: specOf({ ...spec, fingerprint }),
      naming,
    });
    return [outcome.kind, "why" in outcome ? outcome.why : undefined];
  };
  return { system, plant, as };
}

const own = (id: string) => ({ kind: "own", id }) as const;

Deno.test("a flow's ids are its own while it is there, those that it does not use are free", async () => {
  const { system, as } = setup();
  const plan = { ...planOf({ a: [], b: ["a"] }), callback: jobPlan() };
  system.insert(draftOfFlow(plan, { id: "r", nowMs: NOW_MS }));
  for (const id of ["r/a", "r/b", "r/~callback", "r/~callback-2"]) {
    assert.deepEqual(await as(null, own(id)), ["taken", "is reserved for a job of the flow r"], id);
    assert.deepEqual(await as("red", own(id)), ["taken", TAKEN_BY_OTHERS], id);
  }
  for (const id of ["r", "r/c", "r/a/b", "s/a", "/a"]) {
    assert.deepEqual(await as(null, own(id)), ["accepted", undefined], id);
  }
});

Deno.test("ids of submitted jobs are kept where there is one who submits", async () => {
  const { system, plant } = setup();
  const child = `~${"0123456789".repeat(2)}`;
  assert.equal(await whyClaimed(system, `order-7/${child}`), null);
  plant("order-7");
  assert.match(
    await whyClaimed(system, `order-7/${child}`) ?? "",
    /that is reserved for jobs submitted by handlers/,
  );
  assert.equal(await whyClaimed(system, "order-7/~mine"), null);
});

Deno.test("who has an id already is told so, others that it is taken, and no more (submit.U5)", async () => {
  const { plant, as } = setup();
  plant("day-1", { queue: "red" });
  assert.deepEqual(await as("red", own("day-1")), ["taken", undefined]);
  assert.deepEqual(await as(null, own("day-1")), ["taken", undefined]);
  assert.deepEqual(await as("blue", own("day-1")), ["taken", TAKEN_BY_OTHERS]);
});

Deno.test("no team can take an id that is made of another's key", async () => {
  const { plant, as } = setup();
  const gate = { mode: "unique", key: "red\0k", windowMs: null, onConflict: "keep" } as const;
  for (
    const id of [
      idempotentJobId("red\0k"),
      `${idempotentJobId("red\0k")}/a`,
      `${sharedKeyHash(gate)}@1`,
    ]
  ) {
    const [kind, why] = await as("blue", own(id));
    assert.deepEqual([kind, /generated from keys/.test(why ?? "")], ["taken", true], id);
    assert.deepEqual(
      await as(null, own(id)),
      ["accepted", undefined],
      "an operator brings it back",
    );
  }
  const keyed = { kind: "idempotent", key: "k" } as const;
  plant(idempotentJobId("k"), { queue: "blue" });
  for (const team of ["red", "blue"]) {
    assert.deepEqual(await as(team, keyed, "print"), ["taken", TAKEN_BY_OTHERS], "no key made it");
  }
});

Deno.test("firstTakenId() finds a job among many ids", async () => {
  const { system, plant } = setup();
  const ids = Array.from({ length: 1_500 }, (_, at) => `r/${at}`);
  assert.equal(await firstTakenId(system, ids), undefined);
  plant("r/1400");
  assert.equal(await firstTakenId(system, ids), "r/1400");
});
