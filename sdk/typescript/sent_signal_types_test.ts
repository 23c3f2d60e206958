/** Compiles submissions with signals as a user's program would: some are right, and each of the others has one mistake. */
import assert from "node:assert/strict";
import { checkProject } from "../../tools/compiler/type_check.ts";

const PRELUDE = `
import { defineJob, defineSignal, type HandlerContext, type SentSignal } from "${import.meta.dirname}/../../mod.ts";
import { type BulkSignal, createClient, type SubmitOptions } from "${import.meta.dirname}/client.ts";
const add = defineSignal<{ sku: string }>("add"), close = defineSignal("close");
const cart = defineJob({ name: "cart", run: (_, user: string) => user.length });
const client = createClient({ url: "" }), typed = createClient<[typeof cart]>({ url: "" });
declare const ctx: HandlerContext, options: SubmitOptions;
const unique = { key: "k" };`.replaceAll("\n", " ");

const SENDERS = ["client.submit(cart", 'typed.submit("cart"'];

const RIGHT = [
  ...[...SENDERS, 'client.submit("any"'].flatMap((send) => [
    `${send}, "ann", { unique, signal: { name: add, body: { sku: "a" } }, tags: ["a"] })`,
    `${send}, "ann", { unique, signal: { name: close } })`,
    `${send}, "ann", { unique, signal: { name: "plain", body: 5 } })`,
  ]),
  '(await (await client.submit(cart, "ann", { unique, signal: { name: close } })).get()).result?.toFixed()',
  'client.submit("any", null, { unique, signal: { name: close }, idempotencyKey: "k" })',
  'client.submitMany([{ name: cart, payload: "ann", unique, signal: { name: close }, idempotencyKey: "k" }, { name: "plain" }])',
  "client.submitMany([] as BulkSignal[])",
  '({ name: add, body: { sku: "a" } }) satisfies SentSignal<typeof add>',
  // What the option has meant before.
  'client.submit(cart, "ann", { unique, signal: AbortSignal.timeout(1) })',
  "options.signal?.aborted",
];

const WRONG = [
  ...SENDERS.flatMap((send) => [
    `${send}, "ann", { unique, signal: { name: add, body: { sku: 1 } } })`,
    `${send}, "ann", { unique, signal: { name: add } })`,
    `${send}, "ann", { signal: { name: close } })`,
    `${send}, "ann", { unique, id: "a", signal: { name: close } })`,
    `${send}, 5, { unique, signal: { name: close } })`,
  ]),
  'typed.submit("carts", "ann", { unique, signal: { name: close } })',
  'ctx.submit(cart, "ann", { unique, signal: { name: close } })',
  'ctx.submit("any", "ann", { unique, signal: { name: close } })',
  'ctx.call(cart, "ann", { signal: { name: close } })',
  'ctx.callEach(cart, ["ann"], { signal: { name: close } })',
  'client.submitIn({ query: async () => "" }, cart, "ann", { unique, signal: { name: close } })',
  "({ name: add, body: 1 }) satisfies SentSignal<typeof add>",
];

Deno.test("the compiler checks a submission's signal by its declaration", async () => {
  const program = (calls: string[]) => PRELUDE + calls.map((call) => `${call};`).join("\n");
  const { detail } = await checkProject({
    compilerOptions: {
      strict: true,
      exactOptionalPropertyTypes: true,
      allowImportingTsExtensions: true,
      types: [],
      lib: ["esnext", "dom"],
      target: "esnext",
      module: "esnext",
      moduleResolution: "bundler",
    },
    files: ["right.ts", "wrong.ts"],
  }, { "right.ts": program(RIGHT), "wrong.ts": program(WRONG) });
  const places = [...detail.matchAll(/(\w+\.ts)\((\d+),\d+\): error/g)];
  assert.deepEqual(
    [...new Set(places.map(([, file, line]) => `${file}:${line}`))],
    WRONG.map((_, at) => `wrong.ts:${at + 1}`),
    detail,
  );
});
