/** The systemd unit as systemd reads it, and the audit log under the real logrotate. */
import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";
import { needs, ROOT, run, shipped, tempFolder } from "./shipped.ts";

Deno.test("the unit is valid and confined", needs("systemd-analyze"), async () => {
  await using folder = await tempFolder();
  const unit = `${folder.path}/orrery.service`;
  const installed = { "/opt/orrery/node_modules/.bin/orrery": `${ROOT}bin/orrery.cjs` };
  await Deno.writeTextFile(unit, shipped("orrery.service", installed));
  // Without the option, unknown settings are only warnings.
  await run(["systemd-analyze", "verify", "--recursive-errors=no", unit]);
  // An exposure of at most 2.0 of 10.
  await run(["systemd-analyze", "security", "--offline=true", "--threshold=20", unit]);
});

Deno.test(
  "the audit log goes on in a new file after logrotate",
  needs("logrotate"),
  async () => {
    await using workspace = await Workspace.create({
      config: { security: { audit: "file:audit.log" } },
    });
    const { node, client } = await workspace.serve();
    const targets = async (file: string) =>
      (await workspace.ledger(file)).map((line) => JSON.parse(line).target);
    await client.submit({ name: "noop", id: "before" });
    await eventually(async () => (await targets("audit.log"))[0], { what: "the first line" });
    const config = shipped("logs/logrotate.conf", {
      "/var/log/orrery": workspace.dir,
      "systemctl try-reload-or-restart orrery.service": `kill -HUP ${node.pid}`,
    });
    await Deno.writeTextFile(workspace.path("rotate"), config);
    await run(["logrotate", "--force", "--state", "state", "rotate"], workspace.dir);
    const sent = ["/job/before"];
    await eventually(async () => {
      sent.push(`/job/${(await client.submit({ name: "noop" })).id}`);
      return (await targets("audit.log"))[0];
    }, { what: "a line in the new file" });
    await node.end();
    const [old, current] = [await targets("audit.log.1"), await targets("audit.log")];
    assert.deepEqual([old[0], [...old, ...current]], ["/job/before", sent]);
  },
);
