import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { readLedger } from "../support/reconciliation.ts";
import type { JobView, ProblemView } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

const SECRET = "max.example";

/** Sends `PATCH /job/{id}`, or a POST to a path below it. */
function change(
  { client }: SuiteContext,
  id: string,
  { method = "POST", below = "", json }: { method?: string; below?: string; json?: unknown },
) {
  const path = `/job/${encodeURIComponent(id)}${below}`;
  return client.send<JobView & ProblemView>(path, { method, json });
}

/** Every value of every table of the node's store. */
function storedText(file: string): string {
  const database = new DatabaseSync(file, { readOnly: true });
  try {
    const tables = database.prepare("SELECT name FROM sqlite_master WHERE type = 'table'").all();
    const rows = tables.flatMap(({ name }) => database.prepare(`SELECT * FROM "${name}"`).all());
    const decoder = new TextDecoder();
    return rows.flatMap((row) => Object.values(row)).map((value) =>
      value instanceof Uint8Array ? decoder.decode(value) : String(value)
    ).join("\n");
  } finally {
    database.close();
  }
}

nodeSuite("what can be made of a job", { handlers: ["ledger", "stepwise"] }, {
  "one that waits runs with its new time, queue and payload": async (context) => {
    const { client } = context;
    await client.submit({ name: "echo", id: "order-1", payload: 1, delay: "1h" });
    const json = { delay: 0, queue: "mail", payload: { n: 2 }, priority: 9 };
    const changed = await change(context, "order-1", { method: "PATCH", json });
    assert.deepEqual([changed.status, changed.body.queue], [200, "mail"]);
    const { result, payload } = await client.reach("order-1", "completed");
    assert.deepEqual([result, payload], [{ n: 2 }, { n: 2 }]);
    assert.equal((await change(context, "order-1", { method: "PATCH", json })).status, 409);
  },

  "one that expires while no node is up never starts": async (context) => {
    const { client, node, start, workspace } = context;
    // Paused, so that it cannot start before the kill.
    await client.queue("brief", { paused: true });
    const job = { name: "ledger", queue: "brief" };
    const brief = await client.submit({ ...job, expires: "1s" });
    const lasting = await client.submit({ ...job, expires: "1h" });
    await node().end("SIGKILL");
    await eventually(() => Date.now() > Date.parse(brief.runAt) + 1_000 || undefined, {
      what: "its end of time",
    });
    await start();
    await client.queue("brief", { paused: false });
    const { state, error } = await client.finish(brief.id);
    assert.deepEqual([state, error?.name], ["cancelled", "JobExpired"]);
    await client.reach(lasting.id, "completed");
    const ran = readLedger(await workspace.ledger()).map(({ jobId }) => jobId);
    assert.ok(ran.includes(lasting.id) && !ran.includes(brief.id));
  },

  "a completed one runs again from the start: its steps too": async (context) => {
    const { client } = context;
    await client.submit({ name: "stepwise", id: "steps", retry: { attempts: 2, base: 1 } });
    const first = await client.reach("steps", "completed");
    assert.equal((await change(context, "steps", { below: "/retry" })).status, 409);
    const again = await change(context, "steps", { below: "/retry", json: { fromStart: true } });
    assert.equal(again.status, 200);
    const second = await client.reach("steps", "completed");
    const charge = ({ result }: JobView) => (result as { charge: unknown }).charge;
    assert.notDeepEqual(charge(second), charge(first));
    const { body } = await client.request<{ steps: { name: string; result: unknown }[] }>(
      "/job/steps/steps",
    );
    assert.deepEqual(body.steps.map(({ name }) => name), ["charge", "mail [key receipt]"]);
    assert.deepEqual(body.steps[0]?.result, charge(second));
  },

  "submissions while the job of a key runs lead to one more run, of the last of them": async (
    { client },
  ) => {
    const unique = { key: "index", onConflict: "queue-one" };
    const submit = (n: number) =>
      client.submit({ name: "ledger", payload: { ms: n === 1 ? 600_000 : 0, n }, unique });
    const first = await submit(1);
    await client.reach(first.id, "running");
    const others = [await submit(2), await submit(3), await submit(4)];
    const ids = new Set(others.map(({ id }) => id));
    assert.ok(ids.size === 1 && !ids.has(first.id));
    assert.match(
      (await client.job(others[0]!.id)).waiting?.detail ?? "",
      /its unique key is blocked by job/,
    );
    await client.cancel(first.id);
    const last = await client.reach(others[0]!.id, "completed");
    assert.deepEqual(last.payload, { ms: 0, n: 4 });
    assert.ok(last.startedAt! >= (await client.job(first.id)).finishedAt!);
  },

  "what is deleted for good is nowhere in the store, and its id is free": async (context) => {
    const { client, node, workspace } = context;
    const job = {
      name: "fail",
      payload: { message: SECRET, times: 9 },
      tags: [SECRET],
      id: "gdpr",
    };
    const retry = { attempts: 2, base: 1 };
    await client.submit({ ...job, retry, concurrencyKey: SECRET });
    await client.reach("gdpr", "failed");
    const flow = {
      id: "f",
      jobs: [
        { key: "a", job: { name: "echo", payload: SECRET } },
        { key: "b", job: { name: "noop" }, dependsOn: ["a"] },
      ],
    };
    await client.send("/flow", { json: flow });
    await eventually(async () => {
      const { body } = await client.request<{ state: string }>("/flow/f");
      return body.state === "completed" || undefined;
    }, { what: "the flow's end" });
    const filter = { name: "echo", flowId: "f" };
    const bulk = await client.send<{ done: number }>("/jobs/purge", { json: filter });
    assert.equal(bulk.body.done, 1);
    assert.equal((await change(context, "gdpr", { below: "/purge" })).status, 200);
    for (const below of ["", "/logs", "/steps"]) {
      assert.equal((await client.request(`/job/gdpr${below}`)).status, 404);
    }
    assert.equal((await client.post({ name: "noop", id: "gdpr" })).status, 202);
    await node().end("SIGTERM");
    const text = storedText(workspace.path("orrery.db"));
    assert.deepEqual([text.includes("order-1"), text.includes(SECRET)], [true, false]);
  },
});
