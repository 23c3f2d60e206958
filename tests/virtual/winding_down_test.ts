/** What the next job of a key, or of a flow, gets while the job before it is ending. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { deadlineNode, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

interface Answer {
  readonly id: string;
  readonly warnings?: readonly string[];
}

const HANDLERS: readonly JobDefinition<never>[] = [
  { name: "release", run: (ctx) => ctx.sleep("10m") },
  {
    name: "undone",
    sla,
    async run(ctx) {
      await ctx.step("hold", () => 1, { undo: "release" });
      await ctx.waitFor("paid");
    },
  },
  // Its child is run by a worker that the test plays.
  { name: "caller", sla, run: (ctx) => ctx.call("greet", null) },
  {
    name: "impatient",
    async run(ctx) {
      await Promise.race([ctx.call("greet", null), ctx.sleep(SPAN_MS)]);
    },
  },
  {
    name: "impatient-actor",
    async run(ctx) {
      await ctx.waitFor("pick");
      await Promise.race([ctx.call("greet", null), ctx.sleep(SPAN_MS)]);
    },
  },
];

async function shop() {
  const node = await deadlineNode(HANDLERS);
  return {
    ...node,
    submit: (job: Json) => node.ask<Answer>("POST /job", job),
    logOf: async (id: string) =>
      JSON.stringify(await node.ask(`GET /job/${encodeURIComponent(id)}/logs`)),
  };
}

Deno.test("a parent that its deadline ends starts an early dependent, and one that a user cancels doesn't", async () => {
  const { ask, job, pass } = await shop();
  for (const id of ["late", "cancelled"]) {
    const jobs = [
      { key: "a", jobId: `${id}-a`, job: { name: "waits", sla } },
      { key: "b", jobId: id, job: { name: "quick" }, dependsOn: [{ key: "a", early: true }] },
    ];
    await ask("POST /flow", { id, upfront: true, jobs });
  }
  await ask("DELETE /job/cancelled-a");
  await pass(SPAN_MS + 5_000);
  assert.equal((await job("late")).state, "completed");
  assert.equal((await job("cancelled")).state, "scheduled");
});

for (const cause of ["a user", "its deadline"]) {
  Deno.test(`keep warns of a job that ${cause} is cancelling`, async () => {
    const { ask, pass, submit, workerOf } = await shop();
    const request = { name: "greet", unique: { key: "k", onConflict: "keep" }, sla };
    const { id } = await submit(request);
    only(await workerOf("w", { leaseMs: 60_000 }).poll());
    assert.equal((await submit(request)).warnings, undefined);
    if (cause === "a user") await ask("DELETE /jobs/unique?key=k");
    else await pass(SPAN_MS + 1);
    const kept = await submit(request);
    assert.equal(kept.id, id);
    assert.match(only(kept.warnings ?? []), /is being cancelled.*submit it again/);
  });
}

const SUBMISSIONS: Record<string, Json> = {
  "a job": {},
  "a job with an id": { id: "next" },
  "a signal": { signal: { name: "pick" } },
};

for (const [what, more] of Object.entries(SUBMISSIONS)) {
  Deno.test(`${what} is warned as long as the key's previous job is being undone`, async () => {
    const { logOf, pass, submit } = await shop();
    for (const key of ["early", "late"]) await submit({ name: "undone", unique: { key } });
    await pass(8 * 60_000);
    const early = await submit({ name: "waits", unique: { key: "early" }, ...more });
    assert.match(only(early.warnings ?? []), /before that job's steps are undone/);
    assert.match(await logOf(early.id), /before that job's steps are undone/);
    await pass(3 * 60_000);
    const late = await submit({ name: "waits", unique: { key: "late" }, ...more, id: undefined });
    assert.equal(late.warnings, undefined);
  });

  for (const [end, name] of [["cancelled", "caller"], ["completed", "impatient"]]) {
    Deno.test(`${what} is warned only while a child of the key's ${end} job runs`, async () => {
      for (const hasStopped of [false, true]) {
        const { pass, submit, workerOf } = await shop();
        const worker = workerOf("w", { leaseMs: 60_000 });
        await submit({ name, unique: { key: "k" } });
        await pass(1_000);
        const attempt = only(await worker.poll());
        await pass(SPAN_MS + 2_000);
        if (hasStopped) await worker.report(attempt, { kind: "cancelled" });
        const { warnings = [] } = await submit({ name: "waits", unique: { key: "k" }, ...more });
        assert.match(
          warnings.join(),
          hasStopped ? /^$/ : /before that job's children have stopped/,
        );
      }
    });
  }
}

const KEYS: Record<string, Json> = {
  ordered: { concurrencyKey: "k" },
  unique: { unique: { key: "k", onConflict: "queue-one" } },
};

for (const [kind, key] of Object.entries(KEYS)) {
  Deno.test(`a job says if the next of its ${kind} key starts before its undos or children end`, async () => {
    const rests = {
      undone: "its steps are undone",
      caller: "its children have stopped",
      impatient: "its children have stopped",
      waits: "",
    };
    for (const [name, rest] of Object.entries(rests)) {
      const { ask, job, linesOf, logOf, pass, submit } = await shop();
      await ask("PUT /queue/default", { perKey: { ordered: true } });
      const first = await submit({ name, ...name !== "impatient" && { sla }, ...key });
      await pass(1_000);
      const next = await submit({ name: "quick", ...key });
      await pass(SPAN_MS + 5_000);
      assert.equal((await job(next.id)).state, "completed");
      const isLogged = (await logOf(first.id)).includes(`its ${kind} key can start before ${rest}`);
      assert.deepEqual([isLogged, linesOf("job.key-freed").length], rest ? [true, 1] : [false, 0]);
    }
  });
}

Deno.test("a job says if its successor starts before its children end", async () => {
  for (const signals of [1, 2]) {
    const { logOf, pass, submit } = await shop();
    const request = { name: "impatient-actor", unique: { key: "k" }, signal: { name: "pick" } };
    const { id } = await submit(request);
    if (signals === 2) await submit(request);
    await pass(SPAN_MS + 5_000);
    const isLogged = /unique key can start before its children have stopped/.test(await logOf(id));
    assert.equal(isLogged, signals === 2);
  }
});
