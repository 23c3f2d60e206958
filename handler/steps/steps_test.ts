import assert from "node:assert/strict";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { AttemptOutcome, KeptStep } from "../../actors/job/attempt/attempt.ts";
import { Attempt } from "../attempt/attempt.ts";
import type { CodeSpans } from "../attempt/spans.ts";
import type { HandlerContext } from "../define.ts";
import { StepRefusedError } from "./options.ts";

const REPEATED = ["repeated:send"];

/** An attempt with the stored steps `kept`; new results are added to them, for the next one. */
function attempt(
  kept: KeptStep[] = [],
  { spans, accepted = [] }: { spans?: CodeSpans; accepted?: string[] } = {},
) {
  const logged: string[] = [];
  const end = Promise.withResolvers<AttemptOutcome>();
  const controller = new AbortController();
  let durable: () => Promise<void> = () => Promise.resolve();
  const { steps } = new Attempt({
    jobId: "job",
    name: "mail",
    attempt: 1,
    fence: 1,
    scheduledForMs: 0,
    checkpoint: "null",
    valueBytesMax: 1024 * 1024,
    steps: [...kept],
    waits: { ended: [], open: [], signals: 0, accepted },
  }, {
    signal: () => controller.signal,
    spans,
    // No step is reported as begun.
    after: () => () => {},
    sink: {
      progress() {},
      news() {},
      postpone() {},
      log: (line) => void logged.push(line),
      end: end.resolve,
      async step(...step) {
        await durable();
        kept.push(step);
      },
      checkpoint: () => assert.fail("a checkpoint"),
      submit: () => assert.fail("a submission"),
      wait: () => assert.fail("a wait"),
    },
  });
  const step = steps.use.bind(steps) as HandlerContext["step"];
  const answer = (by: () => Promise<void>) => {
    durable = by;
  };
  /** The error with which the attempt ends while its handler waits. */
  const held = end.promise.then((outcome) => "error" in outcome ? outcome.error : undefined);
  const results = () => kept.map(([name, result, turn]) => [name, result, turn]);
  return { steps, step, kept, results, logged, held, controller, answer };
}

/** A mailer that records its recipients; `bounces` are refused once each. */
function mailer(...bounces: string[]) {
  const sent: string[] = [];
  const send = (to: string) => {
    if (bounces.includes(to)) {
      bounces.splice(bounces.indexOf(to), 1);
      throw new Error(`${to} bounced`);
    }
    sent.push(to);
    return `to ${to}`;
  };
  return { sent, send };
}

const LIST = ["a", "b", "c"];

Deno.test("ctx.step() stores and returns the value as JSON keeps it", async () => {
  const { step, results } = attempt();
  assert.deepEqual(await step("s", () => ({ at: new Date(0) })), {
    at: "1970-01-01T00:00:00.000Z",
  });
  assert.deepEqual(results(), [["s", '{"at":"1970-01-01T00:00:00.000Z"}', 1]]);
});

Deno.test("ctx.step() does the work of each key once over all attempts, in any order (handler.C1)", async () => {
  const { sent, send } = mailer();
  const kept: KeptStep[] = [];
  for (const list of [LIST, LIST.toReversed()]) {
    const { step } = attempt(kept);
    for (const key of list) assert.equal(await step("send", () => send(key), { key }), `to ${key}`);
    assert.deepEqual(sent, LIST);
  }
});

Deno.test("ctx.step() continues in the middle of a loop that a crash or an error ended", async () => {
  const { sent, send } = mailer("b");
  const kept: KeptStep[] = [];
  const loop = async () => {
    const { step } = attempt(kept);
    for (const key of LIST) await step("send", () => send(key), { key });
  };
  await assert.rejects(loop, /b bounced/);
  await loop();
  assert.deepEqual(sent, LIST);
});

Deno.test("ctx.step() gives a stored result to the first use of its name, and holds the job at the second", async () => {
  const { step, held } = attempt([["send", '{"id":7}']]);
  assert.deepEqual(await step("send", () => assert.fail("ran")), { id: 7 });
  void step("send", () => assert.fail("ran"));
  const error = await held;
  assert.match(error!.message, /"send" is used a second time/);
  assert.equal(error!.details, undefined);
});

Deno.test("ctx.step() numbers the uses of a name whose repetition was accepted", async () => {
  const { sent, send } = mailer();
  const { step, results } = attempt([["send", '"to a"']], { accepted: REPEATED });
  for (const to of LIST) assert.equal(await step("send", () => send(to)), `to ${to}`);
  assert.deepEqual(sent, ["b", "c"]);
  assert.deepEqual(results().slice(1), [["send", '"to b"', 2], ["send", '"to c"', 3]]);
});

Deno.test("ctx.step() holds the job at two uses of a name at once, whatever was accepted", async () => {
  const { sent, send } = mailer();
  const { step, held } = attempt([["send", '"to a"']], { accepted: REPEATED });
  for (const to of LIST) void step("send", () => send(to));
  const error = await held;
  assert.match(error!.message, /"send" is used a second time while it is still running.*`key`/);
  assert.deepEqual([error!.details, sent], [undefined, []]);
});

/** Versions before 0.4.0 stored nothing for a use that failed. */
const AFTER_FAILED_USE: KeptStep = ["send", '"to b"', 2];

Deno.test("ctx.step() never gives a use a later one's result, even if the repetition was accepted", async () => {
  for (const accepted of [[], REPEATED]) {
    const { step, held } = attempt([AFTER_FAILED_USE], { accepted });
    void step("send", () => assert.fail("ran"));
    const error = await held;
    assert.match(error!.message, /"send" was used again without a key after it had failed/);
    assert.equal(error!.details, undefined);
  }
});

Deno.test("ctx.step() is a span if the attempt is traced, and none when it was stored before", async () => {
  const stepped: string[] = [];
  const spans: CodeSpans = {
    within: (_traceparent, run) => run(),
    step(name, run) {
      stepped.push(name);
      return run();
    },
  };
  const { step } = attempt([["done", "1"]], { spans });
  await step("done", () => assert.fail("it was done"));
  await step("s", () => 2);
  assert.deepEqual(stepped, ["s"]);
});

Deno.test("ctx.step() resolves only when its result is durable, and rejects when it cannot be", async () => {
  const { step, answer } = attempt();
  const kept = Promise.withResolvers<void>();
  answer(() => kept.promise);
  let done = false;
  const first = step("s", () => 1).then(() => done = true);
  await new Promise((turn) => setImmediate(turn));
  assert.equal(done, false);
  kept.resolve();
  await first;
  answer(() => Promise.reject(new Error("the store is away")));
  await assert.rejects(step("t", () => 1), /store is away/);
});

Deno.test("ctx.step() begins nothing after the signal (handler.C2) nor beyond its bound, and checks its arguments", async () => {
  const full = Array.from({ length: JOURNAL_LINES_MAX }, (_, at): KeptStep => [`s${at}`, "1"]);
  const last = attempt(full);
  await Promise.all(full.map(([name]) => last.step(name, () => assert.fail("ran"))));
  await assert.rejects(last.step("more", () => assert.fail("ran")), /1000 steps at most/);
  const { step, controller } = attempt();
  await assert.rejects(step("", () => 1), /1 to 200 characters/);
  await assert.rejects(step("s", 1 as unknown as () => number), /needs a function/);
  controller.abort(new Error("stop"));
  await assert.rejects(step("s", () => assert.fail("ran")), /stop/);
});

Deno.test("ctx.step() stores no result of a step that failed while it ran, although its function returns one", async () => {
  const { steps, step, kept } = attempt();
  const refusal = new StepRefusedError("its cursor was refused");
  const result = step("import", () => {
    steps.scope!.fail(refusal);
    return "half of the rows";
  });
  await assert.rejects(result, refusal);
  assert.deepEqual(kept, []);
});
