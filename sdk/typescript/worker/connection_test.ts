import assert from "node:assert/strict";
import { endpointOf } from "./connection.ts";

Deno.test("workers with one list begin at all of its addresses", () => {
  const settings = { urls: ["http://a", "http://b", "http://c"], key: undefined };
  const firsts = Array.from({ length: 200 }, () => endpointOf(settings, { id: "w" }).turn[0]);
  assert.deepEqual(new Set(firsts), new Set([0n, 1n, 2n]));
});
