import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { planCommand } from "../commands.ts";

const plan = (...words: string[]) => planCommand(words, "http://node", () => "1");

Deno.test("orrery get shows a job's successor, and what one without a successor has left unread", async () => {
  const cart = defineJob({
    name: "cart",
    retry: { attempts: 1 },
    async run(ctx) {
      if (await ctx.waitFor("add") === "bad") throw new Error("no such product");
    },
  });
  const node = createTestNode({ handlers: [cart] });
  const send = (body: string) =>
    node.client.submit(cart, null, {
      unique: { key: "k" },
      signal: { name: "add", body },
    });
  await node.client.queues.put("default", { paused: true });
  const { id } = await send("good");
  for (const body of ["bad", "later"]) await send(body);
  await node.client.queues.put("default", { paused: false });
  await node.pass("1m");
  const card = async (id: string) => {
    const get = plan("get", id);
    assert.ok(get.kind === "plan");
    return get.show({ ...await node.client.job(id).get() });
  };
  const [, successor] = /^successor +(\S+)$/m.exec(await card(id))!;
  const last = await card(successor!);
  assert.match(last, /^unreadSignals +1, which no other job gets, because it didn't complete/m);
  assert.match(last, /^interruptedSignal +add, /m);
  assert.equal(/^predecessor +(\S+)$/m.exec(last)?.[1], id);
});

Deno.test("orrery submit refuses a body without a signal, and reading stdin twice", () => {
  assert.match(JSON.stringify(plan("submit", "cart", "--body", "1")), /name it with --signal/);
  assert.match(JSON.stringify(plan("submit", "cart", "-", "--signal", "a", "--body", "-")), /both/);
});
