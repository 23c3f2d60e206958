/** What a purge or a cancellation does to the jobs that wait for its own (removal.R1). */
import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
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

Deno.test("in random flows, a command starts no selected job, and names the others that it starts", async () => {
  const drawn = fc.record({
    nodes: fc.array(drawnJob, { minLength: 4, maxLength: 7 }),
    way: fc.constantFrom("queued", "cancel", "finished", "descendants"),
    limit: fc.constantFrom(1, 2, 500),
    cancelDependents: fc.boolean(),
  });
  const property = fc.property(drawn, async ({ nodes, way, limit, cancelDependents }) => {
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
      cancelDependents,
      ...(way === "descendants" ? { descendants: true } : { limit }),
      ...(way === "queued" && { queued: true }),
    });
    const after = await node.states();
    const changed = Object.keys(before).filter((id) => after[id] !== before[id]).sort();
    const isSelected = (id: string) => nodes[Number(id.slice(1))]!.isSelected;
    assert.deepEqual(changed.filter((id) => after[id] === "pending"), starts);
    assert.deepEqual(starts.filter((id) => cancelDependents || isOfWaiting && isSelected(id)), []);
    const removed = changed.filter((id) => !starts.includes(id) && !cancels.includes(id));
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

Deno.test("a selected job doesn't start by way of a dependent in another queue", async () => {
  const { flow, apply, ran } = removalNode();
  await flow("f", [job("a", [], LATER), job("b", ["a"], { queue: "other" }), job("c", ["b"])]);
  const { counts, starts } = await apply("purge", { ...QUEUED, limit: 1 });
  assert.deepEqual([counts, starts, ran], [all(2), ["b"], ["b"]]);
});

Deno.test("a bulk cancellation runs no selected job that ignores its parent's failure", async () => {
  const { flow, apply, ran } = removalNode();
  await flow("f", [job("a", [], LATER), job("b", [{ key: "a", onFailure: "ignore" }])]);
  assert.deepEqual([(await apply("cancel", { all: true, limit: 1 })).counts, ran], [all(2), []]);
});

Deno.test("the passes end when jobs wait for each other in a circle (removal.P1)", async () => {
  const { flow, client, ran } = removalNode();
  await flow("f", [job("root", [], LATER), job("a", ["root"]), job("b", ["a"])]);
  await flow("g", [job("b"), job("a", ["b"])]);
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
    assert.deepEqual([counts, ran, await states()], [all(6), [], {}]);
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

for (const [limit, warns] of [[1, true], [500, false]] as const) {
  Deno.test(`a cancellation in batches of ${limit} warns only if a later batch can get its key`, async () => {
    const { client, pass, apply } = removalNode(ORDERED);
    for (let at = 0; at < (warns ? 3 : 120); at++) {
      await client.submit("work", 1, { concurrencyKey: "k", ...LATER });
    }
    await pass("2s");
    const { warnings } = await apply("cancel", { all: true, limit });
    assert.equal(/may start before they are cancelled/.test(warnings), warns);
  });
}

Deno.test("a purge only warns of a job that stays far back in its ordered key", async () => {
  const { client, apply, ran } = removalNode(ORDERED);
  for (let at = 0; at < 25; at++) {
    await client.submit("broken", 1, { concurrencyKey: "k", ...LATER });
  }
  await client.submit("work", 1, { concurrencyKey: "k", id: "last" });
  const { starts } = await apply("purge", { ...QUEUED, name: "broken", limit: 10 });
  assert.deepEqual([starts, ran], [[], ["last"]]);
});

Deno.test("the purge of a queued child names the parent that it wakes", async () => {
  const { client, pass, apply, ran } = removalNode();
  await client.submit("caller", null, { id: "parent", retry: { attempts: 1 } });
  await pass("1s");
  const { starts } = await apply("purge", { ...QUEUED, name: "work" });
  assert.deepEqual([starts, ran], [["parent"], ["parent"]]);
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
  assert.match(warnings, /steps to undo are cancelled, but not deleted/);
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

Deno.test("a purge of all finished jobs deletes a failed parent, and names the job that starts", async () => {
  const { flow, apply, ran } = removalNode();
  await flow("f", CHAIN);
  const { counts, starts } = await apply("purge", { all: true });
  assert.deepEqual(counts, { matched: 3, done: 1, refused: 2 });
  assert.deepEqual([starts, ran], [["ship"], ["ship", "mail"]]);
});

Deno.test("a dependent that still waits in another flow is warned of, and not named", async () => {
  const { flow, apply, ran } = removalNode();
  await flow("f", CHAIN);
  await flow("g", [job("pack", [], LATER), job("ship", ["pack"])]);
  const { starts, warnings } = await apply("purge", { state: "failed" });
  assert.deepEqual([starts, ran], [[], []]);
  assert.match(warnings, /no longer wait for them/);
});

Deno.test("a sleeping job that is to wait for new parents is a dependent, with its undos", async () => {
  const { client, pass, flow, apply, ran } = removalNode();
  const order = await client.submit("order", null, { id: "order" });
  await pass("1s");
  await flow("f", [job("check", [], BROKEN), job("order", ["check"])]);
  await order.amend({ awaitParents: true });
  const { cancels, undos } = await apply("purge", { all: true, cancelDependents: true });
  assert.deepEqual([cancels, undos.length, ran], [["order"], 1, ["refund"]]);
});

Deno.test("an answer lists 1,000 starts, and counts the others", async () => {
  const { flow, client } = removalNode();
  const dependents = Array.from({ length: 1_001 }, (_, at) => job(`j${at}`, ["a"]));
  await flow("f", [job("a", [], BROKEN), ...dependents]);
  const { value } = await client.matching({ ids: ["a"], dryRun: true }).progress("purge").next();
  assert.equal(value.starts.length, 1_000);
  assert.match(String(value.warnings), /starts 1001 other jobs/);
});

Deno.test("a later batch doesn't purge the dependents that an earlier one has cancelled", async () => {
  const { flow, apply, states } = removalNode();
  await flow("f", [job("a", [], BROKEN), job("b", ["a"]), job("c", ["a"])]);
  await apply("purge", { all: true, limit: 1, cancelDependents: true });
  assert.deepEqual(await states(), { b: "cancelled", c: "cancelled" });
});

Deno.test("the command line names the dependents that a purge starts or cancels", async () => {
  for (
    const [option, said, runs] of [
      ["", /starts? 1 dependent job: ship/, ["ship", "mail"]],
      [" --cancel-dependents", /ancel(led)? 2 dependent jobs: ship, mail/, []],
    ] as const
  ) {
    const { flow, orrery, pass, ran } = removalNode();
    await flow("f", CHAIN);
    assert.match(await orrery(`purge-all --all --dry-run${option}`), said);
    assert.match(await orrery(`purge charge --dry-run${option}`), said);
    assert.match(await orrery(`purge charge${option}`), said);
    await pass("1s");
    assert.deepEqual(ran, runs);
  }
});

Deno.test("a key neither learns of nor cancels dependents outside of its namespaces", async () => {
  const { flow, pass, ran, world: { system, clock } } = removalNode();
  await flow("f", [job("a", [], { ...BROKEN, queue: "shop" }), job("b", ["a"])]);
  const purge = async (cancelsDependents: boolean) => {
    const terms = { filter: {}, limit: 9, onBehalfOf: { namespaces: ["shop"] }, cancelsDependents };
    const answer = applyToAll({ system, clock, act: () => assert.fail() }, {
      command: "purge",
      ...terms,
    });
    await pass("1s");
    return await answer;
  };
  assert.match((await purge(true)).refusals![0]!.reason, /outside of your key's namespaces/);
  const { starts, warnings } = await purge(false);
  assert.deepEqual([starts, ran], [undefined, ["b"]]);
  assert.match(String(warnings), /starts dependent jobs outside/);
});

Deno.test("cancelling one job warns if its retention of 0 frees its dependents", async () => {
  for (const [command, failed] of [["cancel", 0], ["revoke", 0], ["cancel", "1h"]] as const) {
    const { send, flow, pass, ran } = removalNode();
    await flow("f", [job("a", [], { ...LATER, retention: { failed } }), job("b", ["a"])]);
    const [method, path] = command === "cancel" ? ["DELETE", ""] : ["POST", "/revoke"];
    const { warnings = [] } = await (await send(`http://localhost/job/a${path}`, { method }))
      .json();
    await pass("1s");
    assert.deepEqual(
      [/retention of 0/.test(warnings.join()), ran],
      failed ? [false, []] : [true, ["b"]],
    );
  }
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
