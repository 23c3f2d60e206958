/**
 * WorkerConnection: which node gets a worker's request, and when the worker leaves it. It follows the rules of the
 * libraries, in spec/worker-protocol.md.
 * @module
 */
import type { WorkAnswer, WorkRequest } from "../../services/workers/worker_service.ts";
import type { Machine } from "../node/machine.ts";
import type { WorkerCluster } from "../workers/worker_cluster.ts";
import type { SickPlan } from "./plan.ts";
import type { Caller, WorkerNetwork } from "./worker_network.ts";

const TIMEOUT_MS = { main: 6_000, heartbeats: 4_000 } as const;
/** Requests in a row that are repeated at once after a 503. */
const DETOURS_MAX = 5;
const SLOW_MS = 100;
/** Slow heartbeats in a row after which the addresses are compared, and slow requests up to which it connects anew. */
const SLOW_IN_A_ROW = { beats: 2, requests: 32 } as const;

type Thread = keyof typeof TIMEOUT_MS;

export class WorkerConnection {
  /** Counts through the addresses. Each turn has new connections. */
  #turn: number;
  /** Where the idle connections of each thread lead. */
  #idle: Record<Thread, Machine[]> = { main: [], heartbeats: [] };
  /** The function that gives up each request, and its turn. */
  readonly #open = new Map<() => void, number>();
  #detours = 0;
  readonly #slow = { beats: 0, requests: 0, node: "" };
  #slowRequest: WorkRequest["slowRequest"];

  /** A machine as `routing` is the worker's only address. */
  constructor(
    private readonly routing: SickPlan["routing"] | Machine,
    private readonly cluster: WorkerCluster,
    private readonly network: WorkerNetwork,
  ) {
    this.#turn = cluster.random.int(0, cluster.machines.length - 1);
  }

  /** Undefined: it has failed. */
  send(request: WorkRequest, heard?: Caller["heard"]): Promise<WorkAnswer | undefined> {
    const slowRequest = this.#slowRequest;
    this.#slowRequest = undefined;
    return this.#send({ ...request, slowRequest }, "main", heard);
  }

  /** Without a heartbeat, it only checks the node. */
  beat(request: WorkRequest): Promise<WorkAnswer | undefined> | undefined {
    if (request.heartbeat === undefined && this.routing !== "list") return undefined;
    return this.#send(request, "heartbeats");
  }

  #send(
    request: WorkRequest,
    thread: Thread,
    heard: Caller["heard"] = () => {},
  ): Promise<WorkAnswer | undefined> {
    const { routing, cluster: { machines, backends, random, time } } = this;
    const [turn, sentMs] = [this.#turn, time.nowMs];
    const machine = typeof routing === "object"
      ? routing
      : routing === "list"
      ? machines[turn % machines.length]!
      : this.#idle[thread].pop() ?? random.pick(backends);
    return new Promise((resolve) => {
      const end = (answer?: WorkAnswer | Promise<WorkAnswer | undefined>) => {
        this.#open.delete(end);
        timer.cancel();
        close();
        resolve(answer);
      };
      const fail = (givesUpOthers: boolean) => {
        this.#move(turn);
        end();
        for (const [giveUp, its] of givesUpOthers ? this.#open : []) if (its === turn) giveUp();
      };
      const timer = time.after(TIMEOUT_MS[thread], () => fail(true));
      const close = this.network.send(machine, request, {
        heard,
        failed: () => fail(routing === "list"),
        sentAway: () => {
          this.#move(turn);
          end(this.#detours++ < DETOURS_MAX ? this.#send(request, thread, heard) : undefined);
        },
        answered: (answer, heldMs) => {
          const linkMs = time.nowMs - sentMs - heldMs;
          this.#detours = 0;
          if (routing === "connections") this.#idle[thread].push(machine);
          if (answer.instance) this.#requestTook({ node: answer.instance, linkMs }, turn);
          else if (thread === "heartbeats" && routing === "list") this.#beatTook(linkMs, turn);
          end(answer);
        },
      });
      this.#open.set(end, turn);
    });
  }

  #requestTook(request: NonNullable<WorkRequest["slowRequest"]>, turn: number): void {
    if (request.linkMs < SLOW_MS) {
      if (request.node === this.#slow.node) this.#slow.requests = 0;
      return;
    }
    const inARow = ++this.#slow.requests;
    this.#slow.node = request.node;
    this.#slowRequest = request;
    if (this.routing !== "list" && inARow % 2 === 0 && inARow <= SLOW_IN_A_ROW.requests) {
      this.#move(turn);
    }
  }

  /** The comparison takes a round trip. Only one node is sick, so the next address wins it. */
  #beatTook(linkMs: number, turn: number): void {
    this.#slow.beats = linkMs < SLOW_MS ? 0 : this.#slow.beats + 1;
    if (this.#slow.beats < SLOW_IN_A_ROW.beats) return;
    this.#slow.beats = 0;
    this.cluster.time.after(linkMs, () => this.#move(turn));
  }

  #move(from: number): void {
    if (from !== this.#turn) return;
    this.#turn++;
    this.#idle = { main: [], heartbeats: [] };
  }
}
