import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";

interface Document {
  openapi: string;
  paths: Record<string, Record<string, { operationId: string }>>;
  components: { schemas: Record<string, { properties?: Record<string, unknown> }> };
}

async function document(): Promise<Document> {
  const { ask } = setup();
  return (await ask("GET /openapi.json")).json as unknown as Document;
}

Deno.test("GET /openapi.json names every operation once", async () => {
  const { openapi, paths } = await document();
  assert.equal(openapi, "3.1.0");
  const ids = Object.values(paths).flatMap((methods) =>
    Object.values(methods).map(({ operationId }) => operationId)
  );
  assert.equal(new Set(ids).size, ids.length);
  for (const path of ["/schedule", "/schedules", "/schedule/{id}/next", "/schedule/preview"]) {
    assert.ok(path in paths, path);
  }
  for (
    const path of [
      "/job",
      "/jobs",
      "/job/{id}/events",
      "/queue/{name}",
      "/cluster",
      "/docs",
      "/flow/{id}",
    ]
  ) {
    assert.ok(path in paths, path);
  }
});

Deno.test("GET /openapi.json has a component for every reference", async () => {
  const whole = await document();
  const text = JSON.stringify(whole);
  const names = [...text.matchAll(/"#\/components\/schemas\/(\w+)"/g)].map((found) => found[1]);
  assert.ok(names.length > 10);
  for (const name of names) assert.ok(name !== undefined && name in whole.components.schemas, name);
  assert.doesNotMatch(text, /\$defs/);
});

Deno.test("GET /openapi.json describes requests as they are sent", async () => {
  const { components } = await document();
  const job = components.schemas.JobRequest;
  assert.ok(job?.properties !== undefined);
  assert.deepEqual(Object.keys(job.properties).sort(), [
    ...[
      "collect",
      "concurrencyKey",
      "debounce",
      "delay",
      "delivery",
      "expires",
      "id",
      "idleTimeout",
      "keepPlace",
      "keyInherited",
      "maxPostponements",
      "metadata",
      "name",
      "parentKey",
      "payload",
    ],
    "priority",
    ...[
      "queue",
      "retention",
      "retry",
      "runAt",
      "schedule",
      "signal",
      "sla",
      "tags",
      "throttle",
      "timeout",
      "traceContext",
    ],
    "unique",
  ]);
  assert.match(JSON.stringify(job), /"additionalProperties":false/);
});

Deno.test("GET /docs loads only files of its own node, by relative addresses", async () => {
  const { ask } = setup();
  const { text, headers } = await ask("GET /docs");
  const policy = headers.get("content-security-policy") ?? "";
  assert.match(policy, /default-src 'none'; script-src 'self';/);
  assert.doesNotMatch(policy, /unsafe|http|\*/);
  assert.match(text, /urn:orrery:problem:rate-limited/);
  const addresses = [...text.matchAll(/(?:src|href)="(?!data:)([^"]+)"/g)].map((found) => found[1]);
  assert.equal(addresses.length, 4);
  for (const address of addresses) {
    assert.equal((await ask(`GET /${address}`)).status, 200, address);
  }
});

Deno.test("the files of Swagger UI are not sent again to a browser that has them", async () => {
  const { ask } = setup();
  const etag = (await ask("GET /docs/swagger-ui.css")).headers.get("etag") ?? "";
  const headers = { "if-none-match": etag };
  assert.equal((await ask("GET /docs/swagger-ui.css", { headers })).status, 304);
  assert.equal((await ask("GET /docs/swagger-ui-bundle.js", { headers })).status, 200);
});
