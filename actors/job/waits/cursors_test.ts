import assert from "node:assert/strict";
import { jobIn, TOKEN } from "../testing/samples.ts";
import { storeCursor } from "./cursors.ts";

Deno.test("each use of a step's name has its own cursor, which is replaced and deleted alone", () => {
  let job = jobIn("running");
  const save = (turn: number, value: string) => {
    const cursor = { name: "import", turn, value };
    job = storeCursor(job, { kind: "cursor", token: TOKEN, cursor }).state;
    return job.waits?.cursors?.map((one) => [one.turn, one.value]);
  };
  save(1, "10");
  assert.deepEqual(save(2, "20"), [[1, "10"], [2, "20"]]);
  assert.deepEqual(save(2, "30"), [[1, "10"], [2, "30"]]);
  assert.deepEqual(save(2, "null"), [[1, "10"]]);
});
