import assert from "node:assert/strict";
import { flushPromises, setup, StreamReader } from "../testing/setup.ts";
import { TOKENS_MAX } from "./query_complexity.ts";

type Test = ReturnType<typeof setup>;
type Errors = readonly {
  readonly message: string;
  readonly path?: readonly unknown[];
  readonly extensions?: Readonly<Record<string, unknown>>;
}[];

/** Sends a document; `data` and `errors` of its answer. */
async function send({ ask }: Test, query: string, variables: Record<string, unknown> = {}) {
  const { status, json, headers, text } = await ask("POST /graphql", {
    body: { query, variables },
  });
  // Tests look into answers of every shape; the assertions are what checks them.
  const data = json["data"] as Record<string, Record<string, unknown>> | undefined;
  return { status, data, errors: (json["errors"] ?? []) as Errors, headers, text };
}

Deno.test("POST /graphql submits a job and reads it", async () => {
  const test = setup();
  const made = await send(
    test,
    "mutation($job: JobInput!) { submitJob(job: $job) { id state payload } }",
    { job: { name: "mail", id: "j1", payload: { to: ["x"] }, delay: "1h", tags: ["eu"] } },
  );
  assert.deepEqual(made.errors, []);
  assert.deepEqual(made.data?.["submitJob"], {
    id: "j1",
    state: "scheduled",
    payload: { to: ["x"] },
  });
  const { data, errors } = await send(
    test,
    `{ job(id: "j1") { name tags attempts { number } schedule { id } logs { lines { text } } }
       jobs(tag: "eu") { nodes { id } cursor } counts { total states { state count } } }`,
  );
  assert.deepEqual(errors, []);
  assert.deepEqual(data?.["job"], {
    name: "mail",
    tags: ["eu"],
    attempts: [],
    schedule: null,
    logs: { lines: [] },
  });
  assert.deepEqual(data?.["jobs"], { nodes: [{ id: "j1" }], cursor: null });
  assert.equal(data?.["counts"]?.["total"], 1);
});

Deno.test("POST /graphql tells what may surprise whoever asks for it so", async () => {
  const { data, errors } = await send(
    setup(),
    `mutation($job: JobInput!) {
       submitJob(job: { name: "a", timeout: 30 }) { warnings }
       submitJobs(jobs: [$job]) { jobs { index warnings } }
       putSchedule(id: "s", schedule: { every: "1h", job: $job }) { warnings }
       submitFlow(flow: { jobs: [{ job: { name: "a", timeout: 30 } }] }) { warnings }
     }`,
    { job: { name: "a", timeout: 30 } },
  );
  assert.deepEqual(errors, []);
  const warning = 'timeout: 30 is 30 milliseconds; "30s" is 30 seconds';
  assert.deepEqual(data, {
    submitJob: { warnings: [warning] },
    submitJobs: { jobs: [{ index: 0, warnings: [warning] }] },
    putSchedule: { warnings: [`job.${warning}`] },
    submitFlow: { warnings: [`jobs[0].job.${warning}`] },
  });
});

Deno.test("POST /graphql changes no digit of a payload, wherever it stands", async () => {
  const test = setup();
  const payload = '{"id":1970670598291982290,"n":[1e400,12.5]}';
  const job = "{ id payload }";
  const bodies = [
    [
      `mutation { submitJob(job: { name: "a", payload: {id: 1970670598291982290, n: [1e400, 12.50]} }) ${job} }`,
      "{}",
    ],
    [
      `mutation($job: JobInput!) { submitJob(job: $job) ${job} }`,
      `{"job":{"name":"a","priority":5.0,"payload":${payload}}}`,
    ],
    [
      `mutation($payload: JSON) { submitJob(job: { name: "a", payload: $payload }) ${job} }`,
      `{"payload":${payload}}`,
    ],
  ];
  for (const [query, variables] of bodies) {
    const body = `{"query":${JSON.stringify(query)},"variables":${variables}}`;
    const { text } = await test.ask("POST /graphql", { body });
    assert.ok(text.includes(`"payload":${payload}`), text);
  }
});

Deno.test("POST /graphql takes payloads in the document, and many jobs", async () => {
  const test = setup();
  const { data } = await send(
    test,
    `mutation { submitJobs(jobs: [{ name: "a", payload: { n: [1, { deep: true }] } }, { name: "" }])
       { accepted rejected jobs { index id } errors { index status errors { path } } } }`,
  );
  const { accepted, rejected, jobs, errors } = data?.["submitJobs"] ?? {};
  assert.deepEqual([accepted, rejected], [1, 1]);
  assert.deepEqual(errors, [{ index: 1, status: 400, errors: [{ path: "name" }] }]);
  const [{ id }] = jobs as [{ id: string }];
  const read = await send(test, "query($id: ID!) { job(id: $id) { payload } }", { id });
  assert.deepEqual(read.data?.["job"]?.["payload"], { n: [1, { deep: true }] });
});

Deno.test("POST /graphql changes schedules, flows and queues as the HTTP API does", async () => {
  const test = setup();
  const { data, errors } = await send(
    test,
    `mutation {
      putSchedule(id: "s1", schedule: { cron: "0 2 * * *", job: { name: "mail" } }) { id cron nextAt }
      pauseSchedule(id: "s1", note: "why") { state pauseNote }
      submitFlow(flow: { id: "f1", jobs: [{ key: "a", job: { name: "mail" } }] }) { id jobs { key } }
      setQueue(name: "mail", settings: { concurrency: 3 }) { name concurrency paused }
      silenceAlert(id: "none", for: "1h") { id }
      closeAlert(id: "none", note: "why") { id }
    }`,
  );
  assert.equal(data?.["putSchedule"]?.["cron"], "0 2 * * *");
  assert.deepEqual(data?.["pauseSchedule"], { state: "paused", pauseNote: "why" });
  assert.deepEqual(data?.["submitFlow"], { id: "f1", jobs: [{ key: "a" }] });
  assert.deepEqual(data?.["setQueue"], { name: "mail", concurrency: 3, paused: false });
  assert.deepEqual(errors.map(({ path, extensions }) => [path, extensions?.["code"]]), [
    [["silenceAlert"], "not-found"],
    [["closeAlert"], "not-found"],
  ]);
  const nested = await send(
    test,
    `{ schedule(id: "s1") { next(count: 2) { at } jobs { nodes { id } } } }`,
  );
  assert.deepEqual(nested.errors, []);
  assert.equal((nested.data?.["schedule"]?.["next"] as unknown[]).length, 2);
});

Deno.test("POST /graphql sets and shows the burst of a rate", async () => {
  const { data } = await send(
    setup(),
    `mutation {
      setQueue(name: "mail", settings: {
        rate: { limit: 10, per: "second", burst: 1 }, perKey: { rate: { limit: 2, per: "second" } }
      }) { rate { burst } perKey { rate { burst } } }
    }`,
  );
  assert.deepEqual(data?.["setQueue"], { rate: { burst: 1 }, perKey: { rate: { burst: null } } });
});

Deno.test("POST /graphql changes jobs, runs them again and deletes them for good", async () => {
  const test = setup();
  const job = { name: "mail", id: "j1", delay: "1h", expires: "5m", timeout: "9s" };
  const { data, errors } = await send(
    test,
    `mutation($job: JobInput!, $changes: JobUpdateInput!) {
      submitJob(job: $job) { expiresAt }
      updateJob(id: "j1", changes: $changes) { priority payload timeout expiresAt }
      cancelJob(id: "j1") { state }
      retryJob(id: "j1", fromStart: true, payload: null) { state payload }
      again: cancelJob(id: "j1") { state }
      purgeJob(id: "j1")
      purgeJobs(all: true) { matched }
    }`,
    { job, changes: { priority: 9, payload: { n: 1 }, timeout: null, expires: null } },
  );
  assert.deepEqual(errors, []);
  assert.deepEqual(data?.["updateJob"], {
    priority: 9,
    payload: { n: 1 },
    timeout: null,
    expiresAt: null,
  });
  assert.deepEqual(data?.["retryJob"], { state: "pending", payload: null });
  assert.deepEqual([data?.["purgeJob"], data?.["purgeJobs"]], ["j1", { matched: 0 }]);
});

Deno.test("POST /graphql tells refusals with their code and fields", async () => {
  const test = setup();
  const { data, errors } = await send(
    test,
    `mutation { submitJob(job: { name: "mail", priority: 12 }) { id } }`,
  );
  assert.equal(data?.["submitJob"], null);
  assert.deepEqual(errors[0]?.path, ["submitJob"]);
  const { code, status, errors: fields } = errors[0]?.extensions ?? {};
  assert.deepEqual([code, status], ["invalid", 400]);
  assert.equal((fields as { path: string }[])[0]?.path, "priority");
  const none = await send(test, `{ job(id: "none") { id } schedule(id: "none") { id } }`);
  assert.deepEqual([none.data, none.errors], [{ job: null, schedule: null }, []]);
});

Deno.test("POST /graphql repeats a submission under its key", async () => {
  const test = setup();
  const query = `mutation { submitJob(job: { name: "mail" }, idempotencyKey: "k1") { id } }`;
  const [first, second] = [await send(test, query), await send(test, query)];
  assert.deepEqual(first.data, second.data);
});

Deno.test("POST /graphql tells nothing of our inside", async () => {
  const test = setup();
  test.jobs.counts = () => Promise.reject(new TypeError("secret path /etc"));
  const { data, errors, text } = await send(test, "{ counts { total } handlers { name } }");
  assert.equal(data?.["counts"], null);
  assert.equal(errors[0]?.extensions?.["code"], "internal");
  assert.doesNotMatch(text, /secret|TypeError|stack/);
  assert.match(test.logged.join(), /secret path/);
});

Deno.test("POST /graphql is described by introspection, and refuses it without end", async () => {
  const test = setup();
  const query = '{ __schema { queryType { name } types { name } } __type(name: "Job") { name } }';
  assert.equal((await send(test, query)).errors.length, 0);
  const deep =
    "{ __schema { types { fields { type { fields { type { fields { type { name } } } } } } } } }";
  assert.match((await send(test, deep)).errors[0]?.message ?? "", /introspection depth/i);
});

Deno.test("POST /graphql refuses documents that ask for too much, before anything is asked", async () => {
  const test = setup();
  let asked = 0;
  test.jobs.get = () => Promise.resolve(void asked++);
  const aliases = Array.from({ length: 1_000 }, (_, at) => `a${at}: job(id: "x") { id }`).join(" ");
  const documents = [
    `{ ${aliases} }`,
    `{ ${aliases.slice(0, aliases.indexOf("a60:"))} }`,
    `{ job(id: 1) ${"{ flow ".repeat(50)}{ id }${" }".repeat(51)}`,
    `{ jobs(limit: 500) { nodes { logs { next } } } }`,
    "{".repeat(TOKENS_MAX * 20),
    "{ handlers { name } ".repeat(TOKENS_MAX),
  ];
  for (const document of documents) {
    const { status, errors, data } = await send(test, document);
    assert.deepEqual([status, data], [400, undefined], document.slice(0, 60));
    assert.ok(errors[0] !== undefined && errors[0].message.length < 200);
  }
  const many = "query($q: [String!]) { handlers { name } }";
  const ring = `${many} fragment f on Job { ...f }`;
  assert.ok((await send(test, ring)).errors.length > 0);
  assert.equal(asked, 0);
});

Deno.test("a document that is no GraphQL is refused in a way that each client trusts", async () => {
  const { ask } = setup();
  const typed = "application/graphql-response+json";
  const cases: [string | undefined, number, string][] = [
    [undefined, 400, typed],
    ["*/*", 400, typed],
    [`${typed}, application/json;q=0.9`, 400, typed],
    ["application/json", 200, "application/json"],
  ];
  for (const [accept, status, type] of cases) {
    const headers = accept === undefined ? {} : { accept };
    const answer = await ask("POST /graphql", { body: { query: "{ jobs" }, headers });
    const got = [answer.status, answer.headers.get("content-type")];
    assert.deepEqual(got, [status, `${type}; charset=utf-8`], accept);
    assert.match(JSON.stringify(answer.json["errors"]), /Syntax Error/);
  }
});

Deno.test("POST /graphql takes one document in JSON by POST, and has no page", async () => {
  const { ask } = setup();
  const query = "{ counts { total } }";
  const cases: [string, Parameters<Test["ask"]>[1], number][] = [
    ["GET /graphql", {}, 405],
    [`GET /graphql?query=${encodeURIComponent(query)}`, { headers: { accept: "text/html" } }, 405],
    ["POST /graphql", { body: [{ query }, { query }] }, 400],
    ["POST /graphql", { body: {} }, 400],
    ["POST /graphql", { body: { query, variables: "x" } }, 400],
    ["POST /graphql", { body: query, headers: { "content-type": "text/plain" } }, 415],
    ["POST /graphql", { body: query, headers: { "content-type": "application/graphql" } }, 415],
    ["POST /graphql", { body: "a=b", headers: { "content-type": "multipart/form-data" } }, 415],
    ["POST /graphql", { body: { query }, headers: { "sec-fetch-site": "cross-site" } }, 403],
  ];
  for (const [request, parts, status] of cases) {
    assert.equal((await ask(request, parts)).status, status, JSON.stringify(parts));
  }
});

/** A stream's reader, once the gateway listens for it. */
async function subscribe({ fetch }: Test, query: string) {
  const response = await fetch("POST /graphql", {
    body: { query },
    headers: { accept: "text/event-stream" },
  });
  assert.equal(response.headers.get("content-type"), "text/event-stream");
  return new StreamReader(response);
}

Deno.test("a subscription tells the changes that were asked for, and lets go when it is left", async () => {
  const test = setup();
  const reader = await subscribe(test, `subscription { jobEvents(name: "mail") { jobId state } }`);
  await test.ask("POST /job", { body: { name: "other", id: "o" } });
  await test.ask("POST /job", { body: { name: "mail", id: "m" } });
  const text = await reader.until('"m"');
  assert.match(
    text,
    /event: next\ndata: \{"data":\{"jobEvents":\{"jobId":"m","state":"\w+"\}\}\}/,
  );
  assert.doesNotMatch(text, /"o"/);
  assert.equal(test.jobs.feed.subscribers, 1);
  await reader.stop();
  assert.equal(test.jobs.feed.subscribers, 0);
});

Deno.test("a subscription that is left in silence lets go too", async () => {
  const test = setup();
  const reader = await subscribe(test, "subscription { jobEvents { jobId } }");
  assert.equal(test.jobs.feed.subscribers, 1);
  await reader.stop();
  await flushPromises();
  assert.equal(test.jobs.feed.subscribers, 0);
});

Deno.test("a subscription to one job ends with it, and to none is refused", async () => {
  const test = setup();
  await test.ask("POST /job", { body: { name: "mail", id: "m", delay: "1h" } });
  const reader = await subscribe(test, `subscription { job(id: "m") { state } }`);
  await reader.until("scheduled");
  await test.ask("DELETE /job/m");
  assert.match(await reader.toEnd(), /cancelled[^]*event: complete/);
  const none = await subscribe(test, `subscription { job(id: "none") { state } }`);
  assert.match(await none.toEnd(), /"code":"not-found"/);
});

Deno.test("a subscription may choose its one field with @skip and @include", async () => {
  const test = setup();
  await test.ask("POST /job", { body: { name: "mail", id: "m", delay: "1h" } });
  const chosen = `subscription { jobEvents @skip(if: true) { jobId }
    job(id: "m") @include(if: true) { state } }`;
  // The second time, the result of its validation comes from a cache.
  for (let time = 0; time < 2; time++) {
    const reader = await subscribe(test, chosen);
    assert.match(await reader.until("scheduled"), /"job":\{"state":"scheduled"/);
    await reader.stop();
  }
  const { errors } = await send(test, chosen.replace("@skip", "@include"));
  assert.match(errors[0]?.message ?? "", /must select only one top level field/);
});

Deno.test("a subscription ends when the node stops", async () => {
  const test = setup();
  const reader = await subscribe(test, "subscription { jobEvents { jobId } }");
  await test.gateway.stop();
  assert.match(await reader.toEnd(), /"code":"bye"/);
});

Deno.test("POST /graphql bounds the bytes of its response, of what it reads, and of its arguments", async () => {
  const test = setup();
  const payload = "x".repeat(250_000);
  for (let at = 0; at < 8; at++) await test.ask("POST /job", { body: { name: "a", payload } });
  const times = (count: number, text: (at: number) => string) =>
    Array.from({ length: count }, (_, at) => text(at)).join(" ");
  const aliased = (count: number) =>
    `{ jobs { nodes { ${times(count, (at) => `a${at}: payload`)} } } }`;
  assert.deepEqual((await send(test, aliased(2))).errors, []);
  const large = await send(test, aliased(30));
  assert.deepEqual([large.data, large.errors[0]?.extensions?.["code"]], [null, "too-large"]);
  assert.match(large.text, /^.{0,100}response would be larger than 24 MiB.{0,300}$/);

  const jobs = `mutation($job: JobInput!) { submitJobs(jobs: [${
    times(100, () => "$job")
  }]) { accepted } }`;
  const repeated = await send(test, jobs, { job: { name: "a", payload } });
  assert.match(repeated.errors[0]?.message ?? "", /arguments take more than 16 MiB/);

  const objects = Array.from({ length: 80_000 }, () => ({}));
  await test.ask("POST /job", { body: { id: "b", name: "a", payload: objects } });
  const read = await send(test, `{ ${times(20, (at) => `a${at}: job(id: "b") { id }`)} }`);
  assert.deepEqual(read.data?.["a0"], { id: "b" });
  assert.match(read.errors[0]?.message ?? "", /reads more than 64 MiB/);
});
