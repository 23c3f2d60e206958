import assert from "node:assert/strict";
import { actorId, ID_CHARS_MAX, shardOf } from "../../../runtime/ids.ts";
import { companionId, submittedId } from "./ids.ts";

Deno.test("submittedId() keeps a line of jobs in one shard, and their ids short", () => {
  for (const first of ["order-7", "nightly@2027-01-01T02:00:00Z", "order-7/charge"]) {
    let id = actorId(first);
    for (let generation = 0; generation < 50; generation++) {
      const next = submittedId(id, `name${generation}`) ?? assert.fail("no id");
      assert.equal(shardOf(next, 1_024), shardOf(id, 1_024));
      id = next;
    }
    assert.equal(id, `${first.split(/[@/]/)[0]}/~name49`);
  }
});

Deno.test("submittedId() gives no id that is too long for a job's; a companion may have it", () => {
  const parent = actorId("x".repeat(ID_CHARS_MAX - 5));
  assert.equal(submittedId(parent, "abc"), `${parent}/~abc`);
  assert.equal(submittedId(parent, "abcd"), undefined);
  assert.equal(companionId(parent, "abcd"), `${parent}/~abcd`);
});
