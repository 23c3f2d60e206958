/** After the rerun of a parent, the retry of a flow's job gets its new result, or warns that it doesn't. */
import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { rerunNode } from "../support/rerun_node.ts";

/** Each bill has failed, because the price was 0. That is mended, but not rerun yet. */
async function billing({ bills = ["bill"], padding = "" } = {}) {
  const terms = { price: 0, waits: false };
  const node = rerunNode({}, () => ({
    async price(ctx) {
      if (terms.waits) await ctx.waitFor("go");
      return terms.price + padding;
    },
    customer: () => "Ann",
    async bill(ctx) {
      await ctx.step("load", () => 1);
      const price = Number(ctx.parents.price!.result);
      if (price === 0) throw Object.assign(new Error("no price"), { retryable: false });
      return `${ctx.parents.customer!.result} pays ${price}`;
    },
  }));
  const { client, pass } = node;
  const retention = { completed: "30d", failed: "30d" };
  const jobs = [
    { job: { name: "price", retention } },
    { job: { name: "customer", retention: { completed: "3d" } } },
    ...bills.map((key) => ({
      key,
      job: { name: "bill", retention },
      dependsOn: ["price", "customer"],
    })),
  ];
  await client.flows.submit({ id: "f", jobs });
  await pass("1s");
  terms.price = 7;
  return {
    ...{ ...node, terms },
    async told(line: string) {
      const { code, out, err } = await node.orrery(line);
      assert.equal(code, 0, err);
      await pass("1s");
      return out + err;
    },
    outcome:
      async () => [(await client.flows.get("f")).state, (await client.job("f/bill").get()).result],
  };
}

for (const command of ["retry f/bill", "retry-all --name bill --yes"]) {
  for (const option of ["", " --from-start", " --from-step load"]) {
    Deno.test(`${command}${option} gives the parent's new result`, async () => {
      const { told, outcome } = await billing();
      await told("retry f/price --from-start");
      assert.doesNotMatch(await told(command + option), /old result/);
      assert.deepEqual(await outcome(), ["completed", "Ann pays 7"]);
    });
  }
}

Deno.test("a retry says that the parent's rerun hasn't completed", async () => {
  const { told, terms, outcome } = await billing();
  terms.waits = true;
  await told("retry f/price --from-start");
  assert.match(await told("retry f/bill"), /parent has not completed again/);
  assert.deepEqual(await outcome(), ["failed", null]);
});

Deno.test("a job keeps the result of a parent that is deleted, beside the new one of another", async () => {
  const { told, pass, outcome, world: { store, clock } } = await billing();
  await pass("4d");
  await store.sweep({ nowMs: clock.wallMs(), limit: 100 });
  assert.deepEqual(await store.load([actorId("f/customer")]), [undefined]);
  await told("retry f/price --from-start");
  assert.match(await told("retry f/bill"), /steps that the job keeps/);
  assert.deepEqual(await outcome(), ["completed", "Ann pays 7"]);
});

Deno.test("a large new result reaches all jobs that need it", async () => {
  const { told, outcome } = await billing({
    bills: ["bill", "b", "c"],
    padding: " ".repeat(400_000),
  });
  await told("retry f/price --from-start");
  assert.match(await told("retry-all --name bill --yes"), /3 done/);
  assert.deepEqual(await outcome(), ["completed", "Ann pays 7"]);
});
