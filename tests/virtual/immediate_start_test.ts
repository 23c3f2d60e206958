/** A job that can start at once is stored and started in one commit, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import type { Store } from "../../runtime/store/port.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const JOB = { id: "job", name: "greet" };

/** A node with a waiting poll for one job. */
async function idleNode(config: Json = {}) {
  const node = await protocolNode(config);
  const { store } = node.world;
  const worker = node.workerOf("w");
  const poll = async () => {
    const answer = node.send("POST /work", {
      worker: worker.worker,
      poll: worker.nextPoll(1, 2_000),
    });
    await node.pass(10);
    return async () => (await node.until(answer)).body.attempts;
  };
  const apply = store.apply.bind(store);
  let commits = 0;
  let next: Store["apply"] | undefined;
  store.apply = (writes) => {
    if (!writes.some((one) => (one.kind === "insert" ? one.draft : one).id === JOB.id)) {
      return apply(writes);
    }
    commits++;
    const chosen = next ?? apply;
    next = undefined;
    return chosen(writes);
  };
  return {
    ...node,
    worker,
    apply,
    poll,
    attempts: await poll(),
    commits: () => commits,
    replaceNextCommit: (instead: Store["apply"]) => next = instead,
  };
}

const ROUTES = {
  "POST /job": JOB,
  "POST /jobs": [JOB],
  "POST /jobs/batch": { submissions: [{ job: JOB }] },
};
for (const [route, body] of Object.entries(ROUTES)) {
  Deno.test(`a job that comes alone by ${route} costs two commits`, async () => {
    const { ask, attempts, worker, job, commits } = await idleNode();
    await ask(route, body);
    const attempt = only(await attempts());
    await worker.report(attempt, { kind: "completed" });
    assert.deepEqual([(await job("job")).state, attempt.fence, commits()], ["completed", 2, 2]);
  });
}

Deno.test("a job starts in the node's own slot with its insert; its answer and events don't show that (system.I2)", async () => {
  const { submit, job, commits, until, world: { gateway } } = await idleNode();
  const events = (await gateway.fetch(new Request("http://localhost/events"))).body!
    .getReader();
  assert.equal((await submit({ ...JOB, name: "endless" })).state, "pending");
  assert.deepEqual([(await job("job")).state, commits()], ["running", 1]);
  let text = "";
  while (!text.includes("running")) {
    text += new TextDecoder().decode((await until(events.read())).value);
  }
  assert.deepEqual(text.match(/(?<="state":")\w+/g), ["pending", "running"]);
  await events.cancel();
});

Deno.test("the highest priority of a list gets the only slot", async () => {
  const { ask, attempts } = await idleNode();
  await ask("POST /jobs", [{ ...JOB, id: "low", priority: 1 }, { ...JOB, priority: 9 }]);
  assert.equal(only(await attempts()).jobId, "job");
});

Deno.test("a new job doesn't overtake one whose insert is under way (wakeups.K5)", async () => {
  const node = await idleNode();
  assert.deepEqual(await node.attempts(), []);
  const gate = Promise.withResolvers<void>();
  node.replaceNextCommit((writes) => gate.promise.then(() => node.apply(writes)));
  const first = node.send("POST /job", JOB);
  await node.pass(10);
  const attempts = await node.poll();
  const second = node.send("POST /job", { ...JOB, id: "second" });
  await node.pass(10);
  gate.resolve();
  await node.until(Promise.all([first, second]));
  assert.equal(only(await attempts()).jobId, "job");
});

for (
  const [how, first] of Object.entries({
    "is due tomorrow": { runAt: "2027-01-02T00:00:00Z" },
    "has no worker": { name: "other" },
  })
) {
  Deno.test(`a job that ${how} is not started by a submission of its id, which takes no slot (system.C6)`, async () => {
    const { submit, send, until, job, attempts } = await idleNode({
      queues: { default: { concurrency: 1 } },
    });
    await submit({ ...JOB, ...first });
    const before = await job("job");
    assert.equal((await until(send("POST /job", JOB))).status, 409);
    assert.deepEqual(await job("job"), before);
    await submit({ id: "next" });
    assert.equal(only(await attempts()).jobId, "next");
  });
}

for (
  const [code, isApplied] of [["unavailable", false], ["timeout", false], [
    "timeout",
    true,
  ]] as const
) {
  Deno.test(`after the fault ${code}, a start that is ${isApplied ? "stored runs" : "not stored doesn't run"}`, async () => {
    const { replaceNextCommit, apply, send, until, attempts } = await idleNode();
    replaceNextCommit(async (writes) => {
      if (isApplied) await apply(writes);
      throw new Fault("store.apply", code, { message: "injected" });
    });
    assert.ok((await until(send("POST /job", JOB))).status >= 500);
    assert.equal((await attempts()).length, isApplied ? 1 : 0);
    assert.equal((await until(send("GET /job/job"))).status, isApplied ? 200 : 404);
  });
}

Deno.test("a job whose start is fenced is accepted all the same (system.I1)", async () => {
  const { replaceNextCommit, submit, attempts, worker, commits } = await idleNode();
  replaceNextCommit(() => Promise.resolve([{ kind: "fenced", epoch: 2 }]));
  assert.equal((await submit(JOB)).state, "pending");
  only([...await attempts(), ...await worker.poll(1, 1_000)]);
  assert.equal(commits(), 3);
});

Deno.test("a job doesn't overtake the bulk that was sent before it", async () => {
  const { ask, attempts } = await idleNode();
  await ask("POST /jobs", Array.from({ length: 130 }, (_, at) => ({ ...JOB, id: `job-${at}` })));
  assert.equal(only(await attempts()).jobId, "job-0");
});

Deno.test("the first job with an id in a batch gets it, also if a start would be fenced (system.I1)", async () => {
  const { replaceNextCommit, apply, ask, job, attempts } = await idleNode();
  replaceNextCommit((writes) =>
    apply(
      writes.map((write) =>
        write.kind === "insert" && write.transition
          ? { ...write, transition: { ...write.transition, epoch: 0 } }
          : write
      ),
    )
  );
  const submissions = ["first", "second"].map((payload) => ({ job: { ...JOB, payload } }));
  await ask("POST /jobs/batch", { submissions });
  assert.equal((await job("job")).payload, "first");
  only(await attempts());
});
