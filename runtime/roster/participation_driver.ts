/**
 * Participation: lets this node take part while the roster says so, and keeps it on standby otherwise.
 *
 *     standby ──admitted──▶ member ──excluded──▶ stepping out (attempts end, shards are released) ──▶ standby
 *
 * Invariants: roster.P1. Only an admitted node opens a session of its own, so no other can hold a shard, a permit or
 * an attempt. roster.P2. A node that steps out ends that session, so the members take over from it as from one that
 * has stopped. It stays out for a session's length at least, after which it trusts none of its permits. roster.P3. A node
 * that has lost the store is excluded without stepping out, which it couldn't: its session lapses, as after a pause.
 * If only its renewals pass, it leaves them out (roster.L4).
 * roster.P4. Nor does a slow node step out. It reaches the store and its peers, so it stays a member without shards: its
 * attempts go on, it relays requests, and it gets the work that no other node can take.
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import type { Timer } from "../clock.ts";
import type { SessionsReading } from "../cluster/ownership_view.ts";
import { Fault } from "../fault.ts";
import type { InstanceId } from "../ids.ts";
import { SESSION_RENEW_MS, SESSION_TTL_MS, SLOW_STOP_MS, STORE_RETRY_MIN_MS } from "../limits.ts";
import type { SessionHooks, ShardOwnership } from "../shards/shard_ownership_driver.ts";
import type { Claimant, Fence, Store } from "../store/port.ts";
import { skewText, storeFaultText, summaryOf } from "./explanation.ts";
import { type Exclusion, keepsOut, NO_STORE } from "./roster.ts";
import { RosterLog, type RosterLogOptions } from "./roster_log_driver.ts";
import { RosterView, type RosterViewOptions } from "./roster_view_driver.ts";
import { contactText, type ListedNode, listedNodeOf, standbyOf } from "./session_notes.ts";
import { StoreLoss } from "./store_loss_driver.ts";

export interface ParticipationOptions extends RosterViewOptions, RosterLogOptions {
  /** No other process can use it. */
  readonly hasOwnStore?: boolean | undefined;
  readonly ownership: () => Pick<ShardOwnership, "start" | "stop" | "renewSoon" | "renewOther">;
  /** What was read on standby. Absent: this node has no cluster. */
  readonly observed?: ((fences: readonly Fence[], seen: SessionsReading) => void) | undefined;
  readonly health: (fault: Fault | null) => void;
}

/** Which of its sessions a node describes itself for. */
export interface SessionKind {
  readonly isStandby: boolean;
  readonly hasNoStore?: true;
}

/** The node's work, which the runtime knows nothing of. */
export interface Workload {
  /** This node is excluded from now on. */
  excluded(): void;
  /** A sentence for the log on what an exclusion does to the work that runs here; undefined: none does. */
  costOfExclusion(): string | undefined;
  /** Ends what runs here, as far as that is possible within moments. */
  windDown(): Promise<void>;
  /** See `Notes.work`. */
  notes(session: SessionKind): unknown;
  /** The other members, also former ones, after each reading. */
  read(nodes: readonly ListedNode[]): void;
  /** This node takes part again. */
  returned(): void;
}

/** One per node. */
export class Participation implements SessionHooks {
  readonly view: RosterView;
  /** The store for all of the node's work, whose calls tell how well the link to it works. */
  readonly store: Store;
  readonly #options: ParticipationOptions;
  readonly #log: RosterLog;
  readonly #storeLoss: StoreLoss | undefined;
  #workload: Workload | undefined;
  #state: "standby" | "member" | "stepping-out" | "closed" = "standby";
  #exclusion: Exclusion | undefined;
  #hasStandbySession = false;
  #hasRead = false;
  #firstLook: Promise<void> | undefined;
  /** Undefined while a look is under way. */
  #timer: Timer | undefined;
  #hurried = false;
  /** Monotonic, ms. */
  #outUntilMs = -Infinity;
  #watchUntilMs = -Infinity;
  #shownMs = -Infinity;
  #publishedLinks = "";

  constructor(options: ParticipationOptions) {
    const { clock, peers } = options;
    const { meter, storeChecks } = this.view = new RosterView(options, () => this.#hurry());
    this.store = peers ? storeChecks.watched((bytes) => meter.carried(bytes)) : options.store;
    this.#options = { ...options, store: this.store };
    this.#log = new RosterLog(options);
    this.#storeLoss = peers && new StoreLoss({
      clock,
      peers,
      view: this.view,
      contact: () => this.#contactOf({ isStandby: true, hasNoStore: true }),
      lost: () => this.#storeLost(),
    });
  }

  /** Before the start. */
  join(workload: Workload): void {
    this.#workload = workload;
  }

  start(): void {
    if (this.#options.hasOwnStore) return this.#enter();
    this.#firstLook = this.#look().finally(() => this.#firstLook = undefined);
  }

  /** Defined from the start until the store was first asked. */
  get firstLook(): Promise<void> | undefined {
    return this.#firstLook;
  }

  get isMember(): boolean {
    return this.#state === "member";
  }

  /** Why this node takes no part, from the moment at which it begins to step out. */
  get exclusion(): Exclusion | undefined {
    return this.#exclusion;
  }

  /** True while it is excluded only for being slow (roster.P4). */
  get isSlow(): boolean {
    return this.isMember && this.#exclusion?.reason === "slow";
  }

  /** True once it has stepped out, or was refused. */
  get isOut(): boolean {
    return this.#state === "standby" && this.#exclusion !== undefined;
  }

  /** {@link exclusion} in a few words. */
  get whyExcluded(): string | undefined {
    return this.#exclusion && summaryOf(this.#options.claimant.node, this.#exclusion);
  }

  /** Why it accepts no jobs: their times would be wrong. */
  get whyNoJobs(): string | undefined {
    const clock = this.#options.checkedClock;
    const isOverruled = clock.hasWitness || this.#exclusion !== undefined;
    return isOverruled && clock.isFar ? skewText(clock.skewMs) : undefined;
  }

  /** How far this machine's clock is ahead of the store's, ms. */
  get skewMs(): number {
    return this.#options.checkedClock.skewMs;
  }

  /** How many processes on the store take no part. */
  get excludedCount(): number {
    const { view } = this;
    return view.others.filter(({ boot }) => view.exclusionOf(boot)).length +
      (this.#exclusion ? 1 : 0);
  }

  /** A ping was answered. */
  answered(boot: InstanceId, askedMs?: number): void {
    if (this.view.answered(boot, askedMs)) this.#hurry();
  }

  /** Reads the sessions now if this node is alone, and so reads them seldom. Rejects with a `Fault`. */
  async refresh(): Promise<void> {
    const { store, hasOwnStore, checkedClock } = this.#options;
    if (hasOwnStore || !this.isMember || this.wantsSessions()) return;
    const { storeNowMs } = checkedClock;
    this.read({ sessions: await store.sessions(), storeNowMs });
  }

  /** Renews the standby session of a peer that can't reach the store; false: this node can't either. */
  async renewFor(peer: Claimant, contact: string): Promise<boolean> {
    if (!this.#storeLoss?.canHelp) return false;
    const { notes } = listedNodeOf({ ...peer, contact, leaseUntilMs: 0 });
    if (notes?.storeFault && !this.view.storeChecks.vouches()) return false; // (roster.L4)
    const options = { ttlMs: SESSION_TTL_MS, opening: true, contact };
    return await this.#options.ownership().renewOther(standbyOf(peer), options);
  }

  beforeRenewal(): Promise<void> | undefined {
    return this.#storeLoss?.staysOut ? this.#checkOnStandby() : undefined;
  }

  contact(): string {
    this.#publishedLinks = linksOf(this.view.own);
    return this.#contactOf({ isStandby: false });
  }

  renewed(storeNowMs: number, askedMs: number): void {
    this.#storeAnswered(storeNowMs, askedMs);
    this.#log.clock();
    if (this.isMember && this.#exclusion !== NO_STORE) void this.#endStandbySession();
  }

  wantsSessions(): boolean {
    return this.view.others.length > 0 || this.view.isStandIn ||
      this.#options.clock.monotonicMs() < this.#watchUntilMs;
  }

  read(reading: SessionsReading): void {
    if (!this.isMember || this.#storeLoss?.staysOut) return;
    const { view } = this;
    const exclusion = this.#read(reading);
    if (keepsOut(exclusion)) return void this.#stepOut(exclusion!);
    this.#admit(exclusion);
    this.#log.others(view);
    this.#workload?.read(
      view.others.filter(({ notes }) => notes?.admittedMs !== undefined),
    );
    if (linksOf(view.own) !== this.#publishedLinks) this.#options.ownership().renewSoon();
  }

  replaced(): void {
    if (!this.isMember) return;
    const successor = { ...this.view.own, peer: "", notes: undefined };
    void this.#stepOut({ reason: "replaced", by: [successor] });
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.#state = "closed";
    this.#timer?.cancel();
    this.view.close();
    this.#storeLoss?.close();
    await this.#endStandbySession();
  }

  #hurry(): void {
    if (this.#state !== "standby") return;
    this.#hurried = true;
    if (this.#timer !== undefined) this.#lookAfter(0);
  }

  /** Renews the standby session in place of the node's own, and rejects unless a check then passes (roster.L5). */
  async #checkOnStandby(): Promise<void> {
    const { clock } = this.#options;
    const { storeChecks } = this.view;
    if (clock.monotonicMs() - this.#shownMs >= SESSION_RENEW_MS) {
      await this.#renewStandbySession();
      this.#shownMs = clock.monotonicMs();
      if (!storeChecks.isBroken) await storeChecks.renewed();
    }
    if (!this.#storeLoss?.staysOut) return;
    const message = storeFaultText(storeChecks.fault, storeChecks.error);
    throw new Fault("store.renew", "timeout", { message });
  }

  #storeAnswered(storeNowMs: number, askedMs: number): void {
    this.#options.checkedClock.compare(storeNowMs, askedMs);
    this.view.meter.renewed(askedMs);
    if (this.#state !== "closed") this.#storeLoss?.renewed();
  }

  /** (roster.P3) */
  #storeLost(): void {
    if (!this.isMember) return;
    this.#hasStandbySession = true;
    this.#exclude(NO_STORE);
  }

  /** Also lets those sessions lapse that the store's clock keeps alive. */
  #read(reading: SessionsReading): Exclusion | undefined {
    const { clock, ownership } = this.#options;
    const exclusion = this.view.read(reading);
    for (const { node, boot, contact } of this.view.futureLeases.overdue(clock.monotonicMs())) {
      void ownership().renewOther({ node, boot }, { ttlMs: 1, opening: false, contact });
    }
    return exclusion;
  }

  /** (roster.P2) */
  async #stepOut(exclusion: Exclusion): Promise<void> {
    const { ownership, clock } = this.#options;
    this.#state = "stepping-out";
    this.#exclude(exclusion);
    ownership().renewSoon();
    for (const step of this.#stepsOut()) {
      await step();
      if (this.#state !== "stepping-out") return;
    }
    this.#state = "standby";
    this.view.isStandby = true;
    // Starts that were still being committed have begun by now.
    void this.#workload?.windDown();
    this.#outUntilMs = clock.monotonicMs() + SESSION_TTL_MS;
    this.#lookAfter(0);
  }

  #stepsOut(): (() => unknown)[] {
    const ownership = this.#options.ownership();
    // The members must find it on standby as soon as its own session is gone.
    const shown = this.#showOnStandby();
    const woundDown = this.#workload?.windDown();
    const { slow } = this.view.own.notes;
    if (slow === undefined) return [() => Promise.all([woundDown, shown]), () => ownership.stop()];
    // With longer delays, nothing could be stored in that time.
    if (slow.ms > SLOW_STOP_MS) return [() => ownership.stop(0), () => woundDown];
    return [() => woundDown, () => ownership.stop(SLOW_STOP_MS)];
  }

  /** Until its next look. */
  async #showOnStandby(): Promise<void> {
    this.#timer = this.#options.clock.after(SESSION_RENEW_MS, () => void this.#showOnStandby());
    await this.#renewStandbySession().catch(reportIfBug);
  }

  #exclude(exclusion: Exclusion | undefined): void {
    const isNew = exclusion !== undefined && exclusion.reason !== this.#exclusion?.reason;
    this.#exclusion = exclusion;
    if (isNew) this.#workload?.excluded();
    this.#log.own(this.view.own, exclusion, () => this.#workload?.costOfExclusion());
  }

  #lookAfter(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => void this.#look());
  }

  async #look(): Promise<void> {
    const { store, observed, health, clock } = this.#options;
    this.#timer = undefined;
    this.#hurried = !this.#hasRead;
    let nextMs = clock.monotonicMs() + SESSION_RENEW_MS;
    try {
      const renewing = this.#renewStandbySession();
      // Of two newcomers, one must see the other. But two round trips of a slow node may outlast its session.
      if (!this.view.own.notes.slow) await renewing;
      const [storeNowMs, sessions, fences] = await Promise.all([
        renewing,
        store.sessions(),
        observed && store.fences(),
      ]);
      if (this.#state !== "standby") return;
      this.#hasRead = true;
      health(null);
      const listed = this.#read({ sessions, storeNowMs });
      const exclusion = this.#hasNoStore ? NO_STORE : listed;
      this.#log.clock();
      if (!keepsOut(exclusion) && this.#mayEnter) return this.#enter(exclusion);
      if (keepsOut(exclusion) && exclusion?.reason !== "joining") this.#exclude(exclusion);
      if (fences) observed?.(fences, { sessions, storeNowMs });
      if (this.#hurried) nextMs = 0;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      if (this.#state !== "standby") return;
      health(error);
      nextMs = clock.monotonicMs() + STORE_RETRY_MIN_MS;
    }
    this.#lookAfter(Math.max(0, nextMs - clock.monotonicMs()));
  }

  /** On standby, a node that only missed some answers may enter at once. */
  get #hasNoStore(): boolean {
    return this.#storeLoss?.staysOut === true && (this.isMember || this.view.storeChecks.isBroken);
  }

  get #mayEnter(): boolean {
    return this.#options.clock.monotonicMs() >= this.#outUntilMs;
  }

  /** (roster.P1) */
  #enter(slowness?: Exclusion): void {
    const { ownership, claimant, clock } = this.#options;
    const holder = this.view.others.find((one) => one.node === claimant.node && !one.isStandby);
    if (holder !== undefined) {
      this.#log.tookId(holder, this.view.own);
      // If that process lives, it shows up on standby by then.
      this.#watchUntilMs = clock.monotonicMs() + 2 * SESSION_TTL_MS;
    }
    this.#state = "member";
    this.view.isStandby = false;
    ownership().start();
    this.#admit(slowness);
  }

  #admit(slowness: Exclusion | undefined): void {
    const before = this.#exclusion;
    if (before === undefined && slowness === undefined) return;
    this.#exclude(slowness);
    if (keepsOut(before)) this.#workload?.returned();
  }

  /** Returns the store's time. Before the sessions were read there is nothing to note, and it only asks for that. */
  async #renewStandbySession(): Promise<number> {
    const { store, claimant, clock } = this.#options;
    const contact = this.#contactOf({
      isStandby: true,
      ...(this.#hasNoStore && { hasNoStore: true }),
    });
    const opening = this.#hasStandbySession = this.#hasRead;
    const askedMs = clock.monotonicMs();
    const options = { ttlMs: SESSION_TTL_MS, opening, contact };
    const { storeNowMs } = await store.renew(standbyOf(claimant), options);
    this.#storeAnswered(storeNowMs, askedMs);
    return storeNowMs;
  }

  #contactOf(session: SessionKind): string {
    const { own } = this.view;
    const notes = {
      ...own.notes,
      hasNoStore: session.hasNoStore,
      work: this.#workload?.notes(session),
    };
    return contactText({ ...own, ...session, notes });
  }

  /** After a fault it lapses by itself. */
  async #endStandbySession(): Promise<void> {
    if (!this.#hasStandbySession) return;
    this.#hasStandbySession = false;
    await this.#options.store.leave(standbyOf(this.#options.claimant)).catch(reportIfBug);
  }
}

/** What the others should read at once. */
function linksOf({ notes }: RosterView["own"]): string {
  const isInDoubt = notes.silent.length > 0;
  return [
    notes.silent,
    notes.unreachable,
    notes.smallOnly,
    notes.slow?.cause,
    isInDoubt && notes.workers,
  ].join(" ");
}
