/**
 * WorkerService: answers the requests of remote workers on any node, and lists the workers of the cluster.
 * @module
 */
import { fallBackTo } from "../../runtime/caught_bug.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { readHistory } from "../../dispatch/history.ts";
import { HANDLER_LANE_LABELS, JOB_KIND } from "../../actors/job/codec.ts";
import type { LeasedJob, Sender } from "../../dispatch/workers/leases_driver.ts";
import { POLLS_MAX, WORKERS_MAX } from "../../dispatch/workers/limits.ts";
import type { OpenPoll } from "../../dispatch/workers/polls_driver.ts";
import {
  type HandedAttempt,
  type Heartbeat,
  parseWorkerToken,
  type Report,
  type SlowRequest,
  type StopOrder,
  type Verdict,
  type WorkerInfo,
} from "../../dispatch/workers/protocol.ts";
import { blameAmong } from "../../dispatch/workers/blame.ts";
import { type AttemptCounts, sumOf } from "../../dispatch/workers/recent_attempts.ts";
import type { ConnectedWorker, WorkerRegistry } from "../../dispatch/workers/registry_driver.ts";
import {
  JOBS_LISTED_MAX,
  type RemoteWorkers,
} from "../../dispatch/workers/remote_workers_driver.ts";
import { deadline } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { Refused } from "../refused.ts";
import type { VersionGate } from "../versions/version_gate.ts";
import { ReportRouter } from "./report_router.ts";
import { SentHistories, type SentHistory } from "./sent_histories.ts";
import { TimedPoll } from "./timed_poll.ts";

/** How long a listing waits for another node, ms. */
const LIST_WAIT = { deadlineMs: 2_000 } as const;
/** How long a poll waits for room for its attempts' histories, ms: meanwhile its worker gets no other jobs. */
const ROOM_WAIT_MS = 1_000;
/** Pairs of name and queue that are checked for a missing worker. */
const UNSERVED_MAX = 1_000;

export type { OpenPoll };

export interface WorkRequest {
  readonly worker: WorkerInfo;
  readonly poll?: { number: number; free: number; waitMs: number } | undefined;
  readonly reports: readonly Report[];
  readonly heartbeat?: Heartbeat | undefined;
  readonly slowRequest?: SlowRequest | undefined;
  /** The ids of the histories that the worker has; absent: it keeps none. */
  readonly keptIds?: readonly string[] | undefined;
}

/** What the caller of an exchange may take part in. */
export interface ExchangeHooks {
  /** Gets the request's poll, so that the caller can end or abandon it. */
  readonly opened?: ((poll: OpenPoll) => void) | undefined;
  /**
   * Gets the verdicts if they are known before the poll is answered. True: they were sent ahead, so the poll goes on
   * waiting for the rest of its `waitMs`. Absent: a poll ends with the verdicts.
   */
  readonly sendAhead?: ((verdicts: readonly Verdict[], poll: OpenPoll) => boolean) | undefined;
  /** Waits up to `waitMs` for memory for histories of this size; false: there is none. Absent: there always is. */
  readonly roomFor?: ((chars: number, waitMs: number) => boolean | Promise<boolean>) | undefined;
}

export interface WorkAnswer {
  readonly attempts: readonly (HandedAttempt & Partial<SentHistory>)[];
  readonly verdicts: readonly Verdict[];
  readonly stop: readonly StopOrder[];
  /** This node, if the request had a poll or reports, no heartbeat, and there are others to compare it with. */
  readonly instance?: InstanceId | undefined;
}

/** What has come of a request's reports and heartbeat. */
interface Applied {
  readonly verdicts: readonly Verdict[];
  /** Absent: it has no heartbeat. */
  readonly stop?: readonly StopOrder[];
}

type Attempts = WorkAnswer["attempts"];

const NONE: readonly never[] = [];

/** A request that was admitted. */
interface Admitted extends Pick<WorkRequest, "worker" | "poll" | "keptIds"> {
  /** Undefined: it has neither reports nor a heartbeat. */
  readonly applied: Promise<Applied> | undefined;
  /** Its worker tells if it was slow. */
  readonly isTimed: boolean;
}

/** A worker, and what it runs. */
export interface WorkerRecord extends ConnectedWorker {
  readonly paused: boolean;
  readonly running: number;
  /** Those that have run longest. */
  readonly jobs: readonly LeasedJob[];
  readonly recent: AttemptCounts & { readonly failing: boolean };
  /** The handlers with which some node has it on probation. */
  readonly probation: readonly string[];
}

export interface WorkerList {
  readonly workers: readonly WorkerRecord[];
  /** Due jobs that neither a worker nor a node handles. */
  readonly unserved: readonly { name: string; queue: string; waiting: number }[];
  /** Present: only so many pairs of name and queue were checked for that, and there are more. */
  readonly unservedLimit?: number;
  /** Names of the nodes that didn't answer. */
  readonly unreachable: readonly string[];
}

export interface WorkerServiceDeps {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "readAll" | "labelCounts">;
  readonly workers: RemoteWorkers;
  /** Tells whether nobody runs jobs of this name in this queue. */
  readonly isMissing: (name: string, queue: string) => boolean;
  /** Absent: all nodes have this version. */
  readonly versions?: VersionGate;
}

export class WorkerService {
  readonly #deps: WorkerServiceDeps;
  readonly #router: ReportRouter;
  readonly #sent = new SentHistories();

  constructor(deps: WorkerServiceDeps) {
    this.#deps = deps;
    this.#router = new ReportRouter(deps);
  }

  /** Leads from declarations to their digests, and back. */
  get digests(): Pick<WorkerRegistry, "digestOf" | "declaration"> {
    return this.#deps.workers.registry;
  }

  /** Tells whether workers may send `submitOrder`. Their reports can reach any node. */
  get takesSubmitOrder(): boolean {
    return this.#deps.versions?.allows("submitOrder") ?? true;
  }

  isConnected({ id, key }: WorkerInfo): boolean {
    return this.#deps.workers.registry.get(id)?.worker.key.name === key.name;
  }

  /** How many workers of the cluster use the key with this name. */
  countOfKey(name: string): number {
    return this.#deps.workers.registry.countOfKey(name);
  }

  /** Answers one request. Rejects with `Refused`; then it is to be sent again. */
  exchange(request: WorkRequest, hooks: ExchangeHooks = {}): Promise<WorkAnswer> {
    // Not async: every request would pay for a second promise.
    try {
      this.#refuseOnStandby(request);
      return this.#answer(this.#begin(request), hooks);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** The workers of the cluster, as a caller with these namespaces may see them. */
  async list(namespaces: readonly string[] | null = null): Promise<WorkerList> {
    const { nodes, loads, registry } = this.#deps.workers;
    const unreachable: string[] = [];
    const [unserved, ...answers] = await Promise.all([
      this.#unserved(namespaces),
      loads.ask(nodes.self, { namespaces }),
      ...nodes.others().map(({ name, boot }) =>
        loads.ask(boot, { namespaces }, LIST_WAIT).catch(() => (unreachable.push(name), []))
      ),
    ]);
    const loadsOf = Map.groupBy(answers.flat(), ({ workerId }) => workerId);
    const isFailing = blameAmong(answers.flat().flatMap(({ recent }) => recent.kinds));
    const workers = registry.all().filter(({ worker }) => isVisible(worker, namespaces))
      .map(({ worker, state, connectedAtMs, lastSeenAtMs }): WorkerRecord => {
        const own = loadsOf.get(worker.id) ?? [];
        const running = own.reduce((sum, load) => sum + load.running, 0);
        const jobs = own.flatMap((load) => load.jobs)
          .sort((one, other) => one.startedAtMs - other.startedAtMs)
          .slice(0, JOBS_LISTED_MAX.worker);
        const counts = sumOf(own.map(({ recent }) => recent));
        const recent = { ...counts, failing: isFailing(own.flatMap(({ recent }) => recent.kinds)) };
        const paused = registry.isPaused(worker.id);
        const probation = [...new Set(own.flatMap((load) => load.probation))].sort();
        const load = { running, jobs, recent, probation };
        return { worker, state, paused, connectedAtMs, lastSeenAtMs, ...load };
      })
      .sort((one, other) => one.connectedAtMs - other.connectedAtMs);
    return { workers, ...unserved, unreachable: unreachable.sort() };
  }

  /** The declarations of those workers. It asks no other node. */
  connected(namespaces: readonly string[] | null): WorkerInfo[] {
    return this.#deps.workers.registry.all().map(({ worker }) => worker)
      .filter((worker) => isVisible(worker, namespaces));
  }

  async #unserved(
    namespaces: readonly string[] | null,
  ): Promise<Pick<WorkerList, "unserved" | "unservedLimit">> {
    const { system, isMissing } = this.#deps;
    const prefix = HANDLER_LANE_LABELS;
    const counts = await system.labelCounts({ kind: JOB_KIND, prefix, limit: UNSERVED_MAX + 1 });
    const unserved = [...counts].flatMap(([label, waiting]) => {
      const [name = "", queue = ""] = label.slice(prefix.length).split(" ");
      return covers(namespaces, queue) && isMissing(name, queue) ? [{ name, queue, waiting }] : [];
    });
    return { unserved, ...(counts.size > UNSERVED_MAX && { unservedLimit: UNSERVED_MAX }) };
  }

  #refuseOnStandby({ worker, reports, heartbeat }: WorkRequest): void {
    const { standby, links } = this.#deps.workers;
    const { whyNoWorkers } = standby;
    if (heartbeat !== undefined) standby.heard(senderOf(worker));
    if (whyNoWorkers === undefined) return;
    links.called(worker, undefined);
    if (reports.length > 0) standby.heard(senderOf(worker), reports);
    throw new Refused("excluded", whyNoWorkers);
  }

  /** The result doesn't have the reports: a poll that waits must not keep them in memory. */
  #begin(request: WorkRequest): Admitted {
    const { links, detours } = this.#deps.workers;
    const { worker, heartbeat, poll } = request;
    const isRunning = hasAttempts(request);
    links.called(worker, request.slowRequest);
    const whyElsewhere = heartbeat === undefined && detours.whyElsewhere(worker.id); // (worker.DT2)
    if (whyElsewhere) throw new Refused("excluded", whyElsewhere);
    this.#admit(request, { isRunning });
    const applied = isRunning ? this.#apply(request) : undefined;
    const isTimed = heartbeat === undefined && (isRunning || poll !== undefined);
    return { worker, poll, applied, isTimed, keptIds: request.keptIds };
  }

  #apply({ worker, reports, heartbeat }: WorkRequest): Promise<Applied> {
    const sender = senderOf(worker);
    const reported = this.#router.report(sender, reports);
    if (heartbeat === undefined) return reported.then((verdicts) => ({ verdicts }));
    return Promise.all([reported, this.#router.heartbeat(sender, heartbeat)])
      .then(([verdicts, stop]) => ({ verdicts, stop }));
  }

  #admit({ worker, poll, heartbeat }: WorkRequest, { isRunning }: { isRunning: boolean }): void {
    const { registry, polls } = this.#deps.workers;
    const { id } = worker;
    if (poll !== undefined && !isRunning) {
      if (!polls.hasRoom(worker)) {
        throw new Refused(
          "busy",
          `too many polls of the key ${worker.key.name} are waiting at this node: ` +
            `the limit is ${POLLS_MAX}, or less while other keys have many. Add nodes`,
        );
      }
      const why = this.#whyNoPoll(id, poll.number);
      if (why !== null) throw new Refused("worker-conflict", why);
    }
    const admitted = registry.requestBegan(worker, heartbeat?.state);
    if (admitted === "full") {
      const why =
        `the key ${worker.key.name} has too many workers, or their declarations are too large: ` +
        "stop some; a worker counts until its lease has run out. " +
        `The limit is ${WORKERS_MAX} workers, or less while other keys have many`;
      throw new Refused("busy", why);
    }
    if (admitted === "id-taken") {
      throw new Refused("worker-conflict", `a worker with another key has the id ${id}`);
    }
  }

  #whyNoPoll(id: string, number: number): string | null {
    const { registry } = this.#deps.workers;
    if ((registry.get(id)?.state ?? "working") !== "working") {
      return `worker ${id} has reported that it is shutting down; a restarted worker needs a new id`;
    }
    if (number > registry.heartbeatOf(id).finishedPoll) return null;
    return `worker ${id} has already reported poll ${number} as finished; each poll needs a higher number`;
  }

  #mayWait(worker: WorkerInfo, number: number): boolean {
    const { polls, standby } = this.#deps.workers;
    return standby.whyNoWorkers === undefined && polls.hasRoom(worker) &&
      this.#whyNoPoll(worker.id, number) === null;
  }

  async #answer(request: Admitted, hooks: ExchangeHooks): Promise<WorkAnswer> {
    try {
      const poll = this.#open(request, hooks);
      let attempts: Attempts = NONE;
      if (poll !== undefined) {
        attempts = await poll.open.attempts;
        poll.answered();
        if (attempts.length > 0) attempts = await this.#complete(attempts, poll, request, hooks);
      }
      return this.#answerOf(request, attempts, await request.applied);
    } finally {
      this.#deps.workers.registry.requestEnded(request.worker.id);
    }
  }

  #answerOf(request: Admitted, attempts: Attempts, applied: Applied | undefined): WorkAnswer {
    const { links, nodes } = this.#deps.workers;
    const verdicts = applied?.verdicts ?? NONE;
    const stop = applied?.stop ?? NONE;
    if (!request.isTimed || nodes.isOnlyNode) return { attempts, verdicts, stop };
    links.answered(request.worker);
    return { attempts, verdicts, stop, instance: nodes.self };
  }

  #open(
    { worker, poll, applied }: Admitted,
    { opened, sendAhead }: ExchangeHooks,
  ): TimedPoll | undefined {
    const { clock, workers } = this.#deps;
    if (poll === undefined || this.#whyNoPoll(worker.id, poll.number) !== null) return undefined;
    const { number, free, waitMs } = poll;
    const open = workers.polls.open({ worker, number, free, waits: applied === undefined });
    const timed = new TimedPoll(open, waitMs, clock);
    if (applied === undefined) timed.wait(waitMs);
    applied?.then(({ verdicts, stop }) => {
      if (sendAhead === undefined || stop !== undefined) return open.stopWaiting();
      timed.waitAfter(() => this.#mayWait(worker, number) && sendAhead(verdicts, open));
    }, open.abandon);
    opened?.(open);
    return timed;
  }

  /**
   * Resolves with the attempts and their steps when the verdicts are known, too. If that is too late, they are given back:
   * their leases run already, and heartbeats can't renew them before the worker has them.
   */
  #complete(
    attempts: readonly HandedAttempt[],
    { open, waits }: TimedPoll,
    { worker, applied, keptIds }: Admitted,
    { roomFor }: ExchangeHooks,
  ): Promise<Attempts> {
    const { clock, workers } = this.#deps;
    const takenMs = clock.monotonicMs();
    // Verdicts and stop orders don't wait for memory.
    const waitMs = waits ? Math.min(ROOM_WAIT_MS, worker.leaseMs / 4) : 0;
    const completing = attempts.some(({ hasSteps }) => hasSteps)
      ? this.#withSteps(attempts, { workerId: worker.id, roomFor, waitMs, keptIds }).catch(
        fallBackTo(null),
      )
      : attempts;
    const both = applied?.then(() => completing) ?? Promise.resolve(completing);
    // A verdict from a node that can't be reached may take longer than a whole lease.
    const halfMs = worker.leaseMs / 2;
    const inTime = waits || workers.nodes.isOnlyNode
      ? both
      : deadline(both, halfMs, { clock }).catch(fallBackTo(null));
    return inTime.then((complete) => {
      if (complete && clock.monotonicMs() - takenMs < halfMs) return complete;
      open.abandon();
      return NONE;
    });
  }

  /** Without room for their histories, the attempts with large ones are given back, and the others don't wait. */
  async #withSteps(
    attempts: readonly HandedAttempt[],
    { workerId, roomFor, waitMs, keptIds }:
      & Pick<ExchangeHooks, "roomFor">
      & Pick<WorkRequest, "keptIds">
      & {
        workerId: string;
        waitMs: number;
      },
  ): Promise<Attempts> {
    const isLarge = ({ historyChars = 0 }: HandedAttempt) => historyChars > SMALL_BYTES;
    const small = attempts.filter((attempt) => !isLarge(attempt));
    const chars = attempts.reduce((sum, { historyChars = 0 }) => sum + historyChars, 0);
    const fits = small.length === attempts.length ||
      await (roomFor?.(chars, small.length > 0 ? 0 : waitMs) ?? true);
    for (const { token } of fits ? [] : attempts.filter(isLarge)) {
      this.#deps.workers.returns.deliver(parseWorkerToken(token).startedOn, { workerId, token });
    }
    return await Promise.all(
      (fits ? attempts : small).map((attempt) => this.#withOwnSteps(attempt, keptIds)),
    );
  }

  async #withOwnSteps(
    attempt: HandedAttempt,
    keptIds: WorkRequest["keptIds"],
  ): Promise<Attempts[number]> {
    if (!attempt.hasSteps) return attempt;
    const { token, run, waitSummary, journal } = attempt;
    const source = { key: parseWorkerToken(token), run, waitSummary };
    const lines = await this.#deps.workers.historyReader.readWhole(source, journal);
    const sending = { id: source.key.token, lines, keptIds };
    const history = this.#sent.toSend(readHistory(lines, waitSummary), sending);
    return {
      ...attempt,
      hasSteps: undefined,
      journal: undefined,
      historyChars: undefined,
      waitSummary: undefined,
      ...history,
    };
  }
}

function senderOf({ id, key }: WorkerInfo): Sender {
  return { id, key };
}

/** Tells whether the request is also about attempts that its worker may have. */
function hasAttempts({ reports, heartbeat }: WorkRequest): boolean {
  return reports.length > 0 || heartbeat !== undefined;
}

/** A caller with namespaces sees the workers whose keys share one of them. */
function isVisible({ key }: WorkerInfo, namespaces: readonly string[] | null): boolean {
  if (namespaces === null) return true;
  return key.namespaces?.some((one) => covers(namespaces, one)) === true ||
    key.namespaces !== null && namespaces.some((one) => covers(key.namespaces, one));
}
