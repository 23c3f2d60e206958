/**
 * Smoke: a job and a workflow through an installed library, on each runtime of docs/reference/platforms.md.
 *
 * The programs send the signal only once the job waits for it, so the workflow has to be replayed.
 * @module
 */
import assert from "node:assert/strict";
import { findRuntime, type Runtime, RUNTIMES } from "../../tools/runtimes.ts";

/** An ES module that uses the package `name`. Its argument is a node's address. */
export const javaScriptSmoke = (name: string) =>
  `import { setTimeout as delay } from "node:timers/promises";
import { createClient } from "${name}/client";
import { createWorker, defineJob } from "${name}/worker";
setTimeout(() => { throw new Error("timed out"); }, 120_000).unref();
const { bun, node } = process.versions;
let [runs, charges, hasSlept] = [0, 0, false];
const runtime = defineJob({ name: "runtime", run: () => bun ? "bun " + bun : "node " + node });
const order = defineJob({
  name: "order",
  strict: true,
  async run(ctx, { cents }) {
    runs++;
    const paid = await ctx.step("charge", () => (charges++, cents));
    await ctx.sleep("100ms");
    hasSlept = true;
    return [paid, await ctx.waitFor("approval")];
  },
});
const url = process.argv[2];
const client = createClient({ url });
const worker = createWorker({ url, handlers: [runtime, order] });
await worker.start();
const ranOn = await (await client.submit("runtime")).result();
const job = await client.submit("order", { cents: 42 });
while (!hasSlept || (await job.get()).state === "running") await delay(20);
await job.signal("approval", "Zoë");
console.log(JSON.stringify({ ranOn, result: await job.result(), charges, replayed: runs > 1 }));
await worker.stop();`;

/** Starts its own node, and runs the workflow as a `def` and as an `async def`. */
export const PYTHON_SMOKE = `import json, platform, threading, time
import orrery
from orrery_server import Server

runs, charges, has_slept = [], [], threading.Event()

@orrery.task
def runtime() -> str:
    return "python " + platform.python_version()

def charge(cents: int) -> int:
    charges.append(cents)
    return cents

@orrery.handler("order")
def order(ctx: orrery.Context, payload: dict[str, int]):
    runs.append(1)
    paid = ctx.step("charge", charge, payload["cents"])
    ctx.sleep("100ms")
    has_slept.set()
    return [paid, ctx.wait_for("approval")]

@orrery.handler("async-order")
async def async_order(ctx: orrery.AsyncContext, payload: dict[str, int]):
    runs.append(1)
    paid = await ctx.step("charge", charge, payload["cents"])
    await ctx.sleep("100ms")
    has_slept.set()
    return [paid, await ctx.wait_for("approval")]

with Server() as server, orrery.Client(server.url) as client:
    orrery.configure(server.url)
    with orrery.Worker([runtime, order, async_order], url=server.url):
        ran_on = runtime.delay().result(timeout=120)
        for workflow in order, async_order:
            for seen in runs, charges, has_slept:
                seen.clear()
            job = client.submit(workflow, {"cents": 42})
            assert has_slept.wait(120), job.get()
            while job.get().state == "running":
                time.sleep(0.02)
            job.signal("approval", "Zoë")
            result = job.result(timeout=120)
            print(json.dumps(dict(ranOn=ran_on, result=result, charges=len(charges), replayed=len(runs) > 1)))
`;

/** Adds a step for each runtime with one of these commands. It is skipped if the runtime is missing. */
export async function onEachRuntime(
  test: Deno.TestContext,
  commands: readonly Runtime["command"][],
  check: (runtime: Runtime, program: string) => Promise<void>,
): Promise<void> {
  for (const runtime of RUNTIMES.filter(({ command }) => commands.includes(command))) {
    const program = findRuntime(runtime);
    await test.step({
      name: `a job and a workflow run on ${runtime.title} ${runtime.version}`,
      ignore: program === undefined,
      fn: () => check(runtime, program!),
    });
  }
}

/** Checks the output of one of the programs: a line for each workflow, and nothing else, such as a warning. */
export function assertSmokePassed({ command, version }: Runtime, output: string): void {
  assert.match(output, /^(\{.*\}\n)+$/);
  for (const line of output.trim().split("\n")) {
    const { ranOn, ...workflow } = JSON.parse(line);
    assert.ok(ranOn.startsWith(`${command} ${version}.`), `the job ran on ${ranOn}`);
    assert.deepEqual(workflow, { result: [42, "Zoë"], charges: 1, replayed: true });
  }
}
