import assert from "node:assert/strict";
import { traceSettingsOf, type Variables } from "./settings.ts";

const ENDPOINT = { OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector:4318" };
const settingsOf = (env: Variables) => traceSettingsOf(env, assert.fail);

Deno.test("an endpoint, an exporter or OTEL_DENO turns tracing on, unless it is switched off", () => {
  const on = [
    ENDPOINT,
    { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: "http://collector:4318/v1/traces" },
    { OTEL_TRACES_EXPORTER: "otlp" },
    { OTEL_DENO: "true" },
  ];
  for (const env of on) {
    assert.ok(settingsOf(env));
    assert.equal(settingsOf({ ...env, OTEL_SDK_DISABLED: "TRUE" }), undefined);
    assert.equal(settingsOf({ ...env, OTEL_TRACES_EXPORTER: "none" }), undefined);
    assert.equal(settingsOf({ ...env, OTEL_DENO: "false" }), undefined);
    assert.equal(settingsOf({ ...env, OTEL_DENO_TRACING: "false" }), undefined);
  }
  const none = { OTEL_SERVICE_NAME: "orrery", OTEL_EXPORTER_OTLP_ENDPOINT: "" };
  assert.equal(settingsOf(none), undefined);
});

Deno.test("the protocol of traces wins, and the default sampler is the standard's or Deno's", () => {
  const protocols = {
    OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
    OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: "http/json",
  };
  assert.deepEqual(settingsOf({ ...ENDPOINT, ...protocols }), {
    protocol: "http/json",
    sampler: "always_on",
    ratio: 1,
    parentBased: true,
  });
  assert.equal(settingsOf({ OTEL_DENO: "true" })?.parentBased, false);
  const tenth = { OTEL_TRACES_SAMPLER: "parentbased_traceidratio", OTEL_TRACES_SAMPLER_ARG: "0.1" };
  assert.deepEqual(settingsOf({ ...ENDPOINT, ...tenth }), {
    protocol: "http/protobuf",
    sampler: "traceidratio",
    ratio: 0.1,
    parentBased: true,
  });
});

Deno.test("a value that is not understood is named in a warning", () => {
  const wrong = {
    OTEL_TRACES_EXPORTER: "zipkin",
    OTEL_EXPORTER_OTLP_PROTOCOL: "http",
    OTEL_TRACES_SAMPLER: "xray",
    OTEL_TRACES_SAMPLER_ARG: "10%",
  };
  for (const [name, value] of Object.entries(wrong)) {
    const warnings: string[] = [];
    const env = { ...ENDPOINT, OTEL_TRACES_SAMPLER: "traceidratio", [name]: value };
    traceSettingsOf(env, (text) => warnings.push(text));
    assert.match(warnings.join("\n"), new RegExp(`^${name}=${value} is ignored: use .*$`));
  }
});
