/** A job from `ctx.submit` that can't be created after its handler's job has completed. */
import assert from "node:assert/strict";
import { draftOfUniqueKey, uniqueKeyId } from "../../actors/unique/behaviour.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { defineJob } from "../../mod.ts";
import { virtualNode } from "../support/virtual_node.ts";

interface Incidents {
  readonly alerts: readonly unknown[];
}

Deno.test("a submission that can't be created raises the alert of a failed job in its queue", async () => {
  const options = { queue: "mail", unique: { key: "u" } };
  const main = defineJob({ name: "main", run: (ctx) => ctx.submit("work", null, options) });
  const silence = [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }];
  const { ask, pass, world, runs } = virtualNode("2027-01-10T12:00:00Z", {
    alerts: { channels: { ops: { type: "webhook", url: "https://ops.example/" } } },
  }, { handlers: [main], log: () => {} });
  const rule = { on: ["job.failed"], match: { queue: "mail" }, channels: ["ops"], silence };
  await ask("PUT /alerts/rules/r", rule);
  const id = uniqueKeyId(sharedKeyHash({ mode: "unique", key: "u" }));
  const key = draftOfUniqueKey(id, world.clock.wallMs() + 86_400_000);
  await Promise.all([world.system.create({ ...key, head: "{}" }), pass("1s")]);
  await ask("POST /job", { id: "main", name: "main" });
  await pass("10m");
  assert.deepEqual(runs, []);
  const { alerts: incidents } = await ask<Incidents>("GET /alerts");
  assert.equal(incidents.length, 1);
  assert.match(
    JSON.stringify(incidents),
    /the job \S+ of work was not created: orrery.submit failed/,
  );
});
