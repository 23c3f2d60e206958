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
  fresh,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  value,
} from "./scene.ts";
import { emit, read } from "./stream_cases.ts";

/** In its step's first run, it goes on without an error when it is told to stop. */
const CUT_OFF = [CHECKPOINT, ...[say("waiting"), caught(UNTIL_STOPPED)].map(fresh)];
const WHOLE = [["whole"]];
const DROPPED =
  /^the step "answer" has emitted, and returned after it was told to stop.*drop_?late_?results drops it/i;
const STORED =
  /^the step "answer" returned after it was told to stop, and its result is stored.*If the result may be incomplete.*--from-step/;
const WARNED =
  /^the step "answer" has emitted, and returned after it was told to stop.*may be half an answer, but it is stored.*drop_?late_?results/i;
const DROPPING = { dropLateResults: true };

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

/** Cancels an answer whose step then returns what it has. Returns the job's id. */
async function stopAnswer(scene: Scene): Promise<string> {
  const answer = step("answer", emit("text"), caught(UNTIL_STOPPED), value("half"));
  const id = await scene.script([answer]);
  await read(scene, id, 1);
  await scene.api("DELETE", `/job/${id}`);
  return id;
}

/** The cases for a worker that stores late results. `warning` is what the job's log says of each. */
function keeping(
  how: string,
  settings: Parameters<Scene["worker"]>[0],
  warning?: RegExp,
): typeof LATE_CASES {
  /** The step has run once, and its result and its text stay. */
  async function assertKept(scene: Scene, id: string): Promise<void> {
    assert.match(JSON.stringify((await scene.ends(id)).result), /"caught","half"/);
    assert.deepEqual(await read(scene, id), [["answer", "text"], "completed"]);
    if (warning !== undefined) return await assertLogged(scene, id, warning);
    const lines = await scene.log(id);
    assert.deepEqual(lines.filter((line) => /"answer".*(returned|incomplete)/.test(line)), []);
  }
  const answer = step("answer", emit("text"), say("waiting"), caught(UNTIL_STOPPED), value("half"));

  return {
    async [`late: ${how}, a stop button keeps its text, even for a retry`](scene: Scene) {
      await scene.worker(settings);
      const id = await stopAnswer(scene);
      assert.deepEqual(await read(scene, id), [["answer", "text"], "cancelled"]);
      await scene.api("POST", `/job/${id}/retry`);
      await assertKept(scene, id);
    },

    async [`late: ${how}, a deploy doesn't repeat a step that has emitted`](scene: Scene) {
      const first = await scene.worker({ ...settings, stopMs: 1 });
      const id = await scene.script([answer]);
      await waiting(first, id);
      first.signal("SIGTERM");
      await scene.worker(settings);
      await assertKept(scene, id);
    },

    async [`late: ${how}, a timeout doesn't repeat a step that has emitted`](scene: Scene) {
      await scene.worker(settings);
      const ids = [
        await scene.script([answer], { timeout: "5s" }),
        await scene.script([{ ...step("outer", answer), timeoutMs: 2_000 }]),
      ];
      for (const id of ids) await assertKept(scene, id);
    },
  };
}

/** A step that has emitted saves "half" after a cancellation. `isKept`: its retry finds that. */
async function assertSaving(scene: Scene, isKept: boolean, line?: RegExp): Promise<void> {
  for (const [op, reading] of [["cursor", "current"], ["checkpoint", "context"]] as const) {
    const save = caught({ op, value: "half" });
    const fail = { op: "fail", name: "Flaky", message: "try again" };
    const first = [emit("text"), caught(UNTIL_STOPPED), save, save, fail];
    const actions = first.map((action) => ({ ...action, attempt: 1 }));
    const id = await scene.script([step("answer", ...actions, { op: reading })]);
    await read(scene, id, 1);
    await scene.api("DELETE", `/job/${id}`);
    await scene.ends(id, "cancelled");
    await scene.api("POST", `/job/${id}/retry`);
    const { result } = await scene.ends(id);
    assert.equal(JSON.stringify(result).includes('"half"'), isKept, JSON.stringify(result));
    const lines = (await scene.log(id)).filter((one) => one.includes(`saves a ${op} after it was`));
    assert.deepEqual(lines.map((one) => line?.test(one)), line ? [true] : [], `${lines}`);
  }
}

export const LATE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  ...keeping("without the option", {}, WARNED),
  ...keeping("with the option declined", { dropLateResults: false }),

  async "late: with the option, only steps that haven't emitted outlast a deploy"(scene) {
    const first = await scene.worker({ ...DROPPING, stopMs: 1 });
    const end = [...CUT_OFF, value("whole")];
    const script = (action: Action) => scene.script([action]);
    const own = await script(step("answer", fresh(emit("half")), emit("text"), ...end));
    const inner = await script(step("outer", step("answer", emit("text"), ...end)));
    const around = await script(
      step("answer", { ...step("inner", emit("text")), key: "1" }, ...end),
    );
    const silent = await script(step("answer", ...end));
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
    for (const id of [own, inner, around]) await assertLogged(scene, id, DROPPED);
    await assertLogged(scene, own, /this try of the step fails$/);
    await assertLogged(scene, around, /fails, but the steps inside it that are stored stay$/);
    for (const id of [inner, around]) assert.deepEqual(await kept(scene, id), ["text"]);
    assert.deepEqual((await scene.ends(silent)).result, [["caught", "whole"]]);
    await assertLogged(scene, silent, STORED);
  },

  async "late: a replayed inner step that has emitted counts for the step around it"(scene) {
    const worker = await scene.worker(DROPPING);
    const fail = { op: "fail", name: "Flaky", message: "try again", attempt: 1 };
    const cutOff = [say("waiting"), caught(UNTIL_STOPPED)];
    const id = await scene.script([step("answer", step("inner", emit("text")), fail, ...cutOff)]);
    await waiting(worker, id);
    await scene.api("DELETE", `/job/${id}`);
    await scene.ends(id, "cancelled");
    await assertLogged(scene, id, DROPPED);
  },

  async "late: with the option, a cancelled answer is discarded, and a retry writes it anew"(
    scene,
  ) {
    await scene.worker(DROPPING);
    const id = await scene.script([
      step("answer", emit("text"), ...CUT_OFF, value("whole")),
    ]);
    await read(scene, id, 1);
    await scene.api("DELETE", `/job/${id}`);
    assert.deepEqual(await read(scene, id), [["answer", "text"], "discard answer", "cancelled"]);
    await assertLogged(scene, id, DROPPED);
    await scene.api("POST", `/job/${id}/retry`);
    assert.deepEqual((await scene.ends(id)).result, WHOLE);
    assert.deepEqual(await kept(scene, id), ["text"]);
  },

  async "late: a result that isn't stored is still undone"(scene) {
    const worker = await scene.worker(DROPPING);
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
    await scene.worker(DROPPING);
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
    await assertLogged(scene, id, /only its latest result is undone$/);
  },

  async "late: with the option, a late submission is refused"(scene) {
    await scene.worker(DROPPING);
    const submit = { op: "submit", name: scene.name("echo"), queue: scene.queue, payload: "half" };
    const answer = step("answer", emit("text"), caught(UNTIL_STOPPED), submit);
    const id = await scene.script([caught({ ...answer, timeoutMs: 2_000 })]);
    const { result, submitted } = await scene.ends(id);
    assert.deepEqual([result, submitted], [["caught"], []]);
  },

  async "late: with the option, a late cursor or checkpoint is refused"(scene) {
    await scene.worker(DROPPING);
    await assertSaving(scene, false, /half an answer, so drop_?late_?results refuses it$/i);
  },

  async "late: without the option, the log warns of a late cursor or checkpoint"(scene) {
    await scene.worker();
    await assertSaving(scene, true, /half an answer, but it is accepted.*drop_?late_?results/i);
  },

  async "late: with the option declined, a late cursor or checkpoint is stored"(scene) {
    await scene.worker({ dropLateResults: false });
    await assertSaving(scene, true);
  },

  async "late: with the option, the attempt's timeout leaves no half answer"(scene) {
    await scene.worker(DROPPING);
    const answer = step("answer", emit("text"), ...CUT_OFF, value("whole"));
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

  async "late: with the option, a step's timeout fails a try with chunks, also inner ones"(scene) {
    await scene.worker(DROPPING);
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

  async "late: the log names an inner step that returns after the timeout of the step around it"(
    scene,
  ) {
    await scene.worker();
    const answer = step("answer", caught(UNTIL_STOPPED), value("half"));
    const limited = (...actions: Action[]) => ({ ...step("outer", ...actions), timeoutMs: 2_000 });
    const ids = [
      await scene.script([limited(emit("thinking"), answer)]),
      await scene.script([{ ...limited(emit("thinking"), answer), attempts: 2 }]),
      await scene.script([limited(answer)]),
      await scene.script([limited(step("between", answer))]),
    ];
    for (const id of ids) {
      assert.match(JSON.stringify((await scene.ends(id)).result), /half/);
      await assertLogged(scene, id, STORED);
    }
  },
};
