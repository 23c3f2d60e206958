/** The examples of docs/streams.md, as they are printed there, with a model whose first reply breaks off. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { JobDefinition } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { MANUAL_URL, ManualExamples } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { linesOfJobs } from "../support/warnings.ts";

const page = new ManualExamples("streams.md");
const EXAMPLES = {
  handler: "defineJob({",
  // tests/node/whole_answers_test.ts runs these two.
  openai: "new OpenAI(",
  ai: "streamText(",
  // tests/browser/streams_guide_test.ts runs this one.
  stop: "closeAllConnections",
  route: "function GET(",
  express: "function sendStream(",
  page: "new EventSource(",
  loop: ".stream())",
  command: "orrery stream",
  test: "createTestNode(",
};
Object.values(EXAMPLES).forEach((part) => page.block(part));
page.assertAllUsed();

const ID = "answer-7";
const REPLY = "Because\n\nit is.";

async function loadHandler() {
  let calls = 0;
  async function* askModel() {
    if (++calls > 1) return yield* ["Because", "\n\n", "it is."];
    yield "No idea";
    throw new Error("the reply breaks off");
  }
  const scope = { askModel };
  return (await page.import<{ answer: JobDefinition }>(EXAMPLES.handler, { scope })).answer;
}

async function submitted() {
  const world = makeWorld({
    handlers: [await loadHandler()],
    config: {},
    startMs: Date.parse("2030-01-01"),
  });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const fetch: typeof globalThis.fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url: MANUAL_URL, fetch, wait: (ms) => time.pause(Math.ceil(ms)) });
  await client.submit("answer", { question: "Why?" }, { id: ID });
  return { client, fetch };
}

/** Runs the page's script against the application on this port, and checks what it shows. */
async function checkPage(port: number): Promise<void> {
  const shown: string[] = [];
  const ended = Promise.withResolvers<string>();
  class PageSource extends EventSource {
    constructor(path: string) {
      super(`http://127.0.0.1:${port}${path}`);
    }
  }
  const show = (text: string) => shown.push(text);
  await page.import(EXAMPLES.page, {
    scope: { id: ID, EventSource: PageSource, show, showEnd: ended.resolve },
  });
  assert.equal(await ended.promise, "completed");
  assert.deepEqual(shown, ["No idea", "", "Because", "Because\n\n", REPLY]);
}

Deno.test("the page gets the stream from a route that returns a Response", async () => {
  const { client } = await submitted();
  const { GET } = await page.import<{ GET(request: Request, context: object): Promise<Response> }>(
    EXAMPLES.route,
    { scope: { client, isUsersJob: () => true } },
  );
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) => GET(request, { params: Promise.resolve({ id: request.url.split("/").at(-2) }) }),
  );
  await checkPage(server.addr.port);
});

Deno.test("the page gets the stream from node:http, and a 204 after its end", async () => {
  const { client } = await submitted();
  const { sendStream } = await page.import<
    { sendStream(id: string, req: IncomingMessage, res: ServerResponse): Promise<void> }
  >(EXAMPLES.express, { scope: { client } });
  await using server = createServer((req, res) => sendStream(ID, req, res)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await checkPage(port);
  const { eventId = "" } = (await Array.fromAsync(client.job(ID).stream())).at(-1)!;
  const again = await fetch(`http://127.0.0.1:${port}`, { headers: { "last-event-id": eventId } });
  assert.deepEqual([again.status, await again.text()], [204, ""]);
});

Deno.test("a program and the command line end with the reply", async () => {
  const { client, fetch } = await submitted();
  const { replies } = await page.import<{ replies: unknown }>(EXAMPLES.loop, {
    scope: { client, id: ID },
    exports: ["replies"],
  });
  assert.deepEqual(replies, new Map([["reply", REPLY]]));
  const printed = await runScript(page.block(EXAMPLES.command), { url: MANUAL_URL, fetch });
  assert.deepEqual(printed, [REPLY]);
  assert.deepEqual(await linesOfJobs(client, /the reply breaks off/), []);
});

Deno.test("the guide's test passes", async () => {
  const { reply } = await page.import<{ reply: string }>(EXAMPLES.test, {
    scope: { answer: await loadHandler() },
    exports: ["reply"],
  });
  assert.equal(reply, REPLY);
});
