/** The retry of a flow's failed job resumes the flow, unless that has run a compensation. */
import assert from "node:assert/strict";
import { FLOW_KIND } from "../../actors/flow/codec.ts";
import { flowActorId } from "../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../actors/flow/messages.ts";
import { JOB_KIND } from "../../actors/job/codec.ts";
import { writeOnlyResponse } from "../../gateway/auth/write_only_response.ts";
import { actorId } from "../../runtime/ids.ts";
import { rerunNode } from "../support/rerun_node.ts";

type Edge = string | { key: string; onFailure: "ignore" | "compensate" };
const CHAIN = { fetch: [], store: ["fetch"], mail: ["store"] };

const COMPENSATED: Record<string, Edge[]> = {
  fetch: [],
  refund: [{ key: "fetch", onFailure: "compensate" }],
};

function pipeline() {
  const terms = { isDown: true, hasStep: true };
  const done: string[] = [];
  const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
  const node = rerunNode({}, () => ({
    async fetch(ctx) {
      if (terms.hasStep) await ctx.step("load", () => 1);
      return terms.isDown ? fail() : done.push(ctx.jobId);
    },
    total: (ctx) =>
      Object.values(ctx.parents).some(({ state }) => state !== "completed")
        ? fail()
        : done.push(ctx.jobId),
    async refund(ctx) {
      await ctx.step("load", () => 1);
      return terms.isDown ? fail() : done.push(ctx.jobId);
    },
    store: (ctx) => done.push(ctx.jobId),
    mail: (ctx) => done.push(ctx.jobId),
    slow: (ctx) => ctx.waitFor("go"),
  }));
  const { client, pass } = node;
  return {
    ...{ ...node, terms, done },
    /** A key is its handler's name, with any digit. Afterwards the cause of the failures is gone. */
    async failed(id: string, shape: Record<string, Edge[]> = CHAIN) {
      terms.isDown = true;
      const jobs = Object.entries(shape).map(([key, dependsOn]) => {
        const name = key.replace(/\d/, "");
        return { key, dependsOn, job: { name, queue: name } };
      });
      await client.flows.submit({ id, jobs });
      await pass("1s");
      terms.isDown = false;
    },
    async orrery(...args: Parameters<typeof node.orrery>) {
      const outcome = await node.orrery(...args);
      await pass("1s");
      return outcome;
    },
    /** As a key does that may not resume the flow. */
    async retryAlone(id: string) {
      await node.world.system.ref(JOB_KIND, actorId(id)).ask({ kind: "retry" });
      await pass("1s");
    },
    stateOf: async (id: string) => (await client.flows.get(id)).state,
  };
}

const RETRIES = [
  "retry f/fetch",
  "retry f/fetch --from-start",
  "retry f/fetch --payload 1",
  "retry f/fetch --from-step load",
  "retry-all --state failed",
  "retry-all --ids f/fetch --from-start",
  "retry-all --name fetch --from-step load",
  "failure retry GROUP",
];

for (const written of RETRIES) {
  Deno.test(`${written} resumes the flow`, async () => {
    for (const option of ["", " --resume-flow"]) {
      const { failed, orrery, stateOf, client, done } = pipeline();
      await failed("f");
      const line = written.replace("GROUP", (await client.job("f/fetch").get()).failure!) + option;
      const { code, err } = await orrery(line);
      assert.deepEqual([code, err], [0, ""]);
      assert.deepEqual([await stateOf("f"), done], ["completed", ["f/fetch", "f/store", "f/mail"]]);
    }
  });

  Deno.test(`${written} is refused after a compensation, unless it insists`, async () => {
    const { failed, orrery, stateOf, client, done } = pipeline();
    await failed("f", { fetch: [], store: ["fetch"], mail: COMPENSATED.refund! });
    const line = written.replace("GROUP", (await client.job("f/fetch").get()).failure!);
    const { out, err } = await orrery(line);
    assert.match(out + err, /compensation.*resumeFlow/);
    assert.deepEqual([await stateOf("f"), done], ["failed", ["f/mail"]]);
    await orrery(`${line} --resume-flow`);
    assert.deepEqual([await stateOf("f"), done], ["completed", ["f/mail", "f/fetch", "f/store"]]);
  });
}

Deno.test("a plain retry resumes the flow of a job that was retried alone, and doesn't repeat the job", async () => {
  for (const line of ["retry f/fetch", "retry-all --ids f/fetch"]) {
    const { failed, orrery, retryAlone, stateOf, done } = pipeline();
    await failed("f");
    await retryAlone("f/fetch");
    await orrery(line);
    assert.deepEqual([await stateOf("f"), done], ["completed", ["f/fetch", "f/store", "f/mail"]]);
  }
});

Deno.test("a bulk retry finishes a failed compensation, and leaves the job that it compensates", async () => {
  const { failed, orrery, done } = pipeline();
  await failed("f", COMPENSATED);
  assert.match((await orrery("retry-all --state failed")).out, /1 done {2}1 refused/);
  assert.match((await orrery("retry-all --flow f --from-start --yes")).out, /0 done {2}2 refused/);
  assert.deepEqual(done, ["f/refund"]);
});

Deno.test("the flow itself refuses if a compensation has started since the request read it", async () => {
  const { failed, world, stateOf } = pipeline();
  await failed("f", COMPENSATED);
  const outcome = await world.system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId("f"))
    .ask({ kind: "resume", jobs: [{ id: "f/fetch", retry: {} }], unlessCompensated: true });
  assert.equal(outcome.kind === "replied" && outcome.reply.kind, "refused");
  assert.equal(await stateOf("f"), "failed");
});

Deno.test("a retry can't leave out the flow, or start a job early", async () => {
  const { failed, client } = pipeline();
  await failed("f");
  for (const json of [{ resumeFlow: false }, { keepTime: false }] as object[]) {
    await assert.rejects(client.job("f/fetch").retry(json), /resumeFlow|keepTime/);
    await assert.rejects(client.matching({ all: true, ...json }).apply("retry"), /always/);
  }
});

Deno.test("a dry run counts the flows that go on only with resumeFlow", async () => {
  const { failed, orrery, client, done } = pipeline();
  await failed("f", COMPENSATED);
  await failed("chain");
  const { flowJobs } = await client.matching({ name: "fetch", dryRun: true }).apply("retry");
  assert.equal(flowJobs, 1);
  assert.match((await orrery("retry f/fetch --dry-run --resume-flow")).out, /resume the flow/);
  assert.deepEqual(done, []);
});

Deno.test("a key that may not read is warned too, without any names", async () => {
  const { failed, send, client } = pipeline();
  const warningsOf = async (path: string, json: object) => {
    const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify(json)];
    const answer = await send(`http://localhost${path}`, { method: "POST", headers, body });
    return (await (await writeOnlyResponse(answer)).json()).warnings;
  };
  await failed("one", { fetch: [], mail: COMPENSATED.refund! });
  assert.deepEqual(await warningsOf("/job/one,fetch/retry", { resumeFlow: true }), [
    "a later job has already started after the failure, and is neither taken back nor repeated",
  ]);
  await failed("chain", { ...CHAIN, slow: [] });
  await client.flows.cancel("chain");
  assert.deepEqual(await warningsOf("/jobs/retry", { ids: ["chain/fetch"] }), [
    "the flow won't go on",
  ]);
  assert.equal(await warningsOf("/job", { name: "mail", timeout: 30 }), undefined);
});

Deno.test("one branch is resumed while another waits, and a third stays failed", async () => {
  const { failed, client, pass, orrery, stateOf, done } = pipeline();
  await failed("f", { ...CHAIN, slow: [], fetch2: [], store2: ["fetch", "fetch2"] });
  await orrery("retry f/fetch");
  assert.deepEqual([await stateOf("f"), done], ["running", ["f/fetch", "f/store", "f/mail"]]);
  assert.notEqual((await client.job("f/fetch2").retry()).state, "failed");
  await client.job("f/slow").signal("go");
  await pass("1s");
  assert.deepEqual([await stateOf("f"), done.slice(3)], ["completed", ["f/fetch2", "f/store2"]]);
});

Deno.test("a job that failed because of its parent follows it, and a compensation is pointed out", async () => {
  for (const line of ["retry f/fetch", "retry-all --state failed"]) {
    const { failed, orrery, stateOf, done } = pipeline();
    await failed("f", {
      fetch: [],
      total: [{ key: "fetch", onFailure: "ignore" }],
      mail: [{ key: "total", onFailure: "compensate" }],
    });
    for (const more of [" --dry-run", ""]) {
      assert.match((await orrery(`${line} --resume-flow${more}`)).err, /mail has already started/);
    }
    assert.deepEqual([await stateOf("f"), done], ["completed", ["f/mail", "f/fetch", "f/total"]]);
  }
});

Deno.test("a flow fails again with its job, and --spread delays its next try", async () => {
  const { failed, orrery, stateOf, terms, pass, client } = pipeline();
  await failed("f");
  terms.isDown = true;
  await orrery("retry f/fetch --resume-flow");
  assert.deepEqual([await stateOf("f"), (await client.job("f/fetch").get()).attempt], [
    "failed",
    2,
  ]);
  terms.isDown = false;
  await orrery("retry-all --state failed --spread 10m");
  assert.equal((await client.job("f/fetch").get()).state, "scheduled");
  await pass("10m");
  assert.equal(await stateOf("f"), "completed");
});

Deno.test("a job stays as it is if its flow was cancelled, or lacks a deleted job", async () => {
  const { failed, orrery, client, done } = pipeline();
  await failed("cancelled", { ...CHAIN, slow: [] });
  await client.flows.cancel("cancelled");
  await failed("purged", { ...CHAIN, fetch2: [] });
  await client.job("purged/fetch2").purge();
  for (const [id, why] of [["cancelled", /was cancelled/], ["purged", /deleted/]] as const) {
    const refused = client.job(`${id}/fetch`).retry({ resumeFlow: true, fromStart: true });
    await assert.rejects(refused, why);
  }
  assert.match((await orrery("retry-all --state failed --resume-flow")).out, /0 done {2}2 refused/);
  assert.deepEqual(done, []);
  assert.match((await orrery("retry cancelled/fetch")).err, /won't go on.*orrery flow retry/);
});

Deno.test("a repeated command doesn't run the failed compensation of a flow that it has completed", async () => {
  const { failed, orrery, stateOf, done } = pipeline();
  await failed("f", COMPENSATED);
  await orrery("retry-all --state failed --resume-flow");
  for (const line of ["retry-all --state failed", "retry f/refund"]) {
    const { out, err } = await orrery(line);
    assert.deepEqual([await stateOf("f"), done], ["completed", ["f/fetch"]]);
    assert.match(out + err, /no longer needs this job/);
  }
  assert.match((await orrery("retry f/refund --dry-run")).out, /no longer needs this job/);
});

for (const terms of [{}, { fromStart: true }, { fromStep: "load" }]) {
  Deno.test(`a bulk resumption with {${Object.keys(terms)}} neither runs nor counts the compensation of its job`, async () => {
    for (const limit of [1, 500]) {
      const { failed, client, pass, stateOf, done } = pipeline();
      await failed("f", COMPENSATED);
      for (const dryRun of [true, false]) {
        const filter = { state: "failed", resumeFlow: true, limit, dryRun, ...terms } as const;
        const answer = await client.matching(filter).apply("retry");
        assert.deepEqual([answer.preview?.total ?? answer.done, answer.refused], [1, 1]);
        assert.equal(answer.refusals![0]!.example!.id, "f/refund");
      }
      await pass("1s");
      assert.deepEqual([await stateOf("f"), done], ["completed", ["f/fetch"]]);
    }
  });
}

Deno.test("a compensation is resumed only while the job before it stays failed", async () => {
  for (const line of ["retry f/refund", "retry-all --name refund --from-start"]) {
    for (const isRetried of [false, true]) {
      const { failed, orrery, retryAlone, done } = pipeline();
      await failed("f", COMPENSATED);
      if (isRetried) await retryAlone("f/fetch");
      const { out, err } = await orrery(line);
      assert.deepEqual(done, [isRetried ? "f/fetch" : "f/refund"]);
      assert.equal(/is retried too/.test(out + err), isRetried);
    }
  }
});

Deno.test("later jobs of a bulk retry from the start wait for the first", async () => {
  const { failed, orrery, client, stateOf, done } = pipeline();
  await failed("f", { ...CHAIN, total: [{ key: "mail", onFailure: "ignore" }] });
  await orrery("retry-all --state failed --from-start --resume-flow");
  assert.deepEqual([await stateOf("f"), done.at(-1)], ["completed", "f/total"]);
  assert.equal((await client.job("f/total").get()).attempt, 2);
});

Deno.test("a compensation that has outlasted the repair is skipped", async () => {
  for (const line of ["retry f/slow", "retry-all --state cancelled"]) {
    const { failed, orrery, client, stateOf } = pipeline();
    await failed("f", { fetch: [], slow: COMPENSATED.refund! });
    await orrery("retry f/fetch --resume-flow");
    await orrery("cancel f/slow");
    await orrery(`${line} --resume-flow --from-start`);
    const { out } = await orrery(`${line} --resume-flow`);
    assert.doesNotMatch(out, /1 done/);
    const { state } = await client.job("f/slow").get();
    assert.deepEqual([await stateOf("f"), state], ["completed", "cancelled"]);
  }
});

Deno.test("a job that is held after a retry without its flow is tried again with it", async () => {
  for (const line of ["retry f/fetch", "retry-all --ids f/fetch"]) {
    const { failed, orrery, retryAlone, stateOf, terms, client, pass } = pipeline();
    await failed("f");
    terms.hasStep = false;
    await retryAlone("f/fetch");
    await pass("3s"); // Its next try by itself comes after 5 s at the earliest.
    assert.ok((await client.job("f/fetch").get()).heldSince);
    terms.hasStep = true;
    await orrery(`${line} --resume-flow`);
    assert.equal(await stateOf("f"), "completed");
  }
});

Deno.test("GraphQL resumes flows", async () => {
  const { failed, graphql, pass, stateOf } = pipeline();
  const ids = ["alone", "one", "many"];
  for (const id of ids) await failed(id);
  const { alone, retryJobs } = await graphql(`mutation {
    alone: retryJob(id: "alone/fetch", resumeFlow: null) { warnings }
    retryJob(id: "one/fetch", resumeFlow: true) { id }
    retryJobs(filter: { ids: ["many/fetch"] }, resumeFlow: true) { done flowJobs }
  }`);
  assert.equal(alone.warnings?.[0], undefined);
  assert.deepEqual(retryJobs, { done: 1, flowJobs: 1 });
  await pass("1s");
  assert.deepEqual(await Promise.all(ids.map(stateOf)), ["completed", "completed", "completed"]);
});

Deno.test("a flow isn't resumed from a job that it has revoked since the failure", async () => {
  const { failed, orrery, send } = pipeline();
  await failed("f", { fetch: [], total: [{ key: "fetch", onFailure: "ignore" }] });
  await orrery("queue fetch --pause");
  await orrery("flow retry f");
  assert.ok((await send("http://localhost/flow/f/revoke?key=total", { method: "POST" })).ok);
  const { code, err } = await orrery("retry f/total --resume-flow");
  assert.equal(code, 1);
  assert.match(err, /was revoked/);
});
