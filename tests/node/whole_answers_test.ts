/** With the real packages `openai` and `ai`, the guides' handlers never complete with half an answer. */
import assert from "node:assert/strict";
import { startMockProvider } from "../../examples/agent/mock_provider.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

/** The handlers of answers/worker.ts. */
const PRINTED = ["openai", "ai", "chat"];
const TRUSTING = ["trusting-openai", "trusting-ai"];

const WHOLE = "The whole answer.";
const text = (content: string) => ({ choices: [{ delta: { content } }] });
const end = (reason: string) => ({ choices: [{ delta: {}, finish_reason: reason }] });
const HALF = text("Half of");

type Rest = (stream: ReadableStreamDefaultController<string>) => void;
const close: Rest = (stream) => stream.close();
const hang: Rest = () => {};

function replyOf(events: readonly object[], rest: Rest): Response {
  const body = new ReadableStream<string>({
    start(stream) {
      stream.enqueue(": the reply has begun\n\n");
      for (const event of events) stream.enqueue(`data: ${JSON.stringify(event)}\n\n`);
      rest(stream);
    },
  });
  return new Response(body.pipeThrough(new TextEncoderStream()), {
    headers: { "content-type": "text/event-stream" },
  });
}

function startWorker(env: Record<string, string>) {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--allow-all", "tests/node/answers/worker.ts"],
    cwd: ROOT,
    env: { ...env, OPENAI_BASE_URL: env["AGENT_BASE_URL"]!, OPENAI_API_KEY: "mock" },
    stdout: "null",
    stderr: "piped",
  }).spawn();
  const output = child.output();
  let hasEnded = false;
  void output.then(() => hasEnded = true);
  const stop = async (signal: Deno.Signal) => {
    if (!hasEnded) child.kill(signal);
    return new TextDecoder().decode((await output).stderr);
  };
  return { stop, [Symbol.asyncDispose]: async () => void await stop("SIGKILL") };
}

Deno.test("an answer is whole, or its job fails", async (test) => {
  await using stack = new AsyncDisposableStack();
  const workspace = stack.use(await Workspace.create());
  const { node } = await workspace.serve();
  const client = createClient({ url: node.url });
  /** The first reply to each question, until it is asked. */
  const firsts = new Map<string, Response>();
  const { server, env } = startMockProvider({
    intercept({ messages = [] }) {
      const question = messages[0]!.content;
      const first = firsts.get(question);
      firsts.delete(question);
      return first ?? replyOf([text(WHOLE), end("stop")], close);
    },
  });
  stack.use(server);
  const settings = { ...env, ORRERY_URL: node.url, AGENT_DATABASE: workspace.path("agent.db") };
  const first = stack.use(startWorker(settings));

  const ask = (names: readonly string[], reply: () => Response, options: object = {}) =>
    Promise.all(names.map((name) => {
      const question = crypto.randomUUID();
      firsts.set(question, reply());
      const retry = { attempts: 20, backoff: "fixed", base: "10ms" } as const;
      return client.submit(name, { question }, { retry, ...options });
    }));
  type Jobs = Awaited<ReturnType<typeof ask>>;
  const halfWritten = (jobs: Jobs) =>
    Promise.all(
      jobs.map((job) =>
        eventually(async () => (await job.emitted()).includes("Half of") || undefined, {
          what: `half of the answer of ${job.id}`,
        })
      ),
    );
  const assertWhole = async (jobs: Jobs) => {
    for (const job of jobs) {
      const { name, state, result } = await job.ended();
      const emitted = (await job.emitted()).join("");
      assert.deepEqual([name, state, result, emitted], [name, "completed", WHOLE, WHOLE]);
    }
  };

  await test.step("after SIGTERM, in mid-answer or before the first word", async () => {
    const begun = await ask([...PRINTED, ...TRUSTING], () => replyOf([HALF], hang));
    const silent = await ask(PRINTED, () => replyOf([], hang));
    await halfWritten(begun);
    await eventually(() => firsts.size === 0 || undefined, { what: "all questions" });
    assert.match(await first.stop("SIGTERM"), /it will run again.*stored steps won't run again/);
    stack.use(startWorker(settings));
    await assertWhole([...begun, ...silent]);
    for (const job of begun) {
      assert.ok((await Array.fromAsync(job.stream())).some(({ type }) => type === "discard"));
    }
  });

  await test.step("after a timeout", async () => {
    await assertWhole(await ask(PRINTED, () => replyOf([HALF], hang), { timeout: "2s" }));
  });

  await test.step("after a provider's error in mid-answer", async () => {
    const error = { error: { message: "The server had an error.", type: "server_error" } };
    await assertWhole(await ask(PRINTED, () => replyOf([HALF, error], close)));
  });

  await test.step("after a stream that is closed early", async () => {
    await assertWhole(await ask(PRINTED, () => replyOf([HALF], close)));
  });

  await test.step("after a connection that breaks", async () => {
    const streams: ReadableStreamDefaultController<string>[] = [];
    const jobs = await ask(PRINTED, () => replyOf([HALF], (stream) => streams.push(stream)));
    await halfWritten(jobs);
    for (const stream of streams) stream.error(new Error("the test cuts this reply"));
    await assertWhole(jobs);
  });

  await test.step("empty finish reasons and a last chunk without choices fail nothing", async () => {
    const word = { choices: [{ delta: { content: WHOLE }, finish_reason: "" }] };
    const reply = () => replyOf([word, end("stop"), { choices: [] }], close);
    await assertWhole(await ask(PRINTED, reply, { retry: { attempts: 1 } }));
  });

  await test.step("the limit of tokens fails the attempt", async () => {
    const options = { retry: { attempts: 1 } };
    for (const job of await ask(PRINTED, () => replyOf([HALF, end("length")], close), options)) {
      assert.match((await job.ended()).error?.message ?? "", /incomplete: length|cut off/);
      assert.deepEqual(await job.emitted(), []);
    }
  });
});
