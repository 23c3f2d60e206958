import assert from "node:assert/strict";
import type { ShardId } from "../../runtime/ids.ts";
import type { AlertEvent } from "../alert/event.ts";
import { contextOf, NOW_MS } from "../job/testing/samples.ts";
import { webhookActorId } from "./ids.ts";
import { webhookEventSample, webhookSpec, webhookState } from "./testing/samples.ts";
import { webhookBehaviour } from "./behaviour.ts";
import { decodeEvent, decodeWebhook, draftOfWebhook } from "./codec.ts";
import type { DeliveryFailure, DeliveryResult, WebhookMessage } from "./messages.ts";
import { ASIDE_EVENTS_MAX, BACKLOG_MAX, type WebhookState } from "./state.ts";

const HOUR_MS = 3_600_000;
const FAILURE: DeliveryFailure = { message: "answered 500", retryAfterMs: null, gone: false };

function setup(state: WebhookState = webhookState()) {
  const alerts: AlertEvent[] = [];
  const behaviour = webhookBehaviour({
    pauseAfterMs: HOUR_MS,
    report: (event) => {
      alerts.push(event);
      return [];
    },
  });
  const hook = {
    state,
    alerts,
    receive(message: WebhookMessage, nowMs = NOW_MS) {
      const context = contextOf({ id: webhookActorId("in"), nowMs });
      const step = behaviour.receive(hook.state, message, context);
      hook.state = step.state;
      return step;
    },
    /** `count` more events. */
    news: (count: number, nowMs = NOW_MS) =>
      hook.receive({
        kind: "news",
        events: Array.from({ length: count }, (_, at) => webhookEventSample(`job-${at}`)),
      }, nowMs),
    sent: (part: Partial<DeliveryResult>, nowMs = NOW_MS) =>
      hook.receive({
        kind: "sent",
        turn: hook.state.turn,
        done: [],
        expired: 0,
        unsent: [],
        failure: null,
        ...part,
      }, nowMs),
  };
  return hook;
}

const placeOf = ({ cursor, next, ahead, dueAtMs }: WebhookState) => [cursor, next, ahead, dueAtMs];

Deno.test("events are kept in the commit that numbers them, and sent at once (webhook.WH1)", () => {
  const hook = setup();
  const { carries, reply } = hook.news(2);
  assert.deepEqual(carries?.inserts?.map(({ id }) => id), ["in@webhook-1", "in@webhook-2"]);
  const [first] = carries?.inserts ?? [];
  const stored = { ...first!, shard: 0 as ShardId, version: 1 };
  assert.deepEqual(decodeEvent(stored), webhookEventSample("job-0"));
  assert.deepEqual([reply, placeOf(hook.state)], [{ kind: "done" }, [1, 3, [], NOW_MS]]);
  const { effects, state } = hook.receive({ kind: "wake" });
  const { spec, turn } = state;
  const nothingAside = { retried: [], aside: [], tries: 0 };
  assert.deepEqual(effects, [{ kind: "deliver", spec, turn, sequences: [1, 2], ...nothingAside }]);
  assert.equal(state.dueAtMs, NOW_MS, "it stays due until it is known what came of it");
});

Deno.test("the cursor passes what was taken without a gap; what was taken beyond is not sent again (webhook.WH2)", () => {
  const hook = setup();
  hook.news(5);
  hook.sent({ done: [1, 4], failure: FAILURE });
  assert.deepEqual(placeOf(hook.state).slice(0, 3), [2, 6, [4]]);
  const { effects } = hook.receive({ kind: "wake" });
  assert.deepEqual(effects.map((one) => "sequences" in one && one.sequences), [[2, 3, 5]]);
  hook.sent({ done: [3, 2, 5] });
  assert.deepEqual(placeOf(hook.state), [6, 6, [], null]);
});

Deno.test("failures are tried again ever later, as late as the receiver asks, until one is taken", () => {
  const hook = setup();
  hook.news(1);
  const delays = Array.from({ length: 12 }, () => {
    hook.sent({ failure: FAILURE });
    return hook.state.dueAtMs! - NOW_MS;
  });
  assert.deepEqual(delays.slice(0, 4), [1_000, 2_000, 4_000, 8_000]);
  assert.equal(delays.at(-1), 300_000);
  hook.sent({ failure: { ...FAILURE, retryAfterMs: 600_000 } });
  assert.equal(hook.state.dueAtMs, NOW_MS + 600_000);
  hook.news(1);
  assert.equal(hook.state.dueAtMs, NOW_MS + 600_000, "news do not hurry it");
  hook.sent({ done: [1] });
  assert.deepEqual([hook.state.tries, hook.state.failingSinceMs, hook.state.lastError], [
    0,
    null,
    null,
  ]);
  assert.equal(hook.state.dueAtMs, NOW_MS);
});

Deno.test("who fails for too long, or is gone, is paused and alerted; resumed, it is sent what waited", () => {
  const hook = setup();
  hook.news(1);
  hook.sent({ failure: FAILURE });
  hook.sent({ failure: FAILURE }, NOW_MS + HOUR_MS - 1);
  assert.equal(hook.state.paused, null);
  hook.sent({ failure: FAILURE }, NOW_MS + HOUR_MS);
  assert.deepEqual([hook.state.paused, hook.state.dueAtMs], ["failing", null]);
  hook.news(1);
  assert.equal(hook.state.dueAtMs, null);
  hook.receive({ kind: "resume" }, NOW_MS + HOUR_MS);
  assert.deepEqual(placeOf(hook.state), [1, 3, [], NOW_MS + HOUR_MS]);
  assert.deepEqual(hook.alerts.map(({ status, labels }) => [status, labels]), [
    ["firing", { webhook: "in" }],
    ["resolved", { webhook: "in" }],
  ]);
  hook.sent({ failure: { ...FAILURE, gone: true } });
  assert.equal(hook.state.paused, "failing");
});

Deno.test("what was under way when it was told to go on elsewhere counts no more (webhook.WH3)", () => {
  const hook = setup();
  hook.news(5);
  const { turn } = hook.state;
  hook.sent({ done: [1, 2, 3, 4, 5] });
  hook.receive({ kind: "seek", sequence: 2 });
  const before = hook.state;
  assert.deepEqual(placeOf(before), [2, 6, [], NOW_MS]);
  assert.equal(hook.sent({ turn, done: [2, 3, 4, 5] }).state, before);
  hook.receive({ kind: "seek", sequence: 99 });
  assert.deepEqual(placeOf(hook.state), [6, 6, [], null]);
});

Deno.test("beyond the bound the oldest events are given up and counted (webhook.WH4), as are expired ones", () => {
  const full = webhookState({ next: BACKLOG_MAX + 1, ahead: [2], dueAtMs: NOW_MS });
  const hook = setup(full);
  hook.news(3);
  assert.deepEqual([hook.state.cursor, hook.state.lost, hook.state.ahead], [4, 2, []]);
  hook.sent({ done: [4, 5], expired: 1 });
  assert.deepEqual([hook.state.cursor, hook.state.lost], [6, 3]);
});

Deno.test("a pause holds everything back; settings replace one another, a secret stays unless there is another", () => {
  const hook = setup();
  hook.receive({ kind: "pause" });
  hook.news(1);
  assert.equal(hook.state.dueAtMs, null);
  const { name: _, ...terms } = webhookSpec({ url: "https://example.org/" });
  const { carries } = hook.receive({ kind: "put", spec: { ...terms, secret: null } });
  assert.deepEqual(hook.state.spec, webhookSpec({ url: "https://example.org/" }));
  assert.deepEqual(JSON.parse(carries?.body ?? ""), hook.state.spec);
  hook.receive({ kind: "resume" });
  assert.equal(hook.state.dueAtMs, NOW_MS);
});

Deno.test("a deleted webhook takes nothing; another of its name goes on with its numbers", () => {
  const hook = setup();
  hook.news(2);
  hook.receive({ kind: "delete" });
  assert.deepEqual(hook.news(1).reply, { kind: "missing" });
  assert.equal(hook.state.dueAtMs, null);
  const { name: _, ...spec } = webhookSpec();
  assert.deepEqual(hook.receive({ kind: "put", spec }).reply, { kind: "done" });
  assert.deepEqual(placeOf(hook.state), [3, 3, [], null]);
});

Deno.test("a webhook reads back as it was written", () => {
  const state = webhookState({ next: 9, cursor: 3, ahead: [5], dueAtMs: 7, tries: 2, lost: 1 });
  const snapshot = { ...draftOfWebhook(state), shard: 0 as ShardId, version: 1 };
  assert.deepEqual(decodeWebhook(snapshot), state);
  assert.throws(() => decodeWebhook({ ...snapshot, head: "{}" }), { code: "corrupt" });
});

const REFUSED = { jobId: "job-0", sequences: [1], isRefused: true };

Deno.test("an event is set aside only beside a success, and while there is room (webhook.WH5)", () => {
  const hook = setup();
  hook.news(2);
  hook.sent({ unsent: [REFUSED], failure: FAILURE });
  assert.deepEqual([hook.state.cursor, hook.state.aside, hook.state.tries], [1, [], 1]);
  hook.sent({ done: [2], unsent: [REFUSED], failure: FAILURE });
  assert.deepEqual([placeOf(hook.state), hook.state.tries], [[3, 3, [], NOW_MS + 1_000], 0]);
  hook.news(ASIDE_EVENTS_MAX);
  assert.equal(hook.state.dueAtMs, NOW_MS, "news don't wait for the retry");
  const sequences = Array.from({ length: ASIDE_EVENTS_MAX }, (_, at) => at + 3);
  hook.sent({ unsent: [{ jobId: "job-0", sequences, isRefused: false }] });
  assert.deepEqual([hook.state.cursor, hook.state.tries], [ASIDE_EVENTS_MAX + 2, 1]);
  assert.equal(hook.state.aside[0]?.sequences.length, ASIDE_EVENTS_MAX);
  assert.match(hook.alerts[0]?.message ?? "", /delivery to in has stalled: .*1,000 events/);
  assert.match(hook.state.lastError?.message ?? "", /too many events wait behind refused ones/);
});

Deno.test("an older version finds its cursor at the first event that is aside, and may move it", () => {
  const hook = setup();
  hook.news(3);
  hook.sent({ done: [2, 3], unsent: [REFUSED], failure: FAILURE });
  const snapshot = { ...draftOfWebhook(hook.state), shard: 0 as ShardId, version: 1 };
  assert.deepEqual(decodeWebhook(snapshot), hook.state);
  const stored = JSON.parse(snapshot.head);
  assert.deepEqual([stored.cursor, stored.ahead], [1, []]);
  for (const change of [{ cursor: 2 }, { cursor: 1, turn: stored.turn + 1 }]) {
    const { cursor, aside } = decodeWebhook({
      ...snapshot,
      head: JSON.stringify({ ...stored, ...change }),
    });
    assert.deepEqual([cursor, aside], [change.cursor, []]);
  }
});

Deno.test("a receiver that takes events between its failures is not paused", () => {
  const hook = setup();
  hook.news(3);
  const failure = { ...FAILURE, retryAfterMs: 1_000 };
  hook.sent({ done: [1], failure });
  hook.sent({ done: [2], failure }, NOW_MS + HOUR_MS);
  assert.equal(hook.state.paused, null);
});

/** A webhook whose first event has been refused for an hour, while it took the second. */
function refusedForAnHour() {
  const hook = setup();
  hook.news(2);
  hook.sent({ done: [2], unsent: [REFUSED], failure: FAILURE });
  hook.sent({ unsent: [REFUSED], failure: FAILURE }, NOW_MS + HOUR_MS - 1);
  assert.equal(hook.alerts.length, 0);
  hook.sent({ unsent: [REFUSED], failure: FAILURE }, NOW_MS + HOUR_MS);
  return hook;
}

const alertsOf = ({ alerts }: ReturnType<typeof setup>) =>
  alerts.map(({ status, closes }) => closes ? "closed" : status);

Deno.test("an event that is refused for too long is one alert, and pauses nothing", () => {
  const hook = refusedForAnHour();
  hook.news(1, NOW_MS + 2 * HOUR_MS);
  hook.sent({ done: [3] }, NOW_MS + 2 * HOUR_MS);
  hook.sent({ unsent: [REFUSED], failure: FAILURE }, NOW_MS + 3 * HOUR_MS);
  assert.deepEqual([alertsOf(hook), hook.state.paused], [["firing"], null]);
  assert.equal(hook.alerts[0]?.kind, "webhook.paused");
  assert.match(hook.alerts[0].message, /in goes on, .*job job-0 are set aside: answered 500/);
});

type Ending = [status: string, message: RegExp, end: (hook: ReturnType<typeof setup>) => unknown];

const ENDINGS_OF_ANY: readonly Ending[] = [
  ["closed", /^delivery to in was paused by hand/, (hook) => hook.receive({ kind: "pause" })],
  ["closed", /^in was deleted$/, (hook) => hook.receive({ kind: "delete" })],
];

function assertEndings(raise: () => ReturnType<typeof setup>, endings: readonly Ending[]): void {
  for (const [status, message, end] of [...ENDINGS_OF_ANY, ...endings]) {
    const hook = raise();
    end(hook);
    assert.deepEqual(alertsOf(hook), ["firing", status], String(end));
    assert.match(hook.alerts[1]!.message, message);
  }
}

Deno.test("that alert says how it ends, and is closed unless something was repaired", () => {
  const spec = webhookSpec({ url: "https://example.com/other" });
  assertEndings(refusedForAnHour, [
    ["resolved", /has accepted/, (hook) => hook.sent({ done: [1] })],
    ["closed", /were dropped/, (hook) => hook.sent({ done: [1], expired: 1 })],
    ["closed", /skipped/, (hook) => hook.receive({ kind: "seek", sequence: 3 })],
    ["resolved", /replay.* again$/, (hook) => hook.receive({ kind: "seek", sequence: 1 })],
    ["resolved", /resumed.* again$/, (hook) => hook.receive({ kind: "resume" })],
    ["resolved", /changed.* again$/, (hook) => hook.receive({ kind: "put", spec })],
    ["firing", /is paused/, (hook) => hook.sent({ failure: { ...FAILURE, gone: true } })],
  ]);
});

Deno.test("the alert of a webhook that has paused itself says how it ends", () => {
  const paused = () => {
    const hook = setup();
    hook.news(1);
    hook.sent({ failure: { ...FAILURE, gone: true } });
    return hook;
  };
  assertEndings(paused, [
    ["resolved", /is no longer paused/, (hook) => hook.receive({ kind: "resume" })],
  ]);
});

Deno.test("after a resume, a refused event has its whole time again", () => {
  const hook = refusedForAnHour();
  hook.receive({ kind: "resume" }, NOW_MS + HOUR_MS);
  hook.sent({ unsent: [REFUSED], failure: FAILURE }, NOW_MS + 2 * HOUR_MS - 1);
  assert.deepEqual(alertsOf(hook), ["firing", "resolved"]);
  hook.sent({ unsent: [REFUSED], failure: FAILURE }, NOW_MS + 2 * HOUR_MS);
  assert.deepEqual(alertsOf(hook), ["firing", "resolved", "firing"]);
});

Deno.test("the waiting events of 0.10.0 lose their expiry, and those beyond the bound get one (webhook.WH6)", () => {
  const draft = draftOfWebhook(webhookState({ cursor: 5, next: 8, paused: "asked" }));
  const { unexpiring: _, roundAtMs: _at, ...old } = JSON.parse(draft.head);
  const head = JSON.stringify(old);
  const hook = setup(decodeWebhook({ ...draft, head, shard: 0 as ShardId, version: 1 }));
  const round = () => {
    const [effect] = hook.receive({ kind: "wake" }).effects;
    assert.ok(effect?.kind === "expiry-round");
    hook.receive({ kind: "round-done", unexpiring: effect.unexpiring });
    assert.equal(hook.state.roundAtMs, null);
    return effect.events.map(({ sequence, isWaiting }) => `${sequence} ${isWaiting}`);
  };
  assert.equal(hook.news(1).carries?.inserts?.[0]?.index.expireAtMs, null);
  assert.deepEqual(round(), ["5 true", "6 true", "7 true"]);
  hook.state = { ...hook.state, next: 5 + BACKLOG_MAX };
  hook.news(2);
  assert.deepEqual(round(), ["5 false", "6 false"]);
});
