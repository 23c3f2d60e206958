/**
 * Cases for handlers that aren't strict: checkpoints beside steps and submitted jobs, and the warnings of replays.
 * @module
 */
import assert from "node:assert/strict";
import { type Program, until } from "./program.ts";
import { type Action, CHECKPOINT, CONTEXT, FAIL_FIRST, say, type Scene, step } from "./scene.ts";
import { sleep } from "./wait_cases.ts";

/** A checkpoint skips it. */
export const fresh = (action: Action): Action => ({ ...action, fresh: true });

async function warningsOf(scene: Scene, id: string): Promise<string> {
  await scene.ends(id);
  return (await scene.log(id)).filter((line) => line.startsWith("ReplayWarning: ")).join("\n");
}

/** A job's last lines may be stored after its end, if its shard moves or the store is away just then. */
async function warns(scene: Scene, id: string, wanted: RegExp): Promise<void> {
  const { attempts } = await scene.ends(id);
  let warnings = "";
  await until(
    async () => wanted.test(warnings = await warningsOf(scene, id)),
    () => `a warning ${wanted} in ${JSON.stringify({ warnings, attempts })}`,
  );
}

export async function saidUpTo(worker: Program, id: string, last: string): Promise<string[]> {
  await worker.says(id, last);
  return worker.said(id).map(({ text }) => text);
}

export const GUESS_CASES: Record<string, (scene: Scene, worker: Program) => Promise<void>> = {
  async "work that a checkpoint marks as done is done once, next to a wait too"(scene, worker) {
    const charge = [fresh(say("charge")), fresh(CHECKPOINT)];
    await Promise.all(
      [[...charge, sleep(1)], [sleep(1), ...charge, FAIL_FIRST]].map(async (rest) => {
        const id = await scene.script([CONTEXT, step("load"), ...rest, say("end")]);
        await warns(scene, id, /"load" got a result that was stored before/);
        assert.deepEqual(await saidUpTo(worker, id, "end"), ["charge", "end"]);
      }),
    );
  },

  async "a loop with one name goes back to its start, and says so"(scene, worker) {
    const first = [fresh(step("send", say("ann"))), fresh(CHECKPOINT)];
    const id = await scene.script([CONTEXT, ...first, step("send", FAIL_FIRST, say("bob"))]);
    await warns(scene, id, /"send" seems to be in a loop/);
    assert.deepEqual(await saidUpTo(worker, id, "bob"), ["ann", "bob"]);
  },

  async "steps and waits after the last checkpoint get no warning"(scene) {
    const id = await scene.script([CONTEXT, fresh(CHECKPOINT), step("a"), step("a"), sleep(1)]);
    assert.equal(await warningsOf(scene, id), "");
  },

  async "a step that is never reached is named in each job's log, and once in the worker's"(
    scene,
    worker,
  ) {
    for (const name of ["removed", "removed", "also removed"]) {
      const id = await scene.script([{ ...step(name), attempt: 1 }, FAIL_FIRST]);
      await warns(scene, id, /removed" is stored, but the replay never came/);
    }
    await until(() => worker.errors.includes("also removed"), () => worker.errors);
    assert.equal(worker.errors.match(/ReplayWarning: the step \\?"removed/g)?.length, 1);
  },

  async "an unnamed sleep in the place of another, or a new step before a stored one, gets a warning"(
    scene,
  ) {
    const removed = [{ ...sleep(1), attempt: 1 }, step("a"), FAIL_FIRST, sleep(1)];
    const added = [{ ...sleep(1), attempt: 2 }, step("a"), sleep(1), FAIL_FIRST];
    const inserted = [{ ...step("new"), attempt: 2 }, step("a"), FAIL_FIRST];
    await Promise.all([removed, added, inserted].map(async (actions) => {
      await warns(scene, await scene.script(actions), /comes later than when/);
    }));
  },

  async "a submission that its checkpoint may skip gets a warning"(scene) {
    const submit = fresh({ op: "submit", name: scene.name("echo"), payload: 1 });
    const script = (...actions: Action[]) => scene.script([CONTEXT, ...actions]);
    const ends = [FAIL_FIRST, sleep(1), fresh({ op: "postpone", ms: 1 })];
    await Promise.all(ends.map(async (end) => {
      await warns(scene, await script(CHECKPOINT, submit, end), /after its last checkpoint/);
    }));
    const safe = [
      [CHECKPOINT, submit],
      [submit, FAIL_FIRST],
      [submit, CHECKPOINT, FAIL_FIRST],
      [submit, CHECKPOINT, submit, FAIL_FIRST],
      [CHECKPOINT, step("send", submit), FAIL_FIRST],
    ];
    await Promise.all(safe.map(async (actions) => {
      assert.doesNotMatch(await warningsOf(scene, await script(...actions)), /its last checkpoint/);
    }));
  },

  async "jobs that were submitted before a checkpoint are created once"(scene) {
    const submit = (payload: string) => ({ op: "submit", name: scene.name("echo"), payload });
    const actions = [
      submit("again"),
      fresh(submit("skipped")),
      CHECKPOINT,
      FAIL_FIRST,
      submit("new"),
    ];
    await Promise.all([actions, [step("walk", ...actions)]].map(async (part) => {
      const { submitted } = await scene.ends(await scene.script([CONTEXT, ...part, sleep(1)]));
      const results = await Promise.all(submitted.map(async (id) => (await scene.ends(id)).result));
      assert.deepEqual(results.sort(), ["again", "new", "skipped"]);
    }));
  },
};
