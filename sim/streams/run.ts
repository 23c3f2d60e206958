/**
 * Stream run: jobs emit on whole nodes and remote workers, while readers follow them through the API, an operator cancels
 * and reruns them, and nodes, workers and the store fail. checker.ts has the rule.
 *
 * Invariants: sim.ST2. After the faults have ended, every job finishes, and every reader gets its `end`. sim.ST3. A job
 * fails only as its program says, or because too many of its attempts were lost.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { instanceId, type NodeName } from "../../runtime/ids.ts";
import { faultyStore } from "../../runtime/store/faulty_store.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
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
import { Balancer, LATE_MS_MAX } from "./balancer.ts";
import { differenceOf, type Ending, Endings } from "./checker.ts";
import { HANDLER_NAMES, Handlers } from "./handlers.ts";
import {
  HEAL_MS,
  type PlannedFault,
  type PlannedJob,
  type StreamPlan,
  streamPlanOf,
  textOfStreamPlan,
} from "./plan.ts";
import { Reader } from "./reader.ts";
import { RemoteWorker } from "./remote_worker.ts";
import { SHARDS, WholeNode } from "./whole_node.ts";

/** The name of the checker of sim.ST1. */
export const STREAM_CHECKER = "streams";

const END_MS = HEAL_MS + 120_000;
const REQUEST_MS = 2_000;
const WORKERS = 2;
/** The last is the refusal for a handler that isn't strict, and uses the name of a failed inner step again. */
const PLANNED_FAILURE = /as planned|^StepTimeoutError|^AttemptLost|results are ambiguous/;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export async function runStreams(
  seed: number,
  lines: number,
  mutation?: Mutation,
): Promise<Verdict> {
  const plan = streamPlanOf(seed);
  const random = new Random(seed).fork("world");
  // Whole nodes and steps' retries draw from it, and a seed must repeat its run.
  const [realRandom, draws] = [Math.random, random.fork("Math.random")];
  Math.random = () => draws.next();
  const world = new World(plan, random, mutation);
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
  const { failure, trace, time, endings } = world;
  const shown = trace.filter(({ job }) => job === null || job === (failure?.job ?? job));
  return {
    seed,
    character: textOfStreamPlan(plan),
    cluster: false,
    scenario: "streams",
    failure,
    hash: trace.reduce((hash, { text }) => hashText(text, hash), 0).toString(16),
    stats: { virtualMs: time.nowMs, commits: endings.commits },
    lines: shown.slice(Math.max(0, shown.length - lines)).map(({ text }) => text),
  };
}

class World {
  readonly time = new VirtualTime(1_000_000);
  readonly trace: { readonly job: string | null; readonly text: string }[] = [];
  readonly endings: Endings;
  failure: Failure | null = null;
  readonly #wall = new WallClock(this.time);
  readonly #storeFaults: StoreFaults;
  readonly #hub: MemoryHub;
  readonly #balancer: Balancer;
  readonly #handlers: Handlers;
  readonly #nodes: WholeNode[] = [];
  readonly #workers: RemoteWorker[] = [];
  /** Until when the messages of a node are lost, by its address. */
  readonly #cutUntilMs = new Map<string, number>();
  #boots = 0;

  constructor(
    private readonly plan: StreamPlan,
    private readonly random: Random,
    private readonly mutation: Mutation | undefined,
  ) {
    const { time } = this;
    const clock: Clock = {
      wallMs: () => this.#wall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    this.endings = new Endings(new MemoryStore(clock, { shards: SHARDS }));
    this.#storeFaults = new StoreFaults(random.fork("store"), 5);
    this.#handlers = new Handlers(random.fork("handlers"), plan.isStrict, mutation?.afterEmit);
    const isCut = (address: string) => time.nowMs < (this.#cutUntilMs.get(address) ?? 0);
    this.#hub = new MemoryHub(clock, {
      fate: ({ from, to }) => isCut(from) || isCut(to) ? [] : [random.int(1, 3)],
    });
    this.#balancer = new Balancer({
      time,
      random: random.fork("balancer"),
      nodes: () => this.#nodes,
      loss: () => this.#handlers.isHealed ? 0 : plan.loss,
      relay: mutation?.relay ?? ((request, fetch) => fetch(request)),
    });
  }

  fail(checker: string, job: string | null, message: string): void {
    this.failure ??= { checker, job, message };
  }

  async live(): Promise<void> {
    const { time, plan, endings } = this;
    for (let at = 0; at < plan.nodes; at++) this.#startNode(at);
    for (let at = 0; at < WORKERS; at++) this.#startWorker(at);
    for (const fault of plan.faults) time.after(fault.atMs, () => this.#strike(fault));
    const readers = plan.jobs.flatMap((job) => this.#schedule(job));
    time.after(HEAL_MS, () => {
      this.#handlers.isHealed = true;
      this.#storeFaults.profile = "fair";
    });
    // Until then, a late command or an unfinished job may still change a stream.
    let restsFromMs = HEAL_MS + LATE_MS_MAX;
    const unfinished = () => plan.jobs.find(({ id }) => endings.present(id) === undefined)?.id;
    const behind = () => readers.find(({ askedAtMs }) => askedAtMs <= restsFromMs);
    await time.runUntil(() => {
      if (unfinished() !== undefined) restsFromMs = Math.max(restsFromMs, time.nowMs);
      return this.failure !== null || time.nowMs > END_MS || behind() === undefined;
    });
    const id = unfinished();
    if (id) this.fail("liveness", id, `the job stays ${endings.open.get(id)}`); // (sim.ST2)
    if (behind()) this.fail("liveness", behind()!.options.jobId, "a reader gets no end");
    for (const { id } of plan.jobs) {
      for (const { state, error } of endings.of(id)) {
        const why = `${error?.name}: ${error?.message}`;
        if (state === "failed" && !PLANNED_FAILURE.test(why)) this.fail("outcome", id, why); // (sim.ST3)
      }
    }
    if (this.failure !== null) return;
    for (const { ending, options: { jobId } } of readers) {
      this.#judge(jobId, ending!, [endings.present(jobId)!]);
    }
  }

  /** Returns the job's readers. */
  #schedule(job: PlannedJob): Reader[] {
    const { time } = this;
    const { id } = job;
    time.after(job.atMs, () => void this.#submit(job));
    for (const { atMs, action, body } of job.commands) {
      time.after(atMs, async () => {
        const text = JSON.stringify(body);
        const answer = await (action === "cancel"
          ? this.#balancer.post("/jobs/cancel", JSON.stringify({ ids: [id] }), REQUEST_MS)
          : this.#balancer.post(`/job/${id}/retry`, text, REQUEST_MS));
        this.#note(id, `${action} ${text} ${answer ? "is done" : "is refused or unanswered"}`);
      });
    }
    return job.readers.map((planned, at) =>
      new Reader({
        ...planned,
        jobId: id,
        time,
        random: this.random.fork(`reader ${id} ${at}`),
        balancer: this.#balancer,
        isHealed: () => this.#handlers.isHealed,
        onEnd: (ending) => this.#judge(id, ending, this.endings.of(id)),
        note: (text) => this.#note(id, `reader ${at + 1}: ${text}`),
      })
    );
  }

  async #submit(job: PlannedJob): Promise<void> {
    const { id, isRemote, attempts, program } = job;
    const body = JSON.stringify({
      id,
      name: HANDLER_NAMES[isRemote ? "remote" : "local"],
      payload: program,
      retry: { attempts, backoff: "fixed", base: "200ms" },
    });
    while (!this.endings.hasJob(id)) {
      await this.#balancer.post("/job", body, REQUEST_MS);
      await delay(200, { clock: this.time });
    }
    this.#note(id, `is submitted: ${body}`);
  }

  #judge(id: string, read: Ending, stored: readonly Ending[]): void {
    const difference = differenceOf(read, stored);
    if (difference !== undefined) this.fail(STREAM_CHECKER, id, `a reader is wrong: ${difference}`);
  }

  #startNode(at: number): void {
    const { time, plan, endings, mutation } = this;
    const names = [..."abc".slice(0, plan.nodes)];
    const node = names[at] as NodeName;
    const boot = instanceId(`${node}${++this.#boots}`, VERSION);
    const store = faultyStore(endings.store, {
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
      handlerOn: (clock) => this.#handlers.define(HANDLER_NAMES.local, clock),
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
      balancer: this.#balancer,
      handlerOn: (clock) => this.#handlers.define(HANDLER_NAMES.remote, clock),
    });
  }

  #strike({ kind, forMs, victim }: PlannedFault): void {
    const { time } = this;
    const [nodeAt, workerAt] = [victim % this.plan.nodes, victim % WORKERS];
    const [node, worker] = [this.#nodes[nodeAt]!, this.#workers[workerAt]!];
    const then = (act: () => unknown) => void time.after(forMs, act);
    const restart = () => then(() => this.#nodes[nodeAt] === node && this.#startNode(nodeAt));
    this.#note(null, `${kind} for ${forMs} ms (node ${nodeAt + 1}, worker ${workerAt + 1})`);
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

  #note(job: string | null, text: string): void {
    if (this.failure === null) {
      this.trace.push({ job, text: `${this.time.nowMs} ${job ?? "all"} ${text}` });
    }
  }
}
