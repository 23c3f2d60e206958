import assert from "node:assert/strict";
import { behindPublicUrl } from "./public_address.ts";

/** Answers with the path that arrived, and leads to `location`. */
const echo = (location: string) => async (request: Request) =>
  new Response(`${request.method} ${new URL(request.url).pathname} ${await request.text()}`, {
    status: 202,
    headers: { location },
  });

Deno.test("behindPublicUrl() understands proxies that take its path away, and those that don't", async () => {
  const fetch = behindPublicUrl("https://example.com/ops/orrery", echo("/job/order-7%2Fcharge"));
  for (const path of ["/job", "/ops/orrery/job"]) {
    const request = new Request(`http://127.0.0.1:8080${path}?a=%2F`, {
      method: "POST",
      body: "{}",
    });
    const response = await fetch(request);
    assert.equal(await response.text(), "POST /job {}");
    assert.equal(response.headers.get("location"), "/ops/orrery/job/order-7,charge");
  }
});

Deno.test("behindPublicUrl() leads from its path without a slash to the page below it", async () => {
  const fetch = behindPublicUrl("https://example.com/orrery", echo("/"));
  const ask = async (path: string) => {
    const { status, headers } = await fetch(new Request(`http://a${path}`));
    return `${status} ${headers.get("location")}`;
  };
  assert.equal(await ask("/orrery"), "308 /orrery/");
  assert.equal(await ask("/orrery?x"), "308 /orrery/");
  assert.equal(await ask("/orreryx"), "202 /orrery/", "another path");
});

Deno.test("behindPublicUrl() changes nothing of a page's own address", async () => {
  const page = "/#/jobs/a%2Fb?c=%2F#d";
  const { headers } = await behindPublicUrl("https://example.com/orrery", echo(page))(
    new Request("http://a/"),
  );
  assert.equal(headers.get("location"), `/orrery${page}`);
});

Deno.test("behindPublicUrl() leaves other places alone, and everything where nothing is said", async () => {
  const away = "https://id.example.com/authorize";
  const far = await behindPublicUrl("https://example.com/orrery", echo(away))(
    new Request("http://a/"),
  );
  assert.equal(far.headers.get("location"), away);
  const fetch = echo("/job/a%2Fb");
  assert.equal(behindPublicUrl(null, fetch), fetch);
});
