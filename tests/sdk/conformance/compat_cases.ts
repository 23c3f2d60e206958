/**
 * Cases for programs of earlier releases: with `ORRERY_COMPAT`, and without it.
 * @module
 */
import assert from "node:assert/strict";
import { fresh, saidUpTo } from "./guess_cases.ts";
import { after, before, isHeld } from "./replay_cases.ts";
import {
  caught,
  CHECKPOINT,
  CONTEXT,
  FAIL,
  FAIL_FIRST,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  value,
} from "./scene.ts";
import { sleep } from "./wait_cases.ts";

/** A job that resumes at the checkpoint doesn't get the result of `page` again. */
const PAGES = [fresh(step("page", value(10))), fresh(CHECKPOINT), sleep(1)];
const HANGS_ONCE = step("fetch", before(UNTIL_STOPPED), value("fetched"));
const OTHER_WAY = [
  caught(step("pay", FAIL)),
  before(step("ask")),
  after(step("cancel")),
  sleep(1),
  FAIL_FIRST,
];

/** Its payload differs in each attempt. */
function changingSubmission(scene: Scene) {
  const submit = (payload: number) => ({ op: "submit", name: scene.name("echo"), payload });
  return [CONTEXT, before(submit(1)), after(submit(2)), CHECKPOINT, FAIL_FIRST];
}

export const COMPAT_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "with ORRERY_COMPAT=0.3 no checkpoint is given up"(scene) {
    const worker = await scene.worker({ compat: "0.3" });
    const charge = [fresh(say("charge")), fresh(CHECKPOINT)];
    const id = await scene.script([
      CONTEXT,
      step("log"),
      ...charge,
      step("log"),
      FAIL_FIRST,
      say("end"),
    ]);
    assert.deepEqual(await saidUpTo(worker, id, "end"), ["charge", "end"]);
  },

  async "the log tells when patched is false only for a checkpoint"(scene) {
    await scene.worker();
    const patched = after({ op: "patched", name: "v2" });
    const resumes = [CONTEXT, fresh(step("load")), fresh(CHECKPOINT)];
    for (const hasPassed of [false, true]) {
      const rest = hasPassed ? [step("send"), FAIL_FIRST] : [FAIL_FIRST];
      const id = await scene.script([...resumes, patched, ...rest]);
      assert.equal(((await scene.ends(id)).result as unknown[])[1], false);
      assert.equal(/"v2"\) is false only because/.test(`${await scene.log(id)}`), !hasPassed);
    }
  },

  async "the log tells how to run a failed step again that no retry will"(scene) {
    await scene.worker();
    for (const end of [FAIL, step("mail", FAIL)]) {
      const actions = [caught(step("pay", FAIL)), step("record"), end];
      const id = await scene.submit("strict", { do: actions }, { retry: { attempts: 1 } });
      await scene.ends(id, "failed");
      assert.equal(
        /failed step "pay" again.*--from-step/.test(`${await scene.log(id)}`),
        end === FAIL,
      );
    }
  },

  async "a worker doesn't start with a wrong ORRERY_COMPAT"(scene) {
    const worker = scene.launch({ compat: "yes" });
    assert.notEqual(await worker.exit(), 0);
    assert.match(worker.errors, /ORRERY_COMPAT is "yes": set it to 0.3 or 0.4/);
  },
};

/** These have short timeouts, so `deadlines_test.ts` runs them. */
export const COMPAT_TIMEOUT_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "programs of 0.4.0 that need no setting go on, and the others are told of it"(scene) {
    await scene.worker();
    const picky = await scene.script([{ ...HANGS_ONCE, attempts: 5, on: ["RateLimited"] }], {
      timeout: "3s",
    });
    const loop = (
      failed: string,
      skipped: string,
    ) => [caught(step(failed, FAIL)), before(step(skipped))];
    const report = step("report", FAIL_FIRST);
    const passing = [
      [...loop("send", "send"), report],
      [...loop("send 1", "send 2"), report],
      [before(step("ann")), ...loop("bob", "eve"), report],
      [...loop("mail-ann", "mail-bob"), sleep(1), report],
      [...loop("mail-ann", "mail-bob"), step("count"), report],
    ];
    await Promise.all(passing.map(async (actions) => scene.ends(await scene.script(actions))));
    const ship = after(step("order.ship"));
    await Promise.all([
      isHeld(
        scene,
        await scene.script([...loop("order.charge", "order.cancel"), ship, report]),
        "step:order.cancel",
      ),
      isHeld(
        scene,
        await scene.script([...loop("pay 1", "pay 2"), ship, sleep(1), report]),
        "step:pay 2",
      ),
    ]);
    assert.deepEqual((await scene.ends(picky)).result, [["fetched"]]);

    const [paged, twice] = [
      await scene.script(PAGES),
      await scene.script(changingSubmission(scene)),
    ];
    assert.deepEqual((await scene.ends(paged)).result, ["slept"]);
    assert.equal((await scene.ends(twice)).submitted.length, 2);
    for (const id of [paged, twice]) {
      assert.match(`${await scene.log(id)}`, /set ORRERY_COMPAT=0\.4/);
    }
  },

  async "ORRERY_COMPAT=0.4 gives the results of 0.4.0, but not to strict handlers"(scene) {
    await scene.worker({ compat: "0.4" });
    const lastTry = await scene.script([{ ...HANGS_ONCE, attempts: 1 }], { timeout: "3s" });
    assert.deepEqual((await scene.ends(await scene.script(PAGES))).result, [[10], "slept"]);
    const once = await scene.script(changingSubmission(scene));
    assert.equal((await scene.ends(once)).submitted.length, 1);
    assert.match(`${await scene.log(once)}`, /with ORRERY_COMPAT, a submitted job is lost if/);
    await scene.ends(await scene.script(OTHER_WAY));
    const retry = { base: "50ms" };
    await isHeld(scene, await scene.submit("strict", { do: OTHER_WAY }, { retry }), "step:ask");
    assert.deepEqual((await scene.ends(lastTry)).result, [["fetched"]]);
  },
};
