/** A request that is sent once arrives once, although Deno would repeat it on a connection that was used before. */
import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import type { AddressInfo, Server, Socket } from "node:net";
import { installHandlers } from "../../bench/packages/project.ts";
import { performExchange } from "../../runtime/http/http_request.ts";
import { type Client, createClient, UnreachableError } from "../../sdk/typescript/client.ts";
import { Authority } from "../support/authority.ts";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const BUILT_IN = `
import http from "node:http";
import https from "node:https";
const agents = { "http:": new http.Agent({ keepAlive: true }), "https:": new https.Agent({ keepAlive: true }) };
const [kept, client] = [fetch, Deno.createHttpClient({})];
const byFetch = (call) => (url, method, body, ms) =>
  call(url, { method, body, signal: AbortSignal.timeout(ms) }).then((answer) => answer.text());
const clients = {
  fetch: byFetch(kept),
  request: byFetch((url, init) => fetch(new Request(url, init))),
  bodiless: byFetch((url, init) => fetch(url, { ...init, body: null })),
  blob: byFetch((url, init) => fetch(url, { ...init, body: init.body && new Blob([init.body]) })),
  client: byFetch((url, init) => fetch(url, { ...init, client })),
  http: (url, method, body, timeout) => new Promise((resolve, reject) => {
    const options = { method, timeout, agent: agents[new URL(url).protocol] };
    const request = (url.startsWith("https") ? https : http)
      .request(url, options, (answer) => answer.resume().on("end", resolve));
    request.on("timeout", () => request.destroy(new Error("late"))).on("error", reject).end(body);
  }),
};`;
const PACKAGES = `
import axios from "axios";
import got from "got";
clients.axios = (url, method, data, timeout) => axios({ url, method, data, timeout });
clients.got = (url, method, body, request) => got(url, { method, body, timeout: { request }, retry: { limit: 0 } });`;

/** A sandbox rightly gives up its connections after a stall of 100 ms, which may consist of two halves. */
const STALL_MS = 50;

interface Calls {
  /** For each request: true, or its error. */
  readonly answered: Record<string, true | string>;
  /** How often the handler's event loop stood still. */
  readonly stalls: number;
}

/** Each client calls the paths of each origin in turn. The result is {@link Calls}. */
const handlerOf = (name: string, options: string) => `
export default {
  name: "${name}",
  ${options},
  async run(ctx, { origins, method, paths, only }) {
    const answered = {};
    let [stalls, beatMs] = [0, performance.now()];
    const beat = () => {
      if (performance.now() - beatMs > ${STALL_MS}) stalls++;
      beatMs = performance.now();
    };
    const watch = setInterval(beat, 10);
    await Promise.all(origins.map(async (origin, at) => {
      for (const name of only ?? Object.keys(clients)) {
        for (const [turn, path] of paths.entries()) {
          const url = ["", path, name, method, at, turn, ctx.jobId].join("/");
          const body = method === "GET" ? undefined : "pay ü";
          answered[url] = await clients[name](origin + url, method, body, path === "late" ? 150 : 60_000)
            .then(() => true, (error) => String(error.cause ?? error));
          if (path !== "closing") continue;
          // It computes until the server has closed the connection.
          await new Promise((next) => setTimeout(next, 20));
          Deno.writeTextFileSync("computing", "");
          for (const end = Date.now() + 200; Date.now() < end || Deno.readTextFileSync("computing") === "";);
        }
      }
    }));
    clearInterval(watch);
    beat();
    return { answered, stalls };
  },
};`;

/** Servers that read each request, and then do what its path begins with. */
class Service implements Disposable {
  readonly requests: { url: string; length: unknown; body: string; socket: unknown }[] = [];
  readonly #servers: (Server & { closeAllConnections?(): void })[] = [];

  readonly answer: http.RequestListener = (request, response) => {
    const { url = "", headers, socket } = request;
    const seen = { url, length: headers["content-length"], body: "", socket };
    this.requests.push(seen);
    request.setEncoding("utf8").on("data", (text) => seen.body += text).on("end", () => {
      if (/^\/(drop|schedule)/.test(url)) socket.destroy();
      else if (url.startsWith("/move")) response.writeHead(307, { location: `/ok${url}` }).end();
      else if (!url.startsWith("/late")) response.end("{}");
    });
  };

  async listen(protocol: string, server: Server): Promise<string> {
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `${protocol}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  to(path: string) {
    return this.requests.filter(({ url }) => url === path);
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) {
      server.closeAllConnections?.();
      server.close();
    }
  }
}

Deno.test("a call that a handler makes once goes out once", async (test) => {
  await using authority = await Authority.create();
  const { certFile, keyFile } = await authority.issue("service");
  const tls = { cert: await Deno.readTextFile(certFile), key: await Deno.readTextFile(keyFile) };
  using service = new Service();
  const origins = [
    await service.listen("http", http.createServer({ keepAliveTimeout: 0 }, service.answer)),
    await service.listen(
      "https",
      https.createServer({ ...tls, keepAliveTimeout: 0 }, service.answer),
    ),
  ];
  await using workspace = await Workspace.create();
  await Deno.remove(workspace.path("handlers"), { recursive: true });
  await Deno.rename(await installHandlers(["axios", "got"], "deno"), workspace.path("handlers"));
  await Deno.remove(workspace.path("handlers/http"), { recursive: true });
  const sandboxed = handlerOf("sandboxed", 'permissions: { net: ["127.0.0.1"] }');
  await workspace.writeHandler("sandboxed", BUILT_IN + PACKAGES + sandboxed);
  await workspace.writeHandler("inline", BUILT_IN + handlerOf("inline", 'isolation: "inline"'));
  await workspace.writeHandler(
    "host",
    'export default { name: "host", run: () => Deno.hostname() };',
  );
  const { client } = await workspace.serve({
    env: { DENO_CERT: authority.caFile, NODE_EXTRA_CA_CERTS: authority.caFile },
  });
  const callsOf = async (name: string, payload: object, delivery = "at-least-once") => {
    const job = { name, delivery, payload: { origins, method: "POST", ...payload } };
    const [{ result } = assert.fail()] = await client.complete([await client.submit(job)]);
    return result as Calls;
  };
  const run = async (...job: Parameters<typeof callsOf>) =>
    Object.entries((await callsOf(...job)).answered);

  for (const name of ["sandboxed", "inline"]) {
    for (
      const [delivery, method] of [
        ["at-most-once", "POST"],
        ["at-most-once", "GET"],
        ["at-least-once", "POST"],
      ]
    ) {
      await test.step(`${name}, ${delivery}, ${method}`, async () => {
        const calls = await run(name, { method, paths: ["ok", "drop", "ok", "late"] }, delivery);
        assert.ok(calls.length >= 48);
        const wrong = calls.filter(([url, answered]) => {
          const { length } = service.to(url);
          // On a slow machine, a time-out can come before the request has left.
          const isOnce = url.startsWith("/late") ? length <= 1 : length === 1;
          return !isOnce || (answered === true) !== url.startsWith("/ok");
        });
        assert.deepEqual(wrong, []);
      });
    }
  }

  await test.step("other jobs' POSTs keep their length, follow redirects and reuse connections", async () => {
    const connectionsOf = async (name: string) => {
      const { answered, stalls } = await callsOf("sandboxed", {
        only: [name],
        paths: Array(10).fill("move"),
      });
      const requests = Object.keys(answered).flatMap((
        url,
      ) => [...service.to(url), ...service.to(`/ok${url}`)]);
      assert.deepEqual(
        requests.map(({ length, body }) => [length, body]),
        Array(40).fill(name === "bodiless" ? ["0", ""] : ["6", "pay ü"]),
      );
      return { connections: new Set(requests.map(({ socket }) => socket)).size, stalls };
    };
    assert.ok((await connectionsOf("bodiless")).connections >= 30);
    // Of the 40 requests, axios closes the connections of the 20 that are redirected.
    for (const [name, bound] of Object.entries({ fetch: 10, request: 10, axios: 30 })) {
      const { connections, stalls } = await connectionsOf(name);
      assert.ok(
        connections < bound + stalls * origins.length,
        `${name} took ${connections} connections, with ${stalls} stalls`,
      );
    }
  });

  await test.step("no POST takes a connection that was closed while its handler computed", async () => {
    const file = workspace.path("computing");
    for (const name of ["fetch", "http"]) {
      for (const origin of origins) {
        await Deno.writeTextFile(file, "not yet");
        const calls = run("inline", { only: [name], origins: [origin], paths: ["closing", "ok"] });
        await eventually(async () => await Deno.readTextFile(file) === "" || undefined, {
          what: "the handler",
        });
        await once((service.requests.at(-1)!.socket as Socket).destroy(), "close");
        await Deno.writeTextFile(file, "closed");
        assert.deepEqual(
          (await calls).map(([, answered]) => answered),
          [true, true],
          name + origin,
        );
      }
    }
  });

  await test.step("reading the trusted authorities is all that a sandbox may ask of the system", async () => {
    const { id } = await client.submit({ name: "host", retry: { attempts: 1 } });
    assert.match(JSON.stringify(await client.reach(id, "failed")), /sys.*hostname/);
  });

  await test.step("a request that an HTTP/2 server declares unprocessed is sent again", async () => {
    const counts = new Map<string, number>();
    const server = http2.createSecureServer(tls).on("stream", (stream, { ":path": url = "" }) => {
      counts.set(url, (counts.get(url) ?? 0) + 1);
      stream.on("error", () => {}).resume();
      const { NGHTTP2_REFUSED_STREAM, NGHTTP2_INTERNAL_ERROR } = http2.constants;
      if (url.startsWith("/ok") || counts.get(url)! > 1) {
        (stream as http2.ServerHttp2Stream).respond({}, { endStream: true });
      } else if (url.startsWith("/drop")) stream.close(NGHTTP2_INTERNAL_ERROR);
      // This server can't leave before a connection's first stream.
      else if (url.startsWith("/refuse") || stream.id === 1) stream.close(NGHTTP2_REFUSED_STREAM);
      else stream.session!.goaway(0, stream.id! - 2);
    });
    const origins = [await service.listen("https", server)];
    const paths = ["ok", "refuse", "leave", "drop"];
    const calls = await run("sandboxed", { origins, paths, only: ["request"] });
    assert.deepEqual(
      calls.map(([url, answered]) => [counts.get(url), answered === true]),
      [[1, true], [2, true], [2, true], [1, false]],
      calls.join("\n"),
    );
  });
});

Deno.test("the command line sends a write once", async () => {
  using service = new Service();
  const url = await service.listen("http", http.createServer(service.answer));
  for (const command of ["trigger", "delete"]) {
    await runCli("counts", "--json", "--url", url);
    assert.notEqual((await runCli("schedule", command, "a", "--url", url)).code, 0);
  }
  assert.deepEqual(
    service.requests.map(({ url }) => url),
    ["/jobs/counts", "/schedule/a/trigger", "/jobs/counts", "/schedule/a"],
  );
});

Deno.test("the client sends a write once", async () => {
  using service = new Service();
  const url = await service.listen("http", http.createServer(service.answer));
  const [healthy, broken] = [url, `${url}/drop`].map((url) => createClient({ url, attempts: 1 }));
  const writes: Record<string, (client: Client) => Promise<unknown>> = {
    submit: (client) => client.submit("a", "ü", { retention: { completed: 0 } }),
    withId: (client) => client.submit("a", null, { id: "a" }),
    batch: (client) => Promise.all([client.submit("a", 1), client.submit("b", 2)]),
    debounce: (client) => client.submit("a", null, { debounce: { key: "a", wait: "1s" } }),
    flow: (client) => client.flows.submit({ jobs: [{ job: { name: "a" } }] }),
    put: (client) => client.schedules.put("a", { every: "1h", job: { name: "a" } }),
    retry: (client) => client.job("a").retry({ fromStart: true }),
    trigger: (client) => client.schedules.trigger("a"),
    cancel: (client) => client.job("a").cancel(),
  };
  const resent: string[] = [];
  for (const [name, write] of Object.entries(writes)) {
    // These leave used connections.
    await Promise.allSettled([healthy!.counts(), write(healthy!)]);
    service.requests.length = 0;
    await assert.rejects(write(broken!), UnreachableError);
    if (service.requests.length !== 1) resent.push(name);
  }
  assert.deepEqual(resent, []);
});

Deno.test("the client's submissions share a connection, state their length, and follow a redirect", async () => {
  using service = new Service();
  const url = await service.listen("http", http.createServer(service.answer));
  const client = createClient({ url: `${url}/move`, attempts: 1 });
  for (const options of [{}, { id: "a" }, { debounce: { key: "a", wait: "1s" } }, {}]) {
    await client.submit("a", "ü", options).catch(() => {}); // The answer is no node's.
  }
  const arrived = service.to("/ok/move/job");
  assert.equal(arrived.length, 4);
  for (const { length, body } of arrived) {
    assert.equal(JSON.parse(body).payload, "ü");
    assert.equal(Number(length), new TextEncoder().encode(body).length);
  }
  // A request that comes before the pool has its connection back opens another.
  assert.ok(new Set(service.requests.map(({ socket }) => socket)).size <= 3);
});

Deno.test("the exchange of webhooks, alerts and http jobs sends a request once", async () => {
  using service = new Service();
  const origin = await service.listen("http", http.createServer(service.answer));
  const controller = new AbortController();
  const post = (path: string) =>
    performExchange(
      { url: new URL(origin + path), method: "POST", headers: {}, body: "{}" },
      { allows: () => true, bodyBytesMax: 100, signal: controller.signal },
    );
  await post("/ok");
  await assert.rejects(post("/drop"));
  await post("/ok");
  const late = assert.rejects(post("/late"));
  await eventually(() => service.to("/late")[0], { what: "the request" });
  controller.abort();
  await late;
  assert.deepEqual(service.requests.map(({ url }) => url), ["/ok", "/drop", "/ok", "/late"]);
  assert.equal(new Set(service.requests.map(({ socket }) => socket)).size, 4);
});
