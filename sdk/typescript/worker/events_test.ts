/** What a worker logs, against a stand-in for a node, on loopback. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { createWorker, defineJob } from "../worker.ts";

Deno.test("a worker logs a job that its deadline has cancelled, and a handler that works on", () =>
  stopsAtDeadline({ byOrder: true }));

Deno.test("a worker stops an attempt at its job's deadline without an order", () =>
  stopsAtDeadline({ byOrder: false }));

async function stopsAtDeadline({ byOrder }: { byOrder: boolean }): Promise<void> {
  const cancelInMs = byOrder ? 2 ** 32 : 20;
  const job = { token: "t", jobId: "a", name: "work", queue: "default", payload: "null" };
  const due = [{ ...job, attempt: 1, fence: 1, scheduledForMs: 0, revision: 7, cancelInMs }];
  let signal: AbortSignal | undefined;
  await using node = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { poll, heartbeat, reports = [] } = await request.json();
      if (poll && due.length === 0) await sleep(50);
      return Response.json({
        attempts: poll?.free ? due.splice(0) : [],
        verdicts: reports.map(() => ({ verdict: "ok" })),
        stop: heartbeat && signal && byOrder
          ? [{ token: "t", reason: "cancelled", deadline: true }]
          : [],
        heartbeatMs: 100,
        waitedMs: 0,
      });
    },
  );
  const work = defineJob({
    name: "work",
    grace: "10ms",
    run: (ctx) => (signal = ctx.signal, new Promise<void>(() => {})),
  });
  const lines: string[] = [];
  const logged = Promise.withResolvers<void>();
  const worker = createWorker({
    url: `http://127.0.0.1:${node.addr.port}`,
    handlers: [work],
    lease: "1h",
    logger: {
      error: (line) => void lines.push(line),
      warn(line) {
        lines.push(line);
        if (line.includes("still runs after its grace period")) logged.resolve();
      },
    },
  });
  worker.on("failed", () => void lines.push("called"));
  await worker.start();
  await logged.promise;
  await worker.stop();
  assert.match(signal!.reason.message, /sla.cancelAfter has run out/);
  assert.match(
    lines.join("\n"),
    /No listener of "failed" is called[^]*because its sla.cancelAfter/,
  );
  assert.ok(!lines.includes("called"));
}

Deno.test("a worker gives back the jobs of a node that is too old, and says what to do", async () => {
  const job = { name: "work", queue: "default", payload: "null", attempt: 1, fence: 1 };
  const due = [{ token: "a" }, { token: "b", revision: 6 }]
    .map((own) => ({ ...job, ...own, jobId: own.token, scheduledForMs: 0 }));
  const ends: unknown[] = [];
  const reported = Promise.withResolvers<void>();
  await using node = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { poll, reports = [] } = await request.json();
      for (const { token, kind, begun } of reports) ends.push([token, kind, begun]);
      if (ends.length === 2) reported.resolve();
      return Response.json({
        attempts: poll?.free ? due.splice(0) : [],
        verdicts: reports.map(() => ({ verdict: "ok" })),
        stop: [],
        heartbeatMs: 100,
        waitedMs: 0,
      });
    },
  );
  const lines: string[] = [];
  const log = (line: string) => void lines.push(line);
  const worker = createWorker({
    url: `http://127.0.0.1:${node.addr.port}`,
    handlers: [defineJob({ name: "work", run: () => log("called") })],
    lease: "1h",
    logger: { error: log, warn: log },
  });
  await worker.start();
  await reported.promise;
  await worker.stop();
  assert.deepEqual(ends, [["a", "interrupted", false], ["b", "interrupted", false]]);
  assert.match(
    lines.join("\n"),
    /^.*job a was given back.*older than version 0\.10\.0.*upgrades\.md$/,
  );
});
