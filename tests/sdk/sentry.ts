/**
 * Sentry: what the real package sends from an application with a worker.
 * @module
 */
import assert from "node:assert/strict";
import type { InstalledLibrary } from "../support/installed_library.ts";

export const SENTRY_PACKAGE = "@sentry/node@11.31.0";

/** Its transport sends nothing. Its arguments are a node's address, and `own` or `otel` for Sentry's kind of tracing. */
const APPLICATION = `import { get } from "node:http";
import * as Sentry from "@sentry/node";
import { createClient } from "orrery-sdk/client";
import { createWorker } from "orrery-sdk/worker";
const [url, tracing] = process.argv.slice(2);
const items = [];
let flushes = 0;
Sentry.init({
  dsn: "http://key@sentry.invalid/1",
  tracesSampleRate: 1,
  enableOpenTelemetrySetup: tracing === "otel",
  transport: () => ({
    send: async ([, sent]) => (items.push(...sent), {}),
    flush: async () => ++flushes > 0,
  }),
});
const broken = new Error("broken");
const fails = {
  name: "fails",
  retry: { attempts: 2, base: 1 },
  async run() {
    await new Promise((end) => get(url + "/queues", (answer) => answer.resume().on("close", end)));
    throw broken;
  },
};
const waits = {
  name: "waits",
  async run(ctx) {
    await ctx.step("load", () => Sentry.startSpan({ name: "query" }, () => {}));
    await ctx.waitFor("go");
  },
};
const worker = Sentry.startSpan({ name: "boot" }, () => {
  const worker = createWorker({ url, handlers: [fails, waits], lease: "5m" });
  worker.start();
  return worker;
});
await worker.start();
await Sentry.withIsolationScope(() => Sentry.suppressTracing(async () => {
  const client = createClient({ url });
  const job = await client.submit(waits);
  while ((await job.get()).state !== "scheduled") await new Promise((go) => setTimeout(go, 50));
  await job.cancel();
  for (const n of [1, 2]) await (await client.submit(fails, null, { id: tracing + n })).ended();
}));
const client = Sentry.getClient();
const flush = client.flush.bind(client);
let flushed;
client.flush = () => flushed = flush();
await worker.stop();
// The worker's own wait for this is too short for a busy machine, and Sentry's timers keep no process alive.
const alive = setInterval(() => {}, 1000);
await flushed;
clearInterval(alive);
const sent = (kind) => items.filter(([{ type }]) => type === kind).map(([, item]) => item);
const spans = sent("span").flatMap(({ items }) => items);
const nameOf = (id) => id ? spans.find((span) => span.span_id === id)?.name : "none";
console.log(JSON.stringify({
  flushes,
  spans: spans.map((span) => span.name.replace(/^GET.*/, "GET") + " < " + nameOf(span.parent_span_id) + ": " + span.status).sort(),
  events: sent("event").map(({ tags, exception, fingerprint, breadcrumbs }) => ({
    job: tags["orrery.job.id"] + " " + tags["orrery.job.name"] + " " + tags["orrery.job.attempt"],
    message: exception.values[0].value,
    fingerprint,
    requests: breadcrumbs.filter(({ type }) => type === "http").map(({ data }) => data.url),
  })).sort((a, b) => a.job.localeCompare(b.job)),
}));`;

/** The project has `orrery-sdk` and {@link SENTRY_PACKAGE}. */
export async function checkSentry({ dir, url, node }: InstalledLibrary): Promise<void> {
  await Deno.writeTextFile(`${dir}/sentry.mjs`, APPLICATION);
  for (const tracing of ["own", "otel"]) {
    assert.deepEqual(JSON.parse(await node("sentry.mjs", url, tracing)), {
      flushes: 1,
      spans: [
        ...Array(4).fill("GET < run fails: ok"),
        "boot < none: ok",
        "query < step load: ok",
        ...Array(4).fill("run fails < none: error"),
        "run waits < none: ok",
        "step load < run waits: ok",
      ],
      events: [1, 2].map((n) => ({
        job: `${tracing}${n} fails 2`,
        message: "broken",
        requests: [`${url}/queues`],
      })),
    });
  }
}
