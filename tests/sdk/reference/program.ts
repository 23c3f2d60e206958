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
  /** How it breaks a rule on purpose. Its job may be held. */
  readonly flaw?: Flaw | undefined;
}

export type Flaw =
  | "a missing key"
  | "a missing key in a loop whose order changes"
  | "one key for all rounds"
  | "an edit without patched"
  | "patched after a checkpoint"
  | `a decision by an error's ${Trait}`;

export type Block = readonly Statement[];

export interface Keyed {
  /** Its option `key` consists of `word` and, unless it `isConstant`, the items of the loops around it. */
  readonly key?: { readonly word: string; readonly isConstant?: boolean };
}

/** What a handler can tell errors apart by. */
export const TRAITS = ["name", "class", "field", "nested field"] as const;
export type Trait = typeof TRAITS[number];

/** How the action of a step fails. */
export interface Fault {
  /** How many of its tries fail; `Infinity`: all. */
  readonly times: number;
  /** The error rules out an automatic retry. */
  readonly isPermanent: boolean;
  /** In a loop, it fails only for about half of the items. */
  readonly isSelective: boolean;
  /** The error has one of three classes, two of which have the same name, and fields. */
  readonly hasTraits?: boolean;
  /** It fails only in this round of the loop around it. */
  readonly round?: number;
  /** What the team does when it has failed. */
  readonly then?: "deploy" | "roll back";
}

export interface Step extends Keyed {
  readonly op: "step";
  /** Unique in the program, like all names. */
  readonly name: string;
  /** The name under which the handler runs it, which steps with other keys share. Absent: `name`. */
  readonly title?: string;
  /** The items of the loops around it are part of the step's name. */
  readonly isNamedByItem: boolean;
  readonly fault?: Fault;
  /** Its action has its effect at once, and returns or throws so much later. */
  readonly slowMs?: number;
  /** Its action makes somebody send the job these signals, at once or after a while. */
  readonly sends?: { readonly signals: readonly string[]; readonly afterMs: number };
  /** The attempts of its option `retry`. */
  readonly attempts?: number;
  readonly hasUndo?: boolean;
  /** Only its action, with no step around it. A checkpoint follows at once. */
  readonly isBare?: boolean;
  /** The world also knows its action by the last value in `seen`, so a wrong value makes a wrong action. */
  readonly takesLast?: boolean;
  /** Its action makes somebody cancel the job. */
  readonly cancelsAfterMs?: number;
  /** Attempts that begin after its action have the edited code. */
  readonly deploys?: boolean;
  /** Its action is refused once, without an effect. It then postpones its job, or also begins its queue's cooldown. */
  readonly postpones?: "job" | "queue";
}

export interface Sleep extends Keyed {
  readonly op: "sleep";
  /** Absent: it has the default name, which others share. */
  readonly name?: string;
  /** May be fractional or negative. From {@link TRACED_MS_MIN} on, no other sleep of the program has it. */
  readonly ms: number;
}

export interface Call extends Keyed {
  readonly op: "call";
  /** Of the child's function, and of the wait if it `isNamed`. */
  readonly name: string;
  readonly isNamed: boolean;
  /** A set in the payload. */
  readonly tags: readonly string[];
  /** Then the child has one step, whose action is undone. */
  readonly hasUndo?: boolean;
  readonly child: Block;
}

/** Waits for a signal that an earlier step has caused. */
export interface Signal extends Keyed {
  readonly op: "signal";
  readonly name: string;
  /** One that never passes. */
  readonly hasTimeout: boolean;
}

/** What can be started now and awaited later. */
export type Task = Step | Sleep | Call | Signal;

/** What can't win a race: a sleep of an hour, or signals that are sent only afterwards. */
export type Loser =
  | Keyed & { readonly op: "hour"; readonly name: string }
  | Signal
  | { readonly op: "all" | "race" | "function"; readonly of: readonly Loser[] };

export type Statement =
  | Task
  /** Waits in vain for a signal. */
  | Keyed & { readonly op: "time-out"; readonly name: string }
  /** Reads the clock in a step, and sleeps for what is left of a few ms from then. */
  | Keyed & { readonly op: "due"; readonly name: string }
  /** Over the result of a step: a list of `items`, or a map with these keys. */
  | Keyed & {
    readonly op: "loop";
    readonly name: string;
    readonly over: "list" | "map";
    readonly items: readonly number[];
    readonly body: Block;
  }
  /** A loop whose order differs between attempts. What it gets is not part of the result, as in the next two. */
  | Unordered
  /** Reads the checkpoint, does `first`, and then loops from that checkpoint on. */
  | {
    readonly op: "resume";
    readonly name: string;
    readonly rounds: number;
    readonly first: Block;
    readonly body: Block;
  }
  /** A step with a loop inside, which begins at the step's cursor or the job's checkpoint. */
  | Keyed & {
    readonly op: "walk";
    readonly name: string;
    readonly by: "cursor" | "checkpoint";
    readonly rounds: number;
    readonly attempts?: number;
    readonly body: Block;
  }
  /** Stores the number of this round of `loop`, or of the next one. `by`: as a cursor, or in a step of its own. */
  | Keyed & {
    readonly op: "checkpoint";
    readonly loop: string;
    readonly isNext: boolean;
    readonly by?: "cursor" | "step";
  }
  /** Only in the rounds of `loop` whose number is a multiple of `every`. */
  | { readonly op: "every"; readonly loop: string; readonly every: number; readonly body: Block }
  /** Postpones the job when it comes here for the first time with these items. */
  | { readonly op: "postpone"; readonly name: string }
  /** Submits a job that does nothing. It is known by its payload. */
  | { readonly op: "submit"; readonly name: string; readonly child: Block }
  /** In a `catch`: is the error a declined card? */
  | { readonly op: "decide"; readonly by: Trait; readonly yes: Block; readonly no: Block }
  /** The edited code has `yes` in place of `no`, or asks `patched`. A program has at most one. */
  | {
    readonly op: "edit";
    readonly name: string;
    readonly isPatched: boolean;
    readonly yes: Block;
    readonly no: Block;
  }
  /** A fan-out, and a step that reads its outcomes. After that step, a cursor has other rows. */
  | Keyed & {
    readonly op: "each";
    readonly name: string;
    readonly source: "list" | "cursor";
    readonly size: number;
    readonly concurrency: number;
    /** Only with a `concurrency` of 1, so that it is certain which items are skipped. */
    readonly maxFailures?: number;
    readonly child: Block;
  }
  | All
  /** Takes a moment, outside of any step or wait. */
  | { readonly op: "linger" }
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

export interface All {
  readonly op: "all";
  readonly name: string;
  readonly branches: readonly Block[];
  /** Each branch is an item: all its steps have one key, which no other branch has. */
  readonly isOverItems?: boolean;
  /** It throws the first error only when all branches have ended, as it always does in threads. */
  readonly settles?: boolean;
  /** The first error cancels the other branches, as a `TaskGroup` in Python and `errgroup.WithContext` in Go do. */
  readonly cancels?: boolean;
  /** Each branch needs a permit of the limiter with this number, which all jobs of a worker share. */
  readonly limiter?: number;
}

export interface Unordered {
  readonly op: "unordered";
  readonly name: string;
  /** `turned`: a list that is reversed after the first attempt that comes to it. */
  readonly over: "set" | "map" | "turned";
  readonly items: readonly string[];
  readonly body: Block;
}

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

/** A copy in which each block directly inside is changed, that of its child included. A task must stay a task. */
export function withParts(one: Statement, change: (part: Block) => Block): Statement {
  const task = (part: Task) => change([part])[0] as Task;
  switch (one.op) {
    case "call":
    case "each":
      return { ...one, child: change(one.child) };
    case "resume":
      return { ...one, first: change(one.first), body: change(one.body) };
    case "decide":
    case "edit":
      return { ...one, yes: change(one.yes), no: change(one.no) };
    case "all":
      return { ...one, branches: one.branches.map(change) };
    case "late":
      return { ...one, task: task(one.task), body: change(one.body) };
    case "race":
      return { ...one, winner: task(one.winner) };
    case "close-race":
      return { ...one, racers: one.racers.map(task) };
    case "try":
      return {
        ...one,
        body: change(one.body),
        ...(one.caught && { caught: { ...one.caught, body: change(one.caught.body) } }),
        ...(one.last && { last: change(one.last) }),
      };
    default:
      return "body" in one ? { ...one, body: change(one.body) } : one;
  }
}

/** The statements directly inside one. */
export function partsOf(statement: Statement): Block {
  const parts: Statement[] = [];
  withParts(statement, (part) => {
    parts.push(...part);
    return part;
  });
  return parts;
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

/** A copy in which neither the order of a loop nor the moment of a cancellation depends on chance. */
export function withoutChance(block: Block): Block {
  return block.map((one) => {
    if ("cancelsAfterMs" in one) return { ...one, cancelsAfterMs: 0 };
    return withParts(one.op === "unordered" ? { ...one, over: "turned" } : one, withoutChance);
  });
}

/**
 * The loser of a race may stay awaited (rule 6 of docs/strict.md). Its job is then suspended whenever no step runs, so by
 * rule 1 it must await nothing else. This is a copy that keeps that rule.
 */
export function withoutUnseenWork(program: Program): Program {
  const staysAwaited = statementsOf(program.body).some((one) =>
    one.op === "race" && (one.isWrapped || one.losers.some((loser) => "of" in loser))
  );
  const direct = (block: Block): Block =>
    block.filter(({ op }) => op !== "linger").map((one) => {
      if (one.op !== "all") return withParts(one, direct);
      const { limiter: _, ...unlimited } = one;
      return withParts(unlimited, direct);
    });
  return staysAwaited ? { ...program, body: direct(program.body) } : program;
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

/** In JavaScript `limited` always unwinds, as the manual advises for a limiter around steps. */
export function handlerOf({ body }: Program): string {
  return statementsOf(body).some((one) => "limiter" in one) ? "limited" : "run";
}
