import assert from "node:assert/strict";
import type { Client, JobView } from "../support/client.ts";
import { OtlpCollector, type ReceivedSpan } from "../support/otlp_collector.ts";
import { Receiver } from "../support/receiver.ts";
import { spanNamed, treeOf } from "../support/traces.ts";
import { Workspace } from "../support/workspace.ts";

const CLIENT_SPAN = "b7ad6b7169203331";
/** The protocol's number for the status of an error. */
const ERROR = 2;
const SET_UPS = { "standard variables": {}, OTEL_DENO: { OTEL_DENO: "true" } };

/** A job that the API shows with its trace. */
type Traced = JobView & { readonly traceId: string | null };

/** The context of a step. */
interface Scene {
  readonly client: Client;
  readonly collector: OtlpCollector;
  /** Receives the messages of channels and the requests of jobs. */
  readonly receiver: Receiver;
  /** A trace for the step, begun by its client. */
  readonly trace: string;
}

/** Sends `body` with the context of `trace`. */
async function post<Body>(
  { client, trace }: Pick<Scene, "client" | "trace">,
  path: string,
  { body, flags = "01" }: { readonly body: unknown; readonly flags?: string },
): Promise<Body> {
  const answer = await client.request<Body>(path, {
    method: "POST",
    headers: {
      "content-type": "application/json",
      traceparent: `00-${trace}-${CLIENT_SPAN}-${flags}`,
    },
    body: JSON.stringify(body),
  });
  return answer.body;
}

const isIn = (trace: string) => ({ traceId }: ReceivedSpan) => traceId === trace;
const newTrace = () => crypto.randomUUID().replaceAll("-", "");

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "a job is one trace from its request to its last attempt, the failed ones errors"(scene) {
    const { collector, trace } = scene;
    const plan = ["one", "two"].map((message) => ({ name: "RangeError", message }));
    const body = { name: "flaky", payload: { plan }, retry: { attempts: 2, base: 10 } };
    const job = await post<Traced>(scene, "/job", { body });
    assert.equal(job.traceId, trace);
    const spans = await collector.until(5, isIn(trace));
    assert.deepEqual(treeOf(spans), [
      "POST /job @a",
      "  submit default @a",
      "    process default @a error: one",
      "    process default @a error: two",
      "    settle default @a error: two",
    ]);
    const { attributes } = spanNamed(spans, "settle default");
    assert.deepEqual(
      [attributes["orrery.job.state"], attributes["orrery.job.attempts"]],
      ["failed", 2],
    );
  },

  async "each job of a batch is in the trace that its submission names"(scene) {
    const traces = [newTrace(), newTrace()];
    const submissions = traces.map((trace) => ({
      job: { name: "noop" },
      traceparent: `00-${trace}-${CLIENT_SPAN}-01`,
    }));
    await post(scene, "/jobs/batch", { body: { submissions } });
    for (const trace of traces) {
      const spans = await scene.collector.until(2, isIn(trace));
      assert.deepEqual(treeOf(spans), ["submit default @a", "  process default @a"]);
    }
  },

  async "a job of a request that is not sampled makes no spans and keeps its trace id"(scene) {
    const { client, collector, trace } = scene;
    const unseen = newTrace();
    const body = { name: "noop" };
    const job = await post<Traced>({ client, trace: unseen }, "/job", { body, flags: "00" });
    assert.equal(job.traceId, unseen);
    await client.finish(job.id);
    await post(scene, "/job", { body });
    await collector.until(3, isIn(trace));
    assert.deepEqual(collector.spans.filter(isIn(unseen)), []);
  },

  async "jobs that are sent together are part of their request"(scene) {
    const { collector, trace } = scene;
    const body = [{ name: "noop" }, { name: "noop", queue: "mail" }];
    await post(scene, "/jobs", { body });
    const spans = await collector.until(3, isIn(trace));
    assert.deepEqual(treeOf(spans).toSorted(), [
      "  process default @a",
      "  process mail @a",
      "POST /jobs @a",
    ]);
  },

  async "requests that inline handlers send are part of their own attempts"(scene) {
    const { collector, receiver, trace } = scene;
    await post(scene, "/job", { body: { name: "http", payload: { url: receiver.url } } });
    const spans = await collector.until(4, isIn(trace));
    assert.deepEqual(treeOf(spans), [
      "POST /job @a",
      "  submit default @a",
      "    process default @a",
      "      GET @a",
    ]);
    const [request] = await receiver.took(1);
    const sent = request?.headers.get("traceparent");
    assert.equal(sent, `00-${trace}-${spanNamed(spans, "GET").spanId}-01`);
  },

  async "all jobs of a flow, its callback too, belong to the trace of its submission"(scene) {
    const { collector, trace } = scene;
    const noop = { name: "noop" };
    const jobs = [
      { key: "first", job: noop },
      { key: "then", job: { ...noop, queue: "later" }, dependsOn: ["first"] },
    ];
    await post(scene, "/flow", { body: { jobs, callback: { ...noop, queue: "last" } } });
    const spans = await collector.until(5, isIn(trace));
    assert.deepEqual(treeOf(spans), [
      "POST /flow @a",
      "  submit flow @a",
      "    process default @a",
      "    process later @a",
      "    process last @a",
    ]);
  },

  async "each fire of a schedule is a trace of its own, linked to the request that made the schedule"(
    scene,
  ) {
    const { client, collector, trace } = scene;
    const schedule = { id: "often", every: "1s", job: { name: "noop", queue: "cron" } };
    await post(scene, "/schedule", { body: schedule });
    const fires = await collector.until(2, ({ name }) => name === "fire cron");
    const [made] = await collector.until(1, ({ name }) => name === "POST /schedule");
    const [first, second] = fires as [ReceivedSpan, ReceivedSpan];
    assert.notEqual(first.traceId, second.traceId);
    for (const fire of [first, second]) {
      assert.deepEqual([fire.parentId, fire.links], [
        "",
        [{ traceId: trace, spanId: made?.spanId }],
      ]);
      const spans = await collector.until(2, isIn(fire.traceId));
      assert.deepEqual(treeOf(spans), ["fire cron @a", "  process cron @a"]);
      const id = String(fire.attributes["messaging.message.id"]);
      const { body } = await client.request<Traced>(`/job/${encodeURIComponent(id)}`);
      assert.equal(body.traceId, fire.traceId);
    }
  },

  async "what tells a channel of a failure is a trace of its own, linked to the job that failed"(
    scene,
  ) {
    const { collector, receiver, trace } = scene;
    const before = receiver.requests.length;
    await post(scene, "/job", { body: { name: "fail", queue: "told", retry: { attempts: 1 } } });
    const [alert] = await collector.until(1, ({ name }) => name === "alert orrery.alerts");
    const failed = await collector.until(4, isIn(trace));
    const { spanId } = spanNamed(failed, "submit told");
    assert.deepEqual(alert?.links, [{ traceId: trace, spanId }]);
    const spans = await collector.until(2, isIn(alert?.traceId ?? ""));
    assert.deepEqual(treeOf(spans).slice(0, 2), [
      "alert orrery.alerts @a",
      "  process orrery.alerts @a",
    ]);
    assert.equal(spanNamed(failed, "process told").status.code, ERROR);
    await receiver.took(before + 1);
  },
};

Deno.test("a node's spans show the course of each request", async (test) => {
  await using collector = OtlpCollector.start();
  await using receiver = Receiver.start();
  const channels = { ops: { type: "webhook", url: receiver.url, allowPrivate: true } };
  const told = { on: ["job.failed"], match: { queue: "told" }, channels: ["ops"], group: 10 };
  await using workspace = await Workspace.create({
    handlers: ["flaky", "fetching"],
    config: { executors: { http: { allowPrivate: true } }, alerts: { channels, rules: [told] } },
  });
  const args = ["--id", "a"];
  const first = await workspace.serve({ args, env: collector.env("a") });
  for (const [step, run] of Object.entries(STEPS)) {
    const scene = { client: first.client, collector, receiver, trace: newTrace() };
    await test.step(step, () => run(scene));
  }
  assert.equal((await first.client.send("/schedule/often", { method: "DELETE" })).status, 200);
  await first.node.end();

  for (const [by, more] of Object.entries(SET_UPS)) {
    await test.step(`no span has the secrets of a URL, with ${by}`, async () => {
      const env = { ...collector.env("a"), ...more };
      const { client, node } = await workspace.serve({ args, env });
      await using _ = { [Symbol.asyncDispose]: async () => void await node.end() };
      const { origin } = new URL(receiver.url);
      const urlsOf = async (name: string, url: string, count: number) => {
        const trace = newTrace();
        const body = { name, payload: { url }, retry: { attempts: 1 } };
        await post({ client, trace }, "/job", { body });
        const spans = await collector.until(count, isIn(trace));
        const shown = spans.map(({ attributes, status }) => [attributes, status]);
        assert.doesNotMatch(JSON.stringify(shown), /hunter2/);
        return spanNamed(spans, "GET").attributes["url.full"];
      };
      const ofHttpJob = await urlsOf("http", `${origin}/hunter2?token=hunter2`, 4);
      assert.match(`${ofHttpJob}`, /^http:\/\/[^/]+$/);
      assert.equal(
        await urlsOf("fetching", `${origin}/rates?appid=hunter2&hunter2==`, 5),
        `${origin}/rates?appid=[redacted]&[redacted]`,
      );
      await client.request("/jobs?search=hunter2");
      await collector.until(1, ({ attributes }) => attributes["url.query"] === "search=[redacted]");
      collector.spans.length = 0;
    });
    await test.step(`a node that is drained exports its remaining spans, with ${by}`, async () => {
      const never = "3600000";
      const env = { ...collector.env("a"), ...more, OTEL_BSP_SCHEDULE_DELAY: never };
      const { client, node } = await workspace.serve({ args, env });
      const trace = newTrace();
      const { id } = await post<Traced>({ client, trace }, "/job", { body: { name: "noop" } });
      await client.finish(id);
      assert.deepEqual(collector.spans.filter(isIn(trace)), []);
      await node.end("SIGTERM");
      const spans = await collector.until(3, isIn(trace));
      assert.deepEqual(treeOf(spans), [
        "POST /job @a",
        "  submit default @a",
        "    process default @a",
      ]);
    });
  }
});
