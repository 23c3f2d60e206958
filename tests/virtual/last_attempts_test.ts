/** Which attempt is a job's last, and what its handler and its worker learn about that. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const BOOM = { name: "Boom", message: "no" };
const FAST = { base: 1 };

/** A node whose only worker fails every attempt. */
async function failing(handler: Json) {
  const node = await protocolNode();
  const worker = node.workerOf("one", { handlers: [{ name: "greet", ...handler }] });
  /** `attempt/maxAttempts` of each attempt, up to the one whose verdict is not `retrying`. */
  const failAll = async (end: Json = { kind: "failed", error: BOOM }): Promise<string[]> => {
    const attempt = only(await worker.poll(1, 20_000));
    const verdict = only(await worker.report(attempt, end));
    const { state } = await node.job(attempt.jobId);
    assert.deepEqual(verdict, { verdict: "ok", state: state === "failed" ? state : "retrying" });
    const seen = `${attempt.attempt}/${attempt.maxAttempts}`;
    return state === "failed" ? [seen] : [seen, ...await failAll(end)];
  };
  return { ...node, worker, failAll };
}

Deno.test("maxAttempts names the attempt whose failure is final, whoever has set the rules", async () => {
  const { submit, ask, failAll } = await failing({ retry: { ...FAST, attempts: 2 } });
  // No node knows the handler yet.
  const early = await submit();
  assert.equal(early.maxAttempts, 3);
  assert.deepEqual(await failAll(), ["1/2", "2/2"]);
  await ask(`POST /job/${early.id}/retry`, {});
  assert.deepEqual(await failAll({ kind: "timeout" }), ["3/4", "4/4"]);

  await submit({ retry: { ...FAST, attempts: 3 } });
  assert.deepEqual(await failAll(), ["1/3", "2/3", "3/3"]);

  const once = await submit({ delivery: "at-most-once" });
  assert.deepEqual(await failAll(), ["1/1"]);
  await ask(`POST /job/${once.id}/retry`, {});
  assert.deepEqual(await failAll(), ["2/2"]);
});

Deno.test("maxAttempts follows a handler whose rules change between attempts", async () => {
  const { submit, workerOf, worker } = await failing({ retry: { ...FAST, attempts: 9 } });
  await submit();
  for (const _attempt of [1, 2]) {
    await worker.report(only(await worker.poll()), { kind: "failed", error: BOOM });
  }
  const stricter = workerOf("two", { handlers: [{ name: "greet", retry: { attempts: 1 } }] });
  const attempt = only(await stricter.poll());
  assert.deepEqual([attempt.attempt, attempt.maxAttempts], [3, 3]);
  assert.equal(
    only(await stricter.report(attempt, { kind: "failed", error: BOOM })).state,
    "failed",
  );
});

Deno.test("on and notOn match the bases of a reported error, which its job doesn't keep", async () => {
  const retry = { ...FAST, attempts: 2, on: ["OSError"], notOn: ["PermissionError"] };
  const { submit, job, failAll } = await failing({ retry });
  for (
    const [bases, attempts] of [
      [undefined, 1],
      [["ConnectionError", "OSError"], 2],
      [["PermissionError", "OSError"], 1],
      [[...Array(32).fill("Other"), "OSError"], 1],
    ] as const
  ) {
    const { id } = await submit();
    assert.equal((await failAll({ kind: "failed", error: { ...BOOM, bases } })).length, attempts);
    assert.deepEqual((await job(id)).error, BOOM);
  }
});

Deno.test("the verdict of an end tells of a failure that only the node has decided", async () => {
  const { submit, worker } = await failing({});
  await submit({ delivery: "at-most-once" });
  const { state, error } = only(
    await worker.report(only(await worker.poll()), { kind: "interrupted" }),
  );
  assert.deepEqual([state, error?.name], ["failed", "AttemptInterrupted"]);
});

Deno.test("ctx tells a node's handler its name and its last attempt", async () => {
  const seen: unknown[] = [];
  const handler = defineJob({
    name: "flaky",
    retry: { attempts: 2 },
    run({ name, attempt, maxAttempts, isLastAttempt }) {
      seen.push([name, attempt, maxAttempts, isLastAttempt]);
      throw new Error("no");
    },
  });
  const node = createTestNode({ handlers: [handler] });
  await node.client.submit("flaky", null);
  await node.pass("1h");
  await node.client.submit("flaky", null, { retry: { attempts: 1 } });
  await node.pass("1h");
  assert.deepEqual(seen, [["flaky", 1, 2, false], ["flaky", 2, 2, true], ["flaky", 1, 1, true]]);
});

class PaymentError extends Error {
  override name = "PaymentError";
}
class CardDeclined extends PaymentError {
  override name = "CardDeclined";
}
/** Has the `name` of its base class. */
class GatewayDown extends PaymentError {}

Deno.test("on and notOn match the classes of a thrown error, for jobs and for steps", async () => {
  const errors = { CardDeclined, GatewayDown, RangeError };
  type Case = { error: keyof typeof errors; retry: object; where: string };
  let tries = 0;
  const handler = defineJob({
    name: "pay",
    async run(ctx, { error, retry, where }: Case) {
      const pay = () => {
        tries++;
        throw new errors[error]("no");
      };
      if (where === "job") pay();
      if (where === "step") await ctx.step("pay", pay, { retry });
      // After the sleep, the handler has only a copy of the error.
      const late = ctx.step("pay", pay);
      await ctx.sleep("1m");
      await late;
    },
  });
  const node = createTestNode({ handlers: [handler] });
  for (
    const [error, rules, expected] of [
      ["CardDeclined", { on: ["PaymentError"] }, 2],
      ["CardDeclined", { notOn: ["PaymentError"] }, 1],
      ["GatewayDown", { on: ["GatewayDown"] }, 2],
      ["GatewayDown", { on: ["PaymentError"], notOn: ["CardDeclined"] }, 2],
      ["RangeError", { on: ["Error"] }, 1],
    ] as const
  ) {
    for (const where of ["job", "step", "replay"]) {
      tries = 0;
      const retry = { attempts: 2, ...rules };
      const job = await node.client.submit("pay", { error, retry, where }, { retry });
      await node.pass("1h");
      const { state } = await job.get();
      assert.deepEqual([state, tries], ["failed", expected], JSON.stringify([where, error, rules]));
    }
  }
});
