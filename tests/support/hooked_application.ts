/**
 * An application for Node.js with a worker and a stand-in for Sentry. It prints what its jobs saw, and then ends with an
 * unhandled rejection of its own. Its argument is a node's address.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";

const url = process.argv[2]!;

type SentryEvent = { fingerprint?: string[] };

const sentry: unknown[] = [];
const tags = new AsyncLocalStorage<Record<string, string>>();
const taken = new Set<Error>();
let previous = "";

/** The parts of Sentry that the worker uses. Like Sentry, it drops an error that it has seen, and a repeated event. */
class Scope {
  #fingerprint: string[] = [];
  #change = (event: SentryEvent) => event;
  clone = () => new Scope();
  setTags = (more: object) => Object.assign(tags.getStore()!, more);
  getClient = () => ({ flush: () => Promise.resolve(sentry.push("flushed")) });
  getScopeData = () => ({ fingerprint: this.#fingerprint });
  setFingerprint = (parts: string[]) => this.#fingerprint = parts;
  addEventProcessor = (change: (event: SentryEvent) => SentryEvent) => this.#change = change;

  captureException(error: Error): void {
    const look = `${error.message} ${this.#fingerprint}`;
    if (taken.has(error) || look === previous) return;
    taken.add(error);
    previous = look;
    const { "orrery.job.id": id, "orrery.job.name": name } = tags.getStore() ?? {};
    const { fingerprint = [] } = this.#change({ fingerprint: this.#fingerprint });
    sentry.push([id, name, error.message, ...fingerprint]);
  }
}
const scope = new Scope();
const acs = {
  withIsolationScope: (run: (given: object) => void) => tags.run({}, run, scope),
  getCurrentScope: () => scope,
};
Object.assign(globalThis, { __SENTRY__: { version: "11.0.0", "11.0.0": { acs } } });

const tenants = new AsyncLocalStorage<number>();
const broken = new Error("broken");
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
    run: () => Promise.reject(broken),
  }),
];
const client = createClient<typeof handlers>({ url });
const worker = createWorker({ url, handlers, concurrency: 3 });
await worker.start();
const jobs = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => client.submit("node-tenant", n)));
const found = await Promise.all(jobs.map((job) => job.result()));
const { state: stray } = await (await client.submit("stray", null)).ended();
for (const id of ["first", "second"]) {
  await (await client.submit("lost-cause", null, { id })).ended();
}
await worker.stop();
console.log(JSON.stringify({ found, stray, sentry }));

await worker.start();
void Promise.reject(new Error("the application's own"));
await setImmediate();
await worker.stop();
