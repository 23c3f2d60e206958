/**
 * NodeBrokers: the connections and sources of a node. A node without connections does not load this module.
 * @module
 */
import type { JobTemplate, RetryPolicy } from "../../actors/job/spec.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { consumerGroupOf } from "../../config/brokers.ts";
import { hasRole } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";
import type { ReplaceableHandler } from "../../executor/options.ts";
import { jobTemplate, type OptionsOf, type QueueOf } from "../../gateway/jobs/job_request.ts";
import { deadline } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { invariant } from "../../runtime/fault.ts";
import { collectWhenGrown } from "../../runtime/memory/growing_heap.ts";
import { exposedHeap } from "../../runtime/memory/heap_driver.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { Broker } from "../../services/brokers/broker.ts";
import { Connection } from "../../services/brokers/connection.ts";
import { CLOSE_MS_MAX } from "../../services/brokers/limits.ts";
import type { Subscription } from "../../services/brokers/port.ts";
import { Source } from "../../services/brokers/source.ts";
import type { ConnectionStatus } from "../../services/brokers/status.ts";
import { TARGET_RETRY, targetHandler, targetHosts } from "../../services/brokers/target.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import type { NodeTraces } from "../traces/node_traces.ts";
import type { Receipts } from "../../services/jobs/submit/receipts.ts";

export interface NodeBrokersOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
  readonly traces?: NodeTraces | undefined;
}

/** What sources need to create jobs. */
interface JobMaker {
  readonly jobs: JobService;
  readonly receipts: Receipts;
  /** Retry rules of the loaded handlers, by name. */
  readonly retries: ReadonlyMap<string, RetryPolicy>;
  readonly queueOf: QueueOf;
  readonly optionsOf: OptionsOf;
}

type SourceSettings = Config["sources"][string];

export class NodeBrokers {
  readonly #connections: ReadonlyMap<string, Connection>;
  readonly #boundHeap = collectWhenGrown(exposedHeap());
  #sources: readonly Source[] = [];

  /** Loads the clients now, because that blocks the process, and later it would make jobs late. */
  static async open(options: NodeBrokersOptions): Promise<NodeBrokers> {
    const brokers = new NodeBrokers(options);
    for (const { broker } of brokers.#connections.values()) await broker.load();
    return brokers;
  }

  private constructor(private readonly options: NodeBrokersOptions) {
    this.#connections = new Map(
      Object.entries(options.config.connections)
        .map(([name, settings]) => [name, new Connection(new Broker(name, settings), options)]),
    );
  }

  /** A built-in handler for each type of connection that is configured. */
  get handlers(): ReadonlyMap<string, ReplaceableHandler> {
    const options = {
      connections: this.#connections,
      traceparent: () => this.options.traces?.tracer.active()?.traceparent,
    };
    return new Map(
      this.#connections.values().map(({ broker: { settings: { type } } }) => [type, {
        run: targetHandler(type, options),
        retry: TARGET_RETRY,
        hostsOf: targetHosts(type, options),
      }]),
    );
  }

  readonly status = (): readonly ConnectionStatus[] =>
    Array.from(this.#connections.values(), ({ broker, health, counts }) => ({
      name: broker.name,
      type: broker.settings.type,
      ...health.view,
      published: { ...counts },
      sources: this.#sources.filter(({ options }) => options.broker === broker).map((source) => ({
        name: source.options.rules.name,
        from: source.options.subscription.from,
        handler: source.options.handler,
        ...source.health.view,
        paused: source.paused,
        lag: source.lag,
        messages: { ...source.counts },
      })),
    }));

  /** Makes the sources, on a gateway. */
  join(maker: JobMaker): void {
    const { config } = this.options;
    if (!hasRole(config, "gateway")) return;
    this.#sources = Object.entries(config.sources)
      .map(([name, settings]) => this.#sourceOf(name, { settings, maker }));
  }

  /** Connects in the background. Sources begin when the node is `ready`. */
  start(ready: Promise<void>): void {
    for (const connection of this.#connections.values()) connection.start();
    void ready.then(() => this.#sources.forEach((source) => source.start()));
  }

  /** Lets the sources finish their batches. If the store does not answer, the messages are delivered again. */
  async stopSources(): Promise<void> {
    const stopped = Promise.all(this.#sources.map((source) => source.stop()));
    await deadline(stopped, 2 * CLOSE_MS_MAX, this.options).catch(() => {});
  }

  async close(): Promise<void> {
    await Promise.all(this.#connections.values().map((connection) => connection.close()));
  }

  #sourceOf(
    name: string,
    { settings, maker }: { readonly settings: SourceSettings; readonly maker: JobMaker },
  ): Source {
    const { config, clock, log, traces } = this.options;
    const broker = this.#connections.get(settings.connection)?.broker;
    invariant(broker !== undefined, "the configuration has checked each source's connection");
    const { type, namespaces } = broker.settings;
    const template = (): JobTemplate => {
      const { name: handler, priority } = settings.job;
      const queue = settings.job.queue ?? maker.queueOf(handler, namespaces);
      const defaults = {
        retention: config.retention,
        retryOf: () => maker.retries.get(handler),
        optionsOf: maker.optionsOf,
        valueBytesMax: config.limits.valueKiB * 1024,
        takesItems: true,
      };
      const made = jobTemplate({ name: handler, priority: priority || undefined, queue }, defaults);
      // A template without a payload is never too large, so only a missing key is left.
      if (!made.ok) {
        throw new Error(
          `the handler ${handler} declares collect.requireKey, and a message has no collect.key: ` +
            `set sources.${name}.job.name to a handler that passes it to ctx.submit with its key`,
        );
      }
      if (covers(namespaces, made.template.queue)) return made.template;
      throw new Error(
        `the queue ${made.template.queue} is outside connections.${broker.name}.namespaces: set ` +
          `sources.${name}.job.queue`,
      );
    };
    return new Source({
      broker,
      subscription: subscriptionOf(name, settings),
      rules: { ...settings, name, type },
      handler: settings.job.name,
      waitingMax: settings.waitingMax,
      template,
      afterLargeBatch: this.#boundHeap,
      receipts: maker.receipts,
      counts: () => maker.jobs.counts(),
      submit: traces === undefined
        ? (spec, naming) => submitOne(maker.jobs, { spec, naming })
        : (spec, naming, parent) =>
          traces.tracer.runInSpan(parent, () => submitOne(maker.jobs, { spec, naming })),
      clock,
      log,
    });
  }
}

export function subscriptionOf(name: string, settings: SourceSettings): Subscription {
  const { topic, queue, startAt = "earliest" } = settings;
  return { from: topic ?? queue ?? "", group: consumerGroupOf(name, settings), startAt };
}
