import assert from "node:assert/strict";
import type { NumberMetric } from "../../runtime/telemetry/meters.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import type { WorkerList } from "../../services/workers/worker_service.ts";
import { PAIRS_SHOWN_MAX } from "./limits.ts";
import { workerMetrics } from "./worker_metrics.ts";

Deno.test("the remote control of many Celery workers leaves the labels to their tasks", async () => {
  const controls = Array.from(
    { length: PAIRS_SHOWN_MAX },
    (_, at) => `celery-control:${at.toString(16).padStart(12, "0")}`,
  );
  const workers = [...controls, "celery:shop.export"]
    .map((name) => ({ worker: { handlers: [{ name }] } }));
  const list = () => Promise.resolve({ workers } as unknown as WorkerList);
  const metric = workerMetrics(list, new VirtualClock(0))
    .find(({ name }) => name === "orrery_handler_workers") as NumberMetric;
  assert.deepEqual(await metric.read(), [
    { labels: { name: "celery-control:*" }, value: PAIRS_SHOWN_MAX },
    { labels: { name: "celery:shop.export" }, value: 1 },
  ]);
});
