/**
 * ExportSettings: OpenTelemetry's variables, read as Deno reads them, for the node's own exporter of spans.
 *
 * Invariant: telemetry.OS1. No setting is ignored: with any that this exporter doesn't implement (TLS, another
 * protocol, limits, …), all spans are left to Deno.
 * @module
 */
import type { Attributes } from "../tracer.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

export interface ExportSettings {
  readonly url: URL;
  readonly headers: Headers;
  readonly resource: Attributes;
  /** The longest that a span waits for its batch to fill. */
  readonly delayMs: number;
  readonly batchSpans: number;
  /** Spans that wait for the collector's answer; further ones are dropped. */
  readonly queueSpans: number;
}

const ANY = /^/;
const COUNT = /^[1-9]\d{0,8}$/;
/** The values that are implemented. Samplers decide where a trace begins, which is in Deno. */
const IMPLEMENTED: Readonly<Record<string, RegExp>> = {
  OTEL_DENO: ANY,
  OTEL_SERVICE_NAME: ANY,
  OTEL_RESOURCE_ATTRIBUTES: ANY,
  OTEL_EXPORTER_OTLP_ENDPOINT: /^http:\/\/[^@?#]+$/,
  OTEL_EXPORTER_OTLP_HEADERS: ANY,
  OTEL_EXPORTER_OTLP_PROTOCOL: /^http\/protobuf$/,
  OTEL_TRACES_SAMPLER: /^(always_on|traceidratio|parentbased_\w+)$/,
  OTEL_TRACES_SAMPLER_ARG: ANY,
  OTEL_BSP_SCHEDULE_DELAY: COUNT,
  OTEL_BSP_MAX_EXPORT_BATCH_SIZE: COUNT,
  OTEL_BSP_MAX_QUEUE_SIZE: COUNT,
};
const ABOUT_SPANS = /^OTEL_(?!.*(METRIC|LOGS|BLRP|CONSOLE|PROPAGATORS))/;

/** Undefined: Deno has to export (telemetry.OS1). */
export function exportSettingsOf(env: Variables): ExportSettings | undefined {
  for (const [name, value = ""] of Object.entries(env)) {
    if (ABOUT_SPANS.test(name) && !IMPLEMENTED[name]?.test(value)) return undefined;
  }
  const endpoint = env.OTEL_EXPORTER_OTLP_ENDPOINT ?? "http://localhost:4318";
  const url = URL.parse(`${endpoint.replace(/\/$/, "")}/v1/traces`);
  const headers = headersOf(env.OTEL_EXPORTER_OTLP_HEADERS);
  if (url === null || headers === undefined) return undefined;
  return {
    url,
    headers,
    resource: {
      "service.name": env.OTEL_SERVICE_NAME || "unknown_service:deno",
      ...Object.fromEntries(pairsOf(env.OTEL_RESOURCE_ATTRIBUTES)),
      "process.runtime.name": "deno",
      "process.runtime.version": Deno.version.deno,
    },
    delayMs: Number(env.OTEL_BSP_SCHEDULE_DELAY ?? 1_000),
    batchSpans: Number(env.OTEL_BSP_MAX_EXPORT_BATCH_SIZE ?? 512),
    queueSpans: Number(env.OTEL_BSP_MAX_QUEUE_SIZE ?? 8_192),
  };
}

/** Undefined: they are malformed. */
function headersOf(list: string | undefined): Headers | undefined {
  try {
    const headers = new Headers();
    for (const [name, value] of pairsOf(list)) headers.set(name, decodeURIComponent(value));
    return headers;
  } catch {
    return undefined;
  }
}

/** Reads `a=1,b=2`. */
function pairsOf(list = ""): [string, string][] {
  return list.split(",").filter((pair) => pair.includes("=")).map((pair) => {
    const at = pair.indexOf("=");
    return [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
  });
}
