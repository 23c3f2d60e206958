/**
 * Sets up OpenTelemetry's SDK, which samples, batches and exports all spans of a node and of its handlers.
 *
 * Invariant: telemetry.OE1. Nothing but `close` waits for the collector. Spans that it doesn't take in time are
 * dropped, with one warning until it takes some again.
 * @module
 */
import { context, diag, DiagLogLevel, propagation, SpanKind, trace } from "../../../deps.ts";
import { withCertificateAdvice } from "../../certificate_advice.ts";
import type { Log } from "../log.ts";
import { adjustGrpcConnections, agentOptions } from "./collector_tls.ts";
import { contextManager, overrideProviders, redirectDenoSpans } from "./deno_telemetry.ts";
import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  BatchSpanProcessor,
  CompositePropagator,
  ConsoleSpanExporter,
  defaultResource,
  detectResources,
  envDetector,
  ExportResultCode,
  OTLP_EXPORTERS,
  ParentBasedSampler,
  resourceFromAttributes,
  type Sampler,
  setGlobalErrorHandler,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
  W3CBaggagePropagator,
  W3CTraceContextPropagator,
} from "./deps.ts";
import { type Serve, traceOutgoingRequests, traceRequests } from "./http_spans.ts";
import { batchLimits, spanLimits } from "./limits.ts";
import { relayHostSpans } from "./relay.ts";
import { hideSecretUrls } from "./secret_urls.ts";
import type { TraceSettings } from "./settings.ts";
import { endByWallClock } from "./span_ends.ts";

/** How long a node that stops waits for the collector. It has to fit into the reserve of `deploy/`'s grace periods. */
const CLOSE_MS_MAX = 4_000;
const PROPAGATORS = {
  tracecontext: new W3CTraceContextPropagator(),
  baggage: new W3CBaggagePropagator(),
};

/** The running SDK. Spans are created through OpenTelemetry's API. */
export interface Tracing {
  /** Wraps the handler of an HTTP server, so that each request has a span. */
  readonly serve: Serve;
  /** Exports the remaining spans. Never rejects. */
  close(): Promise<void>;
}

export async function startSdk(
  settings: TraceSettings,
  service: { readonly version: string; readonly node: string },
  log: Log,
): Promise<Tracing> {
  const problems = new ExportProblems(log);
  overrideProviders(() => diag.setLogger(problems.logger, DiagLogLevel.WARN));
  setGlobalErrorHandler((error) => problems.dropped(error));
  const resource = defaultResource()
    .merge(resourceFromAttributes({
      "service.name": "orrery",
      "service.version": service.version,
      "service.instance.id": service.node,
      "process.runtime.name": "deno",
      "process.runtime.version": Deno.version.deno,
    }))
    .merge(detectResources({ detectors: [envDetector] }));
  const exporter = await exporterOf(settings);
  const processor = new BatchSpanProcessor({
    exporter: problems.watch(exporter),
    ...batchLimits(),
  });
  const sampler = samplerOf(settings);
  const spanProcessors = [endByWallClock, hideSecretUrls, processor];
  const provider = new TracerProvider({
    resource,
    sampler,
    spanProcessors,
    spanLimits: spanLimits(),
  });
  overrideProviders(() => {
    context.setGlobalContextManager(contextManager);
    trace.setGlobalTracerProvider(provider);
    propagation.setGlobalPropagator(propagatorOf(Deno.env.get("OTEL_PROPAGATORS"), log));
  });
  const tracer = provider.getTracer("orrery");
  const denoTracesHttp = redirectDenoSpans(tracer);
  if (!denoTracesHttp) traceOutgoingRequests(tracer);
  const relay = relayHostSpans(settings, resource, (span) => {
    hideSecretUrls.onEnd(span);
    processor.onEnd(span);
  });
  return {
    serve: denoTracesHttp ? (handler) => handler : traceRequests(tracer),
    async close() {
      await relay.shutdown();
      const late = Promise.withResolvers<never>();
      const timer = setTimeout(
        late.reject,
        CLOSE_MS_MAX,
        new Error("the node stopped before they were exported"),
      );
      await Promise.race([provider.shutdown(), late.promise]).catch((error) =>
        problems.dropped(error)
      );
      clearTimeout(timer);
    },
  };
}

async function exporterOf({ protocol }: TraceSettings): Promise<SpanExporter> {
  if (protocol === "console") return new ConsoleSpanExporter();
  if (protocol === "grpc") adjustGrpcConnections();
  // The launchers move the compression to this variable, because Deno exits at its start if it sees one.
  const compression = Deno.env.get("OTEL_ORRERY_COMPRESSION");
  const { OTLPTraceExporter } = await OTLP_EXPORTERS[protocol]();
  return new OTLPTraceExporter({
    // The option's type is an enum of a package that is not our own dependency.
    ...(compression === "gzip" && { compression: compression as never }),
    ...(protocol !== "grpc" && { httpAgentOptions: agentOptions() }),
  });
}

/** The configured sampler decides where a trace begins or a request arrives. All other spans follow their parent. */
function samplerOf({ sampler, ratio, parentBased }: TraceSettings): Sampler {
  const root = {
    always_on: new AlwaysOnSampler(),
    always_off: new AlwaysOffSampler(),
    traceidratio: new TraceIdRatioBasedSampler(ratio),
  }[sampler];
  const byParent: Sampler = new ParentBasedSampler({ root });
  if (parentBased) return byParent;
  return {
    shouldSample: (...span) =>
      (span[3] === SpanKind.SERVER ? root as Sampler : byParent).shouldSample(...span),
    toString: () => root.toString(),
  };
}

function propagatorOf(names: string | undefined, log: Log): CompositePropagator {
  const unknown = (names ?? "").split(/[\s,]+/)
    .filter((name) => !["", "none", ...Object.keys(PROPAGATORS)].includes(name));
  if (unknown.length > 0) {
    const message =
      `OTEL_PROPAGATORS names ${unknown.join(", ")}, whose headers this node neither reads ` +
      "nor sends: it supports only tracecontext and baggage";
    log("warn", message, { event: "traces.warning" });
  }
  const propagators = Object.entries(PROPAGATORS)
    .filter(([name]) => !names || names.includes(name))
    .map(([, propagator]) => propagator);
  return new CompositePropagator({ propagators });
}

/** Logs what the SDK reports, without repeating itself for every batch (telemetry.OE1). */
class ExportProblems {
  /** The events that were logged since the collector last took a batch without a complaint. */
  readonly #logged = new Set<string>();
  #reports = 0;

  constructor(private readonly log: Log) {}

  /** For the SDK's own messages: a variable that it can't read, a full queue, spans that the collector rejected. */
  readonly logger = {
    error: (...parts: unknown[]) => this.#said(parts.join(" ")),
    warn: (...parts: unknown[]) => this.#said(parts.join(" ")),
    info() {},
    debug() {},
    verbose() {},
  };

  dropped(error: unknown): void {
    const { message, code } = Object(error) as { message?: string; code?: unknown };
    const said = [code, message].filter(Boolean).join(" ") || String(error);
    const why = withCertificateAdvice(said, "OTEL_EXPORTER_OTLP_CERTIFICATE");
    this.#warn(
      { event: "traces.dropped" },
      `spans were dropped: check the OpenTelemetry collector (${why})`,
    );
  }

  /** Wraps `exporter`, to notice when the collector is well again. */
  watch(exporter: SpanExporter): SpanExporter {
    return {
      export: (spans, done) => {
        const before = this.#reports;
        exporter.export(spans, (result) => {
          const isWell = result.code === ExportResultCode.SUCCESS && this.#reports === before;
          if (isWell) this.#logged.clear();
          done(result);
        });
      },
      shutdown: () => exporter.shutdown(),
    };
  }

  #said(message: string): void {
    if (/^Dropped \d+ spans|"rejectedSpans":"?[1-9]/.test(message)) this.dropped({ message });
    else this.#warn({ event: "traces.warning" }, `OpenTelemetry: ${message}`);
  }

  #warn({ event }: { readonly event: string }, message: string): void {
    this.#reports++;
    if (this.#logged.has(event)) return;
    this.#logged.add(event);
    this.log("warn", message, { event });
  }
}
