/**
 * Signal run: senders signal unique keys through the API, while the keys' jobs end in every way, an operator interferes,
 * and nodes, workers, requests and the store fail. checker.ts has the rule.
 *
 * Invariant: sim.SG4. After the faults have ended, every signal is answered, and every key comes to rest: no chain of
 * successors is endless.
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
import { SignalChecker } from "./checker.ts";
import { defineReceiver } from "./handler.ts";
import {
  type ACTIONS,
  type PlannedKey,
  type PlannedSender,
  readerOf,
  type Sending,
  type SignalPlan,
  signalPlanOf,
  textOfSignalPlan,
} from "./plan.ts";

/** The name of the checker of sim.SG1 to sim.SG3. */
export const SIGNAL_CHECKER = "signals";

const END_MS = HEAL_MS + 300_000;
const REQUEST_MS = 2_000;
/** Longer than an outbox entry waits to be told again, ms. */
const REST_MS = 40_000;
/** A job that reads what is left may miss its deadline, or expire. */
const LAST_SIGNALS = ["add", "stray", "add", "stray", "add", "stray"] as const;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export function runSignals(seed: number, lines: number, mutation?: Mutation): Promise<Verdict> {
  const plan = signalPlanOf(seed);
  return runWorld(
    { seed, lines, scenario: "signals", character: textOfSignalPlan(plan) },
    (random) => new World(plan, random, mutation),
  );
}

/** What one request sends. */
interface Request extends Pick<Sending, "route">, Pick<PlannedSender, "signal"> {
  readonly bodies: readonly string[];
}

class World extends WholeWorld {
  readonly observer = new SignalChecker(this.memory, {
    fail: (key, message) => this.fail(SIGNAL_CHECKER, key, message),
    note: (key, text) => this.note(key, text),
  });
  readonly #failures = this.random.fork("handlers");
  #sending = 0;

  constructor(
    protected override readonly plan: SignalPlan,
    random: Random,
    mutation: Mutation | undefined,
  ) {
    super(plan, random, mutation);
  }

  protected handlersOn(name: "local" | "remote", clock: Clock) {
    return [defineReceiver({
      name,
      clock,
      deadlines: this.plan.deadlines,
      fails: (share) => !this.isHealed && this.#failures.chance(share),
      onSignal: (signal, reception) => this.observer.received(signal, reception),
    })];
  }

  /** The ids of jobs are random, and a seed must repeat its trace. */
  protected override note(key: string | null, text: string): void {
    const named = (id: string) => `job ${this.observer.jobsOf(key!).indexOf(id) + 1}`;
    super.note(key, text.replace(/u[\w-]{43}@\w{20}/g, named));
  }

  async live(): Promise<void> {
    const { time, observer } = this;
    this.begin();
    for (const key of this.plan.keys) {
      key.senders.forEach((sender, at) => void this.#sendAll(key, sender, `${key.key}.${at}`));
      for (const { atMs, action } of key.actions) {
        time.after(atMs, () => void this.#act(key, action));
      }
    }
    await this.#comeToRest(HEAL_MS + LATE_MS_MAX, REST_MS);
    // What a job that has read none has left waits for the key's next submission.
    for (const [round, signal] of LAST_SIGNALS.entries()) {
      const sendings = [{ pauseMs: 0, count: 1, route: "job", repeatsAfterMs: undefined }] as const;
      for (const key of this.plan.keys) {
        if (!observer.owed.some((body) => body.startsWith(key.key))) continue;
        const last = { ...key, atMs: 0, program: readerOf(signal) };
        void this.#sendAll(last, { signal, sendings }, `${key.key}.last-${round}`);
      }
      if (this.#sending > 0) await this.#comeToRest(time.nowMs, REQUEST_MS);
    }
    observer.judge();
  }

  /** Until nothing has been busy for `restMs`, from `busyMs` on. */
  async #comeToRest(busyMs: number, restMs: number): Promise<void> {
    const { time, observer } = this;
    const isBusy = () => this.#sending > 0 || observer.unfinished !== undefined;
    await time.runUntil(() => {
      if (isBusy()) busyMs = Math.max(busyMs, time.nowMs);
      return this.failure !== null || time.nowMs > Math.min(END_MS, busyMs + restMs);
    });
    if (isBusy()) this.fail("liveness", null, `${observer.unfinished ?? "a sender"} doesn't end`); // (sim.SG4)
  }

  async #sendAll(planned: PlannedKey, { signal, sendings }: PlannedSender, sender: string) {
    const { time: clock, observer } = this;
    const { key } = planned;
    let number = 0;
    this.#sending++;
    await delay(planned.atMs, { clock });
    for (const { pauseMs, count, route, repeatsAfterMs } of sendings) {
      await delay(pauseMs, { clock });
      const all = Array.from({ length: count }, () => {
        const body = `${sender}/${++number}`;
        observer.sent(body, { key, sender, number });
        return body;
      });
      for (let bodies = all; bodies.length > 0;) {
        const statuses = await this.#send(planned, { route, signal, bodies });
        // A signal that is refused for good is not sent again.
        const answered = bodies.findIndex((_, at) => ![200, 202, 409].includes(statuses[at]!));
        bodies = answered < 0 ? [] : bodies.slice(answered);
        if (bodies.length > 0) await delay(100, { clock });
      }
      if (repeatsAfterMs === undefined) continue;
      const bodies = all.filter((body) => observer.isAcknowledged(body));
      if (bodies.length === 0) continue;
      clock.after(repeatsAfterMs, () => void this.#send(planned, { route, signal, bodies }));
    }
    this.#sending--;
  }

  /** The statuses of the first signals, as far as they are answered. */
  async #send(planned: PlannedKey, { route, signal, bodies }: Request): Promise<number[]> {
    const submissions = bodies.map((body) => ({
      job: { ...jobOf(planned), signal: { name: signal, body } },
      idempotencyKey: body,
    }));
    const statuses = route === "job"
      ? await this.#postJob(submissions[0]!)
      : await this.#postBatch({ submissions, serial: route === "serial batch" });
    this.note(planned.key, `${route} [${bodies}] is answered with [${statuses}]`);
    statuses.forEach((status, at) => {
      if (status < 300) this.observer.acknowledged(bodies[at]!);
      else if (![409, 429, 503, 504].includes(status)) {
        this.fail("outcome", planned.key, `${bodies[at]} gets a ${status}`);
      }
    });
    return statuses;
  }

  async #postJob({ job, idempotencyKey }: { job: object; idempotencyKey: string }) {
    const headers = { "content-type": "application/json", "idempotency-key": idempotencyKey };
    const init = { method: "POST", headers, body: JSON.stringify(job) };
    const connection = await this.balancer.open("/job", init, REQUEST_MS);
    connection?.close();
    return connection === undefined ? [] : [connection.status];
  }

  async #postBatch(batch: object): Promise<number[]> {
    const answer = await this.balancer
      .post<{ outcomes: { status: number }[] }>("/jobs/batch", JSON.stringify(batch), REQUEST_MS);
    return answer?.outcomes.map(({ status }) => status) ?? [];
  }

  async #act(planned: PlannedKey, action: typeof ACTIONS[number]): Promise<void> {
    const { key } = planned;
    const jobs = this.observer.jobsOf(key).slice(action === "cancel" ? -1 : -3);
    const id = jobs.length > 0 ? this.random.pick(jobs) : "none";
    const path = `/job/${encodeURIComponent(id)}`;
    const post = (to: string, body: unknown) =>
      this.balancer.post(to, JSON.stringify(body), REQUEST_MS);
    const submit = (rule: object) => post("/job", { ...jobOf(planned), unique: { key, ...rule } });
    const answer = await {
      "cancel": () => {
        this.observer.askedToCancel(id);
        return post("/jobs/cancel", { ids: [id] });
      },
      "retry": () => post(`${path}/retry`, {}),
      "retry from start": () => post(`${path}/retry`, { fromStart: true }),
      "purge": () => post("/jobs/purge", { ids: [id] }),
      "signal by id": () => {
        const body = `${key}/by id ${this.trace.length}-${this.random.int(0, 1e6)}`;
        this.observer.sent(body, { key, sender: body, number: 1, to: id });
        return post(`${path}/signal/add`, body);
      },
      "keep": () => submit({ onConflict: "keep" }),
      "delay": () => post("/job", { ...jobOf(planned), unique: { key }, delay: 300 }),
      "replace": () => submit({ onConflict: "replace" }),
      "queue-one": () => submit({ onConflict: "queue-one" }),
      "pause": () => post("/handlers/pause", { name: "local", for: 1_200 }),
      "window": () => submit({ window: 200 }),
    }[action]();
    this.note(key, `${action} (${id}) ${answer ? "is done" : "is refused or unanswered"}`);
  }
}

function jobOf({ key, isRemote, program, options }: PlannedKey): object {
  return { name: isRemote ? "remote" : "local", payload: program, unique: { key }, ...options };
}
