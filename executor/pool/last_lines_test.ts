import assert from "node:assert/strict";
import { LastLines } from "./last_lines.ts";

const PLACE = { slot: 3, sequence: 8 };

Deno.test("LastLines has the stored lines that were not sent, in order", () => {
  const host = new LastLines();
  const sandbox = new LastLines(host.buffer);
  assert.deepEqual(host.read(), []);
  const lines = [
    { ...PLACE, line: "a" },
    { slot: 0, sequence: 1, line: "größer als 3 €\n" },
    { ...PLACE, line: "" },
  ];
  for (const line of lines) sandbox.keep(line);
  assert.deepEqual(host.read(), lines);
  sandbox.forget();
  assert.deepEqual(host.read(), []);
  sandbox.keep({ ...PLACE, line: "again" });
  assert.deepEqual(host.read(), [{ ...PLACE, line: "again" }]);
});

Deno.test("LastLines keeps the latest lines when there are more than it can hold", () => {
  const lines = new LastLines();
  const text = "€".repeat(4_000);
  for (let at = 0; at < 100; at++) lines.keep({ ...PLACE, line: `${at} ${text}` });
  const kept = lines.read().map(({ line }) => Number(line.split(" ")[0]));
  assert.ok(kept.length >= 2);
  assert.deepEqual(kept, Array.from(kept, (_, at) => 100 - kept.length + at));
});

Deno.test("LastLines reads no incomplete line (executor.LL2)", () => {
  const lines = new LastLines();
  lines.keep({ ...PLACE, line: "whole" });
  lines.keep({ ...PLACE, line: "broken" });
  const lengthAt = 12 + 12 + "whole".length + 8;
  for (const length of [-1, 1_000_000]) {
    new DataView(lines.buffer).setInt32(lengthAt, length);
    assert.deepEqual(lines.read().map(({ line }) => line), ["whole"]);
  }
});
