import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { planCommand } from "../commands.ts";

const plan = (...words: string[]) => planCommand(words, "http://node", () => "1");

Deno.test("orrery get shows a job's successor, its unread signals, and the one that it was handling", async () => {
  const cart = defineJob({
    name: "cart",
    retry: { attempts: 1 },
    async run(ctx) {
      if (await ctx.waitFor("add", { timeout: "1s" }) === "bad") throw new Error("no such product");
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
  await send("bad");
  await node.client.submit(cart, null, { unique: { key: "k" }, signal: { name: "stray" } });
  await node.client.queues.put("default", { paused: false });
  await node.pass("1m");
  const card = async (id: string) => {
    const get = plan("get", id);
    assert.ok(get.kind === "plan");
    return get.show({ ...await node.client.job(id).get() });
  };
  const [, successor] = /^successor +(\S+)$/m.exec(await card(id))!;
  const last = await card(successor!);
  const [, keeper] = /^successor +(\S+)$/m.exec(last)!;
  assert.match(await card(keeper!), /^unreadSignals +1; orrery logs \S+ says who gets them/m);
  assert.match(last, /^interruptedSignal +add, /m);
  assert.equal(/^predecessor +(\S+)$/m.exec(last)?.[1], id);
});

Deno.test("orrery submit refuses a body without a signal, and reading stdin twice", () => {
  assert.match(JSON.stringify(plan("submit", "cart", "--body", "1")), /name it with --signal/);
  assert.match(JSON.stringify(plan("submit", "cart", "-", "--signal", "a", "--body", "-")), /both/);
});
