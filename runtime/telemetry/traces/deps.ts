/**
 * OpenTelemetry's SDK. It has a file of its own so that a node loads it only when tracing is on.
 * @module
 */
export {
  CompositePropagator,
  ExportResultCode,
  getNumberFromEnv,
  hrTimeDuration,
  isTracingSuppressed,
  setGlobalErrorHandler,
  TraceState,
  W3CBaggagePropagator,
  W3CTraceContextPropagator,
} from "@opentelemetry/core";
export {
  defaultResource,
  detectResources,
  envDetector,
  type Resource,
  resourceFromAttributes,
} from "@opentelemetry/resources";
export {
  AlwaysOffSampler,
  AlwaysOnSampler,
  BatchSpanProcessor,
  type BatchSpanProcessorOptions,
  ConsoleSpanExporter,
  ParentBasedSampler,
  type ReadableSpan,
  type Sampler,
  type SpanExporter,
  type SpanLimits,
  type SpanProcessor,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
export { PbfReader } from "pbf";

/** The OTLP exporters by protocol. Only the one in use is loaded. */
export const OTLP_EXPORTERS = {
  "http/protobuf": () => import("@opentelemetry/exporter-trace-otlp-proto"),
  "http/json": () => import("@opentelemetry/exporter-trace-otlp-http"),
  "grpc": () => import("@opentelemetry/exporter-trace-otlp-grpc"),
};
