/** The client and GraphQL take every filter and argument of the routes over many jobs, and give those routes' results. */
import assert from "node:assert/strict";
import { TYPE_DEFS } from "../../gateway/graphql/type_defs.ts";
import { Kind, parse } from "../../gateway/graphql/deps.ts";
import { declared, type OpenApi } from "../../gateway/testing/api_fields.ts";
import { setup } from "../../gateway/testing/setup.ts";
import { createClient, type JobFilter } from "../../sdk/typescript/client.ts";
import { withQuery } from "../../sdk/typescript/client/address.ts";
import type { JobActionAnswer, JobMatches } from "../../sdk/typescript/client/api_types.ts";
import { commandNode } from "../support/command_node.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";
import { storeCallsOf } from "../support/store_calls.ts";

const COMMANDS = ["retry", "run", "cancel", "purge", "dismiss", "restore"] as const;
/** Some jobs are submitted and end before this time, and some after it. */
const MIDDLE = "2027-01-01T00:30:00Z";
const STEP = { fromStep: "tax" };

const API = declared(
  (await setup().ask("GET /openapi.json?exact=true")).json as unknown as OpenApi,
);

/** The names of an operation's parameters, or of its body's fields. */
function fieldsOf(operation: string): string[] {
  const names = API.filter((part) => part.startsWith(`${operation} `));
  assert.notEqual(names.length, 0, operation);
  return [...new Set(names.map((part) => part.split(" ")[2]!))];
}

/** GraphQL's counts and commands take these in their argument `filter`. */
const IN_FILTER = parse(TYPE_DEFS).definitions
  .filter((one) => one.kind === Kind.INPUT_OBJECT_TYPE_DEFINITION)
  .find(({ name }) => name.value === "JobFilter")!.fields!.map(({ name }) => name.value);

/** The terms as GraphQL's arguments. */
function argumentsOf(terms: Json, { hasFilter = false } = {}): string {
  const entries = Object.entries(terms);
  const write = ([name, value]: [string, unknown]) =>
    `${name}: ${["state", "order", "by"].includes(name) ? value : JSON.stringify(value)}`;
  if (!hasFilter) return entries.map(write).join();
  const filter = entries.filter(([name]) => IN_FILTER.includes(name)).map(write);
  const others = entries.filter(([name]) => !IN_FILTER.includes(name)).map(write);
  return `filter: {${filter.join()}} ${others.join()}`;
}

/** A node with jobs that each filter tells apart. */
async function scene() {
  const { ask, send, until, pass, submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  const fail = async () => {
    const error = { name: "Error", message: "no" };
    await worker.report(only(await worker.poll()), { kind: "failed", error });
  };
  const once = { retry: { attempts: 1 } };
  await submit({ id: "failed", ...once });
  await fail();
  await submit({ id: "early", name: "far", tags: ["eu"], payload: { n: 17 }, priority: 3 });
  await submit({ id: "ends-late", name: "far", queue: "mail", concurrencyKey: "acme" });
  await submit({ id: "retries-late", retry: { attempts: 2, base: "1d", max: "1d" } });
  await pass(3_600_000);
  await fail();
  await ask("DELETE /job/ends-late");
  await submit({ id: "late", name: "far", delay: "1d" });
  await ask("PUT /schedule/s", { every: "1d", job: { name: "far" } });
  await ask("POST /schedule/s/trigger");
  await ask("POST /flow", { id: "f", jobs: [{ job: { name: "far" } }] });
  await pass(1_000);

  const { failure } = await ask<Json>("GET /job/failed");
  const filters: Json = {
    ...{ state: "failed", name: "far", queue: "mail", tag: "eu", concurrencyKey: "acme" },
    ...{ scheduleId: "s", flowId: "f", failure, waitingFor: "any", search: "late", worker: "w" },
    ...{ where: ["n=17"], level: "child", id: "early", all: true },
    ...{ from: MIDDLE, to: MIDDLE, finishedFrom: MIDDLE, finishedTo: MIDDLE },
    ids: ["early", "failed", "early", "missing"],
  };
  const page = await ask<Json>("GET /jobs?level=top&limit=2");
  const others: Readonly<Record<string, Json>> = {
    ...Object.fromEntries(
      [
        ...["dryRun", "fromStart", "acceptChange", "resumeFlow", "keepTime"],
        ...["descendants", "queued"],
      ].map((name) => [name, { [name]: true }]),
    ),
    ...Object.fromEntries(
      ["onlyItems", "onlyFailed"].map((name) => [name, { ...STEP, [name]: true }]),
    ),
    asOf: { asOf: MIDDLE },
    limit: { limit: 2 },
    idPrefix: { idPrefix: "e" },
    idCount: { idPrefix: "e", idCount: 3 },
    tookAtLeast: { tookAtLeast: "1s" },
    order: { order: "oldest" },
    by: { by: "priority" },
    before: { before: page["cursor"] },
    spread: { spread: "1h" },
    fromStep: STEP,
    fromTurn: { ...STEP, fromTurn: 2 },
    rerunId: { ...STEP, rerunId: "r" },
    stepBefore: { ...STEP, stepBefore: MIDDLE },
    stepAfter: { ...STEP, stepBefore: MIDDLE, stepAfter: "2027-01-01T00:00:00Z" },
  };

  /** Valid terms with each field of the operation. Cursors come from answers, so the tests follow them instead. */
  const termsOf = (operation: string): [string, Json][] =>
    fieldsOf(operation).filter((name) => name !== "cursor").map((name) => {
      if (name in filters) return [name, { [name]: filters[name] }];
      assert.ok(others[name], `${operation} has ${name}: give this test an example of it`);
      return [name, { level: "top", ...others[name] }];
    });
  const graphql = async (query: string) => {
    const { data, errors } = await ask<{ data: Json; errors: unknown }>("POST /graphql", { query });
    assert.equal(errors, undefined, `${query}: ${JSON.stringify(errors)}`);
    return Object.values(data)[0] as Json;
  };
  const fetch: typeof globalThis.fetch = async (url, { method = "GET", body } = {}) => {
    const { pathname, search } = new URL(String(url));
    const json: unknown = body ? JSON.parse(String(body)) : undefined;
    const answer = await until(send(`${method} ${pathname}${search}`, json));
    return Response.json(answer.body, { status: answer.status });
  };
  return { ask, graphql, termsOf, fetch, client: createClient({ url: "http://node", fetch }) };
}

Deno.test("lists and counts take every parameter of their routes", async () => {
  const { ask, graphql, termsOf, client } = await scene();
  for (const [name, terms] of termsOf("GET /jobs")) {
    const { jobs, ...cursors } = await ask<{ jobs: Json[] }>(withQuery("GET /jobs", terms));
    const nodes = jobs.map(({ id }) => ({ id }));
    assert.deepEqual((await client.jobs(terms)).jobs.map(({ id }) => ({ id })), nodes, name);
    const page = await graphql(`{ jobs(${argumentsOf(terms)}) { nodes { id } cursor previous } }`);
    assert.deepEqual(page, { nodes, ...cursors }, name);
  }
  for (const [name, terms] of termsOf("GET /jobs/counts")) {
    const counts = await ask<Json>(withQuery("GET /jobs/counts", terms));
    assert.deepEqual(await client.counts(terms), counts, name);
    const { total } = await graphql(`{ counts(${argumentsOf(terms)}) { total } }`);
    assert.equal(total, counts["total"], name);
  }
  for (const [name, terms] of termsOf("GET /jobs/matches")) {
    const { total, priorities = null } = await ask<JobMatches>(
      withQuery("GET /jobs/matches", terms),
    );
    const args = argumentsOf(terms, { hasFilter: true });
    const matches = await graphql(`{ jobMatches(${args}) { total priorities } }`);
    assert.deepEqual(matches, { total, priorities }, name);
    assert.equal(await client.matching(terms).count(), total, name);
  }
});

Deno.test("commands take every field of their routes", async () => {
  const { ask, graphql, termsOf, client } = await scene();
  for (const command of COMMANDS) {
    for (const [name, own] of termsOf(`POST /jobs/${command}`)) {
      // The route refuses it.
      const terms = { ...own, dryRun: true };
      const countsIn = ({ matched, refused, cursor }: JobActionAnswer) => ({
        matched,
        refused,
        cursor,
      });
      const counts = countsIn(await ask(`POST /jobs/${command}`, terms));
      const first = await client.matching(terms).progress(command).next();
      assert.deepEqual(countsIn(first.value), counts, `${command} ${name}`);
      const args = argumentsOf(terms, { hasFilter: true });
      const answer = await graphql(
        `mutation { ${command}Jobs(${args}) { matched refused cursor } }`,
      );
      assert.deepEqual(answer, counts, `${command} ${name}`);
    }
  }
});

Deno.test("a count has the jobs that a command selects", async (test) => {
  const { termsOf, client } = await scene();
  for (const command of ["retry", "purge"] as const) {
    for (const [name, terms] of termsOf(`POST /jobs/${command}`)) {
      await test.step(`${command} ${name}`, async () => {
        const sums = client.matching({ ...terms, dryRun: true }).progress(command);
        const { matched } = (await Array.fromAsync(sums)).at(-1)!;
        assert.equal(await client.matching(terms).count(), matched);
      });
    }
  }
});

Deno.test("running jobs early selects fewer of them than a count has", async () => {
  const { client } = await scene();
  const jobs = client.matching({ ids: ["retries-late"], asOf: MIDDLE, dryRun: true });
  assert.equal(await jobs.count(), 1);
  assert.equal((await jobs.progress("run").next()).value.matched, 0);
});

Deno.test("ids and asOf narrow every count, together with other filters", async () => {
  const { graphql, client } = await scene();
  const count = (filter: JobFilter) => client.matching(filter).count();
  const many = Array.from({ length: 497 }, (_, at) => `${at}`.padEnd(200, "x"));
  const ids = ["early", ...many, "ends-late", "early"];
  assert.equal(await count({ ids }), 2);
  assert.equal(await count({ ids, queue: "mail" }), 1);
  assert.equal(await count({ ids, asOf: MIDDLE }), 1);
  assert.equal(await count({ ids: [] }), 0);
  assert.deepEqual(await client.matching({ ids: ["early"] }).priorities(), [
    { priority: 3, count: 1 },
  ]);
  assert.deepEqual(await client.matching({ ids }).tenants(), [
    { queue: "mail", concurrencyKey: "acme", count: 1 },
  ]);
  for (const [list, total] of [[ids, 2], [[], 0]] as const) {
    const args = argumentsOf({ ids: list }, { hasFilter: true });
    assert.deepEqual(await graphql(`{ jobMatches(${args}) { total } }`), { total });
  }
  for (const [id, total] of [["early", 1], ["late", 0]] as const) {
    const args = argumentsOf({ id, ids }, { hasFilter: true });
    assert.deepEqual(await graphql(`{ jobMatches(${args}) { total } }`), { total });
  }
  assert.equal(await count({ all: true, asOf: MIDDLE }), 3);
  // For queued jobs the end of an attempt counts.
  assert.equal(await count({ queued: true, asOf: MIDDLE }), 1);
});

Deno.test("a count that can't apply a step, its period or another filter is refused", async () => {
  const { fetch, client } = await scene();
  const filter = { name: "far", ...STEP, stepBefore: MIDDLE };
  const reader = createClient({
    url: "http://node",
    fetch: (url, init) =>
      init?.method === "POST"
        ? Promise.resolve(Response.json({ status: 403 }, { status: 403 }))
        : fetch(url, init),
  });
  assert.equal(await client.matching(filter).count(), 0);
  await assert.rejects(reader.matching(filter).count(), { status: 403 });
  await assert.rejects(client.matching(filter).tenants(), /can't apply fromStep, stepBefore: use/);
  await assert.rejects(client.matching({ where: [] }).count(), /where is an empty list/);
  await assert.rejects(
    client.counts({ name: "far" } as never),
    /"name", only queue and waitingFor/,
  );
});

Deno.test("Python's list of jobs has every filter of its route", () => {
  const source = Deno.readTextFileSync(
    new URL("../../sdk/python/src/orrery/_client/job_filter.py", import.meta.url),
  );
  const names = Array.from(
    source.matchAll(/^ {4}(?:created_)?(\w+): /gm),
    ([, name]) => name!.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
  );
  // It reads all pages by itself.
  const ofPages = ["limit", "cursor", "before"];
  const ownArguments = ["state", "name", "queue", "tag"];
  assert.deepEqual(
    [...names, ...ownArguments, ...ofPages].toSorted(),
    fieldsOf("GET /jobs").toSorted(),
  );
});

Deno.test("a list finds jobs by the beginning of their ids, and by how long they took", async () => {
  const { ask, pass, submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  const error = { name: "Error", message: "no" };
  for (const [id, ms] of [["a-1", 0], ["a-2", 2_000], ["A-3", 2_000], ["ba-4", 0]] as const) {
    await submit({ id, retry: { attempts: 1 }, payload: "a-" });
    // The time before its start doesn't count.
    await pass(5_000);
    const attempt = only(await worker.poll());
    await pass(ms);
    await worker.report(attempt, { kind: "failed", error });
  }
  await submit({ id: "a-5" });
  const ids = async (query: string) =>
    (await ask<{ jobs: Json[] }>(`GET /jobs?order=oldest&${query}`)).jobs.map(({ id }) => id);
  assert.deepEqual(await ids("idPrefix=a-"), ["a-1", "a-2", "a-5"]);
  assert.deepEqual(await ids("tookAtLeast=2s"), ["a-2", "A-3"]);
  assert.deepEqual(await ids("tookAtLeast=2000"), ["a-2", "A-3"]);
  assert.deepEqual(await ids("tookAtLeast=0ms&idPrefix=a-"), ["a-1", "a-2"]);
  assert.deepEqual(await ids("tookAtLeast=3s"), []);
  // A job that is still running counts with its time so far.
  only(await worker.poll());
  await pass(3_000);
  assert.deepEqual(await ids("tookAtLeast=3s"), ["a-5"]);
  assert.deepEqual(await ids("tookAtLeast=4s"), []);
  // The time for which a job lay failed doesn't count.
  await ask("POST /job/a-2/retry");
  assert.deepEqual(await ids("tookAtLeast=0ms&idPrefix=a-2"), []);
  const again = only(await worker.poll());
  await pass(1_000);
  await worker.report(again, { kind: "failed", error });
  assert.deepEqual(await ids("tookAtLeast=1s&idPrefix=a-2"), ["a-2"]);
  assert.deepEqual(await ids("tookAtLeast=2s&idPrefix=a-2"), []);
});

Deno.test("with idCount, a list reads only the jobs of those numbers, in both directions", async () => {
  const { client, world, send } = commandNode({});
  const job = (id: string, tags: string[] = []) => ({ id, name: "far", delay: "1d", tags });
  const numbers = Array.from({ length: 1_200 }, (_, n) => n).filter((n) => n !== 100);
  await client.submitMany([
    ...numbers.toReversed().map((n) => job(`a-${n}`, n % 100 === 0 ? ["round"] : [])),
    ...["a-", "a-01", "a-1x", "b-0"].map((id) => job(id, ["round"])),
  ]);
  world.store.find = () => assert.fail("the store was searched");
  const page = async (query: string) =>
    await (await send(`http://localhost/jobs?idPrefix=a-&${query}`)).json();
  const numbersOf = ({ jobs }: { jobs: { id: string }[] }) => jobs.map(({ id }) => +id.slice(2));
  async function all(query: string) {
    let last = await page(query);
    const found = numbersOf(last);
    while (last.cursor !== null) {
      found.push(...numbersOf(last = await page(`${query}&cursor=${last.cursor}`)));
    }
    return found;
  }
  const round = numbers.filter((n) => n % 100 === 0 && n < 1_100);
  assert.deepEqual(await all("idCount=1100&tag=round&order=oldest&limit=3"), round);
  assert.deepEqual(await all("idCount=1100&tag=round&limit=4"), round.toReversed());
  assert.deepEqual(await all("idCount=2000&queued=true&order=oldest&limit=70"), numbers);
  assert.deepEqual(await all("idCount=1200&tookAtLeast=1s"), []);
  const query = "idCount=30&order=oldest&limit=3";
  const second = await page(`${query}&cursor=${(await page(query)).cursor}`);
  assert.deepEqual(numbersOf(await page(`${query}&before=${second.previous}`)), [0, 1, 2]);
  assert.equal((await storeCallsOf(world.store, () => all("idCount=30&state=failed"))).reads, 30);
  assert.equal((await send("http://localhost/jobs?idCount=3")).status, 400);
});

Deno.test("the time that a job took includes the runs before it continued as new", async () => {
  const { ask, pass, submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  const run = async (ms: number, report: Json) => {
    const attempt = only(await worker.poll());
    await pass(ms);
    await worker.report(attempt, report);
  };
  const assertTook = async (seconds: number) => {
    const count = async (least: number) =>
      (await ask<{ jobs: Json[] }>(`GET /jobs?tookAtLeast=${least}s`)).jobs.length;
    assert.deepEqual([await count(seconds), await count(seconds + 1)], [1, 0]);
  };
  const continued = { kind: "continued", payload: "null" };
  const failed = { kind: "failed", error: { name: "Error", message: "no" } };
  await submit({ id: "a", retry: { attempts: 1 } });
  await pass(5_000);
  await run(6_000, continued);
  await assertTook(6);
  await run(2_000, continued);
  await run(1_000, failed);
  await assertTook(9);
  const { firstRunStartedAt, finishedAt } = await ask<Record<string, string>>("GET /job/a");
  assert.equal(Math.floor((Date.parse(finishedAt!) - Date.parse(firstRunStartedAt!)) / 1_000), 9);
  await pass(60_000);
  await ask("POST /job/a/retry");
  await run(2_000, continued);
  await run(1_000, failed);
  await assertTook(3);
  await ask("POST /job/a/retry", { fromStart: true });
  await run(1_000, failed);
  await assertTook(1);
});
