/**
 * A value arrives as it was sent, in its documented form, or is refused at the call: on every way that values take
 * through the client, a node and a handler. One that is returned may also be stored in part, and named in the job's log.
 * @module
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { defineJob } from "../../mod.ts";
import { fc } from "../../runtime/testing/fast_check.ts";
import { parseValue } from "../../runtime/json/values.ts";
import { createTestNode } from "../../testing.ts";

const REFUSED = Symbol("refused");

interface Case {
  readonly sent: unknown;
  readonly arrives: unknown;
}

class Point {
  readonly move = () => {};
  constructor(readonly x: number) {}
}

class Money {
  readonly currency = "EUR";
  readonly #cents = 5;
  get cents(): number {
    return this.#cents;
  }
}

const ring: unknown[] = [];
ring.push({ ring });
const ODD_TEXTS = ["__proto__", "constructor", "toJSON", "stack", "\ud800", "a\udc00", "\0", ""];

const texts = fc.oneof(fc.string({ unit: "binary", maxLength: 5 }), fc.constantFrom(...ODD_TEXTS));
const same = (sent: unknown): Case => ({ sent, arrives: sent });
const CONVERTED: readonly Case[] = [
  { sent: -0, arrives: 0 },
  { sent: undefined, arrives: null },
  { sent: 7n, arrives: 7 },
  { sent: new Date(0), arrives: "1970-01-01T00:00:00.000Z" },
  { sent: new URL("http://a/b"), arrives: "http://a/b" },
  { sent: Buffer.from([1]), arrives: { type: "Buffer", data: [1] } },
  { sent: new Point(1), arrives: { x: 1 } },
  { sent: new Map([[{ id: 1 }, 2]]), arrives: [[{ id: 1 }, 2]] },
  { sent: new Headers({ a: "1" }), arrives: { a: "1" } },
  {
    sent: Object.assign(new RangeError("far", { cause: new Error("why") }), { order: 7 }),
    arrives: {
      name: "RangeError",
      message: "far",
      order: 7,
      cause: { name: "Error", message: "why" },
    },
  },
];
const UNFIT: readonly Case[] = [
  ...[NaN, Infinity, -Infinity, Object(NaN), new Date(NaN), /a/, Promise.resolve(1), () => 1],
  ...[Symbol(), new Uint8Array(1), new ArrayBuffer(1), new DataView(new ArrayBuffer(1))],
  ...[new Blob(["a"]), new Money(), new WeakMap(), [1].values(), new FormData(), ring],
  { [Symbol.for("gt")]: 18 },
].map((sent) => ({ sent, arrives: REFUSED }));

function gathered(parts: readonly Case[], sent: unknown, arrives: unknown): Case {
  return { sent, arrives: parts.some((part) => part.arrives === REFUSED) ? REFUSED : arrives };
}

const { value: cases } = fc.letrec<{ value: Case }>((tie) => {
  const members = fc.uniqueArray(fc.tuple(texts, tie("value")), {
    maxLength: 3,
    selector: ([key]) => key,
  })
    // A function under this key is a method.
    .filter((all) =>
      all.every(([key, { sent }]) => key !== "toJSON" || typeof sent !== "function")
    );
  return {
    value: fc.oneof(
      { maxDepth: 3, depthSize: "large" },
      fc.oneof(
        texts.map(same),
        fc.constantFrom(true, false, null).map(same),
        fc.double({ noNaN: true, noDefaultInfinity: true }).map((n) => same(n + 0)),
        fc.bigInt({ min: 2n ** 53n, max: 10n ** 40n }).filter((n) => `${Number(n)}` !== `${n}`)
          .map(same),
        fc.constantFrom(...CONVERTED),
        fc.constantFrom(...UNFIT),
      ),
      fc.array(tie("value"), { maxLength: 3 }).map((items) =>
        gathered(items, items.map(({ sent }) => sent), items.map(({ arrives }) => arrives))
      ),
      tie("value").map((item) => gathered([item], new Set([[item.sent]]), [[item.arrives]])),
      fc.tuple(members, fc.boolean()).map(([all, isMap]) => {
        const sent = all.map(([key, part]) => [key, part.sent] as const);
        const kept = all.filter(([, part]) => part.sent !== undefined);
        return gathered(
          all.map(([, part]) => part),
          isMap ? new Map(sent) : Object.fromEntries(sent),
          Object.fromEntries(kept.map(([key, part]) => [key, part.arrives])),
        );
      }),
    ),
  };
});

function hasMethod(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const isCollection = value instanceof Map || value instanceof Set;
  const parts = isCollection ? [...value.values()] : Object.values(value);
  return parts.some((part) =>
    typeof part === "function" && !Array.isArray(value) || hasMethod(part)
  );
}

/** Results and steps keep these numbers. */
function hasNonFinite(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value);
  return typeof value === "object" && value !== null && Object.values(value).some(hasNonFinite);
}

Deno.test("a value arrives as it was sent, is refused at the call, or is named in the log", async () => {
  // In a list, so that no promise is awaited on the way.
  let sent: unknown[] = [];
  let seen: unknown[] = [];
  const see = (value: unknown) => void seen.push(value);
  const handlers = [
    defineJob({ name: "see", run: (_ctx, payload) => see(payload) }),
    defineJob({ name: "result", run: () => sent }),
    defineJob({ name: "submit", run: (ctx) => ctx.submit("see", sent) }),
    defineJob({ name: "call", run: (ctx) => ctx.call("see", sent) }),
    defineJob({ name: "signal", run: (ctx) => ctx.waitFor("go").then(see) }),
    defineJob({
      name: "step",
      async run(ctx) {
        const result = await ctx.step("make", () => sent);
        await ctx.sleep("1h");
        see(result);
      },
    }),
  ];
  const { client, pass } = createTestNode({ handlers });
  let logged: string[] = [];
  const run = async (name: string, payload?: unknown) => {
    const job = await client.submit(name, payload);
    const result = await job.result();
    logged = (await job.logs()).lines.map(({ text }) => text);
    return result;
  };
  const checkReturned = async (send: () => Promise<unknown>) => {
    const refusal = await send().then(() => undefined, (error: Error) => error.message);
    if (refusal !== undefined) return assert.match(refusal, /binary data|circular reference/);
    assert.equal(seen.length, 1);
    if (logged.length === 0) {
      assert.ok(hasMethod(sent) || hasNonFinite(seen), "nothing is lost silently but a method");
    } else assert.match(logged.join("\n"), /^.* the result .*contains .* at `\[0\].*$/su);
    assert.ok(logged.length <= 1);
  };
  const ways: Record<string, () => Promise<unknown>> = {
    payload: () => run("see", sent),
    bulk: () => client.submitMany([{ name: "see", payload: sent }]).then(() => pass("1s")),
    flow: () =>
      client.flows.submit({ jobs: [{ job: { name: "see", payload: sent } }] }).then(() =>
        pass("1s")
      ),
    result: () => run("result").then(see),
    step: () => run("step"),
    submit: () => run("submit").then(() => pass("1s")),
    call: () => run("call"),
    async signal() {
      const job = await client.submit("signal", null);
      await job.signal("go", sent);
      await job.result();
    },
    transaction: () =>
      client.submitIn(
        (_parts, _name, text) => (see(parseValue(text!)), Promise.resolve([{ id: "j" }])),
        "see",
        sent,
      ),
  };
  const check = async (one: Case) => {
    sent = [one.sent];
    for (const [way, send] of Object.entries(ways)) {
      seen = [];
      if (one.arrives === REFUSED && (way === "result" || way === "step")) {
        await checkReturned(send);
        continue;
      }
      if (one.arrives === REFUSED) await assert.rejects(send, /JSON cannot represent/, way);
      else await send();
      assert.deepEqual({ way, seen }, {
        way,
        seen: one.arrives === REFUSED ? [] : [[one.arrives]],
      });
    }
  };
  const examples = [
    gathered([], CONVERTED.map(({ sent }) => sent), CONVERTED.map(({ arrives }) => arrives)),
    ...UNFIT,
  ];
  await fc.assert(fc.property(cases, check), {
    numRuns: 100,
    examples: examples.map((one): [Case] => [one]),
  });
});

Deno.test("a replay knows the calls that 0.3.0 accepted, and refuses only new ones", async () => {
  const failure = { message: "m", stack: "s" };
  // What 0.3.0 wrote, and the value that it wrote it for.
  const payloads: [unknown, unknown][] = [
    [{ avg: null, delta: 0 }, { avg: NaN, delta: -0, cancel() {} }],
    [{ currency: "EUR" }, new Money()],
    [{ stack: "production" }, { stack: "production", config: { size: 1 } }],
    [failure, Object.assign(new Error("m"), { toJSON: () => ({ ...failure, config: {} }) })],
  ];
  let isUpgraded = false;
  const seen: unknown[] = [];
  const handlers = [
    defineJob({ name: "see", run: (_ctx, payload) => void seen.push(payload) }),
    defineJob({
      name: "flow",
      async run(ctx) {
        for (const [written, value] of payloads) {
          const payload = isUpgraded ? value : written;
          await ctx.call("see", payload);
          await ctx.call("see", payload, { name: "named" });
          await ctx.callEach("see", [payload]);
          await ctx.submit("see", payload);
          await ctx.checkpoint(payload);
        }
        if (await ctx.waitFor("go") === "call") await ctx.call("see", NaN);
      },
    }),
  ];
  const { client, pass } = createTestNode({ handlers });
  const [ending, calling] = [await client.submit("flow", null), await client.submit("flow", null)];
  await pass("1m");
  isUpgraded = true;
  await ending.signal("go", "end");
  await calling.signal("go", "call");
  await ending.result();
  await assert.rejects(calling.result(), /ctx.call: the payload is NaN/);
  await pass("1m");
  assert.equal(seen.length, payloads.length * (2 * 3 + 1));
});
