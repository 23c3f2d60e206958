import assert from "node:assert/strict";
import { ConfirmedReads } from "./confirmed_reads.ts";

Deno.test("reads share a confirmation, but none that was sent before them", async () => {
  const first = Promise.withResolvers<void>();
  let sent = 0;
  const { begin } = new ConfirmedReads(
    { allConnections: 1 },
    () => sent++ === 0 ? first.promise : Promise.resolve(),
  );
  const early = begin()();
  await Promise.resolve();
  const late = [begin()(), begin()()];
  first.reject(new Error("no replica"));
  await Promise.all([assert.rejects(early, /no replica/), ...late]);
  assert.equal(sent, 2);
});

Deno.test("a new connection confirms no earlier read", async () => {
  const calls = { allConnections: 1 };
  const confirm = new ConfirmedReads(calls, () => Promise.resolve()).begin();
  calls.allConnections++;
  await assert.rejects(confirm(), /failed over/);
});
