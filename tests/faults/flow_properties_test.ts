/** Random flows with random faults, compared with a model without messages. */
import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { flowJobId } from "../../actors/flow/ids.ts";
import { caseOf, expected, type Pick, walk } from "../../actors/flow/testing/model.ts";
import { type Ending, FLOW, FlowWorld } from "../../actors/flow/testing/world.ts";

/** Faults of one run: afterwards there are none, so that every flow ends. */
const TROUBLES_MAX = 12;

/** Lets a possible event happen; false when only time can help. */
async function happen(world: FlowWorld, { endings, pick, troubled }: {
  readonly endings: readonly Ending[];
  readonly pick: Pick;
  readonly troubled: () => boolean;
}): Promise<boolean> {
  const { open, messages: letters, reads } = world;
  const choices = open.length + letters.length + reads.length;
  if (choices === 0) return false;
  if (troubled() && pick(4) === 0) {
    // All messages under way are lost.
    world.die();
    if (pick(2) === 0) world.tell({ kind: "adopted" });
    return true;
  }
  let choice = pick(choices);
  const key = open[choice];
  if (key !== undefined) world.end(key, endings[Number(key.slice(1))]!);
  const message = letters[choice -= open.length];
  if (message) {
    const fate = troubled() ? pick(4) : 0;
    if (fate === 0) world.deliver(message);
    if (fate === 1) world.hand(message);
    if (fate === 2) world.messages = letters.filter((one) => one !== message);
    if (fate === 3) world.deliver(message, { dies: true });
  }
  const read = reads[choice - letters.length];
  if (read) await world.answer(read);
  await world.drained();
  return true;
}

/** Runs a flow to its end through every fault that `pick` selects. */
async function runThrough(world: FlowWorld, { endings, pick, troubles }: {
  readonly endings: readonly Ending[];
  readonly pick: Pick;
  readonly troubles: number;
}): Promise<void> {
  let left = troubles;
  const troubled = () => left > 0 && pick(3) === 0 && left-- > 0;
  const happening = { endings, pick, troubled };
  while (world.flow.endedAtMs === null) {
    if (await happen(world, happening)) continue;
    world.wake({ dies: troubled() });
    await world.drained();
  }
}

/** Checks one random flow from its first to its last step. */
async function check(seed: number, { nodesMax, troubles = TROUBLES_MAX }: {
  readonly nodesMax: number;
  readonly troubles?: number;
}): Promise<FlowWorld> {
  const pick = walk(seed);
  const one = caseOf(pick, nodesMax);
  const world = new FlowWorld(one.plan);
  await runThrough(world, { endings: one.endings, pick, troubles });
  const { nodes, state } = world.flow;
  assert.deepEqual({ nodes, state }, expected(one));
  assert.equal(new Set(world.made).size, world.made.length, "each node is made once");
  for (const count of world.completions.values()) assert.equal(count, 1);
  assert.equal(JSON.parse(world.callback!.spec.payload).flow.state, state);
  return world;
}

Deno.test("any flow, whatever is lost, repeated or late: order respected, each node once, the end as its policies say (flow.F1–flow.F5)", async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 2 ** 31 }), async (seed) => {
      await check(seed, { nodesMax: 12 });
    }),
    { numRuns: 400 },
  );
});

Deno.test("any flow that is retried until it completes runs each job that did not complete again, and none that did", async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 2 ** 31 }), async (seed) => {
      const world = await check(seed, { nodesMax: 10 });
      const pick = walk(seed + 1);
      const before = new Map(world.completions);
      if (world.flow.state === "completed") return;
      const reply = world.tell({ kind: "retry" });
      if (reply?.kind === "refused") return assert.match(reply.why, /compensation has started/);
      const endings = world.plan.nodes.map(() => "ok" as const);
      await runThrough(world, { endings, pick, troubles: TROUBLES_MAX });
      const { nodes, state } = world.flow;
      assert.equal(state, "completed");
      assert.doesNotMatch(nodes, /[^cs]/);
      for (const [key, count] of before) assert.equal(world.completions.get(key), count);
      for (const count of world.completions.values()) assert.equal(count, 1);
    }),
    { numRuns: 200 },
  );
});

Deno.test("any flow whose failed jobs are resumed, each once and at any moment, runs all its jobs once (flow.F6)", async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 2 ** 31 }), async (seed) => {
      const pick = walk(seed);
      const drawn = caseOf(pick, 8);
      const nodes = drawn.plan.nodes.map((node) => ({
        ...node,
        edges: node.edges.map(({ parent }) => ({ parent, policy: "fail" as const })),
      }));
      const world = new FlowWorld({ ...drawn.plan, nodes, onFailure: "fail" });
      const endings = [...drawn.endings];
      let troubles = TROUBLES_MAX;
      const happening = { endings, pick, troubled: () => pick(6) === 0 && troubles-- > 0 };
      while (endings.some((ending) => ending !== "ok")) {
        if (!await happen(world, happening)) world.wake();
        const failed = nodes.filter(({ key }, at) =>
          endings[at] !== "ok" && world.job(key)?.finishedAtMs
        );
        assert.ok(failed.length > 0 || world.flow.endedAtMs === null, "a resumption was lost");
        const jobs = failed.filter(() => pick(4) === 0).map((node) => {
          endings[nodes.indexOf(node)] = "ok";
          const id = flowJobId(FLOW, node.key);
          if (pick(2) === 0) return { id, retry: {} };
          world.tellJob(id, { kind: "retry" });
          return { id };
        });
        if (jobs.length > 0) world.tell({ kind: "resume", jobs }, { dies: happening.troubled() });
        await world.drained();
      }
      await runThrough(world, { endings, pick, troubles: TROUBLES_MAX });
      assert.equal(world.flow.state, "completed");
      assert.deepEqual([...world.completions.values()], nodes.map(() => 1));
    }),
    { numRuns: 200 },
  );
});

Deno.test("any flow that is cancelled at any moment ends; nothing begins afterwards", async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 2 ** 31 }), async (seed) => {
      const pick = walk(seed);
      const { plan, endings } = caseOf(pick, 10);
      const world = new FlowWorld(plan);
      const happening = { endings, pick, troubled: () => false };
      world.wake();
      for (let steps = pick(40); steps > 0 && await happen(world, happening);) steps--;
      const made = world.made.length;
      const reply = world.tell({ kind: "cancel" }, { dies: pick(2) === 0 });
      await runThrough(world, { endings, pick, troubles: TROUBLES_MAX });
      if (reply?.kind === "refused") return;
      assert.equal(world.made.length, made);
      assert.doesNotMatch(world.flow.nodes, /[wvor]/);
      if (/[xn]/.test(world.flow.nodes)) assert.equal(world.flow.state, "cancelled");
    }),
    { numRuns: 200 },
  );
});

Deno.test("a flow of 1,000 nodes through failures and crashes", async () => {
  let nodes = 0;
  for (let seed = 1; nodes < 1_000; seed++) {
    const pick = walk(seed);
    if (caseOf(pick, 1_400).plan.nodes.length < 1_000) continue;
    const world = await check(seed, { nodesMax: 1_400, troubles: 100 });
    nodes = world.plan.nodes.length;
    assert.ok(world.made.length > 300, `only ${world.made.length} of ${nodes} jobs were to run`);
  }
});
