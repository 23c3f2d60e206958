/**
 * Leases: the attempts of remote workers that this node supervises, by worker.
 *
 * Intuition: the node that starts an attempt counts it against the limits, takes its reports and watches its lease,
 * wherever the job's shard moves. Leases are in memory, so heartbeats commit nothing. When that node ends, the job's
 * owner takes the attempt over, and the worker notices nothing.
 *
 * Invariants: worker.L1–worker.L7 (lease_driver.ts).
 * @module
 */
import type { WorkerKey } from "../../actors/declaration/worker_handler.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { delay } from "../../runtime/async.ts";
import type { Timer } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import { STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { filtered } from "../../runtime/memory/short_lists.ts";
import { TimeoutQueue } from "../../runtime/timeout_queue.ts";
import type { Attempts } from "../attempts_driver.ts";
import type { AttemptKey, AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { queueOfLane } from "../../actors/job/codec.ts";
import type {
  ExecutorPlace,
  JobEffect,
  JobMessage,
  JobReply,
  RunEffect,
} from "../../actors/job/messages.ts";
import type { AttemptHooks } from "./attempt_hooks.ts";
import {
  type Handout,
  Lease,
  type LeaseHost,
  type LeaseTerms,
  type LocalVerdict,
  NOT_RECEIVED,
  type OnVerdict,
  SURPLUS,
  TAKEN_OVER,
} from "./lease_driver.ts";
import { ANSWER_CHARS_MAX, STORE_WAIT_MS } from "./limits.ts";
import type { LinkReports } from "./link_reports_driver.ts";
import { PACKET_CHARS } from "./lost_answers.ts";
import type { LostAttempt } from "./neighbours_driver.ts";
import {
  type EndAnswer,
  type HandedAttempt,
  type Heartbeat,
  type LostTake,
  processOf,
  type Report,
  type StopOrder,
  type Verdict,
  wasStartedOn,
  workerToken,
} from "./protocol.ts";
import { earliest, type Occupancy } from "./reservations_driver.ts";
import { StoredEnds } from "./stored_ends.ts";

const LOOK_EVERY_MS = 100;

const SLOW: Verdict = { verdict: "retry", message: "the store hasn't answered yet" };
const MOVING: Verdict = { verdict: "retry", message: "another node is taking the attempt over" };
const FULL: Verdict = { verdict: "retry", message: "the answer has no room for this verdict" };
const OVER = { verdict: "stale", message: "the attempt has ended" } as const;

/** The worker that a report or heartbeat comes from. */
export interface Sender {
  readonly id: string;
  readonly key: WorkerKey;
}

/** What a supervisor says about the tokens of a heartbeat. */
export interface HeartbeatAnswer {
  /** Their leases are renewed. */
  readonly known: string[];
  readonly stop: StopOrder[];
  /** Their ends have been reported to it. */
  readonly ended: string[];
}

export interface LeasesOptions
  extends Pick<LeaseHost, "clock" | "slots" | "registry" | "neighbours" | "onLoss"> {
  readonly self: ExecutorPlace;
  readonly attempts: Attempts;
  readonly links: Pick<LinkReports, "answerEnded" | "paddingFor">;
  readonly mayWork: () => boolean;
  /** Tells for now whether a fault between nodes may keep a worker's heartbeats away (worker.L2). */
  readonly unheard: () => (worker: LeaseTerms["worker"]) => boolean;
  /** Ends the waiting polls of this worker, on all nodes (worker.L5). */
  readonly endPolls: (workerId: string) => void;
  /** A heartbeat of each of these workers is overdue, or this node has not had any yet (worker.HB2). */
  readonly inquire: (workerIds: readonly string[]) => void;
  /** Resolves when the limiters know how many attempts of this lane the node counts. */
  readonly recount: (lane: string) => Promise<void>;
}

/** An attempt that a worker runs, for people. */
export interface LeasedJob {
  readonly id: string;
  readonly name: string;
  readonly queue: string;
  readonly attempt: number;
  readonly startedAtMs: number;
}

/** One per node. */
export class Leases {
  /** For answers to workers that wait for the store. */
  readonly storeTimeouts: TimeoutQueue;
  readonly #options: LeasesOptions;
  readonly #host: LeaseHost;
  /** By the worker's id, and the token that it has. */
  readonly #byWorker = new ChurnMap<string, ChurnMap<string, Lease>>();
  readonly #storedEnds = new StoredEnds();
  #isLooking = false;

  constructor(options: LeasesOptions) {
    const { clock, slots, registry, neighbours, onLoss } = options;
    this.#options = options;
    this.storeTimeouts = new TimeoutQueue(clock, STORE_WAIT_MS);
    this.#host = {
      clock,
      slots,
      registry,
      neighbours,
      onLoss,
      supervisor: options.self.boot,
      hooks: undefined,
      reports: options.attempts,
      answerEnded: (lease, handout, hasArrived) => this.#answerEnded(lease, handout, hasArrived),
      inputReceived: (key) => options.attempts.inputReceived(key),
      held: () => this.#isLooking || this.#lookLater(),
      gone: (lease, answer) => this.#remove(lease, answer),
    };
  }

  join(hooks: AttemptHooks): void {
    this.#host.hooks = hooks;
    this.#host.reports = hooks.reports(this.#options.attempts);
  }

  /** A start for a worker is committed, in a slot that is reserved for it. */
  start({ order, repeated }: Pick<RunEffect, "order" | "repeated">, terms: LeaseTerms): Lease {
    const lease = new Lease(order, terms, this.#host);
    let own = this.#byWorker.get(terms.worker.id);
    if (own === undefined) this.#byWorker.set(terms.worker.id, own = new ChurnMap());
    own.set(lease.token, lease);
    this.#options.attempts.begin({ order, repeated, lane: terms.lane }, lease);
    return lease;
  }

  /** The attempt's supervisor has ended: counts it here, and then stores that (worker.O1). */
  async takeOver(
    { order, worker, startedAtMs }: Extract<JobEffect, { kind: "take-over" }>,
    lane: string,
  ): Promise<void> {
    const { clock, recount, self, slots } = this.#options;
    const { key } = order;
    const { token } = key;
    const find = () => this.#byWorker.get(worker.id)?.get(workerToken(key));
    let lease = find();
    if (lease?.state === "taking-over") return;
    if (lease === undefined) {
      const { promise: ordered, resolve: ready } = Promise.withResolvers<unknown>();
      const terms = { worker, lane, queue: queueOfLane(lane) ?? "", takeId: undefined, ready };
      slots.force(lane);
      lease = this.start({ order, repeated: true }, terms);
      lease.startedAtMs = startedAtMs;
      await ordered;
    }
    await recount(lane);
    // Refused: the attempt is over, or another node supervises it or is about to.
    if (!await this.#tell(key, { kind: "supervise", token, node: self })) {
      return lease.end(TAKEN_OVER);
    }
    // An end that was sent before this node was the supervisor may still be refused.
    if (lease.state === "ending" && find() === lease) {
      await new Promise((ended) => lease.whenEnded(ended));
    }
    if (find() === undefined) {
      // It has ended here meanwhile, which its job didn't accept yet: its steps may be unreadable.
      const why = "was running it when its node went down, and no other node could take it over";
      const outcome = { ...lease.lost(why), shared: true } as const;
      return void await this.#tell(key, { kind: "ended", token, outcome, supervisor: self.boot });
    }
    if (lease.state !== "taking-over") return;
    // The answer with the attempt may have ended with its node.
    if (lease.isKnownLost) lease.end(NOT_RECEIVED);
    else lease.hold(clock.monotonicMs());
  }

  /** The attempts of a take that are still held. Their leases begin now: the first may have waited for the last. */
  handOut(
    attempts: readonly HandedAttempt[],
    answer: Omit<Handout, "isPadded" | "atMs">,
  ): readonly HandedAttempt[] {
    const { clock, links, registry } = this.#options;
    const { workerId, isOld, via, nodes } = answer;
    const leases = this.#byWorker.get(workerId);
    const held = filtered(attempts, ({ token }) => leases?.get(token)?.state === "held");
    if (held.length === 0) return held;
    const key = registry.get(workerId)?.worker.key;
    const padding = key && links.paddingFor(key, answer);
    const [chars, isPadded] = [answer.chars + (padding?.length ?? 0), padding !== undefined];
    const handout = { workerId, isOld, via, nodes, chars, isPadded, atMs: clock.monotonicMs() };
    for (const { token } of held) leases?.get(token)?.hold(handout.atMs, handout);
    return isPadded ? held.with(0, { ...held[0]!, padding }) : held;
  }

  /** Gives back the worker's attempts that it won't get: one by its token, or those of a take (worker.L3). */
  giveBack(
    workerId: string,
    which: { token: string } | { takeId: string },
    why: AttemptOutcome = NOT_RECEIVED,
  ): void {
    const found = "token" in which
      ? [this.#byWorker.get(workerId)?.get(which.token)]
      : this.#ofTake(workerId, which.takeId);
    for (const lease of found) {
      if (lease?.state === "held" && !lease.isReceived) lease.end(why);
    }
  }

  /** The same for a take that was lost, also if its attempts have been taken over since. */
  giveBackLost({ id, from, workerId, poll }: LostTake): void {
    for (const { token, terms } of this.#byWorker.get(workerId)?.values() ?? []) {
      const isIts = (terms.takeId ?? id) === id && terms.worker.poll === poll;
      if (isIts && wasStartedOn(from, token)) this.giveBack(workerId, { token });
    }
  }

  /** Gives back the attempts of a take that are not ready to be handed out yet. */
  giveBackUnready(workerId: string, takeId: string): void {
    for (const lease of this.#ofTake(workerId, takeId)) {
      if (lease.state === "started") lease.end(SURPLUS);
    }
  }

  /** Renews the listed leases, and ends attempts that the worker doesn't have. `ageMs`: it was held up so long. */
  heartbeat(sender: Sender, heartbeat: Heartbeat, ageMs = 0): HeartbeatAnswer {
    const answer: Required<HeartbeatAnswer> = { known: [], stop: [], ended: [] };
    const leases = this.#byWorker.get(sender.id);
    const nowMs = this.#options.clock.monotonicMs();
    for (const token of new Set(heartbeat.held)) {
      const lease = leases?.get(token);
      if (lease?.state === "held" && covers(sender.key.namespaces, lease.terms.queue)) {
        lease.renew(nowMs - ageMs);
        answer.known.push(token);
        if (lease.stop !== undefined) {
          const { reason, deadline } = lease.stop;
          answer.stop.push({ token, reason, ...(deadline && { deadline }) });
        }
      } else if (this.#storedEnds.get(token)) {
        answer.ended.push(token);
        answer.stop.push({ token, reason: "stale" });
      } else if (lease?.hasReportedEnd) answer.ended.push(token);
    }
    for (const lease of leases?.values() ?? []) {
      if (lease.terms.worker.poll > heartbeat.finishedPoll) lease.awaited(nowMs - ageMs);
    }
    this.endUnlisted(sender.id, heartbeat, sender.key);
    return answer;
  }

  /** Ends the attempts that a heartbeat should have listed, however old it is. */
  endUnlisted(
    workerId: string,
    { held, finishedPoll }: Heartbeat,
    key = this.#options.registry.get(workerId)?.worker.key,
  ): void {
    const leases = this.#byWorker.get(workerId)?.values();
    if (leases === undefined || key === undefined) return;
    const listed = new Set(held);
    for (const lease of leases) {
      const { state, token, terms: { worker, queue } } = lease;
      if (state !== "held" || listed.has(token) || worker.poll > finishedPoll) continue;
      if (!covers(key.namespaces, queue)) continue;
      const why = "dropped it without reporting its end";
      if (lease.isReceived) lease.end(lease.lost(why));
      else lease.missed();
    }
  }

  #answerEnded(
    { terms }: Lease,
    { via, chars, isPadded, atMs }: Handout,
    hasArrived: boolean,
  ): void {
    const { clock, links, registry } = this.#options;
    if (hasArrived && chars < PACKET_CHARS) return;
    const { id: workerId, poll } = terms.worker;
    const key = registry.get(workerId)?.worker.key;
    const ageMs = clock.monotonicMs() - atMs;
    if (key === undefined) return;
    links.answerEnded(key, { workerId, poll, via, chars, isPadded, ageMs, hasArrived });
  }

  /** Applies the reports in their order; resolves with their verdicts, after `STORE_WAIT_MS` at the latest. */
  report(sender: Sender, reports: readonly Report[]): Promise<LocalVerdict[]> {
    const { clock } = this.#options;
    if (reports.some(({ kind }) => kind === "wait")) this.#forgetVerdictsBefore(sender, reports);
    return new Promise((resolve) => {
      const verdicts = new Array<LocalVerdict>(reports.length).fill(SLOW);
      const nowMs = clock.monotonicMs();
      let timer: Timer | undefined;
      let left = reports.length;
      const answer = () => resolve(withinAnswer(verdicts));
      reports.forEach((report, at) => {
        this.#apply(sender, report, nowMs, (verdict) => {
          verdicts[at] = verdict;
          if (--left > 0 || timer === undefined) return;
          timer.cancel();
          answer();
        });
      });
      if (left === 0) answer();
      else timer = this.storeTimeouts.set(answer);
    });
  }

  /** The attempts in a process that have not ended. */
  occupancyOf(process: string): Occupancy {
    const leases = this.#openIn(process);
    const nowMs = this.#options.clock.wallMs();
    const starts = leases.filter(({ order }) => order.exclusive).map((one) =>
      one.startedAtMs || nowMs
    );
    return { attempts: leases.length, atMostOnceSinceMs: earliest(starts) };
  }

  /** Tells whether an attempt that has not ended may have run beside the lost one. */
  hasNeighbour({ workerId, silentAtMs }: LostAttempt): boolean {
    // A worker may end without its process, as in a thread, and the others there go on taking jobs.
    return this.#openIn(processOf(workerId))
      .some(({ terms, startedAtMs }) => terms.worker.id === workerId || startedAtMs < silentAtMs);
  }

  /** The attempts that are held, by the id of their worker. */
  jobs(): Map<string, LeasedJob[]> {
    const jobOf = ({ order: { key, name }, terms: { queue }, startedAtMs }: Lease): LeasedJob => (
      { id: key.jobId, name, queue, attempt: key.attempt, startedAtMs }
    );
    return new Map(Array.from(
      this.#byWorker,
      ([id, leases]) => [id, leases.values().filter(({ state }) => state === "held").map(jobOf)],
    ));
  }

  #ofTake(workerId: string, takeId: string): Lease[] {
    return this.#byWorker.get(workerId)?.values().filter(({ terms }) => terms.takeId === takeId) ??
      [];
  }

  #openIn(process: string): Lease[] {
    return [...this.#byWorker]
      .filter(([id]) => id.endsWith(process) && processOf(id) === process)
      .flatMap(([, leases]) => [...leases.values()].filter(({ state }) => state !== "ending"));
  }

  #remove({ token, terms: { worker, queue } }: Lease, answer: EndAnswer | undefined): void {
    const own = this.#byWorker.get(worker.id);
    if (own?.delete(token) && own.size === 0) this.#byWorker.delete(worker.id);
    if (answer !== undefined) this.#storedEnds.add(token, { workerId: worker.id, queue, answer });
  }

  #forgetVerdictsBefore(sender: Sender, reports: readonly Report[]): void {
    let seen: Set<string> | undefined;
    for (const { kind, seq, token } of reports) {
      if (kind !== "wait" || seq === undefined || seen?.has(token)) continue;
      (seen ??= new Set()).add(token);
      this.#byWorker.get(sender.id)?.get(token)?.asksFrom(seq);
    }
  }

  #apply(sender: Sender, report: Report, nowMs: number, answer: OnVerdict): void {
    const lease = this.#byWorker.get(sender.id)?.get(report.token);
    if (lease === undefined) return answer(this.#afterStoredEnd(sender, report));
    if (!covers(sender.key.namespaces, lease.terms.queue)) return answer(null);
    if (lease.state === "held") {
      const isCheck = report.kind === "log" && report.lines.length === 0;
      if (isCheck) {
        lease.extend(nowMs);
        return answer({ verdict: "ok" });
      }
      lease.renew(nowMs);
      return lease.report(report, sender.key, answer);
    }
    if (lease.state !== "ending") return answer(MOVING);
    lease.whenEnded((verdict) => {
      const isRepeated = report.kind === "end" && lease.hasReportedEnd;
      answer(
        verdict === null || isRepeated ? verdict : this.#afterStoredEnd(sender, report) ?? OVER,
      );
    });
  }

  /** Also for the reports that are sent again with the end: a worker forgets an attempt at its first `stale`. */
  #afterStoredEnd({ id, key }: Sender, { token }: Report): LocalVerdict {
    const end = this.#storedEnds.get(token);
    if (end?.workerId !== id || !covers(key.namespaces, end.queue)) return null;
    return { ...OVER, ...end.answer };
  }

  /** Repeats a message until the attempt's job has handled it; false: it was refused. */
  async #tell({ jobId }: AttemptKey, message: JobMessage): Promise<boolean> {
    const { clock, attempts } = this.#options;
    for (;;) {
      const settled = await new Promise<MessageOutcome<JobReply>>((settle) =>
        attempts.signal(actorId(jobId), message, settle)
      );
      if (settled.kind === "missing") return false;
      if (settled.kind === "handled") return settled.reply?.kind === "done";
      await delay(STORE_RETRY_MIN_MS, { clock });
    }
  }

  #lookLater(): void {
    const { clock } = this.#options;
    const lookedMs = clock.monotonicMs();
    this.#isLooking = true;
    clock.after(LOOK_EVERY_MS, () => {
      this.#look(lookedMs);
      if (this.#byWorker.size > 0) this.#lookLater();
      else this.#isLooking = false;
    });
  }

  #look(lookedMs: number): void {
    const { clock, mayWork, unheard, endPolls, inquire } = this.#options;
    const nowMs = clock.monotonicMs();
    const mayBeUnheard = unheard();
    // A timer that is late shows for how long this process was paused or blocked.
    const hearing = { nowMs, deafMs: Math.max(0, nowMs - lookedMs - 2 * LOOK_EVERY_MS) };
    const deaf = { nowMs, deafMs: Math.max(0, nowMs - lookedMs) };
    const overdue: string[] = [];
    this.#byWorker.values().forEach((own) => {
      const leases = own.values();
      const worker = leases[0]?.terms.worker;
      if (worker === undefined) return;
      const times = mayWork() && !mayBeUnheard(worker) ? hearing : deaf;
      const isSilent = holdsForAny(
        leases,
        (lease) => lease.state === "held" && lease.isHandedOut && lease.look(times),
      );
      if (isSilent) endPolls(worker.id);
      if (holdsForAny(leases, (lease) => lease.needsInquiry(nowMs))) overdue.push(worker.id);
    });
    if (overdue.length > 0) inquire(overdue);
  }
}

/** Like `some`, but asks every lease. */
function holdsForAny(leases: readonly Lease[], holds: (lease: Lease) => boolean): boolean {
  return leases.reduce((found, lease) => holds(lease) || found, false);
}

/** Puts off large verdicts once the answer is full: one that fits into no message would hold up all of its reports. */
function withinAnswer(verdicts: readonly LocalVerdict[]): LocalVerdict[] {
  let chars = 0;
  return verdicts.map((verdict) => {
    const values = verdict?.verdict === "ok" ? verdict.outcomes ?? verdict.ended : undefined;
    if (!values?.length) return verdict;
    if (chars >= ANSWER_CHARS_MAX) return FULL;
    chars += JSON.stringify(values).length;
    return verdict;
  });
}
