/**
 * StepCases: what a worker tells about its steps and its job's status, and the keys that an attempt brings.
 * @module
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { until } from "./program.ts";
import { failFanOut } from "./fan_out_repair.ts";
import {
  type Action,
  caught,
  CURRENT,
  FAIL,
  FAIL_FIRST,
  fresh,
  type Job,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  work,
} from "./scene.ts";
import { call, signal, sleep } from "./wait_cases.ts";
import { type Report, reportsOf, requestsOf, watchedWorker } from "./watched_worker.ts";

const BUSY_MS = 300;
/** Timers and clocks round. */
const SLACK_MS = 10;
const BUSY: Action = { op: "ignore", ms: BUSY_MS };
const status = (value: unknown): Action => ({ op: "status", value });

interface Entry {
  readonly name: string;
  readonly state: string;
  readonly startedAt: string;
  readonly endedAt: string;
}

async function timelineOf(scene: Scene, id: string): Promise<Entry[]> {
  return (await scene.api<{ entries: Entry[] }>("GET", `/job/${id}/timeline`)).entries;
}

const statusOf = (job: Job) => (job as Job & { status: unknown }).status;

export const STEP_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "attempt: the timeline has the durations of steps, also of one whose error is stored later"(
    scene,
  ) {
    const balancer = await watchedWorker(scene);
    const id = await scene.script([caught(step("a", BUSY, FAIL)), BUSY, step("b", BUSY)]);
    await scene.ends(id);
    const entries = await timelineOf(scene, id);
    const isLong = (ms: number) => ms >= BUSY_MS - SLACK_MS;
    assert.deepEqual(
      entries.map((one) => [one.name, isLong(Date.parse(one.endedAt) - Date.parse(one.startedAt))]),
      [["a", true], ["b", true]],
    );
    assert.ok(isLong(reportsOf(balancer, id, "step")[0]!.agoMs!), "a ended long before its report");
  },

  async "attempt: steps that run now are shown side by side, at no request of their own"(scene) {
    const balancer = await watchedWorker(scene);
    const branches = ["1", "2"].map((key) => [{ ...step("send", UNTIL_STOPPED), key }]);
    const id = await scene.script([work("load"), { op: "parallel", branches }]);
    let shown = "";
    await until(async () => {
      const entries = await timelineOf(scene, id);
      shown = entries.map(({ name, state }) => `${name.split(" ")[0]} ${state}`).join();
      return shown === "load completed,send running,send running";
    }, () => `running steps in ${shown}`);
    await scene.api("DELETE", `/job/${id}`);
    await scene.ends(id, "cancelled");
    const isAlone = ({ reports, isHeartbeat }: { reports: Report[]; isHeartbeat: boolean }) =>
      !isHeartbeat && reports.every(({ kind }) => kind === "begun");
    assert.deepEqual(requestsOf(balancer, id).filter(isAlone), []);
  },

  async "attempt: a rerun keeps the child that was called beside its step, and no later one"(
    scene,
  ) {
    const worker = await scene.worker();
    const call = (text: string): Action => ({
      op: "wait",
      kind: "call",
      name: scene.name("script"),
      as: text,
      payload: { do: [say(text)] },
    });
    const beside = { op: "beside", of: [call("charge")], do: [work("tax")] };
    const id = await scene.script([work("check"), beside, call("ship")]);
    await scene.ends(id);
    await scene.api("POST", `/job/${id}/retry`, { fromStep: "tax" });
    await scene.ends(id);
    await worker.says(await scene.script([say("last")]), "last");
    const ran = worker.said(id, { descendants: true }).map(({ text }) => text);
    assert.deepEqual(ran.sort(), ["charge", "check", "ship", "ship", "tax", "tax"]);
  },

  async "attempt: the repair of a fan-out runs only its failed items"(scene) {
    const repair = await failFanOut(scene);
    assert.deepEqual(await repair(), []);
  },

  async "attempt: a rerun discards what followed its step, although a checkpoint has skipped that"(
    scene,
  ) {
    const worker = await scene.worker();
    const skipped = [work("tax", "1"), { op: "checkpoint", value: 1 }].map(fresh);
    const id = await scene.script([...skipped, FAIL_FIRST, work("ship", "1")]);
    await scene.ends(id);
    await scene.api("POST", `/job/${id}/retry`, { fromStep: "tax" });
    await scene.ends(id);
    await worker.says(await scene.script([say("last")]), "last");
    assert.deepEqual(worker.said(id).map(({ text }) => text), ["tax1", "ship1", "tax1", "ship1"]);
  },

  async "attempt: a postponed job begins a cooldown of its key or its queue, also from a step"(
    scene,
  ) {
    await scene.worker();
    const postpone = (pause: string) => ({ op: "postpone", ms: 3_600_000, pause });
    for (
      const [action, kind] of [[postpone("key"), "tenant"], [
        step("call", postpone("queue")),
        "queue",
      ]] as const
    ) {
      const id = await scene.script([action], { concurrencyKey: kind });
      await scene.reach(id, ({ state, attempts }) => state === "scheduled" && attempts.length > 0);
      const reason = RegExp(`^${kind} .* is paused until .* by job ${id}$`);
      // The other node hears of it a moment later.
      await until(async () => {
        const next = await scene.script([], { concurrencyKey: kind });
        const { waiting } = await scene.api<{ waiting?: { detail: string } }>(
          "GET",
          `/job/${next}`,
        );
        return reason.test(waiting?.detail ?? "");
      }, () => `a job that waits for ${reason}`);
    }
  },

  async "attempt: a cooldown begins while another step is still running"(scene) {
    await scene.worker();
    const refusal = { op: "postpone", ms: 3_600_000, pause: "queue" };
    const id = await scene.script([{
      op: "parallel",
      branches: [
        [step("slow", say("begun"), UNTIL_STOPPED)],
        [step("refused", { op: "hear", text: "begun" }, refusal)],
      ],
    }]);
    await until(
      async () => JSON.stringify(await scene.api("GET", "/pauses")).includes(`"job":"${id}"`),
      () => "the cooldown",
    );
    assert.equal((await scene.api<Job>("GET", `/job/${id}`)).state, "running");
    await scene.api("DELETE", `/job/${id}`);
  },

  async "attempt: only a heartbeat has the starts of steps that succeed one after another"(scene) {
    const balancer = await watchedWorker(scene);
    const id = await scene.script(["a", "b", "c", "d"].map((name) => work(name)));
    await scene.ends(id);
    const first = requestsOf(balancer, id).find(({ reports }) =>
      reports.some(({ kind }) => kind === "begun")
    );
    assert.ok(first?.isHeartbeat ?? true, JSON.stringify(first));
    assert.equal(reportsOf(balancer, id, "step").length, 4);
  },

  async "attempt: a step that has failed its job is shown, and is reported with the end"(scene) {
    const balancer = await watchedWorker(scene);
    const id = await scene.script([step("pay", { ...FAIL, retryable: false })]);
    await scene.ends(id, "failed");
    assert.deepEqual((await timelineOf(scene, id)).map(({ name, state }) => [name, state]), [[
      "pay",
      "failed",
    ]]);
    const last = requestsOf(balancer, id).at(-1)!.reports.map(({ kind }) => kind);
    const isWithEnd = `${last.slice(-2)}` === "begun,failed";
    const byHeartbeat = requestsOf(balancer, id).some((one) => one.isHeartbeat);
    assert.ok(isWithEnd || byHeartbeat, `${last}`);
  },

  "attempt: stepKeys keeps the idempotency key of the steps that it names": (scene) =>
    hasStepKeys(scene, {}),

  "attempt: otherStepsKey keeps the idempotency key of the other steps": (scene) =>
    hasStepKeys(scene, { otherStepsKey: "first" }),

  async "attempt: neither a replay nor a retry sets the status back"(scene) {
    const balancer = await watchedWorker(scene);
    const actions = [
      ...[status(1), work("a"), status(2), sleep(1), status(3), step("b", status(4))],
      ...[FAIL_FIRST, signal("go"), status(5)],
    ];
    const id = await scene.script(actions);
    const waiting = await scene.reach(
      id,
      (job) =>
        JSON.stringify((job as Job & { waitingFor: unknown }).waitingFor ?? []).includes('"go"'),
    );
    assert.equal(statusOf(waiting), 4);
    await scene.api("POST", `/job/${id}/signal/go`, null);
    assert.equal(statusOf(await scene.ends(id)), 5);
    const sent = reportsOf(balancer, id, "status").map(({ value }) => value);
    assert.deepEqual(sent, sent.toSorted());
  },

  async "attempt: a retry takes back the status of a catch, and no other"(scene) {
    await scene.worker();
    const guarded = (one: Action): Action => ({
      op: "rethrow",
      do: [one],
      catch: [status("error")],
    });
    const [once, ship] = [{ ...status("kept"), attempt: 1 }, step("ship", FAIL_FIRST)];
    const scripts = [[guarded(ship)], [work("a"), guarded(ship)], [once, guarded(ship)], [
      once,
      ship,
    ]];
    const jobs = await Promise.all(scripts.map(async (one) => scene.ends(await scene.script(one))));
    assert.deepEqual(jobs.map(statusOf), [null, null, "kept", "kept"]);

    const child = call(scene, "script", { do: [{ ...FAIL_FIRST, retryable: false }] });
    const id = await scene.script([guarded(child)]);
    assert.equal(statusOf(await scene.ends(id, "failed")), "error");
    await scene.api("POST", `/job/${id}/retry`);
    assert.equal(statusOf(await scene.ends(id)), null);
  },

  async "attempt: a status between two waits that have ended together is set"(scene) {
    await scene.worker();
    const id = await scene.script([status(1), {
      op: "beside",
      of: [sleep(2)],
      do: [sleep(1), status(2)],
    }]);
    assert.equal(statusOf(await scene.ends(id)), 2);
  },

  async "attempt: a job that fails keeps its last status, and one that is too long is ignored"(
    scene,
  ) {
    await scene.worker();
    const last = { stage: "Größe 🔑", rows: [1, null] };
    const id = await scene.script([status("first"), status(last), status("x".repeat(1_024)), {
      ...FAIL,
      retryable: false,
    }]);
    assert.deepEqual(statusOf(await scene.ends(id, "failed")), last);
    assert.match(`${await scene.log(id)}`, /the status is ignored: /);
  },

  async "attempt: a handler knows its job's concurrency key"(scene) {
    await scene.worker();
    for (const concurrencyKey of ["acme", undefined]) {
      const id = await scene.script([{ op: "concurrencyKey" }], { concurrencyKey });
      assert.deepEqual((await scene.ends(id)).result, [concurrencyKey ?? ""]);
    }
  },

  async "attempt: a signal with a key goes to the wait with that key"(scene) {
    const [worker, client] = [await scene.worker(), scene.client()];
    const keys = ["refund", "ü & ?/#"];
    const id = await scene.script([say("asked"), {
      op: "all",
      of: keys.map((key) => signal("approval", { key })),
    }]);
    await worker.says(id, "asked");
    for (const key of keys.toReversed()) {
      const answer = await client.call({ call: "signal", id, name: "approval", payload: key, key });
      assert.deepEqual(answer, { ok: null });
    }
    assert.deepEqual((await scene.ends(id)).result, [keys.map((body) => ({ body }))]);
  },
};

async function hasStepKeys(scene: Scene, fields: { readonly otherStepsKey?: string }) {
  await watchedWorker(scene, {
    stepKeys: [{ name: "kept [key 7]", turn: 1, idempotencyKey: "earlier" }],
    ...fields,
  });
  const id = await scene.script([{ ...step("kept", CURRENT), key: "7" }, step("other", CURRENT)]);
  const of = (key: string, name: string) => [{
    cursor: null,
    idempotencyKey: createHash("sha256").update(`${key}\n1\n${name}`).digest("hex").slice(0, 32),
  }];
  assert.deepEqual((await scene.ends(id)).result, [
    of("earlier", "kept [key 7]"),
    of(fields.otherStepsKey ?? id, "other"),
  ]);
}
