/**
 * NameUses: programs that know only names, with their fakes and wrappers. The forms for definitions must not break them.
 * @module
 */
import type { TypeUses } from "./type_uses.ts";

const DECLARATIONS = `
declare const ctx: o.HandlerContext, client: c.Client<c.AnyHandlers>, typed: c.Client<Handlers>, job: c.JobHandle;
declare const anything: any, names: string[];
declare function mock<F extends (...args: never[]) => unknown>(of: F): (...args: Parameters<F>) => ReturnType<F>;
const mail = o.defineJob({ name: "mail", retry: { on: ["Busy"] }, run: (_ctx, { to }: { to: string }) => to.length });
type Handlers = { mail: typeof mail; call: o.JobDefinition<{ to: number }, string> };`;

const CALLS = `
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
<Name extends string, T>(name: Name, value: T): Promise<T> => (ctx.submit(name, value), job.signal(name, value), ctx.call(name, value))
<T>(): Promise<T>[] => [ctx.call<T>("a"), ctx.waitFor<T>("a"), ctx.waitFor("a")]
(old: o.JobDefinition<number, string>) => o.defineJob({ name: "a", run: old.run }).run(ctx, 1)
<P, R>(old: o.DefinedJob<P, R, string, P>) => o.defineJob({ ...old, timeout: 1 })
(method: "submit" | "call") => ctx[method]("a", null, { queue: "q" })
(wait: boolean) => (wait ? ctx.call : ctx.submit)("a", 1)
(either: typeof job | c.JobHandle<number, string>) => either.signal("a", 1)
client.submit<"a">("a", 1); typed.submitIn<"mail">(anything, "mail", { to: "a" }); ctx.step<number>("a", () => 1)
(await (await typed.submit(anything as "mail", anything)).result()).toFixed()
(await (await typed.submit(anything, anything)).result()) satisfies unknown
const call = ctx.call<number>, submit = typed.submit<"mail">; (await call("a")).toFixed(); submit("mail", { to: "a" })
client.submit.bind(client)("a", 1); client.submit.call(client, "a", 1); ctx.submit.apply(ctx, ["a"]); names.map(ctx.submit.bind(ctx, "a", 1, {}))
<N extends c.JobName<Handlers>>(name: N, payload: c.JobPayload<Handlers, N>) => typed.submit(name, payload)
<H extends object, N extends c.JobName<H>>(to: c.Client<H>, name: N, payload: c.JobPayload<H, N>) => to.submit(name, payload)
<H extends object>(to: c.Client<H>, jobs: c.BulkJob<H>[]): Promise<c.BulkOutcome[]> => to.submitMany(jobs)
<T>(state: T) => ctx.continueAsNew(state)
ctx.step("a", () => 1, { undo: mail.name }); ctx.step("a", () => 1, { undo: { name: mail.name } })`;

const DERIVED_TYPES = `
(one: o.StepOptions, wait: o.WaitForOptions, call: o.CallOptions, each: o.CallEachOptions): (o.StepKey | undefined)[] => [one.key, wait.key, call.key, each.key]
(...call: Parameters<typeof client.submit>): ReturnType<typeof client.submit> => (call[0].trim(), client.submit(...call))
(...call: Parameters<typeof typed.submit>) => [call[0] satisfies "mail" | "call", typed.submit(...call)]
(...call: Parameters<typeof client.submitMany>) => [call[0][0]?.name.trim(), client.submitMany(...call)]
(...call: Parameters<typeof ctx.call>): o.CallOptions | undefined => call[2]
(...call: Parameters<typeof ctx.step>): o.StepOptions | undefined => call[2]
(call: Parameters<typeof ctx.submit>): [string, unknown?, (o.SubmitOptions | undefined)?] => call
(implement: (fake: (...call: Parameters<typeof ctx.submit>) => unknown) => void) => implement((name) => name.trim())
(id: Awaited<ReturnType<typeof ctx.submit>>) => id.trim()
(one: Parameters<typeof o.defineJob>[0]): o.JobDefinition => one
(one: Parameters<typeof o.defineJob<number, string>>[0]): o.JobDefinition<number, string> => o.defineJob(one)
(one: o.JobDefinition, step: o.StepOptions) => names.concat(one.retry?.notOn ?? [], step.retry?.notOn ?? [])
(options: w.WorkerOptions): readonly o.JobDefinition<never>[] => options.handlers
(options: Parameters<typeof w.createWorker>[0]): w.WorkerOptions => options
interface Own extends o.HandlerContext { submit(name: string, payload?: unknown): Promise<string> }`;

const FAKES = `
const fake: o.HandlerContext = { ...ctx, submit: async (name, payload) => name.trim() + payload }
const fake: o.HandlerContext = { ...ctx, submit: async (name: string, payload?: unknown) => name + payload }
const fake: o.HandlerContext = { ...ctx, call: async (name) => anything[name], waitFor: async (name) => anything[name] }
const fake: o.HandlerContext = { ...ctx, call: async <T>(name: string) => anything[name] as T, callEach: (name) => anything[name] }
const fake: o.HandlerContext = { ...ctx, submit: mock(ctx.submit), step: async (_name, fn) => await fn() as never }
const fake: Pick<typeof client, "submitMany"> = { submitMany: mock(client.submitMany) }
const fake: Pick<typeof client, "submit"> = { submit: async (name, payload) => (names.push(name), anything(payload)) }
const fake: Pick<typeof client, "submitIn"> = { submitIn: async (_db, name) => anything[name] }
const fake: Pick<typeof client, "submitMany"> = { submitMany: async (jobs) => jobs.map(({ id }) => anything(id)) }
const fake: Pick<typeof job, "signal"> = { signal: async (name) => void names.push(name) }
const fake: Pick<typeof job, "signal"> = { signal: mock(job.signal) }
const fake: o.HandlerContext = { ...ctx, submit: async (name, _payload, options) => options?.queue ?? name }
const fake: o.HandlerContext = { ...ctx, waitFor: async (name: string) => anything[name] }
const spy: o.HandlerContext = { ...ctx, submit: (...call) => ctx.submit(...call) }
const spy: o.HandlerContext = { ...ctx, submit: (name, payload, options) => ctx.submit(name, payload, options) }
const spy: o.HandlerContext = { ...ctx, call: (name, payload, options) => ctx.call(name, payload, options) }
const spy: o.HandlerContext = { ...ctx, step: (name, fn, options) => ctx.step(name, fn, options) }
const fake: o.HandlerContext = { ...ctx, step: <T>(_name: string, fn: () => T | Promise<T>, _options?: o.StepOptions<o.StepResult<T>>) => anything(fn) }
const port: { submit(name: string, payload: unknown): Promise<{ id: string }> } = client
const spy: typeof client.submit = (...call) => client.submit(...call)
const spy: typeof client.submit = (name, payload, options) => client.submit(name, payload, { ...options, queue: name })
const spy: typeof typed.submit = (...call) => typed.submit(...call)
const spy: typeof typed.submit = async (name, payload, options) => await typed.submit(name, payload, options)
const submit = client.submit.bind(client); client.submit = (name, payload) => submit(name, payload)
const spy: typeof client.submitIn = (...call) => client.submitIn(...call)
const spy: typeof typed.submitIn = (db, name, payload, options) => typed.submitIn(db, name, payload, options)
const fake: typeof client.submitMany = (_jobs: readonly c.BulkJob[]): Promise<any> => anything()
const fake: typeof ctx.submit = (name, payload, options) => client.submit(name, payload, { id: options?.id ?? "", ...{ tags: options?.tags ?? [] } }).then(({ id }) => id)
const spy: typeof ctx.submit = (name, payload, options) => ctx.submit(name, payload, { ...options, queue: "q" })
const spy: typeof client.submitMany = (...call) => client.submitMany(...call)
const spy: typeof typed.submitMany = (jobs, options) => typed.submitMany(jobs.slice(1), options)
const spy: typeof job.signal = (...call) => job.signal(...call)
const spy: typeof job.signal = (name, body, options) => job.signal(name, body, options)
const spy: typeof ctx.call = (...call) => ctx.call(...call)
const spy: typeof ctx.callEach = (...call) => ctx.callEach(...call)
const spy: typeof ctx.waitFor = (name, options) => ctx.waitFor(name, options)
const spy: typeof ctx.step = (...call) => ctx.step(...call)
const spy: typeof ctx.continueAsNew = (payload) => ctx.continueAsNew(payload)
const spy: typeof o.defineJob = (one) => o.defineJob({ ...one, queue: one.retry?.on?.[0] ?? "q" })
const spy: typeof w.createWorker = (options) => w.createWorker(options satisfies w.WorkerOptions)
const fake: typeof client.submit = async (name, _payload, options) => anything(name.trim(), options?.queue?.trim())
const fake: typeof client.submit = async (name: string, _payload: unknown, _options?: c.SubmitOptions) => anything[name]
const fake: typeof typed.submit = async (name) => anything({ mail: 1, call: 2 }[name], name === "mail")
const fake: typeof client.submitMany = async (jobs) => jobs.map(({ name }) => (names.push(name), { kind: "accepted", job }))
const fake: typeof client.submitMany = async (jobs) => { for (const one of jobs) names.push(one.name); return []; }
const fake: typeof typed.submitMany = async (jobs) => jobs.map((one) => anything(one.name === "mail" && one.payload.to))
const fake: typeof ctx.step = (_name, _fn, options) => anything(names.concat(options?.retry?.notOn ?? []))
const fake: typeof ctx.step = (_name, _fn, { undo } = {}) => anything((typeof undo === "string" ? undo : undo?.name)?.trim())
const fake: typeof ctx.call = (_name, _payload, options) => anything(options satisfies o.CallOptions | undefined, options?.detached)
const fake: typeof ctx.callEach = async (name, items) => { for await (const one of items) anything(one); return anything[name]; }
const fake: typeof ctx = { ...ctx, call: mock(ctx.call) as typeof ctx.call, continueAsNew: mock(ctx.continueAsNew) }
class Fake implements Pick<typeof ctx, "submit" | "call"> { async submit(name: string) { return name; } call<T>(name: string, payload?: unknown, options?: o.CallOptions) { return ctx.call<T>(name, payload, options); } }
class Spy extends c.Client<Handlers> { override submit<N extends c.JobName<Handlers>>(name: N, payload: c.JobPayload<Handlers, N>) { return super.submit(name, payload); } }
class Spy extends c.Client<Handlers> { override submitMany(jobs: readonly c.BulkJob<Handlers>[]) { return super.submitMany(jobs); } }
(Base: new () => o.HandlerContext) => class extends Base { override async submit(name: string) { return name; } }
const fake: typeof ctx.submit = async (name) => name
const fake: typeof ctx.submit = async (name: string) => name
const fake: typeof ctx.submit = async (...call) => String(([] as [string, unknown?, (o.SubmitOptions | undefined)?][]).push(call))
const fake: typeof ctx.submit = async (name, payload = {}, { id } = {}) => anything(name, payload, id?.trim())
const port: { submit(name: string): Promise<string>; call<T>(name: string): Promise<T> } = ctx
(calls: Parameters<typeof client.submit>[]): typeof client.submit => (...call) => anything(calls.push(call))
(calls: Parameters<typeof ctx.call>[]): typeof ctx.call => (...call) => anything(calls.push(call))
(all: c.BulkJob<Handlers>[]): typeof typed.submitMany => (jobs) => anything(all.push(...jobs), jobs[0]?.name.trim())
const fake: typeof client.submit = <N extends string>(name: N, payload: unknown) => client.submit(name, payload as never)
const fake: typeof job.signal = async (name: string, body: unknown) => anything(name, body)
const wide: c.Client<c.AnyHandlers> = typed as c.Client<any>`;

const UNIONS = `
(maybe?: o.HandlerContext) => (maybe ?? client).submit("a", 1)
(maybe?: o.HandlerContext) => (maybe ?? typed).submit("mail", { to: "a" }, { delay: "1s", delivery: "at-most-once" })
async (to: typeof typed | typeof ctx) => { const made = await to.submit("mail", { to: "a" }); return typeof made === "string" ? made : made.id; }
(to: typeof client | typeof ctx, options: o.SubmitOptions & c.SubmitOptions) => to.submit("a", 1, options)
(to?: Pick<typeof client, "submit"> | Pick<typeof ctx, "submit">) => to?.submit("a", 1).then((made) => made)
<H extends object, N extends c.JobName<H>>(to: c.Client<H> | typeof ctx, name: N, payload: c.JobPayload<H, N>) => to.submit(name, payload)
<To extends typeof ctx | typeof client>(to: To) => to.submit("a", 1)
(inJob: boolean) => (inJob ? ctx.submit : client.submit.bind(client))("a", 1)
(to: typeof client | { submit(name: string, payload: unknown): Promise<void> }) => to.submit("a", 1)
(to: typeof ctx | { submit(name: string, payload: unknown): Promise<void> }) => to.submit("a", 1)
(to: typeof typed | typeof client) => to.submitMany([{ name: "mail", payload: { to: "a" } }]).then((all) => all.map((one) => one.kind))
(to: c.Client<[typeof mail]> | c.Client<{ mail: typeof mail }>) => to.submit("mail", { to: "a" })
(to: c.Client<[typeof mail]> | c.Client<{ mail: typeof mail }>) => to.submitIn(anything, "mail", { to: "a" })
(to: typeof typed | c.Client<[typeof mail]>) => to.submitMany([{ name: "mail", payload: { to: "a" } }])
(method: "submit" | "call", options: o.CallOptions) => ctx[method]("a", 1, options)
(method: "submit" | "call", options: o.SubmitOptions) => ctx[method]("a", 1, options)`;

const OPTIONS = `
(call: o.CallOptions, each: o.CallEachOptions, wait: o.WaitForOptions & { timeout: string }) => [ctx.submit("a", 1, call), ctx.submit("a", 1, { ...each }), ctx.submit("a", 1, wait)]
(options: o.CallOptions): o.SubmitOptions => options
(options: o.SubmitOptions) => [options.key?.trim(), ctx.call("a", 1, options), ctx.callEach("a", [], options), ctx.step("a", () => 1, options)]
(options: o.CallOptions) => [client.submit("a", 1, options), ctx.step("a", () => 1, options)]
const options: o.CallOptions = { key: 1n }; const key: o.StepKey | undefined = options.key; ctx.sleep(1, { key: 1 })
const fake: typeof ctx.call = (name, payload, options) => ctx.submit(name, payload, options) as never
(...call: Parameters<typeof ctx.call>) => ctx.submit(...call)
(options?: o.SubmitOptions): Parameters<typeof ctx.submit> => ["a", 1, options]
(options?: o.CallOptions): Parameters<typeof ctx.call> => ["a", 1, options]
(calls: [string, unknown?, o.SubmitOptions?][]): typeof ctx.submit => (...call) => anything(calls.push(call))
(calls: [string, unknown?, o.CallOptions?][]): typeof ctx.call => (...call) => anything(calls.push(call))
(calls: Parameters<typeof ctx.submit>[]): typeof ctx.submit => (name, payload, options) => anything(calls.push([name, payload, options]))
(call: [string, unknown?, o.SubmitOptions?]) => [ctx.submit(...call), ctx.call(...call), ctx.submit("a", 1, undefined), ctx.call("a", 1, undefined)]
const spy: typeof client.submit = (name, payload, { queue, ...rest } = {}) => client.submit(name, payload, rest)
const spy: typeof ctx.submit = (name, payload, { queue, ...rest } = {}) => ctx.submit(name, payload, rest)
const fake: typeof client.submit = async (name, payload, options) => anything(options!.queue, (options ?? {}).delay, { name, payload, ...options }.tags, options?.["queue"])
(all: (c.SubmitOptions & { name: string })[]): typeof client.submit => (name, _payload, options) => anything(all.push({ name, ...options }))`;

const WRAPPERS = `
const fake: typeof ctx & { all: string[] } = { ...ctx, all: [], async submit(name) { return this.all.find((one) => one === name)!; } }
const fake: Pick<typeof client, "submit"> & { all: string[] } = { all: [], submit(name) { return anything(this.all.find((one) => one === name)); } }
const fake: typeof ctx.submit = (name) => new Promise((resolve) => resolve(name))
<H extends object>(to: c.Client<H>): typeof to.submit => (name, payload, options) => to.submit(name, payload, options)
const fake: typeof typed.submit = (name, payload) => typed.submitIn(anything, name, payload)
const fake: typeof typed.submitIn = (_db, name, payload) => typed.submit(name, payload)
const fake: typeof client.submit = (name, payload) => client.submit("test-" + name, payload) as never
const fake: typeof ctx.submit = async (name, payload) => (await client.submit(name, payload)).id
<N extends c.JobName<Handlers>>(name: N, payload: Parameters<typeof typed.submit<N>>[1]) => typed.submit(name, payload)
<N extends c.JobName<Handlers>>(name: N, payload: c.JobPayload<Handlers, N>): ReturnType<typeof typed.submit<N>> => typed.submit(name, payload)`;

const REGISTERED = `
(maybe?: o.HandlerContext) => (maybe ?? typed).submit("mail", { to: "a" }, { delay: "1s", delivery: "at-most-once" })
(options: o.CallOptions) => ctx.submit("mail", { to: "a" }, options)
const spy: typeof ctx.call = (...call) => ctx.call(...call)
const spy: typeof ctx.submit = (...call) => ctx.submit(...call)
const fake: typeof ctx.submit = async (...[name]) => name.trim()
const fake: typeof ctx.submit = async (name: string, _payload?: unknown, _options?: object) => name
const fake: typeof ctx.call = async (...call) => anything[call[0]]
const fake: typeof ctx.call = async (name: string, _payload?: unknown, _options?: object) => anything[name]
(...call: Parameters<typeof ctx.submit>) => call[0].trim()
(...call: Parameters<typeof ctx.call>) => ctx.call(...call)`;

function declarationsOf(name: string): string {
  return `import * as o from "${name}"; import * as c from "${name}/client";${DECLARATIONS}`;
}

/** `name` is the package's. */
export function nameUses(name: string): TypeUses {
  return {
    declarations: `import * as w from "${name}/worker"; ${declarationsOf(name)}`,
    lines: (CALLS + DERIVED_TYPES + FAKES + UNIONS + OPTIONS + WRAPPERS).trim().split("\n"),
  };
}

/** The same for a program that has declared its handlers in `Register`. */
export function registeredNameUses(name: string): TypeUses {
  return {
    declarations: `${declarationsOf(name)}
declare module "${name}" { interface Register { handlers: Handlers } }`,
    lines: REGISTERED.trim().split("\n"),
  };
}
