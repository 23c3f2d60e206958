/**
 * Declarations of a node: connects the queues and schedules that handlers declare with the node's own handlers, those
 * of the other nodes, and those of workers.
 * @module
 */
import type { Declarer, LiveVersion } from "../actors/declaration/live.ts";
import type { WorkerKey } from "../actors/declaration/worker_handler.ts";
import type { ActorHost } from "../actors/host_driver.ts";
import { sharedFormOf } from "../actors/job/default_options.ts";
import type { HandlerInfo } from "../dispatch/executor.ts";
import { PeerAnnouncements } from "../dispatch/peer_announcements_driver.ts";
import { scheduleQueueOf } from "../dispatch/workers/protocol.ts";
import type { WorkerRegistry } from "../dispatch/workers/registry_driver.ts";
import type { Config } from "../config/schema.ts";
import type { CurrentJobOf } from "../actors/schedule/handler_options.ts";
import type { OptionsOf, QueueOf } from "../gateway/jobs/job_request.ts";
import { currentJob } from "../gateway/schedules/own_options.ts";
import { readDeclaredSchedules } from "../gateway/schedules/declared_schedule.ts";
import { DeclarationWriter } from "../services/declarations/declaration_writer.ts";
import { Declarations, type DeclaredRetry } from "../services/declarations/declarations.ts";
import { withDeclarations } from "../services/declarations/declared_schedules.ts";
import { WorkerDeclarers } from "../services/declarations/worker_declarers.ts";
import { ScheduleMonitor } from "../services/schedules/schedule_monitor.ts";
import type { ScheduleService } from "../services/schedules/service.ts";
import { watchForHiddenHandlers } from "./hidden_handlers.ts";

export interface NodeDeclarationsOptions {
  readonly config: Pick<Config, "retention" | "schedules">;
  readonly host: ActorHost;
  readonly registry: WorkerRegistry;
  readonly calendars: { has(name: string): boolean };
  /** True for the one node that monitors for the whole cluster. */
  readonly watchesForAll: () => boolean;
}

/** One per node. */
export class NodeDeclarations {
  readonly #options: NodeDeclarationsOptions;
  readonly #declarations = new Declarations(() => this.#declarers(), () => this.#changed());
  readonly #workers = new WorkerDeclarers();
  readonly #writer: DeclarationWriter;
  readonly #monitor: ScheduleMonitor;
  readonly #peers: PeerAnnouncements<Declarer> | undefined;
  readonly #checkHidden: (names: readonly string[]) => void;
  #own: Declarer = { handlers: [], sinceMs: 0 };
  #isRunning = false;

  constructor(options: NodeDeclarationsOptions) {
    const { host, registry } = this.#options = options;
    const { clock, log, system, nodes } = host;
    const changed = () => this.#changed();
    this.#peers = nodes.isAlone
      ? undefined
      : new PeerAnnouncements(clock, { nodes, channel: "handlers/declared", changed });
    this.#writer = new DeclarationWriter({
      clock,
      log,
      system,
      declarations: this.#declarations,
      schedulesOf: (declared) => this.#schedulesOf(declared),
      mayWrite: () =>
        this.#isRunning &&
        this.#peers?.hasHeardAll() !== false,
      isAlone: () => nodes.isOnlyNode,
    });
    this.#monitor = new ScheduleMonitor({
      clock,
      system,
      whyUndeclared: (id, spec) => this.#declarations.whyUndeclared(id, spec),
      pauses: (cause) => ["always", cause].includes(options.config.schedules.pauseUndeclared),
      isOurs: () =>
        this.#isRunning && options.watchesForAll() &&
        this.#peers?.hasHeardAll() !== false,
    });
    host.keep(this.#declarations.cache);
    this.#checkHidden = watchForHiddenHandlers(registry, log);
    registry.onChange((worker) => {
      this.#workers.update(worker);
      changed();
    });
  }

  readonly queueOf: QueueOf = (name, namespaces) => this.#declarations.queueOf(name, namespaces);

  readonly optionsOf: OptionsOf = (name, queue) => this.#declarations.optionsOf(name, queue);

  readonly currentJobOf: CurrentJobOf = (job) => {
    const { retention } = this.#options.config;
    return currentJob(job, { retention, optionsOf: this.optionsOf, retryOf: () => undefined });
  };

  readonly declaredRetry: DeclaredRetry = (name, namespaces) =>
    this.#declarations.retryOf(name, namespaces);

  /** True while declarations or their schedules are being written. */
  get isBusy(): boolean {
    return this.#writer.isBusy;
  }

  /** The node has these handlers now. */
  loaded(all: readonly HandlerInfo[]): void {
    const handlers = all.map(({ name, queue, options, schedule, retry }) => ({
      name,
      ...(retry !== undefined && { retry }),
      ...(queue !== undefined && { queue }),
      ...((options ?? retry?.exhausted) !== undefined &&
        { options: sharedFormOf(options, retry) ?? {} }),
      ...(schedule !== undefined && { schedule }),
    }));
    this.#own = { handlers, sinceMs: this.#options.host.clock.wallMs() };
    this.#peers?.announce(this.#own);
    this.#checkHidden(all.map(({ name }) => name));
    this.#changed();
  }

  /** Begins to write; resolves after the first try. The node's handlers must be loaded. */
  start(): Promise<void> {
    this.#isRunning = true;
    this.#monitor.start();
    return this.#writer.write();
  }

  /** A node that drains sees less and less of the cluster, and leaves writing to the others. */
  stop(): void {
    this.#isRunning = false;
    this.#monitor.stop();
  }

  schedules(service: ScheduleService): ScheduleService {
    return withDeclarations(service, {
      clock: this.#options.host.clock,
      declarations: this.#declarations,
      writer: this.#writer,
      currentJobOf: this.currentJobOf,
    });
  }

  #changed(): void {
    this.#declarations.declarersChanged();
    if (this.#isRunning) void this.#writer.write();
  }

  #declarers(): Declarer[] {
    return [this.#own, ...this.#peers?.all() ?? [], ...this.#workers.all()];
  }

  #schedulesOf({ handler, key }: LiveVersion) {
    const { config, calendars } = this.#options;
    const queue = scheduleQueueOf(handler, key);
    const read = readDeclaredSchedules({ ...handler, queue }, config.retention);
    if (!read.ok) return read.errors.map(({ path, message }) => `${path}: ${message}`);
    return read.value.map(({ id, spec, paused }) => {
      const missing = spec.exclude.calendars.find((name) => !calendars.has(name));
      if (missing !== undefined) {
        return `there is no calendar ${missing}: create it with PUT /calendar/${missing}`;
      }
      return {
        id,
        paused,
        spec: { ...spec, job: { ...spec.job, ...(key && restrictionsOf(key)) } },
      };
    });
  }
}

/** The jobs of a worker's schedule, and what they submit, are restricted like those that its key would submit. */
function restrictionsOf({ namespaces, handlers, waitingMax }: WorkerKey) {
  const limits = { handlers, waitingMax: waitingMax ?? null };
  return {
    ...(namespaces !== null && { namespaces }),
    ...((limits.handlers ?? limits.waitingMax) !== null && { limits }),
  };
}
