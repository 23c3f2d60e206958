/**
 * An application for Node.js with a worker. It prints what its jobs saw, and then ends with an
 * unhandled rejection of its own. Its argument is a node's address.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";

const url = process.argv[2]!;

const tenants = new AsyncLocalStorage<number>();
const handlers = [
  defineJob({
    name: "node-tenant",
    async run(ctx, tenant: number) {
      const found = tenants.getStore();
      tenants.enterWith(tenant);
      await ctx.progress(50);
      return found;
    },
  }),
  defineJob({
    name: "stray",
    async run() {
      void Promise.reject(new Error("forgotten"));
      await setImmediate();
    },
  }),
  defineJob({
    name: "lost-cause",
    retry: { attempts: 2, base: 1 },
    run: () => Promise.reject(new Error("broken")),
  }),
];
const client = createClient<typeof handlers>({ url });
const worker = createWorker({ url, handlers, concurrency: 3 });
await worker.start();
const jobs = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => client.submit("node-tenant", n)));
const found = await Promise.all(jobs.map((job) => job.result()));
const { state: stray } = await (await client.submit("stray", null)).ended();
await (await client.submit("lost-cause", null, { id: "first" })).ended();
await worker.stop();
console.log(JSON.stringify({ found, stray }));

await worker.start();
void Promise.reject(new Error("the application's own"));
await setImmediate();
await worker.stop();
