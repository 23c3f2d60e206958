/**
 * ReplayCases: keys, cursors, a step's options, and the broken rules that hold a job. rules/ has the other rules of replays.
 *
 * A script's second attempt stands for new code.
 * @module
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type Program, until } from "./program.ts";
import {
  type Action,
  caught,
  CHECKPOINT,
  CONTEXT,
  CURRENT,
  cursor,
  FAIL,
  FAIL_FIRST,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  work,
} from "./scene.ts";
import { call, rescued, signal, sleep } from "./wait_cases.ts";

const before = (action: Action): Action => ({ ...action, attempt: 1 });

/** Waits until the job has said so much, and checks that it has said nothing else. */
async function hasSaid(worker: Program, id: string, texts: readonly string[]): Promise<void> {
  const said = () => worker.said(id).map(({ text }) => text);
  await until(() => said().length >= texts.length, () => `${texts} after ${said()}`);
  assert.deepEqual(said(), texts);
}

/** Waits until the job is held for a broken rule, which can't be accepted, and cancels it. */
async function isHeld(scene: Scene, id: string): Promise<void> {
  const job = await scene.reach(
    id,
    ({ error, finishedAt }) => error?.name === "ReplayMismatchError" || finishedAt !== null,
  );
  const error = job.error as { name: string; details?: { change?: string } } | null;
  assert.deepEqual(
    [error?.name, error?.details?.change, job.finishedAt],
    ["ReplayMismatchError", undefined, null],
  );
  await scene.api("DELETE", `/job/${id}`);
}

export const REPLAY_CASES: Record<string, (scene: Scene, worker: Program) => Promise<void>> = {
  async "with keys, the order of steps and calls doesn't matter"(scene, worker) {
    const item = (key: string) => [work("pay", key), call(scene, "echo", key, { key })];
    const actions = [
      ...["a", "b"].flatMap(item).map(before),
      FAIL_FIRST,
      ...["c", "b", "a"].flatMap(item),
    ];
    const id = await scene.script(actions);
    const { result } = await scene.ends(id);
    assert.deepEqual(result, [["payc"], "c", ["payb"], "b", ["paya"], "a"]);
    await hasSaid(worker, id, ["paya", "payb", "payc"]);
  },

  async "a broken rule holds the job on its first run, before the step"(scene, worker) {
    const submit = { op: "submit", name: scene.name("echo"), payload: 1 };
    await Promise.all([
      scene.script([work("a", "1"), caught(work("a", "1")), work("b")]),
      scene.script([work("a1"), sleep(1, { key: "1" }), sleep(1, { key: "1" }), work("b")]),
      scene.script([work("a1"), caught(step("a", step("a", say("b"))))]),
      scene.script([work("a1"), step("outer", CURRENT, work("b"))]),
      // The turn of a step inside one with a key would depend on the order of the keys.
      scene.script([work("a1"), { ...step("outer", work("b")), key: "1" }]),
      scene.script([work("a1"), step("outer", submit, cursor(1)), work("b")]),
      scene.script([CONTEXT, work("a", "1"), CHECKPOINT, work("b")]),
      // A checkpoint may skip the entries by which `patched` decides.
      scene.script([CONTEXT, work("a", "1"), { op: "patched", name: "late" }, work("b", "1")]),
      scene.script([CONTEXT, work("a", "1"), sleep(1), work("b", "1")]),
      scene.script([CONTEXT, work("a", "1"), submit, work("b", "1")]),
    ].map(async (submitted) => {
      const id = await submitted;
      await isHeld(scene, id);
      await hasSaid(worker, id, ["a1"]);
    }));
  },

  async "the log tells how to run a failed step again that no retry will"(scene) {
    for (const end of [FAIL, step("mail", FAIL)]) {
      const actions = [caught(step("pay", FAIL)), step("record"), end];
      const id = await scene.script(actions, { retry: { attempts: 1 } });
      await scene.ends(id, "failed");
      assert.equal(
        /failed step "pay" again.*--from-step/.test(`${await scene.log(id)}`),
        end === FAIL,
      );
    }
  },

  async "a signal whose wait a checkpoint skips is not unread"(scene) {
    const id = await scene.script([
      signal("go", { key: "1", fresh: true }),
      CHECKPOINT,
      FAIL_FIRST,
    ]);
    await scene.api("POST", `/job/${id}/signal/go?key=1`, 1);
    await scene.ends(id);
    assert.doesNotMatch(`${await scene.log(id)}`, /unread/);
  },

  async "after a checkpoint, waits with keylessSignals take signals without keys in their order"(
    scene,
  ) {
    const add = (key: string) => signal("add", { key, keylessSignals: true });
    const id = await scene.script([
      { ...add("1"), fresh: true },
      CHECKPOINT,
      ...["2", "3", "4"].map(add),
    ], { delay: "1h" });
    const send = (body: number, query = "") =>
      scene.api("POST", `/job/${id}/signal/add${query}`, body);
    await send(1);
    await send(2);
    await send(4, "?key=4");
    await scene.api("POST", `/job/${id}/run`);
    await until(async () => {
      const job = await scene.api<{ state: string; waitingFor?: object }>("GET", `/job/${id}`);
      return job.state === "scheduled" && JSON.stringify(job.waitingFor ?? []).includes("[key 3]");
    }, () => "the third wait");
    await send(3);
    const { result } = await scene.ends(id);
    assert.deepEqual((result as unknown[]).slice(-3), [{ body: 2 }, { body: 3 }, { body: 4 }]);
    assert.doesNotMatch(`${await scene.log(id)}`, /signal/);
  },

  async "the hold of a wait without a key after a checkpoint names keylessSignals"(scene) {
    const id = await scene.script([{ ...signal("add"), fresh: true }]);
    const { error } = await scene.reach(id, ({ error }) => error !== null);
    assert.match(error!.message, /keyless_?signals/i);
    await isHeld(scene, id);
  },

  async "a signal for a key goes to a successor if a wait took it that nobody awaited"(scene) {
    const actions = [signal("add"), { ...signal("add"), op: "start" }, sleep(1)];
    const job = {
      name: scene.name("script"),
      queue: scene.queue,
      payload: { do: actions },
      unique: { key: scene.queue },
    };
    const { id } = await scene.api<{ id: string }>("POST", "/job", { ...job, delay: "1h" });
    // With this, the successor leaves the signal in its mailbox.
    const payload = { do: [signal("never")] };
    await scene.api(
      "POST",
      "/jobs",
      [1, 2].map((body) => ({ ...job, payload, signal: { name: "add", body } })),
    );
    await scene.api("POST", `/job/${id}/run`);
    await scene.ends(id);
    const { signals } = await scene.api<{ signals: { successor: string } }>("GET", `/job/${id}`);
    // With asyncio, a wait runs only in a task, which receives the signal.
    if (scene.queue.startsWith("python-async-")) {
      assert.match(`${await scene.log(id)}`, /"add" of the job's unique key went to a wait_for/);
      return assert.equal(signals.successor, null);
    }
    const mailbox = await until(async () => {
      const path = `/job/${signals.successor}/timeline`;
      return await scene.api<{ signals: { body: unknown }[] }>("GET", path).catch(() =>
        false as const
      );
    }, () => "the successor");
    assert.deepEqual(mailbox.signals.map(({ body }) => body), [2]);
  },

  async "a signal for a key that a wait takes after the handler has gone on is passed on or named"(
    scene,
  ) {
    const left = { ...signal("left"), op: "start" };
    const send = (name: string) =>
      scene.api<{ id: string }>("POST", "/job", {
        name: scene.name("script"),
        queue: scene.queue,
        payload: { do: [left, sleep(1), signal("go")] },
        unique: { key: `late-${scene.queue}` },
        signal: { name },
      });
    const { id } = await send("other");
    type Job = { waitingFor: { name: string }[] | null; signals: { successor: string | null } };
    const job = () => scene.api<Job>("GET", `/job/${id}`);
    await until(
      async () => !!(await job()).waitingFor?.some(({ name }) => name === "go"),
      () => "its last wait",
    );
    await scene.api("DELETE", `/job/${id}/signal/other`);
    for (const name of ["left", "go"]) await send(name);
    await scene.ends(id);
    const isPassedOn = (await job()).signals.successor !== null;
    const isNamed = /"left" of the job's unique key went to a wait_for in a task/.test(
      `${await scene.log(id)}`,
    );
    const hasTasks = scene.queue.startsWith("python-async-");
    assert.deepEqual({ isPassedOn, isNamed }, { isPassedOn: !hasTasks, isNamed: hasTasks });
  },

  async "the key of a failed step can come again after a checkpoint has skipped a wait"(scene) {
    await scene.ends(
      await scene.script([
        caught({ ...step("sign", FAIL), key: "k" }),
        sleep(1, { key: "round", fresh: true }),
        CHECKPOINT,
        FAIL_FIRST,
        work("pay", "k"),
      ]),
    );
  },

  async "each step has its own cursor and idempotency key"(scene) {
    const id = await scene.script([
      { ...step("größe", CURRENT, cursor({ page: 3 }), FAIL_FIRST), key: "7" },
      step("other", CURRENT, cursor(1), CURRENT),
    ]);
    const of = (name: string, cursor: unknown) => ({
      cursor,
      idempotencyKey: createHash("sha256").update(`${id}\n1\n${name}`).digest("hex").slice(0, 32),
    });
    assert.deepEqual((await scene.ends(id)).result, [
      [of("größe [key 7]", { page: 3 })],
      [of("other", null), of("other", 1)],
    ]);
  },

  async "a step's timeout stops only that step"(scene) {
    const slow = { ...step("slow", UNTIL_STOPPED), timeoutMs: 100 };
    const job = await scene.ends(await scene.script([rescued(slow), work("next")]));
    const [error, next] = job.result as [Error, unknown];
    assert.deepEqual([error.name, next, job.attempt], ["StepTimeoutError", ["next"], 1]);
  },

  async "a short backoff waits in place"(scene, worker) {
    const flaky = { ...step("flaky", say("try"), FAIL), attempts: 3 };
    const id = await scene.script([say("begun"), caught(flaky)]);
    await scene.ends(id);
    await hasSaid(worker, id, ["begun", "try", "try", "try"]);
  },

  async "a call is undone with its child's result, and a retry calls it again"(scene) {
    const undo = { name: scene.name("echo"), queue: scene.queue };
    // The retry gets the call's outcome with an empty id, so the sleep after that is not required.
    const id = await scene.script([
      call(scene, "echo", "seat 12", { undo }),
      sleep(1),
      signal("never", { timeoutMs: 100 }),
      before({ ...FAIL, retryable: false }),
    ]);
    type Entry = { kind: string; state: string; childId: string };
    const children = async (kind: string) =>
      (await scene.api<{ entries: Entry[] }>("GET", `/job/${id}/timeline`)).entries
        .filter((one) => one.kind === kind && one.state === "completed")
        .map(({ childId }) => childId);
    const undoId = await until(async () => (await children("undo"))[0], () => "the undo");
    assert.equal((await scene.job(undoId)).result, "seat 12");
    await scene.api("POST", `/job/${id}/retry`);
    await scene.ends(id);
    assert.equal(new Set(await children("call")).size, 2);
  },
};

/** These have short timeouts, so `deadlines_test.ts` runs them. */
export const REPLAY_TIMEOUT_CASES: Record<
  string,
  (scene: Scene, worker: Program) => Promise<void>
> = {
  async "the job's timeout uses no try of a step that is retried only on other errors"(scene) {
    const picky = { ...step("fetch", before(UNTIL_STOPPED)), attempts: 5, on: ["RateLimited"] };
    const job = await scene.ends(await scene.script([picky], { timeout: "3s" }));
    assert.equal(job.attempt, 2);
  },

  async "the job's timeout uses up a try of a step"(scene, worker) {
    const hanging = { ...step("pay", say("try"), UNTIL_STOPPED), attempts: 1 };
    const id = await scene.script([hanging], { timeout: "2s" });
    assert.equal((await scene.ends(id, "failed")).error?.name, "TimeoutError");
    await hasSaid(worker, id, ["try", "stopped"]);
  },
};
