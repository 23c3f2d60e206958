import assert from "node:assert/strict";
import { untimed } from "../testing/untimed.ts";
import { ORDER as WIRE_ORDER } from "../host/testing/host_world.ts";
import type { CodeSpans } from "../../handler/attempt/spans.ts";
import { ClaimTable } from "../pool/claims.ts";
import {
  isAttemptReport,
  type SandboxEvent,
  type SandboxReport,
  type WireOrder,
} from "../pool/protocol.ts";
import { ReportBuffer } from "./report_buffer.ts";
import { type LoadedHandler, Runner } from "./runner.ts";
import { LastLines } from "../pool/last_lines.ts";

const ORDER = { ...WIRE_ORDER, ticket: 1, payload: '{"a":1}', graceMs: 0 };
/** By the names of their handlers. */
const FILES = { h: "file:///a.ts", b: "file:///b.ts", café: "file:///My%20caf%C3%A9/b.ts" };

type Run = (LoadedHandler & { kind: "loaded" })["run"];

function setup(run: Run, spans?: CodeSpans, bigint?: boolean) {
  const table = new ClaimTable();
  const outbox = new ReportBuffer((flush) => setImmediate(flush), new LastLines());
  const handlers = new Map<string, LoadedHandler>(
    Object.entries(FILES).map(([name, url]) => [name, { kind: "loaded", url, run, bigint }]),
  );
  const runner = new Runner({ table, handlers, reports: outbox, spans, onLateCall: () => {} });
  const said: SandboxEvent[] = [];
  return {
    table,
    runner,
    said,
    start(slot: number, order: Partial<WireOrder> = {}) {
      table.offer(slot, 1);
      runner.push([{ kind: "start", slot, sequence: 1, order: { ...ORDER, ...order } }]);
    },
    /** The next batch of reports. */
    async collect(): Promise<SandboxReport[]> {
      const events = await new Promise<SandboxEvent[]>((resolve) =>
        outbox.collect((batch) => resolve(structuredClone([...batch])))
      );
      said.push(...events);
      return events.map(([, , report]) => report);
    },
  };
}

/** The outcome in the only report. */
function outcomeOf(reports: SandboxReport[]) {
  const [report] = reports;
  assert.equal(report?.kind, "ended");
  return report?.kind === "ended" ? untimed(report.outcome) : assert.fail();
}

Deno.test("Runner calls the handler with its payload and reports the result", async () => {
  const { start, collect } = setup((_ctx, payload) => ({ got: payload }));
  start(0);
  assert.deepEqual(outcomeOf(await collect()), { kind: "ok", result: '{"got":{"a":1}}' });
});

Deno.test("Runner passes long whole numbers as the handler declares", async () => {
  const payload = '{"id":1970670598291982290}';
  for (
    const [bigint, id] of [[true, "bigint"], [false, "number"], [undefined, "bigint"]] as const
  ) {
    const { start, collect } = setup(
      (_ctx, { id }: { id: unknown }) => typeof id,
      undefined,
      bigint,
    );
    start(0, { payload });
    assert.deepEqual(outcomeOf(await collect()), { kind: "ok", result: `"${id}"` });
  }
});

Deno.test("Runner calls no handler whose offer was revoked (executor.R1)", () => {
  const { table, runner } = setup(() => assert.fail("called"));
  table.offer(0, 1);
  assert.ok(table.revoke(0, 1));
  runner.push([{ kind: "start", slot: 0, sequence: 1, order: ORDER }]);
  assert.equal(runner.load, 0);
});

Deno.test("Runner marks the handler that holds the thread, only while it does", async () => {
  const busy: (number | null)[] = [];
  const { table, start, collect } = setup(async () => {
    busy.push(table.busySlot());
    await null;
    busy.push(table.busySlot());
  });
  start(5);
  assert.deepEqual(busy, [5]);
  await collect();
  assert.deepEqual(busy, [5, null]);
});

Deno.test("Runner fires the signal with its reason, also for a handler that reads it late", async () => {
  const begun = Promise.withResolvers<void>();
  const { runner, start, collect } = setup(async (ctx) => {
    await begun.promise;
    return String(ctx.signal.reason);
  });
  start(0);
  runner.push([{ kind: "abort", slot: 0, sequence: 1, reason: "drain" }]);
  begun.resolve();
  assert.match(JSON.stringify(await collect()), /the attempt was aborted: drain/);
});

Deno.test("Runner waits for the answer to a durable report, and passes its problem on", async () => {
  const { runner, start, collect } = setup(async (ctx) => {
    await ctx.step("s", () => 1);
    await ctx.checkpoint(2);
  });
  start(0);
  const answer = { kind: "answer", slot: 0, sequence: 1 } as const;
  const reports = await collect();
  assert.equal(reports.length, 1);
  assert.partialDeepStrictEqual(reports[0], { kind: "step", request: 1, name: "s", result: "1" });
  runner.push([{ ...answer, request: 1, problem: null }]);
  assert.deepEqual(await collect(), [{
    kind: "checkpoint",
    request: 2,
    value: "2",
    note: '{"position":1}',
  }]);
  runner.push([{ ...answer, request: 2, problem: "the store is full" }]);
  const outcome = outcomeOf(await collect());
  assert.match(JSON.stringify(outcome), /checkpoint could not be saved: the store is full/);
});

Deno.test("Runner refuses reports of abandoned code, and reports when it has stopped (executor.R3)", async () => {
  const refusals: string[] = [];
  const { runner, start, collect } = setup(async (ctx) => {
    for (const name of ["before", "after"]) {
      await ctx.step(name, () => 1).catch((error) => refusals.push(error.message));
    }
    ctx.log("late");
    await ctx.progress(50);
  });
  start(0);
  assert.deepEqual((await collect()).map(({ kind }) => kind), ["step"]);
  runner.push([{ kind: "abandon", slot: 0, sequence: 1 }]);
  assert.equal(outcomeOf(await collect()).kind, "ok");
  assert.deepEqual(refusals, [
    'the step "before" is not stored, because the attempt is over',
    'the step "after" is not stored, because the attempt is over',
  ]);
  assert.equal(runner.load, 0);
});

Deno.test("Runner assigns an uncaught error to its attempt, once (executor.R2)", async () => {
  const { runner, start, said, collect } = setup(async (_ctx, payload) => {
    if (payload === "bad") runner.uncaught(new RangeError("lost"), "unhandled rejection");
    await new Promise((turn) => setImmediate(turn));
    return payload;
  });
  start(0, { payload: '"good"' });
  start(1, { payload: '"bad"' });
  while (said.length < 2) await collect();
  const outcomes = said.map(([slot, , report]) => [slot, JSON.stringify(report)] as const);
  assert.match(outcomes.find(([slot]) => slot === 1)?.[1] ?? "", /unhandled rejection: lost/);
  assert.match(outcomes.find(([slot]) => slot === 0)?.[1] ?? "", /"kind":"ok"/);
  assert.equal(runner.load, 0);
});

Deno.test("Runner assigns an error without context by its stack, and drops one without an attempt", async () => {
  const wake = Promise.withResolvers<void>();
  const { runner, start, collect } = setup(() => wake.promise);
  start(0);
  start(1, { name: "b" });
  runner.uncaught(new Error("of nobody"), "uncaught error");
  assert.equal(runner.load, 2);
  const error = new Error("late");
  error.stack = "Error: late\n    at file:///b.ts:1:1";
  runner.uncaught(error, "uncaught error");
  assert.equal(runner.load, 1);
  assert.match(JSON.stringify(outcomeOf(await collect())), /uncaught error: late/);
});

Deno.test("Runner finds a file with spaces in a stack, encoded or not", () => {
  for (const folder of ["My%20caf%C3%A9", "My café"]) {
    const { runner, start } = setup(() => new Promise(() => {}));
    start(0);
    start(1, { name: "café" });
    const stack = `Error: late\n    at file:///${folder}/b.ts:1:1`;
    runner.uncaught(Object.assign(new Error("late"), { stack }), "uncaught error");
    assert.equal(runner.load, 1, folder);
  }
});

Deno.test("Runner calls a handler within its attempt's span, and within none if it is not traced", async () => {
  let active: string | undefined = "another's";
  const spans: CodeSpans = {
    within(traceparent, run) {
      active = traceparent;
      return run();
    },
    step: (_name, run) => run(),
  };
  const { start, collect } = setup(() => active ?? "none", spans);
  start(0, { traceparent: "00-1-2-01" });
  assert.deepEqual(outcomeOf(await collect()), { kind: "ok", result: '"00-1-2-01"' });
  start(1);
  assert.deepEqual(outcomeOf(await collect()), { kind: "ok", result: '"none"' });
});

Deno.test("Runner reports why a handler is not loaded", async () => {
  const { start, collect } = setup(() => 1);
  start(0, { name: "other" });
  assert.match(JSON.stringify(outcomeOf(await collect())), /its module is not loaded/);
});

Deno.test("Runner adds printed text to the log of its attempt, line by line, within the log's bound", async () => {
  const { runner, start, collect } = setup((ctx) => {
    ctx.log("first");
    runner.consoleLine(["%d of %d", 1, 2]);
    runner.printed("one\r\ntw");
    runner.printed("o\nno end");
    return null;
  });
  start(0);
  const [log] = await collect();
  assert.deepEqual(log, { kind: "log", lines: ["first", "1 of 2", "one", "two", "no end"] });
  const chatty = setup(() => {
    for (let at = 0; at < 5_000; at++) chatty.runner.consoleLine(["line", at]);
  });
  chatty.start(0);
  const reports = await chatty.collect();
  assert.ok(reports.every(isAttemptReport));
  assert.equal(reports.at(-1)?.kind, "ended");
});

Deno.test("Runner logs what a result loses, and how retryAfter was taken", async () => {
  const { start, collect } = setup((_ctx, payload) => {
    if (payload === "fail") throw Object.assign(new Error("busy"), { retryAfter: 4 });
    return { at: new Date(NaN) };
  });
  start(0);
  assert.match(
    JSON.stringify(await collect()),
    /the result contains an invalid date at `at`, which is written as null/,
  );
  start(1, { payload: '"fail"' });
  assert.match(JSON.stringify(await collect()), /read as 4 ms/);
});
