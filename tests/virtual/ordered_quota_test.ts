import assert from "node:assert/strict";
import { virtualNode } from "../support/virtual_node.ts";

Deno.test("no job of an ordered key is stored behind one that a quota has refused (submit.OS2)", async () => {
  const { ask, pass, runs } = virtualNode("2027-01-10T12:00:00Z", {
    namespaces: { shop: { storageMiB: 1 } },
    queues: { shop: { perKey: { ordered: true } } },
  });
  const large = "x".repeat(200_000);
  const submit = async (secondPayload: string) => {
    const submissions = ["first", "second", "third", "fourth"].map((id) => ({
      job: {
        id,
        name: "work",
        queue: "shop",
        concurrencyKey: "a",
        payload: id === "second" && secondPayload,
      },
    }));
    const { outcomes } = await ask<{ outcomes: { status: number }[] }>("POST /jobs/batch", {
      submissions,
    });
    await pass("2m");
    return outcomes.map(({ status }) => status);
  };
  for (let n = 0; n < 5; n++) {
    await ask("POST /job", { name: "work", queue: "shop.full", payload: large, delay: "1d" });
  }
  assert.deepEqual(await submit(large), [202, 429, 429, 429]);
  assert.deepEqual(runs.map(({ id }) => id), ["first"]);
  assert.deepEqual(await submit("small"), [409, 202, 202, 202]);
  assert.deepEqual(runs.map(({ id }) => id), ["first", "second", "third", "fourth"]);
});
