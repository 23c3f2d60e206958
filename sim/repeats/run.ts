/**
 * Repeat run: clients repeat their submissions as spec/client-protocol.md says, while the jobs end, are purged or
 * displaced, and nodes, workers, requests and the store fail. checker.ts has the rule.
 *
 * Invariant: sim.RP3. Every call ends, and one with a generated id and the default retention ends as accepted.
 * @module
 */
import { defineJob } from "../../handler/define.ts";
import { delay } from "../../runtime/async.ts";
import type { Mutation } from "../mutations/mutation.ts";
import { HEAL_MS } from "../streams/plan.ts";
import { runWorld, WholeWorld } from "../streams/whole_world.ts";
import type { Verdict } from "../verdict.ts";
import type { Random } from "../world/random.ts";
import { RepeatChecker } from "./checker.ts";
import { type PlannedCall, type RepeatPlan, repeatPlanOf, textOfRepeatPlan } from "./plan.ts";

/** The name of the checker of sim.RP1 to sim.RP3. */
export const REPEAT_CHECKER = "repeats";

const END_MS = HEAL_MS + 120_000;
const REQUEST_MS = 2_000;
/** For late requests, and the jobs that are still to run, ms. */
const REST_MS = 5_000;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export function runRepeats(seed: number, lines: number, mutation?: Mutation): Promise<Verdict> {
  const plan = repeatPlanOf(seed);
  return runWorld(
    { seed, lines, scenario: "repeats", character: textOfRepeatPlan(plan) },
    (random) => new World(plan, random, mutation),
  );
}

interface Try {
  readonly number: number;
  readonly ageS: number;
}

interface Answer {
  readonly status: number;
  readonly isFinal: boolean;
}

class World extends WholeWorld {
  readonly observer = new RepeatChecker(this.memory, {
    fail: (call, message) => this.fail(REPEAT_CHECKER, call, message),
    created: (call, id) => {
      this.note(call, "gets a job");
      this.time.after(1, () => void this.#operate(call, id));
    },
  });

  constructor(
    protected override readonly plan: RepeatPlan,
    random: Random,
    mutation: Mutation | undefined,
  ) {
    super(plan, random, mutation);
  }

  protected handlersOn(name: "local" | "remote") {
    return [defineJob({ name, run: () => {} })];
  }

  async live(): Promise<void> {
    const { time, plan } = this;
    this.begin();
    let [open, busyMs] = [plan.calls.length, HEAL_MS];
    for (const call of plan.calls) void this.#call(call).then(() => open--);
    await time.runUntil(() => {
      if (open > 0) busyMs = Math.max(busyMs, time.nowMs);
      return this.failure !== null || time.nowMs > Math.min(END_MS, busyMs + REST_MS);
    });
    if (open > 0) this.fail("liveness", null, "a call doesn't end"); // (sim.RP3)
  }

  async #call(call: PlannedCall): Promise<void> {
    const { time: clock, observer } = this;
    const { name, kind } = call;
    await delay(call.atMs, { clock });
    let sinceMs: number | undefined;
    for (let number = 1;; number++) {
      const beganMs = clock.nowMs;
      const ageS = sinceMs === undefined ? 0 : Math.ceil((beganMs - sinceMs) / 1_000);
      if (kind.includes("id") && ageS > 0) observer.repeatedWithId(name, number);
      const got = await this.#send(call, { number, ageS });
      const answer = number > call.lostAnswers ? got : undefined;
      this.note(name, `${kind}, try ${number} after ${ageS} s: ${answer?.status ?? "no answer"}`);
      if (answer?.isFinal) return this.#judge(call, answer.status);
      if (answer === undefined || answer.status === 504) sinceMs ??= beganMs;
      await delay(call.pauseMs, { clock });
    }
  }

  #judge({ name, kind, hasNoRetention }: PlannedCall, status: number): void {
    const isGenerated = kind === "generated id";
    const isMade = isGenerated
      ? status !== 504
      : status === 202 && ["own id", "reject"].includes(kind);
    if (isMade) this.observer.accepted(name);
    const isUnknown = status === 504 && isGenerated && !hasNoRetention; // (sim.RP3)
    if (isUnknown || ![200, 202, 409, 504].includes(status)) {
      this.fail(REPEAT_CHECKER, name, `ends with ${status}`);
    }
  }

  async #send(call: PlannedCall, { number, ageS }: Try): Promise<Answer | undefined> {
    const { name, kind, route } = call;
    const job = jobOf(call, number);
    const age = { "retry-age": String(ageS) };
    if (kind === "flow") {
      return await this.#post("/flow", { jobs: [{ job }] }, { ...age, "idempotency-key": name });
    }
    const idempotencyKey = kind === "idempotency key" ? name : undefined;
    const token = kind.includes("id") ? undefined : name;
    if (route === "serial batch" && ageS === 0) {
      const batch = { serial: true, token, submissions: [{ job }] };
      return await this.#post("/jobs/batch", batch, { ...age, "batch-token": name });
    }
    if (route === "batch") {
      const batch = { submissions: [{ job, idempotencyKey, token }] };
      const answer = await this.#post("/jobs/batch", batch, age);
      if (answer?.status !== 400) return answer;
    }
    return await this.#post("/job", job, {
      ...age,
      ...(idempotencyKey && { "idempotency-key": idempotencyKey }),
      ...(token && { "batch-token": route === "serial batch" ? `${token}.0` : token }),
    });
  }

  async #post(path: string, body: object, headers: object): Promise<Answer | undefined> {
    const connection = await this.balancer.open(path, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(body),
    }, REQUEST_MS);
    if (connection === undefined) return undefined;
    const piece = await connection.read();
    connection.close();
    if (piece === undefined) return undefined;
    const whole = JSON.parse(new TextDecoder().decode(piece));
    const { status, problem } = whole.outcomes?.[0] ??
      { status: connection.status, problem: whole };
    return { status, isFinal: ![429, 503, 504].includes(status) || problem.repeatable === false };
  }

  async #operate(name: string, id: string): Promise<void> {
    const { fate } = this.plan.calls.find((call) => call.name === name)!;
    const path = `/job/${encodeURIComponent(id)}`;
    const post = (to: string, body: object) => this.#post(to, body, {});
    if (fate === "none") return;
    if (fate === "run now") await post("/jobs/run", { ids: [id] });
    else if (fate === "no retention") await post(`${path}/amend`, { retention: NO_RETENTION });
    else {
      await post("/jobs/cancel", { ids: [id] });
      await (fate === "purge" ? post(`${path}/purge`, {}) : post("/jobs/purge", { ids: [id] }));
    }
    this.note(name, `the operator has asked for: ${fate}`);
  }
}

const NO_RETENTION = { completed: 0, failed: 0 };

function jobOf(call: PlannedCall, number: number): object {
  const { name, kind, isRemote, delayMs, hasNoRetention, fate } = call;
  const key = `${isRemote} ${call.key}`;
  const options = {
    "generated id": { id: name.slice("call-".length).padStart(26, "0") },
    "own id": { id: name },
    "idempotency key": {},
    "own id and key": { id: name, unique: { key: name } },
    "flow": {},
    "reject": { unique: { key } },
    "keep": { unique: { key, onConflict: "keep" } },
    "replace": { unique: { key, onConflict: "replace" } },
    "queue-one": { unique: { key, onConflict: "queue-one" } },
    "displace": { unique: { key, onConflict: "keep", ifDelayed: "replace" } },
    "debounce": { debounce: { key, wait: 200 } },
    "throttle": { throttle: { key, every: 300 } },
  }[kind];
  const retention = fate === "run now" ? { completed: 0 } : NO_RETENTION;
  return {
    name: isRemote ? "remote" : "local",
    payload: name,
    // It isn't part of what an idempotency key compares.
    metadata: { try: String(number) },
    ...(kind !== "debounce" && kind !== "throttle" && { delay: delayMs }),
    ...(hasNoRetention && kind !== "flow" && { retention }),
    ...options,
  };
}
