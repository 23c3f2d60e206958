/**
 * Repair: one program as a job. After its first run, each round mends one action, and reruns the job from there.
 * @module
 */
import type { Random } from "../../../../sim/world/random.ts";
import {
  type Client,
  FINAL_STATES,
  type ProblemView,
  untilAvailable,
} from "../../../support/client.ts";
import { eventually } from "../../../support/eventually.ts";
import type { Answer, Question } from "../questions.ts";
import { isMismatch, type Job } from "../real_run.ts";
import { type Abilities, Drawer } from "./draw.ts";
import { type Act, actOf, type Fix, FreshRun } from "./fresh_run.ts";
import {
  type Ending,
  type Rerun,
  type Round,
  spoilsWork,
  type SubmittedJob,
  type Violation,
  violationsIn,
} from "./judge.ts";
import { type Block, GATE, LAST, type Letter, type Program, SIGNAL_BODY } from "./program.ts";

export interface Stage {
  readonly client: Client;
  /** By the node's clock. */
  readonly nowMs: () => number;
  /** Its node is of 0.6.0, which reruns only from steps, and has no options for that. */
  readonly isOld: boolean;
}

export const ROUNDS = 3;
/** A wait that ends later than this from now is a deadline. */
const SOON_MS = 60_000;

export class Repair implements Program {
  readonly body: Block;
  readonly rounds: Round[] = [];
  readonly violations: Violation[] = [];
  readonly #isUpgraded: boolean;
  readonly #random: Random;
  readonly #signals: readonly string[];
  readonly #fixes: Fix[] = [];
  #now = { ending: "waits" as Ending, acts: [] as Act[], undone: [] as number[] };
  #isOver = false;

  constructor(readonly name: string, { random, ...abilities }: Abilities & { random: Random }) {
    const drawer = new Drawer(random, abilities);
    this.#isUpgraded = abilities.isUpgraded;
    this.body = drawer.body();
    this.#signals = drawer.signals;
    this.#random = random;
  }

  /** This source takes over. It can't answer for a job whose work the release has spoilt, so that one ends here. */
  forgetRelease(): void {
    this.violations.length = 0;
  }

  /** The world's answer to an action. An undo is one with the name `undo`. */
  answer(question: Question & { readonly op: "act" }): Answer {
    const [name, key, input, isCaught] = question.key as [string, string, number, number];
    const { ending, acts, undone } = this.#now;
    if (name === "undo") return { value: undone.push(input) };
    const act = actOf({ name, key, input, isCaught: isCaught === 1 }, this.#fixes);
    const stumbles = name === LAST && ending === "stumbles" &&
      !acts.some(({ id }) => id === act.id);
    acts.push(act);
    const fails = act.output === undefined || name === LAST && ending === "fails";
    return fails || stumbles
      ? { error: `${act.id} failed`, isPermanent: fails }
      : { value: act.output };
  }

  /** Returns the function that judges this round by all jobs that the job has submitted so far. */
  async play(stage: Stage): Promise<((submitted: readonly Job[]) => void) | undefined> {
    if (this.#isOver) return undefined;
    const before = this.rounds.at(-1);
    const isGated = this.#now.ending === "waits";
    const ending = this.#random.pick<Ending>([
      ...["completes", "completes", "completes", "completes", "stumbles", "fails"] as const,
      ...isGated ? ["waits", "waits"] as const : [],
    ]);
    this.#now = { ending, acts: [], undone: [] };
    const rerun = before === undefined
      ? void await this.#submit(stage)
      : await this.#rerun(stage, before);
    if (this.#isOver) return undefined;
    if (isGated && ending !== "waits") await this.#signal(stage, GATE);
    const job = await this.#settled(stage);
    const fresh = new FreshRun(this.body, this.#fixes);
    return (submitted) => {
      const created = submitted.toSorted((one, other) =>
        one.createdAt.localeCompare(other.createdAt)
      )
        .slice(this.rounds.flatMap(({ created }) => created).length)
        .map(({ name, payload }): SubmittedJob => ({ ...payload as Letter, handler: name }));
      this.rounds.push({ ...this.#now, fresh, rerun, job, created });
      this.violations.push(...violationsIn(this.rounds));
      // No rerun builds on an undone step.
      this.#isOver = this.violations.some(spoilsWork) || this.#now.undone.length > 0;
    };
  }

  async #submit(stage: Stage): Promise<void> {
    const retry = { attempts: 2, base: "2ms" };
    await stage.client.submit({ id: this.name, name: "program", payload: this.body, retry });
    for (const name of this.#signals) await this.#signal(stage, name);
  }

  async #signal({ client }: Stage, name: string): Promise<void> {
    const request = { json: SIGNAL_BODY, headers: { "idempotency-key": name } };
    await untilAvailable(() => client.send(`/job/${this.name}/signal/${name}`, request));
  }

  async #rerun(stage: Stage, { fresh, ending }: Round): Promise<Rerun> {
    const [random, { client, isOld }] = [this.#random, stage];
    // A deadline that is still awaited wakes it.
    if (ending === "waits") await this.#settled(stage);
    const { name, key } = random.pick(
      fresh.acts.filter(({ name, action }) => name !== LAST && (!isOld || action.op === "step")),
    );
    const fix: Fix = key !== "" && random.chance(0.5) ? { name, key } : { name };
    const options = {
      ...(key !== "" && random.chance(0.5) && !isOld && { onlyItems: true } as const),
    };
    const fromStep = fix.key === undefined ? name : `${name} [key ${key}]`;
    const json = { fromStep, rerunId: `fix ${this.#fixes.push(fix)}`, ...options };
    type Told = { preview: { rerun: Rerun["effects"] }; warnings?: string[] };
    const { body: { preview, warnings = [] } } = await untilAvailable(() =>
      client.send<Told>("/jobs/retry", { json: { ...json, ids: [this.name], dryRun: true } })
    );
    const { status, body } = await untilAvailable(() =>
      client.send<ProblemView & Pick<Told, "warnings">>(`/job/${this.name}/retry`, { json })
    );
    if (status >= 300) {
      this.violations.push(["a refusal", `from ${fromStep}: ${body.detail}`]);
      this.#isOver = true;
    } else if (`${body.warnings ?? []}` !== `${warnings}`) {
      this.violations.push(["the answer has other warnings than the dry run", `${body.warnings}`]);
    }
    if (!this.#isUpgraded && `${warnings}`.includes("uncertain")) {
      this.violations.push(["the order is not recorded", fromStep]);
    }
    return { fix, options, effects: preview.rerun, warnings };
  }

  /** Waits until the job and its undos have ended, or it is held, or only a signal or a deadline can wake it. */
  #settled({ client, nowMs }: Stage): Promise<Round["job"]> {
    return eventually(async () => {
      const job = await client.job(this.name) as Job & { status: unknown };
      if (job.state === "failed") {
        type Timeline = { entries: { kind: string; state: string }[] };
        const { body: { entries } } = await client.get<Timeline>(`/job/${this.name}/timeline`);
        return entries.every(({ kind, state }) => kind !== "undo" || FINAL_STATES.has(state))
          ? job
          : undefined;
      }
      const rests = job.state === "scheduled" && job.waitingFor.length > 0 &&
        job.waitingFor.every(({ kind, until }) =>
          until === null ? kind === "signal" : Date.parse(until) > nowMs() + SOON_MS
        );
      return FINAL_STATES.has(job.state) || isMismatch(job) || rests ? job : undefined;
    }, { what: `the end of job ${this.name}`, everyMs: 400 });
  }
}
