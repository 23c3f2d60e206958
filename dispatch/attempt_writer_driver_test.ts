import assert from "node:assert/strict";
import type { MessageOutcome } from "../runtime/actor/envelope.ts";
import { Fault, type FaultCode } from "../runtime/fault.ts";
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import type { AttemptOutcome } from "../actors/job/attempt/attempt.ts";
import type { JobReply } from "../actors/job/messages.ts";
import { AttemptWriter, SLOW_WRITE_MS } from "./attempt_writer_driver.ts";
import { NO_QUOTAS } from "../actors/job/testing/wiring.ts";

const KEY = { jobId: "j", token: "t", attempt: 1 };
const TIMEOUT: AttemptOutcome = { kind: "timeout", error: { name: "TimeoutError", message: "-" } };

/** An attempt whose job and store behave as `world` says. */
function setup() {
  const clock = new VirtualClock();
  const world = {
    job: "current" as "current" | "outdated" | "busy" | "unknown" | "missing",
    fault: null as FaultCode | null,
    /** Appends are applied in spite of the fault. */
    applies: false,
    appendMs: 0,
  };
  const journals: Record<string, string[]> = { step: [], log: [] };
  const seen = { checkpoint: "", outdated: 0, logsLost: 0, ends: [] as string[] };
  const writer = new AttemptWriter(KEY, {
    stepStream: "step",
    options: {
      clock,
      system: {
        journal: ({ stream }) =>
          Promise.resolve(journals[stream]!.map((text, at) => ({ n: at + 1, text }))),
        async append({ stream, lines }) {
          if (world.appendMs > 0) await new Promise<void>((go) => clock.after(world.appendMs, go));
          if (world.job === "busy") return false;
          if (world.fault === null || world.applies) journals[stream]!.push(...lines);
          if (world.fault !== null) throw new Fault("store.apply", world.fault, { message: "-" });
          return true;
        },
      },
      signal(_id, message, settle) {
        const { job } = world;
        if (job !== "current" && job !== "outdated") return settle({ kind: job });
        if (job === "current" && message.kind === "checkpoint") seen.checkpoint = message.value;
        const reply = { kind: job === "current" ? "done" : "refused" };
        settle({ kind: "handled", reply } as MessageOutcome<JobReply>);
      },
      quotas: NO_QUOTAS,
      outdated: () => seen.outdated++,
      logLost: () => seen.logsLost++,
    },
  });
  const end = (outcome: AttemptOutcome) => writer.end(outcome, ({ kind }) => seen.ends.push(kind));
  return { clock, world, journals, seen, writer, end };
}

Deno.test("steps and log lines wait through every passing fault of the store, however long (dispatch.AW1)", async () => {
  for (const fault of ["unavailable", "full", "read-only", "overloaded", "timeout"] as const) {
    const { clock, world, journals, writer } = setup();
    world.fault = fault;
    const stored = writer.step("a");
    writer.log(["1"]);
    writer.log(["2"]);
    await clock.pass(60_000);
    writer.log(["3"]);
    world.fault = null;
    await Promise.all([stored, clock.pass(1_000)]);
    assert.deepEqual(journals, { step: ["a"], log: ["1", "2", "3"] }, fault);
  }
});

Deno.test("writes wait for the job's next owner, and the last checkpoint wins (dispatch.AW1)", async () => {
  for (const job of ["busy", "unknown"] as const) {
    const { clock, world, journals, seen, writer } = setup();
    world.job = job;
    const stored = Promise.all([writer.step("a"), writer.checkpoint("1")]);
    writer.log(["1"]);
    await clock.pass(30_000);
    assert.deepEqual(journals, { step: [], log: job === "busy" ? [] : ["1"] });
    world.job = "current";
    await Promise.all([writer.checkpoint("2"), clock.pass(1_000), stored]);
    assert.deepEqual([journals, seen.checkpoint], [{ step: ["a"], log: ["1"] }, "2"]);
  }
});

Deno.test("lines whose write had an unknown outcome are stored once (dispatch.AW2)", async () => {
  const { clock, world, journals, writer } = setup();
  Object.assign(world, { fault: "timeout", applies: true });
  writer.log(["1", "2"]);
  await Promise.all([writer.step("a"), clock.pass(5_000)]);
  assert.deepEqual(journals, { step: ["a"], log: ["1", "2"] });
});

Deno.test("a fault that an operator must repair fails the step (dispatch.AW1)", async () => {
  const { world, writer } = setup();
  world.fault = "corrupt";
  await assert.rejects(writer.step("a"), { code: "corrupt" });
});

Deno.test("an attempt that was replaced or purged while it waited writes nothing, and is reported once", async () => {
  for (const job of ["outdated", "missing"] as const) {
    const { clock, world, journals, seen, writer } = setup();
    world.fault = "unavailable";
    const refused = assert.rejects(writer.step("a"), /no longer the job's current one/);
    writer.log(["1"]);
    await clock.pass(1_000);
    Object.assign(world, { job, fault: null });
    await Promise.all([refused, clock.pass(1_000)]);
    await assert.rejects(writer.checkpoint("1"));
    assert.deepEqual([journals, seen.outdated, clock.timers], [{ step: [], log: [] }, 1, 0]);
  }
});

Deno.test("a time-out during an outage uses up no attempt, and the waiting step is stored first (dispatch.AW3, dispatch.AW4)", async () => {
  const { clock, world, journals, seen, writer, end } = setup();
  world.fault = "unavailable";
  void writer.step("a");
  await clock.pass(1_000);
  end(TIMEOUT);
  await clock.pass(20_000);
  assert.deepEqual(seen.ends, []);
  world.fault = null;
  await clock.pass(1_000);
  assert.deepEqual([journals.step, seen.ends], [["a"], ["interrupted"]]);
});

Deno.test("a time-out counts unless a write was slow (dispatch.AW3)", async () => {
  for (const [appendMs, kind] of [[20, "timeout"], [SLOW_WRITE_MS, "interrupted"]] as const) {
    const { clock, world, seen, writer, end } = setup();
    world.appendMs = appendMs;
    await Promise.all([writer.step("a"), clock.pass(2 * SLOW_WRITE_MS)]);
    end(TIMEOUT);
    assert.deepEqual(seen.ends, [kind]);
  }
});

Deno.test("a cancelled attempt ends at once, and its step stops waiting (dispatch.AW4)", async () => {
  const { clock, world, seen, writer, end } = setup();
  world.fault = "full";
  const refused = assert.rejects(writer.step("a"));
  end({ kind: "cancelled" });
  assert.deepEqual(seen.ends, ["cancelled"]);
  await Promise.all([refused, clock.pass(1_000)]);
});

Deno.test("the latest log lines of an attempt that ended during an outage are stored afterwards", async () => {
  const { clock, world, journals, seen, writer, end } = setup();
  world.fault = "unavailable";
  const lines = Array.from({ length: JOURNAL_LINES_MAX + 5 }, (_, at) => String(at));
  for (const line of lines) writer.log([line]);
  end(TIMEOUT); // Such an end carries none.
  await clock.pass(1_000);
  Object.assign(world, { job: "outdated", fault: null });
  await clock.pass(1_000);
  assert.deepEqual([journals.log, seen.logsLost], [lines.slice(5), 0]);
});

Deno.test("log lines keep their order when only the first write fails, and are all sent before the end", async () => {
  const { clock, world, journals, seen, writer, end } = setup();
  Object.assign(world, { fault: "unavailable", appendMs: 10 });
  writer.log(["1"]);
  await clock.pass(5);
  writer.log(["2"]);
  await clock.pass(6);
  world.fault = null;
  await clock.pass(1_000);
  writer.log(["3"]);
  await clock.pass(1);
  writer.log(["4"]);
  end({ kind: "ok", result: "1" });
  assert.deepEqual(seen.ends, []);
  await clock.pass(100);
  assert.deepEqual([journals.log, seen.ends], [["1", "2", "3", "4"], ["ok"]]);
});

Deno.test("the lines of an attempt's last turn are stored with its end, or else by themselves (dispatch.AW6)", async () => {
  const ok: AttemptOutcome = { kind: "ok", result: "1" };
  const long = "x".repeat(70_000);
  const cases = [
    { outcome: ok, last: "2", isCarried: true },
    { outcome: ok, last: long },
    { outcome: TIMEOUT, last: "2" },
  ];
  for (const { outcome, last, isCarried = false } of cases) {
    const { clock, journals, writer } = setup();
    writer.log(["1"]);
    await clock.pass(1);
    writer.log([last]);
    const carried: unknown[] = [];
    writer.end(outcome, (_, log) => carried.push(log));
    await clock.pass(1);
    assert.deepEqual(
      [journals["log"], carried],
      isCarried ? [["1"], [[last]]] : [["1", last], [undefined]],
    );
  }
});

Deno.test("a step that has to be repeated is not overtaken by a later one (dispatch.AW7)", async () => {
  const { clock, world, journals, writer } = setup();
  world.fault = "unavailable";
  const first = writer.step("first");
  await clock.pass(1);
  world.fault = null;
  const second = writer.step("second");
  await clock.pass(5_000);
  await Promise.all([first, second]);
  assert.deepEqual(journals.step, ["first", "second"]);
});
