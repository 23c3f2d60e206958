/**
 * WorkerNetwork: the links between the workers and the nodes, and the health checks of their load balancer.
 * @module
 */
import type { Refused } from "../../services/refused.ts";
import {
  type OpenPoll,
  type WorkAnswer,
  WorkerService,
  type WorkRequest,
} from "../../services/workers/worker_service.ts";
import type { Machine } from "../node/machine.ts";
import type { SimProcess } from "../node/process.ts";
import type { WorkerCluster } from "../workers/worker_cluster.ts";
import type { Link } from "./plan.ts";

/** The time-out of a health check, ms. */
const CHECK_MS = 1_000;

/** The worker's end of a request. */
export interface Caller {
  /** `heldMs`: the time that the request has spent in the node. */
  answered(answer: WorkAnswer, heldMs: number): void;
  /** Verdicts that were sent ahead. */
  heard(verdicts: WorkAnswer["verdicts"]): void;
  /** The connection was refused or reset, or the answer was another error. */
  failed(): void;
  /** The node takes no part. */
  sentAway(): void;
}

export class WorkerNetwork {
  /** Those that are not healthy. */
  readonly links = new Map<Machine, Link>();
  readonly #cluster: WorkerCluster;
  readonly #services = new WeakMap<SimProcess, WorkerService>();
  readonly #open = new Map<Caller, Machine>();

  constructor(cluster: WorkerCluster) {
    this.#cluster = cluster;
  }

  /** Keeps the cluster's `backends` to the nodes that pass their checks. */
  checkEvery(ms: number): void {
    const cluster = this.#cluster;
    const { time, machines } = cluster;
    for (const machine of machines) {
      let isOver = false;
      const end = (isReady: boolean) => {
        if (isOver) return;
        isOver = true;
        const before = cluster.backends;
        cluster.backends = machines.filter((one) =>
          one === machine ? isReady : before.includes(one)
        );
      };
      time.after(CHECK_MS, () => end(false));
      if (this.#refuses(machine)) end(false);
      this.#toNode(machine, ({ system }) => {
        const { ready } = system.readiness();
        this.#carry(machine, () => end(ready));
      });
    }
    time.after(ms, () => this.checkEvery(ms));
  }

  /** Returns the function that closes the request's connection. */
  send(machine: Machine | undefined, request: WorkRequest, caller: Caller): () => void {
    const { time } = this.#cluster;
    if (machine === undefined || this.#refuses(machine)) {
      return time.after(1, () => caller.failed()).cancel;
    }
    let poll: OpenPoll | undefined;
    this.#open.set(caller, machine);
    this.#toNode(machine, (process) => {
      const cameMs = time.nowMs;
      const back = (act: (heldMs: number) => void) =>
        process.life.enter(() => {
          const heldMs = time.nowMs - cameMs;
          this.#carry(machine, () => this.#open.has(caller) && act(heldMs));
        });
      this.#serviceOf(process).exchange(request, {
        opened: (open) => poll = open,
        sendAhead: (verdicts) => (back(() => caller.heard(verdicts)), true),
      }).finally(() => poll = undefined).then(
        (answer) => back((heldMs) => caller.answered(answer, heldMs)),
        ({ reason }: Refused) =>
          back(() => reason === "excluded" ? caller.sentAway() : caller.failed()),
      );
    });
    return () => {
      this.#open.delete(caller);
      if (poll !== undefined) this.#toNode(machine, () => poll?.abandon());
    };
  }

  /** Fails the open requests of nodes that refuse connections now. */
  reset(): void {
    for (const [caller, machine] of this.#open) if (this.#refuses(machine)) caller.failed();
  }

  #refuses(machine: Machine): boolean {
    return machine.process === null || this.links.get(machine) === "refused";
  }

  #toNode(machine: Machine, act: (process: SimProcess) => void): void {
    const { process } = machine;
    this.#carry(machine, () => process?.life.enter(() => act(process)));
  }

  #carry(machine: Machine, arrive: () => void): void {
    const link = this.links.get(machine) ?? 0;
    if (typeof link === "number") this.#cluster.time.after(1 + link / 2, arrive);
  }

  #serviceOf(process: SimProcess): WorkerService {
    const { clock, system, workers } = process;
    const deps = { clock, system, workers: workers!, isMissing: () => false };
    return this.#services.getOrInsertComputed(process, () => new WorkerService(deps));
  }
}
