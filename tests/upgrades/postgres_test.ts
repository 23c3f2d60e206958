/**
 * PostgreSQL's schema is migrated while a node of 0.3.0 uses it. That node goes on, and can be started again.
 */
import assert from "node:assert/strict";
import { Application, PAYLOAD_HANDLER } from "../databases/application.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

Deno.test(
  "a node of 0.3.0 works and restarts beside one that has migrated its PostgreSQL",
  { ignore: !HAS_POSTGRES || !await hasRelease("0.3.0") },
  async () => {
    const previous = await folderOfRelease("0.3.0");
    const server = await PostgresProcess.start();
    const sourceOf = (name: string) => name === "old" ? previous : undefined;
    await using rig = await ClusterRig.on(server, [], { sourceOf });
    await rig.workspace.writeHandler("payload", PAYLOAD_HANDLER);
    const old = await rig.add("old");
    await server.sql(`create role web login password 'w'; create role gone;
      select orrery.grant_submit('web', '{web}'), orrery.grant_submit('gone');
      drop owned by gone; drop role gone`);
    await using web = await Application.connect(server.url.replace(/app:[^@]+/, "web:w"));
    const assertWorks = async () => {
      await old.client.reach(await web.submit("'payload', queue => 'web'"), "completed");
      await assert.rejects(web.submit("'payload', queue => 'mail'"), /may not submit/);
      for (const { client } of rig.nodes) {
        await client.complete([await client.submit({ name: "payload" })]);
      }
    };
    await assertWorks();
    const fresh = await rig.add("new");
    assert.deepEqual(await server.sql("select to_regclass('orrery.submitter')"), [[null]]);
    await assertWorks();
    assert.equal((await old.process.end()).code, 0);
    await rig.restart(old);
    await assertWorks();
    // Alone, it has to read the inbox itself.
    await fresh.process.end();
    await old.client.reach(await web.submit("'payload', queue => 'web'"), "completed");
    assert.equal((await old.client.list("state=completed")).length, 9);
    // It would take this for `keep`.
    await web.submit(
      `'payload', queue => 'web', options => '{"unique": {"key": "k", "onConflict": "queue-one"}}'`,
    );
    const failed = await eventually(async () => (await old.client.list("state=failed"))[0], {
      what: "the refused job",
    });
    assert.match(JSON.stringify(failed.error), /queue-one needs 0\.7\.0/);
  },
);
