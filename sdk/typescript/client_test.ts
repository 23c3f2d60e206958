import assert from "node:assert/strict";
import { inspect } from "node:util";
import {
  createClient,
  JobNotCompletedError,
  RefusedError,
  UnreachableError,
  UnsendableError,
} from "./client.ts";
import { setup } from "../../gateway/testing/setup.ts";

const NO_ANSWER = Symbol("no answer");
const JOB = { id: "j1", name: "mail", state: "pending", payload: { to: "x" }, version: 1 };

/** What a scripted server says: a job, an answer, or nothing. */
type Line = Response | typeof NO_ANSWER | object;

interface Seen {
  readonly request: string;
  readonly key: string | null;
  readonly body: string;
}

/** A client whose server says `lines`, one per request; time passes at once and is noted. */
function scripted(...lines: Line[]) {
  const seen: Seen[] = [];
  const waits: number[] = [];
  const client = createClient({
    url: "http://node:1/",
    random: () => 0.5,
    wait: (ms) => Promise.resolve(void waits.push(ms)),
    fetch: async (input, init) => {
      const request = new Request(input, init);
      const { pathname } = new URL(request.url);
      seen.push({
        request: `${request.method} ${pathname}`,
        key: request.headers.get("idempotency-key"),
        body: await request.text(),
      });
      const line = lines.shift();
      if (line === undefined) assert.fail(`nothing is scripted for ${request.method} ${pathname}`);
      if (line === NO_ANSWER) throw new TypeError("connection reset");
      return line instanceof Response ? line : Response.json(line);
    },
  });
  return { client, seen, waits };
}

function refusal(status: number, headers: Record<string, string> = {}, more = {}): Response {
  const document = {
    type: "urn:orrery:problem:x",
    title: "No",
    status,
    detail: "not now",
    ...more,
  };
  return new Response(JSON.stringify(document), {
    status,
    headers: { "content-type": "application/problem+json", ...headers },
  });
}

function stream(...events: object[]): Response {
  const text = events.map((data, at) =>
    `id: ${at + 1}\nevent: job\ndata: ${JSON.stringify(data)}\n\n`
  );
  return new Response(text.join(""), { headers: { "content-type": "text/event-stream" } });
}

/** The answer to `POST /jobs/wait`: the job, or a problem, or only that the time is up. */
function waited(event: "job" | "problem" | "again", data: object = {}): Response {
  return new Response(`id: j1\nevent: ${event}\ndata: ${JSON.stringify(data)}\n\n`, {
    headers: { "content-type": "text/event-stream" },
  });
}

Deno.test("submit() repeats the same request with the same id until it is answered", async () => {
  const { client, seen, waits } = scripted(NO_ANSWER, refusal(504), refusal(502), JOB);
  const job = await client.submit("mail", { to: "x" });
  assert.equal(job.id, "j1");
  assert.equal(seen.length, 4);
  assert.match(JSON.parse(seen[0]!.body).id, /^[0-9a-z]{26}$/);
  for (const { key, body } of seen) assert.deepEqual([key, body], [seen[0]?.key, seen[0]?.body]);
  assert.deepEqual(waits, [100, 200, 400]);
});

Deno.test("submit() makes another id for another job", async () => {
  const { client, seen } = scripted(JOB, JOB);
  await client.submit("mail", { to: "x" });
  await client.submit("mail", { to: "x" });
  assert.notEqual(JSON.parse(seen[0]!.body).id, JSON.parse(seen[1]!.body).id);
});

Deno.test("submit() waits as long as Retry-After says, and gives up when that is too long", async () => {
  const patient = scripted(refusal(503, { "retry-after": "7" }), refusal(429), JOB);
  await patient.client.submit("mail", null);
  assert.deepEqual(patient.waits, [7_000, 200]);
  const hopeless = scripted(refusal(503, { "retry-after": "3600" }));
  await assert.rejects(hopeless.client.submit("mail", null), RefusedError);
});

Deno.test("submit() tells a refusal with its document, without repeating it", async () => {
  const errors = [{ path: "name", message: "must be text" }];
  const { client, seen } = scripted(
    refusal(400, {}, { type: "urn:orrery:problem:invalid", errors }),
  );
  await assert.rejects(client.submit("", null), (error) => {
    assert.ok(error instanceof RefusedError);
    assert.deepEqual([error.status, error.kind, error.problem.errors], [400, "invalid", errors]);
    return true;
  });
  assert.equal(seen.length, 1);
});

Deno.test("submit() gives up after its attempts", async () => {
  const { client, seen } = scripted(...Array(6).fill(NO_ANSWER));
  await assert.rejects(client.submit("mail", null), UnreachableError);
  assert.equal(seen.length, 6);
});

Deno.test("submit() knows the job again that a lost answer was about, and no other", async () => {
  const own = scripted(NO_ANSWER, refusal(409), JOB);
  assert.equal((await own.client.submit("mail", { to: "x" }, { id: "j1" })).id, "j1");
  assert.deepEqual(own.seen.map(({ key }) => key), [null, null, null]);
  const shared = scripted(NO_ANSWER, refusal(409, {}, { id: "j1" }), JOB);
  assert.equal(
    (await shared.client.submit("mail", { to: "x" }, { unique: { key: "k" } })).id,
    "j1",
  );
  const others = scripted(NO_ANSWER, refusal(409), { ...JOB, payload: { to: "y" } });
  await assert.rejects(others.client.submit("mail", { to: "x" }, { id: "j1" }), RefusedError);
  const first = scripted(refusal(409));
  await assert.rejects(first.client.submit("mail", { to: "x" }, { id: "j1" }), RefusedError);
});

Deno.test("retry() is sent again only when nothing was accepted", async () => {
  const busy = scripted(refusal(503), JOB);
  await busy.client.job("j1").retry();
  assert.equal(busy.seen.length, 2);
  const lost = scripted(NO_ANSWER);
  await assert.rejects(lost.client.job("j1").retry(), UnreachableError);
});

Deno.test("calls that are not safe to repeat are sent once when their outcome is unknown", async () => {
  const key = "k";
  const calls: ((client: ReturnType<typeof scripted>["client"]) => Promise<unknown>)[] = [
    (client) => client.job("j1").update({ delay: "1h" }),
    (client) => client.job("j1").runNow(),
    (client) => client.job("j1").purge(),
    (client) => client.submit("mail", 1, { debounce: { key, wait: "1s" } }),
    (client) => client.submit("mail", 1, { throttle: { key, every: "1s" } }),
    (client) => client.submit("mail", 1, { unique: { key, onConflict: "replace" } }),
    (client) => client.submit("mail", 1, { unique: { key, onConflict: "queue-one" } }),
    (client) => client.schedules.trigger("s"),
    (client) => client.flows.retry("f"),
    (client) => client.matching({ queue: "q" }).apply("retry"),
    (client) => client.keys.create("k", { scopes: ["read"] }),
    (client) => client.alerts.test("ops"),
  ];
  for (const call of calls) {
    for (const line of [refusal(504), refusal(502), NO_ANSWER] as const) {
      const { client, seen } = scripted(refusal(503), line, JOB);
      await assert.rejects(call(client), String(call));
      assert.equal(seen.length, 2, String(call));
    }
  }
});

Deno.test("a submission that may have been accepted ends as unknown, with its key", async () => {
  const busy = () => Array.from({ length: 5 }, () => refusal(503));
  for (const first of [() => refusal(504), (): Line => NO_ANSWER]) {
    const { client, seen } = scripted(first(), ...busy());
    const error = await client.submit("mail", null).catch((error) => error);
    assert.ok(error instanceof RefusedError);
    assert.deepEqual([error.status, error.kind], [504, "unknown-outcome"]);
    const again = scripted(JOB);
    await again.client.submit("mail", null, { idempotencyKey: error.idempotencyKey! });
    assert.deepEqual(again.seen, [seen[0]]);
    const own = scripted(first(), ...busy()).client.submit("mail", null, { idempotencyKey: "k" });
    await assert.rejects(own, { idempotencyKey: "k" });
  }
  const revoked = scripted(NO_ANSWER, refusal(401)).client.submit("mail", null);
  await assert.rejects(revoked, { status: 401, message: /may have been accepted/ });
  await assert.rejects(scripted(NO_ANSWER, ...busy()).client.jobs(), { status: 503 });
  const refused = scripted(refusal(503), ...busy()).client.submit("mail", null);
  await assert.rejects(refused, { status: 503, doubtful: false });
});

Deno.test("missing values are left out of queries and headers, and refused in paths", async () => {
  for (const missing of [undefined, null] as never[]) {
    const sent: string[] = [];
    const client = createClient({
      url: "http://node:1",
      key: missing,
      fetch: (input, init) => {
        sent.push(JSON.stringify([input, init?.headers]));
        return Promise.resolve(refusal(404));
      },
    });
    const filter = { cursor: missing, queue: missing };
    const queries = [
      client.jobs(filter),
      client.counts(filter),
      client.history(filter),
      client.events({ filter, after: missing }).next(),
      client.matching(filter).count(),
      client.schedules.list(filter),
      client.schedules.next("s", missing),
      client.flows.list(filter),
      client.failures.list(filter),
      client.job("j").logs({ after: missing, limit: missing }),
    ];
    await Promise.all(queries.map((call) => assert.rejects(call, RefusedError)));
    const paths = [missing, "", ".."].flatMap((id) => [
      client.job(id).cancel(),
      client.schedules.put(id, {}),
      client.flows.cancel(id),
      client.queues.put(id, {}),
      client.keys.revoke(id),
      client.failures.get(id),
      client.alerts.rules.delete(id),
    ]);
    await Promise.all(paths.map((call) => assert.rejects(call, UnsendableError)));
    assert.equal(sent.length, queries.length);
    assert.doesNotMatch(sent.join(), /undefined|null|cursor|queue/);
  }
});

Deno.test("cancel() takes a job for cancelled when the answer that said so was lost", async () => {
  const lost = scripted(NO_ANSWER, refusal(409), { ...JOB, state: "cancelled" });
  assert.equal((await lost.client.job("j1").cancel()).state, "cancelled");
  const over = scripted(refusal(409));
  await assert.rejects(over.client.job("j1").cancel(), RefusedError);
});

Deno.test("result() asks again when a wait is over, and reads the job when waits fail", async () => {
  const done = { ...JOB, state: "completed", result: 7 };
  const patient = scripted(waited("again"), waited("again"), waited("job", done));
  assert.equal(await patient.client.job("j1").result(), 7);
  assert.deepEqual([patient.seen.length, patient.waits], [3, []]);
  const broken = scripted(NO_ANSWER, refusal(503), stream(), waited("job", done));
  assert.equal(await broken.client.job("j1").result(), 7);
  assert.deepEqual(broken.waits, [100, 200, 400]);
  const busy = scripted(waited("problem", { status: 503 }), JOB, waited("job", done));
  assert.equal(await busy.client.job("j1").result(), 7);
  assert.deepEqual(busy.waits, [1_000]);
  const away = scripted(...Array(12).fill(NO_ANSWER));
  await assert.rejects(away.client.job("j1").result(), UnreachableError);
  await assert.rejects(scripted(refusal(401), refusal(401)).client.job("j1").result(), {
    status: 401,
  });
});

Deno.test("result() follows the job's events if a proxy refuses the route for waits", async () => {
  const done = { ...JOB, state: "completed", result: { sent: true } };
  const { client, seen, waits } = scripted(
    refusal(404),
    JOB,
    stream({ state: "running" }, { state: "completed" }),
    done,
  );
  assert.deepEqual(await client.job("j1").result(), { sent: true });
  assert.deepEqual(seen.map(({ request }) => request), [
    ...["POST /jobs/wait", "GET /job/j1", "GET /job/j1/events", "GET /job/j1"],
  ]);
  assert.deepEqual(waits, []);
});

Deno.test("result() polls when the events are refused, break off or are no answer", async () => {
  const done = { ...JOB, state: "completed", result: 7 };
  const { client, waits } = scripted(
    refusal(404),
    JOB,
    refusal(503),
    JOB,
    stream({ state: "running" }),
    JOB,
    NO_ANSWER,
    done,
  );
  assert.equal(await client.job("j1").result(), 7);
  assert.deepEqual(waits, [1_000, 1_000, 1_000]);
});

Deno.test("result() rejects with the job that failed, and with the signal's reason", async () => {
  const error = { name: "TypeError", message: "no list" };
  const failed = scripted(waited("job", { ...JOB, state: "failed", error }));
  await assert.rejects(failed.client.job("j1").result(), (thrown) => {
    assert.ok(thrown instanceof JobNotCompletedError);
    assert.deepEqual(thrown.job.error, error);
    return true;
  });
  const signal = AbortSignal.abort(new Error("enough"));
  await assert.rejects(scripted(NO_ANSWER).client.job("j1").result({ signal }), /enough/);
});

Deno.test("events() go on behind the last one after a break, and end with the job", async () => {
  const { client, waits } = scripted(
    stream({ state: "pending" }),
    NO_ANSWER,
    stream({ state: "running" }, { state: "failed" }, { state: "running" }),
  );
  const states: string[] = [];
  for await (const { state } of client.job("j1").events()) states.push(state);
  assert.deepEqual(states, ["pending", "running", "failed"]);
  assert.equal(waits.length, 2);
});

Deno.test("events() of no job are refused at once", async () => {
  const { client } = scripted(refusal(404));
  await assert.rejects(client.job("j1").events().next(), RefusedError);
});

Deno.test("every call carries the key, streams too", async () => {
  const shown: (string | null)[] = [];
  const client = createClient({
    url: "http://node:1",
    key: "orrery_0a1b2c",
    fetch: (input, init) => {
      const request = new Request(input, init);
      shown.push(request.headers.get("authorization"));
      return Promise.resolve(
        request.url.endsWith("/events") ? stream({ state: "completed" }) : Response.json(JOB),
      );
    },
  });
  const job = await client.submit("mail", null);
  for await (const _ of job.events());
  assert.deepEqual(shown, ["Bearer orrery_0a1b2c", "Bearer orrery_0a1b2c"]);
});

Deno.test("a handle has what was told of its submission", async () => {
  const { gateway } = setup();
  const client = createClient({
    url: "http://127.0.0.1",
    fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
  });
  const job = { name: "mail", payload: null, timeout: 30 } as const;
  const warnings = ['timeout: 30 is 30 milliseconds; "30s" is 30 seconds'];
  assert.deepEqual((await client.submit("mail", null, { timeout: 30 })).warnings, warnings);
  const outcomes = await client.submitMany([job, { ...job, timeout: "30s" }]);
  const told = outcomes.map((outcome) => outcome.kind === "accepted" && outcome.job.warnings);
  assert.deepEqual(told, [warnings, undefined]);
});

Deno.test("nothing that is printed shows the key", async () => {
  const asked = { key: "orrery_0a1b2c", url: "http://user:password@node:1", attempts: 1 };
  const lost = () => Promise.reject(new TypeError(`no way to ${asked.url}/job`));
  const client = createClient({ ...asked, fetch: () => Promise.resolve(Response.json(JOB)) });
  const job = await client.submit("mail", null);
  const error = await createClient({ ...asked, fetch: lost }).submit("mail", null).catch((e) => e);
  const broken = createClient({ ...asked, key: "orrery_0a1b2c\nx", fetch: lost });
  const refused = await broken.submit("mail", null).catch((e) => e);
  assert.match(refused.message, /the key contains a character/);
  assert.match(error.message, /no answer from http:\/\/node:1: no way to http:\/\/node:1\/job/);
  for (
    const thing of [client, job, client.schedules, client.flows, client.queues, error, refused]
  ) {
    const shown = [
      ...[JSON.stringify(thing), Deno.inspect(thing, { depth: 9 }), String(thing)],
      inspect(thing, { showHidden: true, depth: 9 }),
    ].join();
    assert.doesNotMatch(shown, /0a1b2c|password/);
  }
  assert.equal(JSON.stringify(job), '{"id":"j1","deduplicated":null}');
});

Deno.test("what cannot be sent fails at once, and nothing is sent", async () => {
  const { client, seen, waits } = scripted();
  const ring: unknown[] = [];
  ring.push(ring);
  await assert.rejects(client.submit("mail", ring), /payload\[0\] contains a circular reference/);
  await assert.rejects(client.submit("mail", { on: () => 1 }), UnsendableError);
  const jobs = [{ name: "mail", payload: 1 }, { name: "mail", payload: { on: () => 1 } }];
  await assert.rejects(client.submitMany(jobs), /jobs\[1\]\.payload\.on is a function/);
  await assert.rejects(
    client.schedules.put("s", { job: ring as never }),
    /job\[0\] contains a circular reference/,
  );
  await assert.rejects(client.submit("mail", 1, { idempotencyKey: "\u8ba2" }), /idempotency-key/);
  const nowhere = createClient({ url: "127.0.0.1:8080", wait: () => assert.fail("waited") });
  await assert.rejects(nowhere.submit("mail", null), /does not begin with http/);
  await assert.rejects(nowhere.events().next(), UnsendableError);
  assert.deepEqual([seen, waits], [[], []]);
});

Deno.test("a BigInt goes and comes digit by digit; others come as the client reads", async () => {
  const { gateway } = setup();
  const connect = (bigint?: boolean) =>
    createClient({
      url: "http://127.0.0.1",
      fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
      ...(bigint !== undefined && { bigint }),
    });
  const payload = { id: 1970670598291982290n };
  const job = await connect().submit("mail", payload, { delay: "1h" });
  assert.deepEqual((await job.get()).payload, payload);
  const [outcome] = await connect().submitMany([{ name: "mail", payload, delay: "1h" }]);
  assert.ok(outcome?.kind === "accepted");
  assert.deepEqual((await outcome.job.get()).payload, payload);
  assert.deepEqual((await connect(false).job(job.id).get()).payload, { id: 1970670598291982300 });
  assert.deepEqual((await connect().job(job.id).get()).payload, payload);
});

Deno.test("submit() knows its job again by every digit when an answer was lost", async () => {
  const job = (digits: string) =>
    new Response(`{"id":"j1","name":"mail","payload":{"id":${digits}}}`);
  const payload = { id: 9007199254740993n };
  const own = scripted(NO_ANSWER, refusal(409), job("9007199254740993"));
  assert.equal((await own.client.submit("mail", payload, { id: "j1" })).id, "j1");
  const others = scripted(NO_ANSWER, refusal(409), job("9007199254740992"));
  await assert.rejects(others.client.submit("mail", payload, { id: "j1" }), RefusedError);
});

Deno.test("submit() tells when the job is an earlier one of its key", async () => {
  const kept = Response.json(JOB, { headers: { deduplicated: "kept" } });
  const { client } = scripted(kept, JOB);
  const unique = { key: "k", onConflict: "keep" } as const;
  assert.equal((await client.submit("mail", null, { unique })).deduplicated, "kept");
  assert.equal((await client.submit("mail", null, { unique })).deduplicated, null);
});

Deno.test("result() says why a job is gone that there was", async () => {
  const gone = async () => waited("problem", await refusal(404).json());
  const { client } = scripted(JOB, await gone());
  const job = await client.submit("mail", null, { retention: { completed: 0 } });
  await assert.rejects(job.result(), (error) => {
    assert.ok(error instanceof RefusedError && error.status === 404);
    assert.match(
      error.message,
      /job j1 has finished and was already deleted: set a longer `retention`/,
    );
    return true;
  });
  await assert.rejects(scripted(await gone()).client.job("j1").result(), /not now/);
});

Deno.test("events() of all jobs go on behind the last one, and tell what is missing", async () => {
  const asked: (string | null)[] = [];
  const streams = [
    'id: b:7\nevent: job\ndata: {"jobId":"j1"}\n\n',
    'event: reset\ndata: {"detail":"gone"}\n\nid: b:9\nevent: job\ndata: {"jobId":"j2"}\n\n',
  ];
  const client = createClient({
    url: "http://node:1",
    wait: () => Promise.resolve(),
    fetch: (_, init) => {
      asked.push(new Headers(init?.headers).get("last-event-id"));
      return Promise.resolve(new Response(streams.shift()));
    },
  });
  const seen: string[] = [];
  for await (const event of client.events({ after: "b:6" })) {
    seen.push(event.kind === "job" ? event.id : event.detail);
    if (seen.length === 3) break;
  }
  assert.deepEqual([seen, asked], [["b:7", "gone", "b:9"], ["b:6", "b:7"]]);
});

Deno.test("the calls are ones that the gateway takes", async () => {
  const { gateway } = setup();
  const client = createClient({
    url: "http://127.0.0.1",
    fetch: async (input, init) => await gateway.fetch(new Request(input, init)),
  });
  const job = await client.submit("mail", { to: "x" }, { delay: "1h", tags: ["eu"] });
  assert.equal((await job.get()).state, "scheduled");
  assert.equal((await client.jobs({ state: "scheduled" })).jobs.length, 1);
  const later = await job.update({
    payload: { to: "y" },
    expires: new Date("2190-01-01T00:00:00Z"),
  });
  assert.deepEqual([later.payload, later.expiresAt], [{ to: "y" }, "2190-01-01T00:00:00.000Z"]);
  assert.equal((await job.cancel()).state, "cancelled");
  await assert.rejects(job.result(), JobNotCompletedError);
  assert.equal((await job.retry({ fromStart: true })).state, "pending");
  await job.cancel();
  await job.purge();
  await assert.rejects(job.get(), RefusedError);
  await client.queues.put("mail", { paused: true });
  assert.equal((await client.queues.get("mail")).paused, true);
  const made = await client.keys.create("root", { scopes: ["admin"] });
  assert.match(String(made.key), /^orrery_/);
  assert.deepEqual((await client.keys.change("root", { auditReads: true })).auditReads, true);
  assert.equal((await client.keys.revoke("root")).name, "root");
  assert.deepEqual((await client.keys.list()).keys, []);
  assert.deepEqual(await client.handlers.reload(), await client.handlers.get());
  const flow = await client.flows.submit({ id: "f1", jobs: [{ key: "a", job: { name: "mail" } }] });
  assert.equal(flow.id, "f1");
  assert.equal((await client.flows.list()).flows.length, 1);
  const spec = { every: "1h", job: { name: "mail" } };
  await client.schedules.put("s1", spec);
  assert.equal((await client.schedules.list()).schedules[0]?.id, "s1");
  assert.equal((await client.schedules.pause("s1")).state, "paused");
  assert.equal((await client.schedules.resume("s1")).state, "active");
  assert.equal(((await client.schedules.next("s1", 2)).next as unknown[]).length, 2);
  assert.match(String((await client.schedules.trigger("s1")).jobId), /^s1@/);
  assert.equal((await client.schedules.preview({ every: "1h" })).next !== undefined, true);
  await client.schedules.delete("s1");
  assert.equal((await client.counts()).total, 0);
  const other = await client.submit("mail", null, { delay: "1h", expires: "5m" });
  await other.runNow();
  assert.deepEqual((await other.logs()).lines, []);
});

Deno.test("events() ends with its signal, even if fetch has lost that", async () => {
  const stop = new AbortController();
  const body = new ReadableStream({ pull: () => stop.abort(new Error("enough")) }, {
    highWaterMark: 0,
  });
  const client = createClient({
    url: "http://localhost",
    fetch: () => Promise.resolve(new Response(body)),
  });
  await assert.rejects(client.events({ signal: stop.signal }).next(), /enough/);
});
