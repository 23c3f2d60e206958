/** A submission that is repeated with the idempotency key of its error, by another client and at any later time. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { protocolNode } from "../support/protocol_node.ts";

const MINUTE_MS = 60_000;
const FINAL = { status: 504, idempotencyKey: undefined, message: /check whether it has run/ };

type Link = (ask: () => Promise<Response>) => Promise<Response>;
const intact: Link = (ask) => ask();
const answerLost: Link = (ask) => ask().then(() => Promise.reject(new TypeError("reset")));
const requestLost: Link = () => Promise.reject(new TypeError("reset"));
const down: Link = () => Promise.reject(new TypeError("ECONNREFUSED"));
const busy: Link = () => Promise.resolve(Response.json({ status: 503 }, { status: 503 }));

/** The clients' clock. It goes on from test to test, as the ids of a process do. */
let clientsMs = 0;

async function scene(name: string) {
  const runs: unknown[] = [];
  const node = await protocolNode({}, [
    defineJob({ name: "job", run: (_, payload) => void runs.push(payload) }),
    defineJob({
      name: "item",
      collect: { wait: "1s" },
      run: (_, items: unknown[]) => void runs.push(...items),
    }),
  ]);
  const { now } = Date;
  clientsMs = Math.max(clientsMs, now());
  const clock = { behindMs: 0 };
  Date.now = () => clientsMs - clock.behindMs;
  const over = (link: Link) =>
    createClient({
      url: "http://localhost",
      attempts: 1,
      fetch: (input, init) =>
        link(() => node.until(Promise.resolve(node.world.gateway.fetch(new Request(input, init))))),
    });
  const pass = async (ms: number) => {
    await node.pass(ms);
    clientsMs += ms;
  };
  const submit = (key: string | undefined, options = {}, link = intact) =>
    over(link).submit(name, "x", { ...options, ...(key && { idempotencyKey: key }) });
  return {
    runs,
    clock,
    over,
    pass,
    submit,
    keyAfter: (link: Link, options = {}, key?: string): Promise<string> =>
      submit(key, options, link).then(() => assert.fail(), (error) => error.idempotencyKey),
    async purge() {
      await pass(5_000);
      await node.ask("POST /jobs/purge", { name });
    },
    [Symbol.dispose]: () => void (Date.now = now),
  };
}

for (const name of ["job", "item"]) {
  Deno.test(`${name}: an error's key finds it soon after a purge, and is refused later`, async () => {
    using at = await scene(name);
    const key = await at.keyAfter(answerLost);
    await at.purge();
    await at.pass(5 * MINUTE_MS);
    await at.submit(key);
    await at.pass(7 * MINUTE_MS);
    await assert.rejects(at.submit(key), FINAL);
    await at.pass(5_000);
    assert.deepEqual(at.runs, ["x"]);
  });

  Deno.test(`${name}: an error's key is refused after the retention`, async () => {
    using at = await scene(name);
    const options = { retention: { completed: "1m" } };
    const key = await at.keyAfter(answerLost, options);
    await at.pass(15 * MINUTE_MS);
    await assert.rejects(at.submit(key, options), FINAL);
  });

  Deno.test(`${name}: an error's key finds what is kept, and submits what never arrived`, async () => {
    using at = await scene(name);
    const [stored, lost] = [await at.keyAfter(answerLost), await at.keyAfter(requestLost)];
    await at.pass((name === "job" ? 8 : 20) * MINUTE_MS);
    await at.submit(lost);
    await at.pass(20 * MINUTE_MS);
    for (const key of [stored, lost]) await at.submit(key);
    await at.pass(5_000);
    assert.deepEqual(at.runs, ["x", "x"]);
  });

  Deno.test(`${name}: the key of a call that can't have arrived is a first try at any time`, async () => {
    using at = await scene(name);
    const keys = [await at.keyAfter(down), await at.keyAfter(busy)];
    await at.submit(undefined);
    await at.purge();
    await at.pass(20 * MINUTE_MS);
    for (const key of [...keys, ...keys]) await at.submit(key);
    await at.pass(5_000);
    assert.deepEqual(at.runs, ["x", "x", "x"]);
  });

  Deno.test(`${name}: once a call may have arrived, the keys of later errors say so`, async () => {
    using at = await scene(name);
    let key: string | undefined;
    for (const link of [down, answerLost, down]) key = await at.keyAfter(link, {}, key);
    await at.purge();
    await at.pass(12 * MINUTE_MS);
    await assert.rejects(at.submit(key), FINAL);
  });

  Deno.test(`${name}: a process whose clock is before the key's doesn't submit it twice`, async () => {
    using at = await scene(name);
    const key = await at.keyAfter(answerLost);
    at.clock.behindMs = 60 * MINUTE_MS;
    await at.submit(key);
    await at.purge();
    await at.pass(12 * MINUTE_MS);
    await assert.rejects(at.submit(key), FINAL);
    await at.submit(undefined);
  });

  Deno.test(`${name}: an unknown outcome of submitMany has such a key`, async () => {
    using at = await scene(name);
    const unsure: Link = (ask) =>
      ask().then(() => Response.json({ jobs: [], errors: [{ index: 0, status: 504 }] }));
    const [outcome] = await at.over(unsure).submitMany([{ name, payload: "x" }]);
    assert.ok(outcome?.kind === "unknown");
    await at.submit(outcome.idempotencyKey);
    await at.purge();
    await at.pass(12 * MINUTE_MS);
    await assert.rejects(at.submit(outcome.idempotencyKey), FINAL);
    assert.deepEqual(at.runs, ["x"]);
  });
}
