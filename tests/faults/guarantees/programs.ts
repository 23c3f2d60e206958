/**
 * Draws random handler programs, and says what a program must do.
 * @module
 */
import type { Random } from "../../../sim/world/random.ts";
import type { Instruction, Program } from "./interpreter.ts";

/** The handlers that exist from the start: two on every node, and one in a remote worker. */
export const HANDLERS = ["sandboxed", "inline", "remote"] as const;

/** Few names, so that programs use them again, as loops and shared functions do. */
const STEP_NAMES = ["load", "charge", "send"];

interface Place {
  /** The names of the steps around the instruction. */
  readonly openSteps: readonly string[];
  /** How many generations of children the job may still have. */
  readonly generations: number;
}

/** A program of up to four instructions, some of which contain others. */
export function drawProgram(
  random: Random,
  place: Place = { openSteps: [], generations: 2 },
): Program {
  const length = random.int(1, place.openSteps.length === 0 ? 4 : 2);
  return Array.from({ length }, () => drawInstruction(random, place));
}

function drawInstruction(random: Random, place: Place): Instruction {
  const { openSteps, generations } = place;
  const free = STEP_NAMES.filter((name) => !openSteps.includes(name));
  const roll = random.next();
  if (roll < 0.3 && free.length > 0) {
    const name = random.pick(free);
    const body = drawProgram(random, { openSteps: [...openSteps, name], generations });
    return { op: "step", name, body };
  }
  if (roll < 0.45 && generations > 0) return drawSubmit(random, generations);
  if (roll < 0.5) return drawParallel(random, generations);
  if (roll < 0.62) return { op: "throw", attempts: random.pick([1, 1, 2]) };
  if (roll < 0.67) return { op: "postpone" };
  if (roll < 0.74) return { op: "checkpoint" };
  if (roll < 0.8) return { op: "log" };
  return { op: "work", ms: random.chance(0.8) ? random.int(0, 40) : random.int(200, 1_200) };
}

function drawSubmit(random: Random, generations: number): Instruction {
  return {
    op: "submit",
    name: random.pick(HANDLERS),
    program: random.chance(0.3)
      ? drawProgram(random, { openSteps: [], generations: generations - 1 })
      : [],
    options: {
      queue: random.pick(["default", "default", "limited"]),
      ...(random.chance(0.2) && { delay: random.int(100, 800) }),
    },
  };
}

/** Steps that run at the same time, so each has a name of its own. */
function drawParallel(random: Random, generations: number): Instruction {
  const body = Array.from({ length: random.int(2, 3) }, (): Instruction => ({
    op: "step",
    name: `branch ${random.int(0, 2 ** 30)}`,
    body: [
      { op: "work", ms: random.int(0, 60) },
      ...(generations > 0 && random.chance(0.5) ? [drawSubmit(random, 1)] : []),
    ],
  }));
  return { op: "parallel", body };
}

/** A program that stores steps for some seconds, so that a fault meets one of them. */
export function drawSteadySteps(random: Random): Program {
  return Array.from({ length: random.int(6, 10) }, (): Instruction => ({
    op: "step",
    name: "part",
    body: [{ op: "work", ms: random.int(200, 400) }],
  }));
}

/** Every instruction of a program with its path, without those of the jobs that it submits. */
export function instructionsOf(program: Program, prefix = ""): [string, Instruction][] {
  return program.flatMap((instruction, at): [string, Instruction][] => [
    [`${prefix}${at}`, instruction],
    ...("body" in instruction ? instructionsOf(instruction.body, `${prefix}${at}.`) : []),
  ]);
}

/** How many attempts the program fails by itself before one succeeds. */
export function plannedFailures(program: Program): number {
  const counts = instructionsOf(program).map(([, one]) => "attempts" in one ? one.attempts : 0);
  return Math.max(0, ...counts);
}
