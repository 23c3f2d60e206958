import assert from "node:assert/strict";
import { decodeZ85 } from "../../runtime/transport/zmq/z85.ts";
import { keygen } from "../../cli/offline/keygen.ts";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { readKeys } from "../../runtime/transport/zmq/keys.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("keygen() writes a key file that only its owner may read, and prints the public key", async () => {
  const dir = await Deno.makeTempDir();
  const path = `${dir}/cluster.key`;
  const { code, text } = await keygen([path]);
  assert.equal(code, 0);
  const written = await Deno.readTextFile(path);
  const [, secret = ""] = /^secret = (\S{40})$/m.exec(written) ?? [];
  const [, open = ""] = /^# public = (\S{40})$/m.exec(written) ?? [];
  assert.equal(decodeZ85(secret)?.length, 32);
  assert.ok(text.endsWith(`public key: ${open}`) && !text.includes(secret));
  assert.equal(((await Deno.stat(path)).mode ?? 0) & 0o777, 0o600);
  await Deno.remove(dir, { recursive: true });
});

Deno.test("keygen() never overwrites a file", async () => {
  const path = await Deno.makeTempFile();
  const { code, text } = await keygen([path]);
  assert.equal(code, 1);
  assert.match(text, /already exists/);
  assert.equal(await Deno.readTextFile(path), "");
  await Deno.remove(path);
});

Deno.test("keygen() reports why a file can't be written", async () => {
  const { code, text } = await keygen(["/nowhere/at/all/cluster.key"]);
  assert.equal(code, 1);
  assert.match(text, /\/nowhere\/at\/all\/cluster\.key was not written/);
});

Deno.test("keygen() requires one file", async () => {
  for (const args of [[], ["--help"], ["a", "b"]]) assert.equal((await keygen(args)).code, 2);
});

Deno.test("keygen() rotates a key in steps, which can be repeated and undone, but not skipped", async () => {
  await using workspace = await Workspace.create();
  const path = workspace.path("cluster.key");
  const [unused, old] = [await newKeyPair(), await newKeyPair()];
  // Of two lines `secret`, only the last is a key.
  await Deno.writeTextFile(path, keyFileText(unused) + keyFileText(old), { mode: 0o600 });
  const names = new Map([[old.publicKey, "old"], [unused.publicKey, "unused"]]);
  const steps = [
    ["switch", 1, "old"],
    ["undo", 1, "old"],
    ["other", 2, "old"],
    ["add", 0, "old key2"],
    ["undo", 0, "old"],
    ["add", 0, "old key3"],
    ["add", 0, "old key3"],
    ["finish", 1, "old key3"],
    ["switch", 0, "key3 old"],
    ["undo", 0, "old key3"],
    ["switch", 0, "key3 old"],
    ["switch", 0, "key3 old"],
    ["add", 1, "key3 old"],
    ["finish", 0, "key3"],
    ["finish", 0, "key3"],
  ] as const;
  for (const [step, ...expected] of steps) {
    const { code, text } = await keygen([path], step);
    const keys = await readKeys(path, []);
    const found = [keys, keys.second ?? []].flat().map(({ publicKey, secretKey }) => {
      assert.ok(!text.includes(secretKey));
      if (!names.has(publicKey)) names.set(publicKey, `key${names.size}`);
      return names.get(publicKey);
    });
    assert.deepEqual([code, found.join(" ")], expected, `${step}: ${text}`);
    if (code === 0) assert.ok(text.includes(`\npublic key: ${keys.publicKey}`), text);
  }
  assert.equal(((await Deno.stat(path)).mode ?? 0) & 0o777, 0o600);
});

Deno.test("keygen() rotates neither a program's key nor a damaged file", async () => {
  await using workspace = await Workspace.create();
  const path = workspace.path("some.key");
  const { publicKey, secretKey } = await newKeyPair();
  const endings = [
    [`server = ${publicKey}`, /a program's key/],
    [`next = ${secretKey.slice(1)}`, /:4 isn't `next = KEY`/],
    [`next = ${secretKey}\nprevious = ${secretKey}`, /three keys/],
  ] as const;
  for (const [ending, why] of endings) {
    const file = keyFileText(await newKeyPair()) + ending;
    await Deno.writeTextFile(path, file);
    const { code, text } = await keygen([path], "add");
    assert.match(text, why);
    assert.deepEqual([code, await Deno.readTextFile(path)], [1, file]);
  }
});
