/** The failures inbox, searches and live alerts, through the API of a node within this process. */
import assert from "node:assert/strict";
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { actorId } from "../../runtime/ids.ts";
import { NamespacedJobs } from "../../services/access/namespaced/jobs.ts";
import { createJobService, type JobServiceDeps } from "../../services/jobs/job_service.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { plainJobBehaviour } from "../../actors/job/testing/wiring.ts";
import { PLAIN_JOBS } from "../../services/testing/wiring.ts";

const START_MS = Date.UTC(2030, 0, 1);
const bill = {
  name: "bill",
  run(_: unknown, { error }: { error?: string }) {
    if (error !== undefined) throw new Error(`Stripe: ${error}`);
  },
};

function start(config = {}) {
  const world = makeWorld({ handlers: [bill], config, startMs: START_MS });
  const time = new TimeKeeper(world, { patienceMs: 600_000 });
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
  });
  const run = async (payloads: Record<string, object>) => {
    for (const [id, payload] of Object.entries(payloads)) {
      await client.submit("bill", payload, { id, retry: { attempts: 1 } });
      await time.pass("2s");
    }
  };
  return { world, time, client, run };
}

function failedDraft(id: string, queue: string) {
  const job = newJob({ ...SPEC_DEFAULTS, name: "bill", queue, runAtMs: START_MS }, START_MS);
  const error = { name: "Error", message: "no" };
  return draftOfState({ ...job, state: "failed", finishedAtMs: START_MS, error }, actorId(id));
}

Deno.test("failures are grouped, dismissed, restored, and back when they fail again", async () => {
  const { client, run, time } = start();
  await run({
    a: { error: "c-1 declined" },
    b: { error: "down" },
    c: { error: "c-2 declined" },
    d: {},
  });
  const counts = async (query = {}) =>
    (await client.failures.list(query)).failures.map(({ count }) => count);
  const group = (await client.failures.list()).failures[0]!;
  assert.deepEqual([group.count, group.jobId, group.error?.message], [
    2,
    "c",
    "Stripe: c-2 declined",
  ]);
  assert.ok(group.firstAt < group.lastAt);
  assert.match(group.location ?? "", /^failures_test\.ts:\d+$/);
  const all = client.matching({ failure: group.id });
  const { refusals, ...sums } = await client.matching({ ids: ["a", "d", "none"] }).apply(
    "dismiss",
  );
  assert.equal(refusals?.[0]?.example?.id, "d");
  assert.deepEqual(sums, {
    matched: 2,
    done: 1,
    refused: 1,
  });
  assert.equal(await all.count(), 1);
  await all.apply("dismiss");
  assert.deepEqual([await counts(), await counts({ dismissed: "true" })], [[1], [2]]);
  assert.equal(await all.count(), 0);
  assert.equal(await client.matching({ state: "failed" }).count(), 3);
  await client.matching({ ids: ["a"] }).apply("restore");
  await client.matching({ failure: `${group.id}~dismissed` }).apply("retry");
  await time.pass("1s");
  assert.deepEqual([await counts(), await counts({ dismissed: "true" })], [[2, 1], []]);
  assert.equal((await client.failures.list({ limit: "1" })).unlisted, 1);
});

Deno.test("a group's times are those of failing, in whatever order its jobs were submitted", async () => {
  const { client, time } = start();
  for (const [id, delay] of Object.entries({ a: "4s", last: "8s", first: "2s", b: "6s" })) {
    await client.submit("bill", { error: "down" }, { id, delay, retry: { attempts: 1 } });
  }
  await time.pass("10s");
  const { firstAt, lastAt, jobId } = (await client.failures.list()).failures[0]!;
  const seconds = [firstAt, lastAt].map((at) => new Date(at).getUTCSeconds());
  assert.deepEqual([...seconds, jobId], [2, 8, "last"]);
});

Deno.test("jobs that failed on an earlier version are counted at once, and then grouped", async () => {
  const { client, world, time } = start();
  const { index, ...draft } = failedDraft("old", "default");
  const made = world.system.create({
    ...draft,
    index: { ...index, labels: index.labels.slice(0, 3) },
  });
  await time.pass("1s");
  await made;
  assert.deepEqual(await client.failures.list(), { failures: [], unlisted: 1 });
  await time.pass("1s");
  assert.equal((await client.failures.list()).failures[0]?.jobId, "old");
});

Deno.test("jobs that an earlier version put into another group move to their own", async () => {
  const { client, world, time } = start();
  const { index, ...draft } = failedDraft("old", "default");
  const labels = index.labels.map((label) => label.replace(/~\w{10}/, "~0123456789"));
  const made = world.system.create({ ...draft, index: { ...index, labels } });
  await time.pass("1s");
  await made;
  const ids = async () => (await client.failures.list()).failures.map(({ id }) => id);
  assert.deepEqual(await ids(), ["default~0123456789"]);
  await time.pass("1s");
  assert.deepEqual(await ids(), [(await client.job("old").get()).failure]);
});

Deno.test("retrying jobs of an earlier version get their group, which only their team sees", async () => {
  const behaviour = plainJobBehaviour();
  const system = new FakeSystem(START_MS).host(behaviour);
  const error = { name: "Error", message: "no" };
  const attempts = [{
    number: 1,
    node: "a",
    startedAtMs: START_MS,
    finishedAtMs: START_MS,
    outcome: "error",
    error,
  }] as const;
  for (const queue of ["red", "blue"]) {
    const job = newJob({ ...SPEC_DEFAULTS, name: "bill", queue, runAtMs: START_MS }, START_MS);
    const { index, ...draft } = draftOfState(
      { ...job, state: "retrying", error, attempts },
      actorId(queue),
    );
    const old = { ...index, labels: index.labels.slice(0, 3) };
    system.insert({ ...draft, index: old });
    const { isOldIndex, message } = behaviour.reindexes!.find(({ isOld }) => isOld(index.tally))!;
    assert.deepEqual([old, index].map(isOldIndex!), [true, false]);
    await system.ref("job", draft.id).ask(message);
  }
  const all = createJobService(
    { ...PLAIN_JOBS, system, clock: system.clock } as unknown as JobServiceDeps,
  );
  const blue = new NamespacedJobs(all, ["blue"]);
  const query = { dismissed: false, retrying: true, limit: 9 };
  const { id } = (await all.failures({ ...query, queue: "red" })).groups[0]!;
  assert.deepEqual((await blue.failures(query)).groups.map(({ jobId }) => jobId), ["blue"]);
  assert.deepEqual(await blue.failures({ ...query, id }), { groups: [], unlisted: 0 });
});

Deno.test("a team sees, counts and dismisses only its own failures", async () => {
  const system = new FakeSystem(START_MS).host(plainJobBehaviour());
  for (const team of ["red", "blue"]) system.insert(failedDraft(team, team));
  const all = createJobService(
    { ...PLAIN_JOBS, system, clock: system.clock } as unknown as JobServiceDeps,
  );
  const blue = new NamespacedJobs(all, ["blue"]);
  const query = { dismissed: false, limit: 9 };
  const { id } = (await all.failures({ ...query, queue: "red" })).groups[0]!;
  assert.deepEqual((await blue.failures(query)).groups.map(({ jobId }) => jobId), ["blue"]);
  assert.deepEqual(await blue.failures({ ...query, id }), { groups: [], unlisted: 0 });
  assert.equal((await blue.matches({ filter: { search: "no" } })).states.get("failed"), 1);
  assert.equal((await blue.matches({ filter: { queue: "blue", failure: id } })).states.size, 0);
  const dismiss = { command: "dismiss", limit: 9 } as const;
  await assert.rejects(blue.bulk({ ...dismiss, filter: { failure: id } }), {
    reason: "not-permitted",
  });
  assert.deepEqual((await blue.bulk({ ...dismiss, filter: {}, ids: ["red", "blue"] })).first, [
    "blue",
  ]);
});

Deno.test("a search finds texts as people read them, page by page", async () => {
  const { client, run } = start();
  await run({
    a: { who: "MÜLLER 🚀" },
    b: { who: 'say "hi"', path: "C:\\tmp" },
    c: { error: "100%" },
  });
  const searches = {
    "müller": "a",
    "🚀": "a",
    'say "hi"': "b",
    "c:\\tmp": "b",
    '"who": "say': "b",
    "who": "ba",
    "error: stripe": "c",
    "%": "c",
    "BIL": "cba",
    "w_o": "",
    "failures_test": "",
  };
  for (const [search, wanted] of Object.entries(searches)) {
    let found = "";
    for (let next: { cursor?: string } | null = {}; next !== null;) {
      const { jobs, cursor } = await client.jobs({ search, limit: "1", ...next });
      found += jobs.map(({ id }) => id).join("+");
      next = cursor === null ? null : { cursor };
    }
    assert.equal(found, wanted, search);
    assert.equal(await client.matching({ search }).count(), wanted.length, search);
  }
});

Deno.test("a rule and a channel work as soon as they are set, but not for a silenced error", async () => {
  await using slack = Receiver.start();
  const node = { hosts: ["https://jobs.example"] };
  const { client: { alerts, failures }, run, time } = start({
    node,
    webhooks: { allowPrivate: true },
  });
  const told = (count: number) =>
    eventually(async () => {
      await time.pass("1s");
      return slack.requests[count - 1]?.text;
    }, { what: () => `message ${count}` });
  await run({ before: { error: "known" } });
  await failures.silence((await failures.list()).failures[0]!.id, { for: "1d" });
  await alerts.channels.put("chat", { type: "slack", url: `${slack.url}/hook` });
  await alerts.rules.put("failed", { on: ["job.failed"], channels: ["chat"] });
  await run({ silent: { error: "known" }, loud: { error: "declined" } });
  assert.match(await told(1), /Stripe: declined.*jobs\.example\/#\/jobs\/loud/);
  assert.doesNotMatch(await told(1), /known/);
  await alerts.rules.delete("failed");
  assert.match(await told(2), /Closed: A job failed/);
});

Deno.test("a channel of the API reaches no private address unless the node allows it", async () => {
  await using slack = Receiver.start();
  const { client, run } = start();
  const { alerts } = client;
  await alerts.channels.put("chat", { type: "slack", url: slack.url });
  await alerts.rules.put("failed", { on: ["job.failed"], channels: ["chat"] });
  await run({ a: { error: "down" } });
  assert.match(
    JSON.stringify(await client.jobs({ queue: "orrery.alerts" })),
    /webhooks\.allowPrivate/,
  );
  assert.equal(slack.requests.length, 0);
});

Deno.test("the command line triages failures, searches, and sets alerts", async () => {
  const { run, time } = start();
  await run({ a: { error: "c-1 declined" }, b: { error: "c-2 declined" }, c: { who: "c-1" } });
  const cli = async (line: string, code = 0) => {
    const { world, printed, complaints } = fakeWorld({
      fetch: (input, init) => time.fetch(new Request(input, init)),
    });
    assert.equal(
      await execute(line.split(" "), world, { version: "1" }),
      code,
      `${line}: ${complaints}`,
    );
    return [...printed, ...complaints].join("\n");
  };
  const [, id] = /^(default~\w+) +2 .*c-2 declined/m.exec(await cli("failures")) ?? [];
  assert.match(await cli("search c-1"), /^c +completed.*\na +failed.*$/);
  assert.match(await cli(`failure dismiss ${id} --dry-run`), /^2 matched {2}0 done/);
  assert.match(await cli("dismiss a c", 1), /1 done {2}1 refused/);
  assert.equal(await cli(`matches --failure ${id}`), "1");
  await cli(`failure restore ${id}~dismissed`);
  assert.match(await cli(`failure silence ${id}`), /^silenced until/);
  assert.equal(await cli(`failure silence ${id} --for 0s`), "not silenced");
  assert.match(await cli(`failure retry ${id}`), /2 done/);
  assert.doesNotMatch(await cli('channel put chat {"url":hidden}', 2), /hidden/);
  await cli('channel put chat {"type":"slack","url":"https://chat.example/hidden"}');
  await cli('rule put lost {"on":["node.lost"],"channels":["chat"]}');
  assert.match(await cli("channels"), /chat +api +slack +chat\.example$/);
  assert.match(await cli("channel delete chat", 1), /the rule lost/);
});

Deno.test("a routing key is not sent to the next address of its channel", async () => {
  await using pager = Receiver.start();
  const { client: { alerts }, run, time } = start({ webhooks: { allowPrivate: true } });
  const put = (secret: string) =>
    alerts.channels.put("pager", { type: "pagerduty", url: `${pager.url}/${secret}`, secret });
  await put("first");
  await alerts.rules.put("failed", { on: ["job.failed"], channels: ["pager"] });
  await run({ a: { error: "down" } });
  await put("second");
  await alerts.rules.delete("failed");
  await time.pass("2s");
  assert.deepEqual(pager.requests.map(({ path, body }) => [path, body["routing_key"]]), [[
    "/first",
    "first",
  ]]);
});
