/**
 * Repair plan: the orders of one seed, what goes wrong at the provider, how the operator retries, and the faults.
 *
 * Every program is right: it asks for each effect under the key that Orrery gives it, and tries another way only after a
 * clear refusal. So a repeated effect is Orrery's fault.
 * @module
 */
import { BEGIN_MS, drawFaults, times, type WorldPlan } from "../streams/plan.ts";
import { Random } from "../world/random.ts";

/** The ways in which an operator retries what has failed. Each alone must finish the work. */
const WAYS = [
  "each job",
  "top jobs",
  "deepest jobs",
  "all failed",
  "ids",
  "inbox",
  "flows",
] as const;
const TROUBLES = ["declines", "times out before", "times out after", "times out after"] as const;
/** By then the provider has recovered from every trouble, ms. */
const MENDED_MS = BEGIN_MS + 6_000;

export type Way = typeof WAYS[number];

/** A request to the provider. */
export interface Charge {
  /** What must be done once. Its name begins with that of its order. */
  readonly effect: string;
  /** How the provider answers until `mendedMs`. */
  readonly trouble: typeof TROUBLES[number] | "none";
  readonly mendedMs: number;
  /** Until then, it refuses to take the effect back. */
  readonly noRefundMs: number;
  readonly takesMs: number;
  /** It is part of a fan-out, or a child's optional part or fallback. A person must take it back before a rerun, even if it has failed. */
  readonly isBundled: boolean;
}

/** The payload of a job: one charge under the job's own key, or a workflow. */
export type Work =
  & { readonly name: string; readonly isRemote: boolean }
  & { readonly retry: { readonly attempts: number; readonly exhausted?: "hold" } }
  & ({ readonly charge: Charge } | { readonly parts: readonly Part[] });

export type Action =
  | { readonly kind: "step"; readonly charge: Charge; readonly hasUndo: boolean }
  | { readonly kind: "call"; readonly child: Work; readonly hasUndo: boolean };

export type Part =
  | Action
  | { readonly kind: "sleep"; readonly ms: number }
  | { readonly kind: "parallel"; readonly actions: readonly Action[] }
  /** The workflow goes on without it, whatever its error. */
  | { readonly kind: "optional"; readonly action: Action }
  /** After a decline, the workflow may sleep, and asks for the same effect in another way. */
  | {
    readonly kind: "fallback";
    readonly first: Action;
    readonly ms: number;
    readonly second: Action;
  }
  | Guarded
  | FanOut;

/** If `action` fails, a plain step cancels the booking or only notifies, and the workflow throws the error on. */
export interface Guarded {
  readonly kind: "guarded";
  readonly booking: Action;
  readonly action: Action;
  /** The name of that step. */
  readonly reaction: string;
}

/** The endings of the names of a booking, and of the step that cancels it. */
export const BOOK = ".0";
export const CANCEL = ".2.cancel";

export interface FanOut {
  readonly kind: "fan-out";
  readonly name: string;
  readonly items: readonly Work[];
  readonly maxFailures: number | undefined;
  /** The workflow throws if an item has failed, but does this first. */
  readonly next: Action | undefined;
}

/** A chain of jobs. A compensation takes back the first one's effects if the second fails. */
export interface Flow {
  readonly jobs: readonly Work[];
  readonly kind: "ordinary" | "compensated" | "upfront";
}

export interface Order {
  readonly id: string;
  readonly atMs: number;
  readonly what: Work | Flow;
  readonly delayMs: number;
  /** The operator cancels it so long after its submission, and later retries it. */
  readonly cancelAfterMs: number | undefined;
}

export interface RepairPlan extends WorldPlan {
  readonly orders: readonly Order[];
  readonly ways: readonly Way[];
  /** The operator's longest pause, ms. */
  readonly pauseMs: number;
  /** Jobs have an `onFailure` and may be held instead of failed, and the operator completes those whose effect the provider has. */
  readonly settles: boolean;
}

export function repairPlanOf(seed: number): RepairPlan {
  const random = new Random(seed).fork("repairs");
  const settles = seed % 2 === 0;
  const orders = times(random.int(2, 3), (at) => drawOrder(`order-${at}`, random, settles));
  const busyMs = orders.flatMap(({ atMs }) => [atMs, atMs + random.int(0, 4_000)]);
  return {
    nodes: random.pick([1, 1, 1, 2, 2, 3]),
    loss: random.pick([0, 0, 0.1]),
    faults: drawFaults(random, busyMs).slice(0, 3),
    orders,
    ways: times(random.pick([1, 1, 3]), () => random.pick(WAYS)),
    pauseMs: random.pick([500, 2_000]),
    settles,
  };
}

export function textOfRepairPlan({ nodes, orders, ways, faults }: RepairPlan): string {
  const kinds = faults.map(({ kind }) => kind).join(", ");
  return `${orders.length} orders on ${nodes} node(s), retried by ${ways.join(", ")}, ` +
    `with ${kinds || "no faults"}`;
}

/** The effects that hold once this has completed. */
export function effectsOf(what: Work | Flow | Part): string[] {
  if ("jobs" in what) return what.jobs.flatMap(effectsOf);
  if ("charge" in what) return [what.charge.effect];
  if ("parts" in what) return what.parts.flatMap(effectsOf);
  switch (what.kind) {
    case "call":
      return effectsOf(what.child);
    case "parallel":
      return what.actions.flatMap(effectsOf);
    case "fallback":
      return effectsOf(what.first);
    case "guarded":
      return [what.booking, what.action].flatMap(effectsOf);
    case "fan-out":
      return [...what.items, ...what.next ? [what.next] : []].flatMap(effectsOf);
    default:
      return [];
  }
}

function drawOrder(id: string, random: Random, settles: boolean): Order {
  const holds = settles ? random.pick([0, 0.5]) : 0;
  const draw = new Draw(random, { undos: random.pick([0, 0.4, 1]), holds });
  const isFlow = random.chance(0.25);
  const kind = random.pick(["ordinary", "compensated", "upfront"] as const);
  const place = {
    depth: isFlow ? 1 : 0,
    isUndone: kind === "compensated" && isFlow,
    isBundled: false,
  };
  const what = isFlow
    ? { kind, jobs: times(random.int(2, 3), (at) => draw.work(`${id}.${at}`, place)) }
    : draw.work(id, place);
  const cancels = !isFlow && random.chance(0.2);
  return {
    id,
    atMs: BEGIN_MS + random.int(0, 1_000),
    what,
    delayMs: cancels && random.chance(0.4) ? 3_000 : 0,
    cancelAfterMs: cancels ? random.int(20, 400) : undefined,
  };
}

interface Place extends Pick<Charge, "isBundled"> {
  readonly depth: number;
  /** It may be undone as a whole, from its result. So it leaves no effect in doubt when it completes. */
  readonly isUndone: boolean;
}

class Draw {
  constructor(
    private readonly random: Random,
    private readonly shares: { readonly undos: number; readonly holds: number },
  ) {}

  work(name: string, place: Place): Work {
    const { random } = this;
    if (place.depth >= 2 || place.depth === 1 && random.chance(0.7)) {
      return this.#job(name, { charge: this.#charge(name, place) });
    }
    const count = random.int(place.depth === 0 ? 2 : 1, place.depth === 0 ? 3 : 2);
    const inner = { ...place, depth: place.depth + 1 };
    return this.#job(name, { parts: times(count, (at) => this.#part(`${name}.${at}`, inner)) });
  }

  #job(name: string, what: { charge: Charge } | { parts: Part[] }): Work {
    const { random } = this;
    const holds = random.chance(this.shares.holds) && { exhausted: "hold" as const };
    const retry = { attempts: random.pick([1, 1, 2]), ...holds };
    return { name, isRemote: random.chance(0.25), retry, ...what };
  }

  #part(name: string, place: Place): Part {
    const { random } = this;
    const kinds = ["sleep", "parallel", "optional", "fallback", "fallback", "fan-out"] as const;
    const kind = random.chance(0.5)
      ? "action"
      : random.chance(0.25)
      ? "guarded"
      : random.pick(kinds);
    if (kind === "sleep") return { kind, ms: random.int(50, 1_500) };
    if (kind === "parallel") {
      return { kind, actions: times(2, (at) => this.#action(`${name}.${at}`, place)) };
    }
    const inChild = { ...place, isBundled: place.isBundled || place.depth > 1 };
    if (kind === "optional" && !place.isUndone) {
      return { kind, action: this.#action(name, inChild) };
    }
    if (kind === "fallback") {
      const steps = random.pick([0.25, 1]);
      const declined = { ...this.#charge(name, place), trouble: "declines" } as const;
      const inDoubt = random.chance(0.5) && { trouble: "times out after" } as const;
      const other = { ...this.#charge(name, inChild), ...inDoubt };
      const first = this.#charging(`${name}.first`, declined, steps);
      const second = this.#charging(`${name}.second`, other, steps);
      return { kind, first, ms: random.pick([0, 0, 3_000]), second };
    }
    if (kind === "guarded") {
      const charge = { ...this.#charge(name + BOOK, place), noRefundMs: 0 };
      return {
        kind,
        booking: { kind: "step", charge, hasUndo: false },
        action: this.#charging(`${name}.1`, {
          ...this.#charge(`${name}.1`, place),
          trouble: random.pick(TROUBLES),
          mendedMs: MENDED_MS,
        }),
        reaction: name + random.pick([CANCEL, ".2.notify"]),
      };
    }
    if (kind !== "fan-out") return this.#action(name, place);
    return {
      kind,
      name,
      items: times(
        random.int(2, 3),
        (at) => this.work(`${name}.${at}`, { ...place, isBundled: true }),
      ),
      maxFailures: random.chance(0.3) ? 1 : undefined,
      next: random.chance(0.25) ? this.#action(`${name}.next`, place) : undefined,
    };
  }

  #action(name: string, place: Place): Action {
    const { random } = this;
    const hasUndo = random.chance(this.shares.undos);
    if (random.chance(0.4)) return { kind: "step", charge: this.#charge(name, place), hasUndo };
    const child = this.work(name, { ...place, isUndone: place.isUndone || hasUndo });
    return { kind: "call", child, hasUndo };
  }

  /** `steps`: the chance that it is a step. */
  #charging(name: string, charge: Charge, steps = 0.25): Action {
    const hasUndo = this.random.chance(this.shares.undos);
    return this.random.chance(steps)
      ? { kind: "step", charge, hasUndo }
      : { kind: "call", child: this.#job(name, { charge }), hasUndo };
  }

  #charge(effect: string, { isBundled }: Place): Charge {
    const { random } = this;
    const drawMended = () => random.int(BEGIN_MS + 1_000, MENDED_MS);
    return {
      effect,
      isBundled,
      trouble: random.chance(0.35) ? random.pick(TROUBLES) : "none",
      mendedMs: drawMended(),
      noRefundMs: random.chance(0.1) ? drawMended() : 0,
      takesMs: random.pick([1, 20, 300]),
    };
  }
}
