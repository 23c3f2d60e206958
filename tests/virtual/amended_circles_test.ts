/** `awaitParents` closes no circle of jobs that would wait for each other. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";

const AWAIT = { awaitParents: true };
const work = (key: string, dependsOn: string[] = []) => ({
  key,
  jobId: key,
  dependsOn,
  job: { name: "work", payload: key },
});

/** Each of `ids` is free to run, and depends on the next one in a flow of its own, the last on the first. */
async function ring(ids: string[], { areRunning = false } = {}) {
  const ran: string[] = [];
  const gate = Promise.withResolvers<void>();
  const node = commandNode(
    {
      async work(_, id: string) {
        if (areRunning) await gate.promise;
        ran.push(id);
      },
    },
    {},
    { holdsJobs: true },
  );
  const { client } = node;
  for (const id of ids) await client.submit("work", id, { id, delay: areRunning ? 0 : "1h" });
  for (const [at, id] of ids.entries()) {
    const parent = ids[(at + 1) % ids.length]!;
    const jobs = [work(parent), { ...work(id, [parent]), existing: true }];
    await client.flows.submit({ upfront: true, jobs });
  }
  return { ...node, ran, open: gate.resolve };
}

Deno.test("an amendment that would close a circle is refused whole, and names its jobs", async () => {
  const { client, pass, ran } = await ring(["a", "b", "c"]);
  await client.job("a").amend(AWAIT);
  await client.job("b").amend(AWAIT);
  await client.job("b").amend(AWAIT);
  await assert.rejects(client.job("c").amend({ ...AWAIT, payload: "changed" }), {
    status: 409,
    message: /c, a, b would wait for each other/,
  });
  await pass("2h");
  assert.deepEqual(ran, ["c", "b", "a"]);
});

Deno.test("running jobs close no circle either", async () => {
  const { client, open } = await ring(["a", "b"], { areRunning: true });
  assert.equal((await client.job("a").amend(AWAIT)).state, "running");
  await assert.rejects(client.job("b").amend(AWAIT), { status: 409, message: /b, a would wait/ });
  open();
});

for (const ids of [["a", "b"], ["a", "b", "c", "d"]]) {
  Deno.test(`of ${ids.length} amendments that race to close a circle, one is refused`, async () => {
    const { client, pass, ran } = await ring(ids);
    const ends = await Promise.allSettled(ids.map((id) => client.job(id).amend(AWAIT)));
    const refusals = ends.filter((end) => end.status === "rejected");
    assert.equal(refusals.length, 1);
    assert.match(refusals[0]!.reason.message, /would wait for each other/);
    await pass("2h");
    assert.deepEqual(ran.toSorted(), ids);
  });
}
