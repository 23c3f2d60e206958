/**
 * Telemetry: the option of that name, as `bullmq-otel` provides it. Adding and processing a job get BullMQ's spans,
 * which the job's options link, and the ends of attempts get its metrics.
 * @module
 */
import type { Unchecked } from "../client/handler_types.ts";
import type { JobsOptions, QueueBaseOptions } from "./options.ts";

/** The kinds of spans, as OpenTelemetry numbers them. */
const [PRODUCER, CONSUMER] = [3, 4];

type Attributes = Readonly<Record<string, unknown>>;

/** A queue, a worker, or what a flow is added to. */
interface Owner {
  readonly name: string;
  readonly opts: QueueBaseOptions;
}

interface Span {
  setAttributes(attributes: Attributes): void;
  setSpanOnContext(context: unknown): unknown;
  recordException(error: unknown): void;
  end(): void;
}

interface Instrument {
  add(value: number, attributes: Attributes): void;
  record(value: number, attributes: Attributes): void;
}

interface Provider {
  readonly tracer?: { startSpan(name: string, options: object, parent: unknown): Span };
  readonly contextManager: {
    active(): unknown;
    with<Result>(context: unknown, run: () => Result): Result;
    getMetadata(context: unknown): string;
    fromMetadata(context: unknown, metadata: string): unknown;
  };
  readonly meter?: Partial<
    Record<
      `create${"Counter" | "Histogram" | "Gauge"}`,
      (name: string, options: object) => Instrument
    >
  >;
}

interface Operation {
  readonly operation: "add" | "addBulk" | "addFlow" | "addBulkFlows" | "process";
  readonly jobName?: string;
  readonly attributes?: Attributes;
  /** The context in which the job was added. */
  readonly metadata?: string | undefined;
}

/** Adds the span's context to a job's options. */
export type Carry = <Options extends JobsOptions | undefined>(opts: Options) => Options;

/** Calls `work` at once, in a span if there is a tracer. */
export function traced<Result>(
  owner: Owner,
  describe: () => Operation,
  work: (carry: Carry) => Promise<Result>,
): Promise<Result> {
  return providerOf(owner)?.tracer ? inSpan(owner, describe(), work) : work((opts) => opts);
}

export function bulkOf(jobs: readonly { readonly name: string }[]): Operation {
  const names = jobs.map(({ name }) => name);
  const attributes = { "bullmq.job.bulk.names": names, "bullmq.job.bulk.count": names.length };
  return { operation: "addBulk", attributes };
}

async function inSpan<Result>(
  owner: Owner,
  { operation, jobName, attributes, metadata }: Operation,
  work: (carry: Carry) => Promise<Result>,
): Promise<Result> {
  const { tracer, contextManager: contexts } = providerOf(owner)!;
  const parent = metadata ? contexts.fromMetadata(contexts.active(), metadata) : undefined;
  const kind = operation === "process" ? CONSUMER : PRODUCER;
  const target = operation === "add" ? `${owner.name}.${jobName}` : owner.name;
  const span = tracer!.startSpan(`${operation} ${target}`.trim(), { kind }, parent);
  try {
    span.setAttributes({
      "bullmq.queue.name": owner.name,
      "bullmq.queue.operation": operation,
      ...(jobName !== undefined && { "bullmq.job.name": jobName }),
      ...attributes,
    });
    const context = span.setSpanOnContext(parent ?? contexts.active());
    const carry: Carry = (opts) =>
      opts?.telemetry?.omitContext
        ? opts
        : { ...opts, telemetry: { metadata: contexts.getMetadata(context), ...opts?.telemetry } };
    const result = await contexts.with(context, () => work(carry));
    if (operation === "add") span.setAttributes({ "bullmq.job.id": (result as Unchecked)?.id });
    return result;
  } catch (error) {
    span.recordException(error);
    throw error;
  } finally {
    span.end();
  }
}

export function recordEnd(
  owner: Owner,
  job: { readonly name: string; readonly processedOn?: number },
  state: "completed" | "failed" | "delayed" | "retried",
): void {
  const meter = providerOf(owner)?.meter;
  if (!meter) return;
  const attributes = {
    "bullmq.queue.name": owner.name,
    "bullmq.job.name": job.name,
    "bullmq.job.status": state,
    "bullmq.job.state": state,
  };
  meter.createCounter?.(`bullmq.jobs.${state}`, { unit: "1" }).add(1, attributes);
  meter.createHistogram?.("bullmq.job.duration", { unit: "ms" }).record(
    Date.now() - job.processedOn!,
    attributes,
  );
}

export function recordCounts(owner: Owner, counts: Readonly<Record<string, number>>): void {
  const gauge = providerOf(owner)?.meter?.createGauge?.("bullmq.queue.jobs", { unit: "{jobs}" });
  for (const [state, count] of Object.entries(counts)) {
    gauge?.record(count, { "bullmq.queue.name": owner.name, "bullmq.queue.jobs.state": state });
  }
}

function providerOf({ opts }: Owner): Provider | undefined {
  return opts.telemetry as Provider | undefined;
}
