/**
 * CollectUses: a user's program with handlers that collect, for the compiler.
 * @module
 */
import type { TypeUses } from "./type_uses.ts";

export const COLLECT_USES: TypeUses = {
  declarations: `
import { defineJob, type HandlerContext, type JobDefinition, type JobOptions } from "orrery";
import type { Client, SqlTransaction } from "orrery/client";
import { createWorker, type WorkerOptions } from "orrery/worker";
import { z } from "zod";
interface Note { readonly text: string }
const collect = { wait: "5m", size: 100 };
const item = z.object({ text: z.string() });
const digest = defineJob({ name: "digest", collect, run: (_, notes: Note[]) => notes.length });
const checked = defineJob({
  name: "checked",
  collect: { wait: "5m" },
  schema: z.array(item),
  run: (_, notes) => notes.map(({ text }) => text),
});
const plain = defineJob({ name: "plain", run: (_, notes: Note[]) => notes.length });
declare const client: Client<[typeof digest, typeof checked, typeof plain]>;
declare const ctx: HandlerContext;
declare const note: Note;
declare const unsure: JobDefinition<Note[]>;
declare const options: Pick<JobDefinition, "collect" | "queue">;
declare const tx: SqlTransaction;
class WithMethod implements JobDefinition<Note> {
  name = "method";
  run(_: HandlerContext, note: Note) { return this.collect(note); }
  collect(note: Note) { return note.text; }
}
class WithPrivateMethod {
  name = "private";
  run(_: HandlerContext, note: Note) { return this.collect(note); }
  private collect(note: Note) { return note.text; }
}`,
  lines: [
    'defineJob({ name: "a", collect, run(_ctx, _: «readonly Note[]|Note») {} })',
    'defineJob({ name: "a", collect, schema: «z.array(item)|item», run() {} })',
    'defineJob({ name: "a", collect, schedule: { every: "1h", collect: false, payload: «[note]|note» }, run(_ctx, _: Note[]) {} })',
    'client.submit(defineJob({ name: "a", collect, run() {} }), 1)',
    // An item, whose handle is that of its list.
    'client.submit(digest, «note|[note]», { collect: { key: "u" } })',
    'client.submit("digest", «note|[note]»)',
    "client.submit(checked, { text: «'a'|1» })",
    "(await (await client.submit(digest, note)).get()).payload«[0]!|».text",
    '(await (await client.submit("digest", note)).get()).payload«[0]!|».text',
    '(await (await client.submit("checked", note)).result()) satisfies «string|number»[]',
    "client.submitIn(tx, digest, «note|[note]»)",
    'client.submitIn(tx, "digest", «note|[note]»)',
    "client.submitMany([{ name: digest, payload: «note|[note]» }])",
    'client.submitMany([{ name: "digest", payload: «note|[note]», collect: { key: "u" } }])',
    'ctx.submit(digest, «note|[note]», { collect: { key: "u" } })',
    // A whole list.
    "client.submit(digest, [note]«, { collect: false }|»)",
    'client.submit("digest", [note]«, { collect: false }|»)',
    "client.submitIn(tx, digest, [note]«, { collect: false }|»)",
    'client.submitIn(tx, "digest", [note]«, { collect: false }|»)',
    "client.submitMany([{ name: digest, payload: «[note]|note», collect: false }])",
    'client.flows.submit({ jobs: [{ job: { name: "digest", payload: «[note]|note», collect: false } }] })',
    "ctx.submit(digest, [note]«, { collect: false }|»)",
    "ctx.call(digest, «[note]|[1]», { collect: false })",
    // Handlers that aren't known to collect.
    "client.submit(plain, «[note]|note»)",
    "client.submit(unsure, «[note]|note»)",
    'client.submit(defineJob({ ...options, name: "a", run(_ctx, _: Note[]) {} }), «[note]|note»)',
    // Classes with a method of that name.
    'createWorker({ url: "", handlers: [new WithMethod(), new WithPrivateMethod()] })',
    'createWorker({ url: "", handlers: [{ name: "a", collect: { wait: «1|true» }, run() {} }] })',
    '({ url: "", handlers: [new WithMethod()] }) satisfies WorkerOptions',
    "client.submit(defineJob(new WithMethod()), «note|[note]»)",
    "client.submit(new WithMethod(), «note|[note]»)",
    "unsure satisfies JobOptions",
    "unsure.collect && unsure.collect.«wait|delay»",
  ],
};
