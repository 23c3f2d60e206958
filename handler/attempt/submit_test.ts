import assert from "node:assert/strict";
import type { SubmitCall } from "../../actors/job/submitting/submit_call.ts";
import { isAttemptReport } from "../../executor/pool/protocol.ts";
import { SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { createSubmit } from "./submit.ts";

function setup(answer: () => Promise<string> = () => Promise.resolve("j/~1")) {
  const calls: SubmitCall[] = [];
  const submit = createSubmit((call) => {
    calls.push(call);
    return answer();
  }, { isRepeated: false, warnOfUnits() {} });
  return { calls, submit };
}

Deno.test("ctx.submit() passes its arguments on as JSON, and returns the new job's id", async () => {
  const { calls, submit } = setup();
  const runAt = new Date(0);
  assert.equal(await submit("mail", { to: "x" }, { runAt, tags: ["a"] }), "j/~1");
  await submit("mail");
  await submit("mail", { id: 1970670598291982290n });
  assert.deepEqual(calls, [
    {
      kind: "submit",
      payload: '{"to":"x"}',
      request: '{"runAt":"1970-01-01T00:00:00.000Z","tags":["a"],"name":"mail"}',
    },
    { kind: "submit", payload: "null", request: '{"name":"mail"}' },
    { kind: "submit", payload: '{"id":1970670598291982290}', request: '{"name":"mail"}' },
  ]);
});

Deno.test("ctx.submit() also reports values to the node that JSON cannot hold (handler.SU1)", async () => {
  const { calls, submit } = setup();
  await submit("mail", () => {});
  await submit("mail", "x".repeat(SMALL_VALUE_BYTES_MAX));
  await submit("mail", 1, { key: new Uint8Array(1) } as never);
  const options = {
    get key(): string {
      throw new Error("x".repeat(20_000));
    },
  };
  await submit("mail", 1, options);
  assert.deepEqual(calls.map(({ kind }) => kind), ["unfit", "unfit", "unfit", "unfit"]);
  for (const call of calls) assert.ok(isAttemptReport({ kind: "submit", request: 1, call }));
});

Deno.test("a refusal that the handler does not wait for is no unhandled rejection (handler.SU1)", async () => {
  const { submit } = setup(() => Promise.reject(new Error("refused")));
  void submit("mail");
  await new Promise((turn) => setImmediate(turn));
  await assert.rejects(submit("mail"), /refused/);
});
