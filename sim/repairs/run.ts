/**
 * Repair run: workflows, fan-outs and flows fail at a provider, and an operator retries them, while nodes, workers,
 * requests and the store fail. provider.ts has the rules of effects, and completions.ts those of completions by hand.
 *
 * Invariants: sim.RE4. Once the provider has recovered and the faults have ended, retries finish every order, and leave
 * the inbox empty. sim.RE5. No retry starts an order before its time. sim.RE8. Each failure for good creates one job
 * of `onFailure`.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Mutation } from "../mutations/mutation.ts";
import { LATE_MS_MAX } from "../streams/balancer.ts";
import { HEAL_MS } from "../streams/plan.ts";
import { runWorld, WholeWorld } from "../streams/whole_world.ts";
import type { Verdict } from "../verdict.ts";
import type { Random } from "../world/random.ts";
import { Completions } from "./completions.ts";
import { COMPENSATE, defineHandlers, jobOf, REPORT } from "./handlers.ts";
import { Jobs } from "./jobs.ts";
import { Operator } from "./operator.ts";
import {
  effectsOf,
  type Flow,
  type Order,
  type RepairPlan,
  repairPlanOf,
  textOfRepairPlan,
  type Work,
} from "./plan.ts";
import { Provider, type Reports } from "./provider.ts";

/** The name of the checker of sim.RE1 to sim.RE8. */
export const REPAIR_CHECKER = "repairs";

/** Longer than an outbox entry waits to be told again, ms. */
const END_MS = HEAL_MS + 70_000;
const REQUEST_MS = 2_000;
/** Long enough for the other nodes to take over, ms. */
const CRASH_MS = 8_000;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export function runRepairs(seed: number, lines: number, mutation?: Mutation): Promise<Verdict> {
  const plan = repairPlanOf(seed);
  return runWorld(
    { seed, lines, scenario: "repairs", character: textOfRepairPlan(plan) },
    (random) => new World(plan, random, mutation),
  );
}

class World extends WholeWorld {
  readonly #reports: Reports = {
    fail: (name, message) => this.fail(REPAIR_CHECKER, orderOf(name), message),
    note: (name, text) => this.note(orderOf(name), text),
  };
  readonly #completions = new Completions(this.#reports);
  readonly observer = new Jobs(
    this.memory,
    this.#reports,
    (job, before) => this.#completions.changed(job, before),
  );
  readonly #provider = new Provider(() => this.time.nowMs, this.#reports);
  readonly #operator: Operator;
  #hasCrashed = false;

  constructor(
    protected override readonly plan: RepairPlan,
    random: Random,
    mutation: Mutation | undefined,
  ) {
    super(plan, random, mutation);
    this.#operator = new Operator({
      plan,
      random: random.fork("operator"),
      balancer: this.balancer,
      jobs: this.observer,
      provider: this.#provider,
      completions: this.#completions,
      reports: this.#reports,
      clock: this.time,
      crash: () => this.#crash(),
    });
  }

  /** Once in a run, because a new node is what costs most. */
  #crash(): void {
    const { time, random } = this;
    if (this.#hasCrashed || time.nowMs > HEAL_MS - CRASH_MS) return;
    this.#hasCrashed = true;
    this.strike({ kind: "crash", atMs: time.nowMs, forMs: CRASH_MS, victim: random.int(0, 5) });
  }

  protected handlersOn(where: "local" | "remote", clock: Clock) {
    return defineHandlers(where, { clock, provider: this.#provider, reports: this.plan.settles });
  }

  async live(): Promise<void> {
    this.begin();
    let isOver = false;
    void this.#operate().then(() => isOver = true);
    await this.time.runUntil(() => isOver || this.failure !== null);
  }

  async #operate(): Promise<void> {
    const { time: clock, plan, random } = this;
    const submitted = Promise.all(plan.orders.map((order) => this.#submit(order)));
    await delay(Math.min(...plan.orders.map(({ atMs }) => atMs)), { clock });
    for (let open; (open = await this.#openWork(submitted)) !== undefined;) {
      if (clock.nowMs > END_MS) return this.#reports.fail(open, `retries don't finish ${open}`); // (sim.RE4)
      await delay(random.int(1, this.isHealed ? 5_000 : plan.pauseMs), { clock });
      await this.#operator.repair();
    }
    for (const order of plan.orders) this.#judge(order);
    if (plan.settles) this.#judgeReports();
  }

  /** The name of something that is left to do. */
  async #openWork(submitted: Promise<unknown>): Promise<string | undefined> {
    const openJob = () =>
      this.plan.orders.find((order) => !this.#isDone(order))?.id ??
        this.observer.all.find(({ state }) => state.finishedAtMs === null)?.name;
    if (openJob() !== undefined) return openJob();
    await submitted;
    if (this.plan.loss > 0) await delay(LATE_MS_MAX, { clock: this.time });
    return openJob() ?? (await this.#operator.clearInbox() ? "the inbox" : undefined);
  }

  #isDone({ id, what }: Order): boolean {
    const hasCompleted = (id: string) => this.observer.get(id)?.state.state === "completed";
    if (!("jobs" in what)) return hasCompleted(id);
    return what.jobs.every(({ name }, at) =>
      hasCompleted(what.kind === "upfront" ? name : `${id}/j${at}`)
    );
  }

  #judge({ id, atMs, what, delayMs }: Order): void {
    const isCompensated = [...this.#operator.compensated].some((name) => orderOf(name) === id);
    const needed = "jobs" in what && isCompensated ? what.jobs.slice(1) : [what];
    for (const effect of needed.flatMap(effectsOf)) this.#provider.expectDone(effect);
    const job = this.observer.get(id)?.state;
    if (job?.attempts.some(({ startedAtMs }) => startedAtMs < job.createdAtMs + delayMs)) {
      this.#reports.fail(id, `it has started before ${atMs + delayMs}`); // (sim.RE5)
    }
  }

  /** (sim.RE8) */
  #judgeReports(): void {
    const jobsOf = (name: string) =>
      this.observer.all.filter(({ state }) => state.spec.name === name);
    const reported = jobsOf(REPORT).map(({ state }) => JSON.parse(state.spec.payload).id);
    for (const { id, name, failures } of jobsOf("local")) {
      const count = reported.filter((one) => one === id).length;
      if (count === failures) continue;
      this.#reports.fail(name, `${name} has ${count} jobs of onFailure for ${failures} failures`);
    }
  }

  async #submit({ id, atMs, what, delayMs, cancelAfterMs }: Order): Promise<void> {
    const { time: clock, balancer } = this;
    const [path, request] = "jobs" in what
      ? ["/flow", flowOf(what)]
      : ["/job", { ...requestOf(what), delay: delayMs }];
    await delay(atMs, { clock });
    for (;;) {
      const answer = await balancer.ask(path, JSON.stringify({ id, ...request }), REQUEST_MS);
      if (answer !== undefined && (answer.status < 300 || answer.status === 409)) break;
      await delay(200, { clock });
    }
    if (cancelAfterMs === undefined) return;
    await delay(cancelAfterMs, { clock });
    this.note(id, "operator: cancels it");
    await balancer.post("/jobs/cancel", JSON.stringify({ ids: [id] }), REQUEST_MS);
  }
}

function requestOf(work: Work): object {
  const { name, options } = jobOf(work);
  return { name, payload: work, ...options };
}

function flowOf({ kind, jobs }: Flow): object {
  const chain = jobs.map((work, at) => ({
    key: `j${at}`,
    job: requestOf(work),
    dependsOn: at === 0 ? [] : [`j${at - 1}`],
    ...kind === "upfront" && { jobId: work.name },
  }));
  if (kind !== "compensated") return { jobs: chain, upfront: kind === "upfront" };
  const dependsOn = ["j0", { key: "j1", onFailure: "compensate" }];
  return { jobs: [...chain, { key: "refund", job: { name: COMPENSATE }, dependsOn }] };
}

/** Null: the name belongs to no order. */
function orderOf(name: string): string | null {
  return /^order-\d+/.exec(name)?.[0] ?? null;
}
