/**
 * Draws a program with its keys. Some programs break a rule on purpose.
 * @module
 */
import { Random } from "../../../sim/world/random.ts";
import type { Abilities } from "./draw.ts";
import { ChangeDrawer } from "./draw_changes.ts";
import { KeyDrawer } from "./draw_keys.ts";
import { mayGoUnnoticed } from "./flaws.ts";
import type { Program } from "./program.ts";

interface ProgramOptions extends Abilities {
  /** Also draws the flaws that may go unnoticed. */
  readonly hasUnnoticeable: boolean;
}

/** The same seed and number always give the same program. */
export function drawProgram(seed: number, number: number, options: ProgramOptions): Program {
  const name = `p${number}`;
  const random = new Random(seed).fork(name);
  while (true) {
    const program = drawNext(name, random, options);
    if (options.hasUnnoticeable || !mayGoUnnoticed(program)) return program;
  }
}

function drawNext(name: string, random: Random, abilities: Abilities): Program {
  const mayErr = random.chance(0.35);
  const drawer = new ChangeDrawer(random, abilities, mayErr);
  const drawn = drawer.program();
  const keys = new KeyDrawer(random, mayErr && drawer.flaw === undefined);
  const body = keys.block(drawn);
  return { name, body, flaw: drawer.flaw ?? keys.flaw };
}
