/**
 * Starts tracing in a node's process, if the `OTEL_*` variables ask for it.
 * @module
 */
import { ProxyTracerProvider, trace } from "../../../deps.ts";
import type { Log } from "../log.ts";
import { overrideProviders, redirectDenoSpans } from "./deno_telemetry.ts";
import type { Tracing } from "./sdk.ts";
import { traceSettingsOf } from "./settings.ts";

/** Undefined: tracing is off, and the SDK is not loaded. Call it once, before the node starts. */
export async function startTracing(
  service: { readonly version: string; readonly node: string },
  log: Log,
): Promise<Tracing | undefined> {
  const warn = (message: string) => log("warn", message, { event: "config.warning" });
  const settings = traceSettingsOf(Deno.env.toObject(), warn);
  if (settings !== undefined) return (await import("./sdk.ts")).startSdk(settings, service, log);
  // Deno ignores OTEL_TRACES_EXPORTER=none. A provider without a delegate records nothing.
  const nothing = new ProxyTracerProvider();
  if (redirectDenoSpans(nothing.getTracer("deno"))) {
    overrideProviders(() => trace.setGlobalTracerProvider(nothing));
  }
  return undefined;
}
