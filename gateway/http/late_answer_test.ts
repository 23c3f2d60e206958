import assert from "node:assert/strict";
import { lateResponse } from "./late_answer.ts";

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
