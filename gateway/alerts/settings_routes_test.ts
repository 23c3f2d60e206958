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

Deno.test("a rule is stored with a warning for each part that can have no effect", async () => {
  const { ask } = setup();
  const cases: [object, RegExp][] = [
    [{ on: ["failure-rate"], match: { name: "fail" } }, /^match\.name: events of failure-rate /],
    [{ on: ["job.failed", "node.lost"], match: { queue: "mail" } }, /events of node\.lost have no/],
    [{ on: ["source.backlog"], threshold: { age: "5m" } }, /^threshold\.depth: .*,threshold\.age/],
    [{ on: ["store.down"], threshold: { count: 3 } }, /^threshold\.count: .* after the outage/],
    [{ on: ["store.down"] }, /^undefined$/],
    [{ on: ["job.failed"], match: { name: "fail", tag: "eu" } }, /^undefined$/],
    [{ on: ["queue.backlog"], match: { queue: "mail" }, threshold: { age: "5m" } }, /^undefined$/],
  ];
  for (const [rule, expected] of cases) {
    const body = { ...rule, channels: ["ops"] };
    const { status, json } = await ask("PUT /alerts/rules/r", { body });
    assert.equal(status, 200);
    assert.match(String(json["warnings"]), expected);
  }
});

Deno.test("a change of a mail channel keeps what it leaves out, and warns of a bare password", async () => {
  const { ask } = setup();
  const put = async (body: object) =>
    (await ask("PUT /alerts/channels/mail", { body: { type: "email", ...body } })).json;
  const [from, to] = ["orrery@example.com", ["ops@example.com"]];
  const url = "smtp://orrery@mail.example:587";
  await put({ url, secret: "hidden", from, to: ["dev@example.com"], requireTls: true });
  const changed = await put({ from, to });
  assert.partialDeepStrictEqual(changed, { to, requireTls: true, hasSecret: true });
  assert.equal(changed["warnings"], undefined);
  assert.equal((await put({ from, to, secret: "hidden" }))["requireTls"], true);
  const bare = await put({ requireTls: false });
  assert.partialDeepStrictEqual(bare, { from, to, requireTls: false });
  assert.match(String(bare["warnings"]), /password is sent unencrypted .* requireTls/);
  assert.equal((await put({ type: "slack", url: "https://chat.example" }))["to"], undefined);
});

Deno.test("a mail password needs TLS, unless requireTls was turned off for it and its server", async () => {
  const { ask } = setup();
  const put = async (body: object) =>
    (await ask("PUT /alerts/channels/mail", { body: { type: "email", ...body } })).json.requireTls;
  const [url, secret] = ["smtp://orrery@mail.example", "hidden"];
  assert.equal(await put({ url, from: "a@b", to: ["c@d"] }), false);
  assert.equal(await put({ requireTls: false }), false);
  assert.equal(await put({ secret }), true);
  assert.equal(await put({ requireTls: false }), false);
  assert.equal(await put({ url, secret: "rotated" }), false);
  assert.equal(await put({ url: "smtp://orrery@other.example", secret }), true);
});
