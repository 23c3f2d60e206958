/**
 * WorkerConnection: which node gets a worker's request, and when the worker leaves it, by the rules of the libraries.
 * @module
 */
import type { WorkAnswer, WorkRequest } from "../../services/workers/worker_service.ts";
import type { Machine } from "../node/machine.ts";
import type { WorkerCluster } from "../workers/worker_cluster.ts";
import type { SickPlan } from "./plan.ts";
import type { Caller, WorkerNetwork } from "./worker_network.ts";

/** How long an answer may take, beyond the wait of a poll that goes alone, and that to a heartbeat, ms. */
const ANSWER_MS = 10_000;
const BEAT_MS = 4_000;

export class WorkerConnection {
  /** The index of the address in use. */
  #at: number;
  /** Where the idle connections of each thread lead. */
  readonly #idle = { main: [] as Machine[], heartbeats: [] as Machine[] };
  /** Each gives up a request. */
  readonly #open = new Set<() => void>();

  constructor(
    private readonly routing: SickPlan["routing"],
    private readonly cluster: WorkerCluster,
    private readonly network: WorkerNetwork,
  ) {
    this.#at = cluster.random.int(0, cluster.machines.length - 1);
  }

  /** Undefined: it has failed. */
  send(request: WorkRequest, heard: Caller["heard"]): Promise<WorkAnswer | undefined> {
    const waitMs = request.reports.length === 0 ? request.poll?.waitMs ?? 0 : 0;
    return this.#send(request, { idle: this.#idle.main, timeoutMs: waitMs + ANSWER_MS, heard });
  }

  /** Without a heartbeat, it only checks the node. */
  beat(request: WorkRequest): Promise<WorkAnswer | undefined> | undefined {
    if (request.heartbeat === undefined && this.routing !== "list") return undefined;
    return this.#send(request, { idle: this.#idle.heartbeats, timeoutMs: BEAT_MS, heard() {} });
  }

  #send(
    request: WorkRequest,
    { idle, timeoutMs, heard }: { idle: Machine[]; timeoutMs: number; heard: Caller["heard"] },
  ): Promise<WorkAnswer | undefined> {
    const { routing, cluster: { machines, backends, random, time } } = this;
    const machine = routing === "list" ? machines[this.#at]! : idle.pop() ?? random.pick(backends);
    return new Promise((resolve) => {
      const end = (answer?: WorkAnswer) => {
        this.#open.delete(end);
        timer.cancel();
        close();
        resolve(answer);
      };
      const failed = () => {
        end();
        if (routing !== "list") return;
        this.#at = (this.#at + 1) % machines.length;
        for (const giveUp of this.#open) giveUp();
      };
      const answered = (answer: WorkAnswer) => {
        if (routing === "connections") idle.push(machine);
        end(answer);
      };
      const timer = time.after(timeoutMs, failed);
      const close = this.network.send(machine, request, { heard, failed, answered });
      this.#open.add(end);
    });
  }
}
