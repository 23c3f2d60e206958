/**
 * WholeNode: a simulated process with everything that a node has between its store and its HTTP port. Unlike
 * `SimProcess`, it has the gateway and runs real handlers, but its inner parts can't be observed.
 * @module
 */
import { loadConfig } from "../../config/load.ts";
import { createGateway, type Gateway } from "../../gateway/gateway.ts";
import type { AnyJob } from "../../handler/define.ts";
import type { Repairs } from "../../actors/feature.ts";
import { assemble, type Assembly, gatewayOptionsOf } from "../../node/assembly.ts";
import type { NodeCluster } from "../../node/cluster.ts";
import { useHandlers } from "../../node/executor/handlers.ts";
import { nodeServiceOf } from "../../node/processes/node_service.ts";
import { servicesOf } from "../../node/services.ts";
import { TestExecutor } from "../../node/test_node/test_executor.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import type { Claimant, Store } from "../../runtime/store/port.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { VERSION } from "../../runtime/version.ts";
import { VersionGate } from "../../services/versions/version_gate.ts";
import { ClusterNode, type ClusterNodeOptions } from "../node/cluster_node.ts";
import { lifeClock, ProcessLife } from "../node/process_life.ts";
import { wireOf } from "../node/wire.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import type { WallClock } from "../world/wall_clock.ts";

export const SHARDS = 6;
export const SLOTS = 8;
/** How long a node that stops waits for its interrupted attempts, ms. */
const INTERRUPT_MS = 500;

export interface WholeNodeOptions {
  readonly claimant: Claimant;
  readonly time: VirtualTime;
  readonly wall: WallClock;
  readonly store: Store;
  /** Null: it is alone. */
  readonly cluster: ClusterNodeOptions | null;
  readonly handlersOn: (clock: Clock) => readonly AnyJob[];
  readonly log: Log;
  /** Further sections of its `cluster.json`. */
  readonly config?: object;
}

export class WholeNode {
  readonly life = new ProcessLife({ dieAt: Infinity, died: () => {} });
  /** Undefined while it starts. */
  gateway: Gateway | undefined;
  /** Each is called when the process has ended. */
  readonly connections = new Set<() => void>();
  readonly #node: Assembly;
  readonly #member: ClusterNode | null;

  constructor(options: WholeNodeOptions) {
    const { claimant } = options;
    const { life } = this;
    const clock = lifeClock(life, options);
    const log: Log = (...line) => void (life.dead || options.log(...line));
    const file = { ...options.config, node: { id: claimant.node, slots: SLOTS } };
    const readFile = () => JSON.stringify(file);
    const loaded = loadConfig({ args: [], env: {}, readFile });
    if (loaded.kind !== "config") throw new Error("the simulated configuration is invalid");
    const { config } = loaded;
    const slots = { total: SLOTS, load: { running: 0, waiting: 0 } };
    const member = this.#member = options.cluster &&
      new ClusterNode(options.cluster, {
        claimant,
        clock,
        life,
        shards: SHARDS,
        slots,
        version: VERSION,
      });
    const node = this.#node = assemble({
      config,
      clock,
      log,
      store: wireOf(options.store, life),
      memory: new MemoryBudget(clock, config.node.memoryBudgetMiB * 2 ** 20),
      shards: SHARDS,
      boot: claimant.boot,
      hasOwnStore: member === null,
      repairs: (): Repairs => built.repairs,
      afterInput: (act) => clock.after(0, act),
      // The rest of that class opens and closes real sockets.
      cluster: member === null ? undefined : {
        cluster: member.cluster,
        nodes: new Nodes(claimant.boot, member.cluster),
        versions: new VersionGate(() => member.cluster.versions()),
      } as NodeCluster,
    });
    const executor = new TestExecutor({
      clock,
      handlers: options.handlersOn(clock),
      middleware: [],
      defaults: config.handlers,
      readSubmission: node.submissions.read,
      began: node.submissions.began,
      onTime: undefined,
      onTimeout: undefined,
      own: new Map(node.submissions.handlers),
    }, node.attempts);
    node.dispatcher.here.join(executor);
    useHandlers(executor.handlers(), node);
    const parts = { ...node, executor };
    const built = servicesOf(parts);
    const services = {
      ...built.services,
      node: nodeServiceOf(parts, { url: `http://${claimant.node}`, options: { config, log } }),
    };
    void this.#start(() => createGateway(services, { ...gatewayOptionsOf(node), pages: false }));
  }

  /** As kill -9 does. */
  kill(): void {
    this.life.kill();
    for (const close of this.connections) close();
  }

  /** As SIGTERM does, without a time for the attempts to finish. Never resolves if the node is killed meanwhile. */
  async stop(): Promise<void> {
    const { system, attempts, permits, clock } = this.#node;
    await this.life.turn();
    if (this.gateway === undefined) return this.kill();
    this.gateway.refuseWork();
    system.drain();
    this.#member?.cluster.drain();
    attempts.interrupt();
    await delay(INTERRUPT_MS, { clock });
    await Promise.race([this.gateway.stop(), delay(INTERRUPT_MS, { clock })]);
    permits.close();
    await system.close();
    await this.#member?.leave();
    this.kill();
  }

  async #start(open: () => Gateway): Promise<void> {
    const { host, workers, system, declarations, clock } = this.#node;
    const recover = () => workers.orphans.recover(() => []);
    for (const read of [...host.firstReads(), ...this.#member === null ? [recover] : []]) {
      while (await read().then(() => false, () => true)) await delay(100, { clock });
    }
    this.gateway = open();
    system.start();
    this.#member?.cluster.start();
    while (!system.readiness().ready) await delay(100, { clock });
    await declarations.start();
  }
}
