/** No node opens itself: real nodes on SQLite. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import {
  addFirstKey,
  ask,
  assertLocked,
  checkRequiredKeys,
  prepareStore,
} from "../scenarios/required_keys.ts";
import { runCli } from "../support/cli.ts";
import { Workspace } from "../support/workspace.ts";

const keys = [{ name: "ci", sha256: hashOfKey("secret"), scopes: ["read", "admin"] }];

Deno.test("SQLite requires keys after the last one is revoked", async () => {
  await using folder = await Workspace.create();
  await checkRequiredKeys(`sqlite:${folder.path("keys.db")}`);
});

Deno.test("keys that leave the configuration are still required, also in a restored backup", async () => {
  await using here = await Workspace.create({ config: { security: { keys } } });
  await using there = await Workspace.create();
  const node = await here.start();
  await Deno.writeTextFile(here.path("ci.key"), "secret");
  const file = there.path("backup.db");
  const made = await runCli("backup", file, "--url", node.url, "--key-file", here.path("ci.key"));
  assert.equal(made.code, 0, made.err);
  await node.end("SIGKILL");
  await here.configure({});
  await assertLocked(await here.start());

  assert.equal((await runCli("restore", file, there.path("orrery.db"))).code, 0);
  const args = ["--store", `sqlite:${there.path("orrery.db")}`, "--http", "127.0.0.1:0"];
  const findings = await Array.fromAsync(examine({ args, env: {}, readFile: () => undefined }));
  const found = findings.find(({ subject }) => subject === "security.keys");
  assert.match(`${found?.level}: ${found?.message}`, /^error: .*--add-key NAME/);
  await assertLocked(await there.start());
});

Deno.test("a node with a public name starts only with keys, or with --insecure", async () => {
  await using workspace = await Workspace.create();
  const args = ["--hosts", "https://jobs.shop.test"];
  const refused = workspace.launch({ args });
  const { message } = await refused.line(({ event }) => /^node\.(failed|ready)$/.test(`${event}`), {
    what: "the end of the start",
  });
  assert.match(String(message), /jobs\.shop\.test.*--add-key NAME.*--insecure/);
  assert.equal((await refused.exit()).code, 1);

  const open = await workspace.start({ args: [...args, "--insecure"] });
  const key = await addFirstKey(open);
  await open.end();
  const node = await workspace.start({ args });
  assert.equal((await ask(node, "GET /jobs")).status, 401);
  assert.equal((await ask(node, "GET /jobs", { key })).status, 200);
});

Deno.test("prepare-store refuses unclear requests about keys", async () => {
  await using workspace = await Workspace.create();
  for (const flags of [["--add-key"], ["--add-key=a/b"], ["--add-key", "a", "--forget-keys"]]) {
    const { code, err } = await prepareStore(workspace, ...flags);
    assert.equal(code, 2);
    assert.match(err, /--add-key: (needs a name|can't be combined)/);
  }
});
