import assert from "node:assert/strict";
import { listProcesses } from "../support/processes.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("handlers run without the node's tuning of V8, which slows those that build large data", async () => {
  await using workspace = await Workspace.create({ handlers: ["ledger"] });
  const { node } = await workspace.serve();
  const hosts = (await listProcesses()).filter(({ parent, command }) =>
    parent === node.pid && command.includes("--max-old-space-size")
  );
  assert.notEqual(hosts.length, 0);
  for (const { command } of hosts) assert.doesNotMatch(command, /pretenuring|turbofan=/);
});
