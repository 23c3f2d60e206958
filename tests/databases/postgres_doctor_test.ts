import assert from "node:assert/strict";
import { examineStore } from "../../runtime/store/open_driver.ts";
import { SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

Deno.test("doctor counts only the connections that the nodes' role may open", {
  ignore: !HAS_POSTGRES,
}, async (test) => {
  await using server = await PostgresProcess.start({ settings: { max_connections: 40 } });
  const warns = async () => {
    const store = { url: server.url, durability: "auto", groups: 1 } as const;
    const all = await Array.fromAsync(examineStore({ store, shards: SHARDS, wallMs: Date.now }));
    return all.some(({ message }) => message.includes("free connections"));
  };
  assert.equal(await warns(), false);

  for (const owner of ["role", "database"]) {
    await test.step(`the limit of the ${owner}`, async () => {
      await server.sql(`alter ${owner} app connection limit 4`);
      const warned = await warns();
      await server.sql(`alter ${owner} app connection limit 30`);
      assert.deepEqual([warned, await warns()], [true, false]);
    });
  }

  // PostgreSQL 16 and later have it.
  const [setting] = await server.sql("select from pg_settings where name = 'reserved_connections'");
  if (setting === undefined) return;
  await test.step("reserved_connections", async () => {
    await server.sql("alter system set reserved_connections = 33");
    await server.kill();
    await server.restart();
    assert.equal(await warns(), true);
    await server.sql("grant pg_use_reserved_connections to app");
    assert.equal(await warns(), false);
  });
});
