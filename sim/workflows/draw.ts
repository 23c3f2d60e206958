/**
 * Draws random workflows whose results don't depend on timing.
 * @module
 */
import type { Random } from "../world/random.ts";
import type { Child, Racer, Statement, Workflow } from "./interpreter.ts";

export interface WorkflowChoices {
  readonly handlers: readonly string[];
  readonly queues: readonly string[];
  /** The longest sleep or step. */
  readonly msMax: number;
}

interface Place {
  /** How deep statements may still be nested, those of children included. */
  readonly depth: number;
  /** The name of its signals, which no concurrent branch has; null: it gets none. */
  readonly signal: string | null;
  /** An error here is caught, or fails the job while nothing else runs. */
  readonly mayThrow: boolean;
  /** Nothing runs beside it, and no `finally` is around it. */
  readonly mayFlake: boolean;
  /** In a branch the order of submissions, and so their ids, would depend on timing. */
  readonly maySubmit: boolean;
}

/** Longer than any test. */
const NEVER_MS = 30 * 86_400_000;

export function drawWorkflow(random: Random, choices: WorkflowChoices): Workflow {
  const place = { depth: 2, signal: "s", mayThrow: false, mayFlake: true, maySubmit: true };
  return new Drawer(random, choices).sequence(place, random.int(2, 4));
}

class Drawer {
  constructor(private readonly random: Random, private readonly choices: WorkflowChoices) {}

  sequence(place: Place, length = this.random.int(1, 2)): Workflow {
    return Array.from({ length }, () => this.#statement(place))
      .flatMap((one): Workflow => this.random.chance(0.4) ? [{ op: "log" }, one] : [one]);
  }

  #statement(place: Place): Statement {
    const { random } = this;
    if (place.depth > 0 && random.chance(0.55)) {
      return this.#compound({ ...place, depth: place.depth - 1 });
    }
    if (place.mayThrow && random.chance(0.3)) return { op: "throw" };
    if (place.mayFlake && random.chance(0.15)) return { op: "flake", attempts: random.int(1, 2) };
    if (place.signal !== null && random.chance(0.45)) {
      const rival = random.pick(["none", "timeout", "sleep", "step"] as const);
      return { op: "signal", name: place.signal, rival, ms: this.#ms() };
    }
    return this.#racer({ ...place, depth: 0 });
  }

  #compound(place: Place): Statement {
    const { random } = this;
    const several = <Item>(make: (at: number) => Item, most = 3) =>
      Array.from({ length: random.int(2, most) }, (_, at) => make(at));
    switch (random.pick(["call", "each", "loop", "try", "all", "race", "submit"])) {
      case "each": {
        const items = several(
          () => this.#child({ ...place, depth: 0, mayThrow: true }).workflow,
          4,
        );
        const [child, concurrency] = [this.#target(), random.int(1, 3)];
        const limit = concurrency === 1 && { maxFailures: Math.floor(items.length / 2) };
        return { op: "each", child, items, concurrency, ...limit };
      }
      case "loop":
        return { op: "loop", times: 2, body: this.sequence(place) };
      case "try": {
        const inside = { ...place, mayFlake: false };
        return {
          op: "try",
          body: this.sequence({ ...inside, mayThrow: true }),
          caught: this.sequence(inside, 1),
          last: this.sequence({ ...inside, mayThrow: false }, 1),
        };
      }
      case "all": {
        const beside = { ...place, mayThrow: false, mayFlake: false, maySubmit: false };
        const signalOf = (at: number) => place.signal && `${place.signal}${at}`;
        const branches = several((at) => this.sequence({ ...beside, signal: signalOf(at) }));
        return { op: "all", branches };
      }
      case "race": {
        const racers = several(() => this.#racer({ ...place, depth: 1, mayThrow: false }));
        return { op: "race", racers, ...(random.chance(0.6) && { outsider: this.#outsider() }) };
      }
      case "submit":
        if (place.maySubmit) return { op: "submit", child: { ...this.#target(), workflow: [] } };
    }
    return { op: "call", child: this.#child(place), named: random.chance(0.5) };
  }

  #racer(place: Place): Racer {
    const { random } = this;
    const [ms, named] = [this.#ms(), random.chance(0.5)];
    if (place.depth > 0 && random.chance(0.35)) {
      return { op: "call", child: this.#child({ ...place, depth: 0 }), named };
    }
    return random.pick<Racer>([
      { op: "step", ms },
      { op: "step", ms: 0 },
      { op: "sleep", ms, named },
      { op: "time-out", ms },
    ]);
  }

  #outsider(): Racer {
    const sleep = { op: "sleep", ms: NEVER_MS, named: true } as const;
    return this.random.pick<Racer>([
      sleep,
      { op: "time-out", ms: NEVER_MS },
      { op: "call", child: { ...this.#target(), workflow: [sleep] }, named: true },
    ]);
  }

  #child(place: Place): Child {
    const inside = { ...place, signal: null, mayFlake: true, maySubmit: true };
    return { ...this.#target(), workflow: this.sequence(inside) };
  }

  #target(): Omit<Child, "workflow"> {
    const { random, choices } = this;
    return { handler: random.pick(choices.handlers), queue: random.pick(choices.queues) };
  }

  #ms(): number {
    return this.random.int(1, this.choices.msMax);
  }
}
