/**
 * DefinitionUses: right and wrong uses of definitions, signals and error classes, for the source and for the package.
 * @module
 */
import type { TypeUses } from "./type_uses.ts";

const DECLARATIONS = `
declare const ctx: o.HandlerContext, client: c.Client<c.AnyHandlers>, db: c.SqlTransaction, job: c.JobHandle;
declare const anything: any, names: string[];
declare function taking<Payload>(): o.DefinedJob<Payload, Payload, "taking", Payload>;
declare function mock<F extends (...args: never[]) => unknown>(of: F): (...args: Parameters<F>) => ReturnType<F>;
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
const all: o.JobDefinition<never>[] = [render, o.defineJob({ name: "a", retry: { on: [Declined] }, run() {} })]`;

/** Programs that know only names, and their mocks. */
const WITH_NAMES = `
const text: string = await ctx.call("a"); (await ctx.call<Date>("a", 1, { undo: "b" })).getTime()
const text: string = await ctx.call(anything, 1); (await ctx.call<Date>(anything)).getTime()
const all: o.FanOut<number> = await ctx.callEach(anything, [1]); ctx.callEach<number>("a", names)
client.submit(anything, new Date()); ctx.submit(anything, 1); job.signal(anything, new Date())
(await client.submitMany(anything)).push(...await client.submitMany([]))
const { by } = await ctx.waitFor<{ by: string }>("a"); const text: string = await ctx.waitFor(anything)
ctx.continueAsNew(); ctx.continueAsNew(new Date())
client.submit("a", 1, { retry: { ...mail.retry, attempts: 2 } }); mail.retry?.on?.map((name) => name.trim())
(retry: o.HandlerRetry) => [ctx.submit("a", 1, { retry }), ctx.step("a", () => 1, { retry })]
<T>(fn: () => T, options: o.StepOptions<o.StepResult<T>>) => ctx.step("a", fn, options)
(step: o.StepOptions, call: o.CallOptions) => [ctx.step<number>("a", () => 1, step), ctx.call("a", 1, call)]
ctx.step("a", () => 1, { undo: { name: "b", payload: (id) => id.toFixed() } })
(...call: Parameters<typeof ctx.submit>) => [call[0].trim(), ctx.submit(...call)]
(...call: Parameters<typeof ctx.call>) => [call[0].trim(), ctx.call(...call)]
const fake: o.HandlerContext = { ...ctx, submit: async (name, payload) => name.trim() + payload }
const fake: o.HandlerContext = { ...ctx, submit: async (name: string, payload?: unknown) => name + payload }
const fake: o.HandlerContext = { ...ctx, call: async (name) => anything[name], waitFor: async (name) => anything[name] }
const fake: o.HandlerContext = { ...ctx, call: async <T>(name: string) => anything[name] as T, callEach: (name) => anything[name] }
const fake: o.HandlerContext = { ...ctx, submit: mock(ctx.submit), step: async (_name, fn) => await fn() as never }
const fake: Pick<typeof client, "submit" | "submitMany"> = { submit: mock(client.submit), submitMany: mock(client.submitMany) }
const fake: Pick<typeof client, "submit"> = { submit: async (name, payload) => (names.push(name), anything(payload)) }
const fake: Pick<typeof client, "submitIn"> = { submitIn: async (_db, name) => anything[name] }
const fake: Pick<typeof client, "submitMany"> = { submitMany: async (jobs) => jobs.map(({ id }) => anything(id)) }
const fake: Pick<typeof job, "signal"> = { signal: async (name) => void names.push(name) }
const fake: Pick<typeof job, "signal"> = { signal: mock(job.signal) }
const fake: o.HandlerContext = { ...ctx, submit: async (name, _payload, options) => options?.queue ?? name }
const fake: o.HandlerContext = { ...ctx, waitFor: async (name: string) => anything[name] }
<Name extends string, T>(name: Name, value: T): Promise<T> => (ctx.submit(name, value), job.signal(name, value), ctx.call(name, value))
<T>(): Promise<T>[] => [ctx.call<T>("a"), ctx.waitFor<T>("a"), ctx.waitFor("a")]
(old: o.JobDefinition<number, string>) => o.defineJob({ name: "a", run: old.run }).run(ctx, 1)
const spy: o.HandlerContext = { ...ctx, submit: (...call) => ctx.submit(...call) }
const spy: o.HandlerContext = { ...ctx, submit: (name, payload, options) => ctx.submit(name, payload, options) }
const spy: o.HandlerContext = { ...ctx, call: (name, payload, options) => ctx.call(name, payload, options) }
const spy: o.HandlerContext = { ...ctx, step: (name, fn, options) => ctx.step(name, fn, options) }
const fake: o.HandlerContext = { ...ctx, step: <T>(_name: string, fn: () => T | Promise<T>, _options?: o.StepOptions<o.StepResult<T>>) => anything(fn) }
<P, R>(old: o.DefinedJob<P, R, string, P>) => o.defineJob({ ...old, timeout: 1 })
const port: { submit(name: string, payload: unknown): Promise<{ id: string }> } = client`;

/** `name` is the package's. */
export function definitionUses(name: string): TypeUses {
  return {
    declarations:
      `import * as o from "${name}"; import type * as c from "${name}/client";${DECLARATIONS}`,
    lines: (SUBMITTING + PAYLOADS + WORKFLOWS + CLASSES + WITH_NAMES).trim().split("\n"),
  };
}
