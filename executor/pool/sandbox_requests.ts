/**
 * SandboxRequests: who waits for a sandbox, and for whom one is held.
 *
 * Intuition: a job asks for its sandbox before its start is stored, so that it is `running` only when it can begin. It
 * may wait for a moment with its slot. After that it is sent back to its queue, where it takes no slot, and a standing
 * request waits in place of all jobs with the same need. When that is granted, the next of them gets its sandbox.
 *
 *     claim: waiting → granted → its attempt runs      waiting → (late) → sent back
 *     standing request: waiting → granted → given to a job, and renewed | (late) → dropped
 *
 * Invariants: executor.WR1. While a standing request waits, no claim waits for the same site.
 * executor.WR2. Every standing request ends with the effect `vacancy`, so that no job is left in its queue.
 * Not here: which host has a sandbox (vacancies.ts), attempts and hosts (pool_scheduler.ts).
 * @module
 */
import type { PlacedHandler } from "../catalog/profiles.ts";
import type { SandboxNeed, StartingJob } from "../../actors/job/attempt/attempt.ts";
import type { PoolEffect } from "./events.ts";
import type { HostRecord, PooledAttempt, SandboxRequest, Shortage } from "./host_record.ts";
import { isSameSite, type Site, wholeOf } from "./site.ts";
import type { Vacancies } from "./vacancies.ts";

/** A job that needs a sandbox. */
export interface Applicant {
  readonly jobId: string;
  readonly handler: PlacedHandler;
  readonly site: Site;
}

/** The requests of one pool. */
export class SandboxRequests {
  /** Those that hold exclusive sandboxes, until their attempts end. */
  readonly held = new Set<SandboxRequest>();
  /** In order. */
  readonly #waiting = new Set<SandboxRequest>();
  /** Of jobs that have not started yet, by job. */
  readonly #claims = new Map<string, SandboxRequest>();
  /** By the keys of their needs. */
  readonly #standing = new Map<string, SandboxRequest>();
  #nextTicket = 1;

  constructor(private readonly emit: (effect: PoolEffect) => void) {}

  /** Requests without a sandbox. */
  get waiting(): ReadonlySet<SandboxRequest> {
    return this.#waiting;
  }

  /** Why such jobs that were sent back still have no sandbox; null: they may come. */
  shortageOf(need: SandboxNeed): Shortage | null {
    const standing = this.#standing.get(keyOf(need));
    return standing === undefined || standing.host !== null ? null : standing.shortage;
  }

  hasClaim(jobId: string): boolean {
    return this.#claims.has(jobId);
  }

  /** The job's claim, if it has one for this site; one for another site is given up. */
  claimOf({ jobId, site }: Applicant): SandboxRequest | undefined {
    const claim = this.#claims.get(jobId);
    if (claim === undefined || isSameSite(claim.site, site)) return claim;
    this.remove(claim);
  }

  /** Adds a waiting request, for the job's `attempt` or, without one, for its coming start. */
  add({ jobId, handler, site }: Applicant, attempt: PooledAttempt | null): SandboxRequest {
    const request = this.#wait({ jobId, handler, site, attempt });
    if (attempt === null) this.#claims.set(jobId, request);
    return request;
  }

  /** The claim's job has started. */
  started(claim: SandboxRequest, attempt: PooledAttempt): void {
    this.#claims.delete(attempt.order.key.jobId);
    claim.attempt = attempt;
  }

  /** Lets a claim that was not granted at once wait for a moment; false when it is sent back (executor.WR1). */
  mayWait(claim: SandboxRequest): boolean {
    const standing = this.#standing.get(needOf(claim));
    if (standing?.host === null && isSameSite(standing.site, claim.site)) {
      this.sendBack(claim);
      return false;
    }
    this.emit({ kind: "timer", ticket: claim.ticket });
    return true;
  }

  /** Gives the sandbox that is held for waiting jobs like this one to it. */
  passOn(job: StartingJob): void {
    const { jobId } = job;
    const standing = this.#standing.get(keyOf(job));
    if (!standing?.host) return;
    this.release(jobId);
    this.#standing.delete(keyOf(job));
    this.#claims.set(jobId, standing);
    standing.jobId = jobId;
    // The next job may belong to another group of suspects.
    if (standing.site.home?.suspects) return;
    this.#stand(standing).jobs = Math.max(1, standing.jobs - 1);
  }

  /** Gives up the job's claim, if it has one. */
  release(jobId: string): void {
    const claim = this.#claims.get(jobId);
    if (claim) this.remove(claim);
  }

  /** The moment for which a request may wait, or stay unused, is over. Returns the attempt that waited, if any. */
  late(ticket: number): PooledAttempt | null {
    const unused = this.#standing.values().find((one) => one.ticket === ticket);
    if (unused?.host) this.remove(unused);
    const late = this.#waiting.values().find((one) => one.ticket === ticket && one.jobId !== null);
    if (late) this.sendBack(late);
    return late?.attempt ?? null;
  }

  /** The job of `request` goes back to its queue, and a standing request waits for it. */
  sendBack(request: SandboxRequest): void {
    this.standFor(request);
    this.remove(request);
  }

  /** Makes a standing request wait for one more such job. */
  standFor(job: Pick<SandboxRequest, "handler" | "site">): void {
    const standing = this.#standing.get(needOf(job));
    if (standing?.host === null) return void standing.jobs++;
    if (standing) this.remove(standing);
    this.#stand(job);
  }

  /** Grants what `vacancies` has room for, and calls `run` for the attempts among them. */
  grant(vacancies: Vacancies, run: (attempt: PooledAttempt, host: HostRecord) => void): void {
    for (const request of this.#waiting) {
      const host = vacancies.find(request);
      if (typeof host === "string") {
        request.shortage = host;
        continue;
      }
      this.#waiting.delete(request);
      request.host = host;
      if (request.site.profile.exclusive) this.held.add(request);
      if (request.attempt) run(request.attempt, host);
      else if (request.jobId !== null) this.emit({ kind: "decided", jobId: request.jobId });
      else {
        this.emit({ kind: "timer", ticket: request.ticket });
        this.emit({ kind: "vacancy" });
      }
    }
  }

  /** Ends a request, whatever its state. */
  remove(request: SandboxRequest): void {
    const { jobId } = request;
    const waited = this.#waiting.delete(request);
    this.held.delete(request);
    if (jobId === null) {
      this.#standing.delete(needOf(request));
      this.emit({ kind: "vacancy" }); // (executor.WR2)
    } else if (this.#claims.get(jobId) === request) {
      this.#claims.delete(jobId);
      if (waited) this.emit({ kind: "decided", jobId });
    }
  }

  /** Ends the requests without an attempt for which `isVoid` holds; their jobs ask again. */
  drop(isVoid: (request: SandboxRequest) => boolean): void {
    for (const request of this.#unstarted()) if (isVoid(request)) this.remove(request);
  }

  /** Ends the requests without an attempt whose code is not among these profiles. */
  retain(profiles: ReadonlyMap<string, unknown>): void {
    this.drop(({ site }) => !profiles.has(wholeOf(site.profile)));
  }

  /** Tells whether a request waits for a sandbox of `host`, or holds one for a job that has not started. */
  need(host: HostRecord): boolean {
    const key = host.home?.key;
    return this.#unstarted().some((one) => one.host === host) ||
      this.#waiting.values().some(({ site }) => site.home?.key === key);
  }

  #unstarted(): SandboxRequest[] {
    return [...this.#claims.values(), ...this.#standing.values()];
  }

  #stand({ handler, site }: Pick<SandboxRequest, "handler" | "site">): SandboxRequest {
    const standing = this.#wait({ jobId: null, handler, site, attempt: null });
    this.#standing.set(needOf(standing), standing);
    return standing;
  }

  #wait(facts: Pick<SandboxRequest, "jobId" | "handler" | "site" | "attempt">): SandboxRequest {
    const ticket = this.#nextTicket++;
    const request: SandboxRequest = { ...facts, ticket, host: null, jobs: 1, shortage: "starting" };
    this.#waiting.add(request);
    return request;
  }
}

function keyOf({ name, exclusive }: SandboxNeed): string {
  return exclusive ? `${name} at most once` : name;
}

function needOf({ handler, site }: Pick<SandboxRequest, "handler" | "site">): string {
  return keyOf({ name: handler.info.name, exclusive: site.atMostOnce });
}
