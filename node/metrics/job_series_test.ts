import assert from "node:assert/strict";
import { JobSeriesRegistry } from "./job_series.ts";
import { OTHER, PAIRS_SHOWN_MAX, QUEUES_SHOWN_MAX } from "./limits.ts";

Deno.test("of() finds one series per queue and name", () => {
  const registry = new JobSeriesRegistry();
  const series = registry.of("mail", "send");
  assert.equal(registry.of("mail", "send"), series);
  assert.notEqual(registry.of("mail", "sort"), series);
  assert.notEqual(registry.of("sms", "send"), series);
  assert.deepEqual([series.queue, series.name], ["mail", "send"]);
});

Deno.test("of() counts excess names as other, queue by queue, and keeps existing series (node.JS1, node.JS2)", () => {
  const registry = new JobSeriesRegistry();
  for (let at = 0; at < PAIRS_SHOWN_MAX; at++) registry.of("mail", `job-${at}`);
  const beyond = registry.of("mail", "one-more");
  assert.deepEqual([beyond.queue, beyond.name], ["mail", OTHER]);
  assert.equal(registry.of("mail", "another"), beyond);
  assert.equal(registry.of("mail", "job-3").name, "job-3");
  assert.equal(registry.of("sms", "send").name, OTHER, "a new queue is shown, its names are not");
});

Deno.test("the names that Celery's workers invent for remote control share one series", () => {
  const registry = new JobSeriesRegistry();
  for (let at = 0; at < 2 * PAIRS_SHOWN_MAX; at++) {
    registry.of("celery.pidbox", `celery-control:${at.toString(16).padStart(12, "0")}`);
  }
  registry.of("celery", "celery:shop.export");
  registry.of("celery", "celery-control:mine");
  assert.deepEqual(
    registry.all().map(({ name }) => name),
    ["celery-control:*", "celery:shop.export", "celery-control:mine"],
  );
});

Deno.test("the number of series is bounded for any input, and no count is lost (node.JS1)", () => {
  const registry = new JobSeriesRegistry();
  const events = 20_000;
  for (let at = 0; at < events; at++) {
    registry.of(`queue-${at % 700}`, `name-${at % 901}`).transitions.completed++;
  }
  assert.ok(
    registry.all().length <= PAIRS_SHOWN_MAX + QUEUES_SHOWN_MAX + 1,
    `${registry.all().length}`,
  );
  const sum = registry.all().reduce((total, series) => total + series.transitions.completed, 0);
  assert.equal(sum, events);
  const labels = new Set(registry.all().map(({ queue, name }) => JSON.stringify([queue, name])));
  assert.equal(labels.size, registry.all().length, "no two with the same labels");
});

Deno.test("configured queues have series of their own, however many came before", () => {
  const registry = new JobSeriesRegistry(["billing"]);
  for (let at = 0; at < 2 * QUEUES_SHOWN_MAX; at++) registry.queueOf(`queue-${at}`);
  assert.equal(registry.queueOf("billing"), "billing");
  assert.equal(registry.queueOf("late"), OTHER);
});

Deno.test("a queue that is named other is counted with those that have no series of their own", () => {
  const registry = new JobSeriesRegistry();
  registry.of(OTHER, "send");
  for (let at = 0; at < QUEUES_SHOWN_MAX; at++) registry.queueOf(`queue-${at}`);
  assert.equal(registry.of("late", "send"), registry.of(OTHER, "send"));
});
