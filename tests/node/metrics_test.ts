import assert from "node:assert/strict";
import { readExposition, valueOf } from "../../runtime/telemetry/testing/exposition_reader.ts";
import { hasRedis } from "../../tools/redis.ts";
import { tempFolder } from "../deploy/shipped.ts";
import type { Client } from "../support/client.ts";
import { ClusterRig, SHARDS } from "../support/cluster_rig.ts";
import { isDeepStrictEqual as equals } from "node:util";
import { eventually } from "../support/eventually.ts";
import {
  hasPrometheus,
  NO_PROMETHEUS,
  PrometheusProcess,
  promtool,
} from "../support/prometheus.ts";
import { Workspace } from "../support/workspace.ts";

const PROMETHEUS = await hasPrometheus();
if (!PROMETHEUS) console.log(NO_PROMETHEUS);
const DASHBOARD = new URL("../../deploy/grafana/overview.json", import.meta.url);
const GOOD = 40;
const BAD = 6;
const HELD = 7;

/** Jobs that end in every possible way, and some that wait. */
async function work(client: Client): Promise<void> {
  // 503: the queue's shard is moving.
  await eventually(
    async () => (await client.queue("held", { paused: true })).status === 200 || undefined,
    {
      what: "a pause",
    },
  );
  const tomorrow = { delay: "1d" };
  const bad = { name: "fail", payload: { message: "no", times: 9 } };
  const jobs = [
    ...Array.from({ length: GOOD }, () => ({ name: "noop", queue: "mail" })),
    ...Array.from({ length: BAD }, () => ({ ...bad, retry: { attempts: 2, base: "20ms" } })),
    ...Array.from({ length: HELD }, () => ({ name: "noop", queue: "held" })),
    { name: "noop", queue: "mail", ...tomorrow },
    { name: "noop", queue: "strict", sla: { finishWithin: "1ms" } },
  ];
  const { body: { accepted } } = await client.bulk(jobs);
  assert.equal(accepted, jobs.length);
  const cancelled = await client.submit({ name: "noop", ...tomorrow });
  await client.cancel(cancelled.id);
  let last: unknown;
  await eventually(async () => {
    const { states } = await client.counts();
    last = states;
    const settled = states.completed === GOOD + 1 && states.failed === BAD &&
      states.pending === HELD;
    return settled || undefined;
  }, { what: () => `the end of all jobs: ${JSON.stringify(last)}` });
}

async function scrape(client: Client) {
  const { status, headers, body } = await client.request<string>("/metrics");
  assert.equal(status, 200);
  assert.equal(headers.get("content-type"), "text/plain; version=0.0.4; charset=utf-8");
  return { text: body, metrics: readExposition(body) };
}

Deno.test("a node's metrics count events, and agree with /jobs/counts about the store", async () => {
  await using workspace = await Workspace.create();
  const { client } = await workspace.serve();
  if (PROMETHEUS) await promtool(["check", "metrics"], (await scrape(client)).text);
  await work(client);
  assert.equal((await client.queue("held", { paused: true, concurrency: 3 })).status, 200);
  const schedule = { every: "1d", job: { name: "noop", queue: "scheduled" } };
  await client.send("/schedule/daily", { method: "PUT", json: schedule });
  assert.equal((await client.send("/schedule/daily/trigger")).status, 202);
  const job = { name: "noop", queue: "flowing" };
  const flow = { jobs: [{ key: "first", job }, { key: "second", job, dependsOn: ["first"] }] };
  await client.send("/schedule/flow", { method: "PUT", json: { every: "1d", flow } });
  assert.equal((await client.send("/schedule/flow/trigger")).status, 202);
  await eventually(async () => {
    const { queues: { scheduled, flowing } } = await client.counts();
    return scheduled?.completed === 1 && flowing?.completed === 2 || undefined;
  }, { what: "the end of the schedules' jobs" });
  const { queues } = await client.counts();
  const { metrics, text } = await eventually(async () => {
    const scraped = await scrape(client);
    const labels = { queue: "held", state: "pending" };
    return valueOf(scraped.metrics, "orrery_jobs", labels) === HELD ? scraped : undefined;
  }, { what: "a reading of the end" });
  if (PROMETHEUS) await promtool(["check", "metrics"], text);
  for (const [queue, states] of Object.entries(queues)) {
    for (const [state, count] of Object.entries(states)) {
      assert.equal(valueOf(metrics, "orrery_jobs", { queue, state }), count, `${queue} ${state}`);
    }
  }
  const value = (name: string, labels = {}) => valueOf(metrics, `orrery_${name}`, labels);
  const mail = { queue: "mail", name: "noop" };
  const bad = { queue: "default", name: "fail" };
  assert.equal(value("jobs_created_total", { ...mail, origin: "request" }), GOOD + 1);
  assert.equal(value("jobs_created_total", { ...job, origin: "schedule" }), 2);
  assert.equal(value("jobs_created_total", { ...job, origin: "request" }), 0);
  assert.equal(value("job_transitions_total", { ...mail, state: "completed" }), GOOD);
  assert.equal(value("job_retries_total", { ...bad, cause: "error" }), BAD);
  assert.equal(value("job_failures_total", { ...bad, cause: "error" }), BAD);
  assert.equal(value("job_run_seconds_count", { ...mail, outcome: "ok" }), GOOD);
  assert.equal(value("job_run_seconds_count", { ...bad, outcome: "error" }), 2 * BAD);
  assert.equal(value("job_start_lag_seconds_count", { queue: "mail" }), GOOD);
  const late = { queue: "strict", name: "noop", level: "finish" };
  assert.equal(value("job_sla_breaches_total", late), 1);
  assert.equal(value("queue_depth", { queue: "held" }), HELD);
  assert.equal(value("queue_paused", { queue: "held" }), 1);
  assert.ok(value("queue_oldest_age_seconds", { queue: "held" }) > 0);
  assert.equal(value("queue_oldest_age_seconds", { queue: "mail" }), 0);
  assert.equal(value("store_writes_total", { outcome: "fenced" }), 0);
  assert.ok(value("commit_writes_sum") >= value("store_writes_total", { outcome: "applied" }));
  assert.equal(value("shards_owned"), value("shards"));
  assert.equal(value("queue_concurrency_limit", { queue: "held" }), 3);
  assert.equal(value("slots_taken", { queue: "held" }), 0);
  assert.equal(value("schedule_occurrences_total", { decision: "triggered" }), 2);
  assert.equal(value("schedule_occurrences_total", { decision: "misfired" }), 0);
});

Deno.test("a node with disabled metrics has none", async () => {
  await using workspace = await Workspace.create({ config: { telemetry: { metrics: false } } });
  const { client } = await workspace.serve();
  const { id } = await client.submit({ name: "noop" });
  await client.finish(id);
  assert.equal((await client.request("/metrics")).status, 404);
});

Deno.test({
  name: "promtool accepts the configuration, the rules and their tests",
  ignore: !PROMETHEUS,
  fn: async () => {
    await promtool(["check", "config", "prometheus.yml"]);
    await promtool(["check", "rules", "rules.yml"]);
    await promtool(["test", "rules", "rules_test.yml"]);
  },
});

Deno.test({
  name:
    "the dashboard shows a first failure, and not the history of a node that is new to Prometheus",
  ignore: !PROMETHEUS,
  fn: async () => {
    const queries = (await dashboardQueries()).filter(({ expression }) =>
      /orrery_job_(failures|retries|sla_breaches)_total/.test(expression)
    );
    assert.equal(queries.length, 4);
    const cases = [
      { name: "a new series", started: "-9000x120", counted: "_x80 1x40", count: 1 },
      { name: "a new node", started: "_x80 1190x40", counted: "_x80 1x40", count: 1 },
      { name: "a restart", started: "-9000x79 1190x40", counted: "1x120", count: 1 },
      { name: "an old node", started: "_x80 -9000x40", counted: "_x80 7x40", count: 0 },
      { name: "a gap", started: "-9000x39 _x40 -9000x40", counted: "7x39 _x40 7x40", count: 0 },
      { name: "a reboot of both", started: "-9000x75 _x4 1190x40", counted: "7x75", count: 0 },
    ];
    const tests = cases.map(({ name, started, counted, count }) => ({
      name,
      interval: "15s",
      input_series: [
        { series: 'process_start_time_seconds{instance="a"}', values: started },
        ...["failures", "retries", "sla_breaches"].map((counter) => ({
          series: `orrery_job_${counter}_total{instance="a",queue="q",name="n"}`,
          values: counted,
        })),
      ],
      promql_expr_test: queries.map(({ expression }) => ({
        expr: `sum(${expression}) * ${expression.includes("rate(") ? 300 : 1} or vector(0)`,
        eval_time: "22m",
        exp_samples: [{ labels: "{}", value: count }],
      })),
    }));
    await using folder = await tempFolder();
    await Deno.writeTextFile(`${folder.path}/test.yml`, JSON.stringify({ tests }));
    await promtool(["test", "rules", `${folder.path}/test.yml`]);
  },
});

Deno.test({
  name: "Prometheus scrapes two nodes, and agrees with /jobs/counts",
  ignore: !PROMETHEUS || !await hasRedis(),
  fn: async () => {
    await using rig = await ClusterRig.start(["a", "b"], { args: { b: ["--roles", "worker"] } });
    await rig.untilBalanced();
    const [gateway, worker] = rig.nodes;
    assert.ok(gateway !== undefined && worker !== undefined);
    const targets = rig.nodes.map(({ process }) => new URL(process.url).host);
    await using prometheus = await PrometheusProcess.start(targets);
    await work(gateway.client);
    const { states, queues, total } = await gateway.client.counts();
    const one = async (expression: string) => (await prometheus.query(expression))[0]?.value;
    /** A node that answers a scrape slowly, as on a busy machine, is missing until the next one. */
    const comesTo = async (expression: string, wanted: number | undefined) => {
      let last: number | undefined;
      await eventually(async () => (last = await one(expression)) === wanted || undefined, {
        what: () => `${expression} to be ${wanted}: ${last}`,
        everyMs: 250,
      });
    };

    await eventually(async () => {
      const [up, counted] = [await one('sum(up{job="orrery"})'), await one("sum(orrery_jobs)")];
      const done = await one('sum(orrery_job_run_seconds_count{outcome="ok"})');
      return up === 2 && counted === 2 * total && done === states.completed || undefined;
    }, { what: "scrapes of both nodes", everyMs: 250 });

    for (const side of ["min", "max"]) {
      let told: Record<string, Record<string, number>> = {};
      await eventually(async () => {
        told = {};
        const samples = await prometheus.query(`${side} by (queue, state) (orrery_jobs)`);
        for (const { labels: { queue = "", state = "" }, value } of samples) {
          (told[queue] ??= {})[state] = value;
        }
        return Object.entries(queues).every(([queue, counts]) => equals(told[queue], counts)) ||
          undefined;
      }, { what: () => `${JSON.stringify(queues)}: ${JSON.stringify(told)}`, everyMs: 250 });
    }
    const sums: [string, number | undefined][] = [
      ["orrery_jobs_created_total", total],
      ['orrery_job_transitions_total{state="completed"}', states.completed],
      ['orrery_job_transitions_total{state="cancelled"}', states.cancelled],
      ["orrery_job_failures_total", states.failed],
      ["orrery_job_retries_total", BAD],
      ['orrery_job_run_seconds_count{outcome="error"}', 2 * BAD],
      ["orrery_shards_owned", SHARDS],
      ['orrery_members{state="alive"}', 4],
      ["orrery_ready", 2],
      ["orrery_shards_ownerless", 0],
    ];
    for (const [metric, sum] of sums) await comesTo(`sum(${metric})`, sum);
    const { host } = new URL(worker.process.url);
    const ofWorker = await eventually(() => one(`orrery_shards_owned{instance="${host}"} > 0`), {
      what: "shards of the worker",
    });
    for (const { client } of rig.nodes) {
      await promtool(["check", "metrics"], (await scrape(client)).text);
    }
    await assertRulesLoaded(prometheus);
    await assertDashboardAnswered(prometheus);
    await worker.process.end("SIGKILL");
    await eventually(
      async () => await one("sum(orrery_shard_takeovers_total)") === ofWorker || undefined,
      { what: `a takeover of ${ofWorker} shards`, everyMs: 250 },
    );
    await gateway.process.end("SIGKILL");
    for (const { title, type, expression } of await dashboardQueries()) {
      if (type !== "stat" || title === "Failed jobs, last hour") continue;
      await comesTo(expression, title === "Nodes ready" ? 0 : undefined);
    }
  },
});

async function assertRulesLoaded(prometheus: PrometheusProcess): Promise<void> {
  interface Rules {
    readonly groups: readonly {
      readonly rules: readonly { name: string; health: string; lastError?: string }[];
    }[];
  }
  const rules = await eventually(async () => {
    const { groups } = await prometheus.get<Rules>("rules");
    const all = groups.flatMap((group) => group.rules);
    return all.every(({ health }) => health !== "unknown") ? all : undefined;
  }, { what: "an evaluation of every rule", everyMs: 250 });
  assert.ok(rules.length > 20);
  for (const { name, health, lastError } of rules) {
    assert.equal(health, "ok", `${name} ${lastError}`);
  }
}

async function dashboardQueries() {
  const { panels } = JSON.parse(await Deno.readTextFile(DASHBOARD)) as {
    panels: {
      type: string;
      title: string;
      targets?: { expr: string; instant?: boolean; range?: boolean }[];
    }[];
  };
  return panels.flatMap(({ type, title, targets = [] }) =>
    targets.map(({ expr, instant, range }) => ({
      type,
      title,
      isInstant: instant && !range,
      expression: expr.replaceAll("$__rate_interval_ms", "300000").replaceAll(
        "$__rate_interval",
        "5m",
      ).replace(/\$\w+/g, ".*"),
    }))
  );
}

/** Every query of the dashboard is valid, and those of the first row have results, of this instant. */
async function assertDashboardAnswered(prometheus: PrometheusProcess): Promise<void> {
  for (const { type, title, isInstant, expression } of await dashboardQueries()) {
    const samples = await prometheus.query(expression);
    if (type === "stat") assert.ok(isInstant && samples.length === 1, `${title}: ${expression}`);
  }
}

Deno.test("a cooldown doesn't count as a pause, which would silence the alert of a stuck queue", async () => {
  await using workspace = await Workspace.create();
  const { client } = await workspace.serve();
  await client.submit({ name: "noop", queue: "mail" });
  const after = async (method: string, path: string, json: object) => {
    assert.equal((await client.send(path, { method, json })).status, 200);
    const { metrics } = await scrape(client);
    return ["paused", "cooldown"]
      .map((name) => valueOf(metrics, `orrery_queue_${name}`, { queue: "mail" }));
  };
  assert.deepEqual(await after("PUT", "/queue/mail/cooldown", { for: "2h" }), [0, 1]);
  assert.deepEqual(await after("PUT", "/queue/mail", { paused: true, for: "1h" }), [1, 1]);
  assert.deepEqual(await after("PUT", "/queue/mail", { paused: false }), [0, 1]);
  assert.deepEqual(await after("POST", "/queues/pause", { for: "1h" }), [1, 1]);
  assert.deepEqual(await after("PUT", "/queue/mail/cooldown", { for: 0 }), [1, 0]);
});
