import assert from "node:assert/strict";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { HandlerContext } from "../define.ts";
import type { KeptStep } from "../../actors/job/attempt/attempt.ts";
import type { CodeSpans } from "../attempt/spans.ts";
import { StepRefusedError } from "./options.ts";
import type { StepHost } from "./parts.ts";
import { Steps } from "./steps.ts";

/** An attempt with the stored steps `kept`; new results are added to them, for the next one. */
function attempt(kept: KeptStep[] = [], spans?: CodeSpans) {
  const logged: string[] = [];
  const failed: Error[] = [];
  const controller = new AbortController();
  const stored = [...kept];
  let durable: () => Promise<void> = () => Promise.resolve();
  const steps = new Steps(stored, {
    submit: () => Promise.resolve("id"),
    signal: () => controller.signal,
    spans,
    host: {
      checkpoints: { before: () => undefined },
      status: { caughtUp() {} },
      guard: { reach() {}, thrown() {}, before() {} },
      stepCompleted() {},
      warn() {},
      hasRevision: false,
    } as unknown as StepHost,
    log: (...parts) => logged.push(parts.join(" ")),
    lost: (...parts) => logged.push(parts.join(" ")),
    fail: (error) => failed.push(error),
    async keep(...step) {
      await durable();
      kept.push(step);
    },
  });
  const step = steps.use.bind(steps) as HandlerContext["step"];
  const answer = (by: () => Promise<void>) => {
    durable = by;
  };
  return { steps, step, kept, logged, failed, controller, answer };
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
  const { step, kept } = attempt();
  assert.deepEqual(await step("s", () => ({ at: new Date(0) })), {
    at: "1970-01-01T00:00:00.000Z",
  });
  assert.deepEqual(kept, [["s", '{"at":"1970-01-01T00:00:00.000Z"}']]);
});

Deno.test("ctx.step() does the work of each use of a name in a loop, once over all attempts (handler.C1)", async () => {
  const { sent, send } = mailer();
  const first = attempt();
  for (const to of LIST) assert.equal(await first.step("send", () => send(to)), `to ${to}`);
  assert.deepEqual(sent, LIST);
  assert.deepEqual(first.kept, [["send", '"to a"'], ["send", '"to b"', 2], ["send", '"to c"', 3]]);
  const second = attempt(first.kept);
  for (const to of LIST) assert.equal(await second.step("send", () => send(to)), `to ${to}`);
  assert.deepEqual(sent, LIST);
});

Deno.test("ctx.step() continues in the middle of a loop that a crash or an error ended", async () => {
  const { sent, send } = mailer("b");
  const first = attempt();
  await assert.rejects(async () => {
    for (const to of LIST) await first.step("send", () => send(to));
  }, /b bounced/);
  const second = attempt(first.kept);
  for (const to of LIST) await second.step("send", () => send(to));
  assert.deepEqual(sent, LIST);
});

Deno.test("ctx.step() gives a result stored under a plain name to its first use", async () => {
  const { step } = attempt([["s", '{"id":7}']]);
  assert.deepEqual(await step("s", () => assert.fail("ran")), { id: 7 });
  assert.equal(await step("s", () => "another"), "another");
});

Deno.test("ctx.step() fails the attempt at two uses of a name at once, also when the first ran in an earlier attempt", async () => {
  for (const kept of [[], [["send", '"to a"']]] satisfies KeptStep[][]) {
    const begun = kept.length === 0 ? ["a"] : [];
    const { sent, send } = mailer();
    const { step, failed } = attempt(kept);
    const all = LIST.map((to) => step("send", () => send(to)));
    await assert.rejects(Promise.all(all), (error) => {
      assert.ok(error instanceof StepRefusedError && !error.retryable);
      assert.match(
        error.message,
        /"send" is still running.*give each a key/,
      );
      return true;
    });
    assert.deepEqual(sent, begun);
    assert.equal(failed.length, 2, "whoever waits for them, the attempt fails");
    const named = LIST.map((to) => step(`send ${to}`, () => send(to)));
    assert.deepEqual(await Promise.all(named), ["to a", "to b", "to c"]);
  }
});

Deno.test("ctx.step() may be repeated after it failed, and then counts for later attempts", async () => {
  const { sent, send } = mailer("a");
  const first = attempt();
  await assert.rejects(first.step("s", () => send("a")), /bounced/);
  assert.equal(await first.step("s", () => send("a")), "to a");
  const second = attempt(first.kept);
  assert.equal(await second.step("s", () => assert.fail("ran")), "to a");
  assert.deepEqual(sent, ["a"]);
});

Deno.test("ctx.step() refuses to guess which use of a name an earlier attempt failed and went on from", async () => {
  for (const bounced of LIST.slice(0, 2)) {
    const { sent, send } = mailer(bounced);
    const first = attempt();
    for (const to of LIST) await first.step("send", () => send(to)).catch(() => {});
    const rest = LIST.filter((to) => to !== bounced);
    assert.deepEqual(sent, rest);
    const { step, logged } = attempt(first.kept);
    const got: unknown[] = [];
    for (const to of LIST) got.push(await step("send", () => send(to)).catch(String));
    assert.deepEqual(sent, rest, "nothing is done twice");
    assert.match(
      String(got[LIST.indexOf(bounced)]),
      /failed in an earlier attempt.*give each a key/,
    );
    assert.deepEqual(
      got.filter((value) => !String(value).includes("Refused")),
      rest.map((to) => `to ${to}`),
    );
    assert.equal(logged.length, 1);
  }
});

Deno.test("ctx.step() does not confuse a later try of the first use with the second use", async () => {
  const { sent, send } = mailer("a");
  const first = attempt();
  for (const to of ["a", "b"]) await first.step("send", () => send(to)).catch(() => {});
  const { step } = attempt(first.kept);
  await step("send", () => send("a"));
  await assert.rejects(step("send", () => send("b")), StepRefusedError);
  assert.deepEqual(sent, ["b"]);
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
  const { step } = attempt([["done", "1"]], spans);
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
  await assert.rejects(attempt(full).step("more", () => assert.fail("ran")), /1000 steps at most/);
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
