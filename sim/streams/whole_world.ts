/**
 * WholeWorld: whole nodes and remote workers behind a balancer, with the faults of a plan. Each kind of run adds its
 * handlers, its clients and its rule.
 * @module
 */
import type { JobDefinition } from "../../handler/define.ts";
import type { Clock } from "../../runtime/clock.ts";
import { instanceId, type NodeName } from "../../runtime/ids.ts";
import { faultyStore } from "../../runtime/store/faulty_store.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Store } from "../../runtime/store/port.ts";
import { MemoryHub } from "../../runtime/transport/memory.ts";
import { VERSION } from "../../runtime/version.ts";
import type { Mutation } from "../mutations/mutation.ts";
import { addressOf } from "../node/cluster_node.ts";
import type { Failure } from "../run.ts";
import type { Verdict } from "../verdict.ts";
import { hashText, Random } from "../world/random.ts";
import { StoreFaults } from "../world/store_faults.ts";
import { VirtualTime } from "../world/virtual_time.ts";
import { WallClock } from "../world/wall_clock.ts";
import { Balancer } from "./balancer.ts";
import { HEAL_MS, type PlannedFault, type WorldPlan } from "./plan.ts";
import { RemoteWorker } from "./remote_worker.ts";
import { SHARDS, WholeNode } from "./whole_node.ts";

const WORKERS = 2;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export async function runWorld(
  { seed, lines, scenario, character }: Pick<Verdict, "seed" | "scenario" | "character"> & {
    readonly lines: number;
  },
  worldOf: (random: Random) => WholeWorld,
): Promise<Verdict> {
  const random = new Random(seed).fork("world");
  // Whole nodes and steps' retries draw from it, and a seed must repeat its run.
  const [realRandom, draws] = [Math.random, random.fork("Math.random")];
  Math.random = () => draws.next();
  const world = worldOf(random);
  const crashed = (error: unknown) =>
    world.fail("no-crash", null, error instanceof Error ? error.stack! : String(error));
  const uncaught = (event: PromiseRejectionEvent) => {
    event.preventDefault();
    crashed(event.reason);
  };
  globalThis.addEventListener("unhandledrejection", uncaught);
  await world.live().catch(crashed);
  globalThis.removeEventListener("unhandledrejection", uncaught);
  Math.random = realRandom;
  const { failure, trace, time, observer } = world;
  const shown = trace.filter(({ job }) => job === null || job === (failure?.job ?? job));
  return {
    seed,
    character,
    cluster: false,
    scenario,
    failure,
    hash: trace.reduce((hash, { text }) => hashText(text, hash), 0).toString(16),
    stats: { virtualMs: time.nowMs, commits: observer.commits },
    lines: shown.slice(Math.max(0, shown.length - lines)).map(({ text }) => text),
  };
}

export abstract class WholeWorld {
  readonly time = new VirtualTime(1_000_000);
  readonly trace: { readonly job: string | null; readonly text: string }[] = [];
  failure: Failure | null = null;
  /** Its `store` is `memory` as the nodes get it. */
  abstract readonly observer: { readonly store: Store; readonly commits: number };
  protected readonly memory: Store;
  protected readonly balancer: Balancer;
  protected isHealed = false;
  readonly #wall = new WallClock(this.time);
  readonly #storeFaults: StoreFaults;
  readonly #hub: MemoryHub;
  readonly #nodes: WholeNode[] = [];
  readonly #workers: RemoteWorker[] = [];
  /** Until when the messages of a node are lost, by its address. */
  readonly #cutUntilMs = new Map<string, number>();
  #boots = 0;

  constructor(
    protected readonly plan: WorldPlan,
    protected readonly random: Random,
    private readonly mutation: Mutation | undefined,
  ) {
    const { time } = this;
    const clock: Clock = {
      wallMs: () => this.#wall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    this.memory = new MemoryStore(clock, { shards: SHARDS });
    this.#storeFaults = new StoreFaults(random.fork("store"), 5);
    const isCut = (address: string) => time.nowMs < (this.#cutUntilMs.get(address) ?? 0);
    this.#hub = new MemoryHub(clock, {
      fate: ({ from, to }) => isCut(from) || isCut(to) ? [] : [random.int(1, 3)],
    });
    this.balancer = new Balancer({
      time,
      random: random.fork("balancer"),
      nodes: () => this.#nodes,
      loss: () => this.isHealed ? 0 : plan.loss,
      relay: mutation?.relay ?? ((request, fetch) => fetch(request)),
    });
  }

  /** Calls `begin`, and resolves when the run is judged. */
  abstract live(): Promise<void>;

  /** The handlers of the nodes, or those of the workers. `clock` is that of their process. */
  protected abstract handlersOn(where: "local" | "remote", clock: Clock): JobDefinition<never>[];

  fail(checker: string, job: string | null, message: string): void {
    this.failure ??= { checker, job, message };
  }

  /** Starts the processes, and sets the times of the faults and of their end. */
  protected begin(): void {
    const { time, plan } = this;
    for (let at = 0; at < plan.nodes; at++) this.#startNode(at);
    for (let at = 0; at < WORKERS; at++) this.#startWorker(at);
    for (const fault of plan.faults) time.after(fault.atMs, () => this.strike(fault));
    time.after(HEAL_MS, () => {
      this.isHealed = true;
      this.#storeFaults.profile = "fair";
    });
  }

  protected note(job: string | null, text: string): void {
    if (this.failure === null) {
      this.trace.push({ job, text: `${this.time.nowMs} ${job ?? "all"} ${text}` });
    }
  }

  #startNode(at: number): void {
    const { time, plan, observer, mutation } = this;
    const names = [..."abc".slice(0, plan.nodes)];
    const node = names[at] as NodeName;
    const boot = instanceId(`${node}${++this.#boots}`, VERSION);
    const store = faultyStore(observer.store, {
      clock: time,
      decide: ({ op }) => this.#storeFaults.fate(op),
    });
    this.#nodes[at] = new WholeNode({
      claimant: { node, boot },
      time,
      wall: this.#wall,
      store: mutation?.wire?.(store) ?? store,
      cluster: plan.nodes === 1 ? null : {
        hub: this.#hub,
        seeds: names.map(addressOf),
        address: addressOf(node),
        random: this.random.fork(boot),
      },
      handlersOn: (clock) => this.handlersOn("local", clock),
      log: (level, message, fields) => {
        if (level !== "error" || /store/.test(message)) return;
        this.fail("no-errors", null, `${message} ${Deno.inspect(fields)}`);
      },
    });
  }

  #startWorker(at: number): void {
    this.#workers[at] = new RemoteWorker({
      id: `worker${++this.#boots}`,
      time: this.time,
      wall: this.#wall,
      balancer: this.balancer,
      handlersOn: (clock) => this.handlersOn("remote", clock),
    });
  }

  protected strike({ kind, forMs, victim }: PlannedFault): void {
    const { time } = this;
    const [nodeAt, workerAt] = [victim % this.plan.nodes, victim % WORKERS];
    const [node, worker] = [this.#nodes[nodeAt]!, this.#workers[workerAt]!];
    const then = (act: () => unknown) => void time.after(forMs, act);
    const restart = () => then(() => this.#nodes[nodeAt] === node && this.#startNode(nodeAt));
    this.note(null, `${kind} for ${forMs} ms (node ${nodeAt + 1}, worker ${workerAt + 1})`);
    switch (kind) {
      case "crash":
        node.kill();
        return restart();
      case "leave":
        return void node.stop().then(restart);
      case "pause":
      case "pause worker": {
        const { life } = kind === "pause" ? node : worker;
        life.pause();
        return then(() => life.resume());
      }
      case "cut":
        return void this.#cutUntilMs.set(addressOf("abc"[nodeAt]!), time.nowMs + forMs);
      case "kill worker":
        worker.life.kill();
        return then(() => this.#workers[workerAt] === worker && this.#startWorker(workerAt));
      case "cut worker":
        return void (worker.cutUntilMs = time.nowMs + forMs);
      default:
        this.#storeFaults.profile = kind;
        return then(() => this.#storeFaults.profile = "fair");
    }
  }
}
