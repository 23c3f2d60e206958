/**
 * Observers: jobs whose end a webhook or a reader of events is told of.
 *
 * @module
 */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type App, newName, request, submitAll, untilCount, WORK } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

/** Reports the id of each job that completes. Resolves with the function that ends it. */
type Observer = (app: App, report: (id: string) => void) => Promise<() => unknown>;

const webhook = (batch: number): Observer => async (app, report) => {
  type Event = { readonly data: { readonly id: string } };
  const server = createServer(async (request, response) => {
    for (const { data } of [await json(request) as Event | Event[]].flat()) report(data.id);
    response.end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const [id, url] = [newName(), `http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  await request(app, "POST", "/webhook", { id, url, states: ["completed"], batch });
  return async () => {
    await request(app, "DELETE", `/webhook/${id}`);
    server.close();
  };
};

const reader: Observer = ({ client }, report) => {
  const stop = new AbortController();
  const read = async () => {
    for await (const event of client.events({ signal: stop.signal })) {
      if (event.kind === "job" && event.job.state === "completed") report(event.job.jobId);
    }
  };
  read().catch((error) => stop.signal.aborted || console.error(error));
  return Promise.resolve(() => stop.abort());
};

const observed = (name: string, usual: number, observe: Observer): Row => ({
  name,
  sizes: tenfold(usual),
  async orrery(app, n) {
    const [prefix, seen] = [`${newName()}-`, new Set<string>()];
    let isListening = false;
    const end = await observe(
      app,
      (id) => id.startsWith(prefix) ? seen.add(id) : isListening = true,
    );
    await untilCount(1, async () => {
      await app.client.submit(WORK.name, null);
      await sleep(20);
      return Number(isListening);
    });
    return async () => {
      await submitAll(app, n, (at) => ({ ...WORK, id: prefix + at }));
      await untilCount(n, () => seen.size);
      await end();
      return n;
    };
  },
});

export const observers: Group = {
  rows: [
    observed("job with a webhook, N in lists", 150, webhook(1)),
    observed("job with a webhook in batches of 100, N in lists", 300, webhook(100)),
    observed("job with a reader of events, N in lists", 300, reader),
  ],
};
