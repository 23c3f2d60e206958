/** Integers beyond 2^53 in what the client reads. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { type Client, createClient } from "../../sdk/typescript/client.ts";

const LARGE = 1970670598291982290n;
const number = defineJob({
  name: "number",
  bigint: true,
  async run(ctx, digits: string) {
    await ctx.status({ id: BigInt(digits) });
    return BigInt(digits);
  },
});

function clientWith(options: { readonly bigint?: boolean }): Client {
  const world = makeWorld({
    handlers: [number],
    config: {},
    startMs: Date.parse("2027-01-01T00:00Z"),
  });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const fetch: typeof globalThis.fetch = (input, init) => time.fetch(new Request(input, init));
  return createClient({ url: "http://localhost", fetch, ...options });
}

Deno.test("a client that hasn't chosen warns once of a changed digit", async () => {
  const warn = console.warn;
  const warningsOf = async (options: object, digits: bigint, read: "result" | "events") => {
    const lines: string[] = [];
    console.warn = (line) => lines.push(line);
    const client = clientWith(options);
    for (const _ of [1, 2]) {
      const job = await client.submit("number", `${digits}`);
      await (read === "result" ? job.result() : Array.fromAsync(job.events()));
    }
    return lines.filter((line) => line.includes("bigint: true")).length;
  };
  try {
    assert.equal(await warningsOf({}, LARGE, "result"), 1);
    assert.equal(await warningsOf({}, LARGE, "events"), 1);
    for (const bigint of [true, false]) {
      assert.equal(await warningsOf({ bigint }, LARGE, "result"), 0);
    }
    for (const exact of [2n ** 53n - 1n, 10n ** 20n]) {
      assert.equal(await warningsOf({}, exact, "result"), 0);
    }
  } finally {
    console.warn = warn;
  }
});

Deno.test("with bigint, or after a BigInt was submitted, events have all digits", async () => {
  for (const [options, payload] of [[{ bigint: true }, `${LARGE}`], [{}, LARGE]] as const) {
    const job = await clientWith(options).submit("number", payload);
    assert.deepEqual((await Array.fromAsync(job.events())).at(-1)?.status, { id: LARGE });
  }
});
