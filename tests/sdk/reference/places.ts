/**
 * Places: what a program's text says about its actions and sleeps: which run beside each other, and which clean up.
 * @module
 */
import {
  type Block,
  cleanUpOf,
  has,
  partsOf,
  type Program,
  type Statement,
  TRACED_MS_MIN,
  type Try,
  type Unordered,
} from "./program.ts";

/** One of several parts of a statement that run at the same time. */
interface Lane {
  readonly of: Statement;
  readonly index: number;
  /** An error in it can end the statement while the other lanes are under way. */
  readonly mayInterrupt: boolean;
}

interface Surroundings {
  readonly lanes: readonly Lane[];
  /** The `try` statements whose body it is in. */
  readonly guards: readonly Try[];
  /** The `try` statement whose `catch` or `finally` it is in. */
  readonly handles?: { readonly of: Try; readonly part: "fallback" | "undoing" | "finally" };
  /** It is in a child: of a call, or of a fan-out, whose children run beside each other. */
  readonly child?: Statement;
  /** It follows the checkpoint that says that its round is over. */
  readonly isAfterCheckpoint?: boolean;
  readonly unordered?: Unordered;
  /** A step around it has the option `retry`. */
  readonly isInRetriedStep?: boolean;
  /** It is on one of the edit's two ways, or after them. */
  readonly isBeyondEdit?: boolean;
}

export interface Place extends Surroundings {
  readonly statement: Statement;
}

/** By the name of a step or fan-out, or by `sleep 12` for the sleep of 12 ms. */
export function placesOf(program: Program): ReadonlyMap<string, Place> {
  const places = new Map<string, Place>();
  const visit = (block: Block, around: Surroundings) => {
    for (const statement of block) {
      const name = nameOf(statement);
      if (name !== undefined) places.set(name, { ...around, statement });
      const last = statement.op === "every" ? statement.body.at(-1)! : statement;
      if (last.op === "checkpoint") around = { ...around, isAfterCheckpoint: last.isNext };
      for (const [part, inside] of insidesOf(statement, around)) visit(part, inside);
      if (statement.op === "edit") around = { ...around, isBeyondEdit: true };
    }
  };
  visit(program.body, { lanes: [], guards: [] });
  return places;
}

export function nameOfSleep(ms: number): string {
  return `sleep ${Math.round(ms)}`;
}

/** The lane of `one` in which it runs beside `other`; undefined: the program fixes their order. */
export function laneBeside(one: Place, other: Place): Lane | undefined {
  return one.lanes.find(({ of, index }) =>
    other.lanes.some((lane) => lane.of === of && lane.index !== index)
  );
}

/** A retry by hand doesn't retry a failed child if its parent has called another since, or has thrown its own error. */
export function mayKeepChildError({ child, lanes, guards }: Place): boolean {
  const mayDealWithIt = (one: Try) => one.caught?.then === "wrap" || has(cleanUpOf(one), "call");
  return child !== undefined && (lanes.length > 0 || guards.some(mayDealWithIt));
}

function nameOf(statement: Statement): string | undefined {
  if (statement.op === "step" || statement.op === "each") return statement.name;
  if (statement.op === "sleep" && statement.ms >= TRACED_MS_MIN) return nameOfSleep(statement.ms);
}

function insidesOf(of: Statement, around: Surroundings): (readonly [Block, Surroundings])[] {
  const lane = (block: Block, index: number, mayInterrupt = true) =>
    [block, { ...around, lanes: [...around.lanes, { of, index, mayInterrupt }] }] as const;
  switch (of.op) {
    case "call":
    case "each":
      return [[of.child, { ...around, child: around.child?.op === "each" ? around.child : of }]];
    case "edit":
      return [[partsOf(of), { ...around, isBeyondEdit: true }]];
    case "unordered":
      return [[of.body, { ...around, unordered: of }]];
    case "walk":
      return [[of.body, { ...around, isInRetriedStep: of.attempts !== undefined }]];
    case "all":
      return of.branches.map((branch, index) => lane(branch, index));
    case "late":
      return [lane([of.task], 0, false), lane(of.body, 1)];
    case "close-race":
      return of.racers.map((racer, index) => lane([racer], index));
    case "try": {
      const part = of.caught?.then === "go on" ? "fallback" : "undoing";
      return [
        [of.body, { ...around, guards: [...around.guards, of] }],
        [of.caught?.body ?? [], { ...around, handles: { of, part } }],
        [of.last ?? [], { ...around, handles: { of, part: "finally" } }],
      ];
    }
    default:
      return [[partsOf(of), around]];
  }
}
