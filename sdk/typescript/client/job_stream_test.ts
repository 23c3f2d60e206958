import assert from "node:assert/strict";
import { mock } from "node:test";
import { setImmediate } from "node:timers";
import { createClient, type RequesterOptions } from "../client.ts";

const JOB = 'event: job\ndata: {"id":"j1","state":"running","attempt":1,"progress":null}\n\n';
const CHUNK = 'id: a\nevent: chunk\ndata: {"step":"s","value":1970670598291982290}\n\n';
const DISCARD = 'id: b\nevent: discard\ndata: {"step":"s"}\n\n';
const END = 'id: c\nevent: end\ndata: {"state":"failed"}\n\n';
const BYE = 'event: bye\ndata: {"detail":"node secret is stopping"}\n\n';
const HEARTBEAT = ": alive\n\n";

type Answer = string | Response | Error;

const DOWN = new TypeError("connection refused");
const NOTHING_NEW = () => new Response(null, { status: 204 });

function problem(status: number, kind: string, detail = "secret"): Response {
  return Response.json({ type: `urn:orrery:problem:${kind}`, title: "No", status, detail }, {
    status,
  });
}

/** A job whose node gives these answers, and the `Last-Event-ID` of each request. */
function scripted(answers: Answer[], options: Partial<RequesterOptions> = {}, id = "j1") {
  const asked: (string | null)[] = [];
  const client = createClient({
    url: "http://secret",
    wait: () => Promise.resolve(),
    fetch(_url, init) {
      asked.push(new Headers(init?.headers).get("last-event-id"));
      const answer = answers.shift() ?? problem(418, "unscripted");
      if (answer instanceof Error) return Promise.reject(answer);
      return Promise.resolve(typeof answer === "string" ? new Response(answer) : answer);
    },
    ...options,
  });
  return { job: client.job(id), asked };
}

/** An answer that stays open. */
function openAnswer() {
  const cancelled = Promise.withResolvers<void>();
  let send!: (text: string) => void;
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      send = (text) => controller.enqueue(new TextEncoder().encode(text));
    },
    cancel: () => cancelled.resolve(),
  });
  return { response: new Response(body), send, cancelled: cancelled.promise };
}

function caughtWarnings() {
  const warn = mock.method(console, "warn", () => {});
  return {
    lines: () => warn.mock.calls.map((call) => String(call.arguments[0])),
    [Symbol.dispose]: () => warn.mock.restore(),
  };
}

const browser = (seen?: string) =>
  new Request("http://app", { headers: seen === undefined ? {} : { "last-event-id": seen } });

Deno.test("stream() goes on behind its last event, whatever breaks, and stops at the end", async () => {
  const { job, asked } = scripted([
    CHUNK + JOB + BYE,
    DOWN,
    problem(503, "draining"),
    DISCARD + END.slice(0, -3),
    END + CHUNK,
  ], { bigint: true });
  assert.deepEqual(await Array.fromAsync(job.stream({ after: "0" })), [
    { type: "chunk", eventId: "a", step: "s", value: 1970670598291982290n },
    { type: "job", id: "j1", state: "running", attempt: 1, progress: null },
    { type: "discard", eventId: "b", step: "s" },
    { type: "end", eventId: "c", state: "failed" },
  ]);
  assert.deepEqual(asked, ["0", "a", "a", "a", "b"]);
});

Deno.test("stream() has nothing behind the end, and gives up on a node that never answers", async () => {
  assert.deepEqual(await Array.fromAsync(scripted([NOTHING_NEW()]).job.stream({ after: "c" })), []);
  await assert.rejects(scripted([DOWN, DOWN], { attempts: 2 }).job.stream().next(), {
    name: "UnreachableError",
  });
});

Deno.test("stream() outlasts a long outage with one warning, and emitted() doesn't", async () => {
  using warnings = caughtWarnings();
  const { job } = scripted([JOB, ...Array<Answer>(20).fill(DOWN), END]);
  assert.deepEqual(await Array.fromAsync(job.stream(), ({ type }) => type), ["job", "end"]);
  assert.deepEqual(warnings.lines(), [
    "orrery: the stream of job j1 keeps reconnecting: no answer from http://secret: connection refused",
  ]);
  await assert.rejects(scripted([JOB, DOWN, DOWN], { attempts: 2 }).job.emitted(), {
    name: "UnreachableError",
  });
});

Deno.test("stream() rejects for a missing job", async () => {
  const events = scripted([problem(404, "not-found")]).job.stream();
  await assert.rejects(events.next(), { kind: "not-found" });
});

Deno.test("an aborted stream() closes its connection", async () => {
  const { response, send, cancelled } = openAnswer();
  const stop = new AbortController();
  const events = scripted([response]).job.stream({ signal: stop.signal });
  send(JOB);
  await events.next();
  const next = events.next();
  stop.abort(new Error("enough"));
  await assert.rejects(next, /enough/);
  await cancelled;
});

Deno.test("streamResponse() passes on only the stream, digit by digit, through a long outage", async () => {
  using warnings = caughtWarnings();
  for (const request of [browser("0"), { headers: { "last-event-id": "0" } }]) {
    const outage = Array<Answer>(20).fill(DOWN);
    const { job, asked } = scripted([DOWN, JOB + CHUNK + BYE, ...outage, DISCARD + END]);
    const response = await job.streamResponse(request);
    assert.equal(response.headers.get("x-accel-buffering"), "no");
    assert.equal(await response.text(), JOB + CHUNK + DISCARD + END);
    assert.deepEqual([asked[0], asked.at(-1)], ["0", "a"]);
  }
  const line =
    "orrery: the stream of job j1 can't be passed on: no answer from http://secret: connection refused";
  assert.deepEqual(warnings.lines(), [line, line]);
});

Deno.test("streamResponse() stops a browser only for good reasons, and keeps them for the log", async () => {
  const cases: [Answer, status: number, logged?: RegExp][] = [
    [NOTHING_NEW(), 204],
    [problem(404, "not-found"), 404],
    [problem(400, "invalid"), 400],
    [problem(401, "unauthorized"), 502, /401 No: secret/],
    [new Response("secret", { status: 404 }), 502, /404/],
    [problem(500, "internal"), 200, /500 No: secret/],
  ];
  for (const [answer, status, logged = /^$/] of cases) {
    using warnings = caughtWarnings();
    const response = await scripted([answer]).job.streamResponse(browser("c"));
    assert.equal(response.status, status);
    assert.doesNotMatch(await response.text() + [...response.headers], /secret/);
    assert.match(warnings.lines().join(), logged);
  }
});

Deno.test("streamResponse() answers an id that no job can have with 404, and logs nothing", async () => {
  using warnings = caughtWarnings();
  const { job } = scripted([problem(400, "invalid")], {}, "a\nb");
  assert.deepEqual([(await job.streamResponse(browser())).status, warnings.lines()], [404, []]);
});

Deno.test("streamResponse() ends without `end` if the job is deleted meanwhile", async () => {
  const { job } = scripted([CHUNK + BYE, problem(404, "not-found")]);
  assert.equal(await (await job.streamResponse(browser())).text(), CHUNK);
});

Deno.test("streamResponse() has heartbeats while the node is silent, and loses no event to them", async () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const beat = async () => {
    await new Promise(setImmediate);
    mock.timers.tick(5_000);
  };
  try {
    const { response, send } = openAnswer();
    const answer = scripted([response]).job.streamResponse(browser());
    await beat();
    const text = (await answer).text();
    await beat();
    send(CHUNK + END);
    assert.equal(await text, HEARTBEAT + HEARTBEAT + CHUNK + END);
  } finally {
    mock.timers.reset();
  }
});

Deno.test("streamResponse() closes its connection when the browser goes, reading or not", async () => {
  for (const reads of [0, 1, 2]) {
    const { response, send, cancelled } = openAnswer();
    const { job, asked } = scripted([response]);
    send(JOB);
    const reader = (await job.streamResponse(browser())).body!.getReader();
    for (let at = 0; at < reads; at++) void reader.read();
    await new Promise(setImmediate);
    await reader.cancel();
    await cancelled;
    await new Promise(setImmediate);
    assert.equal(asked.length, 1);
  }
});
