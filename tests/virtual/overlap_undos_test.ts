/** A schedule's run is unfinished until its undos and attached children have ended. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { virtualNode } from "../support/virtual_node.ts";

/** `lock` fails after 30 s if its payload says so, and else waits. Its undo takes 50 s. */
async function setup(schedule: object, job: { name: string; payload?: "fails" }) {
  const effects: string[] = [];
  const handlers = [
    defineJob({
      name: "lock",
      retry: { attempts: 1 },
      async run(ctx, payload) {
        await ctx.step("take", () => void effects.push("take"), { undo: "unlock" });
        await ctx.sleep(payload === "fails" ? "30s" : "1d");
        throw new Error("broken");
      },
    }),
    defineJob({
      name: "unlock",
      async run(ctx) {
        await ctx.sleep("50s");
        effects.push("release");
      },
    }),
    defineJob({ name: "caller", run: (ctx) => ctx.call("lock", null) }),
  ];
  const node = virtualNode("2027-01-10T12:00:00Z", {}, { handlers });
  await node.ask("PUT /schedule/sync", { every: "1m", job, ...schedule });
  return { ...node, effects };
}

const FAILS = { name: "lock", payload: "fails" } as const;
const CASES = [
  ["cancel-previous", { name: "lock" }],
  ["cancel-previous", { name: "caller" }],
  ["queue-one", FAILS],
  ["queue-all", FAILS],
  ["skip", FAILS],
] as const;

for (const [overlap, job] of CASES) {
  Deno.test(`with ${overlap}, no undo of ${job.name} takes back the next run's work`, async () => {
    const { effects, pass } = await setup({ overlap }, job);
    await pass("190s");
    assert.deepEqual(effects.slice(0, 3), ["take", "release", "take"]);
  });
}

Deno.test("a trigger is refused while the previous run is being undone", async () => {
  const { ask, pass } = await setup({ every: "1d" }, FAILS);
  await ask("POST /schedule/sync/trigger");
  await pass("40s");
  await assert.rejects(ask("POST /schedule/sync/trigger"), /"status":409.*undos/);
  await pass("1m");
  await ask("POST /schedule/sync/trigger");
});

Deno.test("a failed run counts at once, while it is being undone", async () => {
  const { ask, pass } = await setup({ pauseAfterFailures: 1 }, FAILS);
  await pass("95s");
  assert.equal((await ask("GET /schedule/sync"))["state"], "paused");
});

for (const [overlap, job] of CASES) {
  Deno.test(`with ${overlap}, no undo of a flow's ${job.name} takes back the next run's work`, async () => {
    const flow = { jobs: [{ key: "a", job }] };
    const { effects, pass } = await setup({ overlap, job: undefined, flow }, job);
    await pass("190s");
    assert.deepEqual(effects.slice(0, 3), ["take", "release", "take"]);
  });
}
