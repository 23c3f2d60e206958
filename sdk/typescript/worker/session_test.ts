/** A busy worker against a stand-in for a node, on loopback. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { createWorker, defineJob } from "../worker.ts";
import type { BusyNodeData, FromBusyNode, Seen } from "./testing/busy_node.ts";

const CONCURRENCY = 64;
const JOBS = 1_500;
/** Ends the block if the poll is never given up. */
const BLOCK_MS_MAX = 120_000;

Deno.test("a busy worker stays within its slots, and starts nothing that it gave up (worker.S1, worker.H1)", async () => {
  const givenUp = new Int32Array(new SharedArrayBuffer(4));
  const workerData: BusyNodeData = { jobs: JOBS, givenUp };
  const node = new Worker(new URL("./testing/busy_node.ts", import.meta.url), { workerData });
  await using _ = { [Symbol.asyncDispose]: async () => void await node.terminate() };
  const port = Promise.withResolvers<number>();
  const done = Promise.withResolvers<void>();
  const seen = Promise.withResolvers<Seen>();
  let wasGivenUp = false;
  node.on("message", (message: FromBusyNode) => {
    if (message.kind === "listening") port.resolve(message.port);
    else if (message.kind === "stopped") seen.resolve(message.seen);
    else if (message.kind === "done") done.resolve();
    // Blocks the worker's thread, with its poll open, until its heartbeats have given that up.
    else wasGivenUp = Atomics.wait(givenUp, 0, 0, BLOCK_MS_MAX) !== "timed-out";
  });
  const started: string[] = [];
  let [running, runningMax] = [0, 0];
  const work = defineJob({
    name: "work",
    async run({ jobId }) {
      started.push(jobId);
      runningMax = Math.max(runningMax, ++running);
      await sleep(1);
      running--;
    },
  });
  const url = `http://127.0.0.1:${await port.promise}`;
  const options = { url, concurrency: CONCURRENCY, lease: "1s", onWarning() {} };
  const worker = createWorker({ ...options, handlers: [work] });
  await worker.start();
  await done.promise;
  await worker.stop();
  const { takenBack, open } = await seen.promise;
  assert.ok(runningMax <= CONCURRENCY, `${runningMax} ran at once`);
  assert.ok(wasGivenUp && takenBack.length > 0);
  assert.deepEqual(started.filter((token) => takenBack.includes(token)), []);
  assert.deepEqual(open, [], "every attempt has ended, or was given back");
});

Deno.test("a worker behind a redirect doesn't start, and names the new address", async () => {
  const headers = { location: "/moved?token=secret" };
  await using proxy = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: 301, headers }),
  );
  const handlers = [defineJob({ name: "work", run() {} })];
  const worker = createWorker({ url: `http://127.0.0.1:${proxy.addr.port}`, handlers });
  await assert.rejects(worker.start(), /redirects to \/moved: /);
});
