import assert from "node:assert/strict";
import { type CliOutcome, runCli } from "../support/cli.ts";
import { Client } from "../support/client.ts";
import { eventually, pause } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { type Received, Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

/** The events of each step, each on a channel of its own, by default for its own queues. */
const RULES = {
  // tests/virtual/periods_test.ts checks what the first notice counts.
  groups: { on: ["job.failed"], match: { queue: "groups.*" } },
  // A failed delivery would be reported here, too.
  away: { on: ["job.failed"], match: { queue: ["away", "orrery.*"] }, throttle: 0 },
  killed: { on: ["job.failed"], match: { queue: "killed" }, group: 1_500 },
  tried: { on: ["job.failed"], match: { queue: "tried" } },
  backlog: { on: ["queue.backlog"], match: { queue: "slow" }, threshold: { depth: 10 } },
  ordered: { on: ["queue.backlog"], match: { queue: "ordered" }, threshold: { depth: 10 } },
  rate: {
    on: ["failure-rate"],
    match: { queue: "rated" },
    threshold: { rate: 0.4, minimum: 20, window: "1m" },
  },
  paused: { on: ["schedule.paused"] },
  missed: { on: ["schedule.missed"] },
};
type Channel = keyof typeof RULES;

/** An incident, as the API shows it. */
interface AlertView {
  readonly id: string;
  readonly status: string;
  readonly kind: string;
  readonly count: number;
  readonly labels: Readonly<Record<string, string>>;
}

/** The context of a step. */
interface Scene {
  readonly workspace: Workspace;
  readonly client: Client;
  /** The present node. */
  readonly running: { node: NodeProcess };
  readonly receivers: Readonly<Record<Channel, Receiver>>;
}

const failing = (queue: string, more = {}) => ({
  name: "fail",
  queue,
  retry: { attempts: 1 },
  ...more,
});

/** `status kind count` of each notification. */
function told(requests: readonly Received[]): string[] {
  return requests.map(({ body }) => {
    const { status, kind, count } = body["data"] as Record<string, unknown>;
    return `${status} ${kind} ${count}`;
  });
}

/** Incidents of queues that begin so. */
async function alerts(client: Client, queue: string): Promise<readonly AlertView[]> {
  const { body } = await client.request<{ alerts: AlertView[] }>("/alerts?status=firing");
  return body.alerts.filter(({ labels }) => labels["queue"]?.startsWith(queue));
}

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "many failures are one notice for each group, and alerts can be listed and silenced"(
    scene,
  ) {
    const { client, receivers: { groups } } = scene;
    const queues = ["groups.mail", "groups.web"];
    await client.bulk(queues.flatMap((queue) => Array.from({ length: 20 }, () => failing(queue))));
    const notices = told(await groups.took(2));
    assert.match(notices.join(), /^firing job\.failed \d+,firing job\.failed \d+$/);
    const [first] = await eventually(async () => {
      const all = await alerts(client, "groups");
      return all.map(({ count }) => count).join() === "20,20" ? all : undefined;
    }, { what: "twenty failures in each group" });
    const listed = await cli(scene, "alerts");
    assert.equal(listed.out.split("\n").length, 3, "a header, and a line for each");
    assert.equal((await cli(scene, "alert", "silence", first!.id, "--for", "1h")).code, 0);
    const counts = await client.request<{ raised: Record<string, number> }>("/alerts/counts");
    assert.equal(counts.body.raised["job.failed"], 40);
    assert.equal(groups.requests.length, 2);
  },

  async "a receiver that was away hears the latest, once, when it is back; nothing is told about that"(
    { client, receivers: { away } },
  ) {
    away.answer(503);
    const { id } = await client.submit(failing("away", { payload: { times: 1 } }));
    await eventually(() => away.refused >= 2 ? true : undefined, { what: "two tries" });
    await client.submit(failing("away"));
    await eventually(async () => (await alerts(client, "away"))[0]?.count === 2 || undefined, {
      what: "a second failure",
    });
    away.answer(200);
    assert.deepEqual(told(await away.took(2)), ["firing job.failed 1", "firing job.failed 2"]);
    await client.send(`/job/${id}/retry`);
    await client.reach(id, "completed");
    const [alert, ...more] = await alerts(client, "away");
    assert.deepEqual([alert?.status, alert?.labels["name"], more], ["firing", "fail", []]);
    assert.deepEqual(await alerts(client, "orrery"), []);
  },

  async "a channel is tried out by a command, which says what came of it"(scene) {
    const { receivers: { tried } } = scene;
    const good = await cli(scene, "alert", "test", "tried");
    assert.deepEqual([good.code, good.out], [0, "delivered"]);
    assert.deepEqual(told(await tried.took(2)), ["firing job.failed 1", "resolved job.failed 1"]);
    tried.answer(403);
    const bad = await cli(scene, "alert", "test", "tried");
    assert.match(bad.out, /^not delivered; job .* is failed: the receiver answered 403/);
    assert.equal((await cli(scene, "alert", "test", "nobody")).code, 1);
  },

  async "a queue that falls behind is told, and that it caught up"({ client, receivers }) {
    await client.queue("slow", { paused: true });
    await client.bulk(Array.from({ length: 11 }, () => ({ name: "noop", queue: "slow" })));
    await receivers.backlog.took(1);
    await client.queue("slow", { paused: false });
    assert.deepEqual(told(await receivers.backlog.took(2)), [
      "firing queue.backlog 1",
      "resolved queue.backlog 1",
    ]);
  },

  async "delayed jobs behind a blocked ordered key are a backlog"({ client, receivers }) {
    await client.send("/queue/ordered", { method: "PUT", json: { perKey: { ordered: true } } });
    const job = { name: "noop", queue: "ordered", concurrencyKey: "acme" };
    await client.submit({ ...job, name: "fail", retry: { attempts: 2, base: "1h" } });
    await client.bulk(Array.from({ length: 11 }, () => ({ ...job, delay: "1s" })));
    assert.deepEqual(told(await receivers.ordered.took(1)), ["firing queue.backlog 1"]);
  },

  async "too large a part of the jobs that fail is told"({ client, receivers }) {
    const good = { name: "noop", queue: "rated" };
    await client.bulk(Array.from({ length: 20 }, (_, n) => n % 2 === 0 ? failing("rated") : good));
    const [notice] = await receivers.rate.took(1);
    assert.match(notice?.text ?? "", /10 of 20 jobs failed \(50 %\) within 60 s/);
  },

  async "a schedule whose runs fail pauses itself, says why, and is told; resuming ends that"(
    scene,
  ) {
    const { client, receivers: { paused } } = scene;
    const options = ["--every", "1s", "--attempts", "1", "--pause-after-failures", "2"];
    const made = await cli(scene, "schedule", "create", "fail", "--id", "failing", ...options);
    assert.equal(made.code, 0, made.err);
    const [notice] = await paused.took(1);
    assert.match(notice?.text ?? "", /failing is paused after 2 failures/);
    const { body } = await client.request<Record<string, unknown>>("/schedule/failing");
    const { state, pauseNote, fired, failures } = body;
    assert.deepEqual([state, pauseNote, fired, failures], [
      ...["paused", "paused after 2 failures", 2, 2],
    ]);
    const ledger = await cli(scene, "schedule", "occurrences", "failing", "--order", "oldest");
    assert.match(ledger.out, /auto-paused +failing@/);
    await client.send("/schedule/failing/resume");
    assert.equal(told(await paused.took(2))[1], "resolved schedule.paused 1");
    assert.equal((await client.send("/schedule/failing", { method: "DELETE" })).status, 200);
  },

  async "over a kill -9: a failure that was not told yet is told, and the fires that were missed"(
    { client, running, workspace, receivers: { killed, missed } },
  ) {
    const schedule = { every: "1s", misfire: { policy: "skip" }, job: { name: "noop" } };
    const made = await client.send("/schedule/often", { method: "PUT", json: schedule });
    assert.equal(made.status, 201);
    // While the receiver refuses, the notification can't be acknowledged before the kill.
    killed.answer(503);
    const { id } = await client.submit(failing("killed"));
    await client.reach(id, "failed");
    await running.node.end("SIGKILL");
    assert.equal(killed.requests.length, 0);
    killed.answer(200);
    await pause(12_000); // Longer than a fire may be late before it counts as missed.
    running.node = await workspace.start();
    assert.deepEqual(told(await killed.took(1)), ["firing job.failed 1"]);
    const [notice] = await missed.took(1);
    const { labels, last } = notice!.body["data"] as Record<string, Record<string, string>>;
    assert.deepEqual(labels, { schedule: "often" });
    assert.match(
      last!["message"]!,
      /^\d+ runs? (was|were) missed, the latest at .*; 0 caught up$/,
    );
  },
};

/** Runs a command on the node. */
function cli({ running }: Scene, ...args: string[]): Promise<CliOutcome> {
  return runCli(...args, "--url", running.node.url);
}

Deno.test("a node notifies its channels as their rules say", async (test) => {
  await using stack = new AsyncDisposableStack();
  const names = Object.keys(RULES) as Channel[];
  const receivers = Object.fromEntries(
    names.map((name) => [name, stack.use(Receiver.start())]),
  ) as Record<Channel, Receiver>;
  const channels = Object.fromEntries(names.map((name) => {
    return [name, { type: "webhook", url: `${receivers[name].url}/ops`, allowPrivate: true }];
  }));
  const rules = names.map((name) => ({ group: 50, ...RULES[name], channels: [name] }));
  const workspace = stack.use(await Workspace.create({ config: { alerts: { channels, rules } } }));
  const running = { node: await workspace.start() };
  const client = new Client(() => running.node.url);
  const scene = { workspace, client, running, receivers };
  for (const [step, run] of Object.entries(STEPS)) await test.step(step, () => run(scene));
});
