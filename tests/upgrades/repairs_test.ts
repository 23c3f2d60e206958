/** Handled children, held jobs and follow-ups, between 0.10.0 and this version. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { checkRollback } from "../../node/doctor/rollback.ts";
import type { Store } from "../../runtime/store/port.ts";
import { hasRelease } from "../support/previous_release.ts";
import { twoVersions } from "../support/two_versions.ts";

const ignore = !await hasRelease("0.10.0");
const ONCE = { attempts: 1 };

/** An order whose card is declined while `provider.declines`. With the payload "invoice", it is paid in that way instead. */
function shop(options: object = {}) {
  const provider = { declines: true, charges: [] as string[] };
  const handlers = [
    {
      name: "order",
      retry: ONCE,
      run: (ctx: HandlerContext, fallback: string | null) =>
        ctx.call("card", ctx.jobId).catch((error) => fallback ?? Promise.reject(error)),
    },
    {
      name: "card",
      retry: ONCE,
      run(_: unknown, order: string) {
        if (provider.declines) throw new Error("declined");
        provider.charges.push(order);
        return "card";
      },
      ...options,
    },
  ];
  return { provider, handlers };
}

async function obstaclesIn(store: Store): Promise<string[]> {
  const findings = await Array.fromAsync(checkRollback(store));
  return findings.filter(({ level }) => level === "error").map(({ message }) => message);
}

for (const turns of [["old", "new"], ["new", "old", "new"]] as const) {
  Deno.test(`a bulk retry leaves out a handled child, after the versions ${turns.join(", ")}`, {
    ignore,
  }, async () => {
    const { client, get, pass, post, start } = await twoVersions();
    const { provider, handlers } = shop();
    const inbox = async () => {
      await get("/failures");
      await pass("1m");
      const { failures, unlisted } = await get("/failures");
      return (failures as { count: number }[]).reduce((sum, { count }) => sum + count, unlisted);
    };
    await start(turns[0], handlers);
    await client.submit("order", "invoice", { id: "paid" });
    await client.submit("order", null, { id: "unpaid" });
    for (const version of turns.slice(1)) {
      await pass("1m");
      await start(version, handlers);
      assert.equal(await inbox(), version === "old" ? 3 : 2, `the inbox of the ${version} version`);
    }
    provider.declines = false;
    const { handled } = await post("/jobs/retry", { state: "failed" });
    await pass("1m");
    assert.deepEqual([handled, provider.charges], [1, ["unpaid"]]);
    assert.equal((await client.job("unpaid").get()).result, "card");
  });
}

Deno.test("a held job waits through a rollback that the doctor has warned of", {
  ignore,
}, async () => {
  const { client, pass, post, start, store } = await twoVersions();
  const holding = shop({ retry: { ...ONCE, exhausted: "hold" } }).handlers;
  await start("new", holding);
  const order = await client.submit("order", null);
  const { id } = await client.submit("card", "alone");
  await pass("1m");
  assert.match(`${await obstaclesIn(store)}`, new RegExp(`held instead of failing.*${id}`));

  await start("old", shop().handlers);
  await pass("1d");
  assert.equal((await order.get()).state, "scheduled");
  await start("new", holding);
  await post(`/job/${id}/complete`, { result: "by hand" });
  await start("old", shop().handlers);
  assert.equal((await client.job(id).get()).result, "by hand");
});

Deno.test("the doctor finds the follow-up of a repair until that is over", { ignore }, async () => {
  const { client, get, pass, post, start, store } = await twoVersions();
  const { provider, handlers } = shop();
  await start("new", handlers);
  const order = await client.submit("order", null);
  await pass("1m");
  const { jobs: [{ id }] } = await get("/jobs?name=card");
  provider.declines = false;
  await post(`/job/${encodeURIComponent(id)}/retry`, { payload: "other card" });
  assert.match(`${await obstaclesIn(store)}`, /wait a minute/);
  await pass("1m");
  assert.deepEqual([await obstaclesIn(store), (await order.get()).result], [[], "card"]);
});
