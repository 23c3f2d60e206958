/**
 * UndoCases: a job books, pays and fails, and is cancelled or loses its worker at every report on the way.
 * @module
 */
import assert from "node:assert/strict";
import { FINAL_STATES } from "../../support/client.ts";
import type { Balancer } from "./balancer.ts";
import { type Program, until } from "./program.ts";
import { type Action, FAIL_FIRST, say, type Scene, step } from "./scene.ts";

/** The reports of a job and its undo jobs, in their order. */
const REPORTS = ["undo", "step", "waiting", "undo", "step", "failed", "completed", "completed"];
/** Before each report reaches the node, and before its verdict reaches the worker. */
const POINTS = REPORTS.flatMap((_, report) =>
  [false, true].map((isApplied) => ({ report, isApplied }))
);
const HELD = { verdict: "retry", message: "held by the test" };

interface Report {
  readonly token: string;
  readonly kind: string;
  readonly seq: number;
}

interface Entry {
  readonly kind: string;
  readonly name: string;
  readonly state: string;
}

/** Holds each job's reports from its point on. Its id is the number of that point, and a suffix. */
class Holder {
  readonly reached = new Set<string>();
  readonly released = new Set<string>();
  readonly #passed = new Map<string, string[]>();

  constructor(balancer: Balancer) {
    balancer.edits = (body) => {
      const request = JSON.parse(body);
      const reports: Report[] = request.reports ?? [];
      const fates = reports.map((report) => this.#fateOf(report));
      request.reports &&= reports.filter((_, at) => fates[at] !== "held");
      const answer = (text: string) => {
        const given = JSON.parse(text);
        const verdicts = fates.map((fate) => {
          const verdict = fate === "held" ? HELD : given.verdicts?.shift();
          return fate === "passed" ? verdict : HELD;
        });
        return JSON.stringify({ ...given, verdicts });
      };
      return { body: JSON.stringify(request), answer };
    };
  }

  #fateOf({ token, kind, seq }: Report): "passed" | "applied" | "held" {
    const id = token.split("/")[1]!;
    if (this.released.has(id) || !REPORTS.includes(kind)) return "passed";
    const passed = this.#passed.get(id) ?? this.#passed.set(id, []).get(id)!;
    if (!passed.includes(`${token} ${seq}`)) passed.push(`${token} ${seq}`);
    const { report, isApplied } = POINTS[parseInt(id)]!;
    const at = passed.indexOf(`${token} ${seq}`);
    if (at < report) return "passed";
    this.reached.add(id);
    return at === report && isApplied ? "applied" : "held";
  }
}

/** Starts a job for each point. Resolves when all are held there. */
async function startTrips(scene: Scene, holder: Holder, suffix: string): Promise<string[]> {
  const undoable = (name: string): Action => ({
    ...step(name, say(name)),
    undo: {
      name: scene.name("script"),
      queue: scene.queue,
      payload: { do: [say(`undo ${name}`)] },
    },
  });
  const sleep = { op: "wait", kind: "sleep", ms: 100 };
  const script = [undoable("book"), sleep, undoable("pay"), { ...FAIL_FIRST, retryable: false }];
  const ids = await Promise.all(
    POINTS.map((_, at) => scene.script(script, { id: `${at}-${scene.queue}-${suffix}` })),
  );
  await until(
    () => ids.every((id) => holder.reached.has(id)),
    () => `all points: ${[...holder.reached]}`,
  );
  return ids;
}

async function cancel(scene: Scene, id: string): Promise<void> {
  await scene.api("DELETE", `/job/${id}`).catch(async (error) => {
    if (!FINAL_STATES.has((await scene.job(id)).state)) throw error;
  });
}

/** What the job and its undo jobs have done, without the repetitions that a worker's death causes. */
function effectsOf(workers: readonly Program[], id: string): string[] {
  return workers.flatMap((worker) => worker.said(id, { descendants: true })).map(({ text }) => text)
    .filter((text, at, all) => text !== all[at - 1]);
}

/**
 * Each finished step must be undone, the last first, and a retry must then do both again. `mayLoseOne`: the worker died
 * before a step was stored, and no attempt followed.
 */
async function judge(
  scene: Scene,
  { id, workers, mayLoseOne }: { id: string; workers: readonly Program[]; mayLoseOne: boolean },
): Promise<void> {
  const settled = async () => {
    const { state } = await scene.reach(id, (job) => FINAL_STATES.has(job.state));
    const entries = await until(async () => {
      const { entries } = await scene.api<{ entries: Entry[] }>("GET", `/job/${id}/timeline`);
      return entries.every((one) => one.kind !== "undo" || one.state === "completed") && entries;
    }, () => `the undos of ${id}`);
    const undos = entries.filter(({ kind }) => kind === "undo").map(({ name }) => `undo ${name}`);
    await until(() => undos.every((one) => effectsOf(workers, id).includes(one)), () => `${undos}`);
    return { state, entries };
  };
  let { state, entries } = await settled();
  const effects = effectsOf(workers, id);
  const done = effects.filter((text) => !text.startsWith("undo"));
  const stored = entries.filter((one) => one.kind === "step" && one.state !== "abandoned").length;
  const undone = effects.length - done.length;
  const what = `${id} is ${state} after ${effects}`;
  assert.ok(undone >= stored && undone >= done.length - Number(mayLoseOne), what);
  assert.deepEqual(effects, [
    ...done,
    ...done.slice(0, undone).reverse().map((one) => `undo ${one}`),
  ], what);

  // A job that was cancelled before its first attempt counted fails once more.
  for (let retries = 0; state !== "completed"; retries++) {
    assert.ok(retries < 2, what);
    await scene.api("POST", `/job/${id}/retry`);
    ({ state } = await settled());
  }
  const holds = () => effectsOf(workers, id).slice(-2).join() === "book,pay";
  await until(holds, () => `${id} books and pays anew: ${effectsOf(workers, id)}`);
}

export const UNDO_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "a job that is cancelled at any point undoes each step that has finished"(scene) {
    const balancer = await scene.balancer();
    const holder = new Holder(balancer);
    const workers = [await scene.worker({ url: balancer.url })];
    await Promise.all((await startTrips(scene, holder, "cancelled")).map(async (id) => {
      await cancel(scene, id);
      holder.released.add(id);
      await judge(scene, { id, workers, mayLoseOne: false });
    }));
  },
};

/** This has a short lease, so `deadlines_test.ts` runs it. */
export const UNDO_LEASE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "a job whose worker is killed at any point undoes each step that has finished"(scene) {
    const balancer = await scene.balancer();
    const holder = new Holder(balancer);
    const victim = await scene.worker({ url: balancer.url, leaseMs: 4_000 });
    const [killed, cancelled] = await Promise.all([
      startTrips(scene, holder, "killed"),
      startTrips(scene, holder, "both"),
    ]);
    victim.signal("SIGKILL");
    await victim.exit();
    await Promise.all(cancelled.map((id) => cancel(scene, id)));
    const workers = [victim, await scene.worker()];
    await Promise.all(
      [...killed, ...cancelled].map((id) =>
        judge(scene, { id, workers, mayLoseOne: cancelled.includes(id) })
      ),
    );
  },
};
