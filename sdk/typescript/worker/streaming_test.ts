import assert from "node:assert/strict";
import { Streaming } from "./streaming.ts";

Deno.test("a worker trusts streaming from an early first line until a buffered one", () => {
  const streaming = new Streaming();
  const answers: [firstLineMs: number, waitedMs: number, nowMs: number, works: boolean][] = [
    [29.6, 30, 0, false],
    [26, 30, 0, true],
    [45, 30, 0, true],
    [301, 300, 0, false],
    [26, 300, 0, true],
    [5_001, 5_000, 0, false],
    [26, 300, 59_000, false],
    [26, 300, 60_000, true],
  ];
  for (const [firstLineMs, waitedMs, nowMs, works] of answers) {
    streaming.note(firstLineMs, waitedMs, nowMs);
    assert.equal(streaming.works, works, `${firstLineMs} of ${waitedMs} ms, at ${nowMs}`);
  }
});
