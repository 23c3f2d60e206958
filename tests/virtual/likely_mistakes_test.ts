/** What a node says about requests and calls that are probably not meant as they are written. */
import assert from "node:assert/strict";
import { only, protocolNode } from "../support/protocol_node.ts";
import { start } from "../support/workflow_node.ts";

Deno.test("a small bare number in a wait gets one warning in the job's log", async () => {
  const { node, job, log } = await start({
    child: () => {},
    async main(ctx) {
      for (const ms of [30, 30, 100, 60_000, 30]) await ctx.sleep(ms);
      await ctx.waitFor("go", { timeout: 5 });
      await ctx.call("child", null, { timeout: 60 });
      await ctx.callEach("child", [1], { timeout: "60ms" });
      await ctx.submit("child", null, { timeout: 99 });
      if (await ctx.step("first", () => ctx.fence) === ctx.fence) ctx.postpone(1);
    },
  });
  await node.pass("5m");
  assert.equal((await job.get()).state, "completed");
  assert.deepEqual([...new Set((await log()).split("\n"))], [
    'ctx.sleep: 30 is 30 milliseconds; "30s" is 30 seconds',
    'the timeout of ctx.waitFor: 5 is 5 milliseconds; "5s" is 5 seconds',
    'the timeout of ctx.call: 60 is 60 milliseconds; "60s" is 60 seconds',
    'the timeout of ctx.submit: 99 is 99 milliseconds; "99s" is 99 seconds',
    'ctx.postpone: 1 is 1 millisecond; "1s" is 1 second',
  ]);
  assert.equal((await log()).match(/ctx\.sleep/g)?.length, 1);
});

Deno.test("a worker's 97th submission is refused at its call, with what to use instead", async () => {
  const { submit, workerOf } = await protocolNode();
  const worker = workerOf("one");
  await submit();
  const attempt = only(await worker.poll());
  const places = [{ number: 96 }, { number: 97 }, { step: ["all", 1, 97] }];
  const verdicts = await worker.report(
    attempt,
    ...places.map((place) => ({
      kind: "submit",
      call: { request: '{"name":"noop"}', payload: "1", ...place },
    })),
  );
  assert.deepEqual(verdicts.map(({ verdict }) => verdict), ["ok", "refused", "refused"]);
  assert.match(verdicts[1]!.message!, /at most 96 jobs.*callEach.*submitMany.*call_each.*CallEach/);
});
