/**
 * PoolScheduler: decides which host runs which attempt, and how attempts end when their host dies.
 *
 * Intuition: an attempt goes to the host with the fewest, among those that have a sandbox for it. When a host dies, none
 * of its attempts is blamed, unless it was the only one; their jobs are repeated in smaller groups until the cause is
 * found (suspect_jobs.ts). A generation begins with one shared host; the others are its reserve, started when attempts
 * would share one or are expected to, or a while later. Solo hosts, for one handler or one group, start on demand
 * (site.ts). New code is started in the existing hosts, beside the old, which ends there with its last attempt. If the
 * hosts themselves have to be replaced, there is a new generation, and the old one ends likewise.
 *
 * Invariants: executor.D1. A ticket ends once, also when its host dies (executor.E1). executor.D2. An attempt is sent
 * to one host only, after the code that was in use when it was ordered. executor.D3. At most `SUSPECT_HOSTS_MAX` hosts
 * run suspected jobs, and at most `IDLE_HOSTS_MAX` solo hosts are idle. executor.D4. A stuck host is replaced, and ends
 * with its last attempt.
 * Not here: processes (host_process.ts), due times (executor.ts), sandboxes (host/), waiting (sandbox_requests.ts).
 * @module
 */
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { PlacedHandler } from "../catalog/profiles.ts";
import {
  hostDied,
  interrupted,
  neverBegan,
  NO_SANDBOX,
  stoppedBefore,
} from "../../handler/attempt/outcomes.ts";
import type {
  AttemptOrder,
  AttemptOutcome,
  OrderedStopReason,
  SandboxNeed,
  StartingJob,
} from "../../actors/job/attempt/attempt.ts";
import { type PoolEffect, type PoolEvent, wireOrderOf } from "./events.ts";
import type { HostExit } from "./host_process.ts";
import {
  type Generation,
  type HostPurpose,
  type HostRecord,
  HostSet,
  IDLE_HOSTS_MAX,
  leastLoaded,
  type PooledAttempt,
} from "./host_record.ts";
import { IsolationPolicy } from "./isolation_policy.ts";
import type { AttemptReport, HostCommand, HostEvent, Profile } from "./protocol.ts";
import { type Home, type Site, siteOf, wholeOf } from "./site.ts";
import { SuspectJobs } from "./suspect_jobs.ts";
import { Vacancies } from "./vacancies.ts";
import { SandboxRequests } from "./sandbox_requests.ts";

/** The settings that a pool's decisions depend on. */
export interface PoolLimits {
  readonly heapMiB: number;
  /** Attempts that may each have a sandbox to themselves at once (executor.VA2). */
  readonly dedicatedSandboxes: number;
}

/** Failed starts in a row after which nothing waits for a new generation any more. */
const FAILED_STARTS_MAX = 3;

/** The scheduling core of a node's hosts. */
export class PoolScheduler {
  readonly #isolation = new IsolationPolicy();
  readonly #hosts = new HostSet();
  readonly #attempts = new ChurnMap<number, PooledAttempt>();
  readonly #tickets = new ChurnMap<string, number>();
  readonly #suspects = new SuspectJobs();
  readonly #requests = new SandboxRequests((effect) => this.#effects.push(effect));
  #current: Generation = { profiles: new Map(), hosts: 1 };
  /** Being started; replaces the current one once it is warm. */
  #next: Generation | null = null;
  #nextTicket = 1;
  #failedStarts = 0;
  /** Why the last of them failed. */
  #startProblem = "";
  #closed = false;
  #effects: PoolEffect[] = [];

  constructor(private readonly limits: PoolLimits) {}

  /** Attempts accepted and not ended. */
  get load(): number {
    return this.#attempts.size;
  }

  /** Tells whether a sandbox is held or requested for a job that has not been ordered. */
  hasClaim(jobId: string): boolean {
    return this.#requests.hasClaim(jobId);
  }

  /** Why such jobs that were sent back have no sandbox, for users; null: the next may come. */
  shortageOf(need: SandboxNeed): string | null {
    switch (this.#requests.shortageOf(need)) {
      case null:
        return null;
      case "sandbox-limit":
        return `the job needs a dedicated sandbox, and all ${this.limits.dedicatedSandboxes} are in ` +
          "use (executors.dedicatedWorkers)";
      case "process-limit":
        return "a process died while running the job, which now waits to run again in a separate " +
          "process";
      case "starting":
        return this.#failedStarts > 0
          ? `no sandbox can be started: ${this.#startProblem}`
          : `a sandbox is starting and loading the handler "${need.name}"`;
    }
  }

  /** Handles one event and returns the effects. */
  step(event: PoolEvent): readonly PoolEffect[] {
    this.#effects = [];
    switch (event.kind) {
      case "orders":
        for (const { order, handler } of event.orders) this.#order(order, handler);
        break;
      case "claim":
        this.#effects.push({ kind: "claimed", answer: this.#claim(event.job, event.handler) });
        break;
      case "expect":
        if (!this.#closed) this.#expect(event);
        break;
      case "recall":
        this.#requests.passOn(event.job);
        break;
      case "release":
        this.#requests.release(event.jobId);
        break;
      case "late": {
        const attempt = this.#requests.late(event.ticket);
        if (attempt) this.#end(attempt, NO_SANDBOX);
        break;
      }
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
    if (!this.#closed) this.#fill();
    return this.#effects;
  }

  #siteOf({ jobId, exclusive }: StartingJob, handler: PlacedHandler): Site {
    const level = this.#isolation.levelOf(handler.info.name);
    const suspects = this.#suspects.groupOf(jobId);
    return siteOf(handler, { atMostOnce: exclusive, level, suspects });
  }

  /** Holds a sandbox for a job that is about to start, if there is one. */
  #claim(job: StartingJob, handler: PlacedHandler): "granted" | "waits" | "refused" {
    if (this.#closed) return "granted"; // Its attempt is sent back with the reason.
    const applicant = { jobId: job.jobId, handler, site: this.#siteOf(job, handler) };
    const known = this.#requests.claimOf(applicant);
    if (known) return known.host ? "granted" : "waits";
    if (this.#sharedHostFor(applicant.site)) return "granted";
    const claim = this.#requests.add(applicant, null);
    this.#grant();
    if (claim.host) return "granted";
    return this.#requests.mayWait(claim) ? "waits" : "refused";
  }

  /** Starts what a job would otherwise start when it is due, and so delay itself and the jobs after it. */
  #expect({ handler, exclusive, several }: PoolEvent & { kind: "expect" }): void {
    const level = this.#isolation.levelOf(handler.info.name);
    const site = siteOf(handler, { atMostOnce: exclusive, level, suspects: undefined });
    const { home, profile } = site;
    if (!this.#current.profiles.has(wholeOf(profile))) return;
    const hosts = home === null
      ? this.#hosts.shared(this.#current).slice(0, several ? undefined : 1)
      : [this.#hosts.ofHome(home, this.#current)].filter((host) => host !== undefined);
    for (const host of hosts) {
      if (host.reserve && !host.up && host.call()) this.#launch(host, 0);
      if (!host.up) continue;
      this.#send(host, ...host.load([profile]), { kind: "expect", profile: profile.id, several });
    }
    const startsOnDemand = home !== null || profile.exclusive;
    const need = { name: handler.info.name, exclusive };
    const isStarting = this.#requests.shortageOf(need) !== null;
    if (startsOnDemand && !isStarting && !hosts.some((host) => host.readySandboxes(profile) > 0)) {
      this.#requests.standFor({ handler, site });
    }
  }

  /** Accepts an attempt: from here on it must end (executor.D1). */
  #order(order: AttemptOrder, handler: PlacedHandler): void {
    const ticket = this.#nextTicket++;
    const { key: { jobId, token }, name, exclusive } = order;
    const site = this.#siteOf({ jobId, name, exclusive }, handler);
    const wire = wireOrderOf(order, { ticket, handler, profile: site.profile });
    const attempt: PooledAttempt = {
      order,
      wire,
      handler,
      site,
      request: null,
      host: null,
      suspected: false,
    };
    this.#attempts.set(ticket, attempt);
    this.#tickets.set(token, ticket);
    if (this.#closed) return this.#end(attempt, neverBegan("the node is stopping"));
    const applicant = { jobId, handler, site };
    const claim = attempt.request = this.#requests.claimOf(applicant) ?? null;
    if (claim) this.#requests.started(claim, attempt);
    const host = claim ? claim.host : this.#sharedHostFor(site);
    if (host) return this.#hand(attempt, host);
    attempt.request ??= this.#requests.add(applicant, attempt);
    this.#effects.push({ kind: "timer", ticket: attempt.request.ticket });
  }

  /** The usual case: a shared sandbox is up, so that nothing has to be requested or held. */
  #sharedHostFor({ home, profile }: Site): HostRecord | null {
    if (home !== null || profile.exclusive) return null;
    const hosts = this.#hosts.shared(this.#current);
    return leastLoaded(hosts.filter((host) => host.readySandboxes(profile) > 0));
  }

  /** An attempt without a host was never called; the others are stopped by their host. */
  #abort(token: string, reason: OrderedStopReason): void {
    const ticket = this.#tickets.get(token);
    const attempt = ticket === undefined ? undefined : this.#attempts.get(ticket);
    if (!attempt) return;
    const { host, wire } = attempt;
    if (host) return this.#send(host, { kind: "abort", ticket: wire.ticket, reason });
    this.#end(attempt, stoppedBefore(reason));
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
    if (!host.solo) this.#send(host, ...host.load([...host.generation.profiles.values()]));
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
        return this.#suspect(host, reported);
      case "sandboxes":
        return host.counted(reported);
      case "pong":
      case "has-stop-hook":
      case "hook-failed":
      case "late-call":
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
    if (outcome.kind === "interrupted" && outcome.noWorker) this.#requests.standFor(attempt);
    else if (!attempt.suspected) this.#ranClean(attempt, outcome);
    this.#end(attempt, outcome);
    if (host.attempts.size === 0) this.#stopOld();
  }

  #ranClean({ site, wire }: PooledAttempt, { kind }: AttemptOutcome): void {
    if (site.isolated) this.#isolation.ranClean(wire.name);
    // A job that a neighbour has interrupted may still be the one that is looked for.
    if (kind !== "interrupted" && kind !== "lost") this.#suspects.clear(wire.jobId);
  }

  /** Records the suspects of `host`. Those of using memory count only if the host runs out of it. */
  #suspect(host: HostRecord, { tickets, why }: HostEvent & { kind: "suspects" }): void {
    const attempts = tickets.flatMap((one) =>
      host.attempts.get(one) ?? host.abandoned.get(one) ?? []
    );
    for (const attempt of attempts) attempt.suspected = true;
    if (why === "memory") {
      for (const { wire } of attempts) host.suspects.add(wire.ticket);
    } else if (why === "eviction") {
      host.evicted = true;
      this.#blame(attempts, { memory: true, named: attempts.length === 1 });
    } else if (why === "crash") this.#blame(attempts, { memory: false, named: false });
    else {
      const names = namesOf(attempts);
      for (const name of names) {
        if (names.length === 1) this.#isolation.stalled(name);
        else this.#isolation.mayHaveStalled(name);
      }
    }
  }

  /** One of `attempts` has ended its host or sandbox; `named`: they were seen to cause it. */
  #blame(
    attempts: readonly PooledAttempt[],
    { memory, named }: { readonly memory: boolean; readonly named: boolean },
  ): void {
    // At-most-once jobs are not repeated, and already run apart from all others.
    const repeated = attempts.filter(({ order }) => !order.exclusive)
      .sort((one, other) => one.wire.ticket - other.wire.ticket);
    this.#suspects.split(repeated.map(({ wire }) => wire), { memory });
    const [name, ...others] = namesOf(repeated);
    if (name !== undefined && others.length === 0) this.#isolation.died(name, { named });
  }

  /** Ends the host's attempts, records the failure for their jobs, and replaces the host if it is still needed. */
  #hostDown(id: number, exit: HostExit): void {
    const host = this.#hosts.get(id);
    if (!host) return;
    this.#hosts.delete(id);
    this.#requests.drop((request) => request.host === host);
    const aboard = [...host.attempts.values(), ...host.abandoned.values()];
    const seen = aboard.filter(({ wire }) => host.suspects.has(wire.ticket));
    const alone = aboard.length === 1;
    // After an eviction the host may still die of the memory that was used before it.
    const suspects = host.evicted ? [] : seen.length > 0 ? seen : aboard;
    const named = seen.length > 0 || host.home?.suspects?.alone === true;
    this.#blame(suspects, { memory: exit.memory, named });
    for (const attempt of host.attempts.values()) {
      const neighbour = !suspects.includes(attempt);
      this.#end(attempt, hostDied(exit, { alone, neighbour, heapMiB: this.limits.heapMiB }));
    }
    if (this.#closed) return;
    if (!host.up) {
      this.#failedStarts++;
      this.#startProblem = exit.description;
    }
    if (host.solo) return;
    if (!this.#isInUse(host.generation)) return this.#stopOld();
    if (!host.retiring) this.#start({ home: null, generation: host.generation });
    this.#takeOver();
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
    } else if (profiles.length > 0) this.#start({ home: null, generation });
    this.#stopOld();
    this.#takeOver();
  }

  /** Lets all profiles except `profiles` end with their last attempt. */
  #retain(profiles: readonly Profile[]): void {
    const { profiles: known } = this.#current;
    const retained = new Set(profiles.map(({ id }) => id));
    const gone = [...known.keys()].filter((id) => !retained.has(id));
    for (const id of gone) known.delete(id);
    for (const host of this.#hosts.values()) {
      if (host.generation === this.#current) this.#send(host, ...host.unload(gone));
    }
    this.#requests.retain(known);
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
    this.#requests.retain(this.#current.profiles);
    this.#stopOld();
  }

  /** Starts the remaining hosts of the current generation, without haste. */
  #startReserve(): void {
    const generation = this.#current;
    if (generation.profiles.size === 0) return;
    for (let at = this.#hosts.shared(generation).length; at < generation.hosts; at++) {
      this.#start({ home: null, generation, reserve: true });
    }
  }

  /** Ends all attempts and all hosts. */
  #close(): void {
    this.#closed = true;
    for (const one of this.#attempts.values()) {
      this.#end(
        one,
        one.host ? interrupted("the node is stopping") : neverBegan("the node is stopping"),
      );
    }
    this.#requests.drop(() => true);
    for (const host of this.#hosts.values()) this.#effects.push({ kind: "stop", host: host.id });
  }

  /** Serves waiting requests, and ends the solo hosts that are not worth keeping (executor.D3). */
  #fill(): void {
    if (this.#requests.waiting.size === 0 && this.#hosts.solo().length === 0) return;
    const idle = this.#hosts.solo().filter((host) =>
      host.attempts.size === 0 && !this.#requests.need(host)
    );
    const isCrowded = this.#requests.waiting.values().some((one) =>
      one.shortage === "process-limit"
    );
    const kept = idle.filter(({ home, used, isEmpty }) =>
      !isEmpty && !(home?.suspects && (used || isCrowded))
    ).slice(-IDLE_HOSTS_MAX);
    for (const host of idle) if (!kept.includes(host)) this.#stop(host);
    if (this.#requests.waiting.size > 0) this.#grant();
  }

  /** Gives waiting requests their sandboxes, and starts those that are missing. */
  #grant(): void {
    const generation = this.#current;
    // Without any profile, the last handlers are just being removed, and an attempt of one of them has come.
    const hasNoHost = this.#next === null && this.#hosts.shared(generation).length === 0;
    if (hasNoHost) this.#start({ home: null, generation });
    const vacancies = new Vacancies({
      hosts: this.#hosts,
      generation,
      held: this.#requests.held,
      dedicatedSandboxes: this.limits.dedicatedSandboxes,
      start: (home) => this.#startSolo(home),
    });
    this.#requests.grant(vacancies, (attempt, host) => this.#hand(attempt, host));
    for (const host of this.#hosts.values()) {
      this.#send(host, ...host.wantOnly(vacancies.wanted.get(host)));
    }
  }

  #startSolo(home: Home): HostRecord | undefined {
    if (!this.#hosts.hasRoomFor(home)) return undefined;
    return this.#start({ home, generation: this.#current });
  }

  /** Sends an attempt to a host, finally (executor.D2); code that has been replaced meanwhile is dropped again after its run. */
  #hand(attempt: PooledAttempt, host: HostRecord): void {
    const { site: { profile }, wire } = attempt;
    attempt.host = host;
    host.used = true;
    host.attempts.set(wire.ticket, attempt);
    if (!host.has(profile)) this.#send(host, ...host.load([profile]));
    this.#send(host, { kind: "run", order: wire });
    const whole = wholeOf(profile);
    if (!host.generation.profiles.has(whole)) this.#send(host, ...host.unload([whole]));
    else if (!host.solo && host.attempts.size > 1) this.#spread(profile);
  }

  /** Attempts share a host: the others, the reserve included, get ready to take the next ones. */
  #spread(profile: Profile): void {
    for (const host of this.#hosts.shared(this.#current)) {
      if (host.reserve && !host.up && host.call()) this.#launch(host, 0);
      if (profile.partOf !== undefined || host.readySandboxes(profile) > 0) continue;
      this.#send(host, ...host.want(profile, 1));
    }
  }

  /** Reports the one outcome of an attempt (executor.D1). */
  #end(attempt: PooledAttempt, outcome: AttemptOutcome): void {
    const { host, order: { key: { token } }, wire: { ticket } } = attempt;
    if (!this.#attempts.delete(ticket)) return; // (executor.D1)
    if (this.#tickets.get(token) === ticket) this.#tickets.delete(token);
    if (attempt.request) this.#requests.remove(attempt.request);
    host?.attempts.delete(ticket);
    if (!host?.abandoned.has(ticket)) host?.forget(ticket);
    this.#report(attempt, { kind: "ended", outcome });
  }

  #start(purpose: HostPurpose): HostRecord {
    const host = this.#hosts.add(purpose);
    this.#launch(host, host.startDelayMs(this.#failedStarts));
    return host;
  }

  #launch({ id, solo, home }: HostRecord, delayMs: number): void {
    const lowPriority = home?.suspects?.alone === true;
    this.#effects.push({ kind: "start", host: id, solo, lowPriority, delayMs });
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
    this.#start({ home: null, generation });
  }

  #isInUse(generation: Generation): boolean {
    const waiting = this.#requests.waiting.size;
    if (generation === this.#current) return generation.profiles.size + waiting > 0;
    return generation === this.#next && generation.profiles.size > 0;
  }

  #stop(host: HostRecord): void {
    this.#hosts.delete(host.id);
    this.#requests.drop((request) => request.host === host);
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

/** The handlers of `attempts`, each once. */
function namesOf(attempts: readonly PooledAttempt[]): string[] {
  return [...new Set(attempts.map(({ wire }) => wire.name))];
}
