import assert from "node:assert/strict";
import { draftOfApiKey } from "../../actors/api_key/behaviour.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { RateLimiter } from "../rates/rate_limiter_driver.ts";
import { setup, StreamReader } from "../../gateway/testing/setup.ts";
import { hashOfKey, type KeyEntry } from "./key_ring.ts";
import { KeyCache, type KeyUpdate } from "./key_cache.ts";

const entry = (name: string, more: Partial<KeyEntry> = {}): KeyEntry => ({
  name,
  sha256: hashOfKey(name),
  scopes: ["read", "write"],
  namespaces: null,
  expiresMs: null,
  rate: null,
  ...more,
});
const news = (name: string, more: Partial<KeyUpdate> = {}): KeyUpdate => ({
  entry: entry(name),
  revoked: false,
  createdAtMs: 7,
  version: 1,
  ...more,
});

function bookOf(...names: readonly string[]) {
  const clock = new VirtualClock(1_000);
  const cache = new KeyCache({ clock, asked: false });
  cache.setFileKeys(names.map((name) => entry(name)));
  return { book: cache, clock };
}

Deno.test("KeyCache takes the keys that the configuration has now, and says what became of them", () => {
  const { book } = bookOf("ci", "old", "eye");
  const ci = book.find("ci");
  const read = book.setFileKeys([entry("ci"), entry("eye", { scopes: ["read"] }), entry("new")]);
  assert.deepEqual(read, { added: ["new"], changed: ["eye"], removed: ["old"] });
  assert.equal(book.find("old"), undefined);
  assert.equal(book.find("ci"), ci, "who stays notices nothing (keys.B3)");
  assert.deepEqual([...book.find("eye")?.scopes ?? []], ["read"]);
});

Deno.test("KeyCache heeds no news that is older than what it knows (settings.SE1)", () => {
  const { book } = bookOf();
  book.stored.apply(news("ci", { revoked: true, version: 3 }));
  book.stored.apply(news("ci", { version: 2 }));
  assert.equal(book.find("ci"), undefined);
  book.stored.apply(news("ci", { createdAtMs: 8 }));
  assert.equal(book.find("ci")?.name, "ci");
});

Deno.test("a read of the keys forgets what the store has no more, and nothing that came meanwhile (settings.SE2)", async () => {
  const { book } = bookOf();
  const system = new FakeSystem(7);
  const { name, ...terms } = entry("there");
  system.insert(draftOfApiKey({ name, terms, by: "ops" }, 7));
  book.stored.apply(news("gone"));
  const reading = book.stored.load(system);
  book.stored.apply(news("fresh"));
  await reading;
  assert.deepEqual(book.list().map(({ entry: { name } }) => name), ["fresh", "there"]);
});

Deno.test("KeyCache goes by the configuration before the store (keys.B2)", () => {
  const { book } = bookOf("ci");
  book.stored.apply(news("ci", { entry: entry("ci", { sha256: hashOfKey("other") }) }));
  assert.equal(book.find("other"), undefined);
  assert.deepEqual(book.list().map(({ source }) => source), ["file"]);
  book.setFileKeys([]);
  assert.equal(book.find("other")?.name, "ci");
});

Deno.test("KeyCache asks for keys from the first one on, until the node ends (keys.B4)", () => {
  const { book } = bookOf();
  assert.equal(book.asked, false);
  book.stored.apply(news("ci"));
  book.stored.apply(news("ci", { revoked: true, version: 2 }));
  assert.deepEqual([book.asked, book.list()], [true, []]);
});

Deno.test("KeyCache knows when a key was last shown", () => {
  const { book, clock } = bookOf("ci", "eye");
  clock.advance(5);
  book.find("ci");
  assert.deepEqual([...book.usedAtMs], [["ci", 1_005]]);
});

Deno.test("a key that is revoked opens nothing any more, and ends what it opened (keys.B3)", async () => {
  const { book, clock } = bookOf("ci", "eye");
  const { fetch, ask, jobs } = setup({
    security: { keys: book, limiter: new RateLimiter({ clock }) },
  });
  const as = (key: string) => ({ headers: { authorization: `Bearer ${key}` } });
  const [ended, stays] = await Promise.all(
    ["ci", "eye"].map(async (key) => new StreamReader(await fetch("GET /events", as(key)))),
  );
  const lines = new TransformStream<Uint8Array, Uint8Array>();
  const writer = lines.writable.getWriter();
  const type = "application/x-ndjson";
  const headers = { ...as("ci").headers, "content-type": type, accept: type };
  const bulk = new StreamReader(await fetch("POST /jobs", { headers, body: lines.readable }));
  book.setFileKeys([entry("eye")]);
  assert.match(await ended!.toEnd(), /event: bye\ndata: \{"detail":"the key was revoked"\}/);
  assert.equal((await ask("GET /jobs", as("ci"))).status, 401);
  await writer.write(new TextEncoder().encode('{"name":"mail","id":"late"}\n'));
  assert.match(await bulk.until('"index":0'), /"status":401/);
  await writer.close();
  await bulk.toEnd();
  assert.equal(jobs.records.size, 0);
  assert.equal((await ask("POST /job", { ...as("eye"), body: { name: "mail" } })).status, 202);
  await stays!.until('"name":"mail"');
  await stays!.stop();
});
