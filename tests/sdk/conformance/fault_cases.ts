/**
 * FaultCases: workers that stop, die, pause, compute, or lose their connection or their answers.
 * @module
 */
import assert from "node:assert/strict";
import { FINAL_STATES } from "../../support/client.ts";
import { pause } from "../../support/eventually.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { LONG } from "../../support/test_length.ts";
import { type Program, until } from "./program.ts";
import {
  type Action,
  CHECKPOINT,
  CONTEXT,
  FAIL,
  KEYS,
  ONCE,
  outcomes,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
} from "./scene.ts";

const LEASE_MS = 4_000;
const SHORT_LEASE = { leaseMs: LEASE_MS };

function assertSoon(sinceMs: number, atMs: number): void {
  const tookMs = Math.round(atMs - sinceMs);
  if (LONG) assert.ok(tookMs <= LEASE_MS + 2_000, `the job ran again after ${tookMs} ms`);
}

/** A worker that gets no jobs until it is let in, so that the first ones go to another. */
async function standby(scene: Scene): Promise<{ worker: Program; letIn(): void }> {
  const balancer = await scene.balancer();
  balancer.refuses = ({ body }) => JSON.parse(body).poll === undefined ? undefined : 503;
  const worker = await scene.worker({ ...SHORT_LEASE, url: balancer.url });
  return { worker, letIn: () => balancer.refuses = () => undefined };
}

/**
 * `victim` fails while it runs jobs, and they must complete once, on another worker. If it recovers,
 * half of its handlers return and half must be stopped; neither may change a job.
 */
async function failOver(
  scene: Scene,
  victim: Program,
  { fail, recover }: { fail(): void; recover?(): void },
): Promise<void> {
  const rescuer = await standby(scene);
  const child = { op: "submit", name: scene.name("echo"), payload: null };
  const submits = { ...step("submit", child), key: "1" };
  const returnsAfterMs = recover === undefined ? 600_000 : LEASE_MS * 1.5;
  const waits: Action[] = [UNTIL_STOPPED, { op: "ignore", ms: returnsAfterMs }];
  const ids = await Promise.all(
    [...waits, ...waits, ...waits].map((wait) =>
      scene.script([CONTEXT, submits, CHECKPOINT, say("start"), { ...wait, fresh: true }])
    ),
  );
  for (const id of ids) await victim.says(id, "start");
  fail();
  const failedMs = performance.now();
  rescuer.letIn();
  for (const id of ids) assertSoon(failedMs, (await rescuer.worker.says(id, "start")).atMs);
  const jobs = await Array.fromAsync(ids, (id) => scene.ends(id));
  for (const job of jobs) await scene.ends(job.submitted[0]!);

  if (recover !== undefined) {
    rescuer.worker.signal("SIGTERM");
    assert.equal(await rescuer.worker.exit(), 0);
    recover();
    for (const id of ids.filter((_, at) => at % 2 === 0)) await victim.says(id, "stopped");
    await scene.ends(await scene.submit("script", { do: [] }));
    victim.signal("SIGTERM");
    assert.equal(await victim.exit(), 0);
  }
  for (const id of ids) {
    const job = await scene.job(id);
    assert.deepEqual(outcomes(job), ["lost", "ok"]);
    const fences = rescuer.worker.said(id).map(({ fence }) => fence);
    assert.deepEqual([(job.result as [{ fence: number }])[0].fence], fences);
  }
  const children = (await scene.jobs()).filter(({ name }) => name === child.name);
  assert.equal(children.length, ids.length);
}

export const FAULT_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "reports count once although they are refused or their answers dropped"(scene) {
    const balancer = await scene.balancer();
    const isFirstOfKind = (seen: Set<string>, body: string) => {
      const { size } = seen;
      for (const { kind } of JSON.parse(body).reports ?? []) seen.add(kind);
      return seen.size > size;
    };
    const [refused, dropped] = [new Set<string>(), new Set<string>()];
    balancer.refuses = ({ body }) => isFirstOfKind(refused, body) ? 502 : undefined;
    balancer.drops = ({ body }) => isFirstOfKind(dropped, body);
    const worker = await scene.worker({ url: balancer.url });
    const child = { op: "submit", name: scene.name("echo"), payload: null };
    const id = await scene.script([{ op: "log", text: "one line" }, step("s", say("ran"), child)]);
    const job = await scene.ends(id);
    worker.signal("SIGTERM");
    assert.equal(await worker.exit(), 0);
    assert.deepEqual([outcomes(job), job.submitted.length, worker.said(id).length], [["ok"], 1, 1]);
    assert.deepEqual(await scene.log(id), ["one line"]);
    // The step's start goes along with another report, if one leaves while it runs.
    dropped.delete("begun");
    assert.deepEqual([...dropped].sort(), ["completed", "log", "step", "submit"]);
  },

  async "a stopping worker gives back the jobs that take too long"(scene) {
    const worker = await scene.worker({ stopMs: 300 });
    const ids = await Array.fromAsync(
      [UNTIL_STOPPED, { op: "ignore", ms: 600_000 }],
      (wait) =>
        scene.script([CHECKPOINT, say("start"), { ...wait, fresh: true }], {
          retry: { attempts: 1 },
        }),
    );
    for (const id of ids) await worker.says(id, "start");
    worker.signal("SIGTERM");
    assert.equal(await worker.exit(), 0);
    await worker.says(ids[0]!, "stopped");
    const lines = worker.errors.split("\n").filter((line) => line.includes("was interrupted"));
    for (const id of ids) assert.ok(lines.some((line) => line.includes(id)), worker.errors);
    await scene.worker();
    for (const id of ids) assert.deepEqual(outcomes(await scene.ends(id)), ["interrupted", "ok"]);
  },

  async "a worker keeps to its concurrency and its queues"(scene) {
    const elsewhere = await scene.script([], { queue: `${scene.queue}-other` });
    const ids = await Array.fromAsync([1, 2, 3], () => scene.script([say("start"), UNTIL_STOPPED]));
    const worker = await scene.worker({ concurrency: 2 });
    const started = () => ids.filter((id) => worker.said(id).length > 0);
    await until(() => started().length >= 2, () => "two jobs start");
    await pause(500);
    assert.equal((await scene.jobs()).filter(({ state }) => state === "running").length, 2);
    await scene.api("DELETE", `/job/${started()[0]}`);
    await until(() => started().length === 3, () => "the third job starts in the free slot");
    assert.equal((await scene.job(elsewhere)).state, "pending");
  },

  async "a worker with a key that may not work fails to start"(scene) {
    const worker = scene.launch({ key: KEYS.user });
    assert.equal(await worker.exit(), 1);
    assert.ok(!worker.errors.includes(KEYS.user), "the error shows the key");
  },
};

/** These have short leases, so `deadlines_test.ts` runs them. */
export const LEASE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "a job that ends its worker's process fails, and its 50 neighbours don't"(scene) {
    const once = { retry: { attempts: 1 } };
    const killer = await scene.script([{ op: "crash" }], once);
    const others = await Promise.all(Array.from(
      { length: 50 },
      (_, at) => scene.script([{ op: "sleep", ms: at % 2 * 400 }], once),
    ));
    const launch = () => scene.launch({ leaseMs: 1_000, concurrency: 60 });
    let worker = launch();
    await until(async () => {
      if (worker.hasExited) worker = launch();
      return FINAL_STATES.has((await scene.job(killer)).state);
    }, () => `the end of the job that crashes\n${worker.errors}`);
    const { error } = await scene.ends(killer, "failed");
    assert.match(error?.message ?? "", /probably ends its worker's process/);
    if (worker.hasExited) launch();
    for (const id of others) await scene.ends(id);
  },

  async "a caught error stays if the worker dies at the start of the fallback"(scene) {
    const card = { op: "try", do: [step("card", say("card"), FAIL)] };
    const id = await scene.script([card, step("bank", say("bank"), { op: "crash" })]);
    const workers = [scene.launch(SHORT_LEASE)];
    const said = () => workers.flatMap((worker) => worker.said(id).map(({ text }) => text));
    await until(() => {
      if (workers.at(-1)!.hasExited) workers.push(scene.launch(SHORT_LEASE));
      return said().length >= 3;
    }, () => `a second attempt after ${said()}`);
    assert.deepEqual(said().slice(0, 3), ["card", "bank", "bank"]);
  },

  async "the jobs of a killed worker run elsewhere"(scene) {
    const victim = await scene.worker(SHORT_LEASE);
    await failOver(scene, victim, { fail: () => victim.signal("SIGKILL") });
    await victim.exit();
  },

  async "the jobs of a worker that is paused past its lease complete once"(scene) {
    const victim = await scene.worker(SHORT_LEASE);
    await failOver(scene, victim, {
      fail: () => victim.signal("SIGSTOP"),
      recover: () => victim.signal("SIGCONT"),
    });
  },

  async "the jobs of a worker that is cut off complete once"(scene) {
    const { port } = await scene.balancer();
    await using cable = new TcpProxy(() => port);
    const victim = await scene.worker({ ...SHORT_LEASE, url: `http://127.0.0.1:${cable.port}` });
    await failOver(scene, victim, { fail: () => cable.cut(), recover: () => cable.heal() });
  },

  async "at-most-once jobs run once although answers to polls are dropped"(scene) {
    const balancer = await scene.balancer();
    const droppedMs = new Map<string, number>();
    balancer.drops = (_, answer) => {
      const attempts: { jobId: string }[] = JSON.parse(answer).attempts ?? [];
      const first = attempts.filter(({ jobId }) => !droppedMs.has(jobId));
      for (const { jobId } of first) droppedMs.set(jobId, performance.now());
      return first.length > 0;
    };
    const worker = await scene.worker({ url: balancer.url, ...LONG && SHORT_LEASE });
    const ids = await Promise.all(
      Array.from({ length: 6 }, () => scene.script([say("start")], ONCE)),
    );
    for (const id of ids) {
      await scene.ends(id);
      assertSoon(droppedMs.get(id)!, (await worker.says(id, "start")).atMs);
      assert.equal(worker.said(id).length, 1);
    }
    assert.equal(droppedMs.size, ids.length);
  },

  async "a large job whose transfer outlasts the lease runs once"(scene) {
    const balancer = await scene.balancer();
    const heartbeats = () => balancer.seen.filter(({ body }) => JSON.parse(body).heartbeat).length;
    balancer.delays = (answer) => {
      if (answer.length < 300_000) return undefined;
      // There are four in a lease.
      const enough = heartbeats() + 6;
      return until(() => heartbeats() >= enough, () => "heartbeats during the transfer");
    };
    await scene.worker({ ...SHORT_LEASE, url: balancer.url });
    const id = await scene.submit("echo", "x".repeat(1_000_000), ONCE);
    assert.deepEqual(outcomes(await scene.ends(id)), ["ok"]);
  },

  async "a handler that computes for twice the lease keeps its job"(scene) {
    const worker = await scene.worker(SHORT_LEASE);
    const id = await scene.script([say("start"), { op: "compute", ms: LEASE_MS * 2 }], ONCE);
    await worker.says(id, "start");
    // The worker's waiting poll gets this job, and may be unable to read the answer.
    const meanwhile = await scene.script([say("start")], ONCE);
    assert.deepEqual(outcomes(await scene.ends(id)), ["ok"]);
    await scene.ends(meanwhile);
    assert.deepEqual([worker.said(id).length, worker.said(meanwhile).length], [1, 1]);
  },

  async "a stopping worker finishes its jobs, past the lease, and takes no more"(scene) {
    const worker = await scene.worker(SHORT_LEASE);
    const id = await scene.script([say("start"), { op: "sleep", ms: LEASE_MS * 1.5 }]);
    await worker.says(id, "start");
    worker.signal("SIGTERM");
    const listed = async () => {
      type Listed = { workers: { pid: number; state: string }[] };
      const { workers } = await scene.api<Listed>("GET", "/workers");
      return workers.find(({ pid }) => pid === worker.pid);
    };
    await until(async () => (await listed())?.state !== "working", () => "the state stopping");
    const late = await scene.script([say("start")]);
    assert.equal(await worker.exit(), 0);
    assert.deepEqual(outcomes(await scene.job(id)), ["ok"]);
    assert.deepEqual([(await scene.job(late)).state, worker.said(late)], ["pending", []]);
    await until(async () => await listed() === undefined, () => "the worker leaves the list");
  },
};
