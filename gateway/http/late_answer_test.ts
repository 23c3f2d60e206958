import assert from "node:assert/strict";
import { LateAnswer, lateResponse } from "./late_answer.ts";

Deno.test("a client that leaves counts as gone only while it has nothing of the answer", async () => {
  let gone = 0;
  await lateResponse(new Promise(() => {}), () => gone++).body!.cancel();
  assert.equal(gone, 1);

  const unfinished = new ReadableStream({ start: (body) => body.enqueue(new Uint8Array(1)) });
  const response = lateResponse(Promise.resolve(unfinished), () => gone++);
  const reader = response.body!.getReader();
  await reader.read();
  await reader.cancel();
  assert.equal(gone, 1);
});

Deno.test("pulses come between the first line and the value, and never after it", async () => {
  const answer = new LateAnswer(Promise.resolve({ a: 1, b: 2 }), () => {}, { a: 1 });
  const rest = Promise.withResolvers<string>();
  const response = lateResponse(rest.promise, answer.gone, answer);
  answer.pulse!();
  rest.resolve(answer.rest(await answer.value));
  assert.equal(await response.text(), '{"a":1,\n "b":2}');
  answer.pulse!();
});

Deno.test("a large value is given up with its client, even if it comes later", async () => {
  const cancelled = Promise.withResolvers<void>();
  const rest = Promise.withResolvers<ReadableStream<Uint8Array>>();
  const { body } = lateResponse(rest.promise, () => {});
  const reader = body!.getReader();
  const reading = reader.read();
  await new Promise((resume) => setTimeout(resume));
  await reader.cancel();
  rest.resolve(new ReadableStream({ cancel: () => cancelled.resolve() }));
  await cancelled.promise;
  assert.equal((await reading).done, true);
});

Deno.test("a value that fails breaks the response off", async () => {
  await assert.rejects(lateResponse(Promise.reject(new Error("lost")), () => {}).text(), /lost/);
});
