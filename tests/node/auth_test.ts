/** A real node that requires keys: they are created by the command line, distinguished, audited, and never printed. */
import assert from "node:assert/strict";
import { Issuer } from "../../gateway/auth/testing/issuer.ts";
import { runCli } from "../support/cli.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

/** A key as `cli key create` makes it. */
async function makeKey(...args: string[]): Promise<{ key: string; entry: { name: string } }> {
  const { code, out, err } = await runCli("key", "create", "--json", ...args);
  assert.equal(code, 0, err);
  return JSON.parse(out);
}

const asked = (client: Client, key: string, path: string, method = "GET") =>
  client.send<{ detail?: string }>(path, { method, headers: { authorization: `Bearer ${key}` } });

/** Everything that the node printed. */
const printed = (node: NodeProcess) => JSON.stringify(node.lines) + node.errors;

Deno.test("a node accepts the keys that the command line creates, and audits changes with their authors", async () => {
  const ci = await makeKey("--name", "ci", "--scopes", "read,write");
  const eye = await makeKey("--name", "eye", "--scopes", "read", "--namespaces", "red");
  await using workspace = await Workspace.create({
    config: { security: { keys: [ci.entry, eye.entry], audit: "file:audit.log" } },
  });
  const { node, client } = await workspace.serve();
  await Deno.writeTextFile(workspace.path("ci.key"), `${ci.key}\n`);
  const at = ["--url", node.url];
  const refused = await runCli("submit", "echo", ...at);
  assert.deepEqual([refused.code, refused.out], [1, ""]);
  assert.match(refused.err, /401 A valid API key is required: send a key/);
  const withFile = ["--key-file", workspace.path("ci.key")];
  const made = await runCli(
    ...["submit", "echo", '"s3cret"', "--id", "one", ...withFile, ...at],
  );
  assert.deepEqual([made.code, made.out.split(" ")[0]], [0, "one"], made.err);
  const shown = await runCli("get", "one", "--json", "--key", ci.key, ...at);
  assert.equal(JSON.parse(shown.out).queue, "default");
  const hidden = await runCli("get", "one", "--key", eye.key, ...at);
  assert.match(hidden.err, /404 .*there is no job one/);
  const forbidden = await runCli("cancel", "one", "--key", eye.key, ...at);
  assert.match(forbidden.err, /403 The key does not allow this: .*scope write/);
  assert.equal((await asked(client, ci.key, "/queue/default", "PUT")).status, 403);
  for (const path of ["/healthz", "/readyz", "/docs"]) {
    assert.equal((await client.request(path)).status, 200);
  }
  const lines = await eventually(async () => {
    const all = await workspace.ledger("audit.log");
    return all.length >= 4 ? all.map((line) => JSON.parse(line)) : undefined;
  }, { what: () => "four lines of the audit log" });
  assert.deepEqual(
    lines.map(({ who, action, target, status, from }) => [who, action, target, status, from]),
    [
      [null, "submitJob", "/job", 401, "127.0.0.1"],
      ["ci", "submitJob", "/job/one", 202, "127.0.0.1"],
      ["eye", "cancelJob", "/job/one", 403, "127.0.0.1"],
      ["ci", "setQueue", "/queue/default", 403, "127.0.0.1"],
    ],
  );
  await node.end();
  const audit = (await workspace.ledger("audit.log")).join("\n");
  for (const { key } of [ci, eye]) {
    assert.ok(!printed(node).includes(key) && !audit.includes(key));
    assert.ok(
      ![refused, made, shown, hidden, forbidden].some(({ out, err }) => (out + err).includes(key)),
    );
  }
  assert.doesNotMatch(printed(node) + audit, /s3cret/);
});

Deno.test("after SIGHUP a node continues in a new audit file, and with the configuration's present keys", async () => {
  const ci = await makeKey("--name", "ci", "--scopes", "read,write");
  const leaked = await makeKey("--name", "leaked", "--scopes", "read");
  const security = { keys: [ci.entry, leaked.entry], audit: "file:audit.log" };
  await using workspace = await Workspace.create({ config: { security } });
  const { node, client } = await workspace.serve();
  assert.equal((await asked(client, leaked.key, "/jobs")).status, 200);
  await workspace.configure({ security: { ...security, keys: [ci.entry] } });
  const cancel = (id: string) => asked(client, ci.key, `/job/${id}`, "DELETE");
  const written = (file: string, wanted: string) =>
    eventually(async () => (await workspace.ledger(file)).join().includes(wanted) || undefined, {
      what: () => `${wanted} in ${file}`,
    });
  await cancel("before");
  await written("audit.log", "/job/before");
  await Deno.rename(workspace.path("audit.log"), workspace.path("audit.log.1"));
  const loads = () => node.lines.filter(({ message }) => message === "handlers loaded").length;
  const loaded = loads();
  node.signal("SIGHUP");
  await eventually(() => Promise.resolve(loads() > loaded || undefined), {
    what: () => "a reload",
  });
  await cancel("after");
  await written("audit.log", "/job/after");
  assert.equal((await workspace.ledger("audit.log")).length, 1);
  assert.equal((await asked(client, leaked.key, "/jobs")).status, 401);
  const { removed } = await node.line(({ event }) => event === "keys.read", { what: "the keys" });
  assert.deepEqual(removed, ["leaked"]);

  const isWarning = ({ message }: { message?: unknown }) => /json is missing/.test(`${message}`);
  assert.deepEqual(node.lines.filter(isWarning), []);
  await Deno.remove(workspace.path("cluster.json"));
  node.signal("SIGHUP");
  const { message } = await node.line(isWarning, { what: "a warning about the missing file" });
  assert.match(`${message}`, /revoked: ci\. .*--config/);
});

Deno.test("with required keys, the log is the default audit log", async () => {
  const ci = await makeKey("--name", "ci", "--scopes", "write");
  await using workspace = await Workspace.create({ config: { security: { keys: [ci.entry] } } });
  const { node, client } = await workspace.serve();
  assert.equal((await asked(client, ci.key, "/job/none", "DELETE")).status, 404);
  const line = await node.line(({ event }) => event === "audit", {
    what: "a line of the audit log",
  });
  assert.deepEqual([
    line["user.name"],
    line["action"],
    line["http.response.status_code"],
    line["event.outcome"],
  ], ["ci", "cancelJob", 404, "failure"]);
});

Deno.test("a node that requires keys may listen beyond its machine, and accepts tokens of an issuer", async () => {
  const issuer = await Issuer.create();
  const jwt = { jwks: "keys.json", issuer: "https://id.example", audience: "orrery" };
  await using workspace = await Workspace.create({
    config: { security: { jwt }, node: { http: "0.0.0.0:0" } },
  });
  await Deno.writeTextFile(workspace.path("keys.json"), await issuer.keySet());
  const node = await workspace.start({ http: false });
  const url = node.url.replace("0.0.0.0", "127.0.0.1");
  const client = new Client(() => url);
  const claims = {
    iss: jwt.issuer,
    aud: jwt.audience,
    sub: "alice",
    scope: "orrery:read",
    exp: Math.floor(Date.now() / 1_000) + 3_600,
  };
  for (const algorithm of ["RS256", "ES256", "EdDSA"] as const) {
    const token = await issuer.sign(claims, algorithm);
    assert.equal((await asked(client, token, "/jobs")).status, 200);
    assert.equal((await asked(client, token, "/job/x", "DELETE")).status, 403);
  }
  const late = await issuer.sign({ ...claims, exp: claims.exp - 7_200 });
  const answer = await asked(client, late, "/jobs");
  assert.deepEqual([answer.status, answer.body.detail], [401, "the token has expired"]);
  assert.equal((await client.request("/jobs")).status, 401);
  assert.ok(!printed(node).includes(late));
});

Deno.test("an audit file that cannot be opened ends the start with a message", async () => {
  await using workspace = await Workspace.create({
    config: { security: { audit: "file:no/such/folder/audit.log" } },
  });
  const node = workspace.launch();
  assert.equal((await node.exit()).code, 1);
  assert.match(JSON.stringify(node.lines), /node\.failed/);
  assert.match(printed(node), /audit\.log/);
});
