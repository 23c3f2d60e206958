/** Remote workers with real nodes behind nginx, with API keys. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import type { z } from "../../deps.ts";
import type { workAnswerSchema, workerListSchema } from "../../gateway/workers/worker_views.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { Client } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { Nginx } from "../support/nginx.ts";
import { isInstalled } from "../../tools/programs.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";

type Answer = z.output<typeof workAnswerSchema>;

const LEASE_MS = LONG ? 15_000 : 4_000;
const JOB_MS = LONG ? 120_000 : 0;
const NAMES = LONG ? NODE_NAMES : NODE_NAMES.slice(0, 2);
const QUEUE = "billing.reports";

const keyOf = (name: string) => `${name}-key-of-the-workers-test`;
const pause = (ms: number) => new Promise((resume) => setTimeout(resume, ms));

/** A worker that holds its attempts until the test ends them. */
class HoldingWorker implements AsyncDisposable {
  readonly started: { readonly jobId: string; readonly token: string }[] = [];
  readonly stopOrders: Answer["stop"] = [];
  readonly #held = new Set<string>();
  readonly #stopped = new AbortController();
  readonly #loops: Promise<unknown>;
  #finishedPoll = 0;

  constructor(private readonly id: string, private readonly url: string) {
    this.#loops = Promise.all([this.#poll(), this.#beat()]);
  }

  /** Repeats the reports until none of their verdicts is `retry`. For an end, gives the state of its job. */
  async report(token: string, ...reports: Record<string, unknown>[]): Promise<string[]> {
    const verdicts = await eventually(async () => {
      const answer = await this.#send({ reports: reports.map((report) => ({ token, ...report })) });
      const got = answer?.verdicts.map(({ verdict, state }) => state ?? verdict);
      return got?.includes("retry") ? undefined : got;
    }, { what: "verdicts" });
    if (reports.some(({ kind }) => kind === "completed")) this.#held.delete(token);
    return verdicts;
  }

  /** Falls silent, as if it was killed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    await this.#loops;
  }

  async #send(body: Record<string, unknown>): Promise<Answer | undefined> {
    const worker = { id: this.id, leaseMs: LEASE_MS, handlers: [{ name: "report" }] };
    const answer = await new Client(() => this.url, keyOf("worker")).request<Answer>("/work", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ worker, ...body }),
      signal: this.#stopped.signal,
    }).catch(() => undefined);
    return answer?.status === 200 ? answer.body : undefined;
  }

  async #poll(): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      const answer = await this.#send({
        poll: { number: this.#finishedPoll + 1, free: 5, waitMs: 5_000 },
      });
      for (const attempt of answer?.attempts ?? []) {
        this.started.push(attempt);
        this.#held.add(attempt.token);
      }
      this.#finishedPoll++;
      if (answer === undefined) await pause(100);
    }
  }

  async #beat(): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      const heartbeat = { held: [...this.#held], finishedPoll: this.#finishedPoll };
      this.stopOrders.push(...(await this.#send({ heartbeat }))?.stop ?? []);
      await pause(500);
    }
  }
}

Deno.test(
  "a worker's job under concurrency 1 starts once behind nginx, while every node is restarted and one is killed",
  { ignore: !await hasRedis() || !isInstalled("nginx") },
  async (test) => {
    const ports = NAMES.map(() => freePort());
    const key = (name: string, grant: object) => ({
      name,
      sha256: hashOfKey(keyOf(name)),
      ...grant,
    });
    const keys = [
      key("root", { scopes: ["read", "write", "admin"] }),
      key("worker", { scopes: ["work"], namespaces: ["billing"] }),
      key("shop", { scopes: ["read", "work"], namespaces: ["shop"] }),
    ];
    await using rig = await ClusterRig.start(NAMES, {
      key: keyOf("root"),
      config: {
        queues: { [QUEUE]: { concurrency: 1 } },
        security: { keys, audit: "file:audit.log" },
      },
      args: Object.fromEntries(
        NAMES.map((name, at) => [name, ["--http", `127.0.0.1:${ports[at]}`]]),
      ),
    });
    const port = freePort();
    await using _nginx = await Nginx.start(
      port,
      `upstream nodes { ${ports.map((one) => `server 127.0.0.1:${one} max_fails=0;`).join(" ")} }
       server {
         listen 127.0.0.1:${port};
         location / { proxy_pass http://nodes; proxy_http_version 1.1; proxy_set_header Host $http_host; }
       }`,
    );
    const url = `http://127.0.0.1:${port}`;
    const as = (name: string) => new Client(() => url, keyOf(name));
    const client = as("root");
    const listed = async (name = "root") =>
      (await as(name).get<z.output<typeof workerListSchema>>("/workers")).body;
    await rig.untilBalanced();
    await using one = new HoldingWorker("one", url);
    const startOf = (worker: HoldingWorker, index: number) =>
      eventually(() => worker.started[index], { what: `start ${index}` });
    const ids: string[] = [];
    for (const node of rig.nodes) {
      ids.push(
        ...await rig.idsOf(node, { prefix: node.name, count: LONG || node.name === "a" ? 1 : 2 }),
      );
    }
    const outside = await client.submit({ name: "report", queue: "shop" });
    await client.submit({ id: ids[0], name: "report", queue: QUEUE });
    const long = await startOf(one, 0);
    const beganMs = performance.now();
    for (const id of ids.slice(1)) await client.submit({ id, name: "report", queue: QUEUE });

    await test.step("a key works only on its queues, and every node lists the worker", async () => {
      // A job is counted only when its node has stored that nobody has the handler.
      await eventually(async () => (await listed()).unserved[0], { what: "the unserved job" });
      for (const _node of rig.nodes) {
        const { workers, unserved } = await listed();
        assert.deepEqual(workers.map(({ id, jobs }) => [id, jobs[0]?.id]), [["one", long.jobId]]);
        assert.deepEqual(unserved, [{ name: "report", queue: "shop", waiting: 1 }]);
      }
      assert.match(JSON.stringify(await client.job(outside.id)), /no worker with the handler/);
      assert.deepEqual((await listed("shop")).workers, []);
      const work = (name: string, id: string, more: object = {}) =>
        as(name).send<Answer>("/work", {
          json: {
            worker: { id, handlers: [{ name: "other" }], ...more },
            reports: [{ token: long.token, kind: "completed" }],
          },
        });
      assert.equal((await work("root", "x")).status, 403);
      assert.equal((await work("shop", "x", { queues: [QUEUE] })).status, 403);
      assert.equal((await work("shop", "one")).status, 409);
      const answer = await eventually(async () => {
        const { verdicts } = (await work("shop", "x")).body;
        return verdicts[0]?.verdict === "retry" ? undefined : verdicts;
      }, { what: "a verdict other than retry", everyMs: 250 });
      assert.equal(answer[0]?.verdict, "stale");
      assert.equal((await as("worker").request("/jobs")).status, 403);
      const call = { request: '{"name":"report","queue":"shop"}', payload: "1", number: 1 };
      assert.deepEqual(await one.report(long.token, { kind: "submit", call }), ["refused"]);
      const audit = await eventually(async () => {
        const text = await Deno.readTextFile(rig.workspace.path("audit.log"));
        const lines = text.split("\n").filter((line) => line.includes("/work"));
        return lines.length >= 2 ? lines : undefined;
      }, { what: "the audit log" });
      assert.equal(audit.length, 2);
    });

    const outlived = await test.step("the job outlives every node", async () => {
      for (const node of rig.nodes) {
        await node.process.end();
        await rig.restart(node);
        const step = { kind: "step", name: node.name, turn: 1, result: "1" };
        assert.deepEqual(await one.report(long.token, step), ["ok"]);
      }
      await rig.untilAgreed();
      const nodeOfJob = async () =>
        (await client.get<{ node: string }>(`/job/${long.jobId}`)).body.node;
      const name = await nodeOfJob();
      const supervisor = rig.nodes.find((node) => node.name === name)!;
      await supervisor.process.end("SIGKILL");
      await eventually(async () => await nodeOfJob() !== name || undefined, {
        what: "the takeover",
      });
      // Longer than a lease, and than an ended node keeps its permits.
      await pause(Math.max(LEASE_MS + 500, JOB_MS - (performance.now() - beganMs)));
      assert.deepEqual([one.started.length, one.stopOrders], [1, []]);
      assert.deepEqual(await one.report(long.token, { kind: "completed" }), ["completed"]);
      const { attempts } = await client.reach(long.jobId, "completed");
      assert.deepEqual(attempts.map(({ outcome }) => outcome), ["ok"]);
    });

    if (!outlived) return;

    await test.step("the job of a worker that dies runs on another one, and then the last", async () => {
      const second = await startOf(one, 1);
      await using two = new HoldingWorker("two", url);
      await one[Symbol.asyncDispose]();
      const diedMs = performance.now();
      for (const index of [0, 1]) {
        const { jobId, token } = await startOf(two, index);
        if (LONG && jobId === second.jobId) {
          assert.ok(performance.now() - diedMs < LEASE_MS + 2_000);
        }
        assert.equal(two.started.length, index + 1);
        assert.deepEqual(await two.report(token, { kind: "completed" }), ["completed"]);
      }
      const { attempts } = await client.reach(second.jobId, "completed");
      assert.deepEqual(attempts.map(({ outcome }) => outcome), ["lost", "ok"]);
    });
  },
);
