/** The results that an upfront flow keeps: erasing them, and counting them for quotas. */
import assert from "node:assert/strict";
import { flowActorId } from "../../actors/flow/ids.ts";
import { journalsUpTo } from "../../actors/flow/upfront/outcomes.ts";
import { Fault } from "../../runtime/fault.ts";
import { Removal, type RemovalDeps } from "../../services/jobs/removal/removal.ts";
import { selectedJob } from "../../services/jobs/removal/surroundings.ts";
import { decodeJob } from "../../actors/job/codec.ts";
import { actorId } from "../../runtime/ids.ts";
import { job, removalNode } from "../support/removal_node.ts";

const SECRET = "ann@example.com";
const OF_ANN = { payload: SECRET, metadata: { mail: SECRET } };
const UNKEPT = { retention: { completed: 0, failed: 0 } };

/** How often the flow's record and journals have the secret. */
async function copiesIn({ world: { store } }: ReturnType<typeof removalNode>): Promise<number> {
  const id = flowActorId("f");
  const read = journalsUpTo(9_000).map((stream) =>
    store.journal({ id, stream, after: 0, limit: 99 })
  );
  return JSON.stringify(await Promise.all([store.load([id]), ...read])).split(SECRET).length - 1;
}

Deno.test("a plain purge warns that the flow keeps the result, and adds no copy of it", async () => {
  const node = removalNode();
  await node.flow("f", [job("a", [], { payload: SECRET }), job("b", ["a"])]);
  assert.match((await node.apply("purge", { ids: ["a"] })).warnings, /keep their copies/);
  const [parent] = await node.client.flows.parents("f", "b");
  assert.deepEqual([parent!.result, await copiesIn(node)], [SECRET, 1]);
});

Deno.test("a purge with descendants erases every run's result, and keeps those of other jobs", async () => {
  const node = removalNode();
  const others = ["x", "y", "z"].map((id) =>
    job(id, [], { name: "large", payload: 6e5, ...UNKEPT })
  );
  await node.flow("f", [job("a", [], OF_ANN), ...others, job("sum", ["a", "x", "y", "z"])]);
  await node.client.job("a").retry({ fromStart: true });
  await node.pass("1s");
  assert.equal(await copiesIn(node), 3);
  const { warnings } = await node.apply("purge", { ids: ["a"], descendants: true });
  assert.deepEqual([warnings, await copiesIn(node)], ["", 0]); // (upfront.E1)
  const parents = await node.client.flows.parents("f", "sum");
  assert.deepEqual(parents.map(({ result }) => result && String(result).length), [
    null,
    6e5,
    6e5,
    6e5,
  ]);
});

Deno.test("the result of a parent that is gone is erased with its last dependent", async () => {
  const node = removalNode();
  await node.flow("f", [job("a", [], { ...OF_ANN, ...UNKEPT }), job("b", ["a"]), job("c", ["a"])]);
  for (const [id, copies] of [["b", 2], ["c", 0]] as const) {
    await node.apply("purge", { ids: [id], descendants: true });
    assert.equal(await copiesIn(node), copies);
  }
});

Deno.test("a purge that breaks off after any write starts nothing, and its repetition ends it (removal.X1)", async () => {
  for (let writes = 0, isCutOff = true; isCutOff; writes++) {
    const node = removalNode();
    await node.flow("f", [
      job("charge", [], { name: "broken", ...OF_ANN }),
      job("pack", [], { payload: "box", ...UNKEPT }),
      job("ship", ["charge", "pack"], UNKEPT),
      job("mail", ["ship"]),
    ]);
    const { system, clock } = node.world;
    let left = writes;
    const dying: RemovalDeps["system"] = {
      read: (id) => system.read(id),
      readAll: (...asked) => system.readAll(...asked),
      find: (query) => system.find(query),
      tallies: (...asked) => system.tallies(...asked),
      labelCounts: (...asked) => system.labelCounts(...asked),
      journal: (query) => system.journal(query),
      sweep: (query) => system.sweep(query),
      ref: (kind, id) => {
        if (left-- > 0) return system.ref(kind, id);
        throw new Fault("test", "unavailable", { message: "the node has died" });
      },
    };
    const id = actorId("charge");
    const terms = { ids: [id], descendants: true };
    const request = {
      ...terms,
      command: "purge",
      filter: {},
      limit: 1,
    } as const;
    const charge = selectedJob(id, decodeJob((await system.read(id))!));
    await Promise.all([
      new Removal({ system: dying, clock }, request).apply([charge]),
      node.pass("1s"),
    ]);
    isCutOff = left < 0;
    assert.deepEqual(node.ran, ["pack"]);
    await node.apply("purge", terms);
    const [, pack] = await node.client.flows.parents("f", "ship");
    assert.deepEqual(
      [node.ran, await node.states(), await copiesIn(node), pack!.result],
      [[], { mail: "cancelled" }, 0, "box"],
    );
  }
});

function nodeWithQuota() {
  const { flow, apply, world: { clock } } = removalNode({
    namespaces: { default: { storageMiB: 1 } },
  });
  const submit = async (id: string) => {
    // The last count must grow old, which it doesn't when the wall clock jumps.
    const untilMs = clock.monotonicMs() + 1_500;
    while (clock.monotonicMs() < untilMs) await clock.tick();
    await flow(id, [
      job(`${id}1`, [], { name: "large", payload: 3e5, ...UNKEPT }),
      job(`${id}2`, [`${id}1`]),
    ]);
  };
  return { submit, apply };
}

Deno.test("kept results count for a storage quota until they are erased", async () => {
  const { submit, apply } = nodeWithQuota();
  for (const id of ["a", "b", "c"]) await submit(id);
  await assert.rejects(submit("d"), /storage quota of 1 MiB/);
  await apply("purge", { ids: ["a2"], descendants: true });
  await submit("d");
});
