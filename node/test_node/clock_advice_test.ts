import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

Deno.test("the timeout of an attempt or a step names patienceMs", async () => {
  const hang = () => new Promise(() => {});
  const handlers = [
    defineJob({ name: "attempt", timeout: "1s", run: hang }),
    defineJob({ name: "step", run: (ctx) => ctx.step("hang", hang, { timeout: "1s" }) }),
  ];
  const { client } = createTestNode({ handlers, patienceMs: 1 });
  for (const handler of handlers) {
    const job = await client.submit(handler, null, { retry: { attempts: 1 } });
    await assert.rejects(job.result(), /timeout of 1000 ms on the test node's clock.*patienceMs/);
  }
});

Deno.test("a real future that is the default clock's past gets one warning", async () => {
  const tomorrow = new Date("2027-01-02");
  const sleeper = defineJob({ name: "sleeper", run: (ctx) => ctx.sleep(tomorrow) });
  const [warn, now] = [console.warn, Date.now];
  const warningsOf = async (name: string, options: object, start = {}) => {
    const lines: string[] = [];
    console.warn = (line) => lines.push(line);
    const { client } = createTestNode({ handlers: [sleeper], ...start });
    for (const _ of [1, 2]) await (await client.submit(name, null, options)).result();
    return lines.join("\n");
  };
  Date.now = () => Date.parse("2027-01-01");
  try {
    const advice = /^orrery: .* until 2027-01-02.* began at 2030-01-01.*`now: new Date\(\)`$/;
    assert.match(await warningsOf("noop", { runAt: tomorrow }), advice);
    assert.match(await warningsOf("sleeper", {}), advice);
    assert.equal(await warningsOf("noop", {}), "");
    assert.equal(await warningsOf("noop", { runAt: new Date("2020-01-01") }), "");
    assert.equal(await warningsOf("sleeper", {}, { now: "2030-01-01" }), "");
  } finally {
    [console.warn, Date.now] = [warn, now];
  }
});

Deno.test("a time-out that a job survives gets one warning, unless the test has set patienceMs", async () => {
  /** The first call for each job outlasts any patience. */
  const slowOnce = (seen = new Set<string>()) => (id: string) =>
    seen.has(id) ? "sent" : (seen.add(id), new Promise(() => {}));
  const warn = console.warn;
  const warningsOf = async (name: string, options: { patienceMs?: number } = {}) => {
    const lines: string[] = [];
    console.warn = (line) => lines.push(line);
    const send = slowOnce();
    const limits = { timeout: "15s", retry: { attempts: 2 } };
    const handlers = [
      defineJob({ name: "attempt", ...limits, run: (ctx) => send(ctx.jobId) }),
      defineJob({ name: "step", run: (ctx) => ctx.step("send", () => send(ctx.jobId), limits) }),
    ];
    const { client } = createTestNode({ handlers, ...options });
    for (const id of ["a", "b"]) await (await client.submit(name, null, { id })).result();
    return lines.join("\n");
  };
  try {
    for (const name of ["attempt", "step"]) {
      assert.match(await warningsOf(name), RegExp(`^orrery: job a \\(${name}\\) .*patienceMs.*$`));
      assert.equal(await warningsOf(name, { patienceMs: 1 }), "");
    }
    assert.equal(await warningsOf("noop"), "");
  } finally {
    console.warn = warn;
  }
});
