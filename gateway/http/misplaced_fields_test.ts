import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";

interface Schema {
  readonly $ref?: string;
  readonly properties?: Record<string, Schema>;
  readonly items?: Schema;
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly allOf?: Schema[];
}

interface Operation {
  readonly parameters?: { name: string; in: string }[];
  readonly requestBody?: { content: Record<string, { schema: Schema }> };
}

const JOB = { name: "mail" };

Deno.test("no writing route of the OpenAPI document silently ignores dryRun or a field of its body in the query", async () => {
  const { ask } = setup();
  const { paths, components } = (await ask("GET /openapi.json?exact=true")).json as {
    paths: Record<string, Record<string, Operation>>;
    components: { schemas: Record<string, Schema> };
  };
  const fieldsOf = ({ $ref, properties = {}, items, anyOf, oneOf, allOf }: Schema): string[] => [
    ...Object.keys(properties),
    ...[$ref && components.schemas[$ref.split("/").pop()!], items, anyOf, oneOf, allOf].flat()
      .flatMap((part) => part ? fieldsOf(part) : []),
  ];
  const silent: string[] = [];
  let tried = 0;
  for (const [path, { get: _, ...writes }] of Object.entries(paths)) {
    for (const [method, { parameters = [], requestBody }] of Object.entries(writes)) {
      const schema = Object.values(requestBody?.content ?? {})[0]?.schema;
      for (const field of new Set(["dryRun", ...fieldsOf(schema ?? {})])) {
        if (parameters.some((one) => one.in === "query" && one.name === field)) continue;
        const line = `${method.toUpperCase()} ${path.replace(/\{\w+\}/g, "a")}?${field}=true`;
        const { status, json } = await ask(line, { body: schema && {} });
        const said = status === 400 && json["detail"];
        if (!new RegExp(`${field}\\b.*(JSON body|no dry run)`).test(`${said}`)) silent.push(line);
        tried++;
      }
    }
  }
  assert.deepEqual(silent, []);
  assert.ok(tried > 400, `only ${tried} requests`);
});

Deno.test("a request that would change more than was meant is refused, and changes nothing", async () => {
  const { ask } = setup();
  await ask("POST /job", { body: { ...JOB, id: "a", queue: "q" } });
  const inQueue = { queue: "q" };
  const cases: [string, unknown, RegExp][] = [
    ["POST /jobs/cancel?dryRun=true", inQueue, /^dryRun: belongs in the JSON body/],
    ["POST /jobs/cancel?dry_run", inQueue, /^dryRun: belongs/],
    ["POST /jobs/cancel?dry-run=1", { ...inQueue, dryRun: false }, /^dryRun: belongs/],
    ["POST /jobs/cancel?tag=zzz", inQueue, /^tag: belongs/],
    ["POST /jobs/cancel?ids[]=b", { ids: ["a", "b"] }, /^ids: belongs/],
    ["POST /jobs/cancel?queue=q&queue=other", inQueue, /^queue: belongs/],
    ["POST /jobs/cancel?queue=q", undefined, /queue belongs in the JSON body/],
    ["POST /queues/pause?namespace=other", undefined, /^namespace: belongs/],
    ["DELETE /job/a?dryRun=true", undefined, /^dryRun: .*no dry run/],
    ["DELETE /job/a", { dryRun: true }, /^dryRun: .*no dry run/],
    ["DELETE /job/a", "dryRun=true", /^dryRun: .*no dry run/],
    ["POST /jobs/cancel?tags=zzz", inQueue, /^tag: belongs/],
    ["POST /jobs/cancel?id=b", inQueue, /^ids: belongs/],
    ["POST /graphql?dryRun=true", { query: "{ __typename }" }, /^dryRun: .*no dry run/],
  ];
  for (const [line, body, detail] of cases) {
    const { status, json } = await ask(line, { body });
    assert.ok(status === 400 || status === 415, line);
    assert.match(`${json["detail"]}`, detail, line);
  }
  assert.equal((await ask("GET /job/a")).json["state"], "pending");
});

Deno.test("a submission with a field in its query is refused, and creates nothing", async () => {
  const { ask } = setup();
  const cases: [string, string, unknown][] = [
    ["/job", "delay", JOB],
    ["/job", "dryRun", JOB],
    ["/jobs", "dryRun", [JOB]],
    ["/jobs", "queue", [{ ...JOB, queue: "secret" }, JOB]],
    ["/jobs/batch", "delay", { submissions: [{ job: JOB }] }],
    ["/flow", "onFailure", { jobs: [{ job: JOB }] }],
    ["/schedule", "queue", { every: "1h", job: JOB }],
    ["/schedule", "timezone", { every: "1h", job: JOB }],
  ];
  for (const [path, field, body] of cases) {
    const { status, json } = await ask(`POST ${path}?${field}=secret`, { body });
    assert.equal(status, 400, path);
    assert.match(`${json["detail"]}`, new RegExp(`^${field}: .*(JSON body|no dry run).*changed$`));
  }
  for (const list of ["jobs", "flows", "schedules"]) {
    assert.deepEqual((await ask(`GET /${list}`)).json[list], []);
  }
});

Deno.test("a note in the query is refused like any other field", async () => {
  const { ask } = setup();
  await ask("PUT /schedule/s", { body: { every: "1h", job: JOB } });
  const { json } = await ask("POST /schedule/s/pause?note=incident");
  assert.match(`${json["detail"]}`, /^note: belongs in the JSON body/);
});

Deno.test("a query that repeats the body, or is about something else, changes nothing", async () => {
  const { ask } = setup();
  const job = { ...JOB, id: "a", priority: 2, tags: ["x", "y"], retry: { attempts: 2 } };
  const cases: [string, unknown][] = [
    ["POST /job?name=mail&priority=2&tags=y,x&retry.attempts=2&utm_source=cron", job],
    ['POST /job?payload={"a": 1}', { ...JOB, payload: { a: 1 } }],
    ["DELETE /job/a?dryRun=0&reason=late", "not JSON"],
    ["PUT /schedule/s?name=mail", { every: "1h", job: JOB }],
    ["POST /jobs/batch?name=mail", { submissions: [{ job: JOB }, { job: JOB }] }],
    ["POST /jobs/cancel?dryRun=True&ids=c&ids=b", { dryRun: true, ids: ["b", "c"] }],
    ["POST /jobs/cancel?dryRun=false&tag=&constructor=1", { queue: "none" }],
  ];
  for (const [line, body] of cases) {
    const { status, text } = await ask(line.replace(": ", ":%20"), { body });
    assert.ok(status < 300, line + text);
  }
});
