import assert from "node:assert/strict";
import { contextOf, jobEventOf, jobIn, NOW_MS, specOf } from "../job/testing/samples.ts";
import { matchesFilter, type WebhookFilter } from "./filter.ts";
import { isWebhookId, keptEventId, webhookActorId, webhookEventId } from "./ids.ts";
import { webhookEventOf } from "./event.ts";
import { webhookEventSample } from "./testing/samples.ts";

const ALL: WebhookFilter = { states: [], queues: [], names: [], tags: [], progress: false };

Deno.test("webhookEventOf() tells a change of state, without payload and result (webhook.NW2)", () => {
  const before = jobIn("running");
  const spec = specOf({ payload: '"secret-in"' });
  const after = jobIn("completed", { spec, result: '"secret-out"' });
  const event = webhookEventOf(jobEventOf({ before, after, version: 7 }));
  const { id, state, before: was, version } = event!.job;
  assert.deepEqual([id, state, was, version], ["job-1", "completed", "running", 7]);
  assert.ok(!JSON.stringify(event).includes("secret"));
  assert.deepEqual(webhookEventOf(jobEventOf({ before, after, version: 7 })), event);
});

Deno.test("webhookEventOf() tells progress apart, and nothing of what is neither, or the program's own (webhook.NW3)", () => {
  const before = jobIn("running");
  const after = { ...before, progress: 40 };
  assert.equal(webhookEventOf(jobEventOf({ before, after }))?.progressOnly, true);
  assert.equal(
    webhookEventOf(jobEventOf({ before, after: { ...before, checkpoint: "1" } })),
    undefined,
  );
  const spec = specOf({ queue: "orrery.alerts" });
  const own = { before: jobIn("running", { spec }), after: jobIn("completed", { spec }) };
  assert.equal(webhookEventOf(jobEventOf(own)), undefined);
});

Deno.test("webhookEventOf() leaves out Celery's remote control, but no other job of its queue", () => {
  const isTold = (name: string) => {
    const payload = '{"ids":["7"],"exchange":"celery.pidbox"}';
    const spec = specOf({ name, payload, queue: "celery.revocations" });
    const change = { before: jobIn("running", { spec }), after: jobIn("completed", { spec }) };
    return webhookEventOf(jobEventOf(change)) !== undefined;
  };
  assert.deepEqual(["noop", "echo"].map(isTold), [false, true]);
});

Deno.test("matchesFilter() asks for a state, and for patterns of queue, name and tag", () => {
  const news = webhookEventSample();
  const cases: [Partial<WebhookFilter>, boolean][] = [
    [{}, true],
    [{ states: ["completed", "failed"] }, true],
    [{ states: ["failed"] }, false],
    [{ queues: ["other", "mail.*"] }, true],
    [{ queues: ["mail"] }, false],
    [{ names: ["send"], tags: ["e*"] }, true],
    [{ names: ["send"], tags: ["us"] }, false],
  ];
  for (const [part, expected] of cases) {
    assert.equal(matchesFilter({ ...ALL, ...part }, news), expected, JSON.stringify(part));
  }
  const progress = { ...news, progressOnly: true };
  assert.deepEqual([
    matchesFilter(ALL, progress),
    matchesFilter({ ...ALL, progress: true }, progress),
  ], [
    false,
    true,
  ]);
});

Deno.test("ids of news differ between lives of a job's id, and none can be a user's job", () => {
  const hook = webhookActorId("in");
  const first = webhookEventId(contextOf().id, { createdAtMs: NOW_MS, version: 3 });
  const again = webhookEventId(contextOf().id, { createdAtMs: NOW_MS + 1, version: 3 });
  assert.notEqual(first, again);
  for (const id of [hook, keptEventId(hook, 40), first]) assert.ok(isWebhookId(id), id);
  for (const id of ["webhook", "a@webhooks", "order-7/news"]) assert.ok(!isWebhookId(id), id);
});

Deno.test("a filter for failed jobs lets through those that a deadline has cancelled", () => {
  const news = webhookEventSample();
  const matches = (name: string, state: "failed" | "completed") => {
    const job = { ...news.job, state: "cancelled", error: { name, message: "" } } as const;
    return matchesFilter({ ...ALL, states: [state] }, { ...news, job });
  };
  assert.equal(matches("JobDeadlineExceeded", "failed"), true);
  assert.equal(matches("JobDeadlineExceeded", "completed"), false);
  assert.equal(matches("Error", "failed"), false);
});
