/**
 * The `OTEL_*` variables of the processes that run handlers. They send their spans to the node (relay.ts).
 * @module
 */
import type { TraceSettings } from "./settings.ts";

/** A process that is killed loses the spans of this long. */
const DELAY_MS = 100;

let relay: { readonly url: string; readonly settings: TraceSettings } | undefined;

/** Makes the processes that start from now on send their spans to `url`. */
export function exportHostSpansTo(url: string, settings: TraceSettings): void {
  relay = { url, settings };
}

/** Tells whether the processes of handlers record spans. */
export function hostsAreTraced(): boolean {
  return relay !== undefined;
}

/** The variables for a process of handlers, from those of the node. */
export function withHostTelemetry(env: Readonly<Record<string, string>>): Record<string, string> {
  if (relay === undefined) {
    const isOn = env.OTEL_DENO === "true" || env.OTEL_DENO_TRACING === "true";
    return isOn ? { ...env, OTEL_DENO_TRACING: "false" } : env;
  }
  // With OTEL_DENO=true they also send metrics, straight to the collector, and Deno has one protocol for both.
  const withheld = env.OTEL_DENO === "true"
    ? /^OTEL_(BSP|EXPORTER_OTLP_TRACES)_/
    : /^OTEL_(BSP|EXPORTER)_/;
  return {
    ...Object.fromEntries(Object.entries(env).filter(([name]) => !withheld.test(name))),
    OTEL_DENO_TRACING: "true",
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: relay.url,
    OTEL_BSP_SCHEDULE_DELAY: String(DELAY_MS),
    OTEL_TRACES_SAMPLER: `parentbased_${relay.settings.sampler}`,
    OTEL_TRACES_SAMPLER_ARG: String(relay.settings.ratio),
  };
}
