/** Requests about jobs and flows do what they were asked for, or say what they do instead. */
import assert from "node:assert/strict";
import { writeOnlyResponse } from "../../gateway/auth/write_only_response.ts";
import { job, removalNode } from "../support/removal_node.ts";

const LATER = { delay: "1h" };
const CHAIN = [job("charge", [], { name: "broken" }), job("ship", ["charge"])];

Deno.test("the retry of a cancelled job keeps its time, and run then starts it", async () => {
  for (const body of ["{}", '{"keepTime":true}', '{"fromStart":true}']) {
    const { client, send, pass, ran } = removalNode();
    const handle = await client.submit("work", null, { id: "a", ...LATER });
    await handle.cancel();
    const headers = { "content-type": "application/json" };
    const answer = await send("http://localhost/job/a/retry", { method: "POST", headers, body });
    const { state, warnings } = await answer.json();
    await pass("1s");
    assert.deepEqual([state, warnings, ran], ["scheduled", undefined, []]);
    await handle.runNow();
    await pass("1s");
    assert.deepEqual(ran, ["a"]);
  }
});

Deno.test("the retry of a job that waits for its parents doesn't claim to start it early", async () => {
  const { client, flow } = removalNode();
  await flow("f", CHAIN);
  await client.job("ship").cancel();
  assert.equal((await client.job("ship").retry()).warnings, undefined);
});

Deno.test("an upfront flow is refused if an id is taken in another queue", async () => {
  const { client } = removalNode();
  for (const id of ["a", "b"]) await client.submit("work", null, { id, ...LATER });
  const jobs = [job("a", [], { queue: "other" }), job("b"), job("c")];
  const message = /choose another jobId, because a job in another queue has this one: a/;
  await assert.rejects(client.flows.submit({ upfront: true, jobs }), { status: 409, message });
  await assert.rejects(client.job("c").get(), { status: 404 });
  await client.flows.submit({ upfront: true, jobs: jobs.slice(1) });
});

Deno.test("the filter flowId finds a job under each of its flows", async () => {
  const { client, flow } = removalNode();
  const tags = Array.from({ length: 20 }, (_, at) => `t${at}`);
  for (let at = 0; at < 20; at++) await flow(`f${at}`, [job("a", [], { ...LATER, tags })]);
  for (const flowId of ["f0", "f1", "f10"]) {
    assert.deepEqual((await client.jobs({ flowId })).jobs.map(({ id }) => id), ["a"]);
  }
});

Deno.test("a flow that the filter flowId can't find a job under says so, as does the job's log", async () => {
  for (const tags of [[], ["t1", "t2", "t3"]]) {
    const { client, pass } = removalNode();
    const missing: string[] = [];
    for (let at = 0; at < 50; at++) {
      const [id, jobs] = [`f${at}`, [job("a", [], { ...LATER, tags })]];
      const { warnings } = await client.flows.submit({ id, upfront: true, jobs });
      await pass("1s");
      const isFound = (await client.jobs({ flowId: id })).jobs.length === 1;
      assert.equal(/flowId won't find them .*: a\./.test(String(warnings)), !isFound, id);
      if (!isFound) missing.push(id);
    }
    const { lines } = await client.job("a").logs();
    assert.equal(lines.length, 1);
    assert.match(JSON.stringify(lines), new RegExp(`under the flow ${missing[0]} `));
  }
});

Deno.test("counts and events refuse the filters that they can't apply", async () => {
  const { send } = removalNode();
  const refusalOf = async (query: string) =>
    (await (await send(`http://localhost/jobs/counts?${query}`)).json()).detail;
  assert.match(String(await refusalOf("name=a&tag=b&queue=c")), /name: .*\/jobs\/matches/);
  assert.match(String(await refusalOf("waitingFor=signal")), /waitingFor/);
  assert.equal(await refusalOf("queue=c&waitingFor=any&_=1"), undefined);
  assert.equal((await send("http://localhost/events?tag=a", { method: "HEAD" })).status, 400);
});

Deno.test("a job that its flow retries keeps its time, or gets its place in the spread", async () => {
  for (const [delay, terms] of [["1h", {}], ["5s", { spread: "1h" }]] as const) {
    const { client, pass, ran } = removalNode();
    const dependsOn = [{ key: "a", onFailure: "ignore" } as const];
    const jobs = [{ key: "a", job: { name: "work" } }, { job: { name: "work", delay }, dependsOn }];
    await client.flows.submit({ id: "f", jobs });
    await pass("1s");
    await client.job("f/work").cancel();
    await pass("1s");
    await client.matching({ ids: ["f/work"], ...terms }).apply("retry");
    await pass("2s");
    assert.deepEqual([ran, (await client.job("f/work").get()).state], [["f/a"], "scheduled"]);
    await pass("1h");
    assert.equal((await client.flows.get("f")).state, "completed");
  }
});

Deno.test("a cancellation warns if an ordinary flow goes on with a further job", async () => {
  for (const onFailure of ["compensate", "fail"] as const) {
    const { client, pass, apply, ran } = removalNode();
    const next = { key: "next", job: { name: "work" }, dependsOn: [{ key: "work", onFailure }] };
    await client.flows.submit({ id: "f", jobs: [{ job: { name: "work", ...LATER } }, next] });
    await pass("1s");
    const { warnings } = await apply("cancel", { queue: "default" });
    assert.deepEqual(
      [/compensations/.test(warnings), ran],
      onFailure === "fail" ? [false, []] : [true, ["f/next"]],
    );
  }
});

Deno.test("a key that may not read is told that a retry revives cancelled jobs", async () => {
  const { client, send } = removalNode();
  await (await client.submit("work", null, LATER)).cancel();
  const answer = await send("http://localhost/jobs/retry", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ all: true }),
  });
  const { warnings } = await (await writeOnlyResponse(answer)).json();
  assert.match(String(warnings), /includes cancelled jobs/);
});

Deno.test("the retry of a flow is refused after a compensation, even one that has failed", async () => {
  for (const name of ["work", "broken"]) {
    const { client, pass } = removalNode();
    const retry = { attempts: 1 };
    const dependsOn = [{ key: "ship", onFailure: "compensate" } as const];
    const jobs = [
      { key: "ship", job: { name: "broken", retry } },
      { key: "refund", job: { name, retry }, dependsOn },
    ];
    await client.flows.submit({ id: "f", jobs });
    await pass("1s");
    await assert.rejects(client.flows.retry("f"), /compensation.*new flow.*resumeFlow: true/);
    assert.equal((await client.job("f/ship").get()).attempts?.length, 1);
  }
});
