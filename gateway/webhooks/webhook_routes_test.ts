import assert from "node:assert/strict";
import { keptEventId, webhookActorId } from "../../actors/webhook/ids.ts";
import { webhookEventSample } from "../../actors/webhook/testing/samples.ts";
import type { WebhookMessage } from "../../actors/webhook/messages.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Audit } from "../audit/audit.ts";
import { setup } from "../testing/setup.ts";
import { MADE_SECRET } from "../testing/webhooks.ts";
import { WebhookCache } from "../../services/webhooks/webhook_cache.ts";
import { webhookCreatedResponseSchema, webhookResponseSchema } from "./webhook_view.ts";

const BODY = { id: "in", url: "https://example.com/in" };

Deno.test("POST /webhook makes one, shows its secret that once, and refuses a second of its name", async () => {
  const { ask } = setup();
  const { status, json, headers } = await ask("POST /webhook", { body: BODY });
  assert.deepEqual([status, headers.get("location")], [201, "/webhook/in"]);
  assert.equal(webhookCreatedResponseSchema.safeParse(json).error, undefined);
  assert.deepEqual([json["signingSecret"], json["secret"], json["status"]], [
    MADE_SECRET,
    "stored",
    "active",
  ]);
  const shown = await ask("GET /webhook/in");
  assert.equal(webhookResponseSchema.safeParse(shown.json).error, undefined);
  const listed = await ask("GET /webhooks");
  assert.ok(!shown.text.includes("whsec_") && !listed.text.includes("whsec_"));
  assert.equal((await ask("POST /webhook", { body: BODY })).status, 409);
});

Deno.test("a secret that was given is in no answer; one in the environment is named by its place", async () => {
  const { ask } = setup();
  const secret = "a-secret-of-its-own-that-is-long";
  const made = await ask("POST /webhook", { body: { ...BODY, secret } });
  assert.deepEqual([made.status, made.json["signingSecret"]], [201, null]);
  assert.ok(!made.text.includes(secret));
  const { id: _, ...settings } = BODY;
  const put = await ask("PUT /webhook/in", {
    body: { ...settings, secretEnv: "ORRERY_WEBHOOK_IN" },
  });
  assert.deepEqual([put.status, put.json["secret"]], [200, "env:ORRERY_WEBHOOK_IN"]);
  const kept = await ask("PUT /webhook/in", { body: settings });
  assert.equal(kept.json["secret"], "env:ORRERY_WEBHOOK_IN");
});

Deno.test("what may not be sent to, or signed with, is refused with its path", async () => {
  const { ask } = setup({ webhooks: { allowHttp: false, secretFiles: false } });
  const wrong: [Record<string, unknown>, string][] = [
    [{ url: "http://example.com/" }, "url"],
    [{ url: "ftp://example.com/" }, "url"],
    [{ url: "https://user:pw@example.com/" }, "url"],
    [{ secret: "short" }, "secret"],
    [{ secret: "whsec_%%%" }, "secret"],
    [{ secretEnv: "ORRERY_STORE" }, "secretEnv"],
    [{ secretFile: "in" }, "secretFile"],
    [{ secretFile: "../key" }, "secretFile"],
    [{ secret: MADE_SECRET, secretEnv: "ORRERY_WEBHOOK_A" }, "secret"],
    [{ batch: 0 }, "batch"],
    [{ states: ["done"] }, "states[0]"],
    [{ id: "orrery.in" }, "id"],
  ];
  for (const [part, path] of wrong) {
    const { status, json } = await ask("POST /webhook", { body: { ...BODY, ...part } });
    const errors = json["errors"] as { path: string }[];
    assert.deepEqual([status, errors?.[0]?.path], [400, path], JSON.stringify(part));
  }
  for (const url of ["http://127.0.0.1:9/a", "http://localhost/", "http://[::1]/"]) {
    const id = `w${url.length}`;
    assert.equal((await ask("POST /webhook", { body: { id, url } })).status, 201, url);
  }
});

Deno.test("a webhook is paused, resumed, tested, deleted, and made again", async () => {
  const { ask } = setup();
  await ask("POST /webhook", { body: BODY });
  const status = async (request: string) => (await ask(request)).json["status"];
  assert.equal(await status("POST /webhook/in/pause"), "paused");
  assert.equal(await status("POST /webhook/in/resume"), "active");
  assert.deepEqual((await ask("POST /webhook/in/test")).json, { delivered: true, error: null });
  const { id: _, ...settings } = BODY;
  await ask("PUT /webhook/in", { body: { ...settings, url: "https://example.com/bad" } });
  assert.deepEqual((await ask("POST /webhook/in/test")).json, {
    delivered: false,
    error: "answered 500",
  });
  assert.equal((await ask("DELETE /webhook/in")).status, 200);
  for (const request of ["GET /webhook/in", "DELETE /webhook/in", "POST /webhook/in/test"]) {
    assert.equal((await ask(request)).status, 404, request);
  }
  assert.deepEqual((await ask("GET /webhooks")).json, { webhooks: [] });
  assert.equal((await ask("POST /webhook", { body: BODY })).status, 201);
});

Deno.test("a replay goes on with a number, or with the first event that came at a moment", async () => {
  const { ask, webhookSystem: system, clock } = setup();
  await ask("POST /webhook", { body: BODY });
  const id = webhookActorId("in");
  const tell = (message: WebhookMessage) =>
    system.ref<WebhookMessage, unknown>("webhook", id).ask(message);
  for (let at = 0; at < 5; at++) {
    system.nowMs = clock.wallMs() + at * 1_000;
    await tell({ kind: "news", events: [webhookEventSample(`job-${at}`)] });
  }
  await tell({
    kind: "sent",
    turn: 0,
    done: [1, 2, 3, 4, 5],
    expired: 0,
    unsent: [],
    failure: null,
  });
  const waiting = async (body: unknown) =>
    (await ask("POST /webhook/in/replay", { body })).json["waiting"];
  assert.equal(await waiting({ sequence: 4 }), 2);
  assert.equal(await waiting({ from: new Date(clock.wallMs() + 1_500).toISOString() }), 3);
  system.remove(keptEventId(id, 1));
  assert.equal(await waiting({ from: "1999-01-01T00:00:00Z" }), 4);
  assert.equal(await waiting({ sequence: 99 }), 0);
  const both = { sequence: 1, from: "1999-01-01T00:00:00Z" };
  assert.equal((await ask("POST /webhook/in/replay", { body: both })).status, 400);
});

Deno.test("a webhook that is busy, or does not answer, is told as such", async () => {
  const { ask, webhookSystem } = setup();
  await ask("POST /webhook", { body: BODY });
  webhookSystem.nextAskOutcomes.push("busy", "deadline");
  assert.equal((await ask("POST /webhook/in/pause")).status, 503);
  assert.equal((await ask("POST /webhook/in/pause")).status, 504);
});

Deno.test("the book knows what is stored, takes no older news, and forgets what was deleted and swept (settings.SE1)", async () => {
  const { ask, webhookSystem: system } = setup();
  await ask("POST /webhook", { body: { ...BODY, queues: ["mail*"] } });
  const cache = new WebhookCache();
  assert.ok(cache.isEmpty);
  await cache.stored.load(system);
  assert.deepEqual(cache.matching(webhookEventSample()), ["in"]);
  const news = webhookEventSample();
  assert.deepEqual(cache.matching({ ...news, job: { ...news.job, queue: "web" } }), []);
  const old = await system.read(webhookActorId("in"));
  await ask("DELETE /webhook/in");
  await cache.stored.load(system);
  assert.ok(cache.isEmpty);
  cache.publish(old!);
  assert.ok(cache.isEmpty);
  system.remove(webhookActorId("in"));
  await cache.stored.load(system);
  assert.deepEqual(cache.list(), []);
});

/** A webhook for which three events wait, one a second, from ten seconds ago. */
async function withWaitingEvents() {
  const test = setup();
  const { ask, webhookSystem: system, clock } = test;
  await ask("POST /webhook", { body: BODY });
  const webhook = system.ref<WebhookMessage, unknown>("webhook", webhookActorId("in"));
  for (let at = 0; at < 3; at++) {
    system.nowMs = clock.wallMs() - 10_000 + at * 1_000;
    await webhook.ask({ kind: "news", events: [webhookEventSample(`job-${at}`)] });
  }
  return { ...test, waiting: async () => (await ask("GET /webhook/in")).json.waiting };
}

Deno.test("a replay from the future is refused, and one that skips events says so, also in a dry run", async () => {
  const { ask, clock, waiting } = await withWaitingEvents();
  const replay = (inMs: number, more = {}) =>
    ask("POST /webhook/in/replay", {
      body: { from: new Date(clock.wallMs() + inMs).toISOString(), ...more },
    });
  const future = await replay(3_600_000);
  assert.deepEqual([future.status, await waiting()], [400, 3]);
  assert.match(future.text, /in the future/);
  assert.equal((await replay(-20_000, { dryRun: true })).json.warnings, undefined);
  assert.match((await replay(-8_500, { dryRun: true })).text, /skips 2 events/);
  assert.equal(await waiting(), 3);
  assert.match((await replay(-8_500)).text, /skips 2 events/);
  assert.equal(await waiting(), 1);
});

Deno.test("a replay that is repeated with its Idempotency-Key isn't done again", async () => {
  const { ask, waiting } = await withWaitingEvents();
  const replay = { body: { sequence: 1 }, headers: { "idempotency-key": "a" } };
  await ask("POST /webhook/in/replay", replay);
  await ask("POST /webhook/in/replay", { body: { sequence: 4 } });
  const { status, json } = await ask("POST /webhook/in/replay", replay);
  assert.deepEqual([status, json.waiting, await waiting()], [200, 0, 0]);
});

Deno.test("a repetition is not done if the first outcome is unknown, but if nothing was changed", async () => {
  const { ask, webhookSystem, waiting } = await withWaitingEvents();
  const replay = (key: string) =>
    ask("POST /webhook/in/replay", { body: { sequence: 4 }, headers: { "idempotency-key": key } });
  webhookSystem.nextAskOutcomes.push("deadline", "busy");
  assert.deepEqual([(await replay("a")).status, (await replay("b")).status], [504, 503]);
  const { status, json } = await replay("a");
  assert.deepEqual([status, json.repeatable, await waiting()], [504, false, 3]);
  assert.deepEqual([(await replay("b")).status, await waiting()], [200, 0]);
});

Deno.test("the audit log tells a replay's dry run from a replay", async () => {
  const lines: string[] = [];
  const sink = (line: unknown) => void lines.push(JSON.stringify(line));
  const { ask } = setup({ audit: new Audit({ clock: new VirtualClock(0), sink }) });
  await ask("POST /webhook", { body: BODY });
  for (const dryRun of [true, false]) {
    await ask("POST /webhook/in/replay", { body: { sequence: 1, dryRun } });
  }
  assert.deepEqual(lines.slice(1).map((line) => line.includes('"dryRun":true')), [true, false]);
});
