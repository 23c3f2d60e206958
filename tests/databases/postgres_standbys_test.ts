import assert from "node:assert/strict";
import type { StoreSettings } from "../../runtime/store/kind.ts";
import { examine } from "../../runtime/store/postgres/doctor.ts";
import { checkLostWrites } from "../scenarios/lost_writes.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

const ignore = !HAS_POSTGRES;

Deno.test("postgres: lost writes are reported, and fences still grow", { ignore }, async () => {
  await using primary = await PostgresProcess.start();
  await checkLostWrites(primary, async () => {
    const standby = await primary.startStandby();
    await standby.promote();
    return standby;
  });
});

Deno.test(
  "postgres: the doctor counts only standbys that commits wait for",
  { ignore },
  async () => {
    await using primary = await PostgresProcess.start();
    await using _standby = await primary.startStandby();
    await eventually(async () => (await primary.sql("select from pg_stat_replication"))[0], {
      what: "a connected standby",
    });
    const findings = async (names: string) => {
      await primary.set("synchronous_standby_names", names);
      const store = { url: primary.url, durability: "replicated" } as StoreSettings;
      return JSON.stringify(await Array.fromAsync(examine({ store, shards: 4, wallMs: Date.now })));
    };
    assert.match(await findings("other"), /a synchronous standby, and none is connected/);
    assert.match(await findings("ANY 2 (*)"), /2 synchronous standbys, and only 1/);
    assert.doesNotMatch(await findings('FIRST 1 (other, "WalReceiver")'), /standby/);
  },
);
