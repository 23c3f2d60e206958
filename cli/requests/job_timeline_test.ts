import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { planCommand } from "../commands.ts";

/** What a command prints for `answer`, with one space between the cells. */
function shown(command: string, answer: object): string[] {
  const plan = planCommand(command.split(" "), "http://node", () => "");
  assert.ok(plan.kind === "plan");
  return plan.show({ ...answer }).replace(/ +/g, " ").split("\n");
}

Deno.test("a timeline has the present run, with durations and each try of a step", async () => {
  let tries = 0;
  const pay = () => ++tries < 2 ? Promise.reject(new Error("down")) : "paid";
  const loop = defineJob({
    name: "loop",
    async run(ctx, isLast: boolean) {
      await ctx.sleep("3d");
      if (!isLast) return ctx.continueAsNew(true);
      await ctx.step("pay", pay, { retry: { base: "90s", jitter: 0 } });
      await ctx.waitFor("go");
    },
  });
  const node = createTestNode({ handlers: [loop] });
  const job = await node.client.submit("loop", false, { id: "a" });
  await node.pass("7d");
  const lines = shown("timeline a", await job.timeline());
  assert.match(lines[0]!, /^run 2, since 20\S+Z; /);
  assert.deepEqual(lines.slice(2, -1).map((line) => line.replace(/^20\S+Z (\d+ms)?/, "")), [
    "3d sleep sleep completed",
    " step pay failed Error: down",
    "1.5m sleep pay (retry) completed",
    ' step pay (try 2) completed "paid"',
  ]);
  assert.equal((await job.get()).run, 2);
  assert.match(shown("list", await node.client.jobs({}))[1]!, /^a scheduled loop .* signal:go$/);
});

Deno.test("a cancelled job shows its undos in their order, and names one that has failed", async () => {
  const trip = defineJob({
    name: "trip",
    async run(ctx) {
      for (const name of ["flight", "hotel"]) await ctx.step(name, () => name, { undo: "unbook" });
      await ctx.waitFor("go");
    },
  });
  const unbook = defineJob({
    name: "unbook",
    retry: { attempts: 2, base: "1h", jitter: 0 },
    run: (_, what) => what === "hotel" ? Promise.reject(new Error("closed")) : null,
  });
  const node = createTestNode({ handlers: [trip, unbook] });
  const job = await node.client.submit("trip", null, { id: "a" });
  const states = async () => (await job.get()).undos!.map(({ name, state }) => `${name} ${state}`);
  const undoLines = async () =>
    shown("timeline a", await job.timeline()).filter((line) => line.includes(" undo "));
  await node.pass("1s");
  assert.deepEqual([await states(), await undoLines()], [[], []]);
  await job.cancel();
  await node.pass("1m");
  assert.deepEqual(await states(), ["hotel running", "flight ready"]);
  assert.equal((await undoLines())[1], " undo flight waiting");
  await node.pass("2h");
  assert.deepEqual(await states(), ["hotel failed", "flight completed"]);
  const ended = await job.get();
  const { jobId } = ended.undos![0]!;
  assert.ok((await undoLines())[0]!.endsWith(`Z 1h undo hotel failed ${jobId} Error: closed`));
  assert.equal(
    shown("get a", ended).at(-1),
    `The step "hotel" could not be undone. To see why: orrery get ${jobId}`,
  );
});
