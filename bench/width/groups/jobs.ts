/**
 * Jobs: single jobs, and what their handlers report.
 *
 * @module
 */
import assert from "node:assert/strict";
import { IN_FLIGHT, PAYLOAD } from "../../application/program/cases.ts";
import { addAll, PEER_WORK } from "../program/peer.ts";
import { calls, completing, countOf, rising, runJob, submitAll, WORK } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

/** Every other row is compared with it. */
export const PLAIN: Row = {
  name: "plain job, N in lists",
  sizes: tenfold(1_000),
  orrery: (app, n) => completing(app, n, () => submitAll(app, n, () => WORK)),
  bullmq: (peer, n) => peer.jobs(n, PEER_WORK),
};

const LOG_LINES = 5_000;

const reports = (name: string, handler: string, usual: number): Row => ({
  name,
  sizes: tenfold(usual),
  orrery: (app, n) => async () =>
    n * await calls(50 * usual / n, 5, () => runJob(app, handler, n, n)),
});

export const jobs: Group = {
  rows: [
    PLAIN,
    {
      name: "plain job, N by 50 calls at once",
      sizes: tenfold(500),
      orrery: (app, n) =>
        completing(app, n, () => calls(n, IN_FLIGHT, () => app.client.submit("work", PAYLOAD))),
      bullmq: (peer, n) =>
        peer.completing(n, () => calls(n, IN_FLIGHT, () => peer.served.add("work", PAYLOAD))),
    },
    {
      name: "awaited job, N at once",
      sizes: tenfold(10),
      orrery: (app, n) => () => calls(300, n, () => runJob(app, "work", PAYLOAD, 1)),
    },
    {
      name: "failing job, N in lists",
      sizes: tenfold(300),
      orrery: (app, n) =>
        rising(
          () => countOf(app, "failed"),
          n,
          () => submitAll(app, n, () => ({ ...WORK, name: "throw", retry: { attempts: 1 } })),
        ),
      bullmq: ({ served }, n) =>
        rising(
          () => served.getJobCountByTypes("failed"),
          n,
          () => addAll(served, n, { ...PEER_WORK, name: "throw" }),
        ),
    },
    {
      name: "log line, N in a job",
      sizes: tenfold(10),
      async orrery(app, n) {
        const job = await app.client.submit("log", n);
        await job.result();
        assert.equal((await job.logs({ limit: n })).lines.length, n);
        const jobs = LOG_LINES / n;
        const run = await completing(
          app,
          jobs,
          () => submitAll(app, jobs, () => ({ name: "log", payload: n })),
        );
        return async () => n * await run();
      },
      async bullmq(peer, n) {
        const run = await peer.jobs(LOG_LINES / n, { name: "log", data: n });
        return async () => n * await run();
      },
    },
    reports("report of progress, N in a job", "progress", 10),
    reports("checkpoint, N in a job", "checkpoints", 10),
    {
      name: "chunk that is read, N in a stream",
      sizes: tenfold(2_000),
      orrery: ({ client }, n) => async () => {
        let chunks = 0;
        for await (const { type } of (await client.submit("chunks", n)).stream()) {
          if (type === "chunk") chunks++;
        }
        assert.equal(chunks, n);
        return n;
      },
    },
  ],
};
