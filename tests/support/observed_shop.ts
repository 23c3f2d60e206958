/**
 * ObservedShop: a shop whose jobs, flows and schedules have one text in every kind of value, and keys that may not see it.
 * @module
 */
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { eventually } from "./eventually.ts";
import { twoWorkers } from "./sick_worker.ts";
import type { Run } from "./workflow_node.ts";
import { Workspace } from "./workspace.ts";

/** In every value, and nowhere else. */
export const PLANTED = "ann-4111-planted";

const keyOf = (name: string, scopes: string[]) => ({ name, scopes, sha256: hashOfKey(name) });

/** Each key is its own name. */
const SHOP_CONFIG = {
  security: {
    keys: [
      keyOf("boss", ["read", "write", "admin", "work"]),
      keyOf("support", ["observe"]),
      { ...keyOf("shop-support", ["observe"]), namespaces: ["shop"] },
    ],
  },
  alerts: {
    channels: { ops: { type: "webhook", urlEnv: "ORRERY_NO_HOOK" } },
    rules: [{ on: ["job.failed"], channels: ["ops"] }],
  },
};

/** They use nothing outside of themselves, so their source is a handler's file, too. */
const SHOP_HANDLERS: Record<string, Run> = {
  "invoice": async (ctx, payload) => {
    const { card, fails } = payload as { card: string; fails?: string };
    ctx.log(`charging ${card}`);
    await ctx.status({ card });
    await ctx.step("reserve", async () => (await ctx.emit(card), { card }));
    await ctx.step("charge", () => {
      const error = new Error(`${card} was declined`, { cause: new TypeError(card) });
      if (fails) throw Object.assign(error, { name: fails, code: card });
      return card;
    }, { retry: { attempts: 1 } });
    return { card };
  },
  "order": async (ctx, payload) => {
    const { card } = payload as { card: string };
    ctx.log(`ReplayWarning: the step of ${card} may have got another result`);
    await ctx.step("check", () => card, { undo: "digest" });
    await ctx.call("invoice", { card }, { name: "deposit" });
    const items = [{ card }, { card, fails: "CardError" }];
    await ctx.callEach("invoice", items, { name: "parcels", retry: { attempts: 1 } }).catch(
      () => {},
    );
    await ctx.waitFor("approval");
  },
  "digest": (_, payload) => payload,
};

/** Sends a request such as `"POST /job"` with the key `boss`, and returns the answer's body. */
export type Ask = (line: string, body?: unknown) => Promise<unknown>;

/** Starts a node, and waits until the shop's jobs have got as far as they can. */
export async function startShop() {
  await using owned = new AsyncDisposableStack();
  const workspace = owned.use(await Workspace.create({ config: SHOP_CONFIG }));
  for (const [name, run] of Object.entries(SHOP_HANDLERS)) {
    await workspace.writeHandler(
      name,
      `export default { name: "${name}", isolation: "inline", run: ${run} };`,
    );
  }
  await workspace.writeHandler("broken", `throw new Error("${PLANTED}");`);
  const { url } = await workspace.start();
  const ask: Ask = async (line, body) => {
    const [method = "", path] = line.split(" ");
    const headers = { "content-type": "application/json", authorization: "Bearer boss" };
    const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${line}: ${text}`);
    return JSON.parse(text);
  };
  /** Waits until the answer to `GET path` has this. */
  const until = (path: string, pattern: RegExp) =>
    eventually(async () => pattern.test(JSON.stringify(await ask(`GET ${path}`))) || undefined, {
      what: `${pattern} in ${path}`,
    });
  await fill(ask);
  await until("/job/order", /"signal":"approval"/);
  await until("/job/paid", /"state":"completed"/);
  await until("/failures?queue=shop", /"count":4/);
  await until("/failures?queue=other", /"count":1/);
  await until("/failures?queue=shop&retrying=true", /"count":1/);
  await until("/flow/checkout", /"endedAt":"/);
  await until("/alerts", /"firing"/);
  const kept = owned.move();
  return { url, ask, until, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

async function fill(ask: Ask): Promise<void> {
  const card = PLANTED;
  const good = { name: "invoice", queue: "shop", payload: { card }, metadata: { card } };
  const once = { retry: { attempts: 1 } };
  const bad = { ...good, ...once, payload: { card, fails: "CardError" }, concurrencyKey: "acme" };
  const jobs = [
    { ...good, id: "paid", concurrencyKey: "globex" },
    { ...bad, id: "declined", tags: ["order:4711"] },
    // Its error's name is a sentence, which is hidden too.
    { ...good, ...once, id: "nameless", queue: "other", payload: { card, fails: `no ${card}` } },
    { ...good, id: "retrying", name: "fail", retry: { attempts: 2, base: "1h", max: "1h" } },
    { ...good, id: "order", name: "order" },
    { ...good, id: "stuck", queue: "shop.mail", concurrencyKey: "acme" },
    { ...good, delay: "1h", unique: { key: card } },
    { ...good, name: "digest", collect: { key: card, wait: "1h" } },
  ];
  await ask("PUT /queue/shop.mail", { paused: true });
  for (const job of jobs) await ask("POST /job", job);
  await ask("POST /job/order/signal/note", { card });
  await ask("POST /flow", {
    id: "checkout",
    jobs: [{ key: "pay", job: bad }, {
      key: "ship",
      job: good,
      dependsOn: ["pay"],
    }],
  });
  await ask("PUT /calendar/holidays", { dates: ["2099-12-25"] });
  await ask("PUT /schedule/nightly", { cron: "0 2 * * *", job: bad });
  await ask("POST /schedule/nightly/trigger", {});
  await ask("PUT /schedule/weekly", {
    cron: "0 3 * * 1",
    flow: { jobs: [{ key: "pay", job: good }] },
  });
  await ask("POST /schedule/weekly/pause", { note: card });
  const { submit, run } = twoWorkers(ask);
  await submit(["thumbnail"], 1);
  await run("sick", 1);
}
