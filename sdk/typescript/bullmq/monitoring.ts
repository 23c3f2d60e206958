/**
 * Monitoring: BullMQ's metrics and its list of workers, from the node's own.
 * @module
 */
import { Buffer } from "node:buffer";
import { warnOnce } from "./differences.ts";
import type { Link } from "./link.ts";
import type { FinishedStatus, Metrics } from "./options.ts";
import type { QueueBase } from "./queue_base.ts";

const MINUTE_MS = 60_000;
/** From the finest steps to the coarsest. */
const RANGES = ["hour", "day", "week"] as const;

/** One count for each finished minute since the first job, the latest first. */
export async function metricsOf({ client, queue }: Link, type: FinishedStatus): Promise<Metrics> {
  warnOnce("metrics");
  const histories = await Promise.all(RANGES.map((range) => client.history({ range, queue })));
  const minuteOf = (at: string) => Math.floor(Date.parse(at) / MINUTE_MS);
  const now = minuteOf(histories[0]!.points.at(-1)!.at);
  // By age in minutes. What finer steps don't account for is spread over the other minutes of a step.
  const counts: number[] = [];
  for (const { points, step } of histories) {
    for (const point of [...points].reverse()) {
      const end = now - minuteOf(point.at) + 1;
      let left = Math.max(
        0,
        point[type] - sum(counts.slice(Math.max(0, end - step / MINUTE_MS), end)),
      );
      while (counts.length < end) {
        counts.push(Math.ceil(left / (end - counts.length)));
        left -= counts.at(-1)!;
      }
    }
  }
  while (counts.at(-1) === 0) counts.pop();
  const data = counts.slice(1);
  const meta = {
    count: sum(counts),
    prevTS: counts.length && now * MINUTE_MS,
    prevCount: sum(data),
  };
  return { meta, data, count: data.length };
}

/** With the fields of Redis' `CLIENT LIST` that say something about a worker. */
export async function workersOf(
  { link, name, opts }: QueueBase,
): Promise<Record<string, string>[]> {
  const { workers } = await link.client.workers();
  const secondsSince = (at: string) =>
    String(Math.max(0, Math.floor((Date.now() - Date.parse(at)) / 1_000)));
  const rawname = `${opts.prefix}:${Buffer.from(name).toString("base64")}`;
  return workers.filter(({ queues, state }) => state === "working" && queues?.includes(link.queue))
    .map((worker) => ({
      id: worker.id,
      addr: `${worker.host}:${worker.pid}`,
      name,
      rawname: (worker.name ?? name) === name ? rawname : `${rawname}:w:${worker.name}`,
      age: secondsSince(worker.connectedAt),
      idle: secondsSince(worker.lastSeenAt),
    }));
}

/** Without BullMQ's totals: the history forgets, and Prometheus would take each fall for a restart. */
export function prometheusTextOf(
  counts: Record<string, number>,
  { queue, ...labels }: Record<string, string>,
): string {
  warnOnce("metrics");
  const lines = Object.entries(counts).map(([state, count]) => {
    const pairs = Object.entries({ queue, state, ...labels }).map(([name, value]) =>
      `${name}="${String(value).replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`
    );
    return `bullmq_job_count{${pairs.join(", ")}} ${count}`;
  });
  return [
    "# HELP bullmq_job_count Number of jobs in the queue by state",
    "# TYPE bullmq_job_count gauge",
    ...lines,
  ].join("\n");
}

function sum(counts: readonly number[]): number {
  return counts.reduce((all, one) => all + one, 0);
}
