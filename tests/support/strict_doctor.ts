/** `orrery doctor --strict` beside a running node, for any store. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { examine } from "../../node/doctor/examine.ts";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { Workspace } from "./workspace.ts";

const AMPLE = { openFiles: 65_536, memoryBytes: 2 ** 34 };

/** The findings that fail `--strict`, one on each line, but for those about the test machine's disk. */
export async function strictFindings(
  workspace: Workspace,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const all = await Array.fromAsync(examine(
    {
      args: ["--config", workspace.path("cluster.json"), ...args],
      env,
      readFile: readTextFileIfAny,
    },
    { limits: () => Promise.resolve(AMPLE) },
  ));
  return all.filter(({ level, subject }) => /warning|error/.test(level) && subject !== "disk")
    .map(({ subject, message }) => `${subject}: ${message}`).join("\n");
}

/** Starts a node on the shared `store`. Only what is not that node's may be reported as in use. */
export async function assertStrictBesideNode(store: string): Promise<void> {
  await using workspace = await Workspace.create();
  const at = (port: number) => `127.0.0.1:${port}`;
  const own = { "--http": at(freePort()), "--peer": at(freePort()), "--id": "one" };
  await workspace.start({ store, http: false, args: Object.entries(own).flat() });
  const doctor = (flag: string, value: string) =>
    strictFindings(workspace, Object.entries({ "--store": store, ...own, [flag]: value }).flat());
  assert.equal(await doctor("--id", "one"), "");
  assert.match(await doctor("--id", "two"), /^node.http: .* is in use.*\nnode.peer: .* is in use/);
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  assert.match(await doctor("--peer", at(taken.addr.port)), /^node.peer: .* is in use[^\n]*$/);

  await using other = await Workspace.create();
  const stranger = await other.start({ args: ["--id", "one"] });
  assert.match(await doctor("--http", new URL(stranger.url).host), /^node.http: .* is in use/);
}
