/**
 * Trial: draws programs in one language, runs each on a real node whose workers come and go, then in the reference, and
 * judges it.
 * @module
 */
import { createClient } from "../../../sdk/typescript/client.ts";
import { Random } from "../../../sim/world/random.ts";
import type { Client } from "../../support/client.ts";
import { Workspace } from "../../support/workspace.ts";
import type { Built, Dialect } from "./dialects.ts";
import { withStoppingFanOut } from "./draw_max_failures.ts";
import { withPostponingSteps } from "./draw_postponements.ts";
import { drawProgram } from "./draw_program.ts";
import type { Runs } from "./judge.ts";
import { placesOf } from "./places.ts";
import { ProgramProcess } from "./process.ts";
import { has, type Program, withoutChance, withoutUnseenWork } from "./program.ts";
import type { Answer, Payload, Question } from "./questions.ts";
import { logOf, RealRun, type RealRunOptions } from "./real_run.ts";
import { judge, type Judged } from "./verdict.ts";
import { type RealWorld, ReferenceWorld } from "./world.ts";

export interface DrawOptions {
  readonly dialect: Dialect;
  readonly seed: number;
  readonly programs: number;
  /** Programs also have flaws that may go unnoticed. Some of them will differ. */
  readonly hasUnnoticeable?: boolean | undefined;
  /** All programs have steps that postpone their job, and not only every tenth. */
  readonly allPostpone?: boolean | undefined;
}

export interface TrialOptions extends Pick<DrawOptions, "dialect" | "seed"> {
  /** No worker is killed or stopped, and the programs leave nothing to chance. */
  readonly isCalm?: boolean | undefined;
}

const PROGRAMS_AT_ONCE = 100;
/** A worker is replaced during one of its actions, after about so many. */
const ACTIONS_PER_WORKER = 150;
/** One more lost attempt would fail a job. */
const KILLS_MAX = 3;

export function drawPrograms(options: DrawOptions): Program[] {
  const { dialect: { isAsync, keepsLosers, keptTraits }, seed, hasUnnoticeable = false } = options;
  const abilities = { isAsync, keepsLosers, keptTraits, hasUnnoticeable };
  return Array.from({ length: options.programs }, (_, at) => {
    let program = drawProgram(seed, at + 1, abilities);
    const [digit, random] = [(at + 1) % 10, new Random(seed)];
    if (digit === 3) program = withSubmission(program);
    if (digit === 5) program = withStoppingFanOut(program, random.fork(`${program.name} stops`));
    if (digit === 0 || options.allPostpone) {
      program = withPostponingSteps(program, random.fork(`${program.name} postpones`));
    }
    return keepsLosers ? withoutUnseenWork(program) : program;
  });
}

/** Every replay then submits the same job again. A job that continues would submit one in each run. */
function withSubmission(program: Program): Program {
  if (has(program.body, "continue")) return program;
  return { ...program, body: [{ op: "submit", name: "later", child: [] }, ...program.body] };
}

export async function runTrial(
  drawn: readonly Program[],
  options: TrialOptions,
): Promise<Judged[]> {
  const { dialect, seed, isCalm = false } = options;
  const programs = drawn.map((one) => isCalm ? { ...one, body: withoutChance(one.body) } : one);
  await using workspace = await Workspace.create();
  const folder = workspace.path("programs");
  await Deno.mkdir(folder);
  const [built, { node, client }] = await Promise.all([
    dialect.build(programs, folder),
    workspace.serve(),
  ]);
  await using trial = new Trial({ built, client, url: node.url, random: new Random(seed), isCalm });
  return (await trial.run(programs)).map(judge);
}

interface Parts {
  readonly built: Built;
  readonly client: Client;
  readonly url: string;
  readonly random: Random;
  readonly isCalm: boolean;
}

type BothRuns = Omit<Runs, "family" | "warnings">;

class Trial implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #waiter: RealRunOptions["waiter"];
  readonly #processes = new AsyncDisposableStack();
  readonly #crash = Promise.withResolvers<never>();
  /** By the names of the programs that are running. */
  readonly #real = new Map<string, { readonly world: RealWorld; kills: number }>();
  readonly #plain = new Map<string, ReferenceWorld>();
  /** The names of the programs that the reference is to run. */
  readonly #next = new TransformStream<string, string>();
  readonly #nextWriter = this.#next.writable.getWriter();
  readonly #nextReader = this.#next.readable.getReader();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#waiter = createClient({ url: parts.url });
  }

  async run(programs: readonly Program[]): Promise<Runs[]> {
    this.#startWorker();
    this.#own(
      new ProgramProcess(this.#parts.built.reference, async (question, asker) => {
        if (question.op === "next") return { value: (await this.#nextReader.read()).value };
        const [program, name] = namesIn(question);
        return await this.#plain.get(program)?.answer(question, name, asker) ?? NO_MORE;
      }),
    );
    const runs: BothRuns[] = [];
    const left = programs.entries();
    const lanes = Array.from({ length: PROGRAMS_AT_ONCE }, async () => {
      for (const [at, program] of left) runs[at] = await this.#runTwice(program);
    });
    await Promise.race([Promise.all(lanes), this.#crash.promise]);
    // An undo names no function, but its id begins with its job's.
    const families = Map.groupBy(
      await this.#parts.client.list(),
      ({ id, payload }) => /p\d+/.exec((payload as Partial<Payload>).run ?? id)![0],
    );
    return await Array.fromAsync(runs, async (one) => {
      const family = families.get(one.program.name) ?? [];
      const logs = await Promise.all(family.map(({ id }) => logOf(this.#parts.client, id)));
      const warnings = logs.flat().flatMap((line) =>
        /^\S+ ReplayWarning: (.*)/.exec(line)?.[1] ?? []
      );
      return { ...one, family, warnings };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes.disposeAsync();
  }

  async #runTwice(program: Program): Promise<BothRuns> {
    const { client, random } = this.#parts;
    const { name } = program;
    const places = placesOf(program);
    const isChildFirst = random.fork(name).chance(0.5);
    const run = new RealRun(program, places, { client, waiter: this.#waiter, isChildFirst });
    const { world } = run;
    this.#real.set(name, { world, kills: 0 });
    const real = await run.run();
    this.#real.delete(name);

    const plain = new ReferenceWorld(places, world);
    this.#plain.set(name, plain);
    await this.#nextWriter.write(name);
    const ending = await plain.ending;
    this.#plain.delete(name);
    return {
      program,
      real,
      reference: { ending, events: plain.events, submitted: plain.submitted },
    };
  }

  #startWorker(): void {
    const { built: { worker: { words, env } }, url, random } = this.#parts;
    let actionsLeft = random.int(ACTIONS_PER_WORKER / 2, ACTIONS_PER_WORKER * 1.5);
    const own = { ORRERY_URL: url, PYTHONHASHSEED: `${random.int(1, 1_000_000)}` };
    this.#own(
      new ProgramProcess({ words, env: { ...env, ...own } }, async (question, asker) => {
        const [program, name] = namesIn(question);
        const answer = this.#real.get(program)?.world.answer(question, name, asker);
        if (question.op === "act" && --actionsLeft === 0) this.#replace(asker);
        return await answer ?? NO_MORE;
      }),
    );
  }

  #replace(worker: ProgramProcess): void {
    if (this.#processes.disposed || this.#parts.isCalm) return;
    const running = [...this.#real.values()];
    const kills = this.#parts.random.chance(0.7) && running.every(({ kills }) => kills < KILLS_MAX);
    if (kills) { for (const one of running) one.kills++; }
    worker.wasKilled = kills;
    worker.signal(kills ? "SIGKILL" : "SIGTERM");
    this.#startWorker();
  }

  #own(process: ProgramProcess): void {
    this.#processes.use(process).ended.catch(this.#crash.reject);
  }
}

/** For code that an error has left behind, and that outlives its program. */
const NO_MORE: Answer = { error: "the program is over", isPermanent: true };

function namesIn(question: Question): [program: string, name: string] {
  const [program = "", name = ""] = "place" in question ? question.place.split(".") : [];
  return [program, name];
}
