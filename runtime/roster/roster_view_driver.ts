/**
 * RosterView: the roster as this node last read it, and the notes that it adds: it pings the other processes, and
 * remembers whether it was admitted or refused.
 *
 * Invariants:
 *   roster.V1. In a large cluster it pings a few nodes at a time, in turn, and all of them only while there is
 *     a sign of a broken link.
 *   roster.V2. A node from before the previous release gets no answers, and is noted as unreachable at once. Its own
 *     roster then keeps one of the two out.
 * @module
 */
import { fallBackTo } from "../caught_bug.ts";
import type { Timer } from "../clock.ts";
import { OwnershipView, type SessionsReading } from "../cluster/ownership_view.ts";
import type { InstanceId } from "../ids.ts";
import { LARGE_PROBE_BYTES, REFUSAL_KEPT_MS, SESSION_RENEW_MS, SESSION_TTL_MS } from "../limits.ts";
import type { Claimant } from "../store/port.ts";
import type { CheckedClock } from "./checked_clock.ts";
import { DelayMeter, type DelayMeterOptions } from "./delay_meter_driver.ts";
import { sharedAddressFault } from "./explanation.ts";
import { FutureLeases } from "./future_leases.ts";
import { Links } from "./links.ts";
import { listingOf } from "./listing.ts";
import { LossProbes } from "./loss_probes_driver.ts";
import { excusedBy, mayBeLossy } from "./lossy_links.ts";
import { isTooOld } from "./old_nodes.ts";
import type { PacketLoss } from "./packet_loss.ts";
import {
  type Exclusion,
  hasRightClock,
  isInDoubt,
  keepsOut,
  type Listing,
  type Roster,
  rosterOf,
} from "./roster.ts";
import {
  type Contact,
  type Description,
  isMeasured,
  keysFit,
  type ListedNode,
  type Losses,
  type Notes,
} from "./session_notes.ts";
import { Slowness } from "./slowness.ts";
import { StoreChecks, type StoreChecksOptions } from "./store_checks_driver.ts";
import { WorkerLinks } from "./worker_links.ts";

/** A node's way to the others. */
export interface PeerLinks {
  readonly contact: Contact;
  /** The answer comes on a connection that the other node opens, so it proves both directions. */
  ping(to: ListedNode): void;
  /** Sends so many bytes on a connection for probes; false: no answer came in time. Every version answers. */
  probe(to: ListedNode, bytes: number): Promise<boolean>;
  /** See `Notes.addressFault`. */
  addressFault(): string | undefined;
  /** Gives up the connection and the calls that wait on it. */
  reconnect(to: ListedNode): void;
  /** Asks that node to renew this one's standby session; false: it didn't. */
  renewThrough(peer: ListedNode, contact: string): Promise<boolean>;
  /** Tells whether that node has stopped in order. */
  hasLeft(boot: InstanceId): boolean;
}

export interface RosterViewOptions extends DelayMeterOptions, StoreChecksOptions {
  readonly checkedClock: CheckedClock;
  readonly claimant: Claimant;
  readonly description: Description;
  /** It takes part however slow it is. */
  readonly staysWhenSlow?: boolean | undefined;
  /** Absent: this node has no port for others. */
  readonly peers: PeerLinks | undefined;
}

/** A difference of clocks is noted in steps of this size, so that the notes seldom change, ms. */
const SKEW_STEP_MS = 100;
/** Members that return within this time get the store back from nodes that they had refused, ms. */
const STAND_IN_MS = 600_000;

/** Nodes that are pinged at a time (roster.V1). */
const PINGS_MAX = 6;
/** How long all are pinged after a sign of a broken link, ms. */
const DOUBT_MS = 5_000;

/** One per node. */
export class RosterView {
  isStandby = true;
  isDraining = false;
  readonly workerLinks = new WorkerLinks();
  readonly meter: DelayMeter;
  readonly storeChecks: StoreChecks;
  readonly futureLeases = new FutureLeases();
  #slowness = new Slowness();
  readonly #options: RosterViewOptions;
  readonly #links = new Links();
  readonly #lossProbes: LossProbes;
  /** The nodes with which a check of sizes is under way. */
  readonly #checks = new Set<InstanceId>();
  /** The nodes that some node found silent or unreachable at the last reading. */
  #doubted: ReadonlySet<InstanceId> = new Set();
  #isClosed = false;
  readonly #onFirstCheck: () => void;
  readonly #sessions = new OwnershipView();
  #others: readonly ListedNode[] = [];
  #lapsed: readonly ListedNode[] = [];
  #roster: Roster = { members: [], excluded: new Map() };
  #slowNodes: ReadonlySet<InstanceId> = new Set();
  #admittedMs: Notes["admittedMs"];
  #refusal: Notes["refusal"];
  #overruledMs: Notes["overruledMs"];
  #pings: Timer | undefined;
  /** Monotonic, ms. */
  #doubtUntilMs = -Infinity;

  /** `onFirstCheck`: a large message has passed to a process for the first time. */
  constructor(options: RosterViewOptions, onFirstCheck: () => void) {
    this.#onFirstCheck = onFirstCheck;
    this.storeChecks = new StoreChecks(options);
    this.#lossProbes = new LossProbes(options.clock);
    this.#options = options;
    this.meter = new DelayMeter(options);
  }

  /** This node as it is now. */
  get own(): ListedNode & { readonly notes: Notes } {
    const { claimant, peers, description, checkedClock, clock } = this.#options;
    const { isStandby, isDraining } = this;
    const nowMs = clock.monotonicMs();
    const silent = this.#links.silent(nowMs, { needsAnswer: isStandby });
    const tooOld = this.#others.map(({ boot }) => boot).filter(isTooOld); // (roster.V2)
    const unreachable = [...new Set([...this.#links.unreachable(nowMs), ...tooOld])];
    const smallOnly = this.#links.smallOnly(nowMs);
    const notes: Notes = {
      ...description,
      isDraining,
      skewMs: Math.round(checkedClock.skewMs / SKEW_STEP_MS) * SKEW_STEP_MS,
      hasWrongClock: checkedClock.isWrong,
      overruledMs: this.#overruledMs,
      silent,
      unreachable,
      smallOnly: smallOnly.length > 0 ? smallOnly : undefined,
      addressFault: silent.length + unreachable.length > 0 ? this.#addressFault : undefined,
      storeFault: this.storeChecks.fault,
      storeError: this.storeChecks.error,
      delays: {
        ...this.meter.delays,
        // Links count only if both ends note them, so no other node goes in its place.
        links: this.staysWhenSlow ? {} : this.#links.delays,
        workers: this.workerLinks.delayAt(nowMs),
        losses: this.#lossesAt(nowMs),
      },
      slow: this.#slowness.slow,
      workers: this.workerLinks.stateAt(nowMs),
      admittedMs: this.#admittedMs,
      refusal: this.#refusal,
    };
    const contact = peers?.contact ?? { peer: "", key: "" };
    return { ...claimant, ...contact, leaseUntilMs: Infinity, isStandby, notes };
  }

  get staysWhenSlow(): boolean {
    return this.#options.staysWhenSlow === true;
  }

  /** True while it would give way to the members that have refused it. */
  get isStandIn(): boolean {
    return this.#refusal !== undefined;
  }

  /** The other living processes on the store. */
  get others(): readonly ListedNode[] {
    return this.#others;
  }

  /** The members whose sessions have run out lately. One that is stopped deletes its session. */
  get lapsed(): readonly ListedNode[] {
    return this.#lapsed;
  }

  /** Why that process takes no part; undefined: it does, is joining, or is not known. */
  exclusionOf(boot: InstanceId): Exclusion | undefined {
    const exclusion = this.#roster.excluded.get(boot);
    return exclusion?.reason === "joining" ? undefined : exclusion;
  }

  /** The slow nodes that still have their sessions, and are excluded for being slow or for something worse. */
  get slowNodes(): ReadonlySet<InstanceId> {
    return this.#slowNodes;
  }

  /** How long ago that process last answered, ms; Infinity: never. */
  silenceOf(boot: InstanceId): number {
    return this.#options.clock.monotonicMs() - this.#links.answeredMs(boot);
  }

  /** The same for the member that has been silent for longest. One without notes never steps out, so it may not count. */
  get longestSilenceMs(): number {
    if (!this.#pingsAll) return 0;
    const counted = this.#others.filter(({ isStandby, notes, boot }) =>
      !isStandby && (notes !== undefined || !this.#roster.excluded.has(boot))
    );
    return Math.max(0, ...counted.map(({ boot }) => this.silenceOf(boot)).filter(Number.isFinite));
  }

  /** How long a node may have to wait for its turn to be pinged, ms (roster.V1). */
  get turnMs(): number {
    return Math.max(0, Math.ceil(this.#others.length / PINGS_MAX) - 1) * SESSION_RENEW_MS;
  }

  /** Something is overdue that another node may have failed to pass on (roster.V1). */
  checkAllLinks(): void {
    if (!this.#pingsAll) this.#ping(this.#others);
    this.#doubtUntilMs = this.#options.clock.monotonicMs() + DOUBT_MS;
  }

  /** Returns true for a process's first answer. */
  answered(boot: InstanceId, askedMs?: number): boolean {
    return this.#links.answered(boot, this.#options.clock.monotonicMs(), askedMs);
  }

  /** Takes in the sessions; returns what keeps this node out, if anything does. */
  read(reading: SessionsReading): Exclusion | undefined {
    const { claimant: { boot }, clock, checkedClock, peers } = this.#options;
    const isOther = (one: ListedNode) => one.boot !== boot;
    const listing = this.#listingOf(reading);
    const others = this.#others = listing.living.filter(isOther);
    const lapsed = this.#lapsed = listing.lapsed.filter(isOther);
    for (const one of this.#links.observe([...others, ...lapsed], clock.monotonicMs())) {
      peers?.reconnect(one);
    }
    this.#ping(others.filter((one) => !this.#links.has(one.boot)));
    this.#judgeSpeed(listing.living.find((one) => !isOther(one)));
    const { own } = this;
    for (const one of own.notes.slow ? others : []) {
      const now = { nowMs: clock.monotonicMs(), storeNowMs: checkedClock.storeNowMs };
      if (isInDoubt(own, one)) this.#links.judgeByTime(one, now);
    }
    const living: ListedNode[] = [this.own, ...others];
    this.#followDoubts(living);
    this.#measureLosses(living);
    this.#roster = rosterOf({ ...listing, living, lapsed });
    this.#slowNodes = new Set(
      living.flatMap(({ boot, notes, isStandby }) =>
        notes?.slow && !isStandby && this.exclusionOf(boot) ? [boot] : []
      ),
    );
    const members = this.#roster.members.filter(isOther);
    checkedClock.hasWitness = members.some(hasRightClock);
    const exclusion = this.#roster.excluded.get(boot);
    if (keepsOut(exclusion)) this.#noteRefusal(exclusion!, reading.storeNowMs);
    else this.#noteAdmission(members, reading.storeNowMs);
    return exclusion;
  }

  close(): void {
    this.#isClosed = true;
    this.#pings?.cancel();
    this.#lossProbes.close();
    this.meter.stop();
  }

  get #addressFault(): string | undefined {
    const { peers } = this.#options;
    return peers?.addressFault() ?? (peers && sharedAddressFault(peers.contact, this.#others));
  }

  #lossesAt(nowMs: number): Losses {
    const store = this.meter.storeLoss.lossAt(nowMs);
    const links = this.staysWhenSlow ? [] : this.#links.losses(nowMs);
    return {
      store: store.lost > 0 ? store : undefined,
      links: links.length > 0 ? Object.fromEntries(links) : undefined,
      ...this.workerLinks.lossesAt(nowMs),
      excused: Math.round(this.meter.excused) || undefined,
    };
  }

  #followDoubts(living: readonly ListedNode[]): void {
    const before = this.#doubted;
    this.#doubted = new Set(
      living.flatMap(({ notes }) => notes ? [...notes.silent, ...notes.unreachable] : []),
    );
    if (this.#doubted.size > 0) this.checkAllLinks();
    if ([...this.#doubted].every((boot) => before.has(boot))) return;
    this.#links.hurryChecks();
    for (const one of this.#others) this.#check(one);
  }

  /** Only members are compared. One that is slow already measures its own links, to learn when they are mended. */
  #measureLosses([own, ...others]: readonly ListedNode[]): void {
    const { clock, store, peers } = this.#options;
    const { meter } = this;
    const members = [own!, ...others].filter(isMeasured).filter((one) => !one.isStandby);
    if (peers === undefined || this.isStandby || members.length < 2) return;
    const sound = members.filter(({ notes }) => !notes.slow);
    const isCompared = own!.notes?.slow !== undefined ||
      sound.some((one) => mayBeLossy(one, sound));
    const measure = (loss: PacketLoss, excused: number, probe: () => Promise<boolean>) => {
      const untilMs = clock.monotonicMs() + SESSION_TTL_MS;
      const needsMore = () =>
        clock.monotonicMs() < untilMs &&
        (loss === meter.storeLoss && meter.needsStoreProbe ||
          loss.needsMore(clock.monotonicMs(), { excused: meter.excused + excused, isCompared }));
      this.#lossProbes.measure({ loss, needsMore, probe });
    };
    const probe = () => (store.ping?.() ?? store.sessions()).then(() => true, fallBackTo(false));
    measure(meter.storeLoss, 0, probe);
    // Among the calls of a node's work, TCP repairs a lost renewal too soon for it to show.
    if (store.ping && this.storeChecks.isWorking) {
      this.#lossProbes.measureOnce({ loss: meter.storeLoss, probe });
    }
    for (const one of sound) {
      const { loss } = this.#links.measuresOf(one.boot) ?? {};
      if (loss !== undefined) measure(loss, excusedBy(one), () => peers.probe(one, 0));
    }
  }

  /** Among the messages of a node's work, TCP repairs a lost ping too soon for it to show. */
  #probeOnce(one: ListedNode): void {
    const { loss } = this.#links.measuresOf(one.boot)!;
    if (this.isStandby || one.isStandby || !this.#canCall(one)) return;
    this.#lossProbes.measureOnce({ loss, probe: () => this.#options.peers!.probe(one, 0) });
  }

  /** Begins a check of the sizes that the link carries, if it needs one (size_checks.ts). */
  #check(one: ListedNode): void {
    const { boot } = one;
    if (this.#isClosed || this.#checks.has(boot) || !this.#canCall(one)) return;
    if (!this.#links.needsCheck(boot, this.#options.clock.monotonicMs())) return;
    this.#checks.add(boot);
    void this.#sendBothSizes(one).finally(() => this.#checks.delete(boot));
  }

  async #sendBothSizes(one: ListedNode): Promise<void> {
    const { clock, peers } = this.#options;
    const { sizes } = this.#links.measuresOf(one.boot)!;
    const askedMs = clock.monotonicMs();
    if (!await peers!.probe(one, 0)) return;
    sizes.smallPassed(askedMs, clock.monotonicMs());
    const isFirst = !sizes.hasPassed;
    const hasPassed = await peers!.probe(one, LARGE_PROBE_BYTES);
    this.#links.largeEnded(one.boot, { hasPassed, nowMs: clock.monotonicMs() });
    if (isFirst && hasPassed) this.#onFirstCheck();
  }

  #canCall(one: ListedNode): boolean {
    const { peers } = this.#options;
    return peers !== undefined && !isTooOld(one.boot) && keysFit(peers.contact, one);
  }

  /** The notes of a lease that lies ahead compare a clock with the store's former one. */
  #listingOf(reading: SessionsReading): Listing {
    const { clock, checkedClock: { storeNowMs } } = this.#options;
    this.#sessions.observe([], reading);
    this.futureLeases.observe(reading.sessions, { storeNowMs, nowMs: clock.monotonicMs() });
    const listing = listingOf(reading, (session) => this.#sessions.isAlive(session.boot));
    const living = listing.living.map((one) =>
      one.notes && this.futureLeases.has(one.boot)
        ? {
          ...one,
          notes: { ...one.notes, skewMs: Math.max(SESSION_TTL_MS, one.leaseUntilMs - storeNowMs) },
        }
        : one
    );
    return { ...listing, living };
  }

  #judgeSpeed(stored: ListedNode | undefined): void {
    const { clock } = this.#options;
    if (this.#others.length > 0) this.meter.start();
    else this.meter.stop();
    if (this.staysWhenSlow) return void (this.#slowness = new Slowness());
    if (!stored?.notes?.delays) return;
    // Its round trips must be as old as the others'. But a break of all shows on them before a second one counts here.
    const { pauses, outages, busy } = this.meter.delays;
    const notes = { ...stored.notes, delays: { ...stored.notes.delays, pauses, outages, busy } };
    this.#slowness.judge({ ...stored, notes }, this.#others, clock.monotonicMs());
  }

  /** (roster.R3) */
  #noteRefusal({ reason, by }: Exclusion, storeNowMs: number): void {
    const member = by.find(({ isStandby }) => !isStandby);
    if (member === undefined || reason === "joining" || !this.isStandby) return;
    if (reason === "clock") return void (this.#overruledMs = storeNowMs);
    if (reason === "key" || this.#refusal !== undefined) this.#admittedMs = undefined;
    if (this.#admittedMs !== undefined) return;
    const wasCluster = this.#refusal !== undefined && this.#refusal.lone === undefined;
    const isLone = member.key === "" && this.#roster.members.length === 1 && !wasCluster;
    // One that has never seen them alive waits no longer than their sessions count.
    const seenMs = storeNowMs - (reason === "members-away" ? REFUSAL_KEPT_MS : 0);
    this.#refusal = { key: member.key, seenMs, lone: isLone ? member.node : undefined };
  }

  /** Whoever joins nodes that stand in for others stands in too, and all of them only for a while. */
  #noteAdmission(members: readonly ListedNode[], storeNowMs: number): void {
    this.#admittedMs ??= storeNowMs;
    const joined = members.find(({ boot }) => this.silenceOf(boot) < Infinity);
    if (this.isStandby && joined !== undefined) this.#refusal = joined.notes?.refusal;
    if (storeNowMs - (this.#refusal?.seenMs ?? 0) > STAND_IN_MS) this.#refusal = undefined;
  }

  get #pingsAll(): boolean {
    return this.#others.length <= PINGS_MAX ||
      this.#options.clock.monotonicMs() < this.#doubtUntilMs;
  }

  /** Those that answered longest ago, so one that doesn't answer is pinged every time; and those that were slow to. */
  #nextToPing(): readonly ListedNode[] {
    if (this.#pingsAll) return this.#others;
    const answeredMs = ({ boot }: ListedNode) => Math.max(0, this.#links.answeredMs(boot));
    const { delays } = this.#links;
    return this.#others.toSorted((one, other) => answeredMs(one) - answeredMs(other))
      .filter(({ boot }, at) => at < PINGS_MAX || delays[boot] !== undefined);
  }

  #ping(nodes: readonly ListedNode[]): void {
    const { clock, peers } = this.#options;
    for (const one of nodes) {
      this.#links.asked(one, clock.monotonicMs());
      if (this.#canCall(one)) peers!.ping(one);
      this.#check(one);
      if (this.storeChecks.isWorking) this.#probeOnce(one);
    }
    if (this.#others.length === 0) return;
    this.#pings ??= clock.after(SESSION_RENEW_MS, () => {
      this.#pings = undefined;
      this.#ping(this.#nextToPing());
    });
  }
}
