/**
 * Swim: the membership protocol of one node as a state machine: its view of the members, its probes and its gossip.
 *
 * Intuition: each node probes one other at a time, and its findings are gossiped on messages that are sent anyway. A
 * failed probe only leads to a suspicion: the suspect learns of it and refutes it with a higher incarnation. Whole
 * views are exchanged now and then, also with dead members, so that nothing stays lost.
 *
 * States of this node: present → leaving (intent announced) → left (lingers) → gone.
 * Invariants:
 *   membership.N3. Only a tick changes a status for lack of an answer: a node that was suspended first handles the
 *     messages that came meanwhile, and extends deadlines by the time it lost.
 *   membership.N4. Cost: O(1) per message and period, beside suspicions under way; O(members) per exchange of views.
 * Not here: sockets, timers, names of seeds (membership_driver.ts).
 * Source: SWIM (Das, Gupta, Motivala 2002), Lifeguard (Dadgar, Phillips, Currey 2017), memberlist.
 * @module
 */
import { unreachable } from "../fault.ts";
import type { InstanceId } from "../ids.ts";
import {
  GOSSIP_FANOUT_MAX,
  LEAVE_INTENT_MS,
  LEAVE_LINGER_MS,
  PROBE_EVERY_MS,
  RECONNECT_EVERY_MS,
  STALL_MIN_MS,
  SYNC_EVERY_MS,
  SYNC_FIRST_MS,
} from "../limits.ts";
import { accusation, Dissemination, including } from "./gossip/dissemination.ts";
import { LocalHealth } from "./probing/local_health.ts";
import type { Address, Load, MemberRecord, Metadata, SwimMessage } from "./messages.ts";
import { LocalMember, type SwimIdentity } from "./local_member.ts";
import { FailureDetector, type ProbeAction } from "./probing/failure_detector.ts";
import { isLaterInstance, isLive, type ShownState, shownState } from "./record.ts";
import { type Member, MemberTable } from "./member_table.ts";
import type { MemberView, SwimCounts, SwimEffect, SwimEvent } from "./swim_events.ts";

/** Sequence number of pings that no probe waits for, such as those that ask suspects to refute. */
export const SEQ_ASKED = 0;

/** One per node. It has no timers and no sockets: its driver has. */
export class Swim {
  readonly #own: LocalMember;
  readonly #chance: () => number;
  readonly #health = new LocalHealth();
  readonly #members: MemberTable;
  readonly #dissemination: Dissemination;
  readonly #detector: FailureDetector;
  readonly #counts: Omit<SwimCounts, "refused">;
  #effects: SwimEffect[] = [];
  #nowMs: number;
  #nextTickMs: number;
  #syncAtMs: number;
  /** The pause after the next exchange of views: it doubles until it is the usual one. */
  #syncEveryMs = SYNC_FIRST_MS;
  #reconnectAtMs: number;
  /** When the next step of leaving is due, ms; Infinity unless this node is leaving. */
  #leaveAtMs = Infinity;
  #gone = false;
  /** The later instance of this node's name that was reported. */
  #rival: InstanceId | null = null;

  /** `chance` draws from [0, 1), `nowMs` is monotonic, as all times of events are. */
  constructor(identity: SwimIdentity, chance: () => number, nowMs: number) {
    this.#own = new LocalMember(identity);
    this.#chance = chance;
    this.#nowMs = this.#nextTickMs = nowMs;
    this.#members = new MemberTable(() => this.#own.record, chance, {
      changed: (member, from, to) => this.#changed(member, from, to),
      updated: (member) =>
        this.#effects.push({ kind: "updated", member: viewOf(member.record, member.load) }),
      gossip: (record) => this.#dissemination.spread(record, this.#nowMs),
    });
    this.#dissemination = new Dissemination(identity.boot, () => this.#members.size, nowMs);
    // Random, so that nodes that start together don't probe, or exchange views, in step.
    this.#detector = new FailureDetector(
      this.#health,
      this.#members.live,
      nowMs + chance() * PROBE_EVERY_MS,
    );
    this.#syncAtMs = nowMs + (1 + chance()) * SYNC_FIRST_MS;
    this.#reconnectAtMs = nowMs + chance() * RECONNECT_EVERY_MS;
    this.#counts = { misdirected: 0, probes: 0, probesFailed: 0, refuted: 0, stalls: 0 };
  }

  /** When the next tick is due, ms; Infinity when this node is gone. */
  get nextTickMs(): number {
    return this.#nextTickMs;
  }

  /** This node as others should see it. */
  get self(): MemberView {
    return viewOf(this.#own.record, this.#dissemination.load);
  }

  /** 0 (healthy) to `LOCAL_HEALTH_MAX`. */
  get localHealth(): number {
    return this.#health.score;
  }

  /** Counters since the start. */
  get counts(): SwimCounts {
    return { ...this.#counts, refused: this.#members.refused };
  }

  /** Number of other live members: alive, draining and suspect ones. */
  get others(): number {
    return this.#members.live.size;
  }

  /** All known members, this node first, dead and departed ones included. Cost: O(members). */
  members(): MemberView[] {
    const views = [this.self];
    for (const { record, load } of this.#members.all()) views.push(viewOf(record, load));
    return views;
  }

  /** The records of all others. */
  *peers(): Iterable<MemberRecord> {
    for (const { record } of this.#members.all()) yield record;
  }

  /** Handles one event; a clock that goes back counts as one that stands still. */
  step(event: SwimEvent, nowMs: number): SwimEffect[] {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    if (!this.#gone) this.#handle(event);
    this.#nextTickMs = this.#gone ? Infinity : Math.max(this.#nowMs, this.#soonestMs());
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  #handle(event: SwimEvent): void {
    switch (event.kind) {
      case "tick":
        return this.#tick();
      case "received":
        return this.#received(event.message, event.from);
      case "join":
        for (const address of event.addresses) this.#sync(address, { ask: true });
        return;
      case "described":
        return this.#describe(event.meta);
      case "loaded":
        return this.#dissemination.setOwnLoad(event.load);
      case "heard":
        return this.#members.noteTraffic(event.boot, this.#nowMs);
      case "stalled":
        return this.#stalled(event.ms);
      case "leave":
        return this.#leave();
      default:
        unreachable(event);
    }
  }

  #tick(): void {
    const lateMs = this.#nowMs - this.#nextTickMs;
    if (lateMs > STALL_MIN_MS) this.#stalled(lateMs);
    const nowMs = this.#nowMs;
    for (const action of this.#detector.tick(nowMs)) this.#probe(action);
    this.#members.expire(nowMs);
    for (const { record, again } of this.#members.suspectsToAsk(nowMs)) {
      const { boot, meta } = record;
      this.#ping(boot, { address: meta.peer, seq: SEQ_ASKED });
      if (again) this.#askHelpers(record, this.#detector.helpersFor(boot), SEQ_ASKED);
    }
    this.#exchange();
    if (this.#leaveAtMs <= nowMs) this.#leaveOn();
    if (this.#dissemination.tick(nowMs)) this.#gossip();
  }

  /** No member is judged by the time in which this node was suspended (membership.N3). */
  #stalled(ms: number): void {
    this.#counts.stalls++;
    this.#health.note(Math.ceil(ms / PROBE_EVERY_MS));
    this.#detector.shift(ms);
    this.#members.shift(ms);
  }

  #soonestMs(): number {
    const { live } = this.#members;
    return Math.min(
      this.#detector.nextTickMs(),
      this.#members.nextExpiryMs(),
      this.#leaveAtMs,
      live.size > 0 ? Math.min(this.#dissemination.nextTickMs(), this.#syncAtMs) : Infinity,
      this.#members.hasTombstones ? this.#reconnectAtMs : Infinity,
    );
  }

  #probe(action: ProbeAction): void {
    if (action.kind === "nack") {
      const { to, seq } = action;
      return this.#send(to, { kind: "nack", seq, ...this.#dissemination.piggybackFor() });
    }
    const { target } = action;
    const member = this.#members.get(target);
    if (member === undefined) return;
    switch (action.kind) {
      case "ping":
        this.#counts.probes++;
        return this.#ping(target, { address: member.record.meta.peer, seq: action.seq });
      case "ask":
        return this.#askHelpers(member.record, action.helpers, action.seq);
      case "failed":
        this.#counts.probesFailed++;
        if (this.#members.excuse(target, action.sinceMs)) return;
        return this.#members.accuse(target, this.#nowMs);
      default:
        unreachable(action);
    }
  }

  /** A suspect learns of the suspicion from the ping's piggyback. */
  #ping(target: InstanceId, { address, seq }: { address: Address; seq: number }): void {
    const piggyback = this.#dissemination.piggybackFor(this.#members.get(target)?.record);
    this.#send(address, { kind: "ping", seq, target, ...piggyback });
  }

  /** Helpers get the target's record, so that it learns of a suspicion through them and can refute it. */
  #askHelpers(target: MemberRecord, helpers: readonly InstanceId[], seq: number): void {
    const wanted = { seq, target: target.boot, address: target.meta.peer };
    for (const helper of helpers) {
      const to = this.#members.get(helper)?.record;
      if (to === undefined) continue;
      const piggyback = including(this.#dissemination.piggybackFor(to), accusation(target));
      this.#send(to.meta.peer, { kind: "ping-req", ...wanted, ...piggyback });
    }
  }

  #received(message: SwimMessage, from: Address): void {
    const { boot } = this.#own.record;
    if (message.from === boot) return;
    if (message.kind === "ping" && message.target !== boot) {
      this.#counts.misdirected++;
      return;
    }
    for (const record of message.updates) this.#learn(record);
    this.#askContested(message.from);
    for (const report of message.loads) {
      if (this.#members.noteLoad(report)) this.#dissemination.spreadLoad(report);
    }
    switch (message.kind) {
      case "ping":
        return this.#ack(from, message);
      case "ping-req": {
        const { target, address, seq } = message;
        const relayed = this.#detector.relay({ target, to: from, seq }, this.#nowMs);
        if (relayed !== undefined) this.#ping(target, { address, seq: relayed });
        return;
      }
      case "ack":
        return this.#acked(message);
      case "nack":
        return this.#nacked(message);
      case "gossip":
        return;
      case "sync":
        if (message.ask) this.#sync(from, { ask: false });
        return;
      default:
        unreachable(message);
    }
  }

  /** A wrong record of this node is refuted by the answer itself; a suspect sender learns of its suspicion. */
  #ack(to: Address, { seq, from, updates }: Extract<SwimMessage, { kind: "ping" }>): void {
    const piggyback = this.#dissemination.piggybackFor(this.#members.get(from)?.record);
    const own = this.#own.record;
    const isAccused = updates.some(({ boot, status }) => boot === own.boot && status !== "alive");
    this.#send(to, { kind: "ack", seq, ...including(piggyback, isAccused ? own : undefined) });
  }

  #acked({ seq, from }: { readonly seq: number; readonly from: InstanceId }): void {
    if (seq === SEQ_ASKED) return;
    const answered = this.#detector.acked(seq, from);
    if (answered.kind === "own") this.#members.answered(answered.target);
    else if (answered.kind === "nothing") this.#counts.misdirected++;
    else {
      // With the target's answer, which may have been a refutation.
      const target = this.#members.get(from)?.record;
      const piggyback = including(this.#dissemination.piggybackFor(), target);
      this.#send(answered.to, { kind: "ack", seq: answered.seq, ...piggyback });
    }
  }

  #nacked({ seq, from }: { readonly seq: number; readonly from: InstanceId }): void {
    if (seq === SEQ_ASKED) return;
    if (!this.#detector.nacked(seq, from)) this.#counts.misdirected++;
  }

  #learn(record: MemberRecord): void {
    const { boot, name } = this.#own.record;
    if (record.boot === boot) {
      if (!this.#own.contradicts(record, this.#members.latest(name)?.record)) return;
      this.#counts.refuted++;
      this.#health.note(1);
      return this.#dissemination.spread(this.#own.record, this.#nowMs);
    }
    this.#members.merge(record, this.#nowMs);
    if (record.status === "alive") this.#askContested(record.boot);
    if (record.name === name) this.#regard(this.#members.get(record.boot)?.record ?? record);
  }

  /** Pings a member that others think alive and this node dead, so that it can refute. */
  #askContested(boot: InstanceId): void {
    const dead = this.#members.contested(boot, this.#nowMs);
    if (dead !== undefined) this.#ping(boot, { address: dead.meta.peer, seq: SEQ_ASKED });
  }

  /** Handles another instance of this node's own name. */
  #regard(rival: MemberRecord): void {
    if (this.#own.outlives(rival)) return this.#dissemination.spread(this.#own.record, this.#nowMs);
    if (!isLive(rival) || !isLaterInstance(rival, this.#own.record)) return;
    if (rival.boot === this.#rival) return;
    this.#rival = rival.boot;
    this.#effects.push({ kind: "superseded", by: viewOf(rival, null) });
  }

  #changed({ record, load }: Member, from: ShownState | null, to: ShownState | null): void {
    this.#effects.push({ kind: "changed", member: viewOf(record, load), from, to });
    if (record.name === this.#own.record.name) this.#regard(record);
  }

  #describe(patch: Partial<Metadata>): void {
    if (this.#own.describe(patch)) this.#dissemination.spread(this.#own.record, this.#nowMs);
  }

  #leave(): void {
    if (this.#leaveAtMs !== Infinity) return;
    this.#describe({ draining: true, leaving: true });
    this.#leaveAtMs = this.#nowMs + LEAVE_INTENT_MS;
  }

  /** Goes on from leaving to left, and from left to gone. */
  #leaveOn(): void {
    if (this.#own.record.status === "left" || this.others === 0) {
      this.#gone = true;
      this.#effects.push({ kind: "gone" });
      return;
    }
    this.#own.left();
    this.#leaveAtMs = this.#nowMs + LEAVE_LINGER_MS;
    this.#detector.stop();
    this.#dissemination.spread(this.#own.record, this.#nowMs);
  }

  #gossip(): void {
    for (const boot of this.#members.live.sample(GOSSIP_FANOUT_MAX, () => true)) {
      const record = this.#members.get(boot)?.record;
      if (record === undefined || !this.#dissemination.hasUpdates) continue;
      const piggyback = this.#dissemination.piggybackFor(record);
      this.#send(record.meta.peer, { kind: "gossip", ...piggyback });
    }
    this.#dissemination.roundDone(this.#nowMs);
  }

  /** Exchanges the whole view with a random member, and now and then with a dead one. */
  #exchange(): void {
    const nowMs = this.#nowMs;
    const { live, hasTombstones } = this.#members;
    if (live.size > 0 && this.#syncAtMs <= nowMs) {
      this.#syncAtMs = nowMs + this.#syncEveryMs;
      this.#syncEveryMs = Math.min(SYNC_EVERY_MS, 2 * this.#syncEveryMs);
      for (const boot of live.sample(1, () => true)) this.#syncWith(this.#members.get(boot));
    }
    if (hasTombstones && this.#reconnectAtMs <= nowMs) {
      this.#reconnectAtMs = nowMs + RECONNECT_EVERY_MS;
      this.#syncWith(this.#members.randomDead(this.#chance));
    }
  }

  #syncWith(member: Member | undefined): void {
    if (member !== undefined) this.#sync(member.record.meta.peer, { ask: true });
  }

  #sync(to: Address, { ask }: { readonly ask: boolean }): void {
    const { load, loadVersion } = this.#dissemination;
    const view = [{ record: this.#own.record, load, loadVersion }, ...this.#members.all()];
    for (const part of this.#dissemination.viewParts(view, ask)) this.#send(to, part);
  }

  #send(to: Address, message: SwimMessage): void {
    this.#effects.push({ kind: "send", to, message });
  }
}

function viewOf(record: MemberRecord, load: Load | null): MemberView {
  const { name, boot, incarnation, meta } = record;
  return { name, boot, state: shownState(record), incarnation, meta, load };
}
