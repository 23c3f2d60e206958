/** Runs docs/recipes.md. Its transaction needs PostgreSQL: see tests/databases/transaction_recipe_test.ts. */
import assert from "node:assert/strict";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { type Client, createClient } from "../../sdk/typescript/client.ts";
import { createWorker, type Worker } from "../../sdk/typescript/worker.ts";
import type { Client as Api } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { warningsOn } from "../support/warnings.ts";
import { Workspace } from "../support/workspace.ts";

type Handler = JobDefinition<never>;

interface Scene {
  readonly page: ManualExamples;
  readonly url: string;
  readonly client: Client<Record<string, JobDefinition>>;
  readonly api: Api;
}

const ONCE = { retry: { attempts: 1 } };
const logger = { warn() {}, error() {} };

async function started(worker: Worker): Promise<AsyncDisposable> {
  await worker.start();
  return { [Symbol.asyncDispose]: () => worker.stop() };
}

function serve({ url }: Scene, ...handlers: Handler[]): Promise<AsyncDisposable> {
  return started(createWorker({ url, handlers, logger }));
}

async function handlerOf({ page }: Scene, name: string, scope = {}): Promise<Handler> {
  return (await page.import<{ default: Handler }>(`name: "${name}"`, { scope })).default;
}

/** Calls the serverless function. It takes jobs until `enough` resolves, whatever `ms` is. */
async function invoke(
  scene: Scene,
  { handler, ms, enough }: { handler: Handler; ms: number; enough: Promise<unknown> },
): Promise<void> {
  const { page, url } = scene;
  const setTimeout = (resume: () => void) => enough.then(resume, resume);
  const scope = {
    createWorker,
    url,
    key: undefined,
    handlers: [handler],
    setTimeout,
  };
  await (await page.import<{ work(ms: number): Promise<void> }>("work(ms)", { scope })).work(ms);
}

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "a repeated event reaches each job once, on all pages, while others end"(scene) {
    const { client, api, url } = scene;
    const tag = "restocked";
    const receiver = (options = {}) => client.submit("receive", null, { tags: [tag], ...options });
    const waiting = await Promise.all(Array.from({ length: 12 }, () => receiver()));
    const late = await receiver({ delay: "1d" });
    const ending = [await receiver({ id: "cancelled" }), await receiver({ id: "purged" })];
    const other = await receiver({ tags: [], delay: "1d" });
    let laterPages = 0;
    /** Makes pages short, and ends two jobs between their page and their signal. */
    const interfere: typeof fetch = async (input, init) => {
      if (String(input).includes("cursor=")) laterPages++;
      const job = ending.find(({ id }) => String(input).includes(`/${id}/signal/`));
      await job?.cancel();
      await job?.ended();
      if (job?.id === "purged") await job.purge();
      return fetch(String(input).replace("/jobs?", "$&limit=5&"), init);
    };
    await using _worker = await serve(
      scene,
      await handlerOf(scene, "broadcast", { client: createClient({ url, fetch: interfere }) }),
      { name: "receive", run: async (ctx) => [await ctx.waitFor(tag), await ctx.waitFor(tag)] },
    );
    for (const eventId of ["a", "a", "b"]) {
      await (await client.submit("broadcast", { tag, eventId, body: eventId }, ONCE)).result();
    }
    assert.ok(laterPages > 0, "it read several pages");
    await late.runNow();
    for (const result of await Promise.all([...waiting, late].map((job) => job.result()))) {
      assert.deepEqual(result, ["a", "b"]);
    }
    assert.equal((await api.job("cancelled")).state, "cancelled");
    assert.equal((await api.request("/job/purged")).status, 404);
    assert.deepEqual((await other.timeline()).signals, []);
  },

  async "a full mailbox fails the broadcast, but the other jobs get the event"(scene) {
    const { client } = scene;
    const [tag, body] = ["large", "x".repeat(60_000)];
    const receiver = (id: string) => client.submit("noop", null, { id, tags: [tag], delay: "1d" });
    const [first, full, last] = [await receiver("a"), await receiver("b"), await receiver("c")];
    for (let count = 0; count < 4; count++) await full.signal(tag, body);
    await using _worker = await serve(scene, await handlerOf(scene, "broadcast", { client }));
    const job = await client.submit("broadcast", { tag, eventId: "1", body }, ONCE);
    assert.match(JSON.stringify((await job.ended()).error), /"b: .*mailbox is full/);
    for (const one of [first, last]) assert.equal((await one.timeline()).signals.length, 1);
  },

  async "a crawl visits each page once despite cycles, and fails if one is missing"(scene) {
    const { client } = scene;
    const wide = Array.from({ length: 110 }, (_, index) => `/${index}`);
    const site: Record<string, string[]> = {
      "/": ["/", ...wide],
      ...Object.fromEntries(wide.map((url) => [url, ["/", "/0", "/shared"]])),
      "/109": ["/deep"],
      "/shared": ["/deep"],
      "/deep": ["/shared", "/end"],
      "/end": [],
    };
    const visits: string[] = [];
    await using _worker = await serve(scene, await handlerOf(scene, "crawl"), {
      name: "visit",
      ...ONCE,
      async run(ctx, url: string) {
        visits.push(url);
        if (url === "/cancelled") {
          await client.job(ctx.jobId).cancel();
          await ctx.waitFor("never");
        }
        return site[url] ?? assert.fail("no such page");
      },
    });
    const urls = Object.keys(site).sort();
    assert.equal(await (await client.submit("crawl", ["/", "/"])).result(), urls.length);
    assert.deepEqual(visits.splice(0).sort(), urls);

    const retry = { base: "1ms" };
    const broken = await client.submit("crawl", ["/gone", "/cancelled", "/deep"], { retry });
    assert.equal((await broken.ended()).error?.message, "2 of 5 pages failed");
    assert.deepEqual(visits.sort(), ["/cancelled", "/deep", "/end", "/gone", "/shared"]);
  },

  async "both rates hold"(scene) {
    const { page, client, api } = scene;
    const starts: number[] = [];
    await using _worker = await serve(scene, { name: "sms", run: () => starts.push(Date.now()) });
    const { sendSms } = await page.import<{ sendSms(): unknown }>("sendSms", { scope: { client } });
    const beganMs = Date.now();
    await Promise.all(Array.from({ length: 13 }, () => sendSms()));
    await eventually(() => starts[11], { what: "twelve starts" });
    assert.ok(starts[5]! >= beganMs + 1_000 && starts[10]! >= beganMs + 2_000, String(starts));
    // The queue's rate has room for this job only after it has had room for the thirteenth.
    await (await client.submit("noop", null, { queue: "sms", delay: "1s" })).result();
    assert.equal((await api.list("queue=sms&state=pending")).length, 1);
    assert.equal(starts.length, 12);
  },

  async "an old workflow's children, follow-ups and undos run in its release"(scene) {
    const { page, client, api, url } = scene;
    const ran: string[] = [];
    function deploy(RELEASE: string) {
      const order = async (ctx: HandlerContext, born: string) => {
        await ctx.step("book", () => born, { undo: "part" });
        await ctx.waitFor("go");
        await ctx.call("part", born);
        await ctx.callEach("part", [born]);
        await ctx.submit("part", born);
        return RELEASE;
      };
      const handlers: Handler[] = [
        { name: "order", run: order },
        { name: "part", run: (_ctx, born) => ran.push(`${born} in ${RELEASE}`) },
      ];
      const process = { env: { RELEASE } };
      const scope = {
        createWorker,
        client,
        url,
        key: undefined,
        handlers,
        process,
      };
      return page.import<{ worker: Worker; submit: typeof client.submit }>("RELEASE", { scope });
    }
    const [v1, v2] = [await deploy("v1"), await deploy("v2")];
    await using _v1 = await started(v1.worker);
    const [old, undone] = [await v1.submit("order", "v1"), await v1.submit("order", "v1")];
    const more = await Promise.all(Array.from({ length: 10 }, () => v1.submit("order", "v1")));
    for (const { id } of [old, undone, ...more]) await api.reach(id, "scheduled");
    await v1.worker.stop();
    await using _v2 = await started(v2.worker);
    for (const job of [old, ...more]) await job.signal("go");
    await undone.cancel();
    const fresh = await v2.submit("order", "v2");
    await fresh.signal("go");
    assert.equal(await fresh.result(), "v2");
    await v1.worker.start();
    for (const job of [old, ...more]) assert.equal(await job.result(), "v1");
    await eventually(() => ran[36], { what: "all parts" });
    assert.deepEqual(ran.sort(), [...Array(34).fill("v1 in v1"), ...Array(3).fill("v2 in v2")]);
  },

  async "a function whose time is up finishes its step, and the next call goes on"(scene) {
    const { client } = scene;
    const done: string[] = [];
    const begun = Promise.withResolvers<void>();
    const handler: Handler = {
      name: "trial",
      async run(ctx) {
        await ctx.step("welcome", async () => {
          begun.resolve();
          await (await client.submit("noop", null)).result();
          ctx.signal.throwIfAborted();
          done.push("welcome");
        });
        await ctx.sleep("1d");
        await ctx.step("remind", () => done.push("remind"));
      },
    };
    const job = await client.submit("trial", null, ONCE);
    await invoke(scene, { handler, ms: 600_000, enough: begun.promise });
    assert.deepEqual(done, ["welcome"]);
    await job.runNow();
    await invoke(scene, { handler, ms: 600_000, enough: job.ended() });
    assert.deepEqual([done, (await job.get()).state], [["welcome", "remind"], "completed"]);
  },

  async "a backlog of healthy jobs runs each step once, over several calls of the function"(scene) {
    const jobs = await Promise.all(
      Array.from({ length: 60 }, () => scene.client.submit("backlog", null, ONCE)),
    );
    const done: string[] = [];
    for (const steps of [30, 70, 120]) {
      const { promise: enough, resolve } = Promise.withResolvers<void>();
      const run = async (ctx: HandlerContext) => {
        for (const name of ["a", "b"]) {
          await ctx.step(
            name,
            () => void (done.push(`${ctx.jobId} ${name}`) >= steps && resolve()),
          );
        }
      };
      if (done.length < steps) {
        await invoke(scene, { handler: { name: "backlog", run }, ms: 600_000, enough });
      }
    }
    for (const job of jobs) assert.equal((await job.get()).state, "completed");
    assert.deepEqual([done.length, new Set(done).size], [120, 120]);
  },

  async "a job that fits into no call of the function fails"(scene) {
    const begun = Promise.withResolvers<void>();
    const run = ({ signal }: HandlerContext) => {
      begun.resolve();
      return new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    };
    const job = await scene.client.submit("endless", null, ONCE);
    const enough = Promise.race([begun.promise, job.ended()]);
    await invoke(scene, { handler: { name: "endless", run }, ms: 100, enough });
    const { state, error } = await job.get();
    assert.deepEqual([state, error?.name], ["failed", "TimeoutError"]);
  },

  async "after a function is killed, the next call repeats only the unfinished step"(scene) {
    const job = await scene.client.submit("killed", null, ONCE);
    const code = `
      import * as library from "${import.meta.resolve("../../sdk/typescript/worker.ts")}";
      const createWorker = (options) =>
        library.createWorker({ ...options, lease: "2s" });
      const url = "${scene.url}", key = undefined;
      const handlers = [{ name: "killed", async run(ctx) {
        await ctx.step("a", () => "first call");
        await ctx.step("b", () => Deno.kill(Deno.pid, "SIGKILL"));
      } }];
      ${scene.page.block("work(ms)")}
      await work(300_000);`;
    const end = await new Deno.Command(Deno.execPath(), { args: ["eval", code] }).output();
    assert.equal(end.signal, "SIGKILL", new TextDecoder().decode(end.stderr));
    const step = () => "second call";
    const handler: Handler = {
      name: "killed",
      run: async (ctx) => [await ctx.step("a", step), await ctx.step("b", step)],
    };
    await invoke(scene, { handler, ms: 600_000, enough: job.ended() });
    assert.deepEqual(await job.result(), ["first call", "second call"]);
  },
};

Deno.test("the manual's recipes work on a real node", async (test) => {
  await using workspace = await Workspace.create();
  const { node, client: api } = await workspace.serve();
  const { url } = node;
  const page = new ManualExamples("recipes.md");
  const scene: Scene = { page, url, api, client: createClient({ url }) };
  for (const [title, step] of Object.entries(STEPS)) await test.step(title, () => step(scene));
  for (const ofPostgres of ["create table", 'name: "credit"']) page.block(ofPostgres);
  page.assertAllUsed();
  // One step fills a mailbox, and one cancels a job with an undo.
  const expected = /more than half full|the step "book" (is being|was) undone/;
  assert.deepEqual(await warningsOn(node, expected), []);
});
