/** `sla.cancelAfter` from `orrery.submit`, on a real PostgreSQL. */
import assert from "node:assert/strict";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";
import { Application } from "./application.ts";

Deno.test("a job from SQL is cancelled by its cancelAfter, and a wrong one fails the call", {
  ignore: !HAS_POSTGRES,
}, async () => {
  await using server = await PostgresProcess.start();
  await using workspace = await Workspace.create();
  const { client } = await workspace.serve({ store: server.url });
  await using app = await Application.connect(server.url);
  const submit = (options: object) =>
    app.value(`select orrery.submit('nobody', options => '${JSON.stringify(options)}')`);
  for (const cancelAfter of [100, "100ms"]) {
    await submit({ sla: { startWithin: "1h", cancelAfter } });
  }
  const jobs = await eventually(async () => {
    const cancelled = await client.list("state=cancelled");
    return cancelled.length === 2 ? cancelled : undefined;
  }, { what: "both cancellations" });
  for (const { error } of jobs) assert.equal(error?.name, "JobDeadlineExceeded");
  // The time of an open transaction doesn't count.
  await app.run("begin");
  await submit({ id: "late", sla: { cancelAfter: "1h" } });
  await app.run("select pg_sleep(0.2)");
  const beforeCommitMs = Date.now();
  await app.run("commit");
  const late = await eventually(
    async () => (await client.list("state=pending")).find(({ id }) => id === "late"),
    { what: "the job of the transaction" },
  );
  const { cancelAt } = (late as unknown as Job).sla;
  assert.ok(Date.parse(cancelAt!) >= beforeCommitMs + 3_600_000);
  for (const cancelAfter of [0, "0s", "soon", null]) {
    await assert.rejects(submit({ sla: { cancelAfter } }), /sla.cancelAfter must be a duration/);
  }
  const item = { sla: { cancelAfter: "1h" }, collect: { wait: "1m" } };
  await assert.rejects(submit(item), /sla.cancelAfter can't be used with collect/);
});
