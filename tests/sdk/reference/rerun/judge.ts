/**
 * Judge: a rerun ends as a fresh run of the mended code would, and repeats nothing that its dry run didn't name.
 * @module
 */
import { type Act, type Fix, type FreshLetter, type FreshRun, isFixed } from "./fresh_run.ts";
import { LAST, type Letter, SUBMITTED_HANDLERS } from "./program.ts";

/** `stumbles`: its last step fails once. `waits`: at its gate. */
export type Ending = "completes" | "stumbles" | "fails" | "waits";

export interface Rerun {
  readonly fix: Fix;
  readonly options: { readonly onlyItems?: true };
  /** Of its dry run. */
  readonly effects: readonly {
    readonly effect: string;
    readonly name: string;
    readonly count: number;
  }[];
  readonly warnings: readonly string[];
}

export interface SubmittedJob extends Letter {
  readonly handler: string;
}

/** A job's first run, or a rerun, with what happened in it. */
export interface Round {
  readonly ending: Ending;
  readonly fresh: FreshRun;
  readonly rerun: Rerun | undefined;
  readonly acts: readonly Act[];
  /** The payloads of its undos. */
  readonly undone: readonly number[];
  readonly created: readonly SubmittedJob[];
  readonly job: {
    state: string;
    result: unknown;
    status: unknown;
    error: { message: string } | null;
  };
}

export type Violation = readonly [kind: string, detail: string];

const STATES = {
  completes: "completed",
  stumbles: "completed",
  fails: "failed",
  waits: "scheduled",
};
const REPEATING = ["step", "unfinished-step", "ended-child"];

/** Judges the last of a job's rounds. */
export function violationsIn(rounds: readonly Round[]): Violation[] {
  const { job: { state, error }, ending, undone } = rounds.at(-1)!;
  if (state !== STATES[ending] || state === "failed" && !error!.message.includes(LAST)) {
    const kind = error?.message.includes("too slow") ? "an old deadline wins" : "another state";
    return [[kind, `${state}, with ${undone.length} undos: ${error?.message}`]];
  }
  const stale = [...ofActs(rounds)];
  if (stale.length > 0) return stale;
  return [ofEnd, ofRepeats, ofUndos, ofSubmitted].flatMap((check) => [...check(rounds)]);
}

/** False: the job's later rounds can still be judged. */
export function spoilsWork([kind]: Violation): boolean {
  return !/status|warning|silently|didn't name/.test(kind);
}

function textOf({ id, input, output }: Act): string {
  return `${id}(${input}) = ${output}`;
}

/** The last effect of each action is that of the fresh run, and there are no others. */
function* ofActs(rounds: readonly Round[]): Generator<Violation> {
  const { fresh, acts, ending, rerun } = rounds.at(-1)!;
  const latest = new Map(rounds.flatMap(({ acts }) => acts).map((act) => [act.id, textOf(act)]));
  const due = fresh.acts.filter(({ name }) => name !== LAST || ending !== "waits");
  const stale = due.find((act) => latest.get(act.id) !== textOf(act));
  if (stale !== undefined) {
    const wasCaught = rerun &&
      rounds.at(-2)!.fresh.acts.some((act) => isFixed(act, rerun.fix) && act.output === undefined);
    const cause = stale.action.jumpMs
      ? " where a clock jumped"
      : wasCaught
      ? " after a caught error"
      : "";
    return yield [`a stale result${cause}`, `${latest.get(stale.id)}, not ${textOf(stale)}`];
  }
  const expected = [...due, ...ending === "stumbles" ? due.slice(-1) : []].map(textOf);
  for (const one of without(acts.map(textOf), expected)) yield ["a needless action", one];
}

function* ofEnd(rounds: readonly Round[]): Generator<Violation> {
  const { job, fresh, ending } = rounds.at(-1)!;
  if (job.state === "completed" && job.result !== fresh.result) {
    yield ["another result", `${job.result}, not ${fresh.result}`];
  }
  const status = ending === "fails" ? "error" : fresh.status;
  if (job.status === status) return;
  yield [
    `a wrong status after a ${ending === "stumbles" ? "retry" : "rerun"}`,
    `${job.status}, not ${status}`,
  ];
}

function* ofRepeats(rounds: readonly Round[]): Generator<Violation> {
  const [before, { rerun, acts }] = [rounds.at(-2), rounds.at(-1)!];
  if (before === undefined || rerun === undefined) return;
  const had = before.fresh.acts.filter(({ name }) => name !== LAST || before.ending !== "waits");
  const repeated = had.filter(({ id }) => acts.some((act) => act.id === id));
  const named = rerun.effects.filter(({ effect }) => REPEATING.includes(effect))
    .flatMap(({ name, count }) => Array<string>(count).fill(name));
  for (const name of without(repeated.map(({ name }) => name), named)) {
    yield ["a repeat that the dry run didn't name", name];
  }
  const targets = had.filter((act) => isFixed(act, rerun.fix));
  for (const { id, name, key, output } of repeated) {
    const later = targets.filter(({ needs }) => needs.has(id));
    if (later.length === 0 || output === undefined) continue;
    const isOfOtherItem = key !== "" && later.length < targets.length;
    if (!isOfOtherItem) yield ["an earlier step runs again", id];
    else if (rerun.options.onlyItems) {
      yield ["an item's earlier step runs again despite onlyItems", id];
    } else if (!warns(rerun, "other items", name)) {
      yield ["no warning of an item's earlier step", id];
    }
  }
}

/** A job that fails undoes each effect of all its runs once, and no other job undoes any. */
function* ofUndos(rounds: readonly Round[]): Generator<Violation> {
  const { ending, undone, rerun } = rounds.at(-1)!;
  const undoable = (some: readonly Round[]) =>
    some.flatMap(({ fresh }) => fresh.acts).filter(({ action, output }) =>
      action.hasUndo && output !== undefined
    );
  const due = ending === "fails" ? [...new Set(undoable(rounds).map(({ output }) => output))] : [];
  if (`${due.sort()}` !== `${undone.toSorted()}`) yield ["other undos", `${undone}, not ${due}`];
  const silent = undoable(rounds.slice(0, -1)).find(({ name }) => !warns(rerun!, "undo", name));
  if (silent !== undefined) yield ["no warning of an undo", silent.id];
}

function* ofSubmitted(rounds: readonly Round[]): Generator<Violation> {
  const { job, fresh, created } = rounds.at(-1)!;
  const earlier = rounds.slice(0, -1);
  const keyOf = ({ id, value }: FreshLetter | Letter) => `${id} ${value}`;
  const inSteps = new Set(
    rounds.flatMap(({ fresh }) => fresh.letters).flatMap(({ id, step }) => step ? id : []),
  );
  const sinceCompletion = rounds.slice(
    earlier.findLastIndex(({ job }) => job.state === "completed") + 1,
  );
  const hasRun = (step?: string) =>
    sinceCompletion.some(({ acts }) => acts.some(({ id }) => id === step));
  const isNamed = (effect: string, step?: string) =>
    rounds.some(({ rerun }) =>
      rerun?.effects.some((one) =>
        one.effect === effect && (step?.startsWith(`${one.name}/`) ?? true)
      )
    );
  for (const handler of SUBMITTED_HANDLERS) {
    const isOwn = (one: { handler: string }) => one.handler === handler;
    const calls = job.state === "completed" ? fresh.letters.filter(isOwn) : [];
    const old = earlier.flatMap(({ created }) => created).filter(isOwn);
    const made = created.filter(isOwn).map(keyOf);
    const ofSteps = calls.filter(({ step }) => hasRun(step));
    for (const { id, step } of ofSteps) {
      if (old.some((one) => one.id === id) && !isNamed("resubmitted", step)) {
        yield ["a job is submitted twice", id];
      }
    }
    const outside = calls.filter(({ step }) => step === undefined).map(keyOf);
    const pairable = old.filter(({ id }) => !inSteps.has(id)).map(keyOf);
    const added = without(outside, pairable);
    const due = [...ofSteps.map(keyOf), ...added];
    for (const one of without(made, due)) yield ["a job is submitted twice", one];
    for (const one of without(due, made)) yield ["a job is never submitted", one];
  }
}

function warns({ warnings }: Rerun, topic: string, name: string): boolean {
  return warnings.some((text) => text.includes(topic) && text.includes(`"${name}"`));
}

/** Each of `others` takes away one equal item. */
function without(items: readonly string[], others: readonly string[]): string[] {
  const left = [...others];
  return items.filter((item) => !left.includes(item) || !left.splice(left.indexOf(item), 1));
}
