/**
 * Checks that the exact OpenAPI document describes what the API does.
 * @module
 */
import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { ANONYMOUS_FULL_ACCESS } from "../../services/access/permissions.ts";
import { hashOfKey, KeyRing } from "../../services/keys/key_ring.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import { setup } from "../testing/setup.ts";
import { type JsonSchema as Schema, nameOf } from "./json_schema.ts";

type Content = Readonly<Record<string, { readonly schema: Schema }>>;
interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { name: string; in: string; schema: Schema }[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}

const { paths, components } = (await setup().ask("GET /openapi.json?exact=true"))
  .json as unknown as {
    paths: Record<string, Record<string, Operation>>;
    components: { schemas: Record<string, Schema> };
  };
const OPERATIONS = Object.entries(paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({
    ...operation,
    line: `${method.toUpperCase()} ${path.replace(/\{\w+\}/, "one")}`,
    body: operation.requestBody?.content["application/json"]?.schema,
  }))
);

const job = { name: "mail" };
const flow = { jobs: [{ key: "a", job }, { key: "b", job, dependsOn: ["a"] }], callback: job };
const TIMINGS = [{ every: "5m" }, { rrule: "FREQ=DAILY" }, { cron: "0 2 * * *" }]
  .flatMap((rule) => [rule, { ...rule, reading: 1 }])
  .map((timing) => ({ ...timing, misfire: {}, dst: {} }));
const SCHEDULES = TIMINGS.map((timing) => ({ ...timing, job }));
const JOBS = [job, { ...job, unique: { key: "k" } }];
const SCHEDULED_JOBS = TIMINGS.map((schedule) => ({ ...job, schedule }));
const webhook = { url: "https://example.com/", secret: "s".repeat(24) };
const rule = { on: ["job.failed"], channels: ["ops"] };
const SILENCES = [
  { from: "22:00", to: "06:00" },
  { from: "2027-01-01T00:00:00Z", to: "2027-01-02T00:00:00Z" },
];
const grant = { scopes: ["read"], rate: { requests: 5 } };

/** Bodies that omit the fields with defaults. Add one when a new request has a default. */
const BODIES: Readonly<Record<string, readonly unknown[]>> = {
  submitJob: [...JOBS, ...SCHEDULED_JOBS],
  submitJobs: [JOBS],
  createSchedule: SCHEDULES,
  putSchedule: SCHEDULES,
  previewSchedule: SCHEDULES,
  createFlow: [flow],
  createWebhook: [{ id: "two", ...webhook }],
  putWebhook: [webhook],
  createKey: [{ name: "two", ...grant }],
  changeKey: [grant],
  putAlertRule: [rule, { ...rule, threshold: {}, silence: SILENCES }],
};

/** `schema`, what it refers to, and its alternatives. */
function variants(schema: Schema): Schema[] {
  const named = components.schemas[nameOf(schema) ?? ""];
  return [schema, ...[...schema.anyOf ?? [], ...named ? [named] : []].flatMap(variants)];
}

/** The fields at any depth of `schema` that have a default, by name. */
function defaultsIn(schema: Schema, found = new Map<Schema, string>()): Map<Schema, string> {
  for (const { properties = {}, items } of variants(schema)) {
    if (items !== undefined) defaultsIn(items, found);
    for (const [name, field] of Object.entries<Schema>(properties)) {
      if (field.default !== undefined) found.set(field, name);
      defaultsIn(field, found);
    }
  }
  return found;
}

/** `value` as a generated client sends it; `used` collects the fields that were filled in. */
function withDefaults(value: unknown, schema: Schema, used: Set<Schema>): unknown {
  if (typeof value !== "object" || value === null) return value;
  const all = variants(schema);
  if (Array.isArray(value)) {
    const items = all.find((one) => one.items)?.items ?? {};
    return value.map((item) => withDefaults(item, items, used));
  }
  const filled: Record<string, unknown> = { ...value };
  const fields = all.find((one) => one.properties)?.properties ?? {};
  for (const [name, field] of Object.entries<Schema>(fields)) {
    if (name in filled) filled[name] = withDefaults(filled[name], field, used);
    else if (field.default !== undefined) {
      filled[name] = field.default;
      used.add(field);
    }
  }
  return filled;
}

/** The answer of a new gateway, and the jobs that it then has. The caller's key has a queue of its own. */
async function outcomeOf(line: string, body?: unknown) {
  const keys = new KeyRing([{
    name: "root",
    sha256: hashOfKey("root"),
    scopes: [...ANONYMOUS_FULL_ACCESS.scopes],
    namespaces: null,
    expiresMs: null,
    rate: null,
    // A key with a queue may not manage keys.
    ...(!line.includes(" /key") && { queue: "billing" }),
  }]);
  const limiter = new RateLimiter({ clock: new VirtualClock() });
  const { ask, jobs } = setup({ security: { keys, limiter } });
  const headers = { authorization: "Bearer root" };
  await ask("POST /key", { headers, body: { name: "one", scopes: ["write"] } });
  await ask("POST /webhook", { headers, body: { id: "one", ...webhook } });
  await ask("PUT /schedule/one", { headers, body: { every: "1h", job } });
  for (const id of ["one", "two"]) await ask("POST /job", { headers, body: { id, ...job } });
  const { status, text } = await ask(line, { headers, body });
  const specs = [...jobs.records.values()].map(({ job }) => job.spec);
  // A new API key is random.
  return { status, specs, text: text.replace(/"key":"[^"]{20,}"/, "") };
}

Deno.test("sending the defaults of a body equals omitting them, on every route", async () => {
  for (const { operationId, line, body: schema = {} } of OPERATIONS) {
    const used = new Set<Schema>();
    for (const body of BODIES[operationId] ?? []) {
      const omitted = await outcomeOf(line, body);
      assert.ok(omitted.status < 300, `${line}: ${omitted.text}`);
      assert.deepEqual(await outcomeOf(line, withDefaults(body, schema, used)), omitted, line);
    }
    // A bulk request or a batch refuses schedules, which submitJob covers with the same schema.
    if (["submitJobs", "submitBatch", "previewJobs"].includes(operationId)) continue;
    const untried = [...defaultsIn(schema)].filter(([field]) => !used.has(field));
    assert.deepEqual(untried.map(([, name]) => name), [], `add a body for ${operationId}`);
  }
});

Deno.test("sending the defaults of a query equals omitting them, on every route", async () => {
  for (const { line, parameters } of OPERATIONS) {
    const defaults = parameters.filter(({ schema }) => schema.default !== undefined)
      .map(({ name, schema }) => [name, String(schema.default)]);
    if (defaults.length === 0) continue;
    const query = new URLSearchParams(defaults);
    assert.deepEqual(await outcomeOf(`${line}?${query}`), await outcomeOf(line), line);
  }
});

Deno.test("no field of a PATCH has a default", () => {
  const patches = OPERATIONS.filter(({ line }) => line.startsWith("PATCH"));
  assert.ok(patches.length > 0);
  for (const { line, body = {} } of patches) {
    assert.deepEqual([...defaultsIn(body).values()], [], line);
  }
});

Deno.test("every response but a redirect or a 204 describes its body", () => {
  for (const { line, responses } of OPERATIONS) {
    for (const [status, { content }] of Object.entries(responses)) {
      if (!/^(3..|204)$/.test(status)) assert.ok(content, `${line}: ${status}`);
      if (status === "409") assert.deepEqual(content, responses.default?.content, line);
    }
  }
});

Deno.test("a body is required exactly where the API refuses a request without one", async () => {
  for (const { line, requestBody } of OPERATIONS) {
    if (requestBody === undefined) continue;
    const { status } = await outcomeOf(line);
    assert.equal(requestBody.required, status === 400 || status === 415, `${line}: ${status}`);
  }
});

Deno.test("numbers and flags in a query have their types, and the bounds that the API checks", async () => {
  let numbers = 0;
  for (const { line, parameters, body } of OPERATIONS) {
    for (const { name, schema } of parameters) {
      assert.ok(!schema.enum?.includes("true") && !schema.pattern?.startsWith("^[0-9]"), name);
      if (schema.type !== "integer" || body !== undefined) continue;
      numbers++;
      const { minimum = NaN, maximum = NaN } = schema;
      const others = line.endsWith("/parents") ? "&job=a" : name === "idCount" ? "&idPrefix=a" : "";
      const refusals = [];
      for (const value of [minimum - 1, minimum, maximum, maximum + 1]) {
        refusals.push((await outcomeOf(`${line}?${name}=${value}${others}`)).status === 400);
      }
      assert.deepEqual(refusals, [true, false, false, true], `${line}: ${name}`);
    }
  }
  assert.ok(numbers >= 10, `only ${numbers} numbers`);
});
