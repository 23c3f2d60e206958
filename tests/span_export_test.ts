import assert from "node:assert/strict";
import fc from "fast-check";
import type { SpanRecord } from "../runtime/telemetry/otlp/encoding.ts";
import { SpanExporter } from "../runtime/telemetry/otlp/exporter.ts";
import { exportSettingsOf, type Variables } from "../runtime/telemetry/otlp/settings.ts";
import { OtlpCollector } from "./support/otlp_collector.ts";

const SPAN: SpanRecord = {
  traceId: "0af7651916cd43dd8448eb211c80319c",
  spanId: "00f067aa0ba902b7",
  parentId: "b7ad6b7169203331",
  name: "process mail",
  kind: "consumer",
  beganMs: 1_800_000_000_000,
  endedMs: 1_800_000_000_001,
  attributes: {},
  error: undefined,
};

function exporterOf(env: Variables) {
  const settings = exportSettingsOf(env);
  assert.ok(settings);
  const warnings: string[] = [];
  return { warnings, exporter: new SpanExporter(settings, (_, text) => void warnings.push(text)) };
}

Deno.test("spans of any text and size reach the collector as they were, each once", async () => {
  await using collector = OtlpCollector.start();
  const { exporter } = exporterOf({ ...collector.env("a"), OTEL_BSP_MAX_EXPORT_BATCH_SIZE: "70" });
  const text = fc.tuple(fc.constantFrom(..."a\0é語😰𠮷"), fc.nat(200))
    .map(([character, count]) => character.repeat(count));
  const value = fc.oneof(text, fc.integer(), fc.constant("again"));
  const sent = fc.sample(fc.tuple(text, value, text), { seed: 1, numRuns: 200 });
  for (const [at, [name, value, message]] of sent.entries()) {
    exporter.add({ ...SPAN, name, attributes: { at, value }, error: { name: "Odd", message } });
  }
  await exporter.flush();
  const spans = collector.spans.sort((a, b) => Number(a.attributes.at) - Number(b.attributes.at));
  assert.deepEqual(spans.map((one) => [one.name, one.attributes.value, one.status.message]), sent);
  for (const { traceId, spanId, parentId, kind, beganNs, resource } of spans) {
    assert.deepEqual(
      [traceId, spanId, parentId, kind, beganNs, resource["service.name"]],
      [SPAN.traceId, SPAN.spanId, SPAN.parentId, 5, 1_800_000_000_000_000_000n, "orrery"],
    );
  }
});

Deno.test("a collector that refuses or lags causes one warning each time (telemetry.OE1)", async () => {
  const seen: string[] = [];
  let status = 401;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      await request.bytes();
      seen.push(`${new URL(request.url).pathname} ${request.headers.get("key")}`);
      return new Response(null, { status });
    },
  );
  const { exporter, warnings } = exporterOf({
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${server.addr.port}/otlp/`,
    OTEL_EXPORTER_OTLP_HEADERS: "other=1, key = Basic%20a+b=",
    OTEL_BSP_MAX_EXPORT_BATCH_SIZE: "1",
    OTEL_BSP_MAX_QUEUE_SIZE: "2",
  });
  for (const count of [2, 1, 9]) {
    for (let added = 0; added < count; added++) exporter.add(SPAN);
    await exporter.flush();
    status = 200;
  }
  assert.deepEqual(seen, Array(5).fill("/otlp/v1/traces Basic a+b="));
  assert.match(warnings.join("\n"), /^.*status 401.*\n.*2 are waiting.*$/);
});

Deno.test("settings that only Deno implements leave the spans to it (telemetry.OS1)", () => {
  const others = {
    OTEL_EXPORTER_OTLP_ENDPOINT: "https://127.0.0.1:4318",
    OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
    OTEL_EXPORTER_OTLP_HEADERS: "key=a%0d%0ab",
    OTEL_TRACES_SAMPLER: "always_off",
    OTEL_BSP_SCHEDULE_DELAY: "soon",
    OTEL_DENO_TRACING: "false",
    OTEL_SDK_DISABLED: "true",
  };
  for (const [name, value] of Object.entries(others)) {
    assert.equal(exportSettingsOf({ [name]: value }), undefined, name);
  }
  assert.ok(exportSettingsOf({ OTEL_METRIC_EXPORT_INTERVAL: "500", OTEL_DENO_CONSOLE: "ignore" }));
});
