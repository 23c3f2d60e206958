/**
 * Draws a program for a strict handler. Some programs break a rule on purpose.
 * @module
 */
import { Random } from "../../../sim/world/random.ts";
import type { Abilities, Place } from "./draw.ts";
import { ChangeDrawer } from "./draw_changes.ts";
import { KeyDrawer } from "./draw_keys.ts";
import { mayGoUnnoticed } from "./flaws.ts";
import type { Call, Flaw, Loser, Program, Signal, Statement, Task } from "./program.ts";

interface StrictOptions extends Abilities {
  /** Also draws the flaws that may go unnoticed. */
  readonly hasUnnoticeable: boolean;
}

/** The same seed and number always give the same program. */
export function drawStrictProgram(seed: number, number: number, options: StrictOptions): Program {
  const name = `s${number}`;
  const random = new Random(seed).fork(name);
  while (true) {
    const program = drawNext(name, random, options);
    if (options.hasUnnoticeable || !mayGoUnnoticed(program)) return program;
  }
}

function drawNext(name: string, random: Random, abilities: Abilities): Program {
  const mayErr = random.chance(0.35);
  const drawer = new StrictDrawer(random, abilities, mayErr);
  const drawn = drawer.program();
  const keys = new KeyDrawer(random, mayErr && drawer.flaw === undefined);
  const body = keys.block(drawn);
  return { name, body, isStrict: true, flaw: drawer.flaw ?? keys.flaw };
}

class StrictDrawer extends ChangeDrawer {
  protected readonly hasCursors = true;

  constructor(random: Random, abilities: Abilities, private readonly mayErr: boolean) {
    super(random, abilities);
  }

  protected override call(place: Place): Call {
    const call = super.call(place);
    if (!this.random.chance(place.undoing)) return call;
    return { ...call, hasUndo: true, child: call.child.slice(0, 1) };
  }

  /** A wait that isn't given directly to the race goes on, and would take its signal. */
  protected override givenUp(losers: readonly Loser[]): Signal[] {
    return losers.filter((loser) => loser.op === "signal");
  }

  /** A wait loses only to a winner that is given directly, too. */
  protected override raceOf(winner: Task, losers: readonly Loser[]): Statement {
    if (this.givenUp(losers).length === 0) return super.raceOf(winner, losers);
    return { op: "race", name: this.name("race"), winner, isWrapped: false, losers };
  }

  protected errs(flaw: Flaw): boolean {
    if (!this.mayErr || this.flaw !== undefined) return false;
    this.flaw = flaw;
    return true;
  }

  protected patches(isAhead: boolean): boolean {
    return isAhead ? this.random.chance(0.7) : !this.errs("an edit without patched");
  }
}
