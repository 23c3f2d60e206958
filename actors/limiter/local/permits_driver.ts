/**
 * PermitsDriver: runs the {@link LocalPermits} on the real clock, and sends its claims to the limiters.
 *
 * Invariant: limiter.PD1. However a claim ends, its limits may claim again. limiter.PD2. Without limits there is no
 * timer. limiter.PD3. Rates go by the wall clock, so when that jumps ahead, the limiters are asked again.
 * limiter.PD4. A slow answer is waited for, and a lost one is not. To tell them apart, empty claims of the same turn
 * follow: the limiter answers in order, so if one of them is answered first, the claim or its answer was lost.
 * limiter.PD5. A node that has lost the store sends no claims, so its permits lapse with its session. It would otherwise
 * keep them for starts that it can't store, and for attempts that others have taken over.
 * @module
 */
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { ActorRef, AskOutcome } from "../../../runtime/actor/behaviour.ts";
import { delay } from "../../../runtime/async.ts";
import type { Clock, Timer } from "../../../runtime/clock.ts";
import type { InstanceId } from "../../../runtime/ids.ts";
import { CLAIM_DEADLINE_MS, CLAIM_PROBE_MS, PERMIT_REVIEW_MS } from "../../../runtime/limits.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { draftOfLimiter, LIMITER_KIND } from "../codec.ts";
import type { Refusal } from "../limits.ts";
import type { LimiterMessage, LimiterReply } from "../messages.ts";
import type { Admission, JobsAhead, PermitAnswer } from "./admission.ts";
import {
  type Claim,
  LocalPermits,
  type LocalPermitsOptions,
  type SharedLimits,
} from "./local_permits.ts";

/** Less is an ordinary correction of the clock, ms. */
const JUMP_MS_MIN = 50;
/** Answers that were sent together may arrive in another order within this time, ms. */
const OVERTAKING_MS = 50;
const CLAIM_DEADLINE = { deadlineMs: CLAIM_DEADLINE_MS } as const;

export interface PermitsOptions extends LocalPermitsOptions {
  readonly clock: Clock;
  readonly instance: InstanceId;
  readonly system: Pick<ActorSystem, "create" | "ref">;
  /** Running attempts on this node, of a queue or of a key's lane. */
  readonly taken: (name: string) => number;
  /** True while this node's lease is valid. */
  readonly trusted: () => boolean;
  /** True while the other nodes go on without this one, which can't reach the store (limiter.PD5). */
  readonly hasLostStore: () => boolean;
  /** There may be capacity in this queue or lane. */
  readonly capacityFreed: (name: string) => void;
  /** Called with a queue whose limiters are slow because of their many keys. */
  readonly crowded: (queue: string) => void;
}

/** A node's permits of cluster-wide limits. */
export class PermitsDriver implements Admission {
  readonly #options: PermitsOptions;
  readonly #permits: LocalPermits;
  /** The queues that have limits. Tenants need the timer only while they have jobs. */
  readonly #lines = new Set<string>();
  /** Jobs that wait for the answers to claims. */
  readonly #waiting: { readonly lanes: readonly string[]; readonly resume: () => void }[] = [];
  #review: Timer | null = null;
  #wake: { readonly timer: Timer; readonly atMs: number } | null = null;
  /** How far the wall clock was ahead of the monotonic one at the last review. */
  #offsetMs = Infinity;
  #flushing = false;
  #closed = false;

  constructor(options: PermitsOptions) {
    this.#options = options;
    this.#permits = new LocalPermits(options.taken, options);
  }

  /** Sets a queue's limits; null: none. */
  limit(line: string, limits: SharedLimits | null): void {
    this.#permits.limit(line, limits, this.#nowMs);
    if (this.#permits.isShared(line) && !limits?.ofKey) this.#lines.add(line);
    else this.#lines.delete(line);
    if (this.#lines.size > 0 && this.#review === null) this.#reviewLater();
    this.#flushSoon();
  }

  /** As in `LocalPermits`. */
  keyLimitsRead(lane: string, isChanged: boolean): void {
    this.#permits.keyLimitsRead(lane, { isChanged, nowMs: this.#nowMs });
    this.#flushSoon();
  }

  /** Tells whether this node holds or wants something of the limit of this queue or lane. */
  has(name: string): boolean {
    return this.#permits.has(name);
  }

  /** The lanes of this queue for which that is true. */
  lanesIn(line: string): string[] {
    return this.#permits.lanesIn(line);
  }

  admit(names: readonly string[], ahead?: JobsAhead, waitersMax?: number): PermitAnswer {
    const room = this.#permits.admit(names, this.#nowMs, ahead, waitersMax);
    if (room !== "held") this.#flushSoon();
    return room;
  }

  afterClaims(lanes: readonly string[], resume: () => void): void {
    this.#waiting.push({ lanes, resume });
    this.#flushSoon();
  }

  roomIn(name: string): number {
    return this.#permits.roomIn(name, this.#nowMs);
  }

  returned(lane: string): void {
    this.#permits.returned(lane, this.#nowMs);
    this.#flushSoon();
  }

  freed(lane: string): void {
    this.#permits.freed(lane, this.#nowMs);
    this.#flushSoon();
  }

  refusalOf(lane: string): Refusal | null {
    return this.#permits.refusalOf(lane, this.#nowMs);
  }

  /** The limit of this lane for which a job lacks a permit, and the limiter's answer; null: none. */
  unansweredOf(lane: string): Refusal | null {
    return this.#permits.unansweredOf(lane, this.#nowMs);
  }

  /** Permits held for a queue's concurrency, and for all its keys together; absent: without such a limit. */
  held(line: string): { readonly queue?: number; readonly keys?: number } {
    return this.#permits.held(line);
  }

  /** How long it is until a rate lets the first waiting job go on, ms; Infinity: none waits for a rate. */
  get nextStartInMs(): number {
    return this.#permits.wakeAtMs - this.#nowMs;
  }

  /** A limiter has permits, or asks what this node holds. */
  called(line: string, keys: readonly string[]): void {
    this.#permits.called(line, keys, this.#nowMs);
    this.#flushSoon();
  }

  /** Tells the limiters of this lane how many attempts the node counts; see {@link confirmed}. */
  recount(lane: string): void {
    this.#permits.recount(lane, this.#nowMs);
    this.#flushSoon();
  }

  /** Resolves when the limiters of this lane have answered every claim that is due. */
  async confirmed(lane: string): Promise<void> {
    if (this.#permits.isConfirmed(lane)) return;
    await new Promise<void>((resume) => this.afterClaims([lane], resume));
    while (!this.#permits.isConfirmed(lane)) await delay(PERMIT_REVIEW_MS, this.#options);
  }

  /** Claims nothing more. Idempotent. */
  close(): void {
    this.#closed = true;
    this.#review?.cancel();
    this.#wake?.timer.cancel();
  }

  get #nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  #flushSoon(): void {
    if (this.#flushing || this.#closed) return;
    this.#flushing = true;
    queueMicrotask(() => {
      this.#flushing = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#closed) return;
    if (this.#permits.hasClaims) {
      for (const claim of this.#permits.claims(this.#nowMs)) void this.#send(claim);
    }
    const nowMs = this.#nowMs;
    for (const job of this.#waiting.splice(0)) {
      if (job.lanes.some((lane) => this.#permits.isClaiming(lane, nowMs))) this.#waiting.push(job);
      else job.resume();
    }
    this.#setWake();
    if (this.#review === null && this.#needsReview) this.#reviewLater();
  }

  /** (limiter.PD2) */
  get #needsReview(): boolean {
    return this.#lines.size > 0 || this.#permits.size > 0 || this.#permits.wakeAtMs < Infinity;
  }

  async #send(claim: Claim): Promise<void> {
    const { limiter } = claim;
    let reply: LimiterReply | undefined;
    try {
      reply = await this.#ask(claim);
    } catch (error) {
      reportIfBug(error);
      // The session reports the store's health; here only the next claim matters (limiter.PD1).
    }
    if (reply?.kind !== "granted") this.#permits.failed(limiter, this.#nowMs);
    else {
      if (reply.isCrowded) this.#options.crowded(claim.queue);
      const opened = this.#permits.answered(limiter, reply.gates, this.#nowMs);
      for (const name of opened) this.#options.capacityFreed(name);
    }
    this.#flushSoon(); // Once for the answers of one commit.
  }

  async #ask(
    { limiter, queue, ...claim }: Claim,
  ): Promise<LimiterReply | undefined> {
    const { instance: boot, system, clock, hasLostStore } = this.#options;
    if (hasLostStore()) return undefined; // (limiter.PD5)
    const message: LimiterMessage = { kind: "claim", boot, ...claim };
    const ref: ActorRef<LimiterMessage, LimiterReply> = system.ref(LIMITER_KIND, limiter);
    let outcome = await this.#askUnlessLost(ref, message);
    if (outcome.kind === "missing") {
      const draft = draftOfLimiter(queue, { id: limiter, nowMs: clock.wallMs() });
      // Without it, the queue's jobs could never run and make room (store.S9).
      await system.create({ ...draft, needsRoom: false });
      outcome = await this.#askUnlessLost(ref, message);
    }
    return outcome.kind === "replied" ? outcome.reply : undefined;
  }

  /** (limiter.PD4) */
  #askUnlessLost(
    ref: ActorRef<LimiterMessage, LimiterReply>,
    message: LimiterMessage,
  ): Promise<AskOutcome<LimiterReply>> {
    const { clock } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<AskOutcome<LimiterReply>>();
    const giveUp = () => clock.after(OVERTAKING_MS, () => resolve({ kind: "deadline" }));
    const probe = () => {
      if (this.#closed) return;
      timer = clock.after(CLAIM_PROBE_MS, probe);
      ref.ask({ ...message, gates: [] }, CLAIM_DEADLINE).then(giveUp, reject);
    };
    let timer = clock.after(CLAIM_PROBE_MS, probe);
    ref.ask(message, CLAIM_DEADLINE).then(resolve, reject);
    return promise.finally(() => timer.cancel());
  }

  /** (limiter.PD3) */
  #watchClock(): void {
    const before = this.#offsetMs;
    this.#offsetMs = this.#options.clock.wallMs() - this.#nowMs;
    if (this.#offsetMs - before < JUMP_MS_MIN) return;
    for (const name of this.#permits.forgetNextStarts()) this.#options.capacityFreed(name);
  }

  #reviewLater(): void {
    this.#watchClock();
    this.#review = this.#options.clock.after(PERMIT_REVIEW_MS, () => {
      this.#review = null;
      if (this.#closed) return;
      const opened = this.#permits.review(this.#nowMs, { trusted: this.#options.trusted() });
      for (const name of opened) this.#options.capacityFreed(name);
      this.#flush();
    });
  }

  /** Sets the timer for jobs that wait for the time of a start. */
  #setWake(): void {
    const atMs = this.#permits.wakeAtMs;
    if (this.#wake !== null && this.#wake.atMs <= atMs) return;
    this.#wake?.timer.cancel();
    this.#wake = null;
    if (atMs === Infinity) return;
    const timer = this.#options.clock.after(Math.max(0, atMs - this.#nowMs), () => {
      this.#wake = null;
      for (const name of this.#permits.woken(this.#nowMs)) this.#options.capacityFreed(name);
      this.#setWake();
    });
    this.#wake = { timer, atMs };
  }
}
