/**
 * Draw: makes the programs for reruns from a seed.
 * @module
 */
import type { Random } from "../../../../sim/world/random.ts";
import {
  type Action,
  type Block,
  GATE,
  LAST,
  type Statement,
  SUBMITTED_HANDLERS,
} from "./program.ts";

interface Place {
  readonly depth: number;
  readonly isInStep?: boolean;
  readonly isInLoop?: boolean;
  /** Other code runs at the same time. */
  readonly isInBranch?: boolean;
}

export interface Abilities {
  readonly isAsync: boolean;
  /** Its history is of 0.6.0, which has neither the order of steps nor their statuses. So no clock jumps, and no step sets one. */
  readonly isUpgraded: boolean;
}

const DEPTH_MAX = 3;

export class Drawer {
  /** The signals that the program may wait for, besides its gate. */
  readonly signals: string[] = [];
  #names = 0;

  constructor(private readonly random: Random, private readonly abilities: Abilities) {}

  body(): Block {
    return [
      { op: "status", name: "begun" },
      ...this.#block({ depth: 0 }, this.random.int(2, 5)),
      { op: "step", name: "settle" },
      { op: "signal", name: GATE },
      { op: "step", name: LAST },
    ];
  }

  #name(word: string): string {
    return `${word}${++this.#names}`;
  }

  #block(place: Place, length = this.random.int(1, 3)): Block {
    return Array.from({ length }, () => this.#statements(place)).flat();
  }

  #statements(place: Place): Block {
    const { depth, isInStep, isInLoop, isInBranch } = place;
    const mayWait = !isInStep && (this.abilities.isAsync || !isInBranch);
    const mayNest = this.random.chance(1 - depth / DEPTH_MAX);
    const op = this.random.pick<Statement["op"] | "outer">([
      ...["step", "step", "step", "submit"] as const,
      ...depth > 0 && !isInStep ? ["submit", "submit"] as const : [],
      ...isInBranch || isInStep && this.abilities.isUpgraded ? [] : ["status"] as const,
      ...mayWait ? ["call", this.random.pick(["each", "sleep"] as const)] as const : [],
      ...mayWait && !isInLoop ? ["signal"] as const : [],
      ...mayNest ? ["if", "all", "outer"] as const : [],
      ...mayNest && !isInLoop ? ["items"] as const : [],
      ...mayNest && mayWait ? ["race", "beside"] as const : [],
    ]);
    const one = this.#statement(op, { ...place, depth: depth + 1 });
    // Only a step without a key tells that what follows needs all the items.
    return op === "items" ? [one, { op: "step", name: this.#name("total") }] : [one];
  }

  #statement(op: Statement["op"] | "outer", place: Place): Statement {
    const { random } = this;
    const name = this.#name(op);
    switch (op) {
      case "step":
      case "call":
      case "each":
        return this.#action({ op, name }, place);
      case "outer":
        return {
          op: "step",
          name,
          body: this.#block({ ...place, isInStep: true }, random.int(2, 3)),
        };
      case "signal":
        return this.signals.push(name), { op, name };
      case "sleep":
      case "status":
        return { op, name };
      case "submit": {
        // Outside of steps, a time would hold the rerun.
        const carries = random.pick(
          ["nothing", "nothing", "value", place.isInStep ? "time" : "value"] as const,
        );
        return { op, name, handler: random.pick(SUBMITTED_HANDLERS), carries };
      }
      case "if":
        return { op, body: this.#block(place), otherwise: this.#block(place, random.int(0, 2)) };
      case "all":
        return { op, branches: [1, 2].map(() => this.#block({ ...place, isInBranch: true })) };
      case "items": {
        const isParallel = random.chance(0.5);
        const isInBranch = place.isInBranch || isParallel;
        return {
          op,
          name,
          isParallel,
          body: this.#block({ ...place, isInLoop: true, isInBranch }),
        };
      }
      case "beside": {
        const task = { op: random.pick(["call", "each", "sleep"] as const), name };
        return { op, task, body: this.#block(place) };
      }
      case "race": {
        const first = {
          op: this.abilities.isAsync ? "step" : "call",
          name: this.#name("racer"),
        } as const;
        const body = [first, ...this.#block(place, this.abilities.isAsync ? random.int(0, 2) : 0)];
        const deadline = random.pick(["sleep", "signal"] as const);
        return { op, name, deadline, staysAwaited: random.chance(0.3), body };
      }
    }
  }

  #action(action: Action, { isInStep }: Place): Action {
    const { random } = this;
    if (action.op === "each") return action;
    return {
      ...action,
      ...(!isInStep && random.chance(0.25) && { hasUndo: true }),
      ...(random.chance(isInStep ? 0.35 : 0.15) && { isCaught: true }),
      ...(action.op === "step" && random.chance(0.1) && !this.abilities.isUpgraded &&
        { jumpMs: random.pick([250, 20_000]) }),
    };
  }
}
