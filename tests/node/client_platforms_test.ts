import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

/** Of the minified bundle after gzip, which is what a page downloads. */
const DOWNLOAD_BYTES_MAX = 30_500;

/** Bundles the client as a page would, into the workspace, once. */
async function bundle({ workspace }: SuiteContext, { minify = false } = {}): Promise<string> {
  const path = workspace.path(minify ? "client.min.mjs" : "client.mjs");
  const flags = ["--quiet", "--platform", "browser", ...minify ? ["--minify"] : []];
  if (await Deno.stat(path).catch(() => false)) return path;
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["bundle", ...flags, "gateway/client.ts", "-o", path],
  }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  return path;
}

/** A caller that Node runs. */
const SCRIPT = `
import { createClient, JobNotCompletedError } from "./client.mjs";
const client = createClient({ url: process.argv[2] });
const job = await client.submit("greet", { to: "Node" });
const { greeting } = await job.result();
const outcomes = await client.submitMany([{ name: "greet", payload: { to: "a" } }, { name: "" }]);
const states = [];
for await (const { state } of job.events()) states.push(state);
const failing = await client.submit("fail", { message: "no" }, { retry: { attempts: 1 } });
const failed = await failing.result().catch((error) => error instanceof JobNotCompletedError);
console.log(JSON.stringify({ greeting, kinds: outcomes.map(({ kind }) => kind), states, failed }));
`;

/** A caller in Node that is redirected, has a dispatcher of its own, replaces `fetch`, and gives calls up. */
const TRANSPORT_SCRIPT = `
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createClient } from "./client.mjs";
const url = process.argv[2];
const greet = (client) => Promise.all(["ä".repeat(40000), "b"].map(async (to) => {
  const job = await client.submit("greet", { to });
  assert.equal((await job.result()).greeting, "Hello, " + to + "!");
}));

const symbol = Symbol.for("undici.globalDispatcher.1");
new Headers();
const builtIn = globalThis[symbol];
const dispatched = [];
globalThis[symbol] = { dispatch: (options, handler) => (dispatched.push(options), builtIn.dispatch(options, handler)) };
await greet(createClient({ url }));
assert.deepEqual(dispatched.map(({ path }) => path), ["/jobs/batch", "/jobs/wait"]);
assert.equal(dispatched[0].headers["user-agent"], "node");
assert.equal(dispatched[0].headers.accept, "*/*", "without it, a key that observes is refused");
assert.equal(typeof dispatched[0].body, "string", "fetch would have made a stream of it");

const server = createServer((request, response) => {
  if (request.url.startsWith("/silent")) return;
  if (request.url.startsWith("/busy")) return response.writeHead(503, { "Retry-After": "7" }).end();
  response.writeHead(307, { location: url + request.url }).end();
}).listen(0, "127.0.0.1");
await once(server, "listening");
const own = "http://127.0.0.1:" + server.address().port;
await greet(createClient({ url: own }));
const waits = [];
const busy = createClient({ url: own + "/busy/", attempts: 2, wait: async (ms) => waits.push(ms) });
await assert.rejects(busy.submit("greet"), { status: 503 });
assert.deepEqual(waits, [7000]);
const stop = new AbortController();
const silent = createClient({ url: own + "/silent" }).submit("greet", {}, { signal: stop.signal });
const [request] = await once(server, "request");
stop.abort(new Error("enough"));
await Promise.all([assert.rejects(silent, /enough/), once(request.socket, "close")]);
server.closeAllConnections();
await once(server.close(), "close");
await assert.rejects(createClient({ url: own, attempts: 1 }).submit("greet"), { name: "UnreachableError" });

const { fetch } = globalThis;
let fetched = 0;
globalThis.fetch = (...args) => (fetched++, fetch(...args));
await greet(createClient({ url }));
assert.equal(fetched, 2);
`;

/** Runs `source` in Node, and returns its output. */
async function runInNode(context: SuiteContext, source: string): Promise<string> {
  await bundle(context);
  const script = context.workspace.path("caller.mjs");
  await Deno.writeTextFile(script, source);
  const { success, stdout, stderr } = await new Deno.Command("node", {
    args: [script, context.node().url],
  }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

nodeSuite("the typed client on other platforms", { handlers: ["greet"] }, {
  "runs in Node": async (context) => {
    assert.deepEqual(JSON.parse(await runInNode(context, SCRIPT)), {
      greeting: "Hello, Node!",
      kinds: ["accepted", "refused"],
      states: ["completed"],
      failed: true,
    });
  },

  "follows in Node whatever is set up for fetch": async (context) => {
    await runInNode(context, TRANSPORT_SCRIPT);
  },

  "is one small file without anything of a platform's own": async (context) => {
    const text = await Deno.readTextFile(await bundle(context));
    assert.doesNotMatch(text, /\bDeno\.|\bprocess\.|\brequire\(|\bBuffer\b|^import /m);
    const { length } = gzipSync(await Deno.readFile(await bundle(context, { minify: true })));
    assert.ok(length <= DOWNLOAD_BYTES_MAX, `${length} bytes, minified and compressed`);
  },
});
