import assert from "node:assert/strict";
import { COPIES_WITHIN_MS } from "../../node/signals/signals.ts";
import type { JobView } from "../support/client.ts";
import { eventually, pause } from "../support/eventually.ts";
import { isAlive } from "../support/processes.ts";
import { nodeSuite, type SuiteContext, type SuiteStep } from "../support/suite.ts";

/** The ledger's lines about a job. */
async function notes({ workspace }: SuiteContext, id: string): Promise<string[]> {
  const lines = (await workspace.ledger()).map((line) => line.split(" "));
  return lines.filter(([, job]) => job === id).map(([what = ""]) => what);
}

/** A job that runs until the gate `until` is open; resolves when its handler has begun. */
async function begin(context: SuiteContext, until: string, more = {}): Promise<JobView> {
  const job = await context.client.submit({ name: "ledger", payload: { until }, ...more });
  await eventually(async () => (await notes(context, job.id)).length > 0 || undefined, {
    what: "the handler's start",
  });
  return job;
}

const outcomesOf = ({ attempts }: JobView) => attempts.map(({ outcome }) => outcome);

/** Running attempts finish, new work is refused and waits for the next start, the exit code is 0. */
function drainedBy(signal: "SIGTERM" | "SIGINT"): SuiteStep {
  return async (context) => {
    const { client, node, workspace, start } = context;
    const running = await begin(context, signal);
    const later = await client.submit({ name: "ledger", delay: "1s" });
    const draining = node();
    draining.signal(signal);
    await draining.line(({ event }) => event === "node.draining", { what: "the drain" });
    const refused = await client.post({ name: "ledger" });
    assert.equal(refused.status, 503);
    assert.match(refused.headers.get("content-type") ?? "", /application\/problem\+json/);
    assert.match(refused.headers.get("retry-after") ?? "", /^\d+$/);
    const readyz = await client.request<{ reasons: string[] }>("/readyz");
    assert.equal(readyz.status, 503);
    assert.deepEqual(readyz.body.reasons, ["draining"]);
    assert.equal((await client.request("/healthz")).status, 200);
    await client.reach(running.id, "running");
    await eventually(() => Date.now() > Date.parse(later.runAt) || undefined, {
      what: "a job that becomes due meanwhile",
    });
    await workspace.open(signal);
    assert.deepEqual(await draining.exit(), { code: 0, signal: null });
    assert.deepEqual(await notes(context, running.id), ["start", "end"]);
    assert.ok(draining.lines.some(({ event }) => event === "node.stopped"));

    await start();
    const finished = await client.job(running.id);
    assert.deepEqual([finished.state, outcomesOf(finished)], ["completed", ["ok"]]);
    assert.deepEqual(outcomesOf(await client.reach(later.id, "completed")), ["ok"]);
  };
}

/** Ends when the gate is open, and returns the version of its code. */
const version = (number: number) =>
  `export default { name: "versioned", permissions: { read: ["gates"] }, async run(ctx, { until }) {
    await ctx.progress(1);
     const isOpen = () => { try { return Deno.statSync("gates/" + until).isFile } catch { return false } };
     while (until && !isOpen()) await new Promise((resume) => setTimeout(resume, 20));
     return ${number};
   } };`;

/** Sends SIGHUP, and waits until the handlers were loaded again. */
async function reload({ node, client }: SuiteContext): Promise<void> {
  const loads = () => node().lines.filter(({ message }) => message === "handlers loaded").length;
  const before = loads();
  node().signal("SIGHUP");
  await eventually(() => loads() > before || undefined, { what: "the reload" });
  // On a busy machine, a file may be read only after that line.
  await eventually(async () => {
    const { body } = await client.request<{ loading: string[] }>("/handlers");
    return body.loading.length === 0 || undefined;
  }, { what: "the files that were slow to read" });
}

/** A job that waits because its handler is missing. */
async function parks({ client }: SuiteContext, to: string): Promise<JobView> {
  const { id } = await client.submit({ name: "greet", payload: { to } });
  const parked = await client.until(id, ({ waiting }) => waiting !== null, { what: "waits" });
  assert.deepEqual([parked.state, parked.waiting?.reason], ["pending", "handler-unknown"]);
  return parked;
}

nodeSuite("signals", { handlers: ["ledger"] }, {
  "SIGHUP loads a new handler, and the job that waited for it runs": async (context) => {
    const { client, workspace } = context;
    const parked = await parks(context, "Ada");
    assert.match(parked.waiting?.detail ?? "", /"greet"/);
    assert.deepEqual([parked.attempt, parked.attempts.length], [0, 0]);
    await workspace.addHandler("greet");
    await reload(context);
    const done = await client.reach(parked.id, "completed");
    assert.deepEqual([done.result, outcomesOf(done)], [{ greeting: "Hello, Ada!" }, ["ok"]]);
  },

  "SIGHUP puts a handler's changed code to use; a running attempt ends with the old one": async (
    context,
  ) => {
    const { client, workspace } = context;
    await workspace.writeHandler("versioned", version(1));
    await reload(context);
    const old = await client.submit({ name: "versioned", payload: { until: "changed" } });
    await client.until(old.id, ({ progress }) => progress === 1, { what: "has begun" });
    await workspace.writeHandler("versioned", version(2));
    await reload(context);
    const fresh = await client.submit({ name: "versioned", payload: {} });
    assert.equal((await client.reach(fresh.id, "completed")).result, 2);
    await workspace.open("changed");
    const ended = await client.reach(old.id, "completed");
    assert.deepEqual([ended.result, ended.attempts.length], [1, 1]);
  },

  "a broken handler file is told of, and the others go on": async ({ client, node, workspace }) => {
    const broken = "export default { name: 'broken', run: 1, surplus: 2 };";
    await workspace.writeHandler("broken", broken);
    await workspace.writeHandler("syntax", "export default {{{");
    node().signal("SIGHUP");
    const told = (file: string) =>
      node().line((line) => line.file === file && line.level !== "info", { what: file });
    assert.match(JSON.stringify(await told("broken.ts")), /`run` must be a function/);
    await told("syntax.ts");
    const job = await client.submit({ name: "greet", payload: { to: "Bo" } });
    assert.equal((await client.finish(job.id)).state, "completed");
  },

  "SIGHUP removes a handler that is gone; its next job waits": async (context) => {
    const { client, workspace } = context;
    for (const name of ["greet", "broken", "syntax"]) {
      await Deno.remove(workspace.path(`handlers/${name}.ts`));
    }
    await reload(context);
    await eventually(async () => {
      const { body } = await client.request<{ handlers: { name: string }[] }>("/handlers");
      return body.handlers.some(({ name }) => name === "greet") ? undefined : true;
    }, { what: "a list without the handler" });
    await parks(context, "Cy");
  },

  "SIGTERM drains, and starts nothing that becomes due meanwhile": drainedBy("SIGTERM"),
  "SIGINT drains, too": drainedBy("SIGINT"),

  "a drain asked for over HTTP ends the node with 0, also when a signal follows": async (
    context,
  ) => {
    const { client, node, workspace } = context;
    const { id } = await begin(context, "http");
    assert.equal((await client.send("/cluster/node/a/drain")).status, 202);
    node().signal("SIGTERM");
    await workspace.open("http");
    assert.deepEqual(await node().exit(), { code: 0, signal: null });
    assert.deepEqual(await notes(context, id), ["start", "end"]);
  },

  "a drain interrupts what runs beyond drainTimeout; it is repeated and costs no attempt": async (
    context,
  ) => {
    const { client, node, workspace, start } = context;
    await workspace.configure({ timings: { drainTimeout: "1s" } });
    await start();
    const { id } = await begin(context, "interrupted", { retry: { attempts: 1 } });
    assert.equal((await node().end()).code, 0);
    await workspace.configure({});
    await start();
    await workspace.open("interrupted");
    const ended = await client.reach(id, "completed");
    assert.deepEqual(outcomesOf(ended), ["interrupted", "ok"]);
    assert.deepEqual(ended.attempts.map(({ number }) => number), [1, 1]);
  },

  "a second signal ends the node at once, and its hosts with it; copies of the first don't": async (
    context,
  ) => {
    const node = context.node();
    await begin(context, "never");
    const hosts = await node.children();
    assert.ok(hosts.length > 0);
    // Both are sent before either is handled, however busy the machine is.
    node.signal("SIGTERM");
    node.signal("SIGINT");
    await node.line(({ event }) => event === "node.draining", { what: "the drain" });
    await pause(COPIES_WITHIN_MS + 100);
    node.assertAlive();
    assert.deepEqual(await node.end("SIGTERM"), { code: 1, signal: null });
    const said = node.lines.filter(({ event }) => event === "node.signal");
    assert.match(
      said.map(({ message }) => message).join("\n"),
      new RegExp(
        "^SIG(TERM|INT): draining for at most 25 s; send the signal again to stop now\n" +
          "SIGTERM: stopping now; running attempts will be repeated$",
      ),
    );
    await eventually(async () => {
      const alive = await Promise.all(hosts.map(isAlive));
      return alive.includes(true) ? undefined : true;
    }, { what: `the end of the hosts ${hosts}` });
  },
});
