/**
 * ProcessMetrics: memory, processor time and event-loop delay of the node's own process.
 *
 * Handlers run in other processes, which are not included.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { processorMs } from "../../runtime/system/system_clock.ts";
import { HistogramMetric, type Metric, numberMetric } from "../../runtime/telemetry/meters.ts";
import { LAG_BOUNDS, LOOP_LOOK_MS } from "./limits.ts";

/** The program's version. */
export interface Build {
  readonly version: string;
  /** The node's name. */
  readonly node: string;
}

/** Measures until `close` is called. */
export class ProcessMetrics {
  readonly #clock: Clock;
  readonly #build: Build;
  readonly #startedMs: number;
  readonly #lagSeconds = new HistogramMetric({
    name: "orrery_event_loop_lag_seconds",
    help: `Delay of a timer that runs every ${LOOP_LOOK_MS} ms.`,
    bounds: LAG_BOUNDS,
  });
  readonly #lag = this.#lagSeconds.series();
  #timer: Timer | undefined;

  constructor(clock: Clock, build: Build) {
    this.#clock = clock;
    this.#build = build;
    this.#startedMs = clock.wallMs();
    this.#look();
  }

  metrics(): Metric[] {
    const { version, node } = this.#build;
    const labels = { version, node, deno: Deno.version.deno };
    const memory = () => Deno.memoryUsage();
    return [
      {
        kind: "gauge",
        name: "orrery_build_info",
        help: "Always 1; the labels show the versions.",
        read: () => [{ labels, value: 1 }],
      },
      this.#lagSeconds,
      numberMetric("counter", {
        name: "process_cpu_seconds_total",
        help: "CPU time of the process.",
        read: () => processorMs() / 1_000,
      }),
      numberMetric("gauge", {
        name: "process_start_time_seconds",
        help: "Start of the process, as a Unix time.",
        read: () => this.#startedMs / 1_000,
      }),
      numberMetric("gauge", {
        name: "process_resident_memory_bytes",
        help: "Memory of the process.",
        read: () => memory().rss,
      }),
      numberMetric("gauge", {
        name: "orrery_heap_used_bytes",
        help: "Used heap, including garbage.",
        read: () => memory().heapUsed,
      }),
      numberMetric("gauge", {
        name: "orrery_heap_size_bytes",
        help: "Size of the heap.",
        read: () => memory().heapTotal,
      }),
    ];
  }

  /** Stops. Idempotent. */
  close(): void {
    this.#timer?.cancel();
  }

  #look(): void {
    const dueMs = this.#clock.monotonicMs() + LOOP_LOOK_MS;
    this.#timer = this.#clock.after(LOOP_LOOK_MS, () => {
      this.#lag.observe(Math.max(0, this.#clock.monotonicMs() - dueMs) / 1_000);
      this.#look();
    });
  }
}
