/** Holding and completing jobs while workers die, nodes are killed, or the previous release is still there. */
import assert from "node:assert/strict";
import { checkRollback } from "../../node/doctor/rollback.ts";
import { defineJob } from "../../mod.ts";
import { jobTemplate } from "../../gateway/jobs/job_request.ts";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { actorId } from "../../runtime/ids.ts";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { prepareCompletion } from "../../services/jobs/completion.ts";
import { VersionGate } from "../../services/versions/version_gate.ts";
import { Random } from "../../sim/world/random.ts";
import { type Json, Site } from "../faults/commands/site.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const HOLD = { exhausted: "hold" } as const;

Deno.test("an at-most-once job is held when the only worker that declares that has died", async () => {
  const { workerOf, submit, pass, ask } = await protocolNode();
  const { id } = await submit({ delivery: "at-most-once" });
  const worker = workerOf("w", { handlers: [{ name: "greet", retry: HOLD }] });
  only(await worker.poll());
  await pass(60_000);
  const job = await ask<Json>(`GET /job/${id}`);
  assert.deepEqual([job["state"], (job["error"] as Error).name], ["retrying", "AttemptLost"]);
  assert.ok(job["heldSince"]);
  assert.deepEqual(await workerOf("other").poll(), []);
});

Deno.test("a worker is told that its job is held", async () => {
  const { workerOf, submit } = await protocolNode();
  await submit({ retry: { attempts: 1, ...HOLD } });
  const worker = workerOf("w");
  const failed = { kind: "failed", error: { name: "Error", message: "no answer" } };
  assert.deepEqual(await worker.report(only(await worker.poll()), failed), [
    { verdict: "ok", state: "retrying", held: true },
  ]);
});

Deno.test("of a completion, a start and a rival, one wins, wherever the node is killed", async () => {
  const winners = new Set<string>();
  for (let seed = 1; seed <= 36; seed++) {
    const random = new Random(seed);
    const [rival, dueMs] = [["run", "cancel", "complete"][seed % 3]!, random.int(0, 400)];
    const [runs, got]: [string[], unknown[]] = [[], []];
    const site = new Site({ makeWorld, random }, (isAlive) => [
      defineJob({ name: "child", run: () => (isAlive() && runs.push("run"), "handler") }),
      defineJob({
        name: "parent",
        async run(ctx) {
          const delay = rival === "run" ? 1_000 + dueMs : "1h";
          got.push(await ctx.call("child", null, { delay }).catch(() => "cancel"));
        },
      }),
    ]);
    await site.start();
    await site.send("POST /job", { name: "parent" });
    await site.pass(1_000);
    const [child] = (await site.send("GET /jobs?name=child")).body["jobs"] as { id: string }[];
    const path = `/job/${encodeURIComponent(child!.id)}`;
    const requests: [who: string, line: string, body?: Json][] = [
      ["person", `POST ${path}/complete`, { result: "person" }],
      rival === "cancel"
        ? ["cancel", `DELETE ${path}`]
        : rival === "run"
        ? ["handler", `POST ${path}/run`]
        : ["other", `POST ${path}/complete`, { result: "other" }],
    ];
    if (seed % 2 === 0) site.plan("kill");
    const told = await Promise.all(requests.map(async ([who, line, body]) => {
      if (random.chance(0.5)) await site.pass(random.int(0, 20));
      return { who, ...await site.send(line, body) };
    }));
    await site.heal();
    // Nobody may have got through.
    await site.send(`POST ${path}/complete`, { result: "late" });
    await site.pass(60_000);

    const { state, result } = (await site.send(`GET ${path}`)).body;
    const winner = state === "cancelled" ? "cancel" : String(result);
    const story = `seed ${seed}: ${winner} has won, ${told.map((one) => [one.who, one.status])}`;
    winners.add(winner);
    assert.deepEqual([...new Set(got)], [winner], story);
    assert.equal(runs.length > 0, winner === "handler", story);
    // `run` only makes the job due. An answer of 5xx says that the outcome is unknown.
    for (
      const { who, status } of told.filter(({ who, status }) => who !== "handler" && status < 500)
    ) {
      assert.equal(status, who === winner ? 200 : 409, story);
    }
  }
  assert.ok(
    ["person", "other", "cancel", "handler"].every((one) => winners.has(one)),
    `${[...winners]}`,
  );
});

Deno.test("neither can be asked for beside a node of the previous release, and the doctor finds the option", async () => {
  const { world, submit, ask } = await protocolNode();
  const versions = new VersionGate(() => [{ node: "b", version: PREVIOUS_RELEASE }]);
  const { id } = await submit({ retry: HOLD });
  const completion = await prepareCompletion({ ...world, versions }, actorId(id), { result: "1" });
  const submission = jobTemplate({ name: "greet", retry: HOLD }, {
    retention: RETENTION_DEFAULT,
    retryOf: () => undefined,
    allows: (feature) => versions.allows(feature),
  });
  for (const refusal of [completion, submission]) {
    assert.match(JSON.stringify(refusal), /until every node of the cluster has been upgraded/);
  }

  const job = { name: "greet", retry: HOLD };
  await ask("POST /schedule", { id: "daily", every: "1d", job });
  await ask("POST /flow", { id: "f", jobs: [{ job: { name: "greet" } }], callback: job });
  const findings = await Array.fromAsync(checkRollback(world.store));
  assert.deepEqual(findings.map(({ message }) => message.split(": ").at(-1)), [
    id,
    "f@flow",
    "daily@schedule",
  ]);
});
