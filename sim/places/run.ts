/**
 * Run of places: one whole node with `jobs.finishStartedFirst` works off a plan, and checker.ts judges the order of its
 * starts. There are no faults and no other nodes, because the order is exact only among the jobs of one node.
 * @module
 */
import { makeWorld, type TestWorld } from "../../node/test_node/test_node.ts";
import { delay } from "../../runtime/async.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Write } from "../../runtime/store/port.ts";
import { NodeSystem } from "../../runtime/system/node_system.ts";
import type { JobBehaviour, Mutation } from "../mutations/mutation.ts";
import type { Failure } from "../run.ts";
import type { Verdict } from "../verdict.ts";
import { hashText, Random } from "../world/random.ts";
import { type AgeReading, judge, judgeAge, textOf } from "./checker.ts";
import { HANDLER, handlerIn, optionsOf } from "./handlers.ts";
import {
  isEndless,
  ORDERED_QUEUE,
  type PlacesPlan,
  placesPlanOf,
  textOfPlacesPlan,
  type Work,
} from "./plan.ts";
import { Waits } from "./waits.ts";

const START_MS = Date.parse("2027-01-01T00:00:00Z");
const RUN_MS_MAX = 1_500_000;
const AGE_EVERY_MS = 7_013;

/** Runs one seed; its verdict has up to `lines` of the last waits. */
export async function runPlaces(
  seed: number,
  lines: number,
  mutation?: Mutation,
): Promise<Verdict> {
  const plan = placesPlanOf(seed);
  // Retries draw from it, and a seed must repeat its run.
  const [realRandom, draws] = [Math.random, new Random(seed).fork("Math.random")];
  Math.random = () => draws.next();
  const run = new Run(plan, mutation);
  const failure = await run.live().finally(() => Math.random = realRandom);
  const trace = run.waits.all.toSorted((a, b) => a.startMs - b.startMs || 0).map(textOf);
  return {
    seed,
    character: textOfPlacesPlan(plan),
    cluster: false,
    scenario: "places",
    failure,
    hash: trace.reduce((hash, text) => hashText(text, hash), 0).toString(16),
    stats: { virtualMs: run.nowMs, commits: run.commits },
    lines: trace.slice(Math.max(0, trace.length - lines)),
  };
}

class Run {
  readonly waits = new Waits();
  commits = 0;
  readonly #world: TestWorld;
  readonly #ages: AgeReading[] = [];
  #error: string | undefined;

  constructor(private readonly plan: PlacesPlan, mutation: Mutation | undefined) {
    // The node opens its session while it is being made.
    const store = new MemoryStore({ wallMs: () => this.#world?.clock.monotonicMs() ?? 0 }, {
      shards: 1,
    });
    const apply = store.apply.bind(store);
    store.apply = async (batch) => {
      const outcomes = await apply(batch);
      batch.forEach((write, at) => outcomes[at]!.kind === "applied" && this.#note(write));
      return outcomes;
    };
    const handler = handlerIn({
      pass: (ms) => this.#pass(ms),
      signalLater: (id, ms) =>
        this.#meanwhile(
          this.#pass(ms).then(() => this.#ask(`/job/${encodeURIComponent(id)}/signal/go`, {})),
        ),
      pauses: (id) => this.waits.pauses(id),
    });
    this.#world = withBehaviour(mutation?.behaviour, () =>
      makeWorld({
        handlers: [handler],
        config: { jobs: { finishStartedFirst: true }, queues: plan.queues },
        startMs: START_MS,
        store,
        log: (level, message) => void (level === "error" && (this.#error ??= message)),
      }));
  }

  get nowMs(): number {
    return this.#world.clock.wallMs() - START_MS;
  }

  async live(): Promise<Failure | null> {
    const { plan, waits } = this;
    let quietFromMs = Infinity;
    this.#meanwhile(this.#submitAll().then(() => quietFromMs = this.nowMs));
    this.#meanwhile(this.#readAges());
    const endless = plan.works.filter(isEndless);
    const unfinished = () =>
      waits.open.find((job) => !endless.some(({ id }) => job.startsWith(id)));
    // A flow's next job, or an undo, comes a moment after the end before it.
    while (this.#error === undefined && this.nowMs < Math.min(RUN_MS_MAX, quietFromMs + 1_000)) {
      await this.#world.clock.tick();
      if (quietFromMs < Infinity && unfinished() !== undefined) quietFromMs = this.nowMs;
    }
    if (this.#error !== undefined) return { checker: "no-errors", job: null, message: this.#error };
    const [all, job] = [waits.all, unfinished()];
    return judge(plan, all) ?? this.#ages.map((age) => judgeAge(all, age)).find(Boolean) ??
      (job === undefined ? null : { checker: "liveness", job, message: "the job never ends" });
  }

  #note(write: Write): void {
    this.commits++;
    if (write.kind === "append") return;
    const written = write.kind === "insert"
      ? [{ ...write.draft, ...write.transition }]
      : [write, ...write.carries?.inserts ?? []];
    for (const { id, index } of written) {
      if (!index.lane.startsWith("job/")) continue;
      const wakeAtMs = index.wakeAtMs && index.wakeAtMs - START_MS;
      this.waits.written(id, { ...index, wakeAtMs }, this.nowMs);
    }
  }

  async #submitAll(): Promise<void> {
    await this.#pass(1_000);
    const { works, list } = this.plan;
    for (const work of works.filter((one) => !list.includes(one))) {
      if (work.atMs + 1_000 > this.nowMs) await this.#pass(work.atMs + 1_000 - this.nowMs);
      await this.#submit(work);
    }
    if (list.length === 0) return;
    const submissions = list.map((one) => ({ job: { id: one.id, ...requestsOf(one)[0] } }));
    await this.#ask("/jobs/batch", { submissions });
  }

  async #submit(work: Work): Promise<void> {
    const [{ id, shape, jobs }, requests] = [work, requestsOf(work)];
    if (jobs.length === 1) return void await this.#ask("/job", { id, ...requests[0] });
    const upfront = shape === "upfront";
    await this.#ask("/flow", {
      id,
      upfront,
      jobs: requests.map((job, at) => ({
        key: `k${at}`,
        job,
        ...(upfront && { jobId: `${id}-${at}` }),
        dependsOn: at === 0 ? [] : [`k${at - 1}`],
      })),
    });
  }

  async #readAges(): Promise<never> {
    for (;;) {
      await this.#pass(AGE_EVERY_MS);
      const atMs = this.nowMs;
      const { queues } = JSON.parse(await this.#ask("/backlogs"));
      for (const { queue, oldestAgeMs } of queues) {
        if (queue !== ORDERED_QUEUE) this.#ages.push({ queue, ageMs: oldestAgeMs, atMs });
      }
    }
  }

  async #ask(path: string, body?: object): Promise<string> {
    const headers = { "content-type": "application/json" };
    const init = body && { method: "POST", body: JSON.stringify(body), headers };
    const response = await this.#world.gateway.fetch(new Request(`http://localhost${path}`, init));
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
    return text;
  }

  #pass(ms: number): Promise<void> {
    return delay(ms, { clock: this.#world.clock });
  }

  #meanwhile(task: Promise<unknown>): void {
    task.catch((error) => this.#error ??= String(error));
  }
}

function requestsOf({ jobs, priority, key }: Work) {
  return jobs.map((job, at) => {
    const payload = { job, key };
    return { name: HANDLER, payload, ...optionsOf(payload), ...(at === 0 && { priority }) };
  });
}

/** Breaks the job's behaviour in the node that `make` composes, which has no option for that. */
function withBehaviour(mutate: Mutation["behaviour"], make: () => TestWorld): TestWorld {
  if (mutate === undefined) return make();
  const { register } = NodeSystem.prototype;
  NodeSystem.prototype.register = function (behaviour, perform, afterEffects) {
    const broken = behaviour.kind === "job"
      ? mutate(behaviour as unknown as JobBehaviour, perform as never)
      : behaviour;
    register.call(this, broken as never, perform as never, afterEffects);
  };
  try {
    return make();
  } finally {
    NodeSystem.prototype.register = register;
  }
}
