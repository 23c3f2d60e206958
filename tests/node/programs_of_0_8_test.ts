/** Programs that were written for 0.8.0, and whose names or values later releases have given a meaning. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const INVOICE = { invoice: "i-7", cents: 4200 };

/** Its job waits for a signal, so that a trial replay can see it. */
class Dunning {
  async run(ctx: HandlerContext, payload: unknown): Promise<unknown> {
    for (const key of [1, 2]) await ctx.step("remind", () => null, { key });
    await ctx.waitFor("paid", { name: JSON.stringify(payload) });
    return payload;
  }
}

/** A handler of a class that has this member besides `run`. */
function handlerWith(name: string, member: string, descriptor: PropertyDescriptor) {
  const members = Object.create(Dunning.prototype, { [member]: descriptor });
  return Object.assign(Object.create(members) as Dunning, { name });
}

Deno.test("programs of 0.8.0", async (test) => {
  await using workspace = await Workspace.create();
  const { node, client: api } = await workspace.serve();
  const client = createClient({ url: node.url });

  /** Returns what the handler got as its payload, and the worker's warnings. */
  async function runOnWorker(handler: Dunning & { readonly name: string }) {
    const warnings: string[] = [];
    const onWarning = (text: string) => void warnings.push(text);
    const worker = createWorker({ url: node.url, handlers: [handler], onWarning });
    await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
    await worker.start();
    const job = await client.submit(handler, INVOICE);
    const error = await eventually(async () => {
      const { state, attempts, error } = await job.get();
      return state === "scheduled" && attempts?.length || error ? { error } : undefined;
    }, { what: "the job waits or fails" });
    assert.deepEqual(error, { error: null });
    const { replayed, strayed } = await worker.replay();
    assert.deepEqual([replayed, strayed], [1, []]);
    await client.job(job.id).signal("paid");
    return { got: (await api.finish(job.id)).result, warnings };
  }

  for (const member of ["collect", "strict", "unwind", "bigint", "schedule", "queue", "schema"]) {
    await test.step(`a handler's method ${member} is no option`, async () => {
      const handler = handlerWith(`method-${member}`, member, { value: () => assert.fail() });
      assert.deepEqual(await runOnWorker(handler), { got: INVOICE, warnings: [] });
    });
  }

  await test.step("a getter collect is no option, unless it returns a rule", async () => {
    const getters = [() => "cash", () => new Map(), () => assert.fail("not connected yet")];
    for (const [at, get] of getters.entries()) {
      const handler = handlerWith(`getter-${at}`, "collect", { get });
      assert.deepEqual(await runOnWorker(handler), { got: INVOICE, warnings: [] });
    }
    const { got, warnings } = await runOnWorker(
      handlerWith("getter", "collect", { get: () => ({ wait: "1m" }) }),
    );
    assert.deepEqual(got, [INVOICE]);
    assert.deepEqual(warnings, []);
  });
});
