/** Secrets of webhooks and alert channels through a store's life: unencrypted, encrypted, rotated, locked, decrypted. */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
import { examine } from "../../node/doctor/examine.ts";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

const [FIRST, SECOND, WRONG] = ["1", "2", "3"].map((digit) => digit.repeat(32)) as [
  string,
  string,
  string,
];
const secretOf = (name: string) => `hush-the-signing-secret-of-${name}`;
const pathOf = (name: string) => `/hush-address-of-${name}`;

/** As version 0.2.0 leaves what it has deleted. */
function leaveInFreePages(path: string, text: string): void {
  const db = new DatabaseSync(path);
  db.prepare("INSERT INTO body VALUES(-1, ?)").run(text.repeat(10_000));
  db.exec("DELETE FROM body WHERE seq = -1");
  db.close();
}

Deno.test("stored secrets get encrypted, keep working, and their keys can be rotated", async () => {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create();
  const [keyFile, path] = [workspace.path("keys"), workspace.path("orrery.db")];
  const configure = (encryption: unknown) =>
    workspace.configure({
      shards: 4,
      security: { encryption },
      webhooks: { allowPrivate: true },
      alerts: { channels: { file: { type: "webhook", url: receiver.url, allowPrivate: true } } },
    });
  const setKeys = async (...keys: string[]) => {
    await Deno.writeTextFile(`${keyFile}.new`, keys.join("\n"), { mode: 0o600 });
    await Deno.rename(`${keyFile}.new`, keyFile);
  };
  const doctor = async () => {
    const args = [
      "--config",
      workspace.path("cluster.json"),
      "--store",
      `sqlite:${path}`,
      "--http",
      "127.0.0.1:0",
    ];
    const all = await Array.fromAsync(
      examine({ args, env: {}, readFile: readTextFileIfAny }),
    );
    return all.map(({ level, message }) => `${level} ${message}`).join("\n");
  };
  await configure(null);
  assert.match(await doctor(), /^ok no secrets are stored yet/m);
  await (await workspace.start()).end();
  assert.match(await doctor(), /^ok no secrets are stored yet/m);
  assert.doesNotMatch(await doctor(), /^warning .*unencrypted/m);
  let node = await workspace.start();
  const client = new Client(() => node.url);
  const rewritten = (times: number) =>
    eventually(
      () => node.lines.filter(({ event }) => event === "secrets.rewritten")[times - 1],
      { what: "the secrets to be rewritten" },
    );
  const create = async (name: string) => {
    const fields = { url: receiver.url + pathOf(name), secret: secretOf(name) };
    await ask(client, "POST /webhook", { id: name, ...fields });
    await ask(client, `PUT /alerts/channels/${name}`, { type: "webhook", ...fields });
  };
  const test = (name: string) => [
    () => ask(client, `POST /webhook/${name}/test`),
    () => ask(client, "POST /alerts/test", { channel: name }),
  ];
  const assertSigned = async (name: string) => {
    for (const send of test(name)) {
      receiver.requests.length = 0;
      await send();
      const { headers, text } = receiver.requests.find((one) => one.path === pathOf(name))!;
      const signed = `${headers.get("webhook-id")}.${headers.get("webhook-timestamp")}.${text}`;
      const signature = createHmac("sha256", secretOf(name)).update(signed).digest("base64");
      assert.equal(headers.get("webhook-signature"), `v1,${signature}`);
    }
    assert.equal((await ask(client, `GET /webhook/${name}`))["url"], receiver.url + pathOf(name));
  };
  const secretsInBackup = async (): Promise<readonly string[]> => {
    const backup = await fetch(`${node.url}/backup`, { method: "POST" });
    return (await backup.text()).match(/hush-[a-z-]*/g) ?? [];
  };

  await create("old");
  await create("gone");
  await ask(client, "DELETE /webhook/gone");
  assert.ok((await secretsInBackup()).includes(secretOf("old")));
  await node.end();
  assert.match(await doctor(), /^warning channel old, .* stored unencrypted/m);
  leaveInFreePages(path, secretOf("deleted"));

  await setKeys(FIRST);
  await configure({ keyFile });
  assert.match(
    await doctor(),
    /^warning not yet encrypted .*: channel old, channel gone, webhook old;/m,
  );
  node = await workspace.start();
  assert.equal((await rewritten(1))["count"], 4);
  for (const file of [path, `${path}-wal`]) {
    assert.ok(!Deno.readTextFileSync(file).includes("hush"));
  }
  await create("new");
  await ask(client, "PUT /webhook/new", { url: receiver.url + pathOf("new"), batch: 2 });
  await ask(client, "PUT /alerts/channels/new", { type: "webhook" });
  await assertSigned("old");
  await assertSigned("new");
  // Errors that quote the secrets are stored in a webhook, an incident and a delivery job.
  await ask(client, "POST /webhook/new/pause");
  await ask(client, "PUT /alerts/rules/all", { on: ["job.failed"], channels: ["old"], group: 10 });
  receiver.answer(400, { body: `no ${secretOf("old")} at ${pathOf("old")}` });
  await client.submit({
    name: "sleep",
    payload: { ms: 60_000 },
    timeout: 1,
    retry: { attempts: 1 },
  });
  await eventually(async () => (await client.list("name=orrery.alert&state=failed"))[0], {
    what: "a failed delivery",
  });
  await eventually(async () => (await ask(client, "GET /webhook/old"))["lastError"] ?? undefined, {
    what: "a failed event",
  });
  receiver.answer(200);
  assert.deepEqual(await secretsInBackup(), []);

  await setKeys(SECOND, FIRST);
  assert.equal((await rewritten(2))["count"], 6);
  await setKeys(SECOND);
  await assertSigned("old");
  await node.end();
  assert.match(
    await doctor(),
    /^ok 5 channels and webhooks are encrypted/m,
  );

  await setKeys(WRONG);
  assert.match(
    await doctor(),
    /^error the webhook old can't be used: .* key \w+, which is not in/m,
  );
  node = await workspace.start();
  for (const send of test("old")) {
    assert.match(JSON.stringify(await send()), /old are encrypted with the key/);
  }
  assert.equal((await ask(client, "GET /webhook/old"))["url"], "(encrypted)");
  assert.equal(
    (await client.send("/alerts/channels/old", { method: "PUT", json: { type: "webhook" } }))
      .status,
    400,
  );
  assert.equal((await ask(client, "POST /alerts/test", { channel: "file" }))["error"], null);
  await Deno.remove(keyFile);
  const refused = await client.send("/webhook", { json: { id: "plain", url: receiver.url } });
  assert.match(JSON.stringify(refused.body), /409.*the secret was not stored: .*no such file/);
  await setKeys(SECOND);
  await eventually(
    async () =>
      /"host":null/.test(JSON.stringify(await ask(client, "GET /alerts/channels")))
        ? undefined
        : true,
    {
      what: "the channels to be decrypted",
    },
  );
  await assertSigned("old");
  await node.end();
  assert.doesNotMatch(node.texts.join(), /hush|2222222222/);

  await configure({ keyFile, decrypt: true });
  node = await workspace.start();
  await rewritten(1);
  await node.end();
  await configure(null);
  assert.doesNotMatch(await doctor(), /^error/m);
});
