/**
 * LateCases: steps that return without an error after they were told to stop, as the libraries for models let them.
 * @module
 */
import assert from "node:assert/strict";
import { type Program, until } from "./program.ts";
import {
  type Action,
  caught,
  CHECKPOINT,
  cursor,
  FAIL,
  fresh,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  value,
} from "./scene.ts";
import { emit, read } from "./stream_cases.ts";

/** Until the job has a checkpoint, it waits, and goes on without an error when it is told to stop. */
const CUT_OFF = [say("waiting"), caught(UNTIL_STOPPED)].map(fresh);
/** A step whose first run is cut off after these actions. Once it has emitted, it couldn't save its checkpoint. */
const cutOff = (...actions: Action[]) =>
  step("answer", CHECKPOINT, ...actions, ...CUT_OFF, value("whole"));
const WHOLE = [["whole"]];
const DROPPED =
  /^the step "answer" returned after it was told to stop.*so it is dropped.*keep_?late_?result$/i;

const waiting = (worker: Program, id: string) =>
  until(() => worker.said(id).some(({ text }) => text === "waiting"), () => `${id} to wait`);

/** Checks that the job's log has one line on a late result of the step "answer". */
async function assertLogged(scene: Scene, id: string, pattern: RegExp): Promise<void> {
  const lines = (await scene.log(id)).filter((line) => /"answer".* returned after/.test(line));
  assert.equal(lines.length, 1, `${await scene.log(id)}`);
  assert.match(lines[0]!, pattern);
}

/** The chunks that a reader who obeys `discard` ends with. */
async function kept(scene: Scene, id: string): Promise<unknown[]> {
  let chunks: unknown[][] = [];
  for (const event of await read(scene, id)) {
    if (Array.isArray(event)) chunks.push(event);
    else chunks = chunks.filter(([name]) => event !== `discard ${name}`);
  }
  return chunks.map(([, text]) => text);
}

/** It emits, and returns what it has when it is told to stop. */
const KEPT_ANSWER = {
  ...step("answer", emit("text"), say("waiting"), caught(UNTIL_STOPPED), value("half")),
  keepLate: true,
};

/** The step has run once, and its result and its text stay. */
async function assertKept(scene: Scene, id: string): Promise<void> {
  assert.match(JSON.stringify((await scene.ends(id)).result), /"caught","half"/);
  assert.deepEqual(await read(scene, id), [["answer", "text"], "completed"]);
  assert.deepEqual((await scene.log(id)).filter((line) => /"answer".*returned/.test(line)), []);
}

/** Cancels a job when it has said "waiting", and retries it. */
async function cancelAndRetry(scene: Scene, worker: Program, id: string): Promise<void> {
  await waiting(worker, id);
  await scene.api("DELETE", `/job/${id}`);
  await scene.ends(id, "cancelled");
  await scene.api("POST", `/job/${id}/retry`);
}

/** A step or a handler saves "half" after a cancellation. Its retry finds that only with `keepLate`. */
async function assertSaving(scene: Scene, keepLate: boolean): Promise<void> {
  const worker = await scene.worker();
  const saving = (save: Action, reading: string) => {
    const first = [say("waiting"), caught(UNTIL_STOPPED), caught(save), caught(save), FAIL];
    return [...first.map((action) => ({ ...action, attempt: 1 })), { op: reading }];
  };
  const inStep = (actions: Action[]) => [{ ...step("answer", ...actions), keepLate }];
  const checkpoint = { op: "checkpoint", value: "half" };
  const scripts = [
    inStep(saving(cursor("half"), "current")),
    inStep(saving(checkpoint, "context")),
    saving({ ...checkpoint, keepLate }, "context"),
  ];
  for (const script of scripts) {
    const id = await scene.script(script);
    await cancelAndRetry(scene, worker, id);
    const result = JSON.stringify((await scene.ends(id)).result);
    assert.equal(result.includes('"half"'), keepLate, result);
    const lines = (await scene.log(id)).filter((one) => /saves a .* so it is refused/.test(one));
    assert.equal(lines.length, keepLate ? 0 : 1, `${lines}`);
  }
}

export const LATE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "late: a step that keeps its result keeps its text for a stop button, even for a retry"(
    scene,
  ) {
    const worker = await scene.worker();
    const id = await scene.script([KEPT_ANSWER]);
    await cancelAndRetry(scene, worker, id);
    await assertKept(scene, id);
  },

  async "late: a timeout doesn't repeat a step that keeps its result"(scene) {
    await scene.worker();
    const ids = [
      await scene.script([KEPT_ANSWER], { timeout: "5s" }),
      await scene.script([{ ...KEPT_ANSWER, timeoutMs: 2_000 }]),
      await scene.script([{ ...step("outer", KEPT_ANSWER), timeoutMs: 2_000 }]),
    ];
    for (const id of ids) await assertKept(scene, id);
  },

  async "late: a deploy repeats neither a payment that ignores it, nor a step that keeps its result"(
    scene,
  ) {
    const first = await scene.worker({ stopMs: 1 });
    const kept = await scene.script([KEPT_ANSWER]);
    await waiting(first, kept);
    // In asyncio, only a step with an undo isn't cancelled.
    const undo = { name: scene.name("echo"), queue: scene.queue, payload: null };
    const pay = step("pay", say("paying"), { op: "hear", text: "stopped" }, value("paid"));
    const branches = [[{ ...pay, undo }], [cutOff()]];
    const paid = await scene.script([{ op: "settled", branches }]);
    await Promise.all([first.says(paid, "paying"), waiting(first, paid)]);
    first.signal("SIGTERM");
    const second = await scene.worker();
    await assertKept(scene, kept);
    assert.deepEqual((await scene.ends(paid)).result, [[[["paid"]], WHOLE]]);
    assert.deepEqual(second.said(paid), []);
  },

  async "late: a deploy drops the results of steps that have heard of it"(scene) {
    const first = await scene.worker({ stopMs: 1 });
    const script = (action: Action) => scene.script([action]);
    const own = await script(cutOff(fresh(emit("half")), emit("text")));
    const inner = await script(step("outer", cutOff(emit("text"))));
    // The chunks of an inner step don't keep a step from saving a checkpoint.
    const part = { ...step("inner", emit("text")), key: "1" };
    const around = await script(step("answer", part, CHECKPOINT, ...CUT_OFF, value("whole")));
    const silent = await script(cutOff());
    for (const id of [own, inner, around, silent]) await waiting(first, id);
    await read(scene, own, 2);
    first.signal("SIGTERM");
    await scene.worker();

    assert.deepEqual((await scene.ends(own)).result, WHOLE);
    assert.deepEqual(
      await read(scene, own),
      [["answer", "half"], ["answer", "text"], "discard answer", ["answer", "text"], "completed"],
    );
    assert.deepEqual((await scene.ends(inner)).result, [WHOLE]);
    assert.deepEqual((await scene.ends(around)).result, [[[], "whole"]]);
    for (const id of [own, inner, around, silent]) await assertLogged(scene, id, DROPPED);
    await assertLogged(scene, own, /this try of the step fails\. /);
    await assertLogged(scene, around, /fails, but the steps inside it that are stored stay\. /);
    for (const id of [inner, around]) assert.deepEqual(await kept(scene, id), ["text"]);
    assert.deepEqual((await scene.ends(silent)).result, WHOLE);
  },

  async "late: a cancelled answer is discarded, and a retry writes it anew"(
    scene,
  ) {
    await scene.worker();
    const id = await scene.script([cutOff(emit("text"))]);
    await read(scene, id, 1);
    await scene.api("DELETE", `/job/${id}`);
    assert.deepEqual(await read(scene, id), [["answer", "text"], "discard answer", "cancelled"]);
    await assertLogged(scene, id, DROPPED);
    await scene.api("POST", `/job/${id}/retry`);
    assert.deepEqual((await scene.ends(id)).result, WHOLE);
    assert.deepEqual(await kept(scene, id), ["text"]);
  },

  async "late: a result that isn't stored is still undone"(scene) {
    const worker = await scene.worker();
    const undo = { name: scene.name("script"), queue: scene.queue, payload: { do: [say("undo")] } };
    const answer = { ...step("answer", emit("text"), caught(UNTIL_STOPPED)), timeoutMs: 2_000 };
    const id = await scene.script([{ ...answer, undo, attempts: 1 }]);
    assert.deepEqual(await read(scene, id), [["answer", "text"], "discard answer", "failed"]);
    await until(
      () => worker.said(id, { descendants: true }).some(({ text }) => text === "undo"),
      () => "the undo",
    );
  },

  async "late: a step that runs again after a dropped result has one undo, the latest"(scene) {
    await scene.worker();
    const answer = (attempt: number, payload: string, ...actions: Action[]) => {
      const undo = { name: scene.name("echo"), queue: scene.queue, payload };
      return { ...step("answer", emit("text"), ...actions), undo, attempt };
    };
    const fail = { op: "fail", name: "Refused", message: "for good", retryable: false };
    const first = { ...answer(1, "half", caught(UNTIL_STOPPED)), timeoutMs: 2_000 };
    const id = await scene.script([first, answer(2, "whole"), fail]);
    await scene.ends(id, "failed");
    const undos = async () => {
      const { entries } = await scene.api<{ entries: Record<string, string>[] }>(
        "GET",
        `/job/${id}/timeline`,
      );
      return entries.filter(({ kind }) => kind === "undo");
    };
    await until(async () => (await undos())[0]?.["state"] === "completed", () => "the undo");
    const [latest, ...others] = await undos();
    assert.deepEqual(others, []);
    assert.deepEqual((await scene.ends(latest!["childId"]!)).result, "whole");
    await assertLogged(scene, id, /only its latest result is undone\. /);
  },

  async "late: a late submission is refused"(scene) {
    await scene.worker();
    const submit = { op: "submit", name: scene.name("echo"), queue: scene.queue, payload: "half" };
    const answer = step("answer", emit("text"), caught(UNTIL_STOPPED), submit);
    const id = await scene.script([caught({ ...answer, timeoutMs: 2_000 })]);
    const { result, submitted } = await scene.ends(id);
    assert.deepEqual([result, submitted], [["caught"], []]);
  },

  "late: a late cursor or checkpoint is refused": (scene) => assertSaving(scene, false),
  "late: a late cursor or checkpoint is stored if it asks for that": (scene) =>
    assertSaving(scene, true),

  async "late: the attempt's timeout leaves no half answer"(scene) {
    await scene.worker();
    const answer = cutOff(emit("text"));
    const options = { timeout: "5s" };
    const ids = [
      await scene.script([answer], options),
      await scene.script([{ ...answer, attempts: 2 }], options),
    ];
    for (const id of ids) {
      assert.deepEqual((await scene.ends(id)).result, WHOLE);
      assert.deepEqual(await kept(scene, id), ["text"]);
      await assertLogged(scene, id, DROPPED);
    }
  },

  async "late: a step's timeout fails a try with chunks, also inner ones"(scene) {
    await scene.worker();
    const answer = step("answer", emit("text"), caught(UNTIL_STOPPED));
    const limits = { timeoutMs: 2_000, attempts: 2 };
    const ids = [
      await scene.script([{ ...answer, ...limits }]),
      await scene.script([{ ...step("outer", answer), ...limits }]),
    ];
    for (const id of ids) {
      assert.equal((await scene.ends(id, "failed")).error?.name, "StepTimeoutError");
      const events = await read(scene, id);
      assert.equal(events.filter((event) => Array.isArray(event)).length, 2, `${events}`);
      assert.deepEqual(await kept(scene, id), []);
    }
  },
};
