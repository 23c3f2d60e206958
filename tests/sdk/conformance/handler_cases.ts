/**
 * HandlerCases: what handlers can do. All cases of a language run at once on one worker.
 * @module
 */
import assert from "node:assert/strict";
import { type Program, until } from "./program.ts";
import {
  type Action,
  AWKWARD,
  caught,
  CHECKPOINT,
  CONTEXT,
  FAIL,
  FAIL_FIRST,
  outcomes,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  value,
} from "./scene.ts";

interface Context {
  readonly jobId: string;
  readonly attempt: number;
  readonly idempotencyKey: string;
  readonly fence: number;
  readonly scheduledForMs: number;
  readonly lastCheckpoint: unknown;
  readonly parents: Readonly<Record<string, { readonly state: string; readonly result: unknown }>>;
}

const TOO_LARGE_RESULT = /the result .* 2097152 bytes of JSON \(limits\.valueKiB\).* has 2100004/;
const TOO_LARGE: Action = { op: "repeat", text: "x", times: 2_100_000 };

const texts = (worker: Program, id: string) => worker.said(id).map(({ text }) => text);

function submit(scene: Scene, payload: unknown, options: object = {}): Action {
  return { op: "submit", name: scene.name("echo"), payload, ...options };
}

export const HANDLER_CASES: Record<string, (scene: Scene, worker: Program) => Promise<void>> = {
  async "results keep large integers and Unicode"(scene) {
    for (const payload of [AWKWARD, null, "é😀".repeat(30_000), 9007199254740993n]) {
      const job = await scene.ends(await scene.submit("echo", payload));
      assert.deepEqual(job.result, payload);
      assert.deepEqual(outcomes(job), ["ok"]);
    }
  },

  async "a failed attempt is retried, and the context describes each"(scene, worker) {
    const id = await scene.script([say("start"), FAIL_FIRST, CONTEXT]);
    const job = await scene.ends(id);
    assert.deepEqual(outcomes(job), ["error", "ok"]);
    const { name, message } = job.attempts[0]!.error!;
    assert.deepEqual({ name, message }, { name: "Flaky", message: "try again" });
    const [{ fence, scheduledForMs, ...context }] = job.result as [Context];
    const expected = { attempt: 2, idempotencyKey: id, lastCheckpoint: null, parents: {} };
    assert.deepEqual(context, { jobId: id, ...expected });
    assert.ok(fence > (await worker.says(id, "start")).fence);
    assert.ok(scheduledForMs >= Date.parse(job.createdAt) - 1_000);
    assert.ok(scheduledForMs <= Date.parse(job.finishedAt!));
  },

  async "a job fails when its attempts are used up"(scene) {
    const job = await scene.ends(await scene.script([{ ...FAIL, message: "ошибка 💥" }]), "failed");
    assert.deepEqual(outcomes(job), ["error", "error", "error"]);
    assert.equal(job.error?.message, "ошибка 💥");
  },

  async "an error can forbid retries, by itself or by its name"(scene) {
    const ids = [
      await scene.script([{ ...FAIL, retryable: false }]),
      await scene.script([FAIL], { retry: { attempts: 3, notOn: ["Flaky"] } }),
    ];
    for (const id of ids) assert.deepEqual(outcomes(await scene.ends(id, "failed")), ["error"]);
  },

  async "an error can say when to retry"(scene) {
    const id = await scene.script([{ ...FAIL, retryAfterMs: 600_000 }]);
    const job = await scene.reach(id, ({ state }) => state === "retrying");
    const delayMs = Date.parse(job.runAt) - Date.parse(job.attempts[0]!.finishedAt);
    assert.ok(delayMs > 590_000 && delayMs < 700_000, `retried after ${delayMs} ms`);
  },

  async "a result that is too large fails the job at once"(scene) {
    for (const times of [2_100_000, 8_000_000]) {
      const job = await scene.ends(await scene.script([{ ...TOO_LARGE, times }]), "failed");
      assert.deepEqual(outcomes(job), ["error"]);
      assert.match(job.error!.message, times < 4e6 ? TOO_LARGE_RESULT : /limits\.valueKiB/);
    }
  },

  async "steps run once, also when their keys share a name"(scene, worker) {
    const id = await scene.script([
      { ...step("send", say("one"), value(AWKWARD)), key: "1" },
      { ...step("send", say("two"), value(2)), key: "2" },
      { ...step("send", say("three"), FAIL_FIRST, value(3)), key: "3" },
    ]);
    assert.deepEqual((await scene.ends(id)).result, [[AWKWARD], [2], [3]]);
    assert.deepEqual(texts(worker, id), ["one", "two", "three", "three"]);
  },

  async "a step that is too large throws in the handler"(scene) {
    const job = await scene.ends(await scene.script([caught(step("large", TOO_LARGE))]));
    assert.deepEqual(job.result, ["caught"]);
  },

  async "jobs that a handler submits are created once, also from steps"(scene) {
    const job = await scene.ends(
      await scene.script([
        submit(scene, AWKWARD),
        step("outer", submit(scene, "outer"), step("inner", submit(scene, "inner"))),
        step("around", caught(step("throws", submit(scene, "thrown"), FAIL))),
        FAIL_FIRST,
        submit(scene, "keyed", { key: "k" }),
      ]),
    );
    const returned = (job.result as unknown[]).flat(Infinity).filter((id) => id !== "caught");
    const children = await Array.fromAsync(returned, (id) => scene.ends(id as string));
    assert.deepEqual(children.map(({ result }) => result), [AWKWARD, "outer", "inner", "keyed"]);
    const others = job.submitted.filter((id) => !returned.includes(id));
    assert.deepEqual([job.submitted.length, others.length], [5, 1]);
    assert.equal((await scene.ends(others[0]!)).result, "thrown");
  },

  async "a handler's submission takes options"(scene) {
    const queue = `${scene.queue}-later`;
    const id = await scene.script([submit(scene, 1, { queue, delayMs: 600_000 })]);
    const child = await scene.job(((await scene.ends(id)).result as string[])[0]!);
    assert.deepEqual([child.state, child.queue], ["scheduled", queue]);
    assert.ok(Date.parse(child.runAt) > Date.now() + 500_000);
  },

  async "a refused submission fails the job, even if that is caught"(scene) {
    const invalid = submit(scene, 2, { queue: "orrery.reserved" });
    const job = await scene.ends(await scene.script([submit(scene, 1), caught(invalid)]), "failed");
    assert.deepEqual([job.error?.name, job.attempts.length], ["SubmissionRefused", 1]);
    assert.deepEqual(job.submitted, []);
  },

  async "postponing uses no attempt, and keeps steps and the checkpoint"(scene, worker) {
    const id = await scene.script([
      { ...step("once", say("once")), key: "1" },
      { op: "checkpoint", value: AWKWARD, fresh: true },
      { op: "postpone", ms: 1_500, fresh: true },
      CONTEXT,
    ], { retry: { attempts: 1 } });
    const job = await scene.ends(id);
    const [, context] = job.result as [unknown, Context];
    assert.deepEqual([context.attempt, context.lastCheckpoint], [1, AWKWARD]);
    assert.deepEqual([outcomes(job), texts(worker, id)], [["interrupted", "ok"], ["once"]]);
    const [first, second] = job.attempts;
    assert.ok(Date.parse(second!.startedAt) - Date.parse(first!.startedAt) >= 1_500);
  },

  async "the next attempt gets the last checkpoint"(scene) {
    const last = { op: "checkpoint", value: { row: 2 } };
    const job = await scene.ends(await scene.script([CONTEXT, CHECKPOINT, last, FAIL_FIRST]));
    assert.deepEqual((job.result as [Context])[0].lastCheckpoint, { row: 2 });
  },

  async "log lines are stored in their order before the job ends"(scene) {
    const lines = Array.from({ length: 120 }, (_, at) => `line ${at} ✓`);
    const id = await scene.script(lines.map((text) => ({ op: "log", text })));
    await scene.ends(id);
    assert.deepEqual(await scene.log(id), lines);
  },

  async "progress shows while the job runs, and cancelling stops the handler"(scene, worker) {
    const progress = (percent: number) => ({ op: "progress", percent });
    const id = await scene.script([progress(10), progress(40), UNTIL_STOPPED]);
    await scene.reach(id, (job) => job.state === "running" && job.progress === 40);
    await scene.api("DELETE", `/job/${id}`);
    await worker.says(id, "stopped");
    assert.deepEqual(outcomes(await scene.ends(id, "cancelled")), ["cancelled"]);
  },

  async "a job keeps the progress that it reports just before its end"(scene) {
    const id = await scene.script([80, 100].map((percent) => ({ op: "progress", percent })));
    assert.equal((await scene.ends(id)).progress, 100);
  },

  async "a job in a flow gets the results of its parents"(scene) {
    const { queue } = scene;
    const child = { name: scene.name("script"), queue, payload: { do: [CONTEXT] } };
    await scene.api("POST", "/flow", {
      id: queue,
      jobs: [
        { key: "parent", job: { name: scene.name("echo"), queue, payload: AWKWARD } },
        { key: "child", job: child, dependsOn: ["parent"] },
      ],
    });
    await until(
      async () => (await scene.api<{ state: string }>("GET", `/flow/${queue}`)).state !== "running",
      () => "the end of the flow",
    );
    const [{ parents }] = (await scene.ends(`${queue}/child`)).result as [Context];
    assert.deepEqual([parents.parent?.state, parents.parent?.result], ["completed", AWKWARD]);
  },

  async "a handler's declared queue applies to jobs that name none"(scene) {
    const options = { queue: undefined, timeout: "1h" };
    const job = await scene.ends(await scene.submit("declared", { do: [] }, options));
    assert.equal(job.queue, scene.queue);
  },

  async "a handler's declared schedule exists, and its jobs run"(scene) {
    const id = scene.name("scheduled");
    type Page = { schedules: { id: string; nextAt: string }[] };
    const { nextAt } = await until(
      async () => (await scene.api<Page>("GET", `/schedules?name=${id}`)).schedules[0],
      () => `the schedule ${id}`,
    );
    assert.match(nextAt, /-01-01T03:00:00/);
    const { jobId } = await scene.api<{ jobId: string }>("POST", `/schedule/${id}/trigger`);
    assert.equal((await scene.ends(jobId)).queue, scene.queue);
  },

  async "the worker is listed with what its handlers declare"(scene, { pid }) {
    type Listed = { pid: number; sdk: string; handlers: { name: string; queue?: string }[] };
    const listed = await until(async () => {
      const { workers } = await scene.api<{ workers: Listed[] }>("GET", "/workers");
      return workers.find((worker) => worker.pid === pid);
    }, () => "the worker in the list");
    assert.match(listed.sdk, /^orrery-\w+\/\d/);
    const declared = listed.handlers.find(({ name }) => name === scene.name("declared"));
    assert.deepEqual([listed.handlers.length, declared?.queue], [4, scene.queue]);
  },
};

/** These have short timeouts, so `deadlines_test.ts` runs them. */
export const HANDLER_TIMEOUT_CASES: Record<
  string,
  (scene: Scene, worker: Program) => Promise<void>
> = {
  async "a timeout stops the handler, and counts even if that is caught"(scene, worker) {
    const id = await scene.script([caught(UNTIL_STOPPED)], {
      timeout: "2s",
      retry: { attempts: 1 },
    });
    await worker.says(id, "stopped");
    assert.deepEqual(outcomes(await scene.ends(id, "failed")), ["timeout"]);
  },

  async "progress: an idle timeout stops only a handler that stores nothing"(scene, worker) {
    const pause: Action = { op: "sleep", ms: 1_000 };
    const reports: Action[] = [
      { op: "progress", percent: 1 },
      step("page", pause, { op: "cursor", value: 1 }, pause),
      { op: "checkpoint", value: 1 },
    ];
    const work = reports.flatMap((report) => [pause, report]);
    const id = await scene.script([...work, say("worked"), UNTIL_STOPPED], {
      idleTimeout: "3s",
      retry: { attempts: 1 },
    });
    await worker.says(id, "worked");
    await worker.says(id, "stopped");
    assert.match((await scene.ends(id, "failed")).error!.message, /idleTimeout of 3000 ms/);
  },

  async "progress: a long replay that reports it outlasts the idle timeout"(scene) {
    const work = [1, 2, 3, 4].flatMap((percent): Action[] => [
      { op: "sleep", ms: 1_000 },
      { op: "progress", percent },
    ]);
    const id = await scene.script([...work, { op: "wait", kind: "signal", signal: "go" }], {
      idleTimeout: "3s",
      retry: { attempts: 1 },
    });
    await scene.reach(id, (job) => job.state !== "running" && job.progress === 4);
    await scene.api("POST", `/job/${id}/signal/go`, null);
    await scene.ends(id);
  },

  async "progress: a failure or a timeout no longer counts once its step has succeeded"(scene) {
    const ends: Action[] = [FAIL, UNTIL_STOPPED, FAIL];
    const steps = ends.map((end, at) => step(`step ${at}`, { ...end, attempt: at + 1 }));
    const id = await scene.script(steps, { timeout: "3s", retry: { attempts: 2, base: 0 } });
    assert.deepEqual(outcomes(await scene.ends(id)), ["error", "timeout", "error", "ok"]);
  },

  async "a timeout that the rule `on` leaves out is explained in the job's log"(scene) {
    const id = await scene.script([UNTIL_STOPPED], { timeout: "2s", retry: { on: ["OSError"] } });
    assert.deepEqual(outcomes(await scene.ends(id, "failed")), ["timeout"]);
    assert.match((await scene.log(id)).join("\n"), /is not retried.*add TimeoutError/);
  },

  async "a handler that ignores its timeout is given up after its grace period"(scene) {
    const id = await scene.script([{ op: "ignore", ms: 600_000, attempt: 1 }], {
      timeout: "2s",
      retry: { attempts: 2, backoff: "fixed", base: "1h", max: "1h" },
    });
    await scene.reach(id, (job) => job.state === "retrying");
    // The second attempt may take as long as the machine needs.
    await scene.api("PATCH", `/job/${id}`, { timeout: null });
    await scene.api("POST", `/job/${id}/run`);
    assert.deepEqual(outcomes(await scene.ends(id)), ["timeout", "ok"]);
  },

  async "a handler's declared timeout and retry rules apply"(scene) {
    const job = await scene.ends(await scene.submit("declared", { do: [UNTIL_STOPPED] }), "failed");
    assert.deepEqual(outcomes(job), ["timeout", "timeout"]);
  },
};
