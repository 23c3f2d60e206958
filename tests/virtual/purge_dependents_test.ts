/** What a purge or a cancellation does to the jobs that wait for its own (removal.R1, upfront.F5). */
import assert from "node:assert/strict";
import { JOB_KIND } from "../../actors/job/codec.ts";
import { actorId } from "../../runtime/ids.ts";
import { decodeFlow } from "../../actors/flow/codec.ts";
import { flowActorId } from "../../actors/flow/ids.ts";
import { receiveUpfront } from "../../actors/flow/upfront/reducer.ts";
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { fc } from "../../runtime/testing/fast_check.ts";
import type { JobFilter } from "../../sdk/typescript/client.ts";
import { applyToAll } from "../../services/jobs/bulk/bulk.ts";
import { job, removalNode } from "../support/removal_node.ts";

const BROKEN = { name: "broken" };
const LATER = { delay: "1h" };
const QUEUED = { queue: "default", queued: true } as const;
const ORDERED = { queues: { default: { perKey: { ordered: true } } } };
const CHAIN = [job("charge", [], BROKEN), job("ship", ["charge"]), job("mail", ["ship"])];
const all = (count: number) => ({ matched: count, done: count, refused: 0 });

const drawnJob = fc.record({
  parents: fc.uniqueArray(fc.nat(6), { maxLength: 2 }),
  ignores: fc.boolean(),
  isSelected: fc.boolean(),
  isKept: fc.boolean(),
  place: fc.nat(9),
});

Deno.test("in random flows, a command starts no job, and names the others that it cancels", async () => {
  const drawn = fc.record({
    nodes: fc.array(drawnJob, { minLength: 4, maxLength: 7 }),
    way: fc.constantFrom("queued", "cancel", "finished", "descendants"),
    limit: fc.constantFrom(1, 2, 500),
  });
  const property = fc.property(drawn, async ({ nodes, way, limit }) => {
    const node = removalNode();
    const isOfWaiting = way === "queued" || way === "cancel";
    const jobs = nodes.map(({ parents, ignores, isSelected, isKept, place }, at) => {
      const keys = at === 0 ? [] : [...new Set(parents.map((parent) => `j${parent % at}`))];
      const edges = keys.map((key) => ignores ? { key, onFailure: "ignore" as const } : key);
      // No node has the handler of the dependents, so a released one stays pending.
      const options = {
        ...(keys.length > 0 ? { name: "elsewhere" } : isOfWaiting ? LATER : BROKEN),
        ...(!isKept && { retention: { failed: 0 } }),
        tags: isSelected ? ["selected"] : [],
      };
      return { place, job: job(`j${at}`, edges, options) };
    });
    await node.flow("f", jobs.sort((one, other) => one.place - other.place).map(({ job }) => job));
    const before = await node.states();
    const { counts, starts, cancels } = await node.apply(way === "cancel" ? way : "purge", {
      tag: "selected",
      ...(way === "descendants" ? { descendants: true } : { limit }),
      ...(way === "queued" && { queued: true }),
    });
    const after = await node.states();
    const changed = Object.keys(before).filter((id) => after[id] !== before[id]).sort();
    const isSelected = (id: string) => nodes[Number(id.slice(1))]!.isSelected;
    assert.deepEqual([changed.filter((id) => after[id] === "pending"), starts], [[], []]);
    const removed = changed.filter((id) => !cancels.includes(id));
    assert.deepEqual([removed.length, removed.every(isSelected)], [counts.done, true]);
    assert.ok(cancels.every((id) => changed.includes(id)));
    if (isOfWaiting) assert.equal(counts.refused, 0);
  });
  await fc.assert(property, { numRuns: Deno.env.get("ORRERY_TESTS") === "long" ? 1_000 : 60 });
});

for (const failed of ["1h", 0]) {
  for (const order of [[0, 1, 2, 3], [3, 2, 1, 0], [2, 0, 3, 1]]) {
    Deno.test(`emptying a queue in batches runs nothing of a chain ${order} with retention ${failed}`, async () => {
      const { flow, apply, ran, states } = removalNode();
      const retention = { failed };
      const link = (at: number) =>
        at === 0
          ? job("j0", [], { ...LATER, retention })
          : job(`j${at}`, [`j${at - 1}`], { retention });
      await flow("f", order.map(link));
      const { counts } = await apply("purge", { ...QUEUED, limit: 1 });
      assert.deepEqual([counts, ran, await states()], [all(4), [], {}]);
    });
  }
}

Deno.test("emptying a queue cancels a dependent in another queue", async () => {
  const { flow, apply, ran } = removalNode();
  await flow("f", [job("a", [], LATER), job("b", ["a"], { queue: "other" }), job("c", ["b"])]);
  const { counts, cancels } = await apply("purge", { ...QUEUED, limit: 1 });
  assert.deepEqual([counts, cancels, ran], [all(2), ["b"], []]);
});

Deno.test("a bulk cancellation runs no selected job that ignores its parent's failure", async () => {
  const { flow, apply, ran } = removalNode();
  await flow("f", [job("a", [], LATER), job("b", [{ key: "a", onFailure: "ignore" }])]);
  assert.deepEqual([(await apply("cancel", { all: true, limit: 1 })).counts, ran], [all(2), []]);
});

Deno.test("the passes end when jobs wait for each other in a circle (removal.P1)", async () => {
  const { flow, client, ran, world } = removalNode();
  await client.submit("work", null, { id: "a", ...LATER });
  const a = (parent: string) => ({ ...job("a", [parent]), existing: true });
  await flow("f", [job("root", [], LATER), a("root"), job("b", ["a"])]);
  await flow("g", [job("b"), a("b")]);
  // As 0.10.0 has let an amendment do.
  await world.system.ref(JOB_KIND, actorId("a")).ask({ kind: "amend", amendment: { parks: true } });
  const { refusals } = await client.matching({ ...QUEUED, limit: 1 }).apply("purge");
  assert.match(refusals![0]!.reason, /in another batch still waits/);
  assert.deepEqual([await client.matching(QUEUED).apply("purge"), ran], [all(3), []]);
});

for (const limit of [1, 500]) {
  Deno.test(`batches of ${limit} start no job that waits for its key or for its child`, async () => {
    const { client, pass, apply, ran, states } = removalNode(ORDERED);
    for (const delay of ["1h", 0, 0]) {
      await client.submit("work", 1, { concurrencyKey: "k", delay });
    }
    const unique = { key: "u", onConflict: "queue-one" } as const;
    for (const _ of ["holder", "follower"]) {
      await client.submit("caller", null, { unique });
      await pass("2s");
    }
    const { counts } = await apply("purge", { ...QUEUED, limit });
    // The holder of the unique key stays until its child has ended.
    assert.deepEqual([counts, ran], [{ matched: 6, done: 5, refused: 1 }, []]);
    const rest = await apply("purge", { state: "cancelled" });
    assert.deepEqual([rest.counts, ran, await states()], [all(1), [], {}]);
  });
}

for (const limit of [1, 500]) {
  Deno.test(`a purge in batches of ${limit} names the jobs that get its keys`, async () => {
    const { client, pass, apply, ran } = removalNode(ORDERED);
    const tags = ["selected"];
    for (const options of [{ tags, ...LATER }, { tags }, { id: "moved" }, { id: "next" }]) {
      await client.submit("work", 1, { concurrencyKey: "k", ...options });
    }
    await client.job("moved").update({ concurrencyKey: "other", ...LATER });
    const unique = { key: "u", onConflict: "queue-one" } as const;
    await client.submit("caller", null, { unique, tags });
    await pass("2s");
    const { id } = await client.submit("caller", null, { unique });
    const { starts } = await apply("purge", { ...QUEUED, tag: "selected", limit });
    assert.deepEqual([starts, ran.sort()], [[id, "next"].sort(), starts]);
  });
}

Deno.test("a job that stays far back in its ordered key gets that key", async () => {
  const { client, apply, ran } = removalNode(ORDERED);
  for (let at = 0; at < 25; at++) {
    await client.submit("broken", 1, { concurrencyKey: "k", ...LATER });
  }
  await client.submit("work", 1, { concurrencyKey: "k", id: "last" });
  const { starts } = await apply("purge", { ...QUEUED, name: "broken", limit: 10 });
  assert.deepEqual([starts, ran], [[], ["last"]]);
});

Deno.test("a queued child is not deleted while its parent waits for it", async () => {
  const { client, pass, apply, ran } = removalNode();
  await client.submit("caller", null, { id: "parent", retry: { attempts: 1 } });
  await pass("1s");
  const { counts, reasons } = await apply("purge", { ...QUEUED, name: "work" });
  assert.deepEqual([counts, ran], [{ matched: 1, done: 0, refused: 1 }, []]);
  assert.match(reasons, /its parent job waits for it.*cancel the parent/);
});

Deno.test("a purge of queued jobs names its undos, and only cancels the jobs of a running flow", async () => {
  const { client, pass, apply, ran, count } = removalNode();
  await client.submit("order", null, { id: "order" });
  const jobs = [{ job: { name: "caller" } }, { job: { name: "absent", queue: "other" } }];
  await client.flows.submit({ id: "f", jobs });
  await pass("1s");
  const { counts, undos, warnings } = await apply("purge", QUEUED);
  assert.deepEqual(counts, { matched: 3, done: 1, refused: 2 });
  assert.deepEqual([undos, ran], [[{ name: "order", step: "charge", count: 1 }], ["refund"]]);
  assert.match(warnings, /steps to undo.* are cancelled, but not deleted/);
  assert.match(warnings, /flows that haven't ended are cancelled, but not deleted/);
  assert.deepEqual([await count({ state: "scheduled" }), await count({ state: "cancelled" })], [
    0,
    2,
  ]);
});

Deno.test("a purge of queued jobs deletes those of the flows that their cancellation ends", async () => {
  const absent = (key: string, dependsOn: string[] = []) => ({
    key,
    job: { name: "absent" },
    dependsOn,
  });
  for (const jobs of [[absent("a")], [absent("a"), absent("b"), absent("c", ["a", "b"])]]) {
    const { client, pass, apply, states } = removalNode();
    for (let at = 0; at < 10; at++) await client.flows.submit({ id: `f${at}`, jobs });
    await pass("1s");
    const { counts, warnings } = await apply("purge", QUEUED);
    assert.deepEqual([counts, warnings, await states()], [all(jobs[1] ? 20 : 10), "", {}]);
  }
});

Deno.test("a purge of queued jobs keeps the job whose compensation its flow goes on with", async () => {
  const { client, pass, apply } = removalNode();
  const dependsOn = [{ key: "work", onFailure: "compensate" } as const];
  const jobs = [{ job: { name: "work", ...LATER } }, { job: { name: "absent" }, dependsOn }];
  await client.flows.submit({ id: "f", jobs });
  await pass("1s");
  const { counts, reasons } = await apply("purge", { ...QUEUED, name: "work" });
  assert.deepEqual(counts, { matched: 1, done: 0, refused: 1 });
  assert.match(reasons, /cancelled, but not deleted/);
});

Deno.test("a purge of queued jobs doesn't start a job of an ordinary flow that ignores their failure", async () => {
  const { client, pass, apply, ran, states } = removalNode();
  const dependsOn = [{ key: "charge", onFailure: "ignore" } as const];
  await client.flows.submit({
    id: "f",
    jobs: [
      { key: "charge", job: { name: "work", ...LATER } },
      { key: "ship", job: { name: "work" }, dependsOn },
    ],
  });
  await pass("1s");
  const { counts, reasons } = await apply("purge", QUEUED);
  assert.deepEqual([counts, ran], [{ matched: 1, done: 0, refused: 1 }, []]);
  assert.match(reasons, /would start .* cancel the flow first/);
  assert.deepEqual(await states(), { "f/charge": "scheduled" });
});

const CHAIN_CANCELLED = { ship: "cancelled", mail: "cancelled" };

for (
  const filter of [{ all: true }, { state: "failed" }, {
    ids: ["charge"],
    descendants: true,
  }] satisfies JobFilter[]
) {
  Deno.test(`a purge of ${JSON.stringify(filter)} doesn't ship the order of a failed charge`, async () => {
    const { flow, apply, ran, states } = removalNode();
    await flow("f", CHAIN);
    const { counts, cancels } = await apply("purge", filter);
    assert.deepEqual([counts, cancels, ran], [all(1), ["mail", "ship"], []]);
    assert.deepEqual(await states(), CHAIN_CANCELLED);
  });
}

Deno.test("the purge of one job cancels its dependents, and says so", async () => {
  const { flow, client, pass, ran, states } = removalNode();
  await flow("f", CHAIN);
  await assert.rejects(client.job("ship").purge({ descendants: true }), /only a finished job/);
  const said: string[] = [];
  await client.job("charge").purge({ onWarning: (text) => void said.push(text) });
  await pass("1m");
  assert.deepEqual([await states(), ran], [CHAIN_CANCELLED, []]);
  assert.match(said.join(), /it cancels ship, mail/);
});

for (const end of ["failure", "cancel", "revoke", "amend"]) {
  Deno.test(`a retention of 0 cancels the dependents in all flows, after a parent's ${end}`, async () => {
    const { client, send, flow, pass, ran, states } = removalNode();
    const ignoring = (key: string) => [{ key, onFailure: "ignore" as const }];
    const retention = { failed: end === "amend" ? "1d" : 0 };
    await flow("f", [
      job("charge", [], { ...BROKEN, ...LATER, retention }),
      job("ship", ["charge"]),
      job("mail", ignoring("ship")),
      job("alarm", ignoring("charge")),
    ]);
    await flow("g", [job("ship"), job("bill", ignoring("ship"))]);
    if (end === "cancel") await client.job("charge").cancel();
    if (end === "revoke") await send("http://localhost/job/charge/revoke", { method: "POST" });
    if (end === "amend") await client.job("charge").amend({ retention: { failed: 0 } });
    await pass("2h");
    assert.deepEqual(ran, ["alarm"]);
    assert.deepEqual(await states(), { ...CHAIN_CANCELLED, bill: "cancelled", alarm: "completed" });
    assert.equal((await client.job("mail").get()).cancelledBy, "(purged parent)");
    assert.notEqual((await client.flows.get("f")).state, "running");
  });
}

Deno.test("a retention of 0 stops neither an early start, nor a job that was free to run", async () => {
  const { client, flow, pass, ran } = removalNode();
  await client.submit("work", 1, { id: "free", ...LATER });
  const early = { key: "charge", early: true };
  await flow("f", [
    job("charge", [], { ...BROKEN, retention: { failed: 0 } }),
    job("alarm", [early]),
    { ...job("free", ["charge"]), existing: true },
  ]);
  await pass("2h");
  assert.deepEqual(ran, ["alarm", "free"]);
});

Deno.test("a dependent runs if its dependency is removed, before the purge or before its retry", async () => {
  for (const isBefore of [true, false]) {
    const { client, flow, pass, ran } = removalNode();
    await flow("f", CHAIN.slice(0, 2));
    const detach = () => client.flows.detach("f", { job: "ship", parent: "charge" });
    if (isBefore) await detach();
    await pass("1s");
    await client.job("charge").purge({ onWarning() {} });
    if (!isBefore) {
      await pass("1s");
      await client.job("ship").retry();
      await pass("1m");
      assert.deepEqual([ran, (await client.job("ship").get()).state], [[], "scheduled"]);
      await detach();
    }
    await pass("1s");
    assert.deepEqual(ran, ["ship"]);
  }
});

Deno.test("the purge of a completed parent, or of one whose failure is ignored, cancels nothing", async () => {
  const { flow, apply, pass, ran } = removalNode();
  await flow("f", [
    job("a"),
    job("b", [], BROKEN),
    job("c", [], LATER),
    job("last", ["a", { key: "b", onFailure: "ignore" }, "c"]),
  ]);
  const { counts, cancels } = await apply("purge", { ids: ["a", "b"] });
  await pass("2h");
  assert.deepEqual([counts, cancels, ran], [all(2), [], ["c", "last"]]);
});

Deno.test("a stored flow that has stopped waiting for a purged parent goes on", async () => {
  const { flow, world, nowMs } = removalNode();
  await flow("f", CHAIN);
  const stored = decodeFlow((await world.system.read(flowActorId("f")))!);
  // 0.10.0 stored a purge as the time 0.
  for (const [keptToMs, effects] of [[0, ["release"]], [1, []]] as const) {
    const state = { ...stored, tracks: { 0: [9, 0, keptToMs] as const } };
    const step = receiveUpfront(state, { kind: "wake" }, { nowMs: nowMs() } as ReducerContext);
    assert.deepEqual(step.effects.map(({ kind }) => kind), effects);
  }
});

Deno.test("a dependent that also waits in another flow is cancelled", async () => {
  const { flow, apply, pass, ran } = removalNode();
  await flow("f", CHAIN);
  await flow("g", [job("pack", [], LATER), job("ship", ["pack"])]);
  const { cancels } = await apply("purge", { state: "failed" });
  await pass("2h");
  assert.deepEqual([cancels, ran], [["mail", "ship"], ["pack"]]);
});

Deno.test("a sleeping job that is to wait for new parents is a dependent, with its undos", async () => {
  const { client, pass, flow, apply, ran } = removalNode();
  const order = await client.submit("order", null, { id: "order" });
  await pass("1s");
  await flow("f", [job("check", [], BROKEN), { ...job("order", ["check"]), existing: true }]);
  await order.amend({ awaitParents: true });
  const { cancels, undos } = await apply("purge", { all: true });
  assert.deepEqual([cancels, undos.length, ran], [["order"], 1, ["refund"]]);
});

Deno.test("an answer lists 1,000 cancelled dependents, and counts the others", async () => {
  const { flow, client } = removalNode();
  const dependents = Array.from({ length: 1_001 }, (_, at) => job(`j${at}`, ["a"]));
  await flow("f", [job("a", [], BROKEN), ...dependents]);
  const { value } = await client.matching({ ids: ["a"], dryRun: true }).progress("purge").next();
  assert.equal(value.cancels.length, 1_000);
  assert.match(String(value.warnings), /cancels 1001 other jobs/);
});

Deno.test("a later batch doesn't purge the dependents that an earlier one has cancelled", async () => {
  const { flow, apply, states } = removalNode();
  await flow("f", [job("a", [], BROKEN), job("b", ["a"]), job("c", ["a"])]);
  await apply("purge", { all: true, limit: 1 });
  assert.deepEqual(await states(), { b: "cancelled", c: "cancelled" });
});

Deno.test("the command line names the dependents that a purge cancels", async () => {
  const { flow, orrery, pass, ran } = removalNode();
  await flow("f", CHAIN);
  for (const line of ["purge-all --all --dry-run", "purge charge --dry-run", "purge charge"]) {
    assert.match(await orrery(line), /ancel(led)? 2 dependent jobs: ship, mail/);
  }
  await pass("1s");
  assert.deepEqual(ran, []);
});

Deno.test("a key neither cancels nor starts dependents outside of its namespaces", async () => {
  const { flow, pass, ran, states, world: { system, clock } } = removalNode();
  const shop = { queue: "shop" };
  await flow("f", [
    ...[job("a", [], { ...BROKEN, ...shop }), job("b", ["a"])],
    ...[job("c", [], { ...LATER, ...shop }), job("d", ["c"])],
    ...[job("e", [], { ...LATER, ...shop }), job("f", [{ key: "e", onFailure: "ignore" }])],
  ]);
  const commands = [["purge", "a", true], ["cancel", "c", false], ["cancel", "e", true]] as const;
  for (const [command, id, isRefused] of commands) {
    const terms = {
      command,
      filter: {},
      ids: [id],
      limit: 9,
      onBehalfOf: { namespaces: ["shop"] },
    };
    const answer = applyToAll({ system, clock, act: () => assert.fail() }, terms);
    await pass("1s");
    const { refusals = [], cancels } = await answer;
    assert.deepEqual([/outside of your key's/.test(JSON.stringify(refusals)), cancels], [
      isRefused,
      undefined,
    ]);
  }
  const waiting = { b: "scheduled", d: "scheduled", e: "scheduled", f: "scheduled" };
  assert.deepEqual([await states(), ran], [{ a: "failed", c: "cancelled", ...waiting }, []]);
});

Deno.test("a purge of queued jobs deletes those of scheduled flows, and of flows in two queues", async () => {
  const { client, pass, apply, states } = removalNode();
  const jobs = ["a", "b"].map((queue) => ({ key: queue, job: { name: "absent", queue } }));
  await client.schedules.put("s", { cron: "0 0 1 6 *", flow: { jobs } });
  await client.schedules.trigger("s");
  await client.flows.submit({ jobs });
  await pass("1s");
  const { counts } = await apply("purge", { queued: true, name: "absent" });
  assert.deepEqual([counts, await states()], [all(4), {}]);
});
