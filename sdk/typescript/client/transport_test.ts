import assert from "node:assert/strict";
import { createClient } from "../client.ts";

/** A proxy that redirects `/old/…` with `status` and `/far/…` to its other name, before a node that accepts anything. */
function redirecting(status: number) {
  const arrived: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { pathname, port } = new URL(request.url);
    const [, place, rest] = /^\/(\w+)(.*)/.exec(pathname)!;
    const body = await request.text();
    if (place === "old") {
      return new Response(null, { status, headers: { location: `/new${rest}` } });
    }
    if (place === "far") return Response.redirect(`http://localhost:${port}/old${rest}`, 307);
    const key = request.headers.has("authorization") ? "key" : "no key";
    arrived.push(`${request.method} ${body !== "" ? "body" : "no body"}, ${key}`);
    return Response.json({ id: "j" });
  });
  const at = (place: string, options: { key: string } | { fetch: typeof fetch } = { key: "k" }) =>
    createClient({ url: `http://127.0.0.1:${server.addr.port}/${place}`, ...options });
  return { arrived, at, [Symbol.asyncDispose]: () => server.shutdown() };
}

Deno.test("a redirect that would turn a POST into a GET is a refusal that names the address (client.T2)", async () => {
  for (const status of [301, 302, 303]) {
    await using proxy = redirecting(status);
    for (const place of ["old", "far"]) {
      await assert.rejects(proxy.at(place).submit("mail", null), {
        status,
        message: /to \/new\/job/,
      });
    }
    assert.deepEqual(proxy.arrived, []);
    await proxy.at("old").job("j").get();
    assert.deepEqual(proxy.arrived, ["GET no body, key"]);
  }
});

Deno.test("a 307 or 308 is followed with the body, and with the key only within its origin", async () => {
  for (const status of [307, 308]) {
    await using proxy = redirecting(status);
    for (const place of ["old", "far"]) await proxy.at(place).submit("mail", null);
    assert.deepEqual(proxy.arrived, ["POST body, key", "POST body, no key"]);
  }
});

Deno.test("a fetch that adds the key itself is sent to no other origin (client.T3)", async () => {
  await using proxy = redirecting(307);
  const withKey: typeof fetch = (url, init) =>
    fetch(url, { ...init, headers: { ...init?.headers, authorization: "Bearer k" } });
  await proxy.at("old", { fetch: withKey }).submit("mail", null);
  await assert.rejects(proxy.at("far", { fetch: withKey }).submit("mail", null), {
    status: 307,
    message: /redirects to http:\/\/localhost/,
  });
  assert.deepEqual(proxy.arrived, ["POST body, key"]);
});
