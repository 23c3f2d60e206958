/**
 * Trial: runs and reruns programs in one language on a real node. That restarts for each round with its clock two hours
 * later, so every old deadline has passed, and no new one does.
 * @module
 */
import { Random } from "../../../../sim/world/random.ts";
import { ROOT } from "../../../support/node_process.ts";
import { folderOfRelease, type Release } from "../../../support/previous_release.ts";
import { Workspace } from "../../../support/workspace.ts";
import type { Dialect } from "../dialects.ts";
import { type Command, ProgramProcess } from "../process.ts";
import type { Job } from "../real_run.ts";
import { SUBMITTED_HANDLERS } from "./program.ts";
import { Repair, ROUNDS } from "./repair.ts";

export interface RerunTrial {
  readonly dialect: Dialect;
  readonly seed: number;
  readonly programs: number;
  /** Only the programs with these names. */
  readonly shown?: readonly string[] | undefined;
  /** Whose node and library are tried; absent: those of this source. */
  readonly release?: Release | undefined;
  /** This source takes over from the release after so many rounds. */
  readonly upgradeAfter?: number | undefined;
}

const PROGRAMS_AT_ONCE = 50;
const ROUND_MS = 2 * 3_600_000;
/** Adds an option to the node's `deno run`. */
const WITH_CLOCK = ["sh", "-c", 'shift; exec "$0" run --preload ./clock.js "$@"'];

export async function runRerunTrial(trial: RerunTrial): Promise<Repair[]> {
  const { dialect, seed, programs, shown, release, upgradeAfter = ROUNDS } = trial;
  const repairs = (shown ?? Array.from({ length: programs }, (_, at) => `r${at + 1}`))
    .map((name) =>
      new Repair(name, {
        ...dialect,
        isUpgraded: upgradeAfter < ROUNDS,
        random: new Random(seed).fork(name),
      })
    );
  await using workspace = await Workspace.create();
  let worker: Command | undefined;
  for (let round = 0; round < ROUNDS; round++) {
    const source = release && round < upgradeAfter ? await folderOfRelease(release) : undefined;
    if (worker === undefined || round === upgradeAfter) {
      const folder = workspace.path(`worker-${round}`);
      await Deno.mkdir(folder);
      worker = await dialect.buildInterpreter(folder, source ?? ROOT);
    }
    if (round === upgradeAfter) repairs.forEach((repair) => repair.forgetRelease());
    await playRound(repairs, { workspace, source, worker, aheadMs: round * ROUND_MS, release });
  }
  return repairs;
}

async function playRound(
  repairs: readonly Repair[],
  { workspace, source, worker: { words, env }, aheadMs, release }: Pick<RerunTrial, "release"> & {
    workspace: Workspace;
    source: string | undefined;
    worker: Command;
    aheadMs: number;
  },
): Promise<void> {
  const clock = `const { now } = Date; Date.now = () => now() + ${aheadMs};`;
  await Deno.writeTextFile(workspace.path("clock.js"), clock);
  const { node, client } = await workspace.serve({ source, through: WITH_CLOCK });
  const byName = new Map(repairs.map((repair) => [repair.name, repair]));
  await using worker = new ProgramProcess(
    { words, env: { ...env, ORRERY_URL: node.url } },
    (question) =>
      Promise.resolve(
        question.op === "act" ? byName.get(programOf(question.place))!.answer(question) : {},
      ),
  );
  const stage = {
    client,
    nowMs: () => Date.now() + aheadMs,
    isOld: source !== undefined && release === "0.6.0",
  };
  const judges = new Map<string, Awaited<ReturnType<Repair["play"]>>>();
  const left = repairs.values();
  const lanes = Array.from({ length: PROGRAMS_AT_ONCE }, async () => {
    for (const repair of left) judges.set(repair.name, await repair.play(stage));
  });
  await Promise.race([Promise.all(lanes), worker.ended]);
  const lists = await Promise.all(SUBMITTED_HANDLERS.map((name) => client.list(`name=${name}`)));
  const submitted = Map.groupBy(lists.flat() as Job[], ({ id }) => programOf(id));
  for (const [name, judge] of judges) judge?.(submitted.get(name) ?? []);
  worker.signal("SIGKILL");
  await node.end();
}

/** The ids of the jobs that a job creates begin with its own. */
function programOf(jobId: string): string {
  return jobId.split("/")[0]!;
}

/** The smallest program of each kind of violation, and how many there are. */
export function reportOf(repairs: readonly Repair[]): string {
  const sizeOf = ({ body }: Repair) => JSON.stringify(body).length;
  const wrong = repairs.filter(({ violations }) => violations.length > 0)
    .sort((one, other) => sizeOf(one) - sizeOf(other));
  const kinds = [...new Set(wrong.flatMap(({ violations }) => violations.map(([kind]) => kind)))];
  const having = (kind: string) =>
    wrong.filter(({ violations }) => violations.some(([own]) => own === kind));
  const reruns = repairs.flatMap(({ rounds }) => rounds.slice(1)).length;
  return [
    ...Array.from(new Set(kinds.map((kind) => having(kind)[0]!)), textOf),
    ...kinds.map((kind) => `${having(kind).length} × ${kind}, as in ${having(kind)[0]!.name}`),
    `${repairs.length} programs, ${reruns} reruns, ${wrong.length} programs with violations`,
  ].join("\n");
}

function textOf({ name, body, rounds, violations }: Repair): string {
  return [
    `${name}: ${JSON.stringify(body).replaceAll('"', "")}`,
    ...rounds.map(({ rerun, ending, acts }) =>
      `${rerun ? `rerun ${JSON.stringify({ ...rerun.fix, ...rerun.options })}` : "first run"}, ` +
      `which ${ending}: ${acts.map(({ id }) => id).join(" ")}`
    ),
    ...rounds.at(-1)!.rerun?.warnings.map((text) => `warning: ${text}`) ?? [],
    ...violations.map((violation) => violation.join(": ")),
  ].join("\n  ");
}
