/**
 * Jobs that have a slot but no sandbox, and the neighbours of a job that ends its process.
 * @module
 */
import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

const ONCE = { delivery: "at-most-once" };

/** Notes its begin in a file, then waits for the gate in its payload, or does harm. Loads slowly while told to. */
const handlerText = (name: string) => `
import { opened } from "./_gates.ts";
if (await Deno.stat("gates/${name}-is-slow").catch(() => false)) await opened("${name}-loads");
export default {
  name: "${name}",
  permissions: { read: ["gates"], write: ["begun"], run: true },
  async run(ctx, { gate, harm }) {
    await Deno.writeTextFile("begun", ctx.jobId + "\\n", { append: true });
    if (harm === "kill") Deno.kill(Deno.pid, "SIGKILL");
    for (const kept = []; harm === "allocate";) kept.push(new Array(100_000).fill(kept.length));
    if (gate) await opened(gate);
  },
};`;

/** How often the handler of the job has begun. */
async function begins({ workspace }: SuiteContext, id: string): Promise<number> {
  const text = await Deno.readTextFile(workspace.path("begun")).catch(() => "");
  return text.split("\n").filter((line) => line === id).length;
}

function begun(context: SuiteContext, id: string): Promise<unknown> {
  return eventually(async () => await begins(context, id) > 0 || undefined, { what: `job ${id}` });
}

/** Resolves when the job is pending for a reason that matches `detail`. */
function waiting({ client }: SuiteContext, id: string, detail: RegExp): Promise<unknown> {
  return eventually(async () => {
    const { state, waiting } = await client.job(id);
    assert.equal(state, "pending");
    return detail.test(waiting?.detail ?? "") || undefined;
  }, { what: `the reason ${detail}` });
}

/** Submits a job that cannot begin in time, and checks that it expires and is late. */
async function expires(context: SuiteContext, job: object): Promise<string> {
  const { client } = context;
  const { id } = await client.submit({ ...job, expires: "300ms", sla: { startWithin: "100ms" } });
  const { state, error, attempts } = await client.finish(id);
  assert.deepEqual([state, error?.name, attempts], ["cancelled", "JobExpired", []]);
  const { body } = await client.request<{ sla: { breached: string[] } }>(`/job/${id}`);
  assert.deepEqual(body.sla.breached, ["start"]);
  return id;
}

nodeSuite("sandboxes", {
  config: { node: { slots: 8 }, executors: { dedicatedWorkers: 2, heapMiB: 96 } },
}, {
  "handlers are loaded": async ({ workspace, client }) => {
    for (const name of ["one", "other", "slow"]) {
      await workspace.writeHandler(name, handlerText(name));
    }
    assert.equal((await client.request("/handlers/reload", { method: "POST" })).status, 200);
  },

  "at-most-once jobs beyond the limit are pending, can expire, and hold up no other job": async (
    context,
  ) => {
    const { client, workspace } = context;
    const job = { name: "one", payload: { gate: "limit" }, ...ONCE };
    const { jobs } = (await client.bulk(Array.from({ length: 12 }, () => job))).body;
    for (const { id } of jobs.slice(0, 2)) await begun(context, id);
    for (const { id } of jobs.slice(2)) await waiting(context, id, /all 2 are in use/);
    const expired = await expires(context, job);
    await client.complete([
      await client.submit({ name: "one", payload: {} }),
      await client.submit({ name: "other", payload: {}, ...ONCE }),
    ]);
    await workspace.open("limit");
    await client.complete(jobs);
    for (const { id } of jobs) assert.equal(await begins(context, id), 1);
    assert.equal(await begins(context, expired), 0);
  },

  "jobs are pending while their module loads, can expire, and hold up no other job": async (
    context,
  ) => {
    const { client, workspace } = context;
    await workspace.open("slow-is-slow");
    const job = { name: "slow", payload: {}, ...ONCE };
    const expired = await expires(context, job);
    const { jobs } = (await client.bulk(Array.from({ length: 12 }, () => job))).body;
    for (const { id } of jobs) await waiting(context, id, /is starting|are in use/);
    await client.complete([await client.submit({ name: "one", payload: {} })]);
    await workspace.open("slow-loads");
    await client.complete(jobs);
    assert.equal(await begins(context, expired), 0);
  },

  "a job that ends its process fails alone, while all its neighbours keep running": async (
    context,
  ) => {
    const { client, workspace } = context;
    const payload = { gate: "harm" };
    const once = [
      await client.submit({ name: "one", payload, ...ONCE }),
      await client.submit({ name: "other", payload, ...ONCE }),
    ];
    const ordinary = ["one", "one", "other", "other", "other"]
      .map((name) => ({ name, payload, retry: { attempts: 1 } }));
    const { jobs } = (await client.bulk(ordinary)).body;
    for (const { id } of [...once, ...jobs]) await begun(context, id);
    once.push(await client.submit({ name: "one", payload, ...ONCE }));
    for (const [harm, error] of [["kill", "AttemptLost"], ["allocate", "MemoryLimitExceeded"]]) {
      const bad = await client.submit({ name: "one", payload: { harm }, retry: { attempts: 1 } });
      assert.equal((await client.finish(bad.id)).error?.name, error);
    }
    for (const { id } of jobs) {
      await eventually(async () => {
        const { state, attempts } = await client.job(id);
        return state === "running" && await begins(context, id) > attempts.length || undefined;
      }, { what: `the repetition of ${id}` });
    }
    await workspace.open("harm");
    await client.complete([...once, ...jobs]);
    for (const { id } of once) assert.equal(await begins(context, id), 1);
  },
});
