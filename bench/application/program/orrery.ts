/**
 * Orrery, through `orrery/client` and `orrery/worker`. With several nodes, calls go to each in turn.
 *
 * @module
 */
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import handler from "./handler.ts";
import { CONCURRENCY, installed, type Payload, type Side } from "./side.ts";

export const orrery: Side = {
  async connect(address) {
    const { createClient } = await installed<typeof Client>("orrery/client");
    const clients = address.split(",").map((url) => createClient({ url }));
    let calls = 0;
    const client = () => clients[calls++ % clients.length]!;
    return {
      add: (payload, delay) => client().submit("work", payload, delay ? { delay } : {}),
      addMany: (jobs) =>
        client().submitMany(jobs.map(({ name = "work", payload, atMs, queue, concurrencyKey }) => ({
          name,
          payload,
          ...atMs !== undefined && { runAt: new Date(atMs).toISOString() },
          ...queue !== undefined && { queue },
          ...concurrencyKey !== undefined && { concurrencyKey },
        }))),
      addRouted: ({ name, payload, ...options }) => client().submit(name, payload, options),
      completed: async () => (await client().counts()).states.completed ?? 0,
      call: async (payload) => (await client().submit("work", payload)).result(),
      limit: (concurrency) => client().queues.put("default", { concurrency }),
      setPaused: (paused) => client().queues.put("default", { paused }),
      async results() {
        const results: unknown[] = [];
        let cursor: string | undefined;
        do {
          const page = await client().jobs({ state: "completed", limit: 100, cursor });
          const jobs = await Promise.all(page.jobs.map(({ id }) => client().job(id).get()));
          results.push(...jobs.map(({ result }) => result));
          cursor = page.cursor ?? undefined;
        } while (cursor);
        return results;
      },
    };
  },

  async work(address) {
    const { createWorker } = await installed<typeof Worker>("orrery/worker");
    const url = address.split(",")[0]!;
    const worker = createWorker({ url, concurrency: CONCURRENCY, handlers: [handler] });
    await worker.start();
    return () => worker.stop();
  },

  async join(url, { names, slots, run }) {
    const { createWorker } = await installed<typeof Worker>("orrery/worker");
    const handlers = names.map((name) => ({
      name,
      retry: { attempts: 5, base: "10s" },
      timeout: "5m",
      run: (_ctx: unknown, payload: Payload) => run(payload),
    } as const));
    await createWorker({ url, concurrency: slots, handlers }).start();
  },
};
