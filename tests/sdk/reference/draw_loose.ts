/**
 * Draws a program for a handler that isn't strict. Most use nothing that 0.4.0 lacks.
 * @module
 */
import { Random } from "../../../sim/world/random.ts";
import { type Abilities, Drawer, type Place } from "./draw.ts";
import { ChangeDrawer } from "./draw_changes.ts";
import { type Block, type Flaw, type Program, type Statement, withParts } from "./program.ts";

/** The same seed and number always give the same program. */
export function drawLooseProgram(seed: number, number: number, abilities: Abilities): Program {
  const name = `p${number}`;
  const random = new Random(seed).fork(name);
  const hasRevision3 = random.chance(0.3);
  if (random.chance(0.3)) {
    return { name, body: new Drawer(random, { ...abilities, hasRevision3 }).program() };
  }
  // Many can also run on 0.3.0.
  const hasRevision2 = hasRevision3 || random.chance(0.4);
  const drawer = new LooseDrawer(random, { ...abilities, hasRevision2, hasRevision3 });
  const body = drawer.program();
  return { name, body: hasRevision2 ? body : withWholeSleeps(body), flaw: drawer.flaw };
}

/** 0.3.0 fails at odd durations, such as negative ones, which would hide that it gets the rest of a program right. */
function withWholeSleeps(block: Block): Block {
  return block.map((one) => {
    if (one.op === "due") return { op: "sleep", ms: 5 };
    if (one.op === "sleep") return { ...one, ms: Math.ceil(Math.abs(one.ms)) };
    return withParts(one, withWholeSleeps);
  });
}

class LooseDrawer extends ChangeDrawer {
  protected readonly hasCursors = false;

  protected errs(flaw: Flaw): boolean {
    this.flaw = flaw;
    return true;
  }

  protected patches(): boolean {
    if (this.abilities.hasRevision3) return true;
    this.flaw ??= "an edit without patched";
    return false;
  }

  protected override parts(place: Place): Block[] {
    const flat = { ...place, depth: 0 };
    return this.oneOf<Block[]>(
      [16, () => super.parts(place)],
      [3, () => this.around(this.#stages(flat), flat)],
      [4, () => this.around(this.#pages(flat), flat)],
      [1, () => this.around(this.#submittingStep(flat), flat)],
      [2, () => [[this.decision(flat)], [this.sleep(flat)]]],
      [this.abilities.keepsLosers ? 1 : 0, () => this.around(this.#collect(flat), flat)],
    );
  }

  /** With one stage, the checkpoint is a flag. */
  #stages(place: Place): Statement {
    const between = () =>
      this.oneOf<Block>(
        [2, () => []],
        [3, () => [this.step(place)]],
        [3, () => [this.sleep(place)]],
        [1, () => this.block(place)],
      );
    const stages = this.several(1, this.random.pick([1, 3]), () => this.#work(place))
      .flatMap((body, at): Block => [...between(), { op: "stage", number: at + 1, body }]);
    return { op: "stages", body: [...stages, ...between()] };
  }

  /** A loop that stores a checkpoint after each round, and may then end its attempt whatever happens. */
  #pages(place: Place): Statement {
    const { random } = this;
    const loop = this.name("page");
    const work = this.#work(place);
    const after = this.oneOf<Statement>(
      [3, () => ({ ...this.postponement(), isAlways: true })],
      // If it failed, the program itself would skip it: its checkpoint says that the round is over.
      [2, () => this.step({ ...place, failing: 0 })],
      [1, () => this.sleep(place)],
    );
    const every = random.pick([1, 1, 2, 3]);
    return {
      op: "resume",
      name: loop,
      rounds: random.int(2, 3 + every),
      first: this.block(place, 0, 1),
      body: [
        ...work,
        { op: "checkpoint", loop, isNext: true },
        every === 1 ? after : { op: "every", loop, every, body: [after] },
      ],
    };
  }

  /** What a checkpoint is to skip. */
  #work(place: Place): Block {
    return this.oneOf<Block>(
      [4, () => [this.bare(place)]],
      [3, () => [this.step(place)]],
      [2, () => [this.#submission()]],
      [1, () => this.round(place)],
    );
  }

  #submittingStep(place: Place): Statement {
    const walk = this.walk({ ...place, failing: 0.5 }, "checkpoint");
    return { ...walk, body: [this.#submission(), ...walk.body] };
  }

  #submission(): Statement {
    return { op: "submit", name: this.name("later"), child: [] };
  }

  #collect(place: Place): Statement {
    const name = this.name("votes");
    const sends = { signals: [name], afterMs: 0 };
    return {
      op: "collect",
      name,
      hasValue: this.random.chance(0.3),
      body: [
        { op: "step", name: this.name("ask"), isNamedByItem: false, sends },
        this.sleep(place),
      ],
    };
  }
}
