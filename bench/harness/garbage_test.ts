import assert from "node:assert/strict";
import { collectionIn, GARBAGE_ENV, garbageOf } from "./garbage.ts";

Deno.test("the garbage of a job is counted between the first collection and the last", () => {
  const young = { thread: "main", isYoung: true, allocated: 1_024_000, promoted: 10_240 };
  const collections = [
    { ...young, atMs: 500, pauseMs: 30, allocated: 99_000_000 },
    { ...young, atMs: 700, pauseMs: 50, thread: "store" },
    { ...young, atMs: 1_000, pauseMs: 2 },
    { ...young, atMs: 1_500, pauseMs: 9, isYoung: false },
  ];
  assert.deepEqual(garbageOf(collections, 10), {
    allocatedKB: 200,
    promotedKB: 1,
    pauseMs: 2,
    longestPauseMs: 30,
  });
  assert.ok(Number.isNaN(garbageOf(collections.slice(0, 1), 10).allocatedKB));
});

Deno.test("this version of V8 reports what a process has allocated", async () => {
  const code = "for (let n = 0; n < 2_000; n++) globalThis.last = new Array(10_000).fill(n);";
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", code],
    env: GARBAGE_ENV,
  }).output();
  const found = new TextDecoder().decode(stdout).split("\n").flatMap((line) =>
    collectionIn(line) ?? []
  );
  const megabytes = found.reduce((sum, { allocated }) => sum + allocated, 0) / 1e6;
  assert.ok(megabytes > 100 && megabytes < 200, `${megabytes} of 160 MB were reported`);
});
