/** A webhook and its sending together, with a real receiver. Time passes only between turns. */
import assert from "node:assert/strict";
import type { ActorId, ShardId } from "../../../runtime/ids.ts";
import { SECRET_STORE } from "../../../runtime/secrets/secrets_driver.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import type { AlertEvent } from "../../alert/event.ts";
import { contextOf, NOW_MS } from "../../job/testing/samples.ts";
import { webhookBehaviour } from "../behaviour.ts";
import { webhookActorId } from "../ids.ts";
import type { WebhookMessage } from "../messages.ts";
import { BACKLOG_MAX } from "../state.ts";
import { webhookEventSample, webhookSpec, webhookState } from "../testing/samples.ts";
import { WebhookDeliveryDriver } from "./delivery_driver.ts";

const MINUTE_MS = 60_000;

function setup() {
  const receiver = { refuses: /^bad/, requests: 0, taken: [] as string[] };
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    if (request.method === "GET") return new Response("welcome");
    const [{ subject, data }] = [await request.json()].flat();
    receiver.requests++;
    if (subject.startsWith("moved")) return Response.redirect(request.url, 301);
    if (receiver.refuses.test(subject)) return new Response("no such order", { status: 422 });
    receiver.taken.push(`${subject} ${data.version}`);
    return new Response(null);
  });
  const url = `http://127.0.0.1:${server.addr.port}`;
  const spec = webhookSpec({
    url,
    secret: { kind: "text", text: "a secret of enough characters" },
  });
  const hook = { state: webhookState({ spec }), nowMs: NOW_MS, logged: [] as unknown[] };
  const alerts: AlertEvent[] = [];
  const behaviour = webhookBehaviour({
    pauseAfterMs: 10 * MINUTE_MS,
    report: (event) => (alerts.push(event), []),
  });
  const kept = new Map<ActorId, Snapshot>();
  const receive = (message: WebhookMessage) => {
    const context = contextOf({ id: webhookActorId("in"), nowMs: hook.nowMs });
    const { state, effects, carries } = behaviour.receive(hook.state, message, context);
    hook.state = state;
    for (const draft of carries?.inserts ?? []) {
      kept.set(draft.id, { ...draft, shard: 0 as ShardId, version: 1 });
    }
    for (const effect of effects) {
      if (effect.kind !== "expiry-round") driver.perform(effect);
      else sent.resolve({ kind: "round-done", unexpiring: effect.unexpiring });
    }
  };
  let sent = Promise.withResolvers<WebhookMessage>();
  const clock = new VirtualClock(NOW_MS);
  const driver: WebhookDeliveryDriver = new WebhookDeliveryDriver({
    clock,
    log: (_level, _message, fields) => void hook.logged.push(fields?.["event"]),
    secrets: SECRET_STORE,
    open: (text) => text,
    allowPrivate: true,
    admission: { begin: () => true, end: () => {} },
    maySend: () => true,
    read: (ids) => Promise.resolve(ids.map((id) => kept.get(id))),
    send: (_id, message) => sent.resolve(message),
  });
  const pass = async (ms: number) => {
    const untilMs = hook.nowMs + ms;
    while ((hook.state.dueAtMs ?? Infinity) <= untilMs) {
      hook.nowMs = Math.max(hook.nowMs, hook.state.dueAtMs!);
      sent = Promise.withResolvers();
      receive({ kind: "wake" });
      receive(await sent.promise);
    }
    hook.nowMs = untilMs;
  };
  const news = (prefix: string, length: number, version = 1) => {
    const events = Array.from({ length }, (_, at) => webhookEventSample(prefix + at, version));
    receive({ kind: "news", events });
  };
  const dispose = () => server.shutdown();
  return { receiver, hook, alerts, kept, clock, pass, news, [Symbol.asyncDispose]: dispose };
}

Deno.test("a refused event holds up only its own job, and pauses nothing (webhook.WD1)", async () => {
  await using scene = setup();
  const { receiver, hook, news, pass } = scene;
  news("bad", 1);
  news("good", 120);
  news("bad", 1, 2);
  await pass(0);
  assert.equal(receiver.taken.splice(0).length, 120);
  await pass(20 * MINUTE_MS);
  news("later", 1);
  await pass(0);
  assert.deepEqual(receiver.taken.splice(0), ["later0 1"]);
  assert.match(hook.state.lastError?.message ?? "", /job bad0 .*answered 422: no such order/);
  assert.deepEqual(hook.logged, ["webhook.refused"]);
  receiver.refuses = /^$/;
  await pass(6 * MINUTE_MS);
  assert.deepEqual(receiver.taken, ["bad0 1", "bad0 2"]);
  assert.partialDeepStrictEqual(hook.state, { dueAtMs: null, lastError: null, lost: 0 });
});

Deno.test("a redirect delivers nothing, so its event is kept (webhook.WD2)", async () => {
  await using scene = setup();
  scene.news("moved", 1);
  await scene.pass(0);
  assert.match(scene.hook.state.lastError?.message ?? "", /answered 301/);
  assert.notEqual(scene.hook.state.dueAtMs, null);
});

Deno.test("more refused jobs than there are requests at once hold up no others", async () => {
  await using scene = setup();
  scene.news("bad", 20);
  scene.news("good", 110);
  await scene.pass(10_000);
  assert.equal(scene.receiver.taken.length, 110);
});

Deno.test("a webhook that can set no more jobs aside says so in its log, status and alert", async () => {
  await using scene = setup();
  const { receiver, hook, alerts, news, pass } = scene;
  const mixed = (from: number, to: number) => {
    for (let at = from; at < to; at++) {
      news(`good${at}-`, 1);
      news(`bad${at}-`, 1);
    }
  };
  mixed(0, 199);
  await pass(0);
  assert.deepEqual([hook.logged, alerts], [["webhook.refused"], []]);
  mixed(199, 300);
  await pass(MINUTE_MS);
  assert.ok(receiver.taken.length < 300);
  assert.deepEqual(hook.logged, ["webhook.refused", "webhook.stalled"]);
  const reason = /has stalled: .*200 jobs.*answered 422: no such order/;
  assert.match(hook.state.lastError?.message ?? "", reason);
  assert.deepEqual(alerts.map(({ status }) => status), ["firing"]);
  assert.match(alerts[0]!.message, reason);
  receiver.refuses = /^$/;
  await pass(5 * MINUTE_MS);
  assert.equal(receiver.taken.length, 600);
  assert.deepEqual(alerts.map(({ status }) => status), ["firing", "firing", "resolved"]);
  assert.match(alerts[1]!.message, /goes on/);
});

Deno.test("events that wait behind a long row of refused ones, or a refused batch, are logged", async () => {
  for (const [batch, refused] of [[1, 100], [10, 1]] as const) {
    await using scene = setup();
    const { hook, news, pass } = scene;
    hook.state = { ...hook.state, spec: { ...hook.state.spec, batch } };
    news("bad", refused);
    news("good", 20);
    await pass(5_000);
    assert.deepEqual(hook.logged, []);
    await pass(MINUTE_MS);
    assert.deepEqual(hook.logged, ["webhook.failing"]);
  }
});

Deno.test("a receiver that refuses everything gets few requests, and is paused", async () => {
  await using scene = setup();
  scene.news("bad", 50);
  await scene.pass(20 * MINUTE_MS);
  assert.deepEqual([scene.hook.state.paused, scene.hook.state.aside], ["failing", []]);
  assert.ok(scene.receiver.requests <= 8 * 12, String(scene.receiver.requests));
});

Deno.test("events that expire or find no room are told of in the log, once an hour", async () => {
  await using scene = setup();
  const { hook, kept, clock, news, pass } = scene;
  news("good", 2);
  await pass(1);
  assert.deepEqual(hook.logged, []);
  news("old", 2);
  kept.clear();
  await pass(1);
  assert.deepEqual([hook.state.lost, hook.logged], [2, ["webhook.lost"]]);
  hook.state = { ...hook.state, paused: "asked", next: hook.state.cursor + BACKLOG_MAX };
  news("more", 1);
  assert.deepEqual([hook.state.lost, hook.logged.length], [3, 1]);
  await clock.advance(60 * MINUTE_MS);
  news("still-more", 1);
  assert.deepEqual(hook.logged, ["webhook.lost", "webhook.lost"]);
});

Deno.test("a receiver that refuses an event now and then is told of in the log once an hour", async () => {
  await using scene = setup();
  const { receiver, hook, clock, news, pass } = scene;
  const stumble = async (round: number) => {
    receiver.refuses = /^bad/;
    news(`bad${round}-`, 1);
    news(`good${round}-`, 1);
    await pass(0);
    receiver.refuses = /^$/;
    await pass(5_000);
  };
  for (const round of [1, 2, 3]) await stumble(round);
  assert.deepEqual([receiver.taken.length, hook.logged], [6, ["webhook.refused"]]);
  await clock.advance(60 * MINUTE_MS);
  await stumble(4);
  assert.deepEqual(hook.logged, ["webhook.refused", "webhook.refused"]);
});
