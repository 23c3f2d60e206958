/** Compiles a user's program whose types follow from its handlers, once as it should be and once with mistakes. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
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
export const handlers = [invoice, mail, sweep, done];
export const anyHandlers: readonly JobDefinition<never>[] = handlers;

declare module "orrery" {
  interface Register {
    handlers: typeof handlers;
  }
}`;

const DECLARATIONS = `
import { defineJob, type HandlerContext, type JobDefinition } from "orrery";
import type { AnyHandlers, Client } from "${ROOT}sdk/typescript/client.ts";
import { z } from "zod";
import type * as jobs from "./jobs.ts";
declare const ctx: HandlerContext;
declare const untyped: Client<AnyHandlers>;
declare const list: Client<typeof jobs.handlers>;
declare const record: Client<{ invoice: typeof jobs.invoice; mail: typeof jobs.mail }>;
declare const module: Client<typeof jobs>;
declare const map: Client<{ resize: JobDefinition<{ px: number }>; mail: { default: typeof jobs.mail } }>;
const schema = z.object({ day: z.string().transform((text) => new Date(text)) });`;

/** `«right|wrong»` marks the difference. */
const LINES = [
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
  'ctx.submit("«sweep|swept»")',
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

Deno.test("a wrong name or payload fails the type check, wherever a job is submitted", async () => {
  const program = (choice: string) =>
    [
      DECLARATIONS.replaceAll("\n", " "),
      ...LINES.map((line) => `${line.replace(/«(.*)\|(.*)»/, choice)};`),
    ].join("\n");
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
      paths: { orrery: [`${ROOT}mod.ts`], zod: [`${ROOT}node_modules/zod/index.d.ts`] },
    },
    files: ["jobs.ts", "right.ts", "wrong.ts"],
  }, { "jobs.ts": JOBS, "right.ts": program("$1"), "wrong.ts": program("$2") });
  const places = [...detail.matchAll(/(\w+\.ts)\((\d+),\d+\): error/g)];
  assert.deepEqual(
    [...new Set(places.map(([, file, line]) => `${file}:${line}`))],
    LINES.map((_, at) => `wrong.ts:${at + 2}`),
    detail,
  );
});
