import assert from "node:assert/strict";
import { textOfFailure } from "../verdict.ts";
import { runTenants } from "./run.ts";

Deno.test("tenants keep and reach their limits on one, two and three nodes", async () => {
  for (const seed of [3, 4, 5]) {
    const verdict = await runTenants(seed, 40);
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});

Deno.test("a seed repeats its run of tenants", async () => {
  assert.deepEqual(await runTenants(6, 40), await runTenants(6, 40));
});
