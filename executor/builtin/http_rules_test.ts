import assert from "node:assert/strict";
import type { Exchange } from "../../runtime/http/http_request.ts";
import { followRedirect, isRetryableStatus, readHttpPayload } from "./http_rules.ts";

const URL_TEXT = "https://api.example.com/x";

Deno.test("readHttpPayload() fills in defaults", () => {
  const order = readHttpPayload({ url: URL_TEXT });
  assert.equal(order.exchange.method, "GET");
  assert.equal(order.exchange.body, null);
  assert.deepEqual(order.exchange.headers, {});
  assert.equal(order.timeoutMs, null);
  assert.deepEqual([199, 200, 299, 300].map(order.expects), [false, true, true, false]);
});

Deno.test("readHttpPayload() sends text as it is and other values as JSON", () => {
  const of = (body: unknown, headers = {}) =>
    readHttpPayload({ url: URL_TEXT, method: "put", body, headers }).exchange;
  assert.equal(of("a=b").body, "a=b");
  assert.equal(of("a=b").headers["content-type"], undefined);
  assert.equal(of({ a: 1 }).body, '{"a":1}');
  assert.equal(of({ a: 1 }).headers["content-type"], "application/json");
  assert.equal(of({}, { "Content-Type": "x/y" }).headers["content-type"], "x/y");
});

Deno.test("readHttpPayload() keeps every digit of the body, and parses its own numbers", () => {
  const body = '{"id":1970670598291982290,"price":12.50,"huge":1e400}';
  const text =
    `{"url":"${URL_TEXT}","method":"POST","timeout":1e3,"expect":[200.0],"body":${body}}`;
  const order = readHttpPayload(JSON.parse(text), text);
  assert.equal(order.exchange.body, body);
  assert.deepEqual([order.timeoutMs, order.expects(200)], [1_000, true]);
});

Deno.test("readHttpPayload() parses the expected statuses", () => {
  const expects = (expect: unknown) => readHttpPayload({ url: URL_TEXT, expect }).expects;
  assert.deepEqual([200, 204].map(expects(204)), [false, true]);
  assert.deepEqual([204, 404, 500].map(expects(["2xx", 404])), [true, true, false]);
});

Deno.test("readHttpPayload() refuses invalid payloads, without a retry", () => {
  const wrong: Record<string, unknown>[] = [
    {},
    { url: "/relative" },
    { url: "ftp://example.com" },
    { url: "file:///etc/passwd" },
    { url: "https://user:secret@example.com" },
    { url: URL_TEXT, method: "TRACE" },
    { url: URL_TEXT, method: 1 },
    { url: URL_TEXT, body: "x" },
    { url: URL_TEXT, headers: { a: 1 } },
    { url: URL_TEXT, headers: { "a b": "c" } },
    { url: URL_TEXT, headers: { a: "b\r\nc: d" } },
    { url: URL_TEXT, headers: { Host: "other" } },
    { url: URL_TEXT, headers: { "transfer-encoding": "chunked" } },
    { url: URL_TEXT, expect: "ok" },
    { url: URL_TEXT, expect: [200, "6xx"] },
    { url: URL_TEXT, timeout: "soon" },
    { url: URL_TEXT, timeout: 0 },
  ];
  for (const payload of wrong) {
    assert.throws(() => readHttpPayload(payload), {
      name: "InvalidPayloadError",
      retryable: false,
    }, JSON.stringify(payload));
  }
  assert.throws(() => readHttpPayload("x"), /must be an object/);
});

const FROM: Exchange = {
  url: new URL(URL_TEXT),
  method: "POST",
  headers: { authorization: "s", "x-key": "k", accept: "a", "content-type": "c" },
  body: "b",
};
const GET: Exchange = { ...FROM, method: "GET", body: null };
const follow = (status: number, location?: string, from = FROM, expected = 200) =>
  followRedirect(from, { status, location }, (one) => one === expected);

Deno.test("followRedirect() keeps the method and the body", () => {
  for (
    const [from, statuses] of [
      [FROM, [307, 308]],
      [{ ...FROM, method: "PUT" }, [301, 302, 307]],
      [GET, [301, 302, 303]],
      [{ ...GET, method: "HEAD" }, [303]],
    ] as const
  ) {
    for (const status of statuses) {
      assert.deepEqual(follow(status, "/y", from), { ...from, url: new URL("/y", from.url) });
    }
  }
});

Deno.test("followRedirect() refuses to drop the method, unless the status is expected (builtin.Y4)", () => {
  for (
    const [method, status] of [["POST", 301], ["POST", 302], ["POST", 303], [
      "DELETE",
      303,
    ]] as const
  ) {
    const from = { ...FROM, method };
    assert.throws(
      () => follow(status, "https://ann:pw@new.example/hooks/T0123456789abcdefgh?token=t", from),
      new RegExp(`the ${method} with ${status} to https://new.example/hooks/…, .*\`expect\``),
    );
    assert.equal(follow(status, "myapp://done", from, status), null);
  }
});

Deno.test("followRedirect() does not carry identifying headers to another origin (builtin.Y1)", () => {
  for (const location of ["https://evil.example/", "https://api.example.com:8443/"]) {
    assert.deepEqual(Object.keys(follow(307, location)?.headers ?? {}), ["accept", "content-type"]);
  }
});

Deno.test("followRedirect() refuses downgrades and other schemes (builtin.Y2), and stays without a location", () => {
  assert.throws(() => follow(307, "http://api.example.com/"), /https to http/);
  assert.throws(() => follow(302, "file:///etc/passwd"), /not an http URL/);
  assert.throws(() => follow(302, "http://["), /not an http URL/);
  assert.equal(follow(302), null);
  assert.equal(follow(200, "/y"), null);
  assert.equal(follow(304, "/y"), null);
});

Deno.test("isRetryableStatus() is false for client errors that are permanent", () => {
  const statuses = [301, 400, 401, 404, 408, 409, 425, 429, 500, 503];
  assert.deepEqual(statuses.filter((status) => !isRetryableStatus(status)), [400, 401, 404, 409]);
});

Deno.test("readHttpPayload() distinguishes secrets in headers from texts, which stay unchanged", () => {
  const headers = {
    "X-Text": "${secret:stripe} {{secret}}",
    Authorization: { secret: "stripe", prefix: "Bearer " },
    "X-Login": { secret: "jira", user: "bot" },
  };
  const { exchange, secretHeaders } = readHttpPayload({ url: URL_TEXT, headers });
  assert.deepEqual(exchange.headers, { "x-text": "${secret:stripe} {{secret}}" });
  assert.deepEqual(secretHeaders, {
    authorization: { secret: "stripe", prefix: "Bearer ", user: null },
    "x-login": { secret: "jira", prefix: "", user: "bot" },
  });
});

Deno.test("readHttpPayload() refuses secrets that would be lost, or sent to another origin", () => {
  const cases = [
    [{ authorization: { name: "stripe" } }, /`authorization` must be a string, or name a secret: /],
    [{ authorization: { secret: "a", prefix: "Basic ", user: "b" } }, /must be a string, or name/],
    [{ authorization: { secret: "a", user: "b:c" } }, /must be a string, or name/],
    [{ authorization: ["a"] }, /must be a string, or name/],
    [{ authorization: 5 }, /`authorization` must be a string/],
    [{ "User-Agent": { secret: "a" } }, /`user-agent` can't contain a secret, because redirects/],
    [{ Host: { secret: "a" } }, /`Host` is set by the connection/],
    [{ "a b": { secret: "a" } }, /header "a b" is not valid/],
  ] as const;
  for (const [headers, message] of cases) {
    assert.throws(() => readHttpPayload({ url: URL_TEXT, headers }), { message, retryable: false });
  }
});
