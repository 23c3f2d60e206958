/**
 * Draws all that draw.ts does, and what makes one attempt differ from the next: checkpoints, postponements, changed
 * orders, decisions by an error, cancellations and edits.
 * @module
 */
import type { Random } from "../../../sim/world/random.ts";
import { type Abilities, Drawer, type Place } from "./draw.ts";
import {
  type Block,
  type Fault,
  type Flaw,
  has,
  type Statement,
  type Step,
  TRAITS,
  withParts,
} from "./program.ts";

const PEOPLE = ["ann", "bob", "cyd", "dee"];

export class ChangeDrawer extends Drawer {
  /** The mistake that it has made. */
  flaw: Flaw | undefined;

  /** `mayErr`: it may make one mistake. */
  constructor(random: Random, abilities: Abilities, private readonly mayErr: boolean) {
    super(random, abilities);
  }

  /** Whether it makes this mistake now. */
  #errs(flaw: Flaw): boolean {
    if (!this.mayErr || this.flaw !== undefined) return false;
    this.flaw = flaw;
    return true;
  }

  /** Whether an edit asks `patched`. `isAhead`: the job comes to it only after the deploy. */
  #patches(isAhead: boolean): boolean {
    return isAhead ? this.random.chance(0.7) : !this.#errs("an edit without patched");
  }

  /** The pieces of a function, between which anything may be put. */
  #parts(place: Place): Block[] {
    const inner = { ...place, depth: place.depth - 1 };
    return this.oneOf<Block[]>(
      [8, () => this.several(1, 3, () => this.statements(place))],
      [1, () => this.#around(this.resume(place), inner)],
      [5, () => this.#around(this.#checkpointLoop(inner), inner)],
      [1, () => this.#around(this.#walk(place, "checkpoint"), inner)],
      [3, () => this.#around(this.#unordered(inner), inner)],
    );
  }

  #around(one: Statement, place: Place): Block[] {
    return [this.block(place, 0, 1), [one], this.block(place, 0, 1)];
  }

  protected override body(place: Place): Block {
    const { random } = this;
    const parts = this.#parts(place);
    const insert = (part: Block) => {
      const at = random.int(0, parts.length);
      parts.splice(at, 0, part);
      return at;
    };
    if (random.chance(0.15)) insert([this.#postponement()]);
    if (random.chance(place.undoing > 0 ? 0.25 : 0.05)) {
      insert([{ ...this.step(place), cancelsAfterMs: random.pick([0, 40, 400]) }]);
    }
    if (random.chance(0.2)) {
      const deployAt = insert(this.#deploy(place));
      const at = random.int(0, parts.length);
      const isPatched = this.#patches(at > deployAt);
      if (isPatched && has(parts.slice(0, at).flat(), "resume")) {
        this.flaw ??= "patched after a checkpoint";
      }
      parts.splice(at, 0, [this.#edit(place, isPatched)]);
    } else if (random.chance(0.25)) {
      const readAt = parts.findIndex((part) => has(part, "resume"));
      // An error stays only once a step or wait has followed it, and work outside of steps is neither.
      const mayCheckpoint = !has(parts.flat(), "checkpoint", "try");
      const change = random.chance(0.4)
        ? this.#rollback(place)
        : this.#deployInStep(place, { mayCheckpoint });
      parts.splice(random.int(0, readAt === -1 ? parts.length : readAt), 0, change);
    }
    const body = parts.flat();
    // A job that still awaits a wait is suspended in the middle of work outside of steps.
    return has(body, "race", "all", "late") ? inSteps(body) : body;
  }

  protected override statements(place: Place): Block {
    return this.oneOf<Block>(
      [17, () => super.statements(place)],
      [place.failing > 0 ? 3 : 0, () => [this.#decision(place)]],
      [1, () => [this.#walk(place, "cursor")]],
    );
  }

  #checkpointLoop(place: Place): Statement {
    const { random } = this;
    const [loop, rounds] = [this.name("round"), random.int(1, 5)];
    const sometimes = (body: Block): Block => {
      const every = random.int(1, 3);
      return every === 1 ? body : [{ op: "every", loop, every, body }];
    };
    const isNext = random.chance(0.8);
    const checkpoint: Statement = {
      op: "checkpoint",
      loop,
      isNext,
      ...(random.chance(0.25) && { by: "step" }),
    };
    const work = sometimes(this.#round(place));
    const ending = this.oneOf<Block>(
      [3, () => [checkpoint]],
      [1, () => sometimes([checkpoint])],
      [2, () => [this.#bare(place), checkpoint]],
    );
    const pause = this.oneOf<Block>(
      [2, () => []],
      [2, () => sometimes([this.#postponement()])],
      [1, () => sometimes([this.sleep(place)])],
    );
    return {
      op: "resume",
      name: loop,
      rounds,
      first: this.block({ ...place, depth: 0 }, 0, 1),
      body: isNext ? [...work, ...ending, ...pause] : [checkpoint, ...work, ...pause],
    };
  }

  #walk(place: Place, by: "cursor" | "checkpoint"): Statement & { op: "walk" } {
    const { random } = this;
    const name = this.name("walk");
    const work = this.oneOf<Block>(
      [2, () => [this.#bare(place)]],
      [1, () => [this.#plain(place), this.#bare(place)]],
      [1, () => [this.#plain(place), this.#taker(place)]],
    );
    return {
      op: "walk",
      name,
      by,
      rounds: random.int(1, 4),
      ...(random.chance(place.failing) && { attempts: 3 }),
      body: [...work, {
        op: "checkpoint",
        loop: name,
        isNext: true,
        ...(by === "cursor" && { by }),
      }],
    };
  }

  /** Its rounds have no signals, because one item would take those of another. */
  #unordered(place: Place): Statement {
    const { random } = this;
    return {
      op: "unordered",
      name: this.name("person"),
      over: random.pick(["set", "map"]),
      items: PEOPLE.slice(0, random.int(2, PEOPLE.length)),
      body: [
        ...this.#round({ ...place, maySignal: false }),
        ...this.oneOf<Block>(
          [2, () => []],
          [2, () => [this.sleep(place)]],
          [1, () => [this.#postponement()]],
        ),
      ],
    };
  }

  #round(place: Place): Block {
    return this.oneOf<Block>(
      [4, () => this.block(place)],
      [1, () => [this.step(place), this.#taker(place)]],
      [
        place.maySignal ? 1 : 0,
        () => [...this.answered(place, [this.signal()]), this.#taker(place)],
      ],
    );
  }

  #decision(place: Place): Statement {
    const { random, abilities: { keptTraits } } = this;
    const wanted = random.pick(TRAITS);
    const isTaken = keptTraits.includes(wanted) ||
      !place.isInChild && this.#errs(`a decision by an error's ${wanted}`);
    const way = (least: number) =>
      this.several(least, 1, () => this.step({ ...place, failing: 0 }));
    const by = isTaken ? wanted : random.pick(keptTraits);
    const yes = way(0);
    const decision: Statement = { op: "decide", by, yes, no: way(1 - yes.length) };
    const fault = { ...this.fault(), isPermanent: false, hasTraits: true };
    return {
      op: "try",
      body: [{ ...this.step(place), fault }],
      caught: { body: [decision], then: "go on", isRead: true },
    };
  }

  /** The first step is stored when the code changes, so the history shows how far the job has come. */
  #deploy(place: Place): Block {
    const safe = { ...place, failing: 0 };
    const pause = this.random.chance(0.8) ? this.sleep(place) : this.#postponement();
    return [
      this.step(safe),
      { ...this.step(safe), name: this.name("deploy"), deploys: true },
      pause,
    ];
  }

  /** The first step of the edited code fails, the team rolls back, and deploys again when the job has gone on. */
  #rollback(place: Place): Block {
    const edit = this.#edit(place, true);
    const failing = { ...this.#plain(place), fault: failingOnce({ then: "roll back" }) };
    return [
      ...this.#deploy(place),
      { ...edit, yes: [failing, ...edit.yes] },
      ...this.#deploy(place),
    ];
  }

  /**
   * The code changes while the job is in the work that the edit precedes or replaces. That work has only failed, or has
   * stored an inner step, a cursor or a checkpoint.
   */
  #deployInStep(place: Place, { mayCheckpoint }: { readonly mayCheckpoint: boolean }): Block {
    const { random } = this;
    const [safe, name] = [{ ...place, failing: 0 }, this.name("import")];
    const fault = failingOnce({ then: "deploy", round: random.int(0, 2) });
    const failing = { ...this.#bare(safe), fault };
    const edit = this.#edit(place, true);
    const checkpoint = { op: "checkpoint", loop: name, isNext: true } as const;
    if (mayCheckpoint && random.chance(0.25)) {
      const resume: Statement = {
        op: "resume",
        name,
        rounds: 3,
        first: [],
        body: [failing, checkpoint],
      };
      return [{ ...edit, no: [] }, resume];
    }
    const inner = this.several(0, 1, () => ({ ...this.#plain(safe), key: { word: "k" } }));
    const work = this.oneOf<Statement>(
      [1, () => ({ ...this.#plain(safe), fault: failingOnce({ then: "deploy" }) })],
      [3, () => ({
        op: "walk",
        name,
        by: "cursor",
        rounds: 3,
        body: [...inner, failing, { ...checkpoint, by: "cursor" }],
      })],
    );
    return random.chance(0.5) ? [{ ...edit, no: [work] }] : [{ ...edit, no: [] }, work];
  }

  /** Adds, removes or replaces steps and waits. */
  #edit(place: Place, isPatched: boolean): Statement & { op: "edit" } {
    const yes = this.several(0, 2, () => this.task(place));
    const no = this.several(yes.length === 0 ? 1 : 0, 1, () => this.task(place));
    return { op: "edit", name: this.name("edit"), isPatched, yes, no };
  }

  #postponement(): Statement & { op: "postpone" } {
    return { op: "postpone", name: this.name("busy") };
  }

  /** A step without options. */
  #plain(place: Place): Step {
    const { attempts: _, ...step } = this.step({ ...place, undoing: 0 });
    return step;
  }

  /** Where there are undos it is a step, because a retry after them has no checkpoint or cursor. */
  #bare(place: Place): Step {
    return { ...this.#plain(place), isBare: place.undoing === 0 };
  }

  #taker(place: Place): Step {
    return { ...this.#plain(place), takesLast: true };
  }
}

function failingOnce(more: Pick<Fault, "then" | "round">): Fault {
  return { times: 1, isPermanent: false, isSelective: false, ...more };
}

function inSteps(block: Block): Block {
  return block.map((one) => {
    if (one.op === "step") return { ...one, isBare: false };
    return one.op === "walk" ? one : withParts(one, inSteps);
  });
}
