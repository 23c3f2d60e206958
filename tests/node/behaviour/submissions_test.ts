import assert from "node:assert/strict";
import type { Client, JobView } from "../../support/client.ts";
import { eventually } from "../../support/eventually.ts";
import { nodeSuite } from "../../support/suite.ts";

type Submitting = JobView & {
  readonly submitted: readonly string[];
  readonly submittedBy: string | null;
};

const retry = { attempts: 2, base: 10 };

async function end(client: Client, id: string, state = "completed"): Promise<Submitting> {
  return await client.reach(id, state) as Submitting;
}

/** Relays create their jobs soon after the end. */
async function appears(client: Client, id: string): Promise<void> {
  const path = `/job/${encodeURIComponent(id)}`;
  const there = async () => (await client.request(path)).status === 200 || undefined;
  await eventually(there, { what: `${id} is there` });
}

const names = ["parent", "parent-inline"];

nodeSuite("what handlers submit", { handlers: ["parent", "parent_inline"] }, {
  "comes to be with the end of the attempt that succeeds, once": async ({ client }) => {
    for (const name of names) {
      const jobs = [["echo", { n: 1 }], ["echo", { n: 2 }, { key: "two", delay: 10 }]];
      const { id } = await client.submit({ name, payload: { jobs, first: "fail" }, retry });
      const parent = await end(client, id);
      assert.deepEqual(parent.result, parent.checkpoint, "a later attempt gets the same ids");
      assert.deepEqual(parent.submitted, parent.result);
      for (const [at, child] of parent.submitted.entries()) {
        const { submittedBy, result } = await end(client, child);
        assert.deepEqual([submittedBy, result], [id, { n: at + 1 }]);
      }
      assert.equal((await client.list(`name=echo`)).length, 2 * (names.indexOf(name) + 1));
    }
  },

  "is submitted anew when the job is run again from its start": async ({ client }) => {
    const { id } = await client.submit({ name: "parent", payload: { jobs: [["noop"]] } });
    const [first] = (await end(client, id)).submitted;
    const path = `/job/${encodeURIComponent(id)}/retry`;
    assert.equal((await client.send(path, { json: { fromStart: true } })).status, 200);
    const again = ({ attempts, state }: JobView) => state === "completed" && attempts.length === 2;
    const job = await client.until(id, again, { what: "has run again" }) as Submitting;
    assert.equal(job.submitted.length, 1);
    assert.notEqual(job.submitted[0], first);
    assert.equal((await client.list("name=noop")).length, 2);
  },

  "is refused by the API's rules at the call, and fails the attempt": async ({ client }) => {
    const before = (await client.list("name=echo")).length;
    for (const name of names) {
      const jobs = [["echo"], ["echo", null, { priority: 10 }]];
      const { id } = await client.submit({ name, payload: { jobs } });
      const { error, attempts, submitted } = await end(client, id, "failed");
      assert.equal(error?.name, "SubmissionRefused");
      assert.match(error?.message ?? "", /^priority: must be a whole number from 0 to 9$/);
      assert.deepEqual([attempts.length, submitted], [1, []]);
    }
    assert.equal((await client.list("name=echo")).length, before);
  },

  "may have an id or a key of its own; the log tells what was not created": async ({ client }) => {
    const unique = { key: "one-at-a-time" };
    const jobs = [
      ["sleep", { ms: 1 }, { id: "receipt-7" }],
      ["sleep", { ms: 1 }, { unique, delay: "1h" }],
    ];
    const first = await client.submit({ name: "parent", payload: { jobs } });
    const [own = "", held = ""] = (await end(client, first.id)).submitted;
    for (const id of [own, held]) await appears(client, id);
    assert.equal((await end(client, "receipt-7")).submittedBy, first.id);
    assert.equal((await client.reach(held, "scheduled")).name, "sleep");
    const second = await client.submit({ name: "parent", payload: { jobs } });
    await end(client, second.id);
    type Log = { readonly lines: readonly { readonly text: string }[] };
    const log = await eventually(async () => {
      const { body: { lines } } = await client.request<Log>(`/job/${second.id}/logs`);
      return lines.length === 2 ? lines.map(({ text }) => text).join("\n") : undefined;
    }, { what: "the log tells of both" });
    assert.match(log, /receipt-7 was not created: a job with this id exists$/m);
    assert.ok(log.includes(`was not created: its unique key has ${held}`));
    assert.equal((await client.list("name=sleep")).length, 2);
  },

  "is not there when the node is killed before the end, and once after it": async (context) => {
    const { client, restart } = context;
    const jobs = [["fail", { times: 0 }]];
    const { id } = await client.submit({ name: "parent", payload: { jobs, first: "hang" } });
    await client.until(id, ({ progress }) => progress === 40, { what: "has submitted" });
    assert.deepEqual(await client.list("name=fail"), []);
    await restart("SIGKILL");
    const [child = ""] = (await end(client, id)).submitted;
    await end(client, child);
    assert.equal((await client.list("name=fail")).length, 1);
  },

  "is not made by a job that pauses its queue": async ({ client }) => {
    for (const name of names) {
      const [queue, payload] = [`cool-${name}`, { jobs: [["noop"]], first: "pause" }];
      const { id } = await client.submit({ name, queue, payload });
      const { runAt, submitted } = await end(client, id, "scheduled");
      const { body } = await client.get<{ cooldownUntil: string }>(`/queue/${queue}`);
      assert.deepEqual([body.cooldownUntil, submitted], [runAt, []]);
    }
  },

  "is kept by a postponed job, which is scheduled again and runs on, no attempt spent": async (
    { client },
  ) => {
    for (const name of names) {
      const payload = { jobs: [["noop"]], first: "postpone", inSteps: true };
      const { id } = await client.submit({ name, payload, retry: { attempts: 1 } });
      const waiting = await end(client, id, "scheduled");
      assert.deepEqual([waiting.attempt, waiting.progress, waiting.error], [0, 40, null]);
      assert.deepEqual(waiting.submitted, []);
      assert.equal((await client.send(`/job/${id}/run`)).status, 200);
      const done = await end(client, id);
      assert.deepEqual(
        done.attempts.map(({ number, outcome, error }) => [number, outcome, error?.name]),
        [[1, "interrupted", "Postponed"], [1, "ok", undefined]],
      );
      assert.equal(done.submitted.length, 1);
      assert.deepEqual(done.result, done.submitted, "the step's submission was kept");
      await end(client, done.submitted[0]!);
    }
  },
});
