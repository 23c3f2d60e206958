/**
 * The metrics of remote workers. They describe the whole cluster, as `GET /workers` does, so every node has the same.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Metric, Sample } from "../../runtime/telemetry/meters.ts";
import type { WorkerList, WorkerRecord } from "../../services/workers/worker_service.ts";
import { handlerLabel, OTHER, PAIRS_SHOWN_MAX } from "./limits.ts";
import { sharedReading } from "./shared_reading.ts";

export function workerMetrics(list: () => Promise<WorkerList>, clock: Clock): Metric[] {
  const read = sharedReading(list, clock);
  const byWorker = (value: (record: WorkerRecord) => number) => async () =>
    sums("worker", (await read()).workers.map((one) => [one.worker.name ?? "", value(one)]));
  return [
    {
      kind: "gauge",
      name: "orrery_workers",
      help: "Workers that are connected to the cluster.",
      read: byWorker(() => 1),
    },
    {
      kind: "gauge",
      name: "orrery_worker_slots",
      help: "How many jobs the connected workers can run at once.",
      read: byWorker(({ worker }) => worker.concurrency ?? 0),
    },
    {
      kind: "gauge",
      name: "orrery_worker_running",
      help: "Jobs that the connected workers are running.",
      read: byWorker(({ running }) => running),
    },
    {
      kind: "gauge",
      name: "orrery_handler_workers",
      help: "Connected workers that have this handler.",
      read: async () => {
        const handlers = (await read()).workers.flatMap(({ worker }) => worker.handlers);
        return byHandler(handlers.map(({ name }) => [name, 1]));
      },
    },
    {
      kind: "gauge",
      name: "orrery_handler_workers_on_probation",
      help: "Connected workers that are on probation with this handler.",
      read: async () => {
        const names = (await read()).workers.flatMap(({ probation }) => probation);
        return byHandler(names.map((name) => [name, 1]));
      },
    },
    {
      kind: "gauge",
      name: "orrery_handler_unserved_jobs",
      help: "Due jobs that wait because no worker or node has their handler.",
      read: async () =>
        byHandler((await read()).unserved.map(({ name, waiting }) => [name, waiting])),
    },
  ];
}

function byHandler(values: readonly (readonly [string, number])[]): Sample[] {
  return sums("name", values.map(([name, value]) => [handlerLabel(name), value]));
}

/** Adds up the values of each text. Users choose these texts, so only the first ones get series of their own. */
function sums(label: string, values: readonly (readonly [string, number])[]): Sample[] {
  const totals = new Map<string, number>();
  for (const [text, value] of values) {
    const shown = totals.has(text) || totals.size < PAIRS_SHOWN_MAX ? text : OTHER;
    totals.set(shown, (totals.get(shown) ?? 0) + value);
  }
  return [...totals].map(([text, value]) => ({ labels: { [label]: text }, value }));
}
