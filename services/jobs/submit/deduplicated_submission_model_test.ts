/**
 * Properties of gated submissions: any number of them at a time, jobs that start, end and are cancelled in between,
 * clocks that go on, gatekeepers that are swept, over the real reducers.
 */
import assert from "node:assert/strict";
import type { DedupRule } from "../../../actors/unique/spec.ts";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { decodeJob } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import {
  HOLDER_CHECK_EVERY_MS,
  uniqueKeyBehaviour,
  type UniqueKeyEffect,
  uniqueKeyId,
} from "../../../actors/unique/behaviour.ts";
import { performUniqueKeys } from "../../../actors/unique/unique_key_driver.ts";
import { actorId, IdMaker } from "../../../runtime/ids.ts";
import { BufferedFeed } from "../../events/buffered_feed.ts";
import type { SubmitOutcome } from "../service.ts";
import { FakeSystem } from "../../../gateway/testing/fake_system.ts";
import { submitDeduplicated } from "./deduplicated_submission.ts";
import { plainJobBehaviour } from "../../../actors/job/testing/wiring.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../testing/wiring.ts";

type Action =
  /** So many submissions at once. */
  | { readonly kind: "submit"; readonly count: number }
  | { readonly kind: "pass"; readonly ms: number }
  /** What is due starts; a running one ends, well or not; the latest one is cancelled. */
  | { readonly kind: "start" | "end" | "fail" | "cancel" | "sweep" };

const actions: fc.Arbitrary<readonly Action[]> = fc.array(
  fc.oneof(
    {
      weight: 4,
      arbitrary: fc.record({
        kind: fc.constant("submit" as const),
        count: fc.integer({ min: 1, max: 4 }),
      }),
    },
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constant("pass" as const),
        ms: fc.oneof(fc.nat(3_000), fc.nat(120_000), fc.constant(2 * HOLDER_CHECK_EVERY_MS)),
      }),
    },
    {
      weight: 6,
      arbitrary: fc.record({
        kind: fc.constantFrom(
          ...["start" as const, "end" as const, "fail" as const],
          ...["cancel" as const, "sweep" as const],
        ),
      }),
    },
  ),
  { maxLength: 40 },
);

/** One key, and everything that ever had it. */
class World {
  readonly system = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(uniqueKeyBehaviour);
  /** Every job that was accepted, in order, and when. */
  readonly accepted: { readonly id: string; readonly atMs: number }[] = [];
  #submitted = 0;
  readonly #ids = new IdMaker((count) => new Uint8Array(count));

  constructor(private readonly gate: DedupRule) {}

  /** Does it; tells what came of submissions, with their payloads. */
  async act(action: Action): Promise<readonly { payload: string; outcome: SubmitOutcome }[]> {
    switch (action.kind) {
      case "submit":
        return await this.#submit(action.count);
      case "pass":
        this.system.nowMs += action.ms;
        return [];
      case "start":
        for (const [id] of await this.jobs()) await this.#tell(id, { kind: "start" });
        return [];
      case "end":
      case "fail":
        for (const [id, { running }] of await this.jobs()) {
          if (running) await this.#end(id, { token: running.token, ok: action.kind === "end" });
        }
        return [];
      case "cancel": {
        const latest = this.accepted.at(-1);
        if (latest !== undefined) await this.#tell(latest.id, { kind: "cancel" });
        return [];
      }
      case "sweep":
        await this.#sweep();
        return [];
    }
  }

  /** Every job that there is. */
  async jobs(): Promise<readonly (readonly [string, JobState])[]> {
    const snapshots = await this.system.readAll(this.accepted.map(({ id }) => actorId(id)));
    return snapshots.flatMap((one) => one ? [[one.id, decodeJob(one)] as const] : []);
  }

  async #submit(count: number) {
    const { system } = this;
    const deps = {
      ...PLAIN_SUBMISSIONS,
      system,
      clock: system.clock,
      ids: this.#ids,
      feed: new BufferedFeed({ boot: "boot-1" }),
      queues: plainQueueCache(),
    };
    return await Promise.all(Array.from({ length: count }, async () => {
      const payload = String(++this.#submitted);
      const spec = specOf({ payload, runAtMs: system.nowMs + this.#submitted % 2_000 });
      const outcome = await submitDeduplicated(deps, spec, this.gate);
      if (outcome.kind === "accepted") {
        this.accepted.push({ id: outcome.record.id, atMs: system.nowMs });
      }
      return { payload, outcome };
    }));
  }

  /** The gatekeeper is woken if it is time, told what it asks, and swept if it is not needed. */
  async #sweep(): Promise<void> {
    const id = this.#keeper;
    if (id === undefined) return;
    const { wakeAtMs = null } = (await this.system.read(id))?.index ?? {};
    if (wakeAtMs !== null && wakeAtMs <= this.system.nowMs) {
      this.system.ref("unique", id).tell({ kind: "wake" });
      await this.deliver();
    }
    const { expireAtMs = null } = (await this.system.read(id))?.index ?? {};
    if (expireAtMs !== null && expireAtMs <= this.system.nowMs) this.system.remove(id);
  }

  get #keeper() {
    const [hash] = this.accepted[0]?.id.split("@") ?? [];
    return hash === undefined ? undefined : uniqueKeyId(hash);
  }

  /** Performs what the gatekeeper has asked for, and what that leads to. */
  async deliver(): Promise<void> {
    const { system } = this;
    const id = this.#keeper;
    const keeper = id && await system.read(id);
    if (id === undefined || keeper === undefined) return;
    const { read } = system;
    const perform = performUniqueKeys({
      read: (id) => read.call(system, id),
      send: (_, message) => void system.ref("unique", id).tell(message),
      sendToJob: (job, message, settle) =>
        void system.ref<JobMessage, JobReply>("job", job).ask(message).then((outcome) =>
          settle(
            outcome.kind === "replied"
              ? { ...outcome, kind: "handled" }
              : { kind: outcome.kind === "missing" ? "missing" : "busy" },
          )
        ),
    });
    while (system.effects.length > 0) {
      for (const effect of system.effects.splice(0)) {
        const { kind } = effect as { kind: string };
        if (KEEPERS.has(kind)) perform(effect as UniqueKeyEffect, keeper);
      }
      for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    }
  }

  /** Whoever watches jobs of the key hears of all that are over. */
  async tellEnds(): Promise<void> {
    const id = this.#keeper;
    for (const [jobId, { finishedAtMs }] of await this.jobs()) {
      if (finishedAtMs !== null) this.system.ref("unique", id!).tell({ kind: "job-over", jobId });
    }
    await this.deliver();
  }

  async #tell(id: string, message: JobMessage): Promise<void> {
    await this.system.ref<JobMessage, unknown>("job", actorId(id)).ask(message);
  }

  #end(id: string, { token, ok }: { token: string; ok: boolean }): Promise<void> {
    const error = { name: "Error", message: "as told" };
    const outcome = ok
      ? { kind: "ok", result: "null" } as const
      : { kind: "error", error, retryable: false } as const;
    return this.#tell(id, { kind: "ended", token, outcome });
  }
}

const RUNS = { numRuns: 300 };
/** Effects of gatekeepers, among those of jobs. */
const KEEPERS: ReadonlySet<string> = new Set(["look", "watch", "free"]);

Deno.test("a unique key has one job, and a second only behind one that is stopping (unique.Q1, unique.Q11)", async () => {
  const conflicts = fc.constantFrom("reject" as const, "keep" as const, "replace" as const);
  await fc.assert(
    fc.property(conflicts, actions, async (onConflict, list) => {
      const world = new World({ mode: "unique", key: "k", windowMs: null, onConflict });
      for (const action of list) {
        const holds = ([, job]: readonly [string, JobState]) =>
          job.finishedAtMs === null && !job.running?.cancelling;
        const wasFree = !(await world.jobs()).some(holds);
        const outcomes = await world.act(action);
        await world.tellEnds();
        const jobs = await world.jobs();
        const open = jobs.filter(holds);
        assert.ok(open.length <= 1, `${open.length} jobs of one key`);
        const isStopping = jobs.some(([, job]) => job.running?.cancelling);
        assert.ok(open.every(([, job]) => (job.waiting === "key") === isStopping));
        if (action.kind !== "submit") continue;
        const accepted = outcomes.filter(({ outcome }) => outcome.kind === "accepted");
        assert.equal(accepted.length, wasFree ? 1 : 0);
        const [[id, job] = ["", undefined]] = open;
        for (const { outcome } of outcomes) {
          assert.equal("record" in outcome ? outcome.record.id : outcome.id, id);
        }
        const merged = outcomes.filter(({ outcome }) => outcome.kind === "merged");
        const payloads = (merged.length > 0 ? merged : accepted).map(({ payload }) => payload);
        if (payloads.length > 0) assert.ok(payloads.includes(job?.spec.payload ?? ""));
      }
    }),
    RUNS,
  );
});

Deno.test("queue-one has one job run and one wait, of the last submission, until the other is over (unique.Q1, unique.Q6)", async () => {
  await fc.assert(
    fc.property(actions, fc.boolean(), async (list, isTold) => {
      const world = new World({
        mode: "unique",
        key: "k",
        windowMs: null,
        onConflict: "queue-one",
      });
      for (const action of list) {
        const outcomes = await world.act(action);
        if (isTold) await world.tellEnds();
        const open = (await world.jobs()).filter(([, job]) => job.finishedAtMs === null);
        const waiting = open.filter(([, job]) => job.waiting === "key");
        assert.ok(open.length - waiting.length <= 1 && waiting.length <= 1);
        if (isTold && open.length === 1) assert.equal(waiting.length, 0, "nobody frees it");
        if (action.kind !== "submit") continue;
        assert.ok(outcomes.every(({ outcome }) => "record" in outcome));
        const [, last] = open.at(-1)!;
        assert.ok(outcomes.some(({ payload }) => payload === last.spec.payload));
      }
      world.system.nowMs += HOLDER_CHECK_EVERY_MS;
      // What was told to nobody is asked for.
      for (const kind of ["end", "sweep"] as const) await world.act({ kind });
      assert.ok((await world.jobs()).every(([, job]) => job.waiting === null));
    }),
    RUNS,
  );
});

Deno.test("a window's jobs are accepted a window apart, unless the one before failed or was cancelled (unique.Q1)", async () => {
  const windowMs = 60_000;
  await fc.assert(
    fc.property(actions, async (list) => {
      const world = new World({ mode: "unique", key: "k", windowMs, onConflict: "reject" });
      for (const action of list) {
        const before = new Map(await world.jobs());
        const known = world.accepted.length;
        const outcomes = await world.act(action);
        await world.tellEnds();
        const last = world.accepted[known - 1];
        const nowMs = world.system.nowMs;
        const { state, running, waiting } = last && before.get(last.id) || {};
        const isHeld = last !== undefined && (nowMs < last.atMs + windowMs || waiting === "key") &&
          state !== "failed" && state !== "cancelled" && !running?.cancelling;
        const made = world.accepted.length - known;
        assert.equal(made, outcomes.length > 0 && !isHeld ? 1 : 0);
      }
    }),
    RUNS,
  );
});

Deno.test("a debounce has one job before its start, of the last submission, due by its rule (unique.Q2)", async () => {
  const gate: DedupRule = { mode: "debounce", key: "k", waitMs: 5_000, maxWaitMs: 9_000 };
  await fc.assert(
    fc.property(actions, async (list) => {
      const world = new World(gate);
      for (const action of list) {
        const outcomes = await world.act(action);
        const untouched = (await world.jobs()).filter(([, job]) =>
          job.startedAtMs === null && job.finishedAtMs === null
        );
        assert.ok(untouched.length <= 1);
        if (action.kind !== "submit") continue;
        const [[, job] = ["", undefined]] = untouched;
        assert.ok(outcomes.some(({ payload }) => payload === job?.spec.payload));
        const { nowMs } = world.system;
        const dueAtMs = Math.min(nowMs + 5_000, (job?.createdAtMs ?? 0) + 9_000);
        assert.equal(job?.runAtMs, dueAtMs);
      }
    }),
    RUNS,
  );
});

Deno.test("a throttle's runs are due a period apart, and the last submission is among them (unique.Q2, unique.Q3)", async () => {
  const everyMs = 60_000;
  await fc.assert(
    fc.property(actions, async (list) => {
      const world = new World({ mode: "throttle", key: "k", everyMs });
      for (const action of list) {
        const outcomes = await world.act(action);
        const jobs = await world.jobs();
        const due = jobs.filter(([, job]) => job.state !== "cancelled").map(([, job]) =>
          job.runAtMs
        )
          .sort((one, other) => one - other);
        due.forEach((ms, at) => assert.ok(at === 0 || ms - due[at - 1]! >= everyMs, `${due}`));
        if (action.kind !== "submit") continue;
        const latest = jobs.at(-1)?.[1];
        assert.ok(outcomes.some(({ payload }) => payload === latest?.spec.payload));
      }
    }),
    RUNS,
  );
});
