/** What the monitoring says of jobs whose due time lies before their acceptance. */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const DAY_MS = 86_400_000;

Deno.test("a job counts as late from its acceptance, but a schedule's from its time", async () => {
  await using workspace = await Workspace.create();
  const { node, client } = await workspace.serve();
  const daysAgo = (days: number) => new Date(Date.now() - days * DAY_MS).toISOString();
  const runAt = daysAgo(700);
  await client.submit({ name: "nobody", queue: "waiting", runAt });
  await client.complete([await client.submit({ name: "echo", queue: "dated", runAt })]);
  await ask(client, "PUT /schedule/s", {
    cron: "0 0 * * *",
    job: { name: "echo", queue: "fires" },
  });
  await ask(client, "POST /schedule/s/backfill", { from: daysAgo(4), to: daysAgo(3) });
  await client.complete(await client.list("queue=fires"));

  const metrics = await (await fetch(`${node.url}/metrics`)).text();
  const daysOf = (metric: string, queue: string) =>
    Math.floor(
      Number(metrics.split(`${metric}{queue="${queue}"} `)[1]?.split("\n")[0]) * 1_000 / DAY_MS,
    );
  assert.equal(daysOf("queue_oldest_age_seconds", "waiting"), 0);
  for (const [queue, isLate] of Object.entries({ dated: false, fires: true })) {
    assert.equal(Math.sign(daysOf("start_lag_seconds_sum", queue)), Number(isLate), queue);
    const { p95 } = await eventually(async () => {
      const { total } = await ask(client, `GET /history?queue=${queue}`);
      return (total as { lag: { p95: number } | null }).lag ?? undefined;
    }, { what: `the history of ${queue}` });
    assert.equal(p95 > DAY_MS, isLate, queue);
  }
});
