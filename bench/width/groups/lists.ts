/**
 * Lists: pages, counts and searches among N jobs, and overviews of N queues.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { JobFilter } from "../../../gateway/client.ts";
import { PAYLOAD } from "../../application/program/cases.ts";
import { addAll, PEER_LATER, type PeerQueue } from "../program/peer.ts";
import { type App, calls, LATER, request, submitAll } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const SIZES = tenfold(3_000);
const TAGS = 20;
const PAGE = 500;
const queue = "lists";

let stored = 0;

/** `read` and `readPeer` resolve with their units. */
function row(
  name: string,
  read: (app: App, n: number) => Promise<number>,
  readPeer?: (queue: PeerQueue, n: number) => Promise<number>,
): Row {
  const bullmq: Row["bullmq"] = readPeer && (async ({ unserved }, n) => {
    await addAll(unserved, n - stored, PEER_LATER);
    stored = n;
    return () => readPeer(unserved, n);
  });
  const orrery: Row["orrery"] = async (app, n) => {
    const jobAt = (id: number) => ({
      ...LATER,
      queue,
      tags: [`t${id % TAGS}`],
      payload: { ...PAYLOAD, customer: { id } },
    });
    await submitAll(app, n - stored, (at) => jobAt(stored + at));
    stored = n;
    return () => read(app, n);
  };
  return { name, sizes: SIZES, orrery, ...bullmq && { bullmq } };
}

const pages = (filter: { readonly tag?: string }) => ({ client }: App) =>
  calls(
    20,
    1,
    async () => assert.equal((await client.jobs({ queue, ...filter, limit: 50 })).jobs.length, 50),
  );

const search = (filter: JobFilter, found: number) => async ({ client }: App, n: number) => {
  assert.equal(await client.matching({ queue, ...filter }).count(), found);
  return n;
};

let queues = 0;

const overview = (path: string): Row => ({
  name: `queue, N in GET ${path}`,
  sizes: tenfold(100),
  async orrery(app, n) {
    await submitAll(app, n - queues, (at) => ({ ...LATER, queue: `queue-${queues + at}` }));
    queues = n;
    return async () =>
      n * await calls(20, 1, async () => assert.match(await request(app, "GET", path), /queue-\d/));
  },
});

export const lists: Group = {
  accumulates: true,
  rows: [
    row(
      "counts of N jobs",
      ({ client }, n) =>
        calls(
          100,
          1,
          async () => assert.equal((await client.counts({ queue })).states.scheduled, n),
        ),
      (queue, n) =>
        calls(100, 1, async () => assert.equal((await queue.getJobCounts())["delayed"], n)),
    ),
    row(
      "page of 50 among N jobs",
      pages({}),
      (queue) =>
        calls(20, 1, async () => assert.equal((await queue.getJobs("delayed", 0, 49)).length, 50)),
    ),
    row("page of 50 by tag among N jobs", pages({ tag: "t7" })),
    row("job, N read in pages", async ({ client }, n) => {
      let [read, cursor] = [0, undefined as string | undefined];
      do {
        const page = await client.jobs({ queue, limit: PAGE, cursor });
        read += page.jobs.length;
        cursor = page.cursor ?? undefined;
      } while (cursor);
      assert.equal(read, n);
      return n;
    }, async (queue, n) => {
      const read = async (at: number) =>
        assert.equal((await queue.getJobs("delayed", at * PAGE, (at + 1) * PAGE - 1)).length, PAGE);
      return PAGE * await calls(n / PAGE, 1, read);
    }),
    row("job, N searched for a text", search({ search: "no such text" }, 0)),
    row("job, N searched for a payload's field", search({ where: ["customer.id=17"] }, 1)),
    ...["/metrics", "/queues", "/jobs/counts"].map(overview),
  ],
};
