/**
 * RemoteWorkers: a node's part in the work of remote workers. It connects the other files of this folder with each
 * other, with the jobs, and with the same parts of the other nodes.
 *
 *     worker ──poll──▶ any node (polls) ──take──▶ a job's owner (takes) ──start──▶ the same node supervises (leases)
 *     worker ──report, heartbeat──▶ any node ──▶ the supervisor ──▶ the job
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import type { AttemptsOptions } from "../attempts_driver.ts";
import type { HistoryReader } from "../history_reader_driver.ts";
import type { AbortEffect, ConfirmEffect, Runner } from "../runner.ts";
import { Standby, type StandbyOptions } from "../standby_driver.ts";
import type { AttemptKey } from "../../actors/job/attempt/attempt.ts";
import type { JobEvents } from "../../actors/job/events.ts";
import type { JobEffect } from "../../actors/job/messages.ts";
import type { LimiterEffect, LimiterMessage, LimiterReply } from "../../actors/limiter/messages.ts";
import type { LimiterState } from "../../actors/limiter/state.ts";
import type { LocalVerdict } from "./lease_driver.ts";
import {
  type HeartbeatAnswer,
  type LeasedJob,
  Leases,
  type LeasesOptions,
  type Sender,
} from "./leases_driver.ts";
import { type LostAttempt, Neighbours } from "./neighbours_driver.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { Detours } from "./detours_driver.ts";
import { Heartbeats } from "./heartbeats_driver.ts";
import { NO_MEMORY } from "./lease_driver.ts";
import { LinkReports } from "./link_reports_driver.ts";
import { Orphans } from "./orphans_driver.ts";
import { Peers } from "./peers_driver.ts";
import { Polls } from "./polls_driver.ts";
import { Probations, type ProbationsOptions } from "./probations_driver.ts";
import {
  type Heartbeat,
  isAtMostOnce,
  type Offer,
  processOf,
  type Report,
  type WorkerInfo,
} from "./protocol.ts";
import type { KindCounts } from "./blame.ts";
import { type AttemptCounts, RecentAttempts } from "./recent_attempts.ts";
import { WorkerRegistry } from "./registry_driver.ts";
import { Reservations } from "./reservations_driver.ts";
import type { TakeRequest } from "./take_driver.ts";
import { WorkerDispatcher } from "./worker_dispatcher_driver.ts";
import { WorkerPools } from "./worker_pools.ts";
import { Trials } from "./trials_driver.ts";
import type { NodeSettings } from "../../actors/node_settings.ts";

type Cancellation = AttemptKey & { readonly reason?: "deadline" };

/** Jobs that are listed for one worker, and by one node for all: its answer must fit into a message. */
export const JOBS_LISTED_MAX = { worker: 100, node: 5_000 } as const;

export interface RemoteWorkersOptions extends
  Omit<
    LeasesOptions,
    "registry" | "neighbours" | "onLoss" | "links" | "mayWork" | "unheard" | "endPolls" | "inquire"
  >,
  Pick<AttemptsOptions, "histories"> {
  readonly log: ProbationsOptions["log"];
  readonly system: Pick<ActorSystem, "labelCounts"> & {
    readonly mayWork: boolean;
    readonly participation: StandbyOptions["participation"];
    capacityFreed(): void;
    regroup(): void;
  };
  readonly nodes: Nodes;
  readonly events: Pick<JobEvents, "subscribe">;
  readonly settings: NodeSettings;
}

/** What one node supervises for one worker. */
export interface WorkerLoad {
  readonly workerId: string;
  readonly running: number;
  readonly jobs: readonly LeasedJob[];
  /** The attempts whose ends the node has committed. */
  readonly recent: AttemptCounts & { readonly kinds: readonly KindCounts[] };
  /** The handlers with which the node has it on probation. */
  readonly probation: readonly string[];
}

type LimiterBehaviour = Behaviour<LimiterState, LimiterMessage, LimiterReply, LimiterEffect>;

/** One per node. */
export class RemoteWorkers implements Runner {
  readonly nodes: Nodes;
  readonly registry: WorkerRegistry;
  readonly polls: Polls;
  readonly historyReader: HistoryReader;
  readonly dispatcher: WorkerDispatcher;
  readonly leases: Leases;
  readonly orphans: Orphans;
  readonly standby: Standby;
  readonly detours: Detours;
  readonly links: LinkReports;
  /** Calls to the leases of any node. */
  readonly reports: Channel<{ sender: Sender; reports: readonly Report[] }, LocalVerdict[]>;
  /** Gives back an attempt that was handed out, but is left out of its poll's answer. */
  readonly returns: Channel<{ workerId: string; token: string }, void>;
  readonly loads: Channel<{ namespaces: readonly string[] | null }, WorkerLoad[]>;
  readonly #options: RemoteWorkersOptions;
  readonly #recent = new RecentAttempts();
  readonly #probations: Probations;
  readonly #heartbeats: Heartbeats;
  readonly #offers: Channel<Offer, boolean>;
  readonly #cancels: Channel<Cancellation, void>;
  readonly #confirms: Channel<AttemptKey, void>;

  constructor(options: RemoteWorkersOptions) {
    const { clock, slots, self, system, attempts } = options;
    this.#options = options;
    this.historyReader = attempts.reader;
    options.events.subscribe(this.#recent);
    const nodes = this.nodes = options.nodes;
    const registry = this.registry = new WorkerRegistry(clock, nodes);
    this.orphans = new Orphans({ clock, self: self.boot, system });
    this.standby = this.#standby();
    this.detours = new Detours({ clock, registry, participation: system.participation });
    this.links = new LinkReports(clock, nodes, system.participation.view);
    const silences = nodes.channel(
      "workers/silent",
      (id: string): void => this.polls.finished(id, Infinity),
    );
    const endPolls = (id: string) => nodes.all().forEach((node) => silences.tell(node, id));
    const reservations = this.#reservations();
    const vacated = (worker: WorkerInfo) => this.#offerSuspects(worker);
    const trials = new Trials({ clock, nodes, reservations, vacated });
    const hasNeighbour = (lost: LostAttempt): boolean => this.leases.hasNeighbour(lost);
    const leases = this.leases = new Leases({
      ...options,
      registry,
      neighbours: new Neighbours({ clock, nodes, hasNeighbour }),
      links: this.links,
      onLoss: () => trials.lost(),
      mayWork: () => system.mayWork,
      unheard: () => this.standby.unheard(),
      endPolls,
      inquire: (workerIds) => {
        system.participation.view.checkAllLinks(); // (worker.L2)
        this.#heartbeats.inquire(workerIds);
      },
    });
    this.#offers = nodes.channel(
      "workers/due",
      // A slow node may still offer jobs that it read before it gave up their shards. A poll would wait for nothing.
      (offer: Offer, from): boolean | Promise<boolean> =>
        (from === nodes.self || !nodes.isSlow(from)) && this.polls.offered(offer, from),
    );
    const peers = new Peers(clock, nodes);
    const pools = new WorkerPools();
    const polls = this.polls = this.#polls({ reservations, pools, peers });
    this.#heartbeats = new Heartbeats({ clock, nodes, peers, registry, leases, polls });
    const probations = this.#probations = this.#probationsIn(pools);
    options.events.subscribe(probations);
    this.dispatcher = new WorkerDispatcher({
      clock,
      self: self.boot,
      peers,
      slots,
      histories: options.histories,
      pools,
      polls,
      registry,
      trials,
      probations,
      leases,
      offers: this.#offers,
      doWorkersRoam: () => registry.doWorkersRoam,
      matchAgain: () => system.capacityFreed(),
      regroup: () => system.regroup(),
      mayWork: () => this.#mayWork,
    });
    this.returns = nodes.channel(
      "workers/return",
      ({ workerId, token }) => leases.giveBack(workerId, { token }, NO_MEMORY),
    );
    this.reports = nodes.channel("workers/report", ({ sender, reports }) => {
      const verdicts = leases.report(sender, reports);
      const worker = registry.get(sender.id)?.worker;
      // It may be idle now, which a poll that it sent before doesn't show.
      const isWanted = worker?.sdk && this.polls.hasLoneJobsFor(worker);
      if (isWanted && reports.some(({ kind }) => kind === "end")) endPolls(sender.id);
      return verdicts;
    });
    this.loads = nodes.channel("workers/load", ({ namespaces }) => this.#loads(namespaces));
    this.#cancels = nodes.channel(
      "workers/cancel",
      ({ token, reason }: Cancellation) => attempts.abort(token, reason),
    );
    this.#confirms = nodes.channel(
      "workers/confirm",
      (key: AttemptKey) => attempts.confirm(key, self.boot),
    );
  }

  poolOf(lane: string, handler: string | undefined): string | undefined {
    return handler === undefined ? undefined : this.dispatcher.poolOf(lane, handler);
  }

  /** Passes a worker's heartbeat on, and resolves with the supervisors' answers. */
  heartbeat(sender: Sender, heartbeat: Heartbeat): Promise<HeartbeatAnswer[]> {
    return this.#heartbeats.relay(sender, heartbeat);
  }

  abort({ boot, key, reason }: AbortEffect): void {
    this.#cancels.deliver(boot, reason === "deadline" ? { ...key, reason } : key);
  }

  confirm({ boot, key }: ConfirmEffect): void {
    this.#confirms.deliver(boot, key);
  }

  /** The supervisor of a worker's attempt in this lane has ended. */
  takeOver(effect: Extract<JobEffect, { kind: "take-over" }>, lane: string): void {
    void this.leases.takeOver(effect, lane);
  }

  /**
   * A limiter that leaves an ended node its permits while workers run attempts with them (worker.O1). `call` asks a node
   * to claim again.
   */
  limiter(
    behaviour: LimiterBehaviour,
    call: (to: InstanceId, call: { queue: string; gates: readonly string[] }) => void,
  ): LimiterBehaviour {
    return {
      ...behaviour,
      receive: (state, claim, context) => {
        const isAlive = (boot: InstanceId) => {
          if (context.isAlive(boot)) {
            this.orphans.isAlive(boot);
            return true;
          }
          if (this.standby.runsIn(boot, state.queue)) return true;
          const gates = claim.gates.map(({ gate }) => gate);
          const then = () => call(claim.boot, { queue: state.queue, gates });
          return this.orphans.needsPermits(boot, { waiter: `${claim.boot} ${context.id}`, then });
        };
        return behaviour.receive(state, claim, { ...context, isAlive });
      },
    };
  }

  get #mayWork(): boolean {
    return this.#options.system.mayWork && !this.orphans.holdsBack;
  }

  #polls(
    { reservations, pools, peers }: {
      reservations: Reservations;
      pools: WorkerPools;
      peers: Peers;
    },
  ): Polls {
    const { clock, system } = this.#options;
    const take = this.nodes.channel(
      "workers/take",
      (request: TakeRequest, from) => this.dispatcher.take(request, from),
    );
    const abandon = this.nodes.channel("workers/abandon", ({ id, workerId }: TakeRequest, from) => {
      this.dispatcher.abandon(id, from);
      this.leases.giveBack(workerId, { takeId: id });
    });
    return new Polls({
      clock,
      self: this.nodes.self,
      take: take.ask,
      abandon: abandon.deliver,
      lost: (take) => this.standby.lost(take),
      reservations,
      isPeer: (node) => peers.has(node) && !this.nodes.isSlow(node),
      fleetOf: (id) => pools.fleetOf(id),
      match: () => {
        system.capacityFreed();
        return this.#mayWork;
      },
    });
  }

  #probationsIn(pools: WorkerPools): Probations {
    const { clock, log, settings: { workers } } = this.#options;
    return new Probations({
      clock,
      log,
      nodes: this.nodes,
      registry: this.registry,
      pools,
      regroup: () => this.dispatcher.regroup(),
      isEnabled: workers.probation,
      retriesEarly: workers.retryOnProbation,
    });
  }

  #standby(): Standby {
    const { clock, attempts, system: { participation } } = this.#options;
    return new Standby({
      clock,
      attempts,
      participation,
      endPolls: () => this.polls.endAll(),
      giveBack: (take) => this.leases.giveBackLost(take),
      report: (sender, reports) => this.leases.report(sender, reports),
    });
  }

  #reservations(): Reservations {
    const { clock, log } = this.#options;
    return new Reservations({
      clock,
      log,
      nodes: this.nodes,
      registry: this.registry,
      occupancyOf: (process) => {
        const { attempts, atMostOnceSinceMs } = this.leases.occupancyOf(process);
        const woken = this.dispatcher.wokenFor(process);
        return {
          attempts: attempts + woken.length,
          atMostOnceSinceMs: atMostOnceSinceMs ??
            (woken.some(isAtMostOnce) ? clock.wallMs() : null),
        };
      },
      waitingFor: (worker) =>
        this.dispatcher.suspectsFor(worker).find(({ level }) => level! >= ALONE_LEVEL),
      ready: (worker) => this.#offerSuspects(worker),
      released: (process) => this.polls.released(process),
    });
  }

  /** The worker's process has room for a suspect now. */
  #offerSuspects(worker: WorkerInfo): void {
    const process = processOf(worker.id);
    for (const jobs of this.dispatcher.suspectsFor(worker)) {
      for (const node of this.nodes.all()) this.#offers.tell(node, { ...jobs, process });
    }
    this.#options.system.capacityFreed();
  }

  #loads(namespaces: readonly string[] | null): WorkerLoad[] {
    let room: number = JOBS_LISTED_MAX.node;
    const nowMs = this.#options.clock.wallMs();
    const leased = this.leases.jobs();
    const ids = new Set([...leased.keys(), ...this.registry.all().map(({ worker }) => worker.id)]);
    return Array.from(ids, (workerId) => {
      const visible = leased.get(workerId)?.filter(({ queue }) => covers(namespaces, queue)) ?? [];
      const jobs = visible.slice(0, Math.min(room, JOBS_LISTED_MAX.worker));
      room -= jobs.length;
      const recent = this.#recent.of(workerId, { namespaces, nowMs });
      const probation = this.#probations.handlersOf(workerId, namespaces);
      return { workerId, running: visible.length, jobs, recent, probation };
    }).filter(({ running, recent, probation }) => running + recent.attempts + probation.length > 0);
  }
}
