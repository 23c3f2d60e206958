/**
 * Draw: composes a random program.
 * @module
 */
import type { Random } from "../../../sim/world/random.ts";
import {
  type Block,
  type Call,
  type Catch,
  type Fault,
  has,
  type Loser,
  type Signal,
  type Sleep,
  type Statement,
  statementsOf,
  type Step,
  type Task,
  TRACED_MS_MIN,
  type Trait,
} from "./program.ts";

export interface Abilities {
  /** Any code can run beside any other. Otherwise steps run in threads, and only single waits race. */
  readonly isAsync: boolean;
  /** A function that has lost a race goes on: nothing cancels it. */
  readonly keepsLosers: boolean;
  /** What the copy of a stored error is sure to have. */
  readonly keptTraits: readonly Trait[];
}

/** What may be drawn at a place. */
export interface Place {
  /** How deep statements may still be nested. */
  readonly depth: number;
  /** The chance that a step fails. */
  readonly failing: number;
  /** The chance that a step has an undo. */
  readonly undoing: number;
  readonly mayWait: boolean;
  /** Not where an error elsewhere could leave a signal for another wait than its own. */
  readonly maySignal: boolean;
  readonly isInChild: boolean;
}

const VERBS = ["book", "pay", "ship", "mail", "print", "sign"];
const TAGS = ["red", "green", "blue", "new", "sale", "gift"];
/** More than a page of items, and of outcomes. */
const LARGE_FAN_OUT = 260;
const LIMITERS = 6;

export abstract class Drawer {
  #names = 0;
  #sleeps = 0;

  constructor(protected readonly random: Random, protected readonly abilities: Abilities) {}

  program(): Block {
    const { random } = this;
    const place = {
      depth: random.int(1, 2),
      failing: random.pick([0, 0.15, 0.4]),
      undoing: random.pick([0, 0, 0, 0, 0.6, 1]),
      mayWait: true,
      maySignal: true,
      isInChild: false,
    };
    const body = this.body(place);
    // The reference runs one version of the code, but two runs could have two.
    if (random.chance(0.9) || has(body, "edit")) return body;
    // The first run leaves signals unread, for which it may have waited in vain, and the second takes them.
    const signals = this.#sameSignals();
    const lost = random.chance(0.5) ? [this.#raceOf(this.sleep(place), signals.slice(0, 1))] : [];
    const last = [...lost, ...this.#causing(place, signals)];
    return [{ op: "if-continued", body: signals }, ...body, { op: "continue", body: last }];
  }

  protected abstract body(place: Place): Block;

  protected block(place: Place, least = 1, most = 2): Block {
    return this.several(least, most, () => this.statements(place)).flat();
  }

  protected statements(place: Place): Block {
    if (!place.mayWait) return [this.step(place)];
    if (place.depth === 0 || this.random.chance(0.3)) {
      return this.oneOf<Block>(
        [12, () => [this.task(place)]],
        [1, () => [{ op: "time-out", name: this.name("never") }]],
        [1, () => [{ op: "due", name: this.name("due") }]],
      );
    }
    const inner = { ...place, depth: place.depth - 1 };
    return this.oneOf<Block>(
      [3, () => [this.#loop(inner)]],
      [2, () => [this.#each(inner)]],
      [2, () => [this.#all(inner)]],
      [1, () => [this.#slowAll(inner)]],
      [3, () => [this.#items(inner)]],
      [2, () => [this.#late(inner)]],
      [4, () => [this.#try(inner)]],
      [1, () => [this.#closeRace(inner)]],
      [3, () => this.#race(inner)],
      [place.maySignal ? 1 : 0, () => this.answered(inner, this.#sameSignals())],
    );
  }

  protected task(place: Place, stepWeight = 5): Task {
    return this.oneOf<Task>(
      [stepWeight, () => this.step(place)],
      [3, () => this.sleep(place)],
      [place.isInChild ? 0 : 2, () => this.call(place)],
    );
  }

  /** Where there are no async functions, a step can't be in a race. */
  #racer(place: Place): Task {
    return this.task(place, this.abilities.isAsync ? 3 : 0);
  }

  protected step(place: Place): Step {
    const { random } = this;
    return {
      op: "step",
      name: this.name(random.pick(VERBS)),
      isNamedByItem: random.chance(0.3),
      ...(random.chance(place.failing) && { fault: this.fault() }),
      ...(random.chance(place.failing / 2) &&
        { attempts: random.int(2, 3) }),
      hasUndo: random.chance(place.undoing),
      ...(random.chance(0.25) && { slowMs: random.pick([30, 150]) }),
    };
  }

  protected fault(): Fault {
    const { random } = this;
    return {
      times: random.pick([1, 1, 1, 2, 3, Infinity, Infinity]),
      isPermanent: random.chance(0.25),
      isSelective: random.chance(0.5),
    };
  }

  protected sleep({ isInChild }: Place): Sleep {
    const { random } = this;
    const whole = isInChild ? 2 : TRACED_MS_MIN + ++this.#sleeps;
    return {
      op: "sleep",
      ms: this.oneOf([18, () => whole], [1, () => whole - 0.25], [1, () => -whole]),
      ...(random.chance(0.3) && { name: this.name("pause") }),
    };
  }

  protected call(place: Place): Call {
    const { random } = this;
    const call: Call = {
      op: "call",
      name: this.name("child"),
      isNamed: random.chance(0.4),
      tags: random.chance(0.4) ? TAGS.filter(() => random.chance(0.7)) : [],
      child: this.#child(place),
    };
    if (!random.chance(place.undoing)) return call;
    return { ...call, hasUndo: true, child: call.child.slice(0, 1) };
  }

  #child(place: Place): Block {
    const depth = this.random.chance(0.2) ? 1 : 0;
    const inside = { ...place, depth, undoing: 0, maySignal: false, isInChild: true };
    return [this.step(inside), ...this.block(inside, 0, 1)];
  }

  #loop(place: Place): Statement {
    const { random } = this;
    return {
      op: "loop",
      name: this.name("load"),
      over: random.pick(["list", "map"]),
      items: [...new Set(this.several(2, 3, () => random.int(1, 999)))],
      body: this.block(place),
    };
  }

  /** A round has work, a sleep or both, in any order. The checkpoint of the next round comes after the work. */
  protected resume(outer: Place): Statement {
    const { random } = this;
    const [name, place] = [this.name("round"), { ...outer, depth: 0 }];
    const work = this.oneOf<Block>(
      [7, () => [this.step(place)]],
      [2, () => [this.call(place)]],
      [1, () => []],
    );
    const body = [...work];
    if (work.length === 0 || random.chance(0.8)) {
      body.splice(random.int(0, body.length), 0, this.sleep(place));
    }
    const at = random.int(0, body.length);
    const isNext = at > body.indexOf(work[0] ?? body[0]!);
    body.splice(at, 0, { op: "checkpoint", loop: name, isNext });
    return { op: "resume", name, rounds: random.int(1, 6), first: [], body };
  }

  #each(place: Place): Statement {
    const { random } = this;
    const isLarge = !place.isInChild && place.depth > 0 && random.chance(0.03);
    const plain = { ...place, undoing: 0, isInChild: true };
    return {
      op: "each",
      name: this.name("batch"),
      source: random.pick(["list", "cursor"]),
      size: isLarge ? LARGE_FAN_OUT : random.pick([0, 0, 1, 2, 4]),
      concurrency: isLarge ? 100 : random.int(1, 3),
      child: isLarge || place.isInChild ? [this.step(plain)] : this.#child(place),
    };
  }

  #all(place: Place): Statement {
    const beside = {
      ...place,
      ...(this.random.chance(0.5) ? { failing: 0 } : { maySignal: false }),
      mayWait: this.abilities.isAsync,
    };
    const branches = this.several(2, 3, () => this.block(beside));
    return { op: "all", name: this.name("branch"), branches };
  }

  /** Its branches come to their steps late: they wait for a limiter, or linger. */
  #slowAll(place: Place): Statement {
    const { random } = this;
    const isLimited = random.chance(0.5);
    const branches = this.several(2, 4, (): Block => [
      ...!isLimited && random.chance(0.5) ? [{ op: "linger" } as const] : [],
      ...this.several(1, 2, () => this.step(place)),
    ]);
    return { op: "all", name: this.name("branch"), branches, ...(isLimited && this.#limiter()) };
  }

  /** The same steps for several items at once, as `Promise.all(items.map(…))` runs them. */
  #items(outer: Place): Statement {
    const { random } = this;
    const place = { ...outer, failing: outer.failing && 0.25 };
    const titles = this.several(1, 2, () => this.name(random.pick(VERBS)));
    const branches = this.several(2, 4, () => {
      const key = { word: this.name("item") };
      return titles.map((title): Step => ({ ...this.step(place), title, key }));
    });
    return {
      op: "all",
      name: this.name("branch"),
      branches,
      isOverItems: true,
      settles: random.chance(0.4),
      ...(random.chance(0.4) && this.#limiter()),
    };
  }

  #limiter(): { readonly limiter: number } {
    return { limiter: this.random.int(1, LIMITERS) };
  }

  #late(place: Place): Statement {
    const name = this.name("late");
    return { op: "late", name, task: this.task(place, 8), body: this.block(place) };
  }

  #try(place: Place): Statement {
    const { random } = this;
    const then = random.pick(["go on", "go on", "go on", "rethrow", "wrap", undefined] as const);
    const mayEscape = then !== "go on";
    const failing = mayEscape && place.failing === 0 ? 0 : 0.5;
    const body = this.block({ ...place, failing });
    const cleanup = { ...place, depth: 0, failing: 0 };
    const isRead = !statementsOf(body).some(({ op }) => op === "all");
    const inCatch = mayEscape ? cleanup : { ...place, depth: 0 };
    const caught: Catch | undefined = then && { body: this.block(inCatch, 0, 1), then, isRead };
    return {
      op: "try",
      body,
      ...(caught && { caught }),
      ...((!caught || random.chance(0.3)) && { last: this.block(cleanup, 1, 1) }),
    };
  }

  #closeRace(place: Place): Statement {
    const racers = this.several(2, 3, () => this.#racer({ ...place, failing: 0 }));
    return { op: "close-race", name: this.name("race"), racers };
  }

  /** The signals that the losers have waited for are sent after the race, and later waits must get them. */
  #race(place: Place): Block {
    const losers = this.several(1, 2, () => this.#loser(place, 2));
    const lost = givenUp(losers);
    const signal = place.maySignal && this.random.chance(0.2) ? this.signal() : undefined;
    return [
      ...signal ? this.#causing(place, [signal]) : [],
      this.#raceOf(signal ?? this.#racer(place), losers),
      ...lost.length > 0 ? this.answered(place, lost) : [],
    ];
  }

  #raceOf(winner: Task, losers: readonly Loser[]): Statement {
    // A wait loses only to a winner that is given directly, too.
    const isWrapped = givenUp(losers).length === 0 && this.random.chance(0.25);
    return { op: "race", name: this.name("race"), winner, isWrapped, losers };
  }

  #loser(place: Place, depth: number): Loser {
    const several = (least: number, most: number) =>
      this.several(least, most, () => this.#loser(place, depth - 1));
    const nesting = this.abilities.isAsync && depth > 0 ? 1 : 0;
    return this.oneOf<Loser>(
      [1, () => ({ op: "hour", name: this.name("deadline") })],
      [place.maySignal ? 3 : 0, () => this.signal()],
      [nesting, () => ({ op: "all", of: several(2, 2) })],
      [nesting / 2, () => ({ op: "race", of: several(2, 2) })],
      [nesting, () => ({ op: "function", of: several(1, 1) })],
    );
  }

  protected signal(): Signal {
    return { op: "signal", name: this.name("answer"), hasTimeout: this.random.chance(0.3) };
  }

  #sameSignals(): Signal[] {
    const signal = this.signal();
    return this.several(1, 3, () => signal);
  }

  protected answered(place: Place, signals: readonly Signal[]): Block {
    return [...this.#causing(place, signals), ...signals];
  }

  /** A step that causes the signals, and perhaps something else, during which they may come. */
  #causing(place: Place, signals: readonly Signal[]): Block {
    const sends = { signals: signals.map(({ name }) => name), afterMs: this.random.pick([0, 40]) };
    return [
      { op: "step", name: this.name("ask"), isNamedByItem: false, sends },
      ...this.block({ ...place, depth: 0, failing: 0 }, 0, 1),
    ];
  }

  protected name(word: string): string {
    return `${word}${++this.#names}`;
  }

  protected several<Item>(least: number, most: number, draw: () => Item): Item[] {
    return Array.from({ length: this.random.int(least, most) }, draw);
  }

  protected oneOf<Item>(
    ...choices: readonly (readonly [weight: number, draw: () => Item])[]
  ): Item {
    let left = this.random.next() * choices.reduce((sum, [weight]) => sum + weight, 0);
    return choices.find(([weight]) => (left -= weight) < 0)![1]();
  }
}

/** The waits that take no signal once their race is lost. One that isn't given directly to the race goes on. */
function givenUp(losers: readonly Loser[]): Signal[] {
  return losers.filter((loser) => loser.op === "signal");
}
