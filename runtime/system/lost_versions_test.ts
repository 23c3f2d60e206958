import assert from "node:assert/strict";
import { beyondLostVersions } from "./lost_versions.ts";

Deno.test("versions leap only for older actors, further with each loss, and within 32 bits", () => {
  assert.equal(beyondLostVersions(5_001, 5_000), 0);
  assert.equal(beyondLostVersions(5_000, 5_000), 1_000);
  assert.equal(beyondLostVersions(5_000, 65_000), 1_600);
  assert.ok(beyondLostVersions(0, Date.parse("2100-01-01")) < 2 ** 31 - 1e8);
});
