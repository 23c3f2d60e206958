import assert from "node:assert/strict";
import type { JobView } from "../../support/client.ts";
import { eventually } from "../../support/eventually.ts";
import { nodeSuite, type SuiteContext, type SuiteStep } from "../../support/suite.ts";

/** Lines of the ledger about a job. */
async function notes({ workspace }: SuiteContext, id: string): Promise<string[]> {
  return (await workspace.ledger()).filter((line) => line.includes(id)).map((line) =>
    line.split(" ")[0] ?? ""
  );
}

/** Waits until a job's handler has written `what`. */
async function noted(context: SuiteContext, id: string, what: string): Promise<void> {
  await eventually(async () => (await notes(context, id)).includes(what) || undefined, {
    what: `${what} of ${id}`,
  });
}

/** Actions before the node is killed; each resolves with a check for the next node. */
const KILLED: Readonly<Record<string, (context: SuiteContext) => Promise<SuiteStep>>> = {
  async "an at-least-once job runs again, its lost attempt recorded and not counted"(context) {
    const job = { name: "ledger", payload: { until: "killed" }, retry: { attempts: 1 } };
    const { id } = await context.client.submit(job);
    await noted(context, id, "start");
    return async ({ client, workspace }) => {
      await workspace.open("killed");
      const done = await client.reach(id, "completed");
      assert.deepEqual(
        done.attempts.map(({ number, outcome }) => [number, outcome]),
        [[1, "lost"], [1, "ok"]],
      );
      assert.match(done.attempts[0]?.error?.message ?? "", /node a went down/);
    };
  },

  async "an at-most-once job is never run a second time"(context) {
    const job = { name: "ledger", payload: { until: "never" }, delivery: "at-most-once" };
    const { id } = await context.client.submit(job);
    await noted(context, id, "start");
    return async (context) => {
      const failed = await context.client.reach(id, "failed");
      assert.deepEqual(failed.attempts.map(({ outcome }) => outcome), ["lost"]);
      assert.match(failed.error?.message ?? "", /at-most-once/);
      assert.deepEqual(await notes(context, id), ["start"]);
    };
  },

  async "completed steps are not repeated, and the checkpoint is handed on"(context) {
    const { id } = await context.client.submit({ name: "stepwise", payload: { hang: true } });
    await noted(context, id, "checkpoint");
    return async (context) => {
      const done = await context.client.reach(id, "completed");
      assert.deepEqual(await notes(context, id), ["charge", "checkpoint", "mail"]);
      const result = done.result as { charge: { charge: string }; resumed: { charged: string } };
      assert.equal(result.resumed.charged, result.charge.charge);
    };
  },

  async "an Idempotency-Key still finds its job; another body is refused"({ client }) {
    const job = { name: "echo", payload: { n: 1 } };
    const headers = { "idempotency-key": "invoice-4711" };
    const first = await client.post(job, headers);
    assert.equal(first.status, 202);
    const repeated = await client.post({ payload: { n: 1 }, name: "echo" }, headers);
    assert.deepEqual([repeated.status, repeated.body.id], [200, first.body.id]);
    return async () => {
      const again = await client.post(job, headers);
      assert.deepEqual([again.status, again.body.id], [200, first.body.id]);
      assert.equal(again.headers.get("idempotency-replayed"), "true");
      assert.equal((await client.post({ ...job, payload: { n: 2 } }, headers)).status, 422);
      assert.equal((await client.list("name=echo")).length, 1);
    };
  },

  async "an own id stays taken"({ client }) {
    const job = { name: "noop", id: "order-7/charge", tags: ["own"] };
    const first = await client.post(job);
    assert.equal(first.status, 202);
    assert.equal(first.headers.get("location"), "/job/order-7%2Fcharge");
    assert.equal((await client.post(job)).status, 409);
    return async () => {
      const conflict = await client.post(job);
      assert.equal(conflict.status, 409);
      assert.match(conflict.headers.get("content-type") ?? "", /problem\+json/);
      assert.equal((await client.job("order-7/charge")).name, "noop");
      assert.equal((await client.list("tag=own")).length, 1);
    };
  },

  async "a scheduled and a retrying job keep their times"({ client }) {
    const runAt = new Date(Date.now() + 5_000).toISOString();
    const scheduled = await client.submit({ name: "ledger", runAt });
    const payload = { plan: [{ name: "OnceError", retryAfter: 5_000 }] };
    const retrying = await client.submit({ name: "flaky", payload });
    // Its time does not change once it has passed.
    const failed = ({ attempts }: JobView) => attempts.length > 0;
    const due = (await client.until(retrying.id, failed, { what: "has failed" })).runAt;
    return async () => {
      assert.equal((await client.job(retrying.id)).runAt, due);
      for (const [id, at] of [[scheduled.id, runAt], [retrying.id, due]] as const) {
        const done = await client.reach(id, "completed");
        const started = done.attempts.at(-1)?.startedAt ?? "";
        assert.ok(started >= at, `${started} before ${at}`);
      }
    };
  },

  async "a cancel that was under way holds"(context) {
    const { id } = await context.client.submit({ name: "lingering", payload: { until: "never" } });
    await noted(context, id, "start");
    const { status } = await context.client.send(`/job/${id}`, { method: "DELETE" });
    assert.equal(status, 202);
    return async (context) => {
      assert.equal((await context.client.finish(id)).state, "cancelled");
      assert.deepEqual(await notes(context, id), ["start"]);
    };
  },
};

const checks = new Map<string, SuiteStep>();

nodeSuite("over a kill -9", { handlers: ["ledger", "lingering", "stepwise", "flaky"] }, {
  "the node is killed with all of it under way": async (context) => {
    for (const [name, begin] of Object.entries(KILLED)) checks.set(name, await begin(context));
    await context.restart("SIGKILL");
  },
  ...Object.fromEntries(
    Object.keys(KILLED).map((name): [string, SuiteStep] => {
      return [name, async (context) => await (checks.get(name) ?? assert.fail())(context)];
    }),
  ),

  "completed steps are not repeated in a second attempt either": async (context) => {
    const { client } = context;
    const { id } = await client.submit({ name: "stepwise", retry: { base: 50 } });
    const done = await client.reach(id, "completed");
    assert.deepEqual(done.attempts.map(({ outcome }) => outcome), ["error", "ok"]);
    assert.deepEqual(await notes(context, id), ["charge", "checkpoint", "mail"]);
    const result = done.result as { charge: { charge: string }; resumed: unknown };
    assert.deepEqual(result.resumed, { charged: result.charge.charge });
    assert.deepEqual(done.checkpoint, result.resumed);
  },
});
