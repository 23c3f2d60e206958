/** What a program in plain JavaScript passes, although no method has it. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import type { Unchecked } from "../../sdk/typescript/client/handler_types.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { commandNode } from "../support/command_node.ts";

const DRY = { dryRun: true };

Deno.test("the client and its handles refuse what they don't have, and change nothing", async () => {
  const { client: typed } = commandNode({});
  const client: Unchecked = typed;
  const job = await client.submit("mail", null, { delay: "1h" });
  const cases: [() => unknown, RegExp][] = [
    [() => client.matching({ all: true }).apply("cancel", DRY), /matching\(…\)\.apply: .*filter/],
    [() => client.matching({ all: true }, DRY), /takes one argument, so remove argument 2/],
    [() => job.cancel(DRY), /job\.cancel: there is no option "dryRun", only signal$/],
    [() => job.cancel("too late"), /the options must be an object/],
    [() => job.result(AbortSignal.timeout(1)), /write \{ signal \}/],
    [() => job.retry({ fromstart: true }), /"fromstart", only .*fromStart/],
    [() => client.submit("mail", null, {}, DRY), /takes three arguments/],
    [() => client.queues.pauseAll({ queue: "a" }), /only namespace and for/],
    [() => client.schedules.delete("s", DRY), /client\.schedules\.delete/],
    [() => createClient({ url: "http://a", apiKey: "k" } as never), /"apiKey", only url, key/],
  ];
  for (const [call, message] of cases) {
    await assert.rejects(async () => await call(), { name: "TypeError", message });
  }
  assert.equal((await job.get({ absent: undefined })).state, "scheduled");
  const handles = [job.id].map(typed.job.bind(typed));
  assert.equal((await handles[0]!.cancel()).state, "cancelled");
});

Deno.test("a worker refuses what it doesn't have, but may listen to the process's signals", async () => {
  const options = { url: "http://localhost:1", handlers: [{ name: "a", run() {} }] };
  const worker: Unchecked = createWorker(options);
  assert.throws(() => (createWorker as Unchecked)(options, { concurrency: 5 }), /one argument/);
  assert.throws(() => worker.pause("mail"), /worker\.pause: it takes no arguments/);
  await assert.rejects(worker.stop({ timeoutMs: 5 }), /"timeoutMs", only timeout/);
  worker.pause("SIGUSR1", 10);
  assert.equal(worker.isPaused, true);
});

Deno.test("ctx refuses what it doesn't have, at the first attempt", async () => {
  const calls: Record<string, (ctx: Unchecked) => unknown> = {
    submit: (ctx) => ctx.submit("mail", null, {}, { delay: "1h" }),
    continueAsNew: (ctx) => ctx.continueAsNew(1, { delay: "1h" }),
    checkpoint: (ctx) => ctx.checkpoint(1, { keeplate: true }),
    postpone: (ctx) => ctx.postpone("1m", { queue: true }),
    waitFor: (ctx) => ctx.waitFor("paid", {}, "1h"),
  };
  const { client, pass } = commandNode({
    main: (ctx, name) => calls[name]!(ctx),
    right: (ctx) => ctx.step("all", () => Promise.all(["a", "b"].map(ctx.emit))),
  });
  for (const name in calls) {
    const job = await client.submit("main", name);
    await pass("1s");
    const { state, error, attempts } = await job.get();
    assert.deepEqual([state, attempts?.length], ["failed", 1], name);
    assert.match(`${error?.message}`, new RegExp(`^ctx\\.${name}: `));
  }
  const right = await client.submit("right", null);
  await pass("1s");
  assert.deepEqual(await right.emitted(), ["a", "b"]);
});
