/** Runs docs/recipes/signed-webhooks.md against a customer that verifies with the standard's own library. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { JobDefinition } from "../../mod.ts";
import type { JobHandle } from "../../sdk/typescript/client.ts";
import { createTestNode, fakeContext } from "../../testing.ts";
import { findRuntime, RUNTIMES } from "../../tools/runtimes.ts";
import { newCertificate } from "../support/certificate.ts";
import { HANGS_AFTER_MS } from "../support/eventually.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { linesOfJobs } from "../support/warnings.ts";
import { run } from "./conformance/languages.ts";
import { RequestFilteringHttpsAgent, Webhook } from "./deps.ts";

const page = new ManualExamples("recipes/signed-webhooks.md");
const [HANDLER, PUBLISH] = ["defineJob({", "const publish"];
for (const part of [HANDLER, PUBLISH]) page.block(part);
page.assertAllUsed();

const HOUR_MS = 3_600_000;
const certificate = await newCertificate();
const newSecret = () => `whsec_${randomBytes(32).toString("base64")}`;
const eventOf = (id: string) => ({ id, type: "invoice.paid", data: { to: "Zoë 🙂" } });
const status = (status: number, headers = {}) => new Response(null, { status, headers });

interface Delivery {
  readonly customer: string;
  readonly id: string;
  /** On the node's clock, since its start. */
  readonly atMs: number;
}

type Answer = (delivery: Delivery, request: Request) => Response | Promise<Response>;

/** The recipe with two customers. Only its agent differs, which trusts their server and allows its address. */
async function start(answer: Answer) {
  const deliveries: Delivery[] = [];
  const options = { hostname: "127.0.0.1", port: 0, onListen() {}, ...certificate };
  const server = Deno.serve(options, async (request): Promise<Response> => {
    const customer = new URL(request.url).pathname.slice(1);
    const headers = Object.fromEntries(request.headers);
    const event = new Webhook(table[customer]!.secret).verify(await request.text(), headers);
    const delivery = { customer, id: headers["webhook-id"]!, atMs: +node.now - startMs };
    assert.deepEqual(event, eventOf(delivery.id));
    deliveries.push(delivery);
    return await answer(delivery, request);
  });
  const table = Object.fromEntries(["acme", "bolt"].map((name) => {
    const url = `https://127.0.0.1:${server.addr.port}/${name}`;
    return [name, { url, secret: newSecret(), isEnabled: true }];
  }));
  const endpoints = {
    find: (id: string) => table[id],
    disable: (id: string) => void (table[id]!.isEnabled = false),
  };
  class Agent extends RequestFilteringHttpsAgent {
    constructor() {
      super({ allowIPAddressList: ["127.0.0.1"], ca: certificate.cert });
    }
  }
  const agent = moduleUrl("export const RequestFilteringHttpsAgent = Agent;", { scope: { Agent } });
  const { sendWebhook } = await page.import<{ sendWebhook: JobDefinition }>(HANDLER, {
    scope: { endpoints },
    imports: { "request-filtering-agent": agent },
  });
  const node = createTestNode({
    handlers: [sendWebhook],
    patienceMs: HANGS_AFTER_MS,
  });
  const startMs: number = +node.now;
  const { publish } = await page.import<
    { publish(event: object, endpoint: object): Promise<JobHandle> }
  >(PUBLISH, { scope: { client: node.client } });
  return {
    ...{ node, table, deliveries, sendWebhook },
    send: (customer: string, id: string) =>
      publish(eventOf(id), { id: customer, customerId: customer }),
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

Deno.test("a webhook is retried for three days under one id", async () => {
  let isDown = true;
  await using scene = await start(() => status(isDown ? 503 : 204));
  const { node, table, deliveries, send } = scene;
  const job = await send("acme", "evt_1");
  await node.pass("1h");
  table["acme"]!.secret = newSecret();
  const failed = await job.ended();
  assert.equal(failed.error?.message, "the endpoint answered 503");
  assert.doesNotMatch(JSON.stringify(failed), /whsec_/);
  const hours = deliveries.at(-1)!.atMs / HOUR_MS;
  assert.ok(hours > 64 && hours < 84, `${hours} hours`);
  assert.deepEqual(await linesOfJobs(node.client, /answered 503/), []);
  isDown = false;
  await job.retry();
  assert.equal(await job.result(), 204);
  assert.deepEqual(deliveries.map(({ id }) => id), Array(19).fill("evt_1"));
});

Deno.test("a 410 disables the endpoint, and its waiting deliveries aren't sent", async () => {
  await using scene = await start(({ id }) => status(id === "gone" ? 410 : 500));
  const waiting = await scene.send("acme", "waiting");
  await scene.node.pass("1s");
  assert.equal(await (await scene.send("acme", "gone")).result(), 410);
  assert.equal(await waiting.result(), "skipped");
  assert.deepEqual(scene.deliveries.map(({ id }) => id), ["waiting", "gone"]);
});

Deno.test("a 429 pauses only its customer, for at most an hour, and uses no attempt", async () => {
  for (const [header, minutes] of [["600", 10], ["99999999", 60], ["-5", 1], [null, 1]] as const) {
    const refusals = [status(429, header === null ? {} : { "retry-after": header })];
    await using scene = await start(() => refusals.pop() ?? status(200));
    const refused = await scene.send("acme", "refused");
    await scene.node.pass("1s");
    await Promise.all([scene.send("acme", "behind"), scene.send("bolt", "other")]);
    await scene.node.pass("2h");
    assert.deepEqual(
      scene.deliveries.map(({ id, atMs }) => `${id} ${Math.round(atMs / 60_000)}`).sort(),
      [`behind ${minutes}`, "other 0", "refused 0", `refused ${minutes}`],
    );
    const { state, attempt } = await refused.get();
    assert.deepEqual([state, attempt], ["completed", 1]);
  }
});

Deno.test("an endpoint that always answers 429 fails its job in the end", async () => {
  await using scene = await start(() => status(429));
  const { error } = await (await scene.send("acme", "evt_1")).ended();
  assert.equal(error?.name, "TooManyPostponements");
});

Deno.test("a customer's backlog keeps its limits, and doesn't hold up another customer", async () => {
  await using scene = await start(() => status(200));
  const ids = Array.from({ length: 40 }, (_, at) => `evt_${at}`);
  await Promise.all([...ids.map((id) => scene.send("acme", id)), scene.send("bolt", "other")]);
  await scene.node.pass("1m");
  const timesOf = (name: string) =>
    scene.deliveries.filter(({ customer }) => customer === name).map(({ atMs }) => atMs);
  const times = timesOf("acme");
  assert.equal(times.length, 40);
  assert.ok(times.at(-1)! - times[0]! >= 3_000, `${times}`);
  assert.ok(timesOf("bolt")[0]! < times[20]!);
  assert.equal((await scene.node.client.queues.get("webhooks")).perKey?.concurrency, 2);
});

Deno.test("a delivery has the length and the user agent that strict receivers ask for", async () => {
  await using scene = await start((_, { headers }) => {
    if (!headers.has("content-length")) return status(411);
    return status(headers.has("user-agent") ? 204 : 403);
  });
  const job = await scene.send("acme", "evt_1");
  await scene.node.pass("1s");
  const { error, result } = await job.get();
  assert.equal(result, 204, error?.message);
});

Deno.test("a redirect is a failure, and isn't followed", async () => {
  await using scene = await start(() => status(307, { location: "/bolt" }));
  const job = await scene.send("acme", "evt_1");
  await scene.node.pass("1s");
  assert.equal((await job.get()).error?.message, "the endpoint answered 307");
  assert.equal(scene.deliveries.length, 1);
});

Deno.test("neither an endless body nor a silent endpoint holds an attempt", async () => {
  const timeout = new AbortController();
  const abandoned = Promise.withResolvers<Response>();
  await using scene = await start(({ id }) => {
    if (id === "endless") {
      return new Response(new ReadableStream({ start: (body) => body.enqueue(new Uint8Array(1)) }));
    }
    timeout.abort();
    return abandoned.promise;
  });
  assert.equal(await (await scene.send("acme", "endless")).result(), 200);
  const payload = { endpointId: "acme", event: eventOf("silent") };
  const ctx = fakeContext({ signal: timeout.signal });
  await assert.rejects(async () => await scene.sendWebhook.run(ctx, payload), {
    name: "AbortError",
  });
  abandoned.resolve(status(200));
});

/** Each has its own `node:https`, which could ignore the agent. */
const EVALUATORS = [
  { title: "Deno", program: Deno.execPath(), args: ["eval"] },
  ...RUNTIMES.filter(({ command }) => command !== "python").map((runtime) => ({
    title: `${runtime.title} ${runtime.version}`,
    program: findRuntime(runtime),
    args: runtime.command === "node" ? ["--input-type=module", "-e"] : ["-e"],
  })),
];

for (const { title, program, args } of EVALUATORS) {
  Deno.test({
    name: `the printed handler connects to no loopback address on ${title}`,
    ignore: program === undefined,
    async fn() {
      await using servers = new AsyncDisposableStack();
      let [port, connections] = [0, 0];
      const addresses = (await lookup("localhost", { all: true })).map(({ address }) => address);
      for (const address of new Set(["127.0.0.1", ...addresses])) {
        const server = servers.use(createServer((socket) => (connections++, socket.destroy())));
        await once(server.listen(port, address), "listening");
        ({ port } = server.address() as AddressInfo);
      }
      const hosts = ["127.0.0.1", "localhost", "2130706433", "[::ffff:7f00:1]"]
        .map((host) => `https://${host}`).concat("http://127.0.0.1");
      const code = `${page.block(HANDLER).replace(/^import .* "orrery";$/m, "")}
        function defineJob(definition) { return definition; }
        const endpoints = { find: (url) => ({ url, secret: "${newSecret()}", isEnabled: true }) };
        for (const host of ${JSON.stringify(hosts)}) {
          await sendWebhook.run({}, { endpointId: host + ":${port}", event: { id: "1" } })
            .catch((error) => console.log(error.message));
        }`;
      const output = await run([program!, ...args, code]);
      assert.equal(connections, 0);
      assert.match(output, /^(.*private IP address.*\n){4}.*"http:" not supported/);
    },
  });
}
