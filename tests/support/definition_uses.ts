/**
 * DefinitionUses: right and wrong uses of definitions, signals and error classes, for the source and for the package.
 * @module
 */
import type { TypeUses } from "./type_uses.ts";

const DECLARATIONS = `
declare const ctx: o.HandlerContext, client: c.Client<c.AnyHandlers>, db: c.SqlTransaction, job: c.JobHandle;
declare const anything: any, names: string[];
declare function taking<Payload>(): o.DefinedJob<Payload, Payload, "taking", Payload>;
type Json = string | number | boolean | null | Json[] | { [key: string]: Json };
interface Tree { at: string; children: Tree[] }
class Declined extends Error { constructor(readonly code: number) { super(); } }
abstract class Refused extends Error {}
const render = o.defineJob({ name: "render", run: async (_ctx, { id }: { id: number }) => ({ id, at: new Date() }) });
const mail = o.defineJob({ name: "mail", retry: { on: ["Busy"] }, run: (_ctx, { to }: { to: string }) => to.length });
const sweep = o.defineJob({ name: "sweep", run() {} });
const plain = { name: "plain", run: (_ctx: o.HandlerContext, text: string) => [text] };
const approval = o.defineSignal<{ by: string; at?: Date }>("approval");
const go = o.defineSignal("go");`;

const SUBMITTING = `
client.submit(render, { id: «1|"1"» })
client.submit(render«, { id: 1 }|»)
client.submit(render, { id: 1«|, di: 2» })
client.submit(sweep, null, { «delay|wait»: "1s" })
client.submit(«sweep|{ name: "sweep" }»)
client.submit(taking<{ size: "s" | "m"; at: [1, 2] }>(), { size: "«s|l»", at: [1, 2] })
client.submitMany([{ name: taking<{ size: "s" }>(), payload: { size: "«s|l»" }, delivery: "at-most-once" }])
ctx.call(taking<{ size: "s" }>(), { size: "«s|l»" }, { delivery: "at-most-once", undo: { name: sweep, delivery: "at-most-once" } })
<H extends o.AnyDefinition>(handler: H, payload: o.PayloadFor<H>) => [ctx.submit(handler, payload), ctx.call(handler, «payload|1», { queue: "q" })]
client.submit(plain, «"a"|1»)
(await (await client.submit(render, { id: 1 })).result()).at.«trim|getTime»()
(await (await client.submit(sweep)).result()) satisfies «null|undefined»
client.submitIn(db, render, { id: «1|"1"» }, { schema: "jobs" })
(await (await client.submitIn(db, mail, { to: "a" })).result()).«toFixed|trim»()
client.submitMany([{ name: render, payload: { id: 1 } }, { name: «mail|render», payload: { to: "a" } }])
client.submitMany([{ name: «sweep|mail», delay: "1s" }, { name: "other", payload: 1 }])
client.submitMany([{ name: sweep, «delay|wait»: "1s" }])
client.submitMany(names.map((to) => ({ name: «mail|render», payload: { to } })))
client.submitMany([{ name: sweep }, ...names.map((to) => ({ name: «mail|render», payload: { to } }))])
const list = [{ name: render, payload: { id: 1 } }, { name: mail, payload: { to: «"a"|1» } }]; client.submitMany(list)
const [, one] = await client.submitMany([{ name: sweep }, { name: plain, payload: "a" }]); if (one.kind === "accepted") (await one.job.result()).«join|trim»()
ctx.submit(render, { id: «1|"1"» }, { key: "a" })
ctx.submit(«sweep|render»)
client.submit(render, «{ id: 1 }|undefined»)
(maybe?: o.HandlerContext) => (maybe ?? client).submit("a", 1, { «delay|wait»: "1s" })
(maybe?: o.HandlerContext) => (maybe ?? client).submit(«"render"|render», 1)
client.submitIn(db, «sweep|render»)
ctx.submit("a", 1, { «id: "a"|detached: true» })
<H extends o.AnyDefinition>(handler: H, payload: o.PayloadFor<H>) => client.submit(handler, «payload|1»)`;

const PAYLOADS = `
client.submit(taking<{ at: «string|Date» }>(), { at: new Date() })
client.submit(taking<{ at: «string|Date» }>(), { at: "2030-01-01" })
client.submit(taking<{ at?: Date }>(), {«|at: new Date()»})
client.submit(taking<{ all: { at: «string|Date» }[] }>(), { all: [{ at: new Date() }] })
client.submit(taking<«number[]|Set<number>»>(), new Set([1]))
client.submit(taking<«unknown|Map<string, number>»>(), new Map<string, number>())
client.submit(taking<«number | bigint|bigint»>(), 1n)
client.submit(taking<«string|URL»>(), new URL("a:b"))
client.submit(taking<«unknown|Uint8Array»>(), new Uint8Array())
const money = { cents: 1, format: () => "" }; client.submit(taking<«{ cents: number }|typeof money»>(), money)
client.submit(taking<[string, number]>(), ["a"«, 1|»] as const)
client.submit(taking<{ kind: "a"; a: 1 } | { kind: "b" }>(), { kind: "«b|a»" })
client.submit(taking<Record<string, number>>(), { a: «1|"1"» })
client.submit(taking<{ a: object; b: typeof anything; c?: string | null }>(), { a: { n: 1 }, b: 1, c: «null|1» })
client.submit(taking<Tree>(), { at: "a", children: [{ at: «new Date()|1», children: [] }] })
(await ctx.call(taking<Json>(), { a: [1, { b: «null|Symbol()» }] })) satisfies Json`;

const WORKFLOWS = `
ctx.call(render, { id: «1|"1"» }, { detached: true })
ctx.call(«sweep|render»)
ctx.call«|<string>»(render, { id: 1 })
(await ctx.call(render, { id: 1 })).at.«trim|getTime»()
const size: «number|string» = await ctx.call(mail, { to: "a" })
ctx.callEach(render, [{ id: «1|"1"» }], { concurrency: 2 })
(await ctx.callEach(render, [], { maxFailures: «2|"2"» })).skipped?.toFixed()
ctx.callEach(plain, «["a"]|"a"»)
ctx.callEach(«mail|render», (async function* () { yield { to: "a" }; })())
ctx.callEach(taking<«string|Date»>(), [new Date()])
for await (const one of await ctx.callEach(render, [])) if (one.state === "completed") one.result.at.«trim|getTime»()
ctx.step("a", () => ({ id: 1, more: 2 }), { undo: «render|mail» })
ctx.step("a", () => ({ id: 1 }), { undo: taking<{ id: number«|; more: number» }>() })
ctx.step("a", async () => new Date(), { undo: taking<«string|Date»>() })
ctx.step("a", () => {}, { undo: «sweep|mail» })
ctx.step("a", () => ({ id: 1 }), { undo: { name: «render|mail», queue: "q" } })
ctx.step("a", () => 1, { undo: { name: «render|mail», payload: (id) => ({ id }) } })
ctx.step("a", () => 1, { undo: { name: mail, payload: async (id) => ({ to: id.«toFixed|trim»() }) } })
ctx.step("a", () => ({ id: 1 }), { undo: { name: render, payload: ({ id }) => «({ id })|id» } })
ctx.call(render, { id: 1 }, { undo: «render|mail» })
ctx.call(render, { id: 1 }, { undo: { name: «render|mail», queue: "q" } })
ctx.step<number>("a", () => 1, { undo: «sweep|1» })
ctx.call("other", 1, { undo: «render|1» })
ctx.step("a", () => 1, { key: «1|{}» })
ctx.sleep(1, { key: «1n|{}» })
ctx.waitFor(go, { timeout: 1, key: «1|{}» })
ctx.call("a", 1, { key: «1|{}» })
ctx.call(sweep, null, { key: «1|{}» })
ctx.callEach("a", [], { key: «1|{}» })
ctx.continueAsNew<{ total: number }>({ total: «1|"1"» })
(await ctx.waitFor(approval)).at?.«trim|getTime»()
(await ctx.waitFor(approval, { timeout: "1d" }))«?|».by
ctx.waitFor«|<number>»(approval)
ctx.waitFor(«go|sweep»)
job.signal(approval, { by: «"ann"|1», at: new Date() }, { idempotencyKey: "a" })
job.signal(«go|approval»)
job.signal(go«|, 1»)`;

const CLASSES = `
o.defineJob({ name: "a", retry: { on: [Declined, "TimeoutError"], notOn: [«Refused|1»] }, run() {} })
ctx.step("a", () => 1, { retry: { notOn: [«Declined|new Declined(1)»] } })
ctx.submit(sweep, null, { retry: { notOn: [«"Declined"|Declined»] } })
client.submit(sweep, null, { retry: { notOn: [«"Declined"|Declined»] } })
w.createWorker({ url: "", handlers: [render, { name: "a", retry: { on: [«Declined|1»] }, run: (ctx) => ctx.jobId }] })
ctx.step("a", () => 1, { retry: { on: [Declined], backoff: "«fixed|linear»" } })
ctx.step("a", () => 1, { retry: { on: [Declined], «attempts|tries»: 2 } })
o.defineJob({ name: "a", retry: { on: [Declined], backoff: "fixed", «attempts|tries»: 2 }, run() {} })
const all: o.JobDefinition<never>[] = [render, o.defineJob({ name: "a", retry: { on: [Declined] }, run() {} })]`;

/** `name` is the package's. */
export function definitionUses(name: string): TypeUses {
  return {
    declarations: `import * as o from "${name}"; import type * as c from "${name}/client";
import * as w from "${name}/worker";${DECLARATIONS}`,
    lines: (SUBMITTING + PAYLOADS + WORKFLOWS + CLASSES).trim().split("\n"),
  };
}
