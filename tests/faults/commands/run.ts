/**
 * Run: one case of the checker. A job waits for some reasons, gets some commands, and must end once the reasons are lifted.
 * @module
 */
import { apply } from "./answers.ts";
import { COMMANDS, type Maker } from "./commands.ts";
import { Promises } from "./promises.ts";
import { arePossible, impose, lift, REASONS } from "./reasons.ts";
import { Reports } from "./reports.ts";
import { type Job, type Program, Scene, type SceneOptions, Violation } from "./scene.ts";
import type { Fault, Json } from "./site.ts";
import { checkStreams } from "./streams.ts";

export interface Case {
  readonly reasons: readonly string[];
  readonly commands: readonly Maker[];
  /** These follow until the node takes one. The others change nothing, so they need no case of their own. */
  readonly candidates?: Iterable<Maker>;
  /** One for each command, and then one for each time that the clock is moved. */
  readonly faults?: readonly (Fault | undefined)[];
  /** Further options of the subject, and what its handler does after its waits. */
  readonly job?: Json;
  readonly rest?: Program;
  /** The subject's handler has `onFailure`. */
  readonly hasOnFailure?: boolean;
}

export interface Verdict {
  readonly violations: readonly Violation[];
  readonly trace: readonly string[];
  /** The jobs after the last candidate, if the node has taken it. */
  readonly change: string | undefined;
}

export async function runCase(one: Case, options: SceneOptions): Promise<Verdict> {
  const scene = new Scene(options);
  const { site, trace } = scene;
  if (one.hasOnFailure) scene.reports = new Reports();
  const promises = new Promises(scene);
  const faults = [...one.faults ?? []];
  const nextFault = () => {
    if (faults[0]) trace.push(`fault: ${faults[0]}`);
    return faults.shift();
  };
  let change: string | undefined;
  try {
    await site.start();
    Object.assign(scene.request, one.job);
    await impose(scene, promises, { ...one, reasons: one.reasons.map((name) => REASONS[name]!) });
    const isTaken = async (make: Maker) => {
      const command = make(scene);
      return command !== undefined && await apply(scene, promises, { command, fault: nextFault() });
    };
    for (const make of one.commands) await isTaken(make);
    for (const make of one.candidates ?? []) {
      if (!await isTaken(make)) continue;
      change = JSON.stringify([scene.hasParent, scene.jobs.map(outlineOf)]);
      break;
    }
    await lift(scene, promises, async (ms) => {
      trace.push(`${ms / 60_000} minutes pass`);
      site.skip(ms);
      const fault = nextFault();
      if (fault === undefined) return;
      site.plan(fault);
      await site.heal();
    });
    await checkStreams(scene);
    for (const problem of scene.reports?.problems() ?? []) scene.check(false, "onFailure", problem);
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    scene.violations.push(error);
  }
  for (const error of site.errors) scene.check(/store/.test(error), "logged", error);
  return { violations: scene.violations, trace, change };
}

function outlineOf({ payload, state, queue, concurrencyKey, runAt, upfront, run, status }: Job) {
  return [payload, state, queue, concurrencyKey, runAt?.slice(0, 16), upfront, run, status];
}

/** Reads a name such as `parent + turn: cancel all, retry all`. */
export function caseNamed(name: string): Case {
  const [reasons, commands] = name.split(":").map((part) =>
    part.split(/[+,]/).map((word) => word.trim()).filter(Boolean)
  );
  const unknown = reasons!.find((one) => !REASONS[one]) ?? commands?.find((one) => !COMMANDS[one]);
  if (unknown !== undefined) throw new Error(`there is no reason or command "${unknown}"`);
  return { reasons: reasons!, commands: commands?.map((one) => COMMANDS[one]!) ?? [] };
}

/** Each reason, and each possible pair of reasons. */
export function situations(): string[][] {
  const names = Object.keys(REASONS);
  const pairs = names.flatMap((one, at) => names.slice(at + 1).map((other) => [one, other]));
  return [...names.map((name) => [name]), ...pairs.filter(arePossible)];
}
