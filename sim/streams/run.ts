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
import type { Mutation } from "../mutations/mutation.ts";
import type { Verdict } from "../verdict.ts";
import type { Random } from "../world/random.ts";
import { LATE_MS_MAX } from "./balancer.ts";
import { differenceOf, type Ending, Endings } from "./checker.ts";
import { HANDLER_NAMES, Handlers } from "./handlers.ts";
import {
  HEAL_MS,
  type PlannedJob,
  type StreamPlan,
  streamPlanOf,
  textOfStreamPlan,
} from "./plan.ts";
import { Reader } from "./reader.ts";
import { runWorld, WholeWorld } from "./whole_world.ts";

/** The name of the checker of sim.ST1. */
export const STREAM_CHECKER = "streams";

const END_MS = HEAL_MS + 120_000;
const REQUEST_MS = 2_000;
const PLANNED_FAILURE = /as planned|^StepTimeoutError|^AttemptLost/;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export async function runStreams(
  seed: number,
  lines: number,
  mutation?: Mutation,
): Promise<Verdict> {
  const plan = streamPlanOf(seed);
  return await runWorld(
    { seed, lines, scenario: "streams", character: textOfStreamPlan(plan) },
    (random) => new World(plan, random, mutation),
  );
}

class World extends WholeWorld {
  readonly endings = new Endings(this.memory);
  readonly #handlers: Handlers;

  constructor(
    protected override readonly plan: StreamPlan,
    random: Random,
    mutation: Mutation | undefined,
  ) {
    super(plan, random, mutation);
    this.#handlers = new Handlers(random.fork("handlers"), mutation?.afterEmit);
  }

  get observer(): Endings {
    return this.endings;
  }

  protected handlersOn(where: "local" | "remote", clock: Clock) {
    return [this.#handlers.define(HANDLER_NAMES[where], clock)];
  }

  async live(): Promise<void> {
    const { time, plan, endings } = this;
    this.begin();
    const readers = plan.jobs.flatMap((job) => this.#schedule(job));
    time.after(HEAL_MS, () => this.#handlers.isHealed = true);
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
          ? this.balancer.post("/jobs/cancel", JSON.stringify({ ids: [id] }), REQUEST_MS)
          : this.balancer.post(`/job/${id}/retry`, text, REQUEST_MS));
        this.note(id, `${action} ${text} ${answer ? "is done" : "is refused or unanswered"}`);
      });
    }
    return job.readers.map((planned, at) =>
      new Reader({
        ...planned,
        jobId: id,
        time,
        random: this.random.fork(`reader ${id} ${at}`),
        balancer: this.balancer,
        isHealed: () => this.#handlers.isHealed,
        onEnd: (ending) => this.#judge(id, ending, this.endings.of(id)),
        note: (text) => this.note(id, `reader ${at + 1}: ${text}`),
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
      await this.balancer.post("/job", body, REQUEST_MS);
      await delay(200, { clock: this.time });
    }
    this.note(id, `is submitted: ${body}`);
  }

  #judge(id: string, read: Ending, stored: readonly Ending[]): void {
    const difference = differenceOf(read, stored);
    if (difference !== undefined) this.fail(STREAM_CHECKER, id, `a reader is wrong: ${difference}`);
  }
}
