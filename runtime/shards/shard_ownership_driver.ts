/**
 * ShardOwnership: acquires, keeps and releases this node's shards, and renews the session that this needs.
 *
 * Intuition: at its start the node opens a session, acquires its shards and from then on renews the session. When that
 * lapsed (a pause, an outage of the store) it is opened again and the fences are compared: a shard whose fence did not
 * change is still owned, with its actors as they were; one whose fence changed is lost. The wanted shards may change at
 * any time: missing ones are claimed with each renewal until the store grants them; the surplus is released, a few
 * shards at a time. Other nodes' sessions are checked again at the moment when they would lapse, so that their shards
 * don't wait for the next renewal.
 *
 *     wanted, not ours ──acquired──▶ ours ──not wanted──▶ leaving (nothing new, writes end) ──released──▶ not ours
 *
 * Invariants:
 *   shards.O1. `epochOf` is the epoch of this node's last acquisition, or undefined: never a guess.
 *   shards.O2. A shard whose fence changed is given up before anything else is done with it: after a lapse there is no
 *     valid lease before the fences were compared, and whenever they are read they are compared.
 *   shards.O3. Renewal never stops by itself: every outcome sets the timer of the next one. Nor does it wait for the reads
 *     and claims that follow the one before, so a slow store costs no lease.
 *   shards.O4. Every gain of a shard is announced once, and so is its loss; closing gives up everything.
 *   shards.O5. A shard is released only after its loss was announced (shards.HA1); one that is neither owned nor wanted
 *     is not acquired.
 *   shards.O6. A node whose name another process uses owns and claims nothing until it is started again.
 * Not here: whether the node takes part (roster/), which shards should be ours (the ring), their actors (the directory).
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import type { Clock, Timer } from "../clock.ts";
import type { SessionsReading } from "../cluster/ownership_view.ts";
import { Fault } from "../fault.ts";
import type { ShardId } from "../ids.ts";
import {
  CLAIM_SHARDS_MAX,
  LAPSE_LOOK_MS,
  SESSION_MARGIN_MS,
  SESSION_RENEW_MS,
  SESSION_TTL_MS,
  STORE_RETRY_MIN_MS,
} from "../limits.ts";
import type { Claimant, Fence, Renewal, RenewOptions, Session, Store } from "../store/port.ts";
import { Handover, type HandoverHooks } from "./handover_driver.ts";
import { type NextOwnerOf, OwnedShards } from "./owned_shards.ts";
import { Lease } from "./lease.ts";

/** How often an idle node without peers renews its session, ms: twice within its lease. */
const IDLE_RENEW_MS = (SESSION_TTL_MS - SESSION_MARGIN_MS) / 2;
/** The pause after a slow beat is cut so that renewals begin no further apart, ms. */
const RENEWALS_APART_MS_MAX = SESSION_TTL_MS / 3;
/** How often it reads the sessions, ms. A node that joins doesn't wait for that: it makes itself known by gossip. */
const IDLE_OBSERVE_MS = 30_000;

/** Who decides whether the node has a session. */
export interface SessionHooks {
  /** Defined if the session may only be renewed once this has resolved. It may reject with a `Fault`. */
  beforeRenewal(): Promise<void> | undefined;
  /** Stored with each renewal, for other nodes. */
  contact(): string;
  /** The store's time at a renewal that began at `askedMs` (monotonic). */
  renewed(storeNowMs: number, askedMs: number): void;
  /** True: the sessions are to be read with each renewal, even if the node is idle or alone. */
  wantsSessions(): boolean;
  read(reading: SessionsReading): void;
  /** Another process has opened a session under this node's name (shards.O6). */
  replaced(): void;
}

/** What ownership needs, and its callbacks. A loss means: drop the shard's actors without writing (shards.O2). */
export interface OwnershipOptions extends HandoverHooks {
  readonly clock: Clock;
  readonly store: Store;
  readonly claimant: Claimant;
  readonly session?: SessionHooks;
  /** The shards to own, until {@link ShardOwnership.setWanted} changes them. */
  readonly shards: Iterable<ShardId>;
  /** This node now owns these shards: adopt their actors. */
  readonly gained: (shards: readonly ShardId[]) => void;
  /** Called before `gained`, with the fences that those shards had, if they are known. */
  readonly tookOver?: ((fences: readonly Fence[]) => void) | undefined;
  /** The store may have lost the last writes to these shards: check their actors again. */
  readonly storeRolledBack: (shards: readonly ShardId[]) => void;
  /** All fences and sessions, read with each renewal. Absent: this node is alone. */
  readonly observed?: (fences: readonly Fence[], seen: SessionsReading) => void;
  /** True while a node of a cluster has no others. */
  readonly isOnlyNode?: () => boolean;
  /** True while this node is alone and has nothing to do: it then renews its session less often. */
  readonly isIdle: () => boolean;
  /** A session call failed or succeeded: for health and logs. */
  readonly health: (fault: Fault | null) => void;
}

/** Shards gained and lost since the start. */
export interface ShardMoves {
  readonly gained: number;
  /** Of the gained ones: taken from a node whose session had lapsed. */
  readonly taken: number;
  readonly lost: number;
  /** Of the lost ones: released by a hand-over. */
  readonly released: number;
}

/** One per node. */
export class ShardOwnership {
  readonly #options: OwnershipOptions;
  readonly #shards: OwnedShards;
  readonly #handover: Handover;
  readonly #lease = new Lease();
  #timer: Timer | undefined;
  #open = false;
  #closed = false;
  #stopped = true;
  #beating: Promise<void> | undefined;
  /** Renews the session while a beat takes long (shards.O3). */
  #prolonging: Timer | undefined;
  /** Another renewal must follow at once, because of something that happened during the present one. */
  #hurried = false;
  /** The store may have lost data, and the fences were not compared since. */
  #forgetful = false;
  /** When the sessions were last read (monotonic, ms). */
  #readMs = -Infinity;
  /** The same for the last renewal. */
  #askedMs = -Infinity;

  readonly #moves = { gained: 0, taken: 0, lost: 0, released: 0 };
  /** The fences and sessions last read, to tell from which node a shard is taken. */
  #seen:
    | SessionsReading & { readonly fences: readonly Fence[]; readonly askedMs: number }
    | undefined;

  constructor(options: OwnershipOptions) {
    this.#options = this.#counting(options);
    this.#shards = new OwnedShards(options.shards);
    this.#handover = new Handover({
      ...this.#options,
      owned: this.#shards,
      more: () => this.#schedule(0),
    });
  }

  /** Opens the session and acquires the shards, and tries until the store answers (shards.O3). */
  start(): void {
    this.#stopped = false;
    this.#beating = this.#beat();
  }

  /**
   * Lets the actors finish what they do, then releases all shards and ends the session, until the next start. After
   * `withinMs` the session ends in any case, as if it had lapsed.
   */
  async stop(withinMs?: number): Promise<void> {
    const { clock, store, claimant } = this.#options;
    const endSession = () => void (this.#closed || store.leave(claimant).catch(reportIfBug));
    const limit = withinMs === undefined ? undefined : clock.after(withinMs, endSession);
    this.#stopped = true;
    this.#timer?.cancel();
    await this.#beating;
    const shards = this.owned();
    await this.#handover.rest(shards);
    limit?.cancel();
    if (!this.#closed) await this.#leave(shards);
  }

  /** Renews at once, because the contact has changed. */
  renewSoon(): void {
    this.#schedule(0);
  }

  /** Renews another session than this node's, whose answer may still tell of lost writes. False after a fault. */
  async renewOther(claimant: Claimant, options: RenewOptions): Promise<boolean> {
    const renewal = await this.#options.store.renew(claimant, options).catch(reportIfBug);
    this.#forgetful ||= renewal?.forgetful === true;
    return renewal !== undefined;
  }

  /** Shards gained and lost so far. */
  get moves(): ShardMoves {
    return this.#moves;
  }

  /** The epoch under which this node owns `shard`, or undefined (shards.O1). */
  epochOf(shard: ShardId): number | undefined {
    return this.#shards.epochOf(shard);
  }

  /** Number of shards owned now. */
  get count(): number {
    return this.#shards.count;
  }

  /** The shards owned now. */
  owned(): ShardId[] {
    return this.#shards.owned();
  }

  /** How many shards are wanted and not owned. */
  get missing(): number {
    return this.#shards.missing;
  }

  /** Sets the shards to own; `nextOwnerOf` gives the owner that each other shard should have. */
  setWanted(shards: Iterable<ShardId>, nextOwnerOf: NextOwnerOf): void {
    // The same shards again are no reason to check: those held by others change only with these or with time.
    if (this.#shards.want(shards, nextOwnerOf)) this.checkSoon();
  }

  /** Checks at once instead of with the next renewal, because shards may have become free. */
  checkSoon(): void {
    const idle = this.missing === 0 && this.#shards.surplus(1).length === 0;
    if (this.#open && !idle) this.#schedule(0);
  }

  /** True while new work may be started (shards.T1). */
  get hasValidLease(): boolean {
    return this.#lease.isValid(this.#options.clock.monotonicMs());
  }

  /** The store refused a write under `epoch`: this node no longer owns the shard (shards.O2). */
  fenced(shard: ShardId, epoch: number): void {
    if (this.epochOf(shard) !== epoch) return;
    this.#lost([shard]);
    this.#schedule(0);
  }

  /**
   * Acquires `shard` again, so that no write under its old epoch can still take effect (store.S1): needed before a read
   * after a write with an unknown outcome. Resolves to false when another node owns the shard, or should (shards.O5).
   */
  async reacquire(shard: ShardId): Promise<boolean> {
    const { store, claimant, gained, observed } = this.#options;
    if (this.#closed || this.#stopped || !this.#shards.concerns(shard)) return false;
    const outcomes = await store.acquire(claimant, [shard]);
    if (this.#closed || this.#stopped) return false;
    // After a lapse, and before the fences were compared, another node may have had it in between (shards.O2).
    const skipsEpochs = outcomes.some((outcome) => this.#shards.skipsEpochs(outcome));
    if (skipsEpochs && !this.#open && observed !== undefined) this.#lost([shard]);
    const shards = this.#shards.noteAcquired(outcomes);
    if (shards.length > 0) gained(shards);
    if (outcomes[0]?.kind === "acquired") return true;
    this.#lost([shard]);
    return false;
  }

  /** Releases all shards and ends the session; after a fault they lapse by themselves. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#handover.close();
    this.#timer?.cancel();
    this.#prolonging?.cancel();
    await this.#leave(this.owned());
  }

  async #leave(shards: readonly ShardId[]): Promise<void> {
    const { store, claimant, lost, released } = this.#options;
    this.#open = false;
    this.#lease.lost();
    const owned = this.#shards.loseAll();
    if (owned.length > 0) lost(owned);
    try {
      await store.leave(claimant);
      if (shards.length > 0) released?.(shards, null);
    } catch (error) {
      reportIfBug(error);
      // The session lapses by itself.
    }
  }

  #counting(options: OwnershipOptions): OwnershipOptions {
    const moves = this.#moves;
    return {
      ...options,
      gained: (shards) => {
        moves.gained += shards.length;
        moves.taken += this.#deadAmong(shards);
        options.gained(shards);
      },
      lost: (shards) => {
        moves.lost += shards.length;
        options.lost(shards);
      },
      released: (shards, nextOwner) => {
        moves.released += shards.length;
        options.released?.(shards, nextOwner);
      },
    };
  }

  /** How many of `shards` belonged, when fences were last read, to another node whose session has ended by now. */
  #deadAmong(shards: readonly ShardId[]): number {
    if (this.#seen === undefined) return 0;
    const { fences, sessions, storeNowMs, askedMs } = this.#seen;
    // Shards are taken as soon as a session has lapsed, mostly before fences are read again.
    const nowMs = storeNowMs + this.#options.clock.monotonicMs() - askedMs;
    const living = new Set(
      sessions.filter(({ leaseUntilMs }) => leaseUntilMs > nowMs).map(({ boot }) => boot),
    );
    const asked = new Set(shards);
    return fences.filter(({ shard, owner }) =>
      asked.has(shard) && owner !== null && !living.has(owner.boot)
    ).length;
  }

  async #beat(): Promise<void> {
    this.#prolongLater();
    this.#hurried = false;
    let pauseMs = STORE_RETRY_MIN_MS;
    try {
      pauseMs = await this.#renew();
      this.#options.health(null);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#options.health(error);
    }
    this.#prolonging?.cancel();
    this.#beating = undefined;
    this.#schedule(this.#hurried ? 0 : pauseMs);
  }

  /** What such a renewal finds wrong, the next beat finds too. */
  #prolongLater(): void {
    const { clock } = this.#options;
    this.#prolonging = clock.after(SESSION_RENEW_MS, async () => {
      this.#prolongLater();
      if (!this.hasValidLease) return;
      const beganMs = clock.monotonicMs();
      const renewal = await this.#renewSession({ opening: false }).catch(reportIfBug);
      if (renewal?.kind === "live" && this.#open && !this.#forgetful) this.#lease.renewed(beganMs);
    });
  }

  async #renewSession({ opening }: { opening: boolean }): Promise<Renewal> {
    const { clock, store, claimant, session } = this.#options;
    const permitted = session?.beforeRenewal();
    if (permitted !== undefined) await permitted;
    const askedMs = this.#askedMs = clock.monotonicMs();
    const contact = session?.contact();
    const renewal = await store.renew(claimant, { ttlMs: SESSION_TTL_MS, opening, contact });
    this.#forgetful ||= renewal.forgetful === true;
    session?.renewed(renewal.storeNowMs, askedMs);
    return renewal;
  }

  /** One renewal and what follows from it; returns the pause until the next, ms. */
  async #renew(): Promise<number> {
    const { clock, store, claimant, session } = this.#options;
    const beganMs = clock.monotonicMs();
    const wasOpen = this.#open;
    const { kind, storeNowMs } = await this.#renewSession({ opening: !wasOpen });
    if (this.#closed) return SESSION_RENEW_MS;
    this.#open = false;
    if (kind !== "live") {
      this.#lease.lost();
      this.#shards.lapsed();
      if (kind === "replaced") {
        this.#stopped = true; // (shards.O6)
        this.#lost(this.owned());
        session?.replaced();
      }
      return wasOpen ? 0 : STORE_RETRY_MIN_MS;
    }
    if ((!wasOpen || this.#forgetful) && this.count > 0) {
      const fences = await store.fences();
      // Alone, nobody else can have had them: what lives there goes on.
      const alone = this.#options.observed === undefined;
      if (alone && this.#shards.takeOverEpochs(fences, claimant.boot)) this.#forgetful = true;
      this.#compare(fences, { doubtful: true });
    }
    if (this.#closed) return SESSION_RENEW_MS;
    if (this.#forgetful) this.#options.storeRolledBack(this.owned());
    this.#forgetful = false;
    // Only now: a comparison that failed must be repeated (shards.O2).
    this.#open = true;
    this.#lease.renewed(beganMs);
    const hasSeen = wasOpen && beganMs - this.#readMs < IDLE_OBSERVE_MS &&
      !session?.wantsSessions();
    if (hasSeen && this.#isIdle()) return IDLE_RENEW_MS;
    const isAlone = this.#options.observed === undefined;
    const others = isAlone && (hasSeen || !session)
      ? []
      : await this.#observe({ storeNowMs, askedMs: beganMs });
    if (!this.#closed) await this.#takeMissing();
    void this.#handover.begin();
    if (this.#isIdle()) return IDLE_RENEW_MS;
    const leftMs = this.#askedMs + RENEWALS_APART_MS_MAX - clock.monotonicMs();
    return Math.min(
      SESSION_RENEW_MS,
      Math.max(0, leftMs),
      lapseInMs(others, storeNowMs) + LAPSE_LOOK_MS,
    );
  }

  #isIdle(): boolean {
    return this.missing === 0 && this.#options.isIdle();
  }

  /** Reads and reports all fences and sessions; returns the sessions. */
  async #observe(
    { storeNowMs, askedMs }: { readonly storeNowMs: number; readonly askedMs: number },
  ): Promise<readonly Session[]> {
    const { store, observed, session } = this.#options;
    const [fences, sessions] = await Promise.all([observed && store.fences(), store.sessions()]);
    if (this.#closed) return [];
    this.#readMs = askedMs;
    session?.read({ sessions, storeNowMs });
    if (observed === undefined || fences === undefined) return [];
    this.#seen = { fences, sessions, storeNowMs, askedMs };
    this.#compare(fences, { doubtful: false });
    observed(fences, { sessions, storeNowMs });
    return sessions;
  }

  /** Gives up the shards whose fences have changed (shards.O2). */
  #compare(fences: readonly Fence[], { doubtful }: { doubtful: boolean }): void {
    const { claimant: { boot }, lost } = this.#options;
    if (this.#closed) return;
    const gone = this.#shards.reconcile(fences, { boot, doubtful });
    if (gone.length > 0) lost(gone);
  }

  async #takeMissing(): Promise<void> {
    const { store, claimant, gained, observed, tookOver } = this.#options;
    let missing = this.#shards.claimable();
    let fences = this.#seen?.fences ?? [];
    if (tookOver && !observed && missing.length > 0) {
      fences = await store.fences();
      missing = this.#closed ? [] : this.#shards.claimable();
    }
    // Among other nodes in parts: the first shards are at work while the rest is claimed. The only node
    // takes all at once, so that its waiting jobs start in their order.
    const part = observed && !this.#options.isOnlyNode?.()
      ? CLAIM_SHARDS_MAX
      : Math.max(1, missing.length);
    for (let at = 0; at < missing.length; at += part) {
      const outcomes = await store.acquire(claimant, missing.slice(at, at + part));
      if (this.#closed) return;
      const shards = this.#shards.noteAcquired(outcomes);
      tookOver?.(fences.filter(({ shard }) => shards.includes(shard)));
      if (shards.length > 0) gained(shards);
    }
  }

  /** Announces the loss of those of `shards` that were ours (shards.O4). */
  #lost(shards: readonly ShardId[]): void {
    const gone = shards.filter((shard) => this.#shards.lose(shard));
    if (gone.length > 0) this.#options.lost(gone);
  }

  #schedule(delayMs: number): void {
    if (this.#closed || this.#stopped) return;
    if (this.#beating) {
      this.#hurried = true;
      return;
    }
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => this.#beating = this.#beat());
  }
}

/** How long until the first of the live `sessions` lapses unless it is renewed, ms; Infinity: none is live. */
function lapseInMs(sessions: readonly Session[], storeNowMs: number): number {
  const leftMs = sessions.map(({ leaseUntilMs }) => leaseUntilMs - storeNowMs);
  return Math.min(Infinity, ...leftMs.filter((ms) => ms > 0));
}
