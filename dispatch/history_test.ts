import assert from "node:assert/strict";
import { decodeLines, readHistory } from "./history.ts";
import { encodeEndedWait, encodeStep } from "../actors/job/attempt/step_journal.ts";

Deno.test("a step that a lost attempt stores late changes neither a result nor the winner of a race", () => {
  const quote = (result: string, position: number, atMs: number) =>
    encodeStep({ name: "quote", result, effects: { submitted: [], inner: [], position }, atMs });
  const lost = quote('"lost"', 0, 1_000);
  const current = quote('"current"', 1, 9_000);
  const sleep = { kind: "sleep", name: "sleep", turn: 1, sinceMs: 0 } as const;
  const slept = encodeEndedWait({ ...sleep, number: 1, endedAtMs: 8_000 });
  for (const texts of [[lost, slept, current], [slept, lost, current], [slept, current, lost]]) {
    const lines = texts.map((text, at) => ({ n: at + 1, text }));
    const { steps, waits } = readHistory(decodeLines(lines), {
      open: [],
      begun: 1,
      ended: 1,
      signals: 0,
    });
    assert.deepEqual(steps.map(([, result]) => result), ['"current"']);
    assert.deepEqual(waits?.ended.map(({ position }) => position), [0]);
  }
});
