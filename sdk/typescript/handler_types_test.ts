/** Compiles a user's program whose types follow from its handlers, once as it should be and once with mistakes. */
import { fileURLToPath } from "node:url";
import { COLLECT_USES } from "../../tests/support/collect_uses.ts";
import { definitionUses } from "../../tests/support/definition_uses.ts";
import { nameUses, registeredNameUses } from "../../tests/support/name_uses.ts";
import {
  assertOnlyWrongUsesFail,
  programsOf,
  type TypeUses,
} from "../../tests/support/type_uses.ts";
import { NODE_TYPES } from "../../tools/compiler/deps.ts";
import { checkProject } from "../../tools/compiler/type_check.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

const JOBS = `
import { defineJob, type JobDefinition } from "orrery";
import { z } from "zod";

export const invoice = defineJob({
  name: "send-invoice",
  schema: z.object({ cents: z.string().transform(Number), copies: z.number().default(1) }),
  async run(ctx, { cents, copies }) {
    const mail = await ctx.submit("mail", { to: "ada" });
    return { total: cents * copies, mail };
  },
});
export const mail = defineJob({ name: "mail", run: (_ctx, { to }: { to: string }) => to.length });
export const sweep = defineJob({ name: "sweep", schedule: { every: "1h" }, run() {} });
export const done = defineJob({ name: "done", run(_ctx, _: { flow: object; order: number }) {} });
export const parent = defineJob({
  name: "parent",
  async run(ctx) {
    const id = await ctx.submit(mail, { to: "ada" });
    return { id, size: await ctx.call(mail, { to: "ada" }, { undo: sweep }) };
  },
});
export const sum = defineJob({ name: "sum", collect: { wait: 1 }, run(_ctx, _: number[]) {} });
export const handlers = [invoice, mail, sweep, done, parent, sum];
export const anyHandlers: readonly JobDefinition<never>[] = handlers;

declare module "orrery" {
  interface Register {
    handlers: typeof handlers;
    definitions: true;
  }
}`;

const DECLARATIONS = `
import { defineJob, type HandlerContext, type JobDefinition } from "orrery";
import type { AnyHandlers, Client } from "orrery/client";
import { z } from "zod";
import * as jobs from "./jobs.ts";
declare const ctx: HandlerContext;
declare const untyped: Client<AnyHandlers>;
declare const list: Client<typeof jobs.handlers>;
declare const record: Client<{ invoice: typeof jobs.invoice; mail: typeof jobs.mail }>;
declare const module: Client<typeof jobs>;
declare const map: Client<{ resize: JobDefinition<{ px: number }>; mail: { default: typeof jobs.mail } }>;
const schema = z.object({ day: z.string().transform((text) => new Date(text)) });`;

const LINES = [
  'ctx.submit("sum", «1|[1]»)',
  'ctx.submit("sum", [1]«, { collect: false }|»)',
  "ctx.submit(jobs.sum, «1|[1]»)",
  "ctx.submit(jobs.sum, [1]«, { collect: false }|»)",
  'ctx.call("sum", [«1|"1"»], { collect: false })',
  'list.submit("«send-invoice|send-invoices»", { cents: "1" })',
  'list.submit("send-invoice", { cents: «"1"|1» })',
  'list.submit("mail", «{ to: "a" }|{ cents: "1" }»)',
  '(await (await list.submit("send-invoice", { cents: "1" })).result()).«total|cents»',
  'record.submit("«send-invoice|invoice»", { cents: "1" })',
  'module.submit("«mail|handlers»", { to: "a" })',
  'map.submit("resize", { px: «1|"1"» })',
  'map.submit("mail", { «to|from»: "a" })',
  'list.submitMany([{ name: "sweep" }, { name: "«mail|male»", payload: { to: "a" } }])',
  'list.submitMany([{ name: "«mail|send-invoice»", payload: { to: "a" }, delay: "1s" }])',
  'list.flows.submit({ jobs: [{ job: { name: "«sweep|swept»" } }, { job: { name: "http" } }] })',
  'list.flows.submit({ jobs: [{ job: { name: "mail"«, payload: { to: "a" }|» } }] })',
  'list.flows.submit({ jobs: [], callback: { name: "done", payload: { order: «1|"1"» } } })',
  'list.schedules.put("a", { every: "1h", job: { name: "«sweep|swept»" } })',
  'list.schedules.put("a", { every: "1h", job: { name: "mail", payload: { to: «"a"|1» } } })',
  'list.schedules.put("a", { every: "1h", flow: { jobs: [{ job: { name: "«sweep|mail»" } }] } })',
  'ctx.submit(jobs.invoice, { cents: «"1"|1» })',
  "ctx.submit(jobs.«sweep|mail»)",
  'list.submit<"mail">("mail", { to: «"a"|1» })',
  'list.submitIn(null as never, "mail", { to: «"a"|1» })',
  'ctx.call<unknown>("«sweep|swept»")',
  'ctx.call("«sweep|swept»")',
  "(await ctx.call(jobs.parent)).size.«toFixed|trim»()",
  'list.submit(jobs.invoice, { cents: «"1"|1» })',
  'list.submitMany([{ name: jobs.sweep }, { name: "«sweep|mail»" }])',
  'untyped.submit(defineJob({ name: "a", schema: z.«coerce.|»date(), run() {} }), new Date())',
  'ctx.submit("«sweep|swept»")',
  'list.submit("mail", «{ to: "a" }|undefined»)',
  'ctx.call("«sweep|mail»")',
  'ctx.call("mail", «{ to: "a" }|{ cents: "1" }»)',
  'ctx.submit("send-invoice", { cents: «"1"|1» }, { delay: "1s" })',
  'ctx.submit("mail"«, { to: "a" }|»)',
  'defineJob({ name: "a", schema, run: (_ctx, { day }) => day.«getTime|trim»() })',
  'defineJob({ name: "a", schema, schedule: { every: 1, payload: { day: «"a"|1» } }, run() {} })',
  'defineJob({ name: "a", schema, schedule: { every: 1«, payload: { day: "a" }|» }, run() {} })',
  'defineJob({ name: "a", schedule: { «cron|crontab»: "@daily" }, run() {} })',
  'defineJob<string, number>({ name: "a", run: () => 1 }) satisfies JobDefinition<string, «number|string»>',
  'untyped.schedules.put("a", { every: 1, job: { name: «String(1)|1», payload: new Set() } })',
  "untyped.flows.submit({ jobs: [{ job: { name: «String(1)|1» } }], callback: { name: String(2) } })",
];

/** Compiles the uses, and the files `beside` them. */
async function check(uses: TypeUses, beside: Record<string, string> = {}): Promise<void> {
  const files = { ...beside, ...programsOf(uses) };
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
      paths: {
        orrery: [`${ROOT}mod.ts`],
        "orrery/client": [`${ROOT}sdk/typescript/client.ts`],
        "orrery/worker": [`${ROOT}sdk/typescript/worker.ts`],
        zod: [`${ROOT}node_modules/zod/index.d.ts`],
      },
    },
    files: [...Object.keys(files), NODE_TYPES],
  }, files);
  assertOnlyWrongUsesFail(uses, detail);
}

Deno.test("a wrong name or payload fails the type check, wherever a job is submitted", async () => {
  await check({ declarations: DECLARATIONS, lines: LINES }, { "jobs.ts": JOBS });
});

Deno.test("only the right uses of definitions, signals and classes compile", async () => {
  await check(definitionUses("orrery"));
});

Deno.test("a handler that collects takes items, or a list with collect: false", async () => {
  await check(COLLECT_USES);
});

Deno.test("programs that know only names compile, with their fakes and wrappers", async () => {
  await check(nameUses("orrery"));
  await check(registeredNameUses("orrery"));
});
