import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import type { Scope } from "../../services/access/permissions.ts";
import { hashOfKey, KeyRing } from "../../services/keys/key_ring.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import { Audit } from "../audit/audit.ts";
import { setup } from "../testing/setup.ts";

/** A key is its name. */
function start() {
  const clock = new VirtualClock();
  const lines: Record<string, unknown>[] = [];
  const audit = new Audit({ clock, sink: (line) => void lines.push({ ...line }) });
  const key = (name: string, namespaces: string[] | null, scopes: Scope[] = ["read", "admin"]) => (
    { name, sha256: hashOfKey(name), scopes, namespaces, expiresMs: null, rate: null }
  );
  const keys = new KeyRing([
    key("root", null),
    key("red", ["red"]),
    key("blue", ["blue"]),
    key("both", ["red", "blue"]),
    key("writer", null, ["read", "write"]),
    key("observer", null, ["observe"]),
  ]);
  const { ask } = setup({ audit, security: { keys, limiter: new RateLimiter({ clock }) } });
  const as = (who: string, line: string, body?: unknown) =>
    ask(line, { headers: { "x-api-key": who, "accept": "*/*" }, body });
  const json = async (line: string, body?: unknown) => (await as("root", line, body)).json;
  return { as, json, lines };
}

Deno.test("a tenant's own limits go before the default, each by itself", async () => {
  const { json } = start();
  const rate = { limit: 5, per: "minute" };
  await json("PUT /tenants", { concurrency: 2, rate });
  assert.deepEqual(await json("PUT /tenant/acme", { concurrency: 9 }), {
    key: "acme",
    namespace: null,
    concurrency: 9,
    rate,
    limitsFrom: { concurrency: "tenant", rate: "default" },
    inUse: { running: 0 },
  });
  const limits = async (line: string, body?: unknown) => {
    const { concurrency, rate } = await json(line, body);
    return [concurrency, rate];
  };
  assert.deepEqual(await limits("PUT /tenant/acme", { rate: "none" }), [9, null]);
  assert.deepEqual(await limits("PUT /tenant/acme", { concurrency: null }), [2, null]);
  assert.deepEqual(await limits("DELETE /tenants"), [null, null]);
  await json("PUT /tenants", { rate });
  assert.deepEqual(await limits("GET /tenant/acme"), [null, null]);
  assert.deepEqual(await limits("DELETE /tenant/acme"), [null, rate]);
});

Deno.test("odd keys are tenants like others, and are listed in pages", async () => {
  const { json, as } = start();
  const keys = [
    "a/b",
    "a/../b",
    "...",
    "__proto__",
    "constructor",
    "pause",
    "a+b@c",
    "x".repeat(100),
  ];
  for (const [at, key] of keys.entries()) {
    await json(`PUT /tenant/${encodeURIComponent(key)}`, { concurrency: at + 1 });
  }
  assert.equal((await json("GET /tenant/a,b")).concurrency, 1);
  const listed: Record<string, unknown>[] = [];
  for (let query = ""; query !== "&cursor=null";) {
    const { tenants, cursor } = await json(`GET /tenants?limit=3${query}`);
    listed.push(...tenants as []);
    query = `&cursor=${cursor}`;
    if (cursor) assert.equal((await as("root", `GET /tenants?namespace=a${query}`)).status, 400);
  }
  assert.deepEqual(
    new Map(listed.map(({ key, concurrency }) => [key, concurrency])),
    new Map(keys.map((key, at) => [key, at + 1])),
  );
});

Deno.test("what can't be obeyed is refused, and changes nothing", async () => {
  const { json, as } = start();
  await json("PUT /tenants", { concurrency: 2 });
  const before = await json("GET /tenants");
  const one = { concurrency: 1 };
  for (
    const [line, body, advice] of [
      ["PUT /tenant/acme", {}, /set concurrency, rate or both/],
      ["PUT /tenant/acme", { concurrency: 0 }, /from 1 to 100000.*pause it/],
      ["PUT /tenant/acme", { concurrency: "2" }, /from 1 to 100000/],
      ["PUT /tenant/acme", { rate: "5/s" }, /must be like/],
      ["PUT /tenant/acme", { rate: { limit: 5, per: "year" } }, /second, minute/],
      ["PUT /tenant/acme", { rate: { limit: 5, per: "hour", burst: 6 } }, /rate's limit/],
      ["PUT /tenant/acme", { ...one, namespace: "red" }, /namespace/],
      ["PUT /tenant/acme?namespace=", one, /namespace/],
      ["PUT /tenant/acme?dryRun=true", one, /dryRun/],
      ["PUT /tenant/m%C3%BCller", one, /characters from A-Z/],
      ["PUT /tenants", { ...one, key: "acme" }, /key/],
      ["PUT /tenants/acme", one, /did you mean PUT \/tenant\/acme/],
      ["DELETE /tenants?key=acme", undefined, /key/],
      ["DELETE /tenants", { dryRun: true }, /dry/],
      ["DELETE /tenant/", undefined, /./],
      ["DELETE /tenant/.", undefined, /./],
      ["DELETE /tenant/..", undefined, /./],
    ] as const
  ) {
    const { status, text } = await as("root", line, body);
    assert.ok(status >= 400 && status < 500, `${line}: ${status}`);
    assert.match(text, advice, line);
  }
  assert.deepEqual(await json("GET /tenants"), before);
});

Deno.test("a key with namespaces neither sees another's limits, nor lifts wider ones", async () => {
  const { json, as } = start();
  await json("PUT /tenant/acme", { concurrency: 3 });
  const { json: own } = await as("red", "PUT /tenant/acme", { concurrency: 50 });
  const wider = [{ namespace: null, concurrency: 3, rate: null }];
  assert.deepEqual([own.namespace, own.concurrency, own.wider], ["red", 50, wider]);
  const { json: other } = await as("blue", "GET /tenants");
  assert.deepEqual([other.tenants, other.namespaces], [[], []]);
  for (const method of ["GET", "PUT", "DELETE"]) {
    const body = method === "PUT" ? { concurrency: 1 } : undefined;
    for (const path of ["/tenants", "/tenant/acme"]) {
      assert.equal((await as("blue", `${method} ${path}?namespace=red`, body)).status, 403);
      assert.equal((await as("blue", `${method} ${path}`, body)).json.namespace, "blue");
      assert.match((await as("both", `${method} ${path}`, body)).text, /name one of red, blue/);
      assert.equal(
        (await as("writer", `${method} ${path}`, body)).status === 403,
        method !== "GET",
      );
    }
  }
  assert.equal((await json("GET /tenant/acme")).concurrency, 3);
  assert.deepEqual((await as("observer", "GET /tenant/acme?namespace=red")).json, own);
  assert.deepEqual((await json("GET /tenant/acme?namespace=red.mail")).wider, [
    ...wider,
    { namespace: "red", concurrency: 50, rate: null },
  ]);
});

Deno.test("the audit log has the tenant, its namespace and its new limits", async () => {
  const { as, lines } = start();
  await as("red", "PUT /tenant/acme", { concurrency: 5 });
  assert.partialDeepStrictEqual(lines, [
    { action: "setTenant", target: "/tenant/acme", filter: { namespace: "red", concurrency: 5 } },
  ]);
});
