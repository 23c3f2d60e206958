import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";

const HOOK = { type: "webhook", url: "https://hooks.example/hidden-path", secret: "hidden-key" };

Deno.test("a channel's secrets never come back, and don't follow it to another address", async () => {
  const { ask, logged } = setup();
  const put = (body: object) => ask("PUT /alerts/channels/hook", { body });
  const answers = [
    await put(HOOK),
    await put({ type: "webhook" }),
    await ask("GET /alerts/channels"),
  ];
  assert.deepEqual(answers[2]?.json["channels"], [
    {
      name: "hook",
      type: "webhook",
      host: "hooks.example",
      hasSecret: true,
      source: "api",
      lastError: null,
    },
    { name: "ops", type: "slack", host: null, hasSecret: false, source: "file", lastError: null },
  ]);
  assert.doesNotMatch(JSON.stringify([answers, logged]), /hidden/);
  assert.match((await put({ type: "webhook", url: "https://other.example" })).text, /given again/);
  assert.equal((await put({ type: "webhook", secret: null })).json["hasSecret"], false);
});

Deno.test("a channel of the API can't name the node's files or variables", async () => {
  const { ask } = setup();
  for (
    const field of ["urlFile", "urlEnv", "secretFile", "secretEnv", "caFile", "allowPrivate", "url"]
  ) {
    const { status, json } = await ask("PUT /alerts/channels/hook", {
      body: { ...HOOK, [field]: "ORRERY_X" },
    });
    assert.deepEqual([status, (json["errors"] as { path: string }[])[0]?.path], [400, field]);
  }
});

Deno.test("rules are shown as they can be sent, and keep their channels; the file's stay", async () => {
  const { ask } = setup();
  const status = async (request: string, body?: object) => (await ask(request, { body })).status;
  const silence = [{ from: "22:00", to: "06:30", days: ["fri"] }];
  const body = {
    on: ["queue.backlog"],
    channels: ["hook", "ops"],
    threshold: { age: "5m" },
    silence,
  };
  assert.equal(await status("PUT /alerts/rules/late", body), 409);
  await status("PUT /alerts/channels/hook", HOOK);
  const { source, ...shown } = (await ask("PUT /alerts/rules/late", { body })).json;
  assert.equal(await status("PUT /alerts/rules/late", shown), 200);
  assert.deepEqual((await ask("GET /alerts/rules")).json, { rules: [{ ...shown, source }] });
  assert.equal(await status("PUT /alerts/channels/ops", HOOK), 409);
  const deleted = [];
  for (
    const path of ["channels/ops", "channels/hook", "rules/late", "rules/late", "channels/hook"]
  ) {
    deleted.push(await status(`DELETE /alerts/${path}`));
  }
  assert.deepEqual(deleted, [409, 409, 200, 404, 200]);
});

Deno.test("a channel or webhook whose address gets no deliveries is stored with a warning", async () => {
  for (const allowPrivate of [false, true]) {
    const { ask } = setup({ webhooks: { allowHttp: false, secretFiles: false, allowPrivate } });
    for (const [n, host] of ["hooks.example", "127.0.0.1:9", "localhost", "[::1]"].entries()) {
      const url = `https://${host}/hidden`;
      const answers = [
        await ask("PUT /alerts/channels/hook", { body: { ...HOOK, url } }),
        await ask("POST /webhook", { body: { id: `w${n}`, url } }),
        await ask(`PUT /webhook/w${n}`, { body: { url } }),
      ];
      for (const { status, json } of answers) {
        assert.ok(status < 300);
        assert.equal(
          /webhooks\.allowPrivate/.test(String(json["warnings"])),
          n > 0 && !allowPrivate,
        );
      }
    }
  }
});
