/** What the proxies of `deploy/` send twice, seen by stand-ins for nodes that fail a request's first arrival. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { PROXIES, startProxy } from "./proxy.ts";

const KEY = { "idempotency-key": "k" };
/** The request, its headers, what the first node does; the client's status, and how often the request arrives. */
const CASES = [
  ["POST /job", {}, "dies", 502, 1],
  ["POST /job", KEY, "dies", 200, 2],
  ["POST /tools/orrery/flow", KEY, "dies", 200, 2],
  ["POST /jobs", {}, "dies", 502, 1],
  ["POST /graphql", KEY, "dies", 502, 1],
  ["POST /schedule/job/trigger", KEY, "dies", 502, 1],
  ["GET /jobs", {}, "dies", 200, 2],
  ["GET /job/1", {}, "dies", 200, 2],
  ["POST /job", {}, "drains", 200, 2],
  ["POST /job", KEY, "drains", 200, 2],
  ["POST /job", {}, "drains dies", 502, 2],
] as const;

/** Answers with the `Accept` header, or as the header `fates` says for each arrival of a request; `bodies` gets what arrived. */
async function standIn(bodies: string[]): Promise<AsyncDisposable & { readonly url: string }> {
  const server = createServer(async (request, response) => {
    const body = (await Array.fromAsync(request)).join("");
    const fates = request.headers.fates?.toString().split(" ");
    const fate = fates?.[bodies.push(body) - 1];
    if (fate === "dies") request.socket.destroy();
    else response.writeHead(fate === "drains" ? 503 : 200).end(request.headers.accept);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

for (const program of PROXIES) {
  Deno.test(`${program} repeats only what can't make a job twice`, async () => {
    const bodies: string[] = [];
    await using nodes = new AsyncDisposableStack();
    const urls = await Promise.all([1, 2, 3].map(async () => nodes.use(await standIn(bodies)).url));
    await using proxy = await startProxy(program, urls);
    for (const [request, headers, fates, status, arrivals] of CASES) {
      const [method = "", path] = request.split(" ");
      const body = method === "GET" ? null : "x".repeat(100_000);
      const init = { method, body, headers: { ...headers, fates } };
      const answer = await proxy.fetch(proxy.url + path, init);
      await answer.body?.cancel();
      assert.deepEqual(
        [answer.status, bodies.splice(0).map(({ length }) => length)],
        [status, Array(arrivals).fill(body?.length ?? 0)],
        `${request} ${JSON.stringify(init.headers)}`,
      );
    }
    // When all nodes refuse, as without their store, clients still hear it from them.
    for (let n = 0; n < 10; n++, bodies.length = 0) {
      const answer = await proxy.fetch(proxy.url, {
        headers: { fates: "drains ".repeat(9), accept: "text/node" },
      });
      assert.deepEqual([answer.status, await answer.text()], [503, "text/node"]);
    }
    // Only Envoy can send an upload while it is answered.
    const accept = "application/x-ndjson";
    const upload = await proxy.fetch(`${proxy.url}/jobs`, { method: "POST", headers: { accept } });
    assert.equal(await upload.text(), program === "envoy" ? accept : "application/json");
  });
}
