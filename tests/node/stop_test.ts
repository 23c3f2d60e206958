import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { HANGS_AFTER_MS } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const CHILD = fileURLToPath(new URL("./stop_child.ts", import.meta.url));
const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));

for (
  const [when, title] of [
    ["at-once", "before it was ready"],
    ["working", "with attempts under way, a parked job and one for later"],
  ] as const
) {
  Deno.test(`a program whose node is stopped ${title} ends by itself`, async () => {
    await using workspace = await Workspace.create({
      config: {
        executors: { command: { allow: ["sleep"] } },
        timings: { drainTimeout: "100ms" },
      },
    });
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "--allow-all", `--config=${CONFIG}`, CHILD, when, workspace.path("orrery.db")],
      cwd: workspace.dir,
      stdin: "null",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    const timer = setTimeout(() => child.kill("SIGKILL"), HANGS_AFTER_MS);
    const { stdout, code, signal } = await child.output();
    clearTimeout(timer);
    assert.equal(new TextDecoder().decode(stdout).trim(), "stopped");
    assert.deepEqual({ code, signal }, { code: 0, signal: null });
  });
}
