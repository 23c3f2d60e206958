/** Jobs with signals for their keys go through `orrery copy-store`, from each kind of store to the next. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { copyStore } from "../../node/copy/copy_store.ts";
import { Fault } from "../../runtime/fault.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { STORES } from "../stored/stores.ts";
import { signalShop, takeAll } from "../support/signal_shop.ts";
import { Workspace } from "../support/workspace.ts";

const PROGRAM = fileURLToPath(new URL("../../node/copy/main.ts", import.meta.url));
const shards = 1;

type Shop = ReturnType<typeof signalShop>;

const send = ({ add }: Shop, key: string, body: number) =>
  add(body, { unique: { key } }, { "idempotency-key": `${body}` });

/** A node whose time stands still while one job is passing on its signals, one is delayed and one was cancelled. */
async function stoppedShop() {
  const shop = signalShop({ cart: takeAll });
  const { store } = shop.world;
  for (const key of ["delayed", "cancelled"]) await shop.delay("1h", { unique: { key } });
  const delayed = await send(shop, "delayed", 1);
  const cancelled = await send(shop, "cancelled", 1);
  await shop.ask(`DELETE /job/${cancelled.id}`);
  const ending = await send(shop, "ending", 1);
  await shop.pass("65s");
  for (const body of [2, 3]) await send(shop, "ending", body);
  const load = store.load.bind(store);
  // The hand-over begins by reading the key.
  store.load = (ids, options) =>
    ids.some((one) => one.endsWith("@unique"))
      ? Promise.reject(new Fault("store.load", "unavailable", { message: "it fails as planned" }))
      : load(ids, options);
  await shop.pass("10s");
  const { successor } = (await shop.job(ending.id)).signals;
  assert.equal((await shop.job(successor)).code, 404);
  store.load = load;
  return { store, startMs: shop.nowMs(), delayed, cancelled, ending, successor };
}

Deno.test(
  "unread signals, a successor that is due and receipts survive copies between all stores",
  {
    ignore: Object.values(STORES).some(({ isInstalled }) => !isInstalled),
  },
  async () => {
    const { store, startMs, delayed, cancelled, ending, successor } = await stoppedShop();
    await using workspace = await Workspace.create({ config: { shards } });
    await using stores = new AsyncDisposableStack();
    let { url } = stores.use(await STORES.sqlite.start());
    const target = await openStore(url, { shards }, { clock });
    await copyStore({ source: store, target, shards, clock }).finally(() => target.close());
    for (const kind of ["postgres", "mongodb", "redis"] as const) {
      const to = stores.use(await STORES[kind].start()).url;
      const args = ["run", "--quiet", "--allow-all", PROGRAM, "--store", url, "--to", to];
      const { code, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd: workspace.dir })
        .output();
      assert.equal(code, 0, new TextDecoder().decode(stderr));
      url = to;
    }
    const copy = new MemoryStore(clock, { shards });
    const source = await openStore(url, { shards }, { clock });
    await copyStore({ source, target: copy, shards, clock }).finally(() => source.close());

    const shop = signalShop({ cart: takeAll }, {}, { store: copy, startMs });
    await shop.pass("10m");
    assert.deepEqual((await shop.job(successor)).result, [2, 3]);
    const again = await send(shop, "ending", 2);
    assert.deepEqual([again.code, again.id], [200, ending.id]);
    assert.equal((await send(shop, "delayed", 2)).id, delayed.id);
    assert.equal((await shop.job(cancelled.id)).signals.unread, 1);
    await shop.ask(`POST /job/${cancelled.id}/retry`, {});
    await shop.pass("2h");
    const results = [(await shop.job(delayed.id)).result, (await shop.job(cancelled.id)).result];
    assert.deepEqual([results, await shop.count()], [[[1, 2], [1]], 4]);
  },
);
