import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Audit } from "../audit/audit.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import { setup, type TestRequest } from "../testing/setup.ts";
import { hashOfKey, type KeyEntry } from "../../services/keys/key_ring.ts";
import { KeyCache } from "../../services/keys/key_cache.ts";
import { keyCreatedResponseSchema, keyResponseSchema, keysResponseSchema } from "./key_request.ts";

const NOW_MS = Date.UTC(2026, 0, 1);

const entry = (name: string, more: Partial<KeyEntry> = {}): KeyEntry => ({
  name,
  sha256: hashOfKey(name),
  scopes: ["read", "write", "admin"],
  namespaces: null,
  expiresMs: null,
  rate: null,
  ...more,
});

/** A gateway whose configuration has these keys. */
function guarded(...entries: readonly KeyEntry[]) {
  const clock = new VirtualClock(NOW_MS);
  const cache = new KeyCache({ clock, asked: entries.length > 0 });
  cache.setFileKeys(entries);
  const lines: string[] = [];
  const audit = new Audit({ clock, sink: (line) => void lines.push(JSON.stringify(line)) });
  const test = setup({ security: { keys: cache, limiter: new RateLimiter({ clock }) }, audit });
  const as = (key: string, request: string, { body }: TestRequest = {}) =>
    test.ask(request, {
      headers: { authorization: `Bearer ${key}` },
      ...(body !== undefined && { body }),
    });
  const make = async (body: Readonly<Record<string, unknown>>) =>
    keyCreatedResponseSchema.parse((await as("root", "POST /key", { body })).json).key;
  return { ...test, as, make, lines, uses: clock };
}

Deno.test("a key is made, narrowed, given an end and revoked while the node runs", async () => {
  const { as, make, clock, lines } = guarded(entry("root"));
  const ci = await make({ name: "ci", scopes: ["read", "write"] });
  assert.match(ci, /^orrery_[A-Za-z0-9_-]{43}$/);
  const job = { body: { name: "mail" } };
  assert.equal((await as(ci, "POST /job", job)).status, 202);
  const change = async (body: Readonly<Record<string, unknown>>) =>
    keyResponseSchema.parse((await as("root", "PUT /key/ci", { body })).json);
  assert.deepEqual((await change({ scopes: ["read"] })).scopes, ["read"]);
  assert.deepEqual([(await as(ci, "POST /job", job)).status, (await as(ci, "GET /jobs")).status], [
    ...[403, 200],
  ]);
  assert.equal((await change({ expires: "1h" })).expires, "2026-01-01T01:00:00.000Z");
  clock.advance(1_000);
  assert.equal((await as("root", "DELETE /key/ci")).status, 200);
  const refused = await as(ci, "GET /jobs");
  assert.deepEqual([refused.status, refused.json.detail], [401, "the API key is not recognized"]);
  assert.equal((await as("root", "DELETE /key/ci")).status, 404);
  assert.notEqual(await make({ name: "ci", scopes: ["read"] }), ci);
  assert.doesNotMatch(lines.join(), new RegExp(ci));
});

Deno.test("keys are listed with where they are kept and when they were last used, never with a secret", async () => {
  const { as, make, uses } = guarded(entry("root"), entry("old"));
  const ci = await make({ name: "ci", scopes: ["read"], namespaces: ["billing"] });
  uses.advance(5_000);
  await as(ci, "GET /jobs");
  const { text, json } = await as("root", "GET /keys");
  const { keys, usesSince } = keysResponseSchema.parse(json);
  assert.deepEqual(keys.map(({ name, source, lastUsedAt }) => [name, source, lastUsedAt]), [
    ["ci", "api", "2026-01-01T00:00:05.000Z"],
    ["old", "file", null],
    ["root", "file", "2026-01-01T00:00:05.000Z"],
  ]);
  assert.equal(usesSince, "2026-01-01T00:00:00.000Z");
  assert.ok(!text.includes(ci) && !text.includes(hashOfKey(ci)));
});

Deno.test("keys of the configuration are changed there alone, and names are unique", async () => {
  const { as, make } = guarded(entry("root"), entry("old"));
  await make({ name: "ci", scopes: ["read"] });
  const requests: [string, unknown, number][] = [
    ["DELETE /key/old", undefined, 409],
    ["PUT /key/old", { scopes: ["read"] }, 409],
    ["POST /key", { name: "old", scopes: ["read"] }, 409],
    ["POST /key", { name: "ci", scopes: ["read"] }, 409],
    ["PUT /key/none", { scopes: ["read"] }, 404],
    ["POST /key", { name: "a b", scopes: ["read"] }, 400],
    ["POST /key", { name: "x" }, 400],
    ["POST /key", { name: "x", scopes: ["root"] }, 400],
    ["POST /key", { name: "x", scopes: ["read"], expires: "yesterday" }, 400],
    ["POST /key", { name: "x", scopes: ["read"], rate: { requests: 0 } }, 400],
  ];
  for (const [request, body, status] of requests) {
    const answer = await as("root", request, body === undefined ? {} : { body });
    assert.equal(answer.status, status, `${request} ${JSON.stringify(body)}: ${answer.text}`);
  }
});

Deno.test("nobody gives a key more than he has himself (gateway.KR2)", async () => {
  const admin = entry("admin", { scopes: ["admin"] });
  const brief = entry("brief", { expiresMs: NOW_MS + 3_600_000 });
  const team = entry("team", { namespaces: ["billing"] });
  const { as } = guarded(entry("root"), admin, brief, team);
  const post = async (who: string, body: Readonly<Record<string, unknown>>) =>
    (await as(who, "POST /key", { body: { name: `of-${who}`, ...body } })).status;
  assert.equal(await post("admin", { scopes: ["admin", "read"] }), 403);
  const own = await as("admin", "POST /key", { body: { name: "x", scopes: ["admin"] } });
  assert.match(keyCreatedResponseSchema.parse(own.json).key, /^orrery_/);
  const { keys } = keysResponseSchema.parse((await as("admin", "GET /keys")).json);
  assert.ok(keys.some(({ name }) => name === "x"), "also for who may not read jobs");
  assert.equal(keyResponseSchema.parse((await as("admin", "DELETE /key/x")).json).name, "x");
  assert.equal(await post("brief", { scopes: ["read"] }), 403);
  assert.equal(await post("brief", { scopes: ["read"], expires: "2h" }), 403);
  assert.equal(await post("brief", { scopes: ["read"], expires: "30m" }), 201);
  assert.equal(await post("team", { scopes: ["read"] }), 403);
  assert.equal(
    (await as("admin", "PUT /key/of-brief", { body: { scopes: ["write"] } })).status,
    403,
  );
});

Deno.test("nobody gives a key more queues for scopes that he lacks (gateway.KR2)", async () => {
  const { as, make } = guarded(entry("root"), entry("admin", { scopes: ["admin"] }));
  await make({ name: "ci", scopes: ["write"], namespaces: ["billing", "mail"] });
  const change = async (who: string, namespaces: readonly string[] | null) =>
    (await as(who, "PUT /key/ci", { body: { namespaces } })).status;
  assert.equal(await change("admin", null), 403);
  assert.equal(await change("admin", ["billing", "shop"]), 403);
  assert.equal(await change("admin", ["billing.eu"]), 200);
  assert.equal(await change("admin", ["billing"]), 403);
  assert.equal(await change("root", ["billing"]), 200);
  assert.equal(await change("root", null), 200);
});

Deno.test("a node that asks nobody asks from the first key on, which must be able to make others", async () => {
  const { ask } = guarded();
  const first = (body: Readonly<Record<string, unknown>>) =>
    ask("POST /key", { body: { name: "root", ...body } });
  assert.equal((await first({ scopes: ["read"] })).status, 409);
  assert.match(JSON.stringify(await first({ scopes: ["read"] })), /give it .*admin.*work/);
  assert.equal((await first({ scopes: ["admin"], namespaces: ["a"] })).status, 409);
  assert.equal((await ask("GET /jobs")).status, 200);
  assert.equal((await first({ scopes: ["admin", "read"] })).status, 201);
  assert.equal((await ask("GET /jobs")).status, 401);
});

Deno.test("a first key that could create no others, and an expiry in the past, are refused", async () => {
  const { ask, as } = guarded();
  const root = { name: "root", scopes: ["admin", "read"] };
  const past = { expires: "2025-12-31T00:00:00Z" };
  for (const [more, status] of [[{ handlers: ["mail"] }, 409], [past, 400]] as const) {
    assert.equal((await ask("POST /key", { body: { ...root, ...more } })).status, status);
  }
  const key = String((await ask("POST /key", { body: root })).json.key);
  await as(key, "POST /key", { body: { name: "ci", scopes: ["read"] } });
  assert.match((await as(key, "PUT /key/ci", { body: past })).text, /in the past.*revoke/);
});

Deno.test("the only valid key that can create keys can't give that up", async () => {
  const { ask, as, clock } = guarded();
  const made = await ask("POST /key", { body: { name: "root", scopes: ["admin", "read"] } });
  const root = (request: string, body: object) => as(String(made.json.key), request, { body });
  await root("POST /key", { name: "expired", scopes: ["admin"], expires: "1h" });
  await root("POST /key", { name: "limited", scopes: ["admin"], waitingMax: 5 });
  clock.advance(7_200_000);
  for (const loss of [{ scopes: ["read"] }, { namespaces: ["a"] }, { handlers: ["mail"] }]) {
    const { status, json } = await root("PUT /key/root", loss);
    assert.deepEqual([status, /no other valid key/.test(String(json.detail))], [409, true]);
  }
  assert.equal((await root("PUT /key/root", { auditReads: true })).status, 200);
  await root("POST /key", { name: "heir", scopes: ["admin"] });
  assert.equal((await root("PUT /key/root", { scopes: ["read"] })).status, 200);
});

Deno.test("no key gets a name that URLs drop, and one that has such a name can be revoked", async () => {
  const { as, keys } = guarded(entry("root"));
  const grant = { scopes: ["read"], namespaces: null, expiresMs: null, rate: null } as const;
  for (const name of [".", ".."]) {
    assert.equal((await as("root", "POST /key", { body: { name, scopes: ["read"] } })).status, 400);
    await keys.create(name, grant, "root");
    assert.equal((await as("root", `PUT /key/~${name}`, { body: { expires: "1h" } })).status, 200);
    const revoked = await as("root", `DELETE /key/~${name}`);
    assert.equal(keyResponseSchema.parse(revoked.json).name, name);
  }
});
