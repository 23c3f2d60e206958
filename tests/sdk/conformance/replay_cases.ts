/**
 * ReplayCases: keys, cursors, strict handlers, and the mismatches that hold a job.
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
  FAIL,
  FAIL_FIRST,
  type Job,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  value,
} from "./scene.ts";
import { call, rescued, signal, sleep } from "./wait_cases.ts";

const RETRY = { attempts: 3, backoff: "fixed", base: "50ms" };
const CURRENT: Action = { op: "current" };

export const before = (action: Action): Action => ({ ...action, attempt: 1 });
export const after = (action: Action): Action => ({ ...action, attempt: 2 });
const cursor = (value: unknown): Action => ({ op: "cursor", value });
/** A step that says and returns its name and key. */
const work = (name: string, key?: string): Action => {
  const text = name + (key ?? "");
  return { ...step(name, say(text), value(text)), key };
};

function strict(scene: Scene, actions: readonly Action[]): Promise<string> {
  return scene.submit("strict", { do: actions }, { retry: RETRY });
}

/** Waits until the job has said so much, and checks that it has said nothing else. */
async function hasSaid(worker: Program, id: string, texts: readonly string[]): Promise<void> {
  const said = () => worker.said(id).map(({ text }) => text);
  await until(() => said().length >= texts.length, () => `${texts} after ${said()}`);
  assert.deepEqual(said(), texts);
}

/** Waits until the job is held for `change`. Without one, it can't be accepted, and is cancelled. */
export async function isHeld(scene: Scene, id: string, change?: string): Promise<void> {
  const job = await scene.reach(
    id,
    ({ error, finishedAt }) => error?.name === "ReplayMismatchError" || finishedAt !== null,
  );
  const error = job.error as { name: string; details?: { change?: string } } | null;
  assert.deepEqual(
    [error?.name, error?.details?.change, job.finishedAt],
    ["ReplayMismatchError", change, null],
  );
  if (change === undefined) await scene.api("DELETE", `/job/${id}`);
}

async function accepted(scene: Scene, id: string): Promise<Job> {
  // That is refused while the job's next try runs.
  const accept = () =>
    scene.api("POST", `/job/${id}/retry`, { acceptChange: true })
      .catch((error) => /: 409 /.test(error.message) ? false : Promise.reject(error));
  await until(accept, () => "the change to be accepted");
  return await scene.ends(id);
}

export const REPLAY_CASES: Record<string, (scene: Scene, worker: Program) => Promise<void>> = {
  async "a changed payload holds the job until the change is accepted"(scene, worker) {
    const id = await scene.script([
      caught(before(call(scene, "echo", "old")), after(call(scene, "echo", "new"))),
      FAIL_FIRST,
      work("after"),
    ]);
    await isHeld(scene, id, `call:${scene.name("echo")}`);
    await hasSaid(worker, id, []);
    assert.deepEqual((await accepted(scene, id)).result, [["old"], ["after"]]);
  },

  async "another way after a stored error holds the job before its step"(scene, worker) {
    await Promise.all([undefined, "7"].map(async (key) => {
      const id = await scene.script([
        caught({ ...step("pay", FAIL), key }),
        before(work("ask", key)),
        after(work("cancel", key)),
        sleep(1),
        FAIL_FIRST,
      ]);
      await isHeld(scene, id, "step:ask");
      await hasSaid(worker, id, [`ask${key ?? ""}`]);
      await accepted(scene, id);
    }));
  },

  async "with keys, the order of steps and calls doesn't matter"(scene, worker) {
    const item = (key: string) => [work("pay", key), call(scene, "echo", key, { key })];
    const actions = [
      ...["a", "b"].flatMap(item).map(before),
      FAIL_FIRST,
      ...["c", "b", "a"].flatMap(item),
    ];
    for (const id of [await scene.script(actions), await strict(scene, actions)]) {
      const { result } = await scene.ends(id);
      assert.deepEqual(result, [["payc"], "c", ["payb"], "b", ["paya"], "a"]);
      await hasSaid(worker, id, ["paya", "payb", "payc"]);
    }
  },

  async "a broken rule holds the job on its first run, before the step"(scene, worker) {
    const submit = { op: "submit", name: scene.name("echo"), payload: 1 };
    await Promise.all([
      scene.script([work("a", "1"), caught(work("a", "1")), work("b")]),
      scene.script([work("a1"), sleep(1, { key: "1" }), sleep(1, { key: "1" }), work("b")]),
      scene.script([work("a1"), step("outer", CURRENT, work("b"))]),
      // The turn of a step inside one with a key would depend on the order of the keys.
      scene.script([work("a1"), { ...step("outer", work("b")), key: "1" }]),
      scene.script([work("a1"), step("outer", submit, cursor(1)), work("b")]),
      strict(scene, [work("a1"), work("a1")]),
      strict(scene, [CONTEXT, work("a", "1"), CHECKPOINT, work("b")]),
      // A checkpoint may skip the entries by which `patched` decides.
      strict(scene, [CONTEXT, work("a", "1"), { op: "patched", name: "late" }, work("b", "1")]),
      strict(scene, [CONTEXT, work("a", "1"), sleep(1), work("b", "1")]),
      strict(scene, [CONTEXT, work("a", "1"), submit, work("b", "1")]),
    ].map(async (submitted) => {
      const id = await submitted;
      await isHeld(scene, id);
      await hasSaid(worker, id, ["a1"]);
    }));
  },

  async "a strict replay does nothing new while a stored step is unreached"(scene, worker) {
    const fatal = { ...FAIL, retryable: false };
    await Promise.all([work("new"), sleep(1), value(1), fatal].map(async (action) => {
      const id = await strict(scene, [before(work("old")), FAIL_FIRST, action]);
      await isHeld(scene, id, "step:old");
      await hasSaid(worker, id, ["old"]);
      if (action === fatal) await scene.api("DELETE", `/job/${id}`);
      else await accepted(scene, id);
    }));
  },

  async "a stored step with a key is required before work with that key or with none"(
    scene,
    worker,
  ) {
    await Promise.all([work("new", "1"), work("new"), value(1)].map(async (action) => {
      const id = await strict(scene, [before(work("old", "1")), FAIL_FIRST, action]);
      await isHeld(scene, id, "step:old");
      await hasSaid(worker, id, ["old1"]);
      await accepted(scene, id);
    }));
  },

  async "an item's error may end a loop before an item that is stored"(scene) {
    const fatal = { ...FAIL, retryable: false };
    await Promise.all(
      [step("pay", fatal), call(scene, "script", { do: [fatal] })].map(async (pay) => {
        const id = await strict(scene, [before(work("pay", "bob")), FAIL_FIRST, {
          ...pay,
          key: "ann",
        }]);
        assert.equal((await scene.ends(id, "failed")).error?.name, "Flaky");
      }),
    );
  },

  async "a stored error stays when an item fails before the one that followed it"(scene, worker) {
    const id = await strict(scene, [
      caught(step("book", say("book"), FAIL_FIRST)),
      before(work("ask", "ann")),
      FAIL_FIRST,
      { ...step("ask", after(FAIL)), key: "bob" },
      work("ask", "ann"),
    ]);
    await scene.ends(id);
    await hasSaid(worker, id, ["book", "askann"]);
  },

  async "a loop after a caught error may begin with another item and another step"(scene) {
    const [ann, bob] = [work("gift", "ann"), work("bill", "bob")];
    const actions = [caught(step("ship", FAIL)), before(ann), FAIL_FIRST, bob, ann];
    await scene.ends(await scene.script(actions));
    await scene.ends(await strict(scene, actions));
  },

  async "a signal whose wait a checkpoint skips is not unread"(scene) {
    const id = await scene.script([
      signal("go", { key: "1", fresh: true }),
      CHECKPOINT,
      FAIL_FIRST,
    ]);
    await scene.api("POST", `/job/${id}/signal/go`, 1);
    await scene.ends(id);
    assert.doesNotMatch(`${await scene.log(id)}`, /unread/);
  },

  async "a strict retry runs a step again whose inner step is stored"(scene, worker) {
    const id = await strict(scene, [step("outer", work("inner"), FAIL_FIRST), work("last")]);
    await scene.ends(id);
    await hasSaid(worker, id, ["inner", "last"]);
  },

  async "a caught error stays when the strict step after it fails half done"(scene, worker) {
    const fallback = step("fallback", work("part"), FAIL_FIRST);
    const id = await strict(scene, [
      caught(step("a", FAIL_FIRST, say("a"))),
      fallback,
      work("last"),
    ]);
    await scene.ends(id);
    await hasSaid(worker, id, ["part", "last"]);
  },

  async "patched is false for a job that has passed it, and keeps its answer"(scene) {
    const patched = (name: string) => after({ op: "patched", name });
    const id = await strict(scene, [
      patched("early"),
      work("a"),
      FAIL_FIRST,
      patched("late"),
      work("b"),
      sleep(1),
    ]);
    assert.deepEqual((await scene.ends(id)).result, [false, ["a"], true, ["b"], "slept"]);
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

  async "patched may directly follow a caught error"(scene) {
    const actions = [caught(step("a", FAIL)), { op: "patched", name: "new" }, work("b"), sleep(1)];
    const { result } = await scene.ends(await strict(scene, actions));
    assert.deepEqual(result, ["caught", true, ["b"], "slept"]);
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

  async "the job's timeout uses up a try of a step"(scene, worker) {
    const hanging = { ...step("pay", say("try"), UNTIL_STOPPED), attempts: 1 };
    const id = await scene.script([hanging], { timeout: "2s" });
    assert.equal((await scene.ends(id, "failed")).error?.name, "TimeoutError");
    await hasSaid(worker, id, ["try", "stopped"]);
  },

  async "a call is undone with its child's result, and a retry calls it again"(scene) {
    const undo = { name: scene.name("echo"), queue: scene.queue };
    // The retry gets the call's outcome with an empty id, so the sleep after that is not required.
    const id = await strict(scene, [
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
