/**
 * Program: a workflow as a tree, which draw.ts draws and each language prints as source code.
 *
 * A handler appends what it gets to a list `seen`, and returns that. Its steps call the world (world.ts) with the name
 * of their place in the program and the items of the loops around them. What it does never depends on timing: a race has
 * a certain winner, or all of its racers are awaited afterwards.
 * @module
 */

export interface Program {
  /** Of its function and its job, such as `p17`. */
  readonly name: string;
  readonly body: Block;
}

export type Block = readonly Statement[];

/** How the action of a step fails. */
export interface Fault {
  /** How many of its tries fail; `Infinity`: all. */
  readonly times: number;
  /** The error rules out an automatic retry. */
  readonly isPermanent: boolean;
  /** In a loop, it fails only for about half of the items. */
  readonly isSelective: boolean;
}

export interface Step {
  readonly op: "step";
  /** Unique in the program, like all names. */
  readonly name: string;
  /** The items of the loops around it are part of the step's name. */
  readonly isNamedByItem: boolean;
  readonly fault?: Fault;
  /** Its action makes somebody send the job these signals, at once or after a while. */
  readonly sends?: { readonly signals: readonly string[]; readonly afterMs: number };
  /** The attempts of its option `retry`. */
  readonly attempts?: number;
  readonly hasUndo?: boolean;
}

export interface Sleep {
  readonly op: "sleep";
  /** Absent: it has the default name, which others share. */
  readonly name?: string;
  /** May be fractional or negative. From {@link TRACED_MS_MIN} on, no other sleep of the program has it. */
  readonly ms: number;
}

export interface Call {
  readonly op: "call";
  /** Of the child's function, and of the wait if it `isNamed`. */
  readonly name: string;
  readonly isNamed: boolean;
  /** A set in the payload. */
  readonly tags: readonly string[];
  readonly child: Block;
}

/** Waits for a signal that an earlier step has caused. */
export interface Signal {
  readonly op: "signal";
  readonly name: string;
  /** One that never passes. */
  readonly hasTimeout: boolean;
}

/** What can be started now and awaited later. */
export type Task = Step | Sleep | Call | Signal;

/** What can't win a race: a sleep of an hour, or signals that are sent only afterwards. */
export type Loser =
  | { readonly op: "hour"; readonly name: string }
  | Signal
  | { readonly op: "all" | "race" | "function"; readonly of: readonly Loser[] };

export type Statement =
  | Task
  /** Waits in vain for a signal. */
  | { readonly op: "time-out"; readonly name: string }
  /** Reads the clock in a step, and sleeps for what is left of a few ms from then. */
  | { readonly op: "due"; readonly name: string }
  /** Over the result of a step: a list of `items`, or a map with these keys. */
  | {
    readonly op: "loop";
    readonly name: string;
    readonly over: "list" | "map";
    readonly items: readonly number[];
    readonly body: Block;
  }
  /** A loop that begins at the last checkpoint. What it gets is not part of the result. */
  | { readonly op: "resume"; readonly name: string; readonly rounds: number; readonly body: Block }
  /** Stores the number of this round of `loop`, or of the next one. */
  | { readonly op: "checkpoint"; readonly loop: string; readonly isNext: boolean }
  /** A fan-out, and a step that reads its outcomes. After that step, a cursor has other rows. */
  | {
    readonly op: "each";
    readonly name: string;
    readonly source: "list" | "cursor";
    readonly size: number;
    readonly concurrency: number;
    readonly child: Block;
  }
  | { readonly op: "all"; readonly name: string; readonly branches: readonly Block[] }
  /** Starts `task`, and awaits it after `body`. */
  | { readonly op: "late"; readonly name: string; readonly task: Task; readonly body: Block }
  /** `isWrapped`: the winner is awaited in an async function. */
  | {
    readonly op: "race";
    readonly name: string;
    readonly winner: Task;
    readonly isWrapped: boolean;
    readonly losers: readonly Loser[];
  }
  /** A race that any may win. Each replay tells the world the winner, and then awaits all. */
  | { readonly op: "close-race"; readonly name: string; readonly racers: readonly Task[] }
  /** In the job's first run: `body`, and then the job continues as new. */
  | { readonly op: "continue"; readonly body: Block }
  /** Only in its second run. */
  | { readonly op: "if-continued"; readonly body: Block }
  | Try;

export interface Try {
  readonly op: "try";
  readonly body: Block;
  readonly caught?: Catch;
  readonly last?: Block;
}

export interface Catch {
  readonly body: Block;
  /** `wrap`: throws another error with this one as its cause. */
  readonly then: "go on" | "rethrow" | "wrap";
  /** The error's text goes into the result. Not where one of several errors may come first. */
  readonly isRead: boolean;
}

/** A sleep is known in traces by its duration. Shorter ones, such as those of children, are not traced. */
export const TRACED_MS_MIN = 10;
/** Of each child. Its parent has one more. */
export const CHILD_ATTEMPTS = 2;

/** The statements directly inside one, those of its child included. */
export function partsOf(statement: Statement): Block {
  switch (statement.op) {
    case "call":
    case "each":
      return statement.child;
    case "loop":
    case "resume":
    case "continue":
    case "if-continued":
      return statement.body;
    case "all":
      return statement.branches.flat();
    case "late":
      return [statement.task, ...statement.body];
    case "race":
      return [statement.winner];
    case "close-race":
      return statement.racers;
    case "try":
      return [...statement.body, ...cleanUpOf(statement)];
    default:
      return [];
  }
}

/** What is in its `catch` and `finally`. */
export function cleanUpOf({ caught, last = [] }: Try): Block {
  return [...caught?.body ?? [], ...last];
}

/** All statements of a block, at any depth. */
export function statementsOf(block: Block): Statement[] {
  return block.flatMap((statement) => [statement, ...statementsOf(partsOf(statement))]);
}

export function has(block: Block, ...ops: readonly Statement["op"][]): boolean {
  return statementsOf(block).some(({ op }) => ops.includes(op));
}

/** The functions that a program consists of: its own, and those of its children. */
export function functionsOf({ name, body }: Program): Program[] {
  const children = statementsOf(body).flatMap((one) =>
    "child" in one ? [{ name: `${name}_${one.name}`, body: one.child }] : []
  );
  return [{ name, body }, ...children];
}

/** The waits in a loser, for the languages that can only race single waits. */
export function waitsOf(loser: Loser): Exclude<Loser, { of: unknown }>[] {
  return "of" in loser ? loser.of.flatMap(waitsOf) : [loser];
}
