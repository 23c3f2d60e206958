import assert from "node:assert/strict";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { LARGE_LABEL, type Snapshot } from "../../runtime/snapshot.ts";
import { JobReader, READS_MAX } from "./job_reader.ts";

Deno.test("only a few large jobs are read at once, and a small one passes them", async () => {
  const stored = (id: ActorId) =>
    ({ id, index: { labels: id === "large" ? [LARGE_LABEL] : [] } }) as unknown as Snapshot;
  const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
  let reads = 0;
  const reader = new JobReader({
    readAll: (ids) => Promise.resolve(ids.map(stored)),
    read: (id) => (id === "large" ? (reads++, answered) : Promise.resolve()).then(() => stored(id)),
  });
  const large = Array.from({ length: 600 }, () => reader.read(actorId("large")));
  assert.equal((await reader.read(actorId("small")))?.id, "small");
  assert.equal(reads, READS_MAX.unknown + READS_MAX.large);
  answer();
  assert.ok((await Promise.all(large)).every((one) => one?.id === "large"));
});
