/**
 * Keys: gives the steps and waits of a program the keys that the rules of replays ask for, and some more.
 * @module
 */
import type { Random } from "../../../sim/world/random.ts";
import {
  type Block,
  type Flaw,
  type Keyed,
  type Loser,
  type Statement,
  withParts,
} from "./program.ts";

/** Which uses need a key at a place. */
type Need = "none" | "repeated steps" | "all";

export class KeyDrawer {
  /** The mistake that it has made. */
  flaw: Flaw | undefined;
  readonly #spareChance: number;
  #words = 0;

  /** `mayErr`: one key that is needed may be missing, or the same in every round. */
  constructor(private readonly random: Random, private readonly mayErr: boolean) {
    this.#spareChance = random.pick([0, 0, 0.3, 1]);
  }

  block(block: Block, need: Need = "none"): Block {
    return block.map((one) => {
      if (one.op === "resume") need = "all";
      return this.#statement(one, need);
    });
  }

  #statement(one: Statement, need: Need): Statement {
    const keyed = { ...one, ...this.#keyOf(one, need) };
    if ("child" in keyed) {
      return { ...keyed, child: new KeyDrawer(this.random, false).block(keyed.child) };
    }
    const flawBefore = this.flaw;
    const whole = withParts(keyed, (part) => this.block(part, needInside(one, need)));
    if (one.op === "unordered" && this.flaw !== flawBefore) {
      this.flaw = "a missing key in a loop whose order changes";
    }
    if (whole.op !== "race") return whole;
    return { ...whole, losers: whole.losers.map((loser) => this.#loser(loser, need)) };
  }

  #loser(one: Loser, need: Need): Loser {
    if ("of" in one) return { ...one, of: one.of.map((part) => this.#loser(part, need)) };
    return { ...one, ...this.#keyOf(one, need) };
  }

  #keyOf(one: Statement | Loser, need: Need): Keyed {
    const { random } = this;
    const use = useOf(one);
    if (use === undefined || "key" in one) return {};
    const word = use.sharesName ? `k${++this.#words}` : "k";
    if (need === "none" || need === "repeated steps" && !use.repeatsStep) {
      return random.chance(this.#spareChance) ? { key: { word } } : {};
    }
    if (!this.mayErr || this.flaw !== undefined || random.chance(0.6)) return { key: { word } };
    // Elsewhere an attempt may use such a key only once, and nothing shows that it means other work.
    const isConstant = need === "repeated steps" && random.chance(0.3);
    this.flaw = isConstant ? "one key for all rounds" : "a missing key";
    return isConstant ? { key: { word, isConstant } } : {};
  }
}

function needInside({ op }: Statement, need: Need): Need {
  if (op === "walk" || op === "unordered") return "all";
  return op === "loop" && need === "none" ? "repeated steps" : need;
}

/**
 * Undefined: it is no step or wait. `sharesName`: other statements may wait under its name. `repeatsStep`: in a loop, it
 * uses the name of a step again.
 */
function useOf(
  one: Statement | Loser,
): { sharesName?: boolean; repeatsStep?: boolean } | undefined {
  switch (one.op) {
    case "step":
      return one.isBare ? undefined : { repeatsStep: !one.isNamedByItem };
    case "checkpoint":
      return one.by === "step" ? { repeatsStep: true } : undefined;
    case "loop":
    case "walk":
      return { repeatsStep: true };
    case "due":
    case "each":
      return { repeatsStep: true, sharesName: true };
    case "sleep":
      return { sharesName: one.name === undefined };
    case "call":
      return { sharesName: !one.isNamed };
    case "signal":
      return { sharesName: true };
    case "hour":
    case "time-out":
      return {};
  }
}
