/**
 * Exposition: the metrics as Prometheus reads them (text format 0.0.4), by prom-client.
 *
 * Intuition: the library's registry only renders; the metrics are the node's own. So the library adds no cost to an
 * event, and is loaded with the first scrape instead of at the start.
 *
 * Invariants: telemetry.EX1. One rendering at a time: requests that come meanwhile get the same one. telemetry.EX2.
 * Rendering yields to the event loop between two metrics whenever {@link TURN_MS} have passed: only a very large metric
 * blocks it for longer.
 * @module
 */
import { promClient } from "../../deps.ts";
import {
  type HistogramMetric,
  type Labels,
  type Metric,
  type NumberMetric,
  readSamples,
} from "./meters.ts";

/** A rendering. */
export interface ExposedMetrics {
  readonly contentType: string;
  readonly text: string;
}

/** After this time rendering yields to the event loop, ms. */
const TURN_MS = 5;

/** One line of a metric, in prom-client's form. */
interface Line {
  readonly metricName?: string;
  readonly labels: Labels;
  /** prom-client renders labels once for each object, so the same object is used again. */
  readonly sharedLabels: Labels;
  readonly value: number;
}

/** The part of a metric that prom-client's registry uses. */
interface Rendered {
  readonly name: string;
  readonly help: string;
  readonly type: string;
  readonly values: readonly Line[];
}

const NONE: Labels = {};

type Prometheus = Awaited<ReturnType<typeof promClient>>;
type Registry = InstanceType<Prometheus["Registry"]>;

/** Renders `metrics`. Needs no closing. */
export class Exposition {
  readonly #metrics: readonly Metric[];
  #registry: Registry | undefined;
  /** The metrics being rendered, in order. */
  #read: readonly Rendered[] = [];
  #underWay: Promise<ExposedMetrics> | undefined;

  constructor(metrics: readonly Metric[]) {
    this.#metrics = metrics;
  }

  /** The metrics' present values (telemetry.EX1, telemetry.EX2). Cost: some 2 µs a line. */
  render(): Promise<ExposedMetrics> {
    return this.#underWay ??= this.#render().finally(() => this.#underWay = undefined);
  }

  async #render(): Promise<ExposedMetrics> {
    const registry = this.#registry ??= await this.#makeRegistry();
    // Read all together, so that they show one moment and wait for the store once.
    this.#read = await Promise.all(this.#metrics.map(renderedOf));
    const texts: string[] = [];
    let turnMs = performance.now() + TURN_MS;
    for (const { name } of this.#metrics) {
      texts.push(`${await registry.getSingleMetricAsString(name)}\n`);
      if (performance.now() < turnMs) continue;
      await new Promise((resume) => setTimeout(resume, 0));
      turnMs = performance.now() + TURN_MS;
    }
    this.#read = [];
    return { contentType: registry.contentType, text: texts.join("\n") };
  }

  async #makeRegistry(): Promise<Registry> {
    const { Registry } = await promClient();
    const registry = new Registry();
    this.#metrics.forEach(({ name }, at) => {
      const pulled = { name, get: () => Promise.resolve(this.#read[at]) };
      // The type asks for one of the library's metrics; only the name and `get` are used.
      registry.registerMetric(pulled as unknown as InstanceType<Prometheus["Gauge"]>);
    });
    return registry;
  }
}

async function renderedOf(metric: Metric): Promise<Rendered> {
  const { name, help, kind: type } = metric;
  const values = metric.kind === "histogram" ? distribution(metric) : await numbers(metric);
  return { name, help, type, values };
}

async function numbers(metric: NumberMetric): Promise<readonly Line[]> {
  const samples = await readSamples(metric);
  return samples.map(({ labels, value }) => ({ labels: NONE, sharedLabels: labels, value }));
}

/** Buckets are cumulative, each with the largest value that it holds as its label `le`. */
function distribution(metric: HistogramMetric): Line[] {
  const { name, bounds } = metric;
  const les = [...bounds.map(String), "+Inf"].map((le) => ({ le }));
  const lines: Line[] = [];
  for (const { labels: sharedLabels, histogram: { counts, sum } } of metric.read()) {
    let total = 0;
    les.forEach((labels, at) => {
      total += counts[at] ?? 0;
      lines.push({ metricName: `${name}_bucket`, sharedLabels, labels, value: total });
    });
    lines.push({ metricName: `${name}_sum`, sharedLabels, labels: NONE, value: sum });
    lines.push({ metricName: `${name}_count`, sharedLabels, labels: NONE, value: total });
  }
  return lines;
}
