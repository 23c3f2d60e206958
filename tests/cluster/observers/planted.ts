/**
 * Planted: fills a cluster with jobs, flows, schedules and alerts that have a marked value in every place where a value
 * can be. A mark names its place, so whoever finds one knows where it came from.
 * @module
 */
import assert from "node:assert/strict";
import { defineJob } from "../../../handler/define.ts";
import { createWorker } from "../../../sdk/typescript/worker.ts";
import type { Client } from "../../support/client.ts";
import { eventually } from "../../support/eventually.ts";

export const PLACES = [
  ...["payload", "field", "result", "message", "stack", "frame", "code", "detail", "cause"],
  ...["gathered", "errorname", "log", "step", "steperror", "checkpoint", "status", "metadata"],
  ...["baggage", "signal", "unread", "chunk", "item", "collected", "collectkey"],
  ...[
    "uniquekey",
    "keysignal",
    "undo",
    "flowpayload",
    "schedulepayload",
    "scheduledflow",
    "declared",
    "note",
  ],
] as const;

/** Only letters, so that it is valid wherever a name is, and no normalization removes it. */
export function mark(place: typeof PLACES[number]): string {
  return `zq${place}qz`;
}

/** The places whose marks are in `text`. */
export function placesIn(text: string): string[] {
  return Array.from(text.matchAll(/zq([a-z]+?)qz/gi), ([, place]) => place!.toLowerCase());
}

export const QUEUE = "shop";
const ONCE = { queue: QUEUE, retry: { attempts: 1 } };
const SILENT = { warn() {}, error() {} };

function failure(): Error {
  const cause = new AggregateError([new RangeError(mark("gathered"))], mark("cause"));
  return Object.assign(new TypeError(`no card for ${mark("message")}`, { cause }), {
    stack: `TypeError: ${mark("stack")}\n    at pay (file:///app/${mark("frame")}.ts:1:2)`,
    code: mark("code"),
    detail: mark("detail"),
  });
}

const HANDLERS = [
  defineJob({
    name: "succeeds",
    ...ONCE,
    async run(ctx) {
      ctx.log(mark("log"));
      await ctx.status({ stage: mark("status") });
      await ctx.step("write", async () => {
        await ctx.emit(mark("chunk"));
        return mark("step");
      });
      return { text: mark("result") };
    },
  }),
  defineJob({
    name: "fails",
    ...ONCE,
    async run(ctx) {
      await ctx.checkpoint(mark("checkpoint"));
      throw failure();
    },
  }),
  defineJob({
    name: "misnames",
    ...ONCE,
    run() {
      throw Object.assign(new Error("refused"), { name: `No card for ${mark("errorname")}` });
    },
  }),
  defineJob({
    name: "undoes",
    ...ONCE,
    async run(ctx) {
      const undo = { name: "succeeds", payload: () => mark("undo") };
      await ctx.step("book", () => mark("step"), { undo });
      await ctx.step("pay", () => Promise.reject(new Error(mark("steperror"))));
    },
  }),
  defineJob({
    name: "waits",
    ...ONCE,
    async run(ctx) {
      await ctx.waitFor("first");
      await ctx.callEach("fails", [mark("item")]);
      await ctx.call("succeeds", mark("item"));
      await ctx.waitFor("never", { key: "order-1" });
    },
  }),
  defineJob({ name: "collects", ...ONCE, collect: { wait: "1h", size: 10 }, run() {} }),
  defineJob({
    name: "declares",
    ...ONCE,
    schedule: { every: "1d", payload: mark("declared") },
    run() {},
  }),
];

/** Plants the values as `root`, whose key is `key`. The worker that it starts ends with the result. */
export async function plant(
  root: Client,
  connection: { readonly url: string; readonly key: string },
): Promise<AsyncDisposable> {
  const worker = createWorker({ ...connection, handlers: HANDLERS, logger: SILENT });
  await worker.start();
  try {
    await submit(root);
    await settle(root);
  } catch (error) {
    await worker.stop();
    throw error;
  }
  return { [Symbol.asyncDispose]: () => worker.stop() };
}

async function send(root: Client, line: string, json?: unknown): Promise<void> {
  const [method = "", path = ""] = line.split(" ");
  const { status, body } = await root.send(path, { method, json });
  assert.ok(status < 300, `${line}: ${JSON.stringify(body)}`);
}

function job(name: string, payload: unknown = { secret: mark("payload"), [mark("field")]: 1 }) {
  const values = {
    metadata: { user: mark("metadata") },
    traceContext: { baggage: mark("baggage") },
  };
  return { name, payload, ...ONCE, ...values, tags: ["eu"], concurrencyKey: "acme" };
}

async function submit(root: Client): Promise<void> {
  for (const name of ["succeeds", "fails", "misnames", "undoes", "waits"]) {
    await send(root, "POST /job", { id: name, ...job(name) });
  }
  const more = [
    { id: "retries", ...job("fails"), retry: { attempts: 2, base: "1h", max: "1h" } },
    { id: "unserved", ...job("unknown") },
    { id: "paused", ...job("succeeds"), queue: `${QUEUE}.paused` },
    { id: "foreign", ...job("succeeds"), queue: "other" },
    { ...job("succeeds"), delay: "1h", unique: { key: mark("uniquekey") } },
    {
      ...job("unknown"),
      unique: { key: "cart" },
      signal: { name: "add", body: mark("keysignal") },
    },
    {
      name: "collects",
      queue: QUEUE,
      payload: mark("collected"),
      collect: { key: mark("collectkey") },
    },
  ];
  await send(root, `PUT /queue/${QUEUE}.paused`, { paused: true });
  for (const one of more) await send(root, "POST /job", one);
  await send(root, "POST /job/waits/signal/first", mark("signal"));
  await send(root, "POST /job/waits/signal/other?key=order-1", mark("unread"));

  const flow = (payload: string) => ({
    jobs: [
      { key: "a", job: job("succeeds", payload) },
      { key: "b", job: job("fails", payload), dependsOn: ["a"] },
    ],
    callback: job("succeeds", { payload }),
  });
  await send(root, "POST /flow", { id: "flow", ...flow(mark("flowpayload")) });
  await send(root, "POST /flow", {
    id: "upfront",
    upfront: true,
    jobs: flow(mark("flowpayload")).jobs.map((one) => ({ ...one, jobId: `upfront-${one.key}` })),
  });
  await send(root, "PUT /schedule/of-flow", { every: "1d", flow: flow(mark("scheduledflow")) });
  await send(root, "PUT /schedule/of-job", {
    every: "1s",
    pauseAfterFailures: 1,
    job: job("fails", mark("schedulepayload")),
  });
  await send(root, "PUT /calendar/holidays", { dates: ["2030-12-25"] });
  await send(root, "POST /tenants/pause", { name: "idle" });
}

async function settle(root: Client): Promise<void> {
  const until = (path: string, wanted: RegExp) =>
    eventually(async () => wanted.exec(JSON.stringify((await root.get(path)).body)) ?? undefined, {
      what: `${wanted} in ${path}`,
    });
  await root.reach("succeeds", "completed");
  for (const id of ["fails", "misnames", "undoes"]) await root.reach(id, "failed");
  await root.reach("retries", "retrying");
  await until("/job/undoes", /"undos":\[[^\]]*"completed"/);
  await until("/job/waits", /"signal":"never"/);
  for (const id of ["flow", "upfront"]) await until(`/flow/${id}`, /"endedAt":"/);
  await until("/schedule/of-job", /"state":"paused"/);
  await until("/schedules", /"declaredBy"/);
  await until("/alerts", /schedule\.paused/);
  const silence = { for: "1h", note: mark("note") };
  const [, alert = ""] = await until("/alerts", /"id":"([^"]+)"[^{]*"job\.failed"/);
  await send(root, `POST /alerts/${encodeURIComponent(alert)}/silence`, silence);
  const [, group] = await until("/job/fails", /"failure":"([^"]+)"/);
  await send(root, `POST /failures/${group}/silence`, silence);
}
