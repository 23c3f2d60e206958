/** A step postpones its job while others are running, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import type { Pauses } from "../../sdk/typescript/client/api_types.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

Deno.test("the cooldown begins while a neighbour runs, and the latest end wins (dispatch.X9)", async () => {
  const { ask, pass, submit, job } = await protocolNode({}, [defineJob({
    name: "mail",
    run: (ctx) =>
      Promise.all([
        ctx.step("slow", () => new Promise<void>(() => {})),
        ...["5", "20.5", "10"].map((header) =>
          ctx.step(header, () => ctx.postpone(header, { pause: "queue" }))
        ),
      ]),
  })]);
  const mail = await submit({ name: "mail" });
  await pass(100);
  const next = await submit({ name: "noop" });
  await pass(20_000);
  assert.equal((await job(next.id)).waiting?.reason, "queue-paused");
  await pass(2_000);
  assert.deepEqual([(await job(next.id)).state, (await job(mail.id)).state], [
    "completed",
    "running",
  ]);
  assert.deepEqual((await ask<Pauses>("GET /pauses")).pauses, []);
});

Deno.test("neither a repeated report nor the attempt's end begins a cooldown anew", async () => {
  const { ask, submit, workerOf } = await protocolNode();
  const pauses = async () => (await ask<Pauses>("GET /pauses")).pauses;
  const worker = workerOf("w");
  await submit();
  const held = only(await worker.poll());
  const terms = { pause: "queue", delayMs: 60_000 };
  assert.equal(
    only(await worker.report(held, { kind: "cooldown", pause: "queue" })).verdict,
    "refused",
  );
  await worker.report(held, { kind: "cooldown", seq: 1, ...terms });
  only(await pauses());
  await ask("PUT /queue/default/cooldown", { for: 0 });
  await worker.report(held, { kind: "cooldown", seq: 1, ...terms }, {
    kind: "postponed",
    ...terms,
  });
  assert.deepEqual(await pauses(), []);
});

Deno.test("a cooldown that comes only with the end begins then", async () => {
  const { ask, submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  await submit();
  await worker.report(only(await worker.poll()), {
    kind: "postponed",
    pause: "queue",
    delayMs: 60_000,
  });
  assert.equal(only((await ask<Pauses>("GET /pauses")).pauses).cooldown?.count, 1);
});

Deno.test("an inner step that a postponement cuts off is logged", async () => {
  const { ask, pass, submit } = await protocolNode({}, [defineJob({
    name: "mail",
    run: (ctx) =>
      ctx.step("all", () =>
        Promise.all([
          ctx.step("ann", () => new Promise<void>(() => {})),
          ctx.step("bob", () => ctx.postpone("1h")),
        ])),
  })]);
  const { id } = await submit({ name: "mail" });
  await pass(1_000);
  const { lines } = await ask<{ lines: { text: string }[] }>(`GET /job/${id}/logs`);
  assert.match(only(lines).text, /the step "ann" was still running when the attempt ended/);
});
