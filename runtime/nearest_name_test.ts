import assert from "node:assert/strict";
import { nearestName } from "./nearest_name.ts";

Deno.test("nearestName() forgives capitals, joints and a third of the characters", () => {
  const names = ["echo", "send-invoice", "noop"];
  const cases = [
    ["Echo", "echo"],
    ["ecko", "echo"],
    ["send_invoice", "send-invoice"],
    ["sendinvoices", "send-invoice"],
    ["invoice", "send-invoice"],
    ["x", undefined],
    ["report", undefined],
  ] as const;
  for (const [name, nearest] of cases) assert.equal(nearestName(name, names), nearest, name);
});
