/** What the example agent makes of a provider's replies and refusals. */
import assert from "node:assert/strict";
import { chat } from "../../examples/agent/chat.ts";
import { startMockProvider } from "../../examples/agent/mock_provider.ts";
import { createTestNode } from "../../testing.ts";
import { linesOfJobs } from "../support/warnings.ts";

const HALF = { choices: [{ delta: { content: "Half" } }] };
const end = (reason: string) => ({ choices: [{ delta: {}, finish_reason: reason }] });
const stream = (...events: object[]) => () =>
  new Response(events.map((event) => `data: ${JSON.stringify(event)}\n\n`).join(""));
const inStream = (error: object) => stream(HALF, { error: { message: "No.", ...error } });
const refusal = (status: number, error: object, headers = {}) => () =>
  Response.json({ error: { message: "No.", ...error } }, { status, headers });

/** The first response, and then the job's state, attempts and result or error, and the seconds until its end. */
const CASES: Record<string, readonly [() => Response, RegExp]> = {
  "a whole reply": [stream(HALF, end("stop")), /^completed 1 Half 0$/],
  "a provider's own word for the end": [stream(HALF, end("eos")), /^completed 1 Half 0$/],
  "the limit of tokens": [stream(HALF, end("length")), /^failed 1 .*cut off/],
  "a filter": [stream(end("content_filter")), /^failed 1 .*refused to answer/],
  "a 429 in the stream": [inStream({ code: 429 }), /^completed 1 Whole 30$/],
  "the same by name": [inStream({ code: "rate_limit_exceeded" }), /^completed 1 Whole 30$/],
  "a 400 in the stream": [inStream({ code: 400 }), /^failed 1 No\./],
  "the same by type": [inStream({ type: "invalid_request_error" }), /^failed 1 No\./],
  "an unknown error in the stream": [inStream({ type: "server_error" }), /^completed 2 Whole/],
  "retry-after-ms": [
    refusal(429, {}, { "retry-after-ms": "2000.4", "retry-after": "9" }),
    /^completed 1 Whole 2$/,
  ],
  "retry-after": [refusal(429, {}, { "retry-after": "9" }), /^completed 1 Whole 9$/],
  "an empty account": [refusal(429, { code: "insufficient_quota" }), /^failed 1 No\./],
  "an empty account in the stream": [inStream({ type: "insufficient_quota" }), /^failed 1 No\./],
  "a 503": [refusal(503, {}), /^completed 2 Whole/],
};

Deno.test("the example agent and its provider", async (test) => {
  let first: Response | undefined;
  const whole = stream({ choices: [{ delta: { content: "Whole" } }] }, end("stop"));
  const { server, env } = startMockProvider({
    intercept() {
      const response = first ?? whole();
      first = undefined;
      return response;
    },
  });
  await using _ = server;
  for (const [name, value] of Object.entries(env)) Deno.env.set(name, value);
  for (const [title, [respond, expected]] of Object.entries(CASES)) {
    await test.step(title, async () => {
      first = respond();
      const { client } = createTestNode({ handlers: [chat], patienceMs: 120_000 });
      const handle = await client.submit(chat, { question: "Why?" });
      const job = await handle.ended();
      const seconds = Math.round((Date.parse(job.finishedAt!) - Date.parse(job.createdAt)) / 1_000);
      const outcome = job.state === "completed" ? job.result : job.error?.message;
      assert.match(`${job.state} ${job.attempt} ${outcome} ${seconds}`, expected);
      assert.equal((await handle.emitted()).join(""), job.result ?? "");
    });
  }
});

Deno.test("the example's node keeps a long backlog of chats alive under a rate limit", async () => {
  const periods = new Set<number>();
  const { server, env } = startMockProvider({
    intercept() {
      const period = Math.floor(+node.now / 60_000);
      if (periods.has(period)) return refusal(429, {}, { "retry-after": "60" })();
      periods.add(period);
      return stream(HALF, end("stop"))();
    },
  });
  await using _ = server;
  for (const [name, value] of Object.entries(env)) Deno.env.set(name, value);
  const node = createTestNode({ handlers: [chat], patienceMs: 120_000 });
  const jobs = await Promise.all(
    Array.from({ length: 25 }, () => node.client.submit(chat, { question: "Why?" })),
  );
  for (const job of jobs) assert.equal(await job.result(), "Half");
});

Deno.test("the example agent gives no warning", async () => {
  const { server, env } = startMockProvider({ intercept: stream(HALF, end("stop")) });
  await using _ = server;
  for (const [name, value] of Object.entries(env)) Deno.env.set(name, value);
  const { client } = createTestNode({
    handlers: [chat],
    patienceMs: 120_000,
  });
  const job = await client.submit(chat, { question: "Why?" });
  assert.equal(await job.result(), "Half");
  assert.deepEqual([job.warnings, await linesOfJobs(client)], [undefined, []]);
});
