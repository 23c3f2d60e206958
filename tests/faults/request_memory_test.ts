import assert from "node:assert/strict";
import { delay } from "../../runtime/async.ts";
import { CLAIM_KINDS, MemoryBudget } from "../../runtime/memory/budget.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { ANONYMOUS_FULL_ACCESS } from "../../services/access/permissions.ts";
import { hashOfKey, KeyRing } from "../../services/keys/key_ring.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import type { RequestRate } from "../../services/rates/token_bucket.ts";
import { GATEWAY_LIMITS, JOB_STREAMS_MAX, MEMORY_WAIT_MS } from "../../gateway/limits.ts";
import {
  flushPromises,
  newRequest,
  read,
  setup,
  type TestRequest,
} from "../../gateway/testing/setup.ts";

const LARGE = { name: "mail", payload: "x".repeat(250_000) };

/** A gateway with the keys `red` and `blue`, of which one has room for four large jobs. */
function withBudget(rate: RequestRate | null = null) {
  const clock = new VirtualClock();
  const memory = new MemoryBudget(clock, 2_000_000);
  const keys = new KeyRing(["red", "blue"].map((name) => ({
    name,
    sha256: hashOfKey(name),
    scopes: [...ANONYMOUS_FULL_ACCESS.scopes],
    namespaces: null,
    expiresMs: null,
    rate,
  })));
  const security = { keys, limiter: new RateLimiter({ clock }) };
  const under = setup({ clock, memory, security });
  const as = (key: string, line: string, { body, headers }: TestRequest = {}) =>
    under.fetch(line, { body, headers: { ...headers, authorization: `Bearer ${key}` } });
  return {
    memory,
    as,
    status: async (...asked: Parameters<typeof as>) => (await read(await as(...asked))).status,
    /** Announces a large body, and sends nothing. */
    stall: (key: string, line = "POST /job") =>
      as(key, line, { body: new ReadableStream(), headers: { "content-length": "250000" } }),
    held: () => CLAIM_KINDS.reduce((sum, kind) => sum + memory.heldFor(kind), 0),
    pass: async (ms: number) => (await flushPromises(), clock.advance(ms), await flushPromises()),
  };
}

Deno.test("a key's stalled senders hold only its share, and only for a while (http.RM3)", async () => {
  const { memory, status, stall, held, pass } = withBudget();
  const stalled = ["/job", "/jobs", "/jobs/batch", "/flow"].map((path) =>
    stall("red", `POST ${path}`)
  );
  const waiting = stall("red", "POST /schedule");
  await pass(0);
  assert.deepEqual([held(), memory.waiting], [1_000_000, 1]);

  assert.equal(await status("blue", "POST /job", { body: LARGE }), 202);
  assert.equal(await status("red", "POST /job", { body: { name: "mail" } }), 202);
  for (const path of ["/healthz", "/readyz"]) assert.equal(await status("red", `GET ${path}`), 200);
  // A worker's large report is read: it is refused for what it says.
  assert.equal(
    await status("red", "POST /work", {
      body: " ".repeat(250_000) + "{}",
      headers: { "content-length": "250002" },
    }),
    400,
  );

  await pass(MEMORY_WAIT_MS);
  const refusal = await read(await waiting);
  assert.deepEqual([refusal.status, refusal.headers.get("retry-after")], [503, "1"]);
  assert.match(refusal.text, /node\.memoryBudgetMiB/);

  await pass(GATEWAY_LIMITS.requestBodyMs - MEMORY_WAIT_MS);
  for (const answer of stalled) assert.equal((await answer).status, 408);
  assert.equal(await status("red", "POST /job", { body: LARGE }), 202);
  assert.equal(held(), 0);
});

Deno.test("answers count until they are read, or their readers are given up (http.PA1)", async () => {
  const { memory, as, status, held, pass } = withBudget();
  assert.equal(await status("red", "POST /job", { body: { ...LARGE, id: "one" } }), 202);
  assert.equal(await status("red", "HEAD /job/one"), 200);
  const unread = await Promise.all([1, 2, 3].map(() => as("red", "GET /job/one")));
  const waiting = [as("red", "GET /job/one"), as("red", "GET /jobs")];
  await pass(0);
  assert.equal(memory.waiting, 2);
  assert.equal(await status("blue", "GET /jobs"), 200);

  await unread.pop()!.body!.cancel();
  const texts = await Promise.all(waiting.map(async (answer) => await (await answer).text()));
  assert.ok(texts.every((text) => text.includes(LARGE.payload)));
  assert.ok(held() > 500_000);
  await pass(GATEWAY_LIMITS.requestBodyMs);
  assert.equal(held(), 0);
  assert.ok(Number(unread[0]!.headers.get("content-length")) > (await unread[0]!.text()).length);
});

Deno.test("a GraphQL document's reads wait for room, and its own asks never wait for it", async () => {
  const { memory, as, status, held, pass } = withBudget();
  await status("red", "POST /job", { body: { ...LARGE, id: "one" } });
  const query = `{ job(id: "one") { payload } }${" ".repeat(250_000)}`;
  const ask = async () => (await read(await as("red", "POST /graphql", { body: { query } }))).text;
  assert.ok((await ask()).includes(LARGE.payload));
  const other = memory.claim("red", "documents");
  const short = { query: query.trim() };
  other.force(1_000_000);
  const waiting = async () => {
    const answer = as("red", "POST /graphql", { body: short }).then(read);
    let isAnswered = false;
    void answer.then(() => isAnswered = true);
    while (memory.waiting === 0 && !isAnswered) await pass(1);
    return { answer };
  };
  const refused = await waiting();
  await pass(MEMORY_WAIT_MS);
  assert.match((await refused.answer).text, /"overloaded"/);
  const answered = await waiting();
  other.release();
  assert.ok((await answered.answer).text.includes(LARGE.payload));
  assert.equal(held(), 0);
});

Deno.test("a GraphQL read that has waited for room counts once towards the rate (graphql.K4)", async () => {
  const { memory, as, status, pass } = withBudget({ requests: 3, perMs: 3_600_000, burst: 3 });
  await status("blue", "POST /job", { body: { ...LARGE, id: "one" } });
  const other = memory.claim("red", "documents");
  other.force(1_000_000);
  const body = { query: '{ job(id: "one") { payload } }' };
  const answer = as("red", "POST /graphql", { body }).then(read);
  let isAnswered = false;
  void answer.then(() => isAnswered = true);
  while (memory.waiting === 0 && !isAnswered) await pass(1);
  other.release();
  assert.ok((await answer).text.includes(LARGE.payload));
  const next = () => status("red", "GET /job/none");
  assert.deepEqual([await next(), await next()], [404, 429]);
});

Deno.test("a GraphQL document whose client has left keeps nothing that its fields read later", async () => {
  const clock = new VirtualClock();
  const memory = new MemoryBudget(clock, 64 * 2 ** 20);
  const { ask, jobs, gateway, logged } = setup({ clock, memory });
  await ask("POST /job", { body: LARGE });
  const [list, client] = [jobs.list.bind(jobs), new AbortController()];
  jobs.list = (query) => (client.abort(), delay(10, { clock }).then(() => list(query)));
  const request = newRequest("POST /graphql", { body: { query: "{ jobs { nodes { id } } }" } });
  void gateway.fetch(new Request(request, { signal: client.signal }));
  while (!client.signal.aborted || memory.heldFor("answers") > 0) {
    await flushPromises(), clock.advance(1);
  }
  await flushPromises();
  assert.deepEqual([memory.heldFor("documents"), logged], [0, []]);
});

Deno.test("GraphQL lists are answered, however many come at once (graphql.K4)", async () => {
  const list = "jobs(limit: 100) { nodes { id name state queue createdAt } }";
  // The lists of a document that wait for a turn need room while it keeps the others.
  const lists = (names: string) => [...names].map((name) => `${name}: ${list}`).join(" ");
  const cases = [[64, 10, lists("ab")], [64, 100, lists("ab")], [4, 20, lists("abcdef")]] as const;
  for (const [mebibytes, length, fields] of cases) {
    const clock = new VirtualClock();
    const memory = new MemoryBudget(clock, mebibytes * 2 ** 20);
    const { ask, jobs } = setup({ clock, memory });
    const listAtOnce = jobs.list.bind(jobs);
    let calls = 0;
    jobs.list = (query) => delay(1 + calls++ % 7, { clock }).then(() => listAtOnce(query));
    const body = Array(100).fill({ name: "mail", payload: "x".repeat(500) });
    assert.equal((await ask("POST /jobs", { body })).status, 202);
    const query = { query: `{ ${fields} }` };
    let texts: string[] | undefined;
    void Promise.all(
      Array.from({ length }, async () => (await ask("POST /graphql", { body: query })).text),
    ).then((all) => texts = all);
    while (texts === undefined) await flushPromises(), clock.advance(1);
    const unanswered = texts.filter((text) => !text.includes("nodes") || text.includes("errors"));
    assert.deepEqual(unanswered.slice(0, 1), [], `${unanswered.length} of ${length}`);
    assert.equal(memory.heldFor("documents"), 0);
  }
});

Deno.test("a key's streams of jobs leave some for others, and hold nothing while they are silent", async () => {
  const { as, status, held, pass } = withBudget();
  const headers = { "content-type": "application/x-ndjson" };
  const line = new TextEncoder().encode(`${JSON.stringify(LARGE)}\n`);
  const ends: (() => void)[] = [];
  const answers = Array.from({ length: JOB_STREAMS_MAX.key }, () => {
    const body = new ReadableStream({
      start(controller) {
        [line, line].forEach((one) => controller.enqueue(one));
        ends.push(() => controller.close());
      },
    });
    return as("red", "POST /jobs", { body, headers });
  });
  await pass(0);
  assert.equal(held(), 0);
  assert.equal(await status("red", "POST /jobs", { body: line, headers }), 503);
  assert.equal(await status("blue", "POST /jobs", { body: line, headers }), 202);
  for (const end of ends) end();
  for (const answer of answers) assert.equal((await read(await answer)).json.accepted, 2);
});

Deno.test("a flow, or a body of many tiny values, counts for more than its text", async () => {
  const { memory, status, pass } = withBudget();
  const body = JSON.stringify({ name: "mail", payload: Array(60_000).fill({}) });
  const send = () =>
    status("red", "POST /job", { body, headers: { "content-length": `${body.length}` } });
  assert.equal(await send(), 202);
  const other = memory.claim("red", "values");
  other.force(700_000);
  const waiting = [send(), status("red", "POST /flow", { body: { jobs: [{ job: LARGE }] } })];
  await pass(0);
  assert.equal(memory.waiting, 2);
  other.release();
  assert.deepEqual(await Promise.all(waiting), [202, 202]);
});
