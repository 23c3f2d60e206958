import assert from "node:assert/strict";
import { createClient } from "../client.ts";

const to = (key: string) => ({ name: "cart", unique: { key }, signal: { name: "add" } });

/** A client that makes one attempt, of a node that gives every request this status. */
function refusedWith(status: number) {
  const bodies: string[] = [];
  const fetch = (_: unknown, init?: RequestInit) => {
    bodies.push(String(init?.body));
    return Promise.resolve(Response.json({ type: "", title: "", status, detail: "" }, { status }));
  };
  const wait = () => Promise.resolve();
  return { bodies, client: createClient({ url: "http://127.0.0.1", attempts: 1, fetch, wait }) };
}

Deno.test("signals behind an unknown one aren't repeated, and tell their idempotency keys (client.SS1)", async () => {
  const { client, bodies } = refusedWith(504);
  const outcomes = await client.submitMany([to("a"), { ...to("a"), idempotencyKey: "own" }]);
  const [generated, own] = JSON.parse(bodies[0]!).submissions;
  assert.deepEqual(own, { job: to("a"), idempotencyKey: "own" });
  assert.deepEqual(
    outcomes.map((one) => one.kind === "unknown" && one.idempotencyKey),
    [generated.idempotencyKey, "own"],
  );
  assert.equal(bodies.length, 1);
});

Deno.test("a refused signal holds back the later ones of its key, and no others (client.SS1)", async () => {
  const { client, bodies } = refusedWith(429);
  const outcomes = await client.submitMany([to("a"), to("a"), to("b")]);
  assert.deepEqual(outcomes.map((one) => one.kind === "refused" && one.problem.status), [
    429,
    503,
    429,
  ]);
  assert.deepEqual(bodies.slice(1).map((body) => JSON.parse(body).unique.key), ["b"]);
});

Deno.test("a list with a signal can be aborted", async () => {
  const { client, bodies } = refusedWith(503);
  const signal = AbortSignal.abort(new Error("enough"));
  await assert.rejects(client.submitMany([to("a")], { signal }), /enough/);
  assert.deepEqual(bodies, []);
});
