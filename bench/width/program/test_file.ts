/**
 * A user's test file: `node width_test_file.js tests|days N`.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import type * as Testing from "../../../testing.ts";
import { installed } from "../../application/program/side.ts";

const { createTestNode } = await installed<typeof Testing>("orrery/testing");
const [kind, size] = [process.argv[2], Number(process.argv[3])];
let runs = 0;
const handlers = [{ name: "work", run: () => ++runs }];

if (kind === "tests") {
  for (let test = 1; test <= size; test++) {
    const { client } = createTestNode({ handlers });
    assert.equal(await (await client.submit("work", null)).result(), test);
  }
} else {
  const node = createTestNode({ handlers });
  await node.client.schedules.put("nightly", { cron: "0 2 * * *", job: { name: "work" } });
  await node.pass(`${size}d`);
}
console.log(runs);
