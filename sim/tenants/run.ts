/**
 * Tenant run: tenants have jobs in several queues, and an operator changes their limits through the API, while nodes,
 * workers, requests and the store fail. checker.ts has the rule.
 *
 * Invariant: sim.TL4. After the faults have ended, every job ends, also a parent whose tenant has a concurrency of 1.
 * @module
 */
import { isLimited, type RunLimits } from "../../actors/limiter/limits.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Mutation } from "../mutations/mutation.ts";
import { LATE_MS_MAX } from "../streams/balancer.ts";
import { HEAL_MS } from "../streams/plan.ts";
import { runWorld, WholeWorld } from "../streams/whole_world.ts";
import type { Verdict } from "../verdict.ts";
import type { Random } from "../world/random.ts";
import { judge } from "./checker.ts";
import { defineWorker } from "./handler.ts";
import { History, type Span } from "./history.ts";
import { KnownLimits } from "./known_limits.ts";
import {
  type Burst,
  type PlannedSetting,
  type TenantPlan,
  tenantPlanOf,
  textOfTenantPlan,
} from "./plan.ts";

/** The name of the checker of sim.TL1 to sim.TL3. */
export const TENANT_CHECKER = "tenants";

const END_MS = HEAL_MS + 400_000;
const REQUEST_MS = 2_000;
const AGAIN_MS = 100;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export function runTenants(seed: number, lines: number, mutation?: Mutation): Promise<Verdict> {
  const plan = tenantPlanOf(seed);
  return runWorld(
    { seed, lines, scenario: "tenants", character: textOfTenantPlan(plan) },
    (random) => new World(plan, random, mutation),
  );
}

class World extends WholeWorld {
  readonly observer = new History(this.memory, this.time);
  readonly #faults: readonly Span[];
  readonly #limits: KnownLimits;

  constructor(
    protected override readonly plan: TenantPlan,
    random: Random,
    mutation: Mutation | undefined,
  ) {
    super(plan, random, mutation);
    this.#faults = plan.faults.filter(({ kind }) => !kind.endsWith("worker"))
      .map(({ atMs, forMs }) => ({ fromMs: atMs, toMs: atMs + forMs }))
      .sort((one, other) => one.fromMs - other.fromMs);
    this.#limits = new KnownLimits(this.#faults);
  }

  protected handlersOn(name: "local" | "remote", clock: Clock) {
    const onWork = (id: string, process: object) => {
      const { tenant, queue } = this.observer.jobs.get(id)!;
      this.note(tenant ?? id, `${id} works in ${queue}, ${name}`);
      return this.observer.work(id, process);
    };
    return [defineWorker({ name, clock, onWork })];
  }

  async live(): Promise<void> {
    const { time, plan, observer: history } = this;
    this.begin();
    let isAsking = true;
    void Promise.all([
      ...plan.queues.map(({ name, perKey, ...limits }) =>
        this.#insist("PUT", `/queue/${name}`, { ...bodyOf(limits), perKey })
      ),
      ...plan.settings.map((setting) => this.#change(setting)),
      ...plan.bursts.map((burst) => this.#submit(burst)),
    ]).then(() => isAsking = false);
    const isBusy = () => isAsking || history.unfinished !== undefined;
    await time.runUntil(() => this.failure !== null || time.nowMs > END_MS || !isBusy());
    judge({
      plan,
      history,
      limits: this.#limits,
      endMs: time.nowMs,
      fail: (subject, message) => this.fail(TENANT_CHECKER, subject, message),
      note: (tenant, text) => this.note(tenant, text),
    });
    const job = history.unfinished;
    if (isBusy()) this.fail("liveness", null, `${job?.id ?? "a request"} doesn't end`); // (sim.TL4)
  }

  async #change({ tenant, changes }: PlannedSetting): Promise<void> {
    const { time } = this;
    const path = tenant === null ? "/tenants" : `/tenant/${tenant}`;
    for (const { atMs, limits } of changes) {
      await this.#pass(atMs - time.nowMs);
      const answered = this.#limits.asked(tenant, limits, time.nowMs);
      const body = isLimited(limits) ? bodyOf(limits) : undefined;
      const tries = await this.#insist(body ? "PUT" : "DELETE", path, body);
      answered(time.nowMs);
      this.note(tenant, `has the limits ${JSON.stringify(limits)}`);
      // A try without an answer could still undo the next change.
      if (tries > 1) await this.#outlastFaults();
    }
  }

  async #outlastFaults(): Promise<void> {
    const untilMs = this.#faults.reduce(
      (ms, { fromMs, toMs }) => fromMs < ms ? Math.max(ms, toMs + LATE_MS_MAX) : ms,
      this.time.nowMs + LATE_MS_MAX,
    );
    await this.#pass(untilMs - this.time.nowMs);
  }

  /** Repeats a request until it succeeds, and returns the number of tries. */
  async #insist(method: string, path: string, body: object | undefined): Promise<number> {
    const headers = { "content-type": "application/json" };
    const init = { method, ...(body && { headers, body: JSON.stringify(body) }) };
    for (let tries = 1;; tries++) {
      const connection = await this.balancer.open(path, init, REQUEST_MS);
      connection?.close();
      const status = connection?.status ?? 504;
      if (status < 300) return tries;
      if (![409, 429, 503, 504].includes(status)) {
        this.fail("outcome", null, `${method} ${path} gets a ${status}`);
      }
      await this.#pass(AGAIN_MS);
    }
  }

  async #submit({ atMs, jobs }: Burst): Promise<void> {
    await this.#pass(atMs);
    const batch = JSON.stringify({ submissions: jobs.map((job) => ({ job })) });
    while (jobs.some(({ id }) => !this.observer.jobs.has(id))) {
      await this.balancer.post("/jobs/batch", batch, REQUEST_MS);
      await this.#pass(AGAIN_MS);
    }
  }

  #pass(ms: number): Promise<void> {
    return delay(Math.max(0, ms), { clock: this.time });
  }
}

function bodyOf({ concurrency, rate }: RunLimits) {
  return { concurrency, rate: rate && { limit: rate.limit, per: `${rate.perMs}ms` } };
}
