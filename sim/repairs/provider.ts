/**
 * Provider: a payment provider that goes by idempotency keys, and the checker of what it is asked. It knows nothing of
 * Orrery: a key that has had its effect gets the same receipt again, even if that effect was taken back since.
 *
 * Invariants: sim.RE1. An effect that holds is not asked for under another key. sim.RE2. Neither is one whose request
 * has timed out. The exception to both is a key for which a person has asked, after being told that it is new.
 * sim.RE3. When an order has completed, all its effects hold.
 * @module
 */
import type { Charge } from "./plan.ts";

/** Names an effect and the key under which it was done. */
export interface Receipt extends Pick<Charge, "effect" | "noRefundMs"> {
  readonly key: string;
}

/** The attempt that sends a request. */
export interface Sender {
  readonly jobId: string;
  readonly fence: number;
}

export interface Reports {
  readonly fail: (name: string, message: string) => void;
  readonly note: (name: string, text: string) => void;
}

type KeyState = "declined" | "unknown" | "done" | "undone";

export class Provider {
  /** The keys of each effect, in the order of their first requests. */
  readonly #effects = new Map<string, Map<string, KeyState>>();
  /** The keys that a person has given up, after being told that their effects get new ones. */
  readonly #writtenOff = new Set<string>();
  /** The keys that may be written off in a rerun: their work has completed, or is bundled. */
  readonly #renewable = new Set<string>();
  /** The latest request of each job. */
  readonly #latest = new Map<string, { readonly fence: number; readonly key: string }>();

  constructor(private readonly nowMs: () => number, private readonly reports: Reports) {}

  charge(charge: Charge, key: string, sender: Sender): Receipt | "Declined" | "TimedOut" {
    const { effect, noRefundMs } = charge;
    // An attempt that Orrery has given up may still run, and nothing can prevent that but its fence.
    if (sender.fence < (this.#latest.get(sender.jobId)?.fence ?? 0)) return "TimedOut";
    this.#latest.set(sender.jobId, { fence: sender.fence, key });
    const trouble = this.nowMs() < charge.mendedMs ? charge.trouble : "none";
    const keys = this.#keysOf(effect);
    const before = keys.get(key);
    const state = before === "done" || before === "undone"
      ? before
      : trouble === "declines"
      ? "declined"
      : trouble === "times out before"
      ? "unknown"
      : "done";
    keys.set(key, state);
    const news = state === before ? `stays ${state}` : `is ${state}`;
    const answer = trouble === "times out after" ? ", and the answer is lost" : "";
    this.reports.note(effect, `${this.#titleOf(effect, key)} ${news}${answer}`);
    if (isOpen(state) && !isOpen(before)) this.#checkOtherKeys(effect, key);
    if (state === "declined") return "Declined";
    const isAnswered = !trouble.startsWith("times out");
    if (isAnswered || charge.isBundled) this.#renewable.add(key);
    return isAnswered ? { effect, key, noRefundMs } : "TimedOut";
  }

  /** What a person finds who looks up this job's effect. Undefined: it doesn't hold. */
  lookUp({ effect, noRefundMs }: Charge, jobId: string): Receipt | undefined {
    const key = this.#latest.get(jobId)?.key;
    if (key === undefined || this.#keysOf(effect).get(key) !== "done") return undefined;
    this.#renewable.add(key);
    return { effect, key, noRefundMs };
  }

  /** False: it refuses. */
  refund({ effect, key, noRefundMs }: Receipt): boolean {
    const isRefused = this.nowMs() < noRefundMs;
    if (!isRefused) this.#keysOf(effect).set(key, "undone");
    this.reports.note(effect, `${this.#titleOf(effect, key)} is ${isRefused ? "not " : ""}undone`);
    return !isRefused;
  }

  /** A person was told that the effects of this job get new keys, and asks for that. Names are in the order of their work. */
  writeOff(job: string, fromStep: string | undefined): void {
    const first = fromStep?.replace(/(\.first|\.second| again)$/, "") ?? job;
    for (const [effect, keys] of this.#effects) {
      if (!`${effect}.`.startsWith(`${job}.`) || effect < first) continue;
      for (const [key, state] of keys) {
        const isRenewed = fromStep === undefined || this.#renewable.has(key);
        if (isRenewed && isOpen(state)) this.#writtenOff.add(key);
      }
    }
  }

  /** Its order has completed (sim.RE3). */
  expectDone(effect: string): void {
    const states = [...this.#keysOf(effect).values()];
    if (states.includes("done")) return;
    const why = states.length === 0 ? "was never asked for" : `is ${states.join(", ")}`;
    this.reports.fail(effect, `the order has completed, but ${effect} ${why}`);
  }

  #checkOtherKeys(effect: string, key: string): void {
    const [other, state] = [...this.#keysOf(effect)]
      .find(([one, state]) => one !== key && isOpen(state) && !this.#writtenOff.has(one)) ?? [];
    if (other === undefined) return;
    const why = state === "done" ? "is repeated: it holds" : "has lost its key: it is in doubt";
    this.reports.fail(effect, `${effect} ${why} under key ${this.#numberOf(effect, other)}`); // (sim.RE1, sim.RE2)
  }

  #keysOf(effect: string): Map<string, KeyState> {
    return this.#effects.getOrInsertComputed(effect, () => new Map());
  }

  /** Keys are random, and a seed must repeat its trace. */
  #numberOf(effect: string, key: string): number {
    return [...this.#keysOf(effect).keys()].indexOf(key) + 1;
  }

  #titleOf(effect: string, key: string): string {
    return `provider: ${effect} under key ${this.#numberOf(effect, key)}`;
  }
}

function isOpen(state: KeyState | undefined): boolean {
  return state === "done" || state === "unknown";
}
