/** A poll that waits in a request with reports, whose verdicts are sent ahead. */
import assert from "node:assert/strict";
import { type Answer, type Json, only, protocolNode } from "../support/protocol_node.ts";

const WAIT_MS = 3_000;
const OK = { verdict: "ok", state: "completed" };
const FIRST_LINE = `{"verdicts":[${JSON.stringify(OK)}],\n`;

/** A node, and a worker that holds one attempt. */
async function busyWorker() {
  const node = await protocolNode();
  const one = node.workerOf("one");
  await node.submit();
  const end = { token: only(await one.poll()).token, kind: "completed" };
  /** Sends its end and a poll, and reads the first piece of the answer. */
  const report = async (more: Json = {}, prefer = "early-verdicts") => {
    const work = { worker: one.worker, reports: [end], poll: one.nextPoll(1, WAIT_MS), ...more };
    const request = new Request("http://localhost/work", {
      method: "POST",
      headers: { "content-type": "application/json", prefer },
      body: JSON.stringify(work),
    });
    const beganMs = node.world.clock.monotonicMs();
    const { body, headers } = await node.until(Promise.resolve(node.world.gateway.fetch(request)));
    const reader = body!.getReader();
    const read = async () => new TextDecoder().decode((await node.until(reader.read())).value);
    const first = await read();
    assert.ok(node.world.clock.monotonicMs() - beganMs < 100, "nothing delays the verdicts");
    const whole = async (): Promise<Answer> => JSON.parse(first + await read());
    return { first, read, whole, headers, close: () => reader.cancel() };
  };
  return { ...node, one, end, report };
}

Deno.test("early verdicts: the next job comes in the same answer", async () => {
  const { report, submit, pass } = await busyWorker();
  const { first, whole, headers } = await report();
  assert.deepEqual([first, headers.get("x-accel-buffering")], [FIRST_LINE, "no"]);
  await pass(2_500);
  const { id } = await submit({ payload: "large".repeat(10_000) });
  const { attempts, verdicts, waitedMs } = await whole();
  assert.deepEqual([only(attempts).jobId, verdicts], [id, [OK]]);
  assert.ok(waitedMs >= 2_500 && waitedMs < WAIT_MS);
});

Deno.test("early verdicts: a poll on its own has a first line too, and both end in time", async () => {
  const { report } = await busyWorker();
  for (const [more, line] of [[{}, FIRST_LINE], [{ reports: [] }, '{"verdicts":[],\n']] as const) {
    const { first, whole } = await report(more);
    const { attempts, waitedMs } = await whole();
    assert.deepEqual([first, attempts, waitedMs], [line, [], WAIT_MS]);
  }
});

Deno.test("early verdicts: the answer is plain if a job is due, or the poll may not wait", async () => {
  const { report, submit, end } = await busyWorker();
  await submit();
  assert.equal(JSON.parse((await report()).first).attempts.length, 1);
  const plain = [
    await report({}, ""),
    await report({ heartbeat: { held: [], finishedPoll: 0 } }),
    await report({ reports: [end, { kind: "unknown" }] }),
    await report({ reports: Array(200).fill(end) }),
  ];
  for (const { first } of plain) assert.deepEqual(JSON.parse(first).attempts, []);
});

Deno.test("early verdicts: a closed request gets no job", async () => {
  const { report, submit, job, pass } = await busyWorker();
  await (await report()).close();
  const { id } = await submit();
  await pass(100);
  assert.equal((await job(id)).state, "pending");
});

Deno.test("early verdicts: the wait ends for a stop, and for a job that needs a fresh poll", async () => {
  for (const reason of ["node", "worker", "job"]) {
    const { report, world, until, one, submit } = await busyWorker();
    const { whole } = await report({ worker: { ...one.worker, sdk: "a library" } });
    if (reason === "node") await until(world.gateway.stop());
    else if (reason === "worker") await one.beat([], { state: "stopping", finishedPoll: 1 });
    else await submit({ delivery: "at-most-once" });
    const { attempts, waitedMs } = await whole();
    assert.ok(attempts.length === 0 && waitedMs < WAIT_MS, reason);
  }
});

Deno.test("early verdicts: a space shows that the node reads large steps", async () => {
  const { report, end } = await busyWorker();
  const { token } = end;
  const step = { name: "a", turn: 1, result: JSON.stringify("x".repeat(200_000)) };
  const { read, close } = await report({
    reports: [{ token, kind: "step", ...step }, { token, kind: "postponed", delayMs: 1_000 }],
  });
  assert.equal(await read(), " ");
  assert.match(await read(), /^"attempts":\[\{/);
  await close();
});
