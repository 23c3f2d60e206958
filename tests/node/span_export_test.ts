/** How spans reach a collector: the standard variables, OTEL_DENO, and a collector that has trouble. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { newCertificate } from "../support/certificate.ts";
import { eventually } from "../support/eventually.ts";
import { OtlpCollector } from "../support/otlp_collector.ts";
import { Receiver } from "../support/receiver.ts";
import { spanNamed, treeOf } from "../support/traces.ts";
import { Workspace } from "../support/workspace.ts";

const TRACE = "0af7651916cd43dd8448eb211c80319c";
const UNSAMPLED = "1af7651916cd43dd8448eb211c80319c";
const HANDLER = `import { trace } from "@opentelemetry/api";
export default {
  name: "shop",
  permissions: { net: ["127.0.0.1"] },
  run: (ctx, url) => ctx.step("charge", () =>
    trace.getTracer("shop").startActiveSpan("authorize", async (span) => {
      await (await fetch(url)).text();
      span.setAttributes({ text: "é語😰", share: 0.5 }).addEvent("asked");
      span.setStatus({ code: 2, message: "declined" }).end();
    })),
};`;
const INLINE = `export default {
  name: "inline",
  isolation: "inline",
  run: async (_ctx, url) => (await fetch(url, { method: "PUT", body: "x" })).text(),
};`;
const TREE = [
  "POST /job @a",
  "  submit default @a",
  "    process default @a",
  "      step charge @a",
  "        authorize @a error: declined",
  "          GET @a",
];

/** A node named a with `env`, and a way to run one job on it. */
async function start(env: Record<string, string>, files: Record<string, string> = {}) {
  await using undo = new AsyncDisposableStack();
  const receiver = undo.use(Receiver.start());
  const workspace = undo.use(await Workspace.create());
  await workspace.writeHandler("shop", HANDLER);
  await workspace.writeHandler("inline", INLINE);
  for (const [name, text] of Object.entries(files)) {
    Deno.writeTextFileSync(workspace.path(name), text);
  }
  const { node, client } = await workspace.serve({ args: ["--id", "a"], env });
  const run = async (name = "shop", trace = TRACE) => {
    const traceparent = `00-${trace}-b7ad6b7169203331-${trace === UNSAMPLED ? "00" : "01"}`;
    const { body } = await client.request<{ id: string }>("/job", {
      method: "POST",
      headers: { "content-type": "application/json", traceparent },
      body: JSON.stringify({ name, payload: receiver.url }),
    });
    const job = await client.finish(body.id);
    assert.equal(job.state, "completed", JSON.stringify(job));
  };
  const kept = undo.move();
  return { node, receiver, run, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** The job's trace is complete, and there is no other span but those of the test's own requests. */
function assertOnlyTheTrace({ spans }: OtlpCollector): void {
  const others = spans.filter(({ name }) => !/^GET \/(job|readyz)/.test(name));
  assert.deepEqual(treeOf(others), TREE);
  const { attributes, events, kind } = spanNamed(spans, "authorize");
  assert.deepEqual([attributes, events, kind], [{ text: "é語😰", share: 0.5 }, ["asked"], 1]);
}

Deno.test("standard variables give a complete trace with gzip, also when the node stops at once", async () => {
  await using collector = OtlpCollector.start();
  await using site = await start({
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${collector.url}/my/traces`,
    OTEL_EXPORTER_OTLP_COMPRESSION: "gzip",
    OTEL_EXPORTER_OTLP_HEADERS: "key=Basic%20a+b=",
    OTEL_SERVICE_NAME: "jobs",
    OTEL_RESOURCE_ATTRIBUTES: "service.name=other,team=a%20b",
    OTEL_BSP_SCHEDULE_DELAY: "3600000",
    OTEL_PROPAGATORS: "tracecontext, b3",
  });
  await site.run("shop", UNSAMPLED);
  await site.run();
  await site.node.end();
  assert.match(JSON.stringify(site.node.lines), /OTEL_PROPAGATORS names b3, whose/);
  assertOnlyTheTrace(collector);
  for (const { resource } of collector.spans) {
    assert.deepEqual([resource["service.name"], resource.team], ["jobs", "a b"]);
  }
  assert.deepEqual(
    collector.requests.map((
      { path, headers },
    ) => [path, headers.get("content-encoding"), headers.get("key")]),
    [["/my/traces", "gzip", "Basic a+b="]],
  );
});

const SET_UPS = {
  standard: {},
  // Handlers' processes then send JSON to the node.
  OTEL_DENO: {
    OTEL_DENO: "true",
    OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
    OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: "http/protobuf",
  },
};

for (const [setUp, env] of Object.entries(SET_UPS)) {
  Deno.test(`a collector that answers 503 for two seconds gets the complete trace (${setUp})`, async (test) => {
    await using collector = OtlpCollector.start();
    let untilMs: number | undefined;
    collector.refuse = () =>
      Date.now() < (untilMs ??= Date.now() + 2_000)
        ? new Response(null, { status: 503 })
        : undefined;
    await using site = await start({ ...collector.env("a"), ...env });
    await site.run();
    await collector.until(TREE.length, ({ traceId }) => traceId === TRACE);
    assertOnlyTheTrace(collector);

    await test.step("an inline handler's request is part of its attempt", async () => {
      const trace = TRACE.replace("0", "2");
      await site.run("inline", trace);
      const spans = await collector.until(4, ({ traceId }) => traceId === trace);
      assert.deepEqual(treeOf(spans), [...TREE.slice(0, 3), "      PUT @a"]);
      const sent = site.receiver.requests.at(-1)?.headers.get("traceparent");
      assert.equal(sent, `00-${trace}-${spanNamed(spans, "PUT").spanId}-01`);
    });
    await test.step("the exports themselves have no spans", async () => {
      await site.node.end();
      assert.deepEqual(collector.spans.filter(({ name }) => name === "POST"), []);
    });
  });
}

const OVER_TLS = {
  "HTTP": {},
  "gRPC and OTEL_DENO": { OTEL_DENO: "true", OTEL_EXPORTER_OTLP_PROTOCOL: "grpc" },
};

for (const [setUp, env] of Object.entries(OVER_TLS)) {
  const name = `a collector with a certificate of its own gets a complete trace (${setUp})`;
  Deno.test(name, { ignore: !isInstalled("openssl") }, async () => {
    const tls = await newCertificate();
    await using collector = OtlpCollector.start(tls);
    await using site = await start(
      { ...collector.env("a"), ...env, OTEL_EXPORTER_OTLP_CERTIFICATE: "ca.pem" },
      { "ca.pem": tls.cert },
    );
    await site.run();
    await site.node.end();
    assertOnlyTheTrace(collector);
    assert.equal(collector.requests[0]?.path.endsWith("TraceService/Export"), setUp !== "HTTP");
  });
}

Deno.test("OTEL_TRACES_EXPORTER=none sends no span, also with OTEL_DENO", async () => {
  await using collector = OtlpCollector.start();
  const env = { OTEL_DENO: "true", OTEL_TRACES_EXPORTER: "none" };
  await using site = await start({ ...collector.env("a"), ...env });
  await site.run();
  await site.node.end();
  assert.deepEqual(collector.requests, []);
});

Deno.test("a collector that refuses or rejects spans causes one warning each time (telemetry.OE1)", async () => {
  await using collector = OtlpCollector.start();
  collector.refuse = () => new Response(null, { status: 401 });
  await using site = await start(collector.env("a"));
  const exportOnce = async () => {
    const before = collector.requests.length;
    await site.run("noop");
    await eventually(() => collector.requests[before], { what: "an export" });
  };
  await exportOnce();
  await exportOnce();
  collector.refuse = () => undefined;
  await exportOnce();
  // In protobuf: partial_success { rejected_spans: 3 }.
  collector.refuse = () => new Response(new Uint8Array([10, 2, 8, 3]));
  await exportOnce();
  await site.node.end();
  const warnings = site.node.lines.filter(({ event }) => event === "traces.dropped");
  assert.match(
    warnings.map(({ message }) => message).join("\n"),
    /^.*401.*\n.*rejectedSpans":3.*$/,
  );
});

for (const [setUp, more] of Object.entries(SET_UPS)) {
  Deno.test(`no span has the secret address of an alert's channel or a webhook (${setUp})`, async () => {
    await using collector = OtlpCollector.start();
    await using receiver = Receiver.start();
    const url = `${receiver.url}/services/hush-hush?token=hush`;
    const channels = { chat: { type: "slack", url, allowPrivate: true } };
    const rules = [{ on: ["job.failed"], channels: ["chat"], group: 10 }];
    await using workspace = await Workspace.create({
      config: { alerts: { channels, rules }, webhooks: { allowPrivate: true } },
    });
    const { node, client } = await workspace.serve({ env: { ...collector.env("a"), ...more } });
    await client.send("/webhook", { json: { url: `${url}&webhook`, states: ["failed"] } });
    await client.send("/alerts/test", { json: { channel: "chat" } });
    await client.submit({ name: "fail", retry: { attempts: 1 } });
    await collector.until(1, ({ name }) => name === "process orrery.alerts");
    await collector.until(1, ({ name }) => name === "POST");
    await receiver.took(3);
    await node.end();
    const text = JSON.stringify(collector.spans.map(({ attributes }) => attributes));
    assert.doesNotMatch(text, /hush/);
  });
}
