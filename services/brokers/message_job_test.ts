import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { deflateSync, gzipSync } from "node:zlib";
import { TEMPLATE_DEFAULTS } from "../../actors/job/spec.ts";
import { isActorId } from "../../runtime/ids.ts";
import { whyReserved } from "../jobs/submit/job_ids.ts";
import { SMALL_VALUE_BYTES_MAX, VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { jobsOfMessage, type MessageRules } from "./message_job.ts";
import type { Incoming } from "./port.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const RULES: MessageRules = {
  name: "orders",
  type: "kafka",
  format: "json",
  payload: "body",
  keyAsConcurrencyKey: true,
};

function jobsOf(message: Partial<Incoming>, rules: Partial<MessageRules> = {}) {
  const origin = { topic: "t", partition: 2, offset: 7 };
  return jobsOfMessage(
    { identity: "2.7", origin, key: null, headers: {}, body: bytes("1"), ...message },
    { rules: { ...RULES, ...rules }, template: { ...TEMPLATE_DEFAULTS, name: "work" }, nowMs: 5 },
  );
}

const jobOf = (...given: Parameters<typeof jobsOf>) => jobsOf(...given)[0]!;

Deno.test("a body becomes the payload in its format, and JSON keeps its digits", () => {
  const payloadOf = (body: Uint8Array | null, format: MessageRules["format"]) =>
    jobOf({ body }, { format }).spec.payload;
  const written = '\ufeff{\n "id": 12345678901234567890, "price": 1.50 }';
  assert.equal(payloadOf(bytes(written), "json"), '{"id":12345678901234567890,"price":1.50}');
  assert.equal(payloadOf(bytes('say "hi"'), "text"), '"say \\"hi\\""');
  assert.equal(payloadOf(Uint8Array.of(0, 255), "base64"), '"AP8="');
  assert.equal(payloadOf(null, "json"), "null");
});

Deno.test("a compressed body is unpacked, up to a limit, unless the format is Base64", () => {
  const payloadOf = (body: Uint8Array, contentEncoding: string, rules?: Partial<MessageRules>) =>
    jobOf({ body, origin: { contentEncoding } }, rules).spec.payload;
  const packed = gzipSync("[1]");
  for (const name of ["gzip", "GZIP", "gzip:UTF-8"]) assert.equal(payloadOf(packed, name), "[1]");
  assert.equal(payloadOf(deflateSync("hi"), "deflate", { format: "text" }), '"hi"');
  assert.equal(payloadOf(packed, "gzip", { format: "base64" }), `"${packed.toString("base64")}"`);
  for (const name of ["utf-8", "gzip"]) assert.equal(payloadOf(bytes("[1]"), name), "[1]");
  assert.match(payloadOf(packed.subarray(0, -4), "gzip"), /its body is not valid gzip data/);
  const bomb = gzipSync(new Uint8Array(5 * SMALL_VALUE_BYTES_MAX));
  assert.match(payloadOf(bomb, "gzip"), /more than 1048576 bytes when it is unpacked/);
});

Deno.test("the whole message has its key, headers and origin, with bytes that are no text in Base64", () => {
  const headers = {
    tenant: bytes("müller"),
    raw: Uint8Array.of(255),
    tries: 2,
    path: [{ by: bytes("a") }, null],
  };
  assert.deepEqual(
    JSON.parse(jobOf({ key: bytes("k"), headers }, { payload: "message" }).spec.payload),
    {
      body: 1,
      key: "k",
      headers: { tenant: "müller", raw: { base64: "/w==" }, tries: 2, path: [{ by: "a" }, null] },
      topic: "t",
      partition: 2,
      offset: 7,
    },
  );
});

Deno.test("a header that may have been rounded is marked, and an infinite one is kept", () => {
  const headers = { id: 2 ** 60, small: 2 ** 53 - 1, limit: Infinity };
  const { payload } = jobOf({ headers }, { payload: "message" }).spec;
  assert.deepEqual(JSON.parse(payload).headers, { ...headers, id: { rounded: 2 ** 60 } });
});

Deno.test("an unreadable message becomes a failing job that names its origin and holds no key (broker.B5)", () => {
  const cases: readonly (readonly [Uint8Array, RegExp])[] = [
    [bytes("{"), /is not JSON/],
    [bytes(""), /is not JSON/],
    [Uint8Array.of(34, 255, 34), /is not UTF-8/],
    [bytes("[".repeat(65) + "]".repeat(65)), /nested more than 64 levels/],
    [bytes(JSON.stringify("é".repeat(SMALL_VALUE_BYTES_MAX / 2))), /has 262146 bytes/],
    [new Uint8Array(2 ** 20), /is not JSON/],
  ];
  for (const [body, why] of cases) {
    const { spec, naming } = jobOf({ body, key: bytes("k") });
    const { message, bodyBase64 } = JSON.parse(spec.payload);
    assert.deepEqual([spec.name, spec.retry.attempts, spec.concurrencyKey], ["fail", 1, null]);
    assert.match(message, why);
    assert.match(message, /^the source orders .*\(topic "t", partition 2, offset 7\)$/);
    assert.deepEqual(Uint8Array.fromBase64(bodyBase64), body);
    assert.deepEqual(naming, { kind: "own", id: "kafka.orders.2.7", isOfMessage: true });
  }
});

Deno.test("an unreadable message is kept whole, with its key and headers, in as many jobs as it takes (broker.B10)", () => {
  const body = new Uint8Array(2_500_000).map((_, at) => at % 251);
  const deep = JSON.parse("[".repeat(70) + "]".repeat(70));
  for (const [header, parts] of [["acme", 3], ["\0".repeat(200_000), 5], [deep, 4]]) {
    const jobs = jobsOf({ body, key: bytes("k"), headers: { header } });
    const payloads = jobs.map(({ spec }) => JSON.parse(spec.payload));
    const joined = (field: string) =>
      Buffer.concat(payloads.map((one) => Uint8Array.fromBase64(one[field] ?? "")));
    assert.ok(joined("bodyBase64").equals(body));
    const { key, headers } = parts === 3 ? payloads[0] : JSON.parse(`${joined("envelopeBase64")}`);
    assert.deepEqual([key, headers], ["k", { header }]);
    assert.deepEqual(
      payloads.map((one) => [one.part, one.parts, one.digest]),
      Array.from({ length: parts }, (_, at) => [at + 1, parts, payloads[0].digest]),
    );
    assert.equal(new Set(jobs.map(({ naming }) => JSON.stringify(naming))).size, parts);
    assert.ok(jobs.every(({ spec }) => spec.payload.length <= VALUE_BYTES_MAX));
  }
});

Deno.test("a header that is nested too deeply for the stack is cut, and blocks no source (broker.B5)", () => {
  let header: unknown = [];
  for (let level = 0; level < 20_000; level++) header = [header];
  for (const payload of ["body", "message"] as const) {
    const jobs = jobsOf({ body: bytes("{"), headers: { tenant: "acme", header } }, { payload });
    const [first, second] = jobs.map(({ spec }) => JSON.parse(spec.payload));
    assert.equal(atob(first.bodyBase64), "{");
    assert.match(atob(second.envelopeBase64), /"tenant":"acme","header":\[+null\]+/);
  }
});

Deno.test("different keys become different valid concurrency keys", () => {
  const keyOf = (key: Uint8Array) => jobOf({ key }).spec.concurrencyKey ?? "";
  const odd = [
    bytes("a b"),
    bytes(""),
    bytes("x".repeat(101)),
    Uint8Array.of(254),
    Uint8Array.of(255),
  ];
  const keys = [...odd, bytes(keyOf(bytes("a b")))].map(keyOf);
  assert.equal(keyOf(bytes("customer-7")), "customer-7");
  assert.equal(new Set(keys).size, keys.length);
  for (const key of keys) assert.match(key, /^[A-Za-z0-9._:@/~+=-]{1,100}$/);
  assert.equal(
    jobOf({ key: bytes("k") }, { keyAsConcurrencyKey: false }).spec.concurrencyKey,
    null,
  );
});

Deno.test("the longest id is one that a job may have, because a refused id would count as a redelivery", () => {
  const identity = `ffffffff.${2 ** 31}.${2 ** 53}@${2 ** 53}.-${(2 ** 63).toString(36)}`;
  const body = new Uint8Array(2 ** 20 + 1);
  for (const { naming } of jobsOf({ identity, body }, { name: "n".repeat(100) })) {
    assert.ok(naming.kind === "own" && isActorId(naming.id) && whyReserved(naming.id) === null);
  }
  assert.deepEqual(jobOf({ identity: null }).naming, { kind: "generated" });
});

Deno.test("only a valid traceparent is taken over", () => {
  const valid = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  const traceOf = (traceparent: unknown) => jobOf({ headers: { traceparent } }).traceparent;
  assert.deepEqual([bytes(valid), valid, "00-x", 7].map(traceOf), [
    valid,
    valid,
    undefined,
    undefined,
  ]);
});
