/** `orrery doctor --strict` passes beside a healthy node, and still reports what other programs hold. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { assertStrictBesideNode, strictFindings } from "../support/strict_doctor.ts";
import { Workspace } from "../support/workspace.ts";

const storeOf = (workspace: Workspace) => ["--store", `sqlite:${workspace.path("orrery.db")}`];

Deno.test("beside its SQLite node, doctor warns only of secrets that exist, and of strangers", async () => {
  await using workspace = await Workspace.create();
  const { node, client } = await workspace.serve();
  const own = [...storeOf(workspace), "--http", new URL(node.url).host];
  assert.equal(await strictFindings(workspace, own), "");

  await using other = await Workspace.create();
  const stranger = await other.start();
  assert.match(
    await strictFindings(workspace, [...storeOf(workspace), "--http", new URL(stranger.url).host]),
    /^store: .* is in use.*^node.http: .* is in use/ms,
  );
  assert.match(
    await strictFindings(workspace, [...storeOf(other), "--http", new URL(node.url).host]),
    /^store: .* in use/,
  );

  const json = { id: "billing", url: "https://example.com/hook" };
  await client.send("/webhook", { method: "POST", json });
  assert.match(
    await strictFindings(workspace, own),
    /^security.encryption: webhook billing: .* unencrypted[^\n]*$/,
  );
});

Deno.test("doctor recognises its node behind TLS and keys, without a key of its own", {
  ignore: !isInstalled("openssl"),
}, async () => {
  await using authority = await Authority.create();
  const keys = [{ name: "ops", sha256: sha256("secret"), scopes: ["read", "admin"] }];
  const node = { tls: await authority.issue("node"), http: `127.0.0.1:${freePort()}` };
  await using workspace = await Workspace.create({ config: { node, security: { keys } } });
  await workspace.start({ http: false });
  assert.equal(await strictFindings(workspace, storeOf(workspace)), "");
});

Deno.test("a key that doctor lacks fails nothing", async () => {
  const keys = [{ name: "ops", sha256: sha256("secret"), scopes: ["read", "admin"] }];
  await using workspace = await Workspace.create({
    config: { security: { keys } },
  });
  const own = [...storeOf(workspace), "--http", new URL((await workspace.start()).url).host];
  assert.equal(await strictFindings(workspace, own), "");
  assert.equal(await strictFindings(workspace, own, { ORRERY_KEY: "secret" }), "");
});

Deno.test("beside its node on Redis, doctor warns only of strangers", {
  ignore: !isInstalled("redis-server"),
}, async () => {
  await using redis = await RedisProcess.start();
  await assertStrictBesideNode(redis.url);
});
