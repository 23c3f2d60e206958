/** Amending and purging a job keep the promises of its key, its log and its quota. */
import assert from "node:assert/strict";
import { createTestNode } from "../../testing.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2030-01-01T00:00:00.000Z";
const handlers = [{ name: "work", run: (_ctx: unknown, _payload: unknown) => null }];

Deno.test("amending a payload keeps no copy of the previous one", async () => {
  const job = await createTestNode({ handlers }).client.submit("work", { password: "hunter2" });
  await job.result();
  await job.amend({ payload: {}, log: ["corrected"] });
  assert.doesNotMatch(JSON.stringify(await job.get()), /hunter2/);
  assert.deepEqual(
    (await job.logs()).lines.map(({ text }) => text.slice(NOW.length + 1)),
    ["corrected"],
  );
});

Deno.test("an amended status and checkpoint keep long integers", async () => {
  const value = { id: 1234567890123456789n, payload: [9007199254740993n] };
  const job = await createTestNode({ handlers }).client.submit("work", value, { delay: "1h" });
  await job.amend({ status: value, checkpoint: value });
  const { status, checkpoint } = await job.get();
  assert.deepEqual([status, checkpoint], [value, value]);
});

Deno.test("a shorter retention doesn't end a unique window, unless the key is released", async () => {
  for (const [delay, releaseUniqueKey] of [["0s", false], ["5m", false], ["0s", true]] as const) {
    const { ask, pass, world } = virtualNode(NOW);
    const request = { name: "work", delay, unique: { key: "k", window: "1h", onConflict: "keep" } };
    const sweepAfter = async (span: string) => {
      await pass(span);
      await Promise.all([
        world.store.sweep({ nowMs: world.clock.wallMs(), limit: 10 }),
        pass("1s"),
      ]);
    };
    const { id } = await ask("POST /job", request);
    await pass("1m");
    await ask(`POST /job/${id}/amend`, { retention: { completed: 0 }, releaseUniqueKey });
    await sweepAfter("58m");
    assert.equal((await ask("POST /job", request)).id !== id, releaseUniqueKey);
    await sweepAfter("10m");
    await assert.rejects(ask(`GET /job/${id}`), /not-found/);
  }
});

Deno.test("a throttled job stays for its period, whatever retention it is given", async () => {
  const { client } = createTestNode({ handlers });
  const job = await client.submit("work", 1, { throttle: { key: "k", every: 60_000 } });
  assert.equal((await job.amend({ retention: { completed: 0 } })).retention?.completed, 60_000);
});

Deno.test("a refused amendment doesn't release the job's key", async () => {
  const { client } = createTestNode({ handlers });
  const job = await client.submit("work", 1, { unique: { key: "k" }, delay: "1h" });
  await assert.rejects(job.amend({ releaseUniqueKey: true, awaitParents: true }), { status: 409 });
  assert.equal((await client.findUnique("k"))?.id, job.id);
});

Deno.test("amended checkpoints count against a storage quota, and can always be removed", async () => {
  const { ask } = virtualNode(NOW, { namespaces: { tiny: { storageMiB: 1 } } });
  const ids = Array.from({ length: 30 }, (_, at) => `j${at}`);
  await ask("POST /jobs", ids.map((id) => ({ id, name: "work", queue: "tiny", delay: "1h" })));
  let taken = 0;
  await assert.rejects(async () => {
    for (const id of ids) {
      await ask(`POST /job/${id}/amend`, { checkpoint: "x".repeat(65_000) });
      taken++;
    }
  }, /storage-full/);
  assert.equal(taken, 15);
  await ask("POST /job/j1/amend", { checkpoint: "y".repeat(65_000) });
  await ask("POST /job/j0/amend", { checkpoint: null });
});

Deno.test("a purged job has used its throttle's period only if it had started", async () => {
  for (const way of ["cancelled first", "queued", "started"]) {
    const { ask, pass } = virtualNode(NOW);
    const submit = () =>
      ask<{ id: string; runAt: string }>("POST /job", {
        name: "work",
        throttle: { key: "k", every: "1h" },
      });
    await ask("PUT /queue/default", { paused: way !== "started" });
    const { id } = await submit();
    await pass("2s");
    if (way === "cancelled first") await ask(`DELETE /job/${id}`);
    if (way === "queued") await ask("POST /jobs/purge", { queue: "default", queued: true });
    else await ask(`POST /job/${id}/purge`);
    await assert.rejects(ask(`GET /job/${id}`), /not-found/);
    assert.equal((await submit()).runAt.slice(11, 16), way === "started" ? "01:00" : "00:00", way);
  }
});
