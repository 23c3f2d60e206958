/** The recipe of docs/collect.md for bulk inserts, as it is printed there, on a real PostgreSQL. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Application } from "./application.ts";

const page = new ManualExamples("collect.md");
const IDS = Array.from({ length: 100 }, (_, at) => at);

Deno.test("bad rows of a full list fail alone", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start();
  await using app = await Application.connect(server.url);
  await app.run("create table readings (id int primary key, value int check (value >= 0))");
  const { submitHalves } = await page.import<{ submitHalves: unknown }>("search.bulk");
  const { insert } = await page.import<{ insert: JobDefinition }>("pool.query", {
    scope: { pool: app.connection, submitHalves },
  });

  for (const bad of [[37], [0, 1, 98], IDS]) {
    await test.step(`${bad.length} of 100`, async () => {
      await app.run("truncate readings");
      const node = createTestNode({ handlers: [insert] });
      const valueOf = (id: number) => !bad.includes(id) ? id : id % 2 === 0 ? "no number" : -1;
      await node.client.submitMany(
        IDS.map((id) => ({ name: "insert", payload: { id, value: valueOf(id) } })),
      );
      await node.pass("1d");
      const rows = await app.run("select id from readings order by id");
      assert.deepEqual(
        rows.flat(),
        IDS.filter((id) => !bad.includes(id)),
      );
      const { jobs } = await node.client.jobs({ state: "failed", limit: 200 });
      assert.deepEqual(
        jobs.map(({ payload }) => JSON.stringify(payload)).sort(),
        bad.map((id) => JSON.stringify([{ id, value: valueOf(id) }])).sort(),
      );
    });
  }
});
