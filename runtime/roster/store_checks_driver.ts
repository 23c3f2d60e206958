/**
 * StoreChecks: whether this node's link to the store carries more than its renewals.
 *
 * Intuition: a renewal is small, and may have a connection of its own. So when a real call fails, the node sends the
 * store a large message that comes back, and then a commit that changes nothing.
 *
 * Invariants: roster.SC1. A node whose calls succeed makes no check, unless a peer asks. roster.SC2. A check begins only
 * after the store has answered a renewal, so an outage fails one check at most. roster.SC3. A link that broke counts as
 * broken until its checks have passed for a probation. roster.SC4. Commits that wait behind a large job break no link.
 * roster.SC5. While renewals fail too, a small and a large echo only tell why: on Redis, a new connection's first scripts are large.
 * roster.SC6. Calls that wait for a lock in the store, or behind one that does, break no link.
 * roster.SC7. A commit that is refused until an operator acts, as for a missing right, counts like one without an answer.
 * It also fails the next check, whose own commit may need fewer rights.
 * @module
 */
import { fallBackTo, reportIfBug } from "../caught_bug.ts";
import type { Clock } from "../clock.ts";
import { shorten } from "../cut.ts";
import { Fault, LockFault } from "../fault.ts";
import { LARGE_ACTOR_CHARS, LARGE_PROBE_BYTES, SESSION_RENEW_MS } from "../limits.ts";
import { linkCheckOf } from "../store/link_check.ts";
import type { Store } from "../store/port.ts";
import { wrapStore } from "../store/wrapped_driver.ts";
import { nextProbationMs } from "./probation.ts";
import type { StoreFault } from "./session_notes.ts";
import { SizeChecks } from "./size_checks.ts";
import { SizedCalls } from "./sized_calls_driver.ts";

/** Checks in a row that must fail. */
const FAILURES_MIN = 2;
/** A failed call, or a large one, is remembered for so long, ms. */
const RECENT_MS = 10_000;
/** A check that has passed vouches for the store for so long, ms. */
const VOUCHES_MS = 5_000;
/** So much of the store's error goes into the session. */
const ERROR_CHARS_MAX = 300;

/** What a check has found. `error`: the store has refused a commit with it. */
interface Finding {
  readonly fault: StoreFault;
  readonly error?: string;
}

export interface StoreChecksOptions {
  readonly clock: Clock;
  readonly store: Store;
  /** Number of shards of the cluster. */
  readonly shards: number;
}

/** One per node. Times are monotonic, ms. */
export class StoreChecks {
  readonly #options: StoreChecksOptions;
  /** Of the time since the last renewal (roster.SC5); undefined: there was none yet. */
  #outage: { readonly sizes: SizeChecks; nextMs: number } | undefined;
  #isDue = false;
  #checking: Promise<void> | undefined;
  #failures = 0;
  #found: Finding | undefined;
  /** Of a commit since the last check (roster.SC7). */
  #refusal: Fault | undefined;
  #probationMs = 0;
  #brokenUntilMs = -Infinity;
  #checkedMs = -Infinity;
  #passedMs = -Infinity;
  #failedMs = -Infinity;
  #largeJobMs = -Infinity;
  #lockedMs = -Infinity;
  #calls: SizedCalls | undefined;

  constructor(options: StoreChecksOptions) {
    this.#options = options;
  }

  /** The store, for the node's work. `carried` hears the size of each commit or load that was late. */
  watched(carried: (bytes: number) => void): Store {
    const { store, clock } = this.#options;
    const failed = (error: unknown) => this.#callFailed(error);
    const watched = wrapStore(store, (_op, work) => {
      const answer = work();
      answer.catch(failed);
      return answer;
    });
    const late = (sizes: readonly number[]) => {
      if (sizes.some((size) => size > LARGE_ACTOR_CHARS)) this.#largeJobMs = clock.monotonicMs();
      carried(sizes.reduce((sum, size) => sum + size, 0));
    };
    const calls = this.#calls = new SizedCalls({ clock, late, failed });
    return {
      ...watched,
      apply: (batch) => calls.watch(store.apply(batch), batch),
      load: (ids, options) => calls.watch(store.load(ids, options)),
    };
  }

  /** It has committed or loaded something within the last second. */
  get isWorking(): boolean {
    return this.#options.clock.monotonicMs() - (this.#calls?.askedMs ?? -Infinity) < 1_000;
  }

  /** What its checks have found, from the first that fails until the link is trusted again. */
  get fault(): StoreFault | undefined {
    if (this.#outage?.sizes.isInDoubt(this.#options.clock.monotonicMs())) return "small-only";
    return this.#failures > 0 || this.isBroken ? this.#found?.fault : undefined;
  }

  /** The store's error, if that {@link fault} is a refusal. */
  get error(): string | undefined {
    return this.fault === "commits" ? this.#found?.error : undefined;
  }

  /** Several checks in a row have failed, and the latest too. */
  get isFailing(): boolean {
    return this.#failures > 0 && this.isBroken;
  }

  /** (roster.SC3) */
  get isBroken(): boolean {
    return this.#failures >= FAILURES_MIN ||
      this.#options.clock.monotonicMs() < this.#brokenUntilMs;
  }

  /** A call has failed, and no check has passed since. */
  get isInDoubt(): boolean {
    return this.#failedMs > this.#passedMs || this.isBroken;
  }

  /** Tells a peer whose checks fail whether the store works for this node. If that isn't known, it finds out. */
  vouches(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    this.#isDue ||= nowMs - this.#passedMs > VOUCHES_MS / 2;
    return nowMs - this.#passedMs <= VOUCHES_MS && nowMs - this.#failedMs > RECENT_MS;
  }

  /** The store has answered a renewal (roster.SC2). Resolves when the check that this begins has ended. */
  renewed(): Promise<void> | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    this.#outage = { sizes: new SizeChecks(), nextMs: nowMs + 2 * SESSION_RENEW_MS };
    const isTooSoon = nowMs - this.#checkedMs < SESSION_RENEW_MS / 2;
    if (isTooSoon || !this.#isDue && !this.isInDoubt) return this.#checking; // (roster.SC1)
    return this.#checking ??= this.#check().finally(() => this.#checking = undefined);
  }

  #callFailed(error: unknown): void {
    if (isRefusedCommit(error)) this.#refusal = error;
    else if (!isUnanswered(error)) return;
    this.#failedMs = this.#options.clock.monotonicMs();
    if (error instanceof LockFault) this.#lockedMs = this.#failedMs;
    if (this.#outage && this.#failedMs >= this.#outage.nextMs) void this.#explain(this.#outage);
  }

  /** (roster.SC5) */
  async #explain(outage: { readonly sizes: SizeChecks; nextMs: number }): Promise<void> {
    const { clock, store } = this.#options;
    const echo = (bytes: number) => store.echo?.("x".repeat(bytes), { isAside: true });
    const askedMs = clock.monotonicMs();
    outage.nextMs = Infinity;
    if (await echo(1)?.then(() => true, fallBackTo(false))) {
      outage.sizes.smallPassed(askedMs, clock.monotonicMs());
      outage.sizes.largeEnded(!await fails(echo(LARGE_PROBE_BYTES)), clock.monotonicMs());
    }
    outage.nextMs = clock.monotonicMs() + VOUCHES_MS;
  }

  async #check(): Promise<void> {
    const { clock } = this.#options;
    this.#isDue = false;
    this.#checkedMs = clock.monotonicMs();
    const found = await this.#probe();
    const nowMs = clock.monotonicMs();
    if (found === undefined) {
      if (this.isFailing) this.#brokenUntilMs = nowMs + this.#probationMs;
      this.#failures = 0;
      this.#passedMs = nowMs;
      return;
    }
    this.#failedMs = nowMs;
    if (found.error === undefined) {
      if (found.fault === "commits" && nowMs - this.#largeJobMs < RECENT_MS) return; // (roster.SC4)
      if (nowMs - this.#lockedMs < RECENT_MS) return; // (roster.SC6)
    }
    const wasBroken = this.isBroken;
    this.#failures++;
    this.#found = found;
    if (!this.isBroken) return;
    if (!wasBroken) {
      this.#probationMs = nextProbationMs(this.#probationMs, nowMs - this.#brokenUntilMs);
    }
    this.#brokenUntilMs = nowMs + this.#probationMs;
  }

  async #probe(): Promise<Finding | undefined> {
    const { clock, store, shards } = this.#options;
    if (await fails(store.echo?.("x".repeat(LARGE_PROBE_BYTES)))) return { fault: "small-only" };
    const commit = store.apply(linkCheckOf(shards)).catch((error) => {
      if (error instanceof LockFault) this.#lockedMs = clock.monotonicMs();
      if (isRefusedCommit(error)) this.#refusal = error;
      throw error;
    });
    const hasFailed = await fails(commit);
    const error = this.#refusal?.message;
    this.#refusal = undefined;
    if (error !== undefined) return { fault: "commits", error: shortened(error) };
    if (hasFailed) return { fault: "commits" };
  }
}

/** (roster.SC7) */
function isRefusedCommit(error: unknown): error is Fault {
  return error instanceof Fault && error.op === "store.apply" && error.code === "mismatch";
}

/** A store that is full, or only reads, has answered. */
function isUnanswered(error: unknown): boolean {
  return error instanceof Fault && (error.code === "timeout" || error.code === "unavailable");
}

async function fails(call: Promise<unknown> | undefined): Promise<boolean> {
  try {
    await call;
    return false;
  } catch (error) {
    reportIfBug(error);
    return isUnanswered(error);
  }
}

function shortened(error: string): string {
  return shorten(error, ERROR_CHARS_MAX);
}
