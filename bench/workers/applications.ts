/**
 * Applications: a Python or Go application that submits and runs jobs, on Orrery and on its peers.
 *
 * Each program takes `SIDE STORE_URL [NODE_URL]`, and prints its figures by their titles. Only the sides whose names
 * begin with `orrery` get a node.
 * @module
 */
import { type Build, buildsOf, CHECKOUT } from "../application/project.ts";
import { type StoreName, STORES } from "../application/stores.ts";
import type { BenchOptions } from "../options.ts";
import { startNodeProcess } from "../orrery/node_process.ts";
import { figureTable } from "../report.ts";
import { installGo, installPython, type Program } from "./install.ts";

type Run = Readonly<Record<string, number>>;

interface Side {
  /** The program's first argument. */
  readonly name: string;
  readonly application: Program;
  readonly build: Build;
}

interface Contest {
  readonly runtime: string;
  readonly store: StoreName;
  readonly sides: readonly Side[];
  /** Tells whether the table has the ratio of these two. */
  readonly divides: (one: Side, other: Side) => boolean;
}

export async function measurePython({ pairs }: BenchOptions): Promise<string[]> {
  const { runtime, application } = await installPython();
  const sides = sidesOf(["orrery", "orrery-celery", "celery", "dramatiq"], application);
  return await compare({ runtime, store: "redis", sides, divides: isOursAndPeer }, pairs);
}

export async function measureGo({ pairs }: BenchOptions): Promise<string[]> {
  const { runtime, application } = await installGo();
  const sides = sidesOf(["orrery", "river", "river-tuned"], application);
  return await compare({ runtime, store: "postgres", sides, divides: isOursAndPeer }, pairs);
}

/** The commit of `--against` runs with its own node and library, and without a receiver. */
export async function measureCelery(options: BenchOptions): Promise<string[]> {
  const { runtime, application } = await installPython();
  const unheard = ["orrery-celery", "orrery-celery+events"];
  const names = [...unheard, "orrery-celery+receiver", "celery", "celery+receiver"];
  const sides = sidesOf(names, application);
  for (const build of buildsOf(options).slice(1)) {
    sides.push(...sidesOf(unheard, (await installPython(build.commit)).application, build));
  }
  const divides = (one: Side, other: Side) =>
    one.build === CHECKOUT &&
    (other.build === CHECKOUT
      ? [`${other.name}+receiver`, `orrery-${other.name}`].includes(one.name)
      : one.name === other.name);
  return await compare({ runtime, store: "redis", sides, divides }, options.pairs);
}

function sidesOf(names: readonly string[], application: Program, build = CHECKOUT): Side[] {
  return names.map((name) => ({ name, application, build }));
}

async function compare(contest: Contest, pairs: number): Promise<string[]> {
  const series = contest.sides.map((side) => (
    { side, title: side.name + side.build.suffix, runs: [] as Run[] }
  ));
  for (let pair = 1; pair <= pairs; pair++) {
    for (const { side, title, runs } of series) {
      runs.push(await runOnce(contest.store, side));
      console.error(`${title} ${pair}/${pairs}: ${JSON.stringify(runs.at(-1))}`);
    }
  }
  const figures = Object.fromEntries(
    Object.keys(series[0]!.runs[0]!).map((title) => [title, (run: Run) => run[title]!]),
  );
  const ratios = series.flatMap((one) => series.map((other) => [one, other] as const))
    .filter(([one, other]) => contest.divides(one.side, other.side));
  return [`${contest.runtime} on ${contest.store}\n`, ...figureTable(figures, series, ratios)];
}

async function runOnce(storeName: StoreName, side: Side): Promise<Run> {
  await using store = await STORES[storeName]();
  const node = isOurs(side) ? await startNodeProcess(store.url, { build: side.build }) : undefined;
  const program = side.application(side.name, store.url, node?.url.origin ?? "");
  try {
    return await program.answer() as Run;
  } finally {
    await program.stop();
    await node?.stop("SIGTERM");
  }
}

function isOursAndPeer(one: Side, other: Side): boolean {
  return isOurs(one) && !isOurs(other);
}

function isOurs({ name }: Side): boolean {
  return name.startsWith("orrery");
}
