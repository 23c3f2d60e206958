/**
 * PoolScheduler: decides which host runs which attempt, and how attempts end when their host dies.
 *
 * Intuition: an attempt goes to the host with the fewest. When a host dies, all its attempts are lost and none is
 * blamed, unless it was the only one; but the failure is recorded for their handlers (isolation_policy.ts), and a
 * handler with two runs in a host of its own, where it is certainly the cause of the next one. A generation begins with
 * one host; the others are its reserve, started when attempts would share one, or a while later. New code is started in
 * the existing hosts, beside the old, which ends there with its last attempt. If the hosts themselves have to be
 * replaced, there is a new generation, and the old one ends likewise.
 *
 * Invariants: executor.D1. A ticket ends once, also when its host dies (executor.E1). executor.D2. An attempt is sent
 * to one host only, after the code that was in use when it was ordered. executor.D3. At most `SOLO_HOSTS_MAX` solo
 * hosts exist, each with one attempt. executor.D4. A stuck host is replaced, and ends with its last attempt.
 * Not here: processes (host_process.ts), due times (executor.ts), workers (host/).
 * @module
 */
import { ChurnMap } from "../../../runtime/memory/churn_map.ts";
import { unreachable } from "../../../runtime/fault.ts";
import type { PlacedHandler } from "../catalog/profiles.ts";
import { hostDied, interrupted, neverBegan, stoppedBefore } from "../host/attempt_outcomes.ts";
import type { AttemptOrder, AttemptOutcome } from "../port.ts";
import { type PoolEffect, type PoolEvent, wireOrderOf } from "./events.ts";
import type { HostExit } from "./host_process.ts";
import {
  blame,
  type Generation,
  type HostPurpose,
  type HostRecord,
  HostSet,
  leastLoaded,
  type PooledAttempt,
  reserveOf,
  suspect,
} from "./host_record.ts";
import type { AttemptReport, HostCommand, HostEvent, Profile } from "./protocol.ts";
import { IsolationPolicy } from "./isolation_policy.ts";

/** Failed starts in a row after which nothing waits for a host any more, nor for a new generation. */
const FAILED_STARTS_MAX = 3;

/** The scheduling core of a node's hosts. */
export class PoolScheduler {
  readonly #isolation = new IsolationPolicy();
  readonly #hosts = new HostSet();
  readonly #attempts = new ChurnMap<number, PooledAttempt>();
  readonly #tickets = new ChurnMap<string, number>();
  #waiting: PooledAttempt[] = [];
  #waitingSolo: PooledAttempt[] = [];
  #current: Generation = { profiles: new Map(), hosts: 1 };
  /** Being started; replaces the current one once it is warm. */
  #next: Generation | null = null;
  #nextTicket = 1;
  #failedStarts = 0;
  #closed = false;
  #effects: PoolEffect[] = [];

  constructor(private readonly limits: { readonly heapMiB: number }) {}

  /** Attempts accepted and not ended. */
  get load(): number {
    return this.#attempts.size;
  }

  /** Handles one event and returns the effects. */
  step(event: PoolEvent): readonly PoolEffect[] {
    this.#effects = [];
    switch (event.kind) {
      case "order":
        this.#order(event.order, event.handler);
        break;
      case "abort":
        this.#abort(event.token, event.reason);
        break;
      case "answer":
        this.#answer(event);
        break;
      case "host-up":
        this.#hostUp(event.host);
        break;
      case "host-said":
        for (const reported of event.batch) this.#hostReported(event.host, reported);
        break;
      case "host-down":
        this.#hostDown(event.host, event.exit);
        break;
      case "prepare":
        this.#prepare(event);
        break;
      case "retain":
        this.#retain(event.profiles);
        break;
      case "close":
        this.#close();
        break;
      default:
        unreachable(event);
    }
    return this.#effects;
  }

  /** Accepts an attempt: from here on it must end (executor.D1). */
  #order(order: AttemptOrder, handler: PlacedHandler): void {
    const ticket = this.#nextTicket++;
    const placement = this.#isolation.levelOf(handler.info.name);
    const exclusive = order.exclusive || placement !== "shared";
    const wire = wireOrderOf(order, { ticket, handler, exclusive });
    const { profile } = handler;
    const attempt: PooledAttempt = { order, wire, profile, host: null, suspected: false };
    this.#attempts.set(ticket, attempt);
    this.#tickets.set(order.key.token, ticket);
    if (this.#closed) return this.#end(attempt, neverBegan("the node stops"));
    if (placement === "own-host") {
      this.#waitingSolo.push(attempt);
      return this.#fillSolo();
    }
    const host = this.#callsReserve() ? null : leastLoaded(this.#hosts.shared(this.#current));
    if (host) return this.#hand(attempt, host);
    this.#waiting.push(attempt);
    // Without any profile, the last handlers are just being removed, and this is one of them.
    const starting = this.#next !== null || this.#hosts.shared(this.#current).length > 0;
    if (!starting) this.#start({ solo: false, generation: this.#current });
  }

  /** An attempt without a host was never called; the others are stopped by their host. */
  #abort(token: string, reason: "cancelled" | "drain"): void {
    const ticket = this.#tickets.get(token);
    const attempt = ticket === undefined ? undefined : this.#attempts.get(ticket);
    if (!attempt) return;
    const { host, wire } = attempt;
    if (host) return this.#send(host, { kind: "abort", ticket: wire.ticket, reason });
    this.#waiting = this.#waiting.filter((one) => one !== attempt);
    this.#waitingSolo = this.#waitingSolo.filter((one) => one !== attempt);
    this.#end(attempt, stoppedBefore(reason, null));
    this.#stopOld();
  }

  /** A durable report was stored or not; the attempt may have ended by now. */
  #answer(answer: PoolEvent & { kind: "answer" }): void {
    const host = this.#attempts.get(answer.ticket)?.host;
    if (host) this.#send(host, answer);
  }

  /** A shared host loads everything at once; a solo one only the profiles of its attempts. */
  #hostUp(id: number): void {
    const host = this.#hosts.get(id);
    if (!host) return;
    host.up = true;
    this.#failedStarts = 0;
    if (host.solo) return this.#fillSolo();
    this.#send(host, ...host.load([...host.generation.profiles.values()]));
    this.#fillShared();
  }

  #hostReported(id: number, reported: HostEvent): void {
    const host = this.#hosts.get(id);
    if (!host) return;
    switch (reported.kind) {
      case "said": {
        const attempt = host.attempts.get(reported.ticket);
        if (!attempt) return;
        if (reported.report.kind === "ended") this.#ended(attempt, host, reported.report);
        else this.#report(attempt, reported.report);
        return;
      }
      case "abandoned": {
        const attempt = host.attempts.get(reported.ticket);
        if (!attempt) return;
        host.abandoned.set(reported.ticket, attempt);
        return this.#ended(attempt, host, reported);
      }
      case "gone":
        for (const ticket of reported.tickets) host.forget(ticket);
        return;
      case "warm":
        host.warm = true;
        this.#stopOld();
        return this.#takeOver();
      case "stuck":
        host.stuck = true;
        return this.#stopOld();
      case "suspects":
        return suspect(host, reported, this.#isolation);
      case "pong":
      case "describing":
      case "described":
      case "describe-ended":
        return;
      default:
        unreachable(reported);
    }
  }

  /** An attempt ended as its host reports. */
  #ended(
    attempt: PooledAttempt,
    host: HostRecord,
    { outcome }: { readonly outcome: AttemptOutcome },
  ): void {
    if (attempt.wire.exclusive && !attempt.suspected) this.#ranClean(attempt.wire.name);
    this.#end(attempt, outcome);
    if (host.solo) this.#fillSolo();
    else if (host.attempts.size === 0) this.#stopOld();
  }

  /** A handler that is no longer isolated need not wait for the few solo hosts. */
  #ranClean(name: string): void {
    this.#isolation.ranClean(name);
    if (this.#isolation.levelOf(name) === "own-host") return;
    const trusted = this.#waitingSolo.filter((attempt) => attempt.wire.name === name);
    if (trusted.length === 0) return;
    this.#waitingSolo = this.#waitingSolo.filter((flight) => flight.wire.name !== name);
    for (const flight of trusted) {
      flight.wire = { ...flight.wire, exclusive: flight.order.exclusive };
      this.#waiting.push(flight);
    }
    this.#fillShared();
  }

  /** Ends the host's attempts, records the failure for their handlers, and replaces the host if it is still needed. */
  #hostDown(id: number, exit: HostExit): void {
    const host = this.#hosts.get(id);
    if (!host) return;
    this.#hosts.delete(id);
    const aboard = [...host.attempts.values(), ...host.abandoned.values()];
    if (!host.evicted) blame(host, aboard, this.#isolation);
    const named = host.suspects.size > 0;
    const alone = aboard.length === 1;
    for (const attempt of host.attempts.values()) {
      const neighbour = host.evicted || named && !host.suspects.has(attempt.wire.ticket);
      this.#end(attempt, hostDied(exit, { alone, neighbour, heapMiB: this.limits.heapMiB }));
    }
    if (this.#closed) return;
    if (!host.up && ++this.#failedStarts >= FAILED_STARTS_MAX) this.#sendBack(exit);
    if (host.solo) return this.#fillSolo();
    if (!this.#isInUse(host.generation)) return this.#stopOld();
    if (!host.retiring) this.#start({ solo: false, generation: host.generation });
    this.#takeOver();
    this.#fillShared(); // They waited only for this host.
  }

  /**
   * Ends attempts that wait for a host, as none starts: the node that ordered them learns the reason, and may choose
   * another node.
   */
  #sendBack({ description }: HostExit): void {
    for (const attempt of [...this.#waiting.splice(0), ...this.#waitingSolo.splice(0)]) {
      this.#end(attempt, neverBegan(description));
    }
  }

  /** Starts `profiles` where they are missing: in the existing hosts, or in new ones. */
  #prepare({ profiles, fresh, count }: PoolEvent & { kind: "prepare" }): void {
    if (this.#closed) return void this.#effects.push({ kind: "warm" });
    const { profiles: known } = this.#current;
    const added = profiles.filter(({ id }) => !known.has(id));
    for (const { name } of added.flatMap(({ modules }) => modules)) this.#isolation.forget(name);
    const stay = !fresh && known.size > 0;
    const generation = stay ? this.#current : { profiles: new Map(), hosts: count };
    for (const profile of stay ? added : profiles) generation.profiles.set(profile.id, profile);
    this.#next = generation;
    if (stay) {
      const up = this.#hosts.shared(generation).filter((host) => host.up);
      for (const host of up) this.#send(host, ...host.load(added));
    } else if (profiles.length > 0) this.#start({ solo: false, generation });
    this.#stopOld();
    this.#takeOver();
  }

  /** Lets all profiles except `profiles` end with their last attempt. */
  #retain(profiles: readonly Profile[]): void {
    const { profiles: known } = this.#current;
    const retained = new Set(profiles.map(({ id }) => id));
    const gone = [...known.keys()].filter((id) => !retained.has(id));
    for (const id of gone) known.delete(id);
    for (const host of this.#hosts.shared(this.#current)) this.#send(host, ...host.unload(gone));
    this.#stopOld();
  }

  /** Makes the next generation the current one once all of its hosts are warm, or have failed to start. */
  #takeOver(): void {
    if (this.#next === null) return;
    if (this.#hosts.isCold(this.#next) && this.#failedStarts < FAILED_STARTS_MAX) return;
    this.#current = this.#next;
    this.#next = null;
    this.#effects.push({ kind: "warm" });
    this.#startReserve();
    this.#stopOld();
    this.#fillShared();
  }

  /** Starts the remaining hosts of the current generation, without haste. */
  #startReserve(): void {
    const generation = this.#current;
    if (generation.profiles.size === 0) return;
    for (let at = this.#hosts.shared(generation).length; at < generation.hosts; at++) {
      this.#start({ solo: false, generation, reserve: true });
    }
  }

  /** Tells whether the next attempt should wait for a reserve, and starts that now. */
  #callsReserve(): boolean {
    const reserve = reserveOf(this.#hosts.shared(this.#current), { waiting: this.#waiting.length });
    if (reserve?.call()) {
      this.#effects.push({ kind: "start", host: reserve.id, solo: false, delayMs: 0 });
    }
    return reserve !== undefined;
  }

  /** Ends all attempts and all hosts. */
  #close(): void {
    this.#closed = true;
    this.#waiting = [];
    this.#waitingSolo = [];
    for (const one of this.#attempts.values()) this.#end(one, interrupted("the node stops"));
    for (const host of this.#hosts.values()) this.#effects.push({ kind: "stop", host: host.id });
  }

  /** Gives every idle solo host the next attempt, starts missing hosts, and ends unused ones (executor.D3). */
  #fillSolo(): void {
    for (const host of this.#hosts.solo()) {
      if (!host.up || host.attempts.size > 0) continue;
      const attempt = host.generation === this.#current ? this.#waitingSolo.shift() : undefined;
      if (attempt) this.#hand(attempt, host);
      else this.#stop(host);
    }
    const wanted = this.#hosts.missingSolo(this.#waitingSolo.length);
    for (let at = 0; at < wanted; at++) this.#start({ solo: true, generation: this.#current });
  }

  /** Sends attempts that waited for a host. */
  #fillShared(): void {
    if (this.#waiting.length === 0 || !leastLoaded(this.#hosts.shared(this.#current))) return;
    for (const attempt of this.#waiting.splice(0)) {
      const host = leastLoaded(this.#hosts.shared(this.#current));
      if (host) this.#hand(attempt, host);
    }
  }

  /** Sends an attempt to a host, finally (executor.D2); code that has been replaced meanwhile is dropped again after its run. */
  #hand(attempt: PooledAttempt, host: HostRecord): void {
    const { profile, wire } = attempt;
    attempt.host = host;
    host.attempts.set(wire.ticket, attempt);
    this.#send(host, ...host.load([profile]), { kind: "run", order: wire });
    if (!host.generation.profiles.has(profile.id)) this.#send(host, ...host.unload([profile.id]));
  }

  /** Reports the one outcome of an attempt (executor.D1). */
  #end(attempt: PooledAttempt, outcome: AttemptOutcome): void {
    const { host, order: { key: { token } }, wire: { ticket } } = attempt;
    if (!this.#attempts.delete(ticket)) return; // (executor.D1)
    if (this.#tickets.get(token) === ticket) this.#tickets.delete(token);
    host?.attempts.delete(ticket);
    if (!host?.abandoned.has(ticket)) host?.forget(ticket);
    this.#report(attempt, { kind: "ended", outcome });
  }

  #start(purpose: HostPurpose): void {
    const host = this.#hosts.add(purpose);
    const delayMs = host.startDelayMs(this.#failedStarts);
    this.#effects.push({ kind: "start", host: host.id, solo: host.solo, delayMs });
  }

  /** Ends the hosts that have nothing left to run: stuck ones, those of earlier generations, or without any code. */
  #stopOld(): void {
    for (const host of this.#hosts.retiringFirst()) {
      if (this.#hosts.mayRetire(host)) this.#retire(host);
      if (this.#hosts.mayLeave(host)) host.leave();
      if (host.attempts.size === 0 && !this.#isInUse(host.generation)) this.#stop(host);
    }
  }

  /** Replaces a stuck host (executor.D4). */
  #retire(host: HostRecord): void {
    const { solo, generation } = host;
    host.retiring = true;
    if (solo || this.#closed || !this.#isInUse(generation)) return;
    this.#start({ solo, generation, replacement: true });
  }

  #isInUse(generation: Generation): boolean {
    const waiting = this.#waiting.length + this.#waitingSolo.length;
    if (generation === this.#current) return generation.profiles.size + waiting > 0;
    return generation === this.#next && generation.profiles.size > 0;
  }

  #stop(host: HostRecord): void {
    this.#hosts.delete(host.id);
    this.#effects.push({ kind: "stop", host: host.id });
  }

  #send(host: HostRecord, ...commands: readonly HostCommand[]): void {
    for (const command of commands) this.#effects.push({ kind: "send", host: host.id, command });
  }

  #report(attempt: PooledAttempt, report: AttemptReport): void {
    const { order: { key }, wire: { ticket } } = attempt;
    this.#effects.push({ kind: "report", ticket, key, report });
  }
}
