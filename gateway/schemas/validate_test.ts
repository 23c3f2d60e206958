import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import { CHECKED_VALUES_MAX } from "../limits.ts";
import { check } from "./validate.ts";

Deno.test("check() doesn't look at every value of a huge request, and doesn't count payloads", () => {
  let looks = 0;
  const tag = z.preprocess((value) => (looks++, value), z.string());
  const schema = z.strictObject({ tags: z.array(tag), payload: z.unknown().optional() });
  const errorsOf = (value: unknown) => {
    looks = 0;
    const checked = check(schema, value);
    return checked.ok ? [] : checked.errors.map(({ path, message }) => `${path}: ${message}`);
  };
  const many = (count: number) => new Array(count).fill(1);
  assert.deepEqual([errorsOf({ tags: many(30) }).length, looks], [20, 30]);
  assert.deepEqual([errorsOf({ tags: many(50_000) }), looks], [
    ["tags[0]: must be of type string"],
    1,
  ]);
  assert.match(errorsOf({ tags: many(CHECKED_VALUES_MAX) }).join(), /at most 120000 values/);
  assert.equal(looks, 0);
  assert.deepEqual(errorsOf({ tags: [], payload: many(CHECKED_VALUES_MAX) }), []);
});

Deno.test("check() refuses a request with more problems than Zod can collect", () => {
  const schema = z.object({ tags: z.array(z.string().min(1).min(2).min(3)) });
  assert.equal(check(schema, { tags: new Array(70_000).fill("") }).ok, false);
});
