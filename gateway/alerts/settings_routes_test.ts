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
