/**
 * Metrics: all metrics of a node, and their export: pulled by Prometheus, or pushed through OpenTelemetry.
 * @module
 */
import type { Dispatcher } from "../../dispatch/dispatcher_driver.ts";
import type { Slots } from "../../dispatch/slots.ts";
import type { PermitsDriver } from "../../actors/limiter/local/permits_driver.ts";
import type { Config } from "../../config/schema.ts";
import type { ConnectionStatus } from "../../services/brokers/status.ts";
import type { QueueSettingsCache } from "../../services/jobs/queue_settings_cache.ts";
import type { WorkerList } from "../../services/workers/worker_service.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { MemoryBudget } from "../../runtime/memory/budget.ts";
import type { Store } from "../../runtime/store/port.ts";
import { type ExposedMetrics, Exposition } from "../../runtime/telemetry/exposition.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { Metric } from "../../runtime/telemetry/meters.ts";
import { exportToOtel } from "../../runtime/telemetry/otel_metrics.ts";
import { VERSION } from "../../runtime/version.ts";
import { AttemptMetrics } from "./attempt_metrics.ts";
import { brokerMetrics } from "./broker_metrics.ts";
import { JobMetrics } from "./job_metrics.ts";
import { JobSeriesRegistry } from "./job_series.ts";
import { limitMetrics } from "./limit_metrics.ts";
import { memoryMetrics } from "./memory_metrics.ts";
import { nodeMetrics, type ReadParts } from "./node_metrics.ts";
import { type Build, ProcessMetrics } from "./process_metrics.ts";
import { QueueMetrics } from "./queue_metrics.ts";
import { ScheduleMetrics } from "./schedule_metrics.ts";
import { StoreMetrics } from "./store_metrics.ts";
import { workerMetrics } from "./worker_metrics.ts";

/** What is needed before any part of the node exists. */
export interface MetricsOptions extends Build {
  readonly clock: Clock;
  /** Queues that always have labels of their own. */
  readonly queues: readonly string[];
}

/** The parts that metrics are read from. */
export interface MetricsParts extends Omit<ReadParts, "shards"> {
  readonly slots: Pick<Slots, "total" | "running" | "taken" | "takenIn">;
  readonly config: Pick<Config, "shards">;
  readonly log: Log;
  readonly store: Store;
  readonly memory: MemoryBudget;
  readonly dispatcher: Pick<Dispatcher, "isMissing">;
  readonly listWorkers: () => Promise<WorkerList>;
  /** Absent: the node has no connections to brokers. */
  readonly connections?: (() => readonly ConnectionStatus[]) | undefined;
  readonly queues: Pick<
    QueueSettingsCache,
    "isPausedByOperator" | "isOrdered" | "hasCooldown" | "settings"
  >;
  readonly permits: Pick<PermitsDriver, "held">;
}

export class Metrics {
  readonly jobs: JobMetrics;
  readonly attempts: AttemptMetrics;
  readonly store: StoreMetrics;
  readonly #options: MetricsOptions;
  readonly #registry: JobSeriesRegistry;
  readonly #process: ProcessMetrics;
  readonly #schedules = new ScheduleMetrics();
  #laneOf: (token: string) => string | undefined = () => undefined;
  #exposition: Exposition | undefined;
  #end: () => void = () => {};

  constructor(options: MetricsOptions) {
    const { clock } = options;
    this.#options = options;
    this.#registry = new JobSeriesRegistry(options.queues);
    this.#process = new ProcessMetrics(clock, options);
    this.jobs = new JobMetrics(this.#registry, clock);
    this.attempts = new AttemptMetrics({
      clock,
      registry: this.#registry,
      laneOf: (token) => this.#laneOf(token),
    });
    this.store = new StoreMetrics({
      clock,
      created: (draft) => this.jobs.created(draft),
      wrote: (lines) => this.#schedules.wrote(lines),
    });
  }

  /** The metrics that the configuration enables; undefined: none. */
  static of(config: Config): Metrics | undefined {
    if (!config.telemetry.metrics) return undefined;
    const queues = Object.keys(config.queues);
    return new Metrics({ clock: systemClock, version: VERSION, node: config.node.id, queues });
  }

  /** Reads the parts from now on. */
  join(parts: MetricsParts): void {
    this.#laneOf = (token) => parts.attempts.laneOf(token);
    const all = this.#all(parts);
    this.#exposition = new Exposition(all);
    if (Deno.env.get("OTEL_DENO") === "true") this.#end = exportToOtel(all, this.#options);
  }

  /** The text that Prometheus scrapes. */
  render(): Promise<ExposedMetrics> {
    return (this.#exposition ?? new Exposition([])).render();
  }

  /** Stops measuring and exporting. Idempotent. */
  close(): void {
    this.#process.close();
    this.#end();
  }

  #all(parts: MetricsParts): Metric[] {
    const { clock } = this.#options;
    const { store, queues, slots, permits, config: { shards } } = parts;
    const registry = this.#registry;
    const readings = new QueueMetrics({
      clock,
      log: parts.log,
      store,
      registry,
      isPaused: (queue) => queues.isPausedByOperator(queue),
      isOrdered: (queue) => queues.isOrdered(queue),
      hasCooldown: (queue) => queues.hasCooldown(queue),
      isMissing: (handler, queue) => parts.dispatcher.isMissing(handler, queue),
    });
    return [
      ...readings.metrics(),
      ...workerMetrics(parts.listWorkers, clock),
      ...parts.connections ? brokerMetrics(parts.connections) : [],
      ...limitMetrics({ registry, queues, slots, permits }),
      ...this.jobs.metrics(),
      ...this.attempts.metrics(),
      ...this.#schedules.metrics(),
      ...this.store.metrics(),
      ...nodeMetrics({ ...parts, shards }),
      ...memoryMetrics(parts.memory),
      ...this.#process.metrics(),
    ];
  }
}
