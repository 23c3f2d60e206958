/**
 * RequiredKeys: a store goes on requiring keys without any, until its owner adds one or opens it, both offline.
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import manifest from "../../deno.json" with { type: "json" };
import type { NodeProcess } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

const PREPARE = [
  ...manifest.tasks["prepare-store"].split(" ").slice(1, -1).filter((one) => !/env-file/.test(one)),
  fileURLToPath(new URL("../../node/prepare_store.ts", import.meta.url)),
];

/** Runs `orrery prepare-store` in the workspace. */
export async function prepareStore({ dir }: Workspace, ...flags: readonly string[]) {
  const command = new Deno.Command(Deno.execPath(), { args: [...PREPARE, ...flags], cwd: dir });
  const { code, stdout, stderr } = await command.output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  return { code, out: text(stdout), err: text(stderr) };
}

/** Sends `"GET /jobs"`. */
export async function ask(
  node: Pick<NodeProcess, "url">,
  line: string,
  { key, body }: { readonly key?: string; readonly body?: object } = {},
): Promise<{ status: number; detail: string; key: string }> {
  const [method = "", path] = line.split(" ");
  const response = await fetch(`${node.url}${path}`, {
    method,
    headers: { "content-type": "application/json", ...key && { "x-api-key": key } },
    ...body && { body: JSON.stringify(body) },
  });
  return { ...await response.json(), status: response.status };
}

/** Creates the first key, and returns it. */
export async function addFirstKey(node: Pick<NodeProcess, "url">): Promise<string> {
  const body = { name: "root", scopes: ["read", "admin"] };
  return (await ask(node, "POST /key", { body })).key;
}

export async function assertLocked(node: Pick<NodeProcess, "url">): Promise<void> {
  const { status, detail } = await ask(node, "GET /jobs");
  assert.equal(status, 401);
  assert.match(detail, /orrery prepare-store --add-key NAME/);
}

/** `store` is new. */
export async function checkRequiredKeys(store: string): Promise<void> {
  await using workspace = await Workspace.create();
  const prepare = (...flags: string[]) => prepareStore(workspace, "--store", store, ...flags);
  let node = await workspace.start({ store });
  await ask(node, "DELETE /key/root", { key: await addFirstKey(node) });
  await node.end();

  node = await workspace.start({ store, args: ["--insecure"] });
  await assertLocked(node);
  await node.end();
  assert.match(String(node.lines.find(({ event }) => event === "keys.none")?.message), /--add-key/);

  const added = await prepare("--add-key", "owner");
  assert.equal(added.code, 0, added.err);
  node = await workspace.start({ store });
  assert.equal((await ask(node, "GET /jobs")).status, 401);
  assert.equal((await ask(node, "DELETE /key/owner", { key: added.out })).status, 200);
  await node.end();

  const opened = await prepare("--forget-keys");
  assert.equal(opened.code, 0, opened.err);
  node = await workspace.start({ store });
  assert.equal((await ask(node, "GET /jobs")).status, 200);
}
