import { actorId, type InstanceId } from "../../runtime/ids.ts";
import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import type { AttemptOutcome } from "./attempt/attempt.ts";
import type { Submission } from "./submitting/submission.ts";
import { decodeJob, draftOfJob, newJob } from "./codec.ts";
import { isExpired } from "./deadlines/expiry.ts";
import type { JobMessage } from "./messages.ts";
import { contextOf, jobIn, NOW_MS, specOf, TOKEN } from "./testing/samples.ts";
import { JOB_STATES, type JobState, type JobStateName } from "./state.ts";
import { NO_WAITS } from "./waits/state.ts";
import { plainJobBehaviour } from "./testing/wiring.ts";

/** Dismissing changes no state: tests/node/failures_test.ts has it. */
type Kind = Exclude<JobMessage["kind"], "dismiss" | "restore">;

const behaviour = plainJobBehaviour();

/**
 * Every state × every message. A cell is `next state · reply · effects`; `=` means the same object. The samples:
 * pending is due, scheduled and retrying are not due yet, running is on this node with TOKEN.
 */
const UNDO = { id: actorId("other"), job: { payload: "1" } } as Submission;
const MESSAGES: Record<Kind, JobMessage> = {
  "start": { kind: "start" },
  "overdue": { kind: "overdue" },
  "ended": { kind: "ended", token: TOKEN, outcome: { kind: "ok", result: "7" } },
  "ended-submitting": {
    kind: "ended-submitting",
    token: TOKEN,
    outcome: { kind: "ok", result: "7", submissions: [] },
  },
  "commit-start": { kind: "commit-start", token: TOKEN },
  "progress": { kind: "progress", token: TOKEN, percent: 40 },
  "news": { kind: "news", token: TOKEN, news: { status: "1" } },
  "checkpoint": { kind: "checkpoint", token: TOKEN, value: '{"at":3}' },
  "adopted": { kind: "adopted" },
  "deadline": { kind: "deadline", atMs: NOW_MS },
  "handler-known": { kind: "handler-known" },
  "cancel": { kind: "cancel" },
  "revoke": { kind: "revoke" },
  "complete": { kind: "complete", result: "7", ifRead: jobIn("pending") },
  "retry": { kind: "retry" },
  "copy-history": { kind: "copy-history", ifVersion: 1, lines: ["[]"] },
  "rerun": { kind: "rerun", ifVersion: 1, waits: NO_WAITS, lines: [], begun: undefined },
  "run-now": { kind: "run-now" },
  "hurry": { kind: "hurry" },
  "supersede": { kind: "supersede", spec: specOf() },
  "update": { kind: "update", changes: { priority: 9 } },
  "purge": { kind: "purge" },
  "forget-parent": { kind: "forget-parent", key: "a" },
  "observe": { kind: "observe", observer: actorId("key@unique") },
  "key-free": { kind: "key-free" },
  "schedule-free": { kind: "schedule-free" },
  "join-flow": { kind: "join-flow", flow: "f", node: 0, queue: "another", handlers: null },
  "release": { kind: "release", flow: "f" },
  "await-flow": { kind: "await-flow", flow: "f" },
  "follow": { kind: "follow", follower: actorId("f/next"), finishedAtMs: null },
  "parents-ended": { kind: "parents-ended", ifAfterParentsMs: 0 },
  "amend": { kind: "amend", amendment: { status: "1" } },
  "your-turn": { kind: "your-turn", ticket: "t" },
  "supervise": { kind: "supervise", token: "another", node: contextOf() },
  "wait": { kind: "wait", token: TOKEN, report: { known: 0, begin: [], awaited: [] }, steps: 0 },
  "items": { kind: "items", token: TOKEN, batch: "a", page: 0, line: "[]" },
  "children-ended": { kind: "children-ended", ends: [{ jobId: "other", state: "completed" }] },
  "fill": { kind: "fill", base: actorId("other"), created: 0, payloads: ["1"], endsPage: true },
  "pace": { kind: "pace", pace: "go" },
  "judged": { kind: "judged", handled: false },
  "holds-below": { kind: "holds-below", child: actorId("other") },
  "give-up": { kind: "give-up" },
  "end-deferred": { kind: "end-deferred", sinceMs: 1 },
  "correct-call": { kind: "correct-call", child: actorId("other"), result: "1", heldSinceMs: 1 },
  "children-stopped": { kind: "children-stopped", ids: [actorId("other")], version: 1 },
  "hold-children": { kind: "hold-children" },
  "go-ahead": { kind: "go-ahead", ticket: "other" },
  "repair-items": {
    kind: "repair-items",
    batch: "3f",
    created: 0,
    page: 0,
    pageStart: 0,
    completed: [],
    copied: 0,
    again: [],
    oldBytes: 0,
  },
  "collect": { kind: "collect", items: [{ payload: "1" }], options: [], receipts: [] },
  "drop-journals": { kind: "drop-journals", streams: ["items-a-0"] },
  "cursor": { kind: "cursor", token: TOKEN, cursor: { name: "import", turn: 1, value: "3" } },
  "emit": {
    kind: "emit",
    token: TOKEN,
    report: { first: 1, entries: [{ name: "answer", turn: 1, value: '"Hi"' }] },
  },
  "emitted-step": { kind: "emitted-step", token: TOKEN, step: "answer", last: 1, line: "[]" },
  "undoable": { kind: "undoable", token: TOKEN, step: ["book", 1, 1], child: UNDO },
  "undo-next": { kind: "undo-next", run: undefined, line: 1, child: UNDO, history: undefined },
  "signal": { kind: "signal", name: "go", body: "null" },
  "drop-signals": { kind: "drop-signals", name: "go" },
  "key-signals": {
    kind: "key-signals",
    signals: [{ name: "go", body: "null", receipt: undefined }],
    since: 0,
    submission: '[4,null,{"n":"work"}]',
    submittedAtMs: 0,
  },
  "passed-on": { kind: "passed-on", successor: actorId("other") },
};
const IGNORED = "= · done ·";
const REFUSED = "= · refused ·";
const DECLINED = "= · refused ·";
const TABLE: Record<JobStateName, Record<Kind, string>> = {
  scheduled: {
    "start": DECLINED,
    "overdue": IGNORED,
    "ended": IGNORED,
    "ended-submitting": IGNORED,
    "commit-start": REFUSED,
    "progress": REFUSED,
    "news": REFUSED,
    "checkpoint": REFUSED,
    "adopted": IGNORED,
    "deadline": IGNORED,
    "handler-known": IGNORED,
    "cancel": "cancelled · done · changed",
    "give-up": "cancelled · done · changed",
    "revoke": "cancelled · done · changed",
    "complete": "completed · done · changed",
    "retry": REFUSED,
    "rerun": "pending · done · changed",
    "run-now": "pending · done · changed",
    "hurry": "pending · done · changed",
    "supersede": "pending · done · changed",
    "update": "scheduled · done · changed",
    "purge": REFUSED,
    "forget-parent": IGNORED,
    "observe": "scheduled · done · changed",
    "key-free": IGNORED,
    "schedule-free": IGNORED,
    "join-flow": REFUSED,
    "release": IGNORED,
    "await-flow": IGNORED,
    "follow": "scheduled · done · changed",
    "parents-ended": IGNORED,
    "amend": "scheduled · done · changed",
    "your-turn": REFUSED,
    "supervise": REFUSED,
    "wait": REFUSED,
    "items": REFUSED,
    "cursor": REFUSED,
    "emit": REFUSED,
    "emitted-step": REFUSED,
    "undoable": REFUSED,
    "undo-next": IGNORED,
    "children-ended": IGNORED,
    "fill": IGNORED,
    "repair-items": IGNORED,
    "pace": IGNORED,
    "judged": IGNORED,
    "holds-below": IGNORED,
    "end-deferred": IGNORED,
    "correct-call": REFUSED,
    "children-stopped": IGNORED,
    "hold-children": REFUSED,
    "go-ahead": REFUSED,
    "collect": IGNORED,
    "drop-journals": "scheduled · done ·",
    "copy-history": "scheduled · done ·",
    "signal": "scheduled · done ·",
    "drop-signals": "= · done ·",
    "key-signals": "scheduled · done ·",
    "passed-on": IGNORED,
  },
  pending: {
    "start": "running · done · run changed",
    "overdue": IGNORED,
    "ended": IGNORED,
    "ended-submitting": IGNORED,
    "commit-start": REFUSED,
    "progress": REFUSED,
    "news": REFUSED,
    "checkpoint": REFUSED,
    "adopted": IGNORED,
    "deadline": IGNORED,
    "handler-known": IGNORED,
    "cancel": "cancelled · done · changed",
    "give-up": "cancelled · done · changed",
    "revoke": "cancelled · done · changed",
    "complete": "completed · done · changed",
    "retry": REFUSED,
    "rerun": "pending · done · changed",
    "run-now": IGNORED,
    "hurry": IGNORED,
    "supersede": "pending · done · changed",
    "update": "pending · done · changed",
    "purge": REFUSED,
    "forget-parent": IGNORED,
    "observe": "pending · done · changed",
    "key-free": IGNORED,
    "schedule-free": IGNORED,
    "join-flow": REFUSED,
    "release": IGNORED,
    "await-flow": IGNORED,
    "follow": "pending · done · changed",
    "parents-ended": IGNORED,
    "amend": "pending · done · changed",
    "your-turn": REFUSED,
    "supervise": REFUSED,
    "wait": REFUSED,
    "items": REFUSED,
    "cursor": REFUSED,
    "emit": REFUSED,
    "emitted-step": REFUSED,
    "undoable": REFUSED,
    "undo-next": IGNORED,
    "children-ended": IGNORED,
    "fill": IGNORED,
    "repair-items": IGNORED,
    "pace": IGNORED,
    "judged": IGNORED,
    "holds-below": IGNORED,
    "end-deferred": IGNORED,
    "correct-call": REFUSED,
    "children-stopped": IGNORED,
    "hold-children": REFUSED,
    "go-ahead": REFUSED,
    "collect": IGNORED,
    "drop-journals": "pending · done ·",
    "copy-history": "pending · done ·",
    "signal": "pending · done ·",
    "drop-signals": "= · done ·",
    "key-signals": "pending · done ·",
    "passed-on": IGNORED,
  },
  running: {
    "start": DECLINED,
    "overdue": IGNORED,
    "ended": "completed · done · changed",
    "ended-submitting": "completed · done · changed",
    "commit-start": IGNORED,
    "progress": "running · done · changed",
    "news": "running · done · changed",
    "checkpoint": "running · done · changed",
    "adopted": IGNORED + " confirm",
    "deadline": IGNORED,
    "handler-known": IGNORED,
    "cancel": "running · stopping · abort changed",
    "give-up": "running · stopping · abort changed",
    "revoke": IGNORED,
    "complete": REFUSED,
    "retry": REFUSED,
    "rerun": REFUSED,
    "run-now": REFUSED,
    "hurry": REFUSED,
    "supersede": REFUSED,
    "update": REFUSED,
    "purge": REFUSED,
    "forget-parent": IGNORED,
    "observe": "running · done · changed",
    "key-free": IGNORED,
    "schedule-free": IGNORED,
    "join-flow": REFUSED,
    "release": IGNORED,
    "await-flow": IGNORED,
    "follow": "running · done · changed",
    "parents-ended": IGNORED,
    "amend": "running · done · changed",
    "your-turn": REFUSED,
    "supervise": REFUSED,
    "wait": IGNORED,
    "items": "running · done ·",
    "cursor": "running · done ·",
    "emit": "running · done · changed",
    "emitted-step": "= · done ·",
    "undoable": "running · done ·",
    "undo-next": IGNORED,
    "children-ended": IGNORED,
    "fill": IGNORED,
    "repair-items": IGNORED,
    "pace": IGNORED,
    "judged": IGNORED,
    "holds-below": IGNORED,
    "end-deferred": IGNORED,
    "correct-call": REFUSED,
    "children-stopped": IGNORED,
    "hold-children": REFUSED,
    "go-ahead": REFUSED,
    "collect": IGNORED,
    "drop-journals": "running · done ·",
    "copy-history": REFUSED,
    "signal": "running · done ·",
    "drop-signals": "= · done ·",
    "key-signals": "running · done ·",
    "passed-on": IGNORED,
  },
  retrying: {
    "start": DECLINED,
    "overdue": IGNORED,
    "ended": IGNORED,
    "ended-submitting": IGNORED,
    "commit-start": REFUSED,
    "progress": REFUSED,
    "news": REFUSED,
    "checkpoint": REFUSED,
    "adopted": IGNORED,
    "deadline": IGNORED,
    "handler-known": IGNORED,
    "cancel": "cancelled · done · changed",
    "give-up": "cancelled · done · changed",
    "revoke": IGNORED,
    "complete": "completed · done · changed",
    "retry": REFUSED,
    "rerun": "pending · done · changed",
    "run-now": "pending · done · changed",
    "hurry": "pending · done · changed",
    "supersede": REFUSED,
    "update": "retrying · done · changed",
    "purge": REFUSED,
    "forget-parent": IGNORED,
    "observe": "retrying · done · changed",
    "key-free": IGNORED,
    "schedule-free": IGNORED,
    "join-flow": REFUSED,
    "release": IGNORED,
    "await-flow": IGNORED,
    "follow": "retrying · done · changed",
    "parents-ended": IGNORED,
    "amend": "retrying · done · changed",
    "your-turn": REFUSED,
    "supervise": REFUSED,
    "wait": REFUSED,
    "items": REFUSED,
    "cursor": REFUSED,
    "emit": REFUSED,
    "emitted-step": REFUSED,
    "undoable": REFUSED,
    "undo-next": IGNORED,
    "children-ended": IGNORED,
    "fill": IGNORED,
    "repair-items": IGNORED,
    "pace": IGNORED,
    "judged": IGNORED,
    "holds-below": IGNORED,
    "end-deferred": IGNORED,
    "correct-call": REFUSED,
    "children-stopped": IGNORED,
    "hold-children": REFUSED,
    "go-ahead": REFUSED,
    "collect": IGNORED,
    "drop-journals": "retrying · done ·",
    "copy-history": "retrying · done ·",
    "signal": "retrying · done ·",
    "drop-signals": "= · done ·",
    "key-signals": "retrying · done ·",
    "passed-on": IGNORED,
  },
  completed: finishedRow("completed", REFUSED),
  failed: finishedRow("failed", "pending · done · changed"),
  cancelled: finishedRow("cancelled", "pending · done · changed"),
};

function finishedRow(state: JobStateName, retry: string): Record<Kind, string> {
  return {
    "start": DECLINED,
    "overdue": IGNORED,
    "ended": IGNORED,
    "ended-submitting": IGNORED,
    "commit-start": REFUSED,
    "progress": REFUSED,
    "news": REFUSED,
    "checkpoint": REFUSED,
    "adopted": IGNORED,
    "deadline": IGNORED,
    "handler-known": IGNORED,
    "cancel": REFUSED,
    "give-up": IGNORED,
    "revoke": IGNORED,
    "complete": state === "failed" ? "completed · done · changed" : REFUSED,
    "retry": retry,
    "rerun": "pending · done · changed",
    "run-now": REFUSED,
    "hurry": REFUSED,
    "supersede": REFUSED,
    "update": REFUSED,
    "purge": `${state} · done ·`,
    "forget-parent": IGNORED,
    "observe": REFUSED,
    "key-free": IGNORED,
    "schedule-free": IGNORED,
    "join-flow": REFUSED,
    "release": IGNORED,
    "await-flow": IGNORED,
    "follow": REFUSED,
    "parents-ended": IGNORED,
    "amend": `${state} · done · changed`,
    "your-turn": REFUSED,
    "supervise": REFUSED,
    "wait": REFUSED,
    "items": REFUSED,
    "cursor": REFUSED,
    "emit": REFUSED,
    "emitted-step": REFUSED,
    "undoable": REFUSED,
    "undo-next": IGNORED,
    "children-ended": IGNORED,
    "fill": IGNORED,
    "repair-items": IGNORED,
    "pace": IGNORED,
    "judged": IGNORED,
    "holds-below": IGNORED,
    "end-deferred": IGNORED,
    "correct-call": REFUSED,
    "children-stopped": IGNORED,
    "hold-children": REFUSED,
    "go-ahead": REFUSED,
    "collect": IGNORED,
    "drop-journals": `${state} · done ·`,
    "copy-history": `${state} · done ·`,
    "signal": REFUSED,
    "drop-signals": "= · done ·",
    "key-signals": REFUSED,
    "passed-on": IGNORED,
  };
}

function cell(job: JobState, message: JobMessage): string {
  const { state, reply, effects } = behaviour.receive(job, message, contextOf());
  const next = state === job ? "=" : state.state;
  return `${next} · ${reply?.kind} · ${effects.map((effect) => effect.kind).join(" ")}`.trim();
}

for (const state of JOB_STATES) {
  Deno.test(`jobBehaviour() answers every message when the job is ${state}`, () => {
    const row = Object.values(MESSAGES)
      .map((message) => "ifRead" in message ? { ...message, ifRead: jobIn(state) } : message)
      .map((message) => [message.kind, cell(jobIn(state), message)]);
    assert.deepEqual(Object.fromEntries(row), TABLE[state]);
  });
}

Deno.test("jobBehaviour() refuses a rerun that was planned for another version", () => {
  const outdated = { ...MESSAGES.rerun, ifVersion: 0 } as JobMessage;
  assert.equal(cell(jobIn("completed"), outdated), REFUSED);
});

Deno.test("jobBehaviour() keeps exactly running jobs in memory, and adopts them by their label", () => {
  for (const state of JOB_STATES) {
    const job = jobIn(state);
    assert.equal(behaviour.resident!(job), state === "running");
    const { label } = behaviour.adopts ?? { label: "" };
    assert.equal(behaviour.encode(job).index.labels.includes(label), state === "running");
  }
});

Deno.test("jobBehaviour() turns a wake-up into a start in the lane with capacity", () => {
  const wake = behaviour.wakes?.wake(actorId("job-1"), "job/mail");
  assert.deepEqual(wake, { kind: "start", lane: "job/mail" });
});

// A random sequence of messages ---------------------------------------------------------------

const outcomes: fc.Arbitrary<AttemptOutcome> = fc.oneof(
  fc.record({ kind: fc.constant("ok" as const), result: fc.json() }),
  fc.record({
    kind: fc.constant("error" as const),
    error: fc.record(
      { name: fc.constantFrom("Error", "Odd"), message: fc.string() },
      { noNullPrototype: true },
    ),
    retryable: fc.boolean(),
  }),
  fc.record({
    kind: fc.constantFrom("timeout" as const, "lost" as const, "interrupted" as const),
    error: fc.record(
      { name: fc.string(), message: fc.string(), stack: fc.string() },
      { noNullPrototype: true },
    ),
  }),
  fc.record({ kind: fc.constantFrom("cancelled" as const, "unknown-handler" as const) }),
  fc.record({
    kind: fc.constant("interrupted" as const),
    error: fc.constant({ name: "Postponed", message: "" }),
    postponedToMs: fc.integer({ min: NOW_MS - 5_000, max: NOW_MS + 60_000 }),
  }),
  fc.record({
    kind: fc.constant("ok" as const),
    result: fc.json(),
    submissions: fc.constant([{
      id: actorId("job-1/~1"),
      job: specOf(),
      runAtMs: null,
      delayMs: 0,
    }]),
  }),
);

/** A message, whether it has the current token, the time since the one before, and the node. */
const events = fc.record({
  message: fc.oneof(
    { weight: 4, arbitrary: fc.constant({ kind: "start" as const }) },
    {
      weight: 4,
      arbitrary: outcomes.map((outcome) => ({ kind: "ended" as const, token: "", outcome })),
    },
    fc.record({
      kind: fc.constant("progress" as const),
      token: fc.constant(""),
      percent: fc.double({ min: -10, max: 200 }),
    }),
    fc.record({
      kind: fc.constant("checkpoint" as const),
      token: fc.constant(""),
      value: fc.json(),
    }),
    fc.record({
      kind: fc.constant("supersede" as const),
      spec: fc.nat(5_000).map((aheadMs) => specOf({ runAtMs: NOW_MS + aheadMs })),
    }),
    fc.record({
      kind: fc.constant("update" as const),
      changes: fc.record({
        runAtMs: fc.nat(5_000).map((aheadMs) => NOW_MS + aheadMs),
        retry: fc.record({ attempts: fc.integer({ min: 1, max: 6 }) }, { noNullPrototype: true }),
        tags: fc.array(fc.constantFrom("a", "b")),
      }, { requiredKeys: [], noNullPrototype: true }),
    }),
    fc.record({ kind: fc.constant("retry" as const), fromStart: fc.constant(true) }),
    fc.record({
      kind: fc.constant("observe" as const),
      observer: fc.constant(actorId("key@unique")),
    }),
    fc.record({
      kind: fc.constantFrom(
        "overdue" as const,
        "adopted" as const,
        "key-free" as const,
        "purge" as const,
        "handler-known" as const,
        "cancel" as const,
        "retry" as const,
        "run-now" as const,
      ),
    }),
  ),
  current: fc.boolean(),
  afterMs: fc.integer({ min: -50, max: 5_000 }),
  boot: fc.constantFrom("boot-1", "boot-2"),
  chance: fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }),
});
const specs = fc.record({
  runAtMs: fc.integer({ min: NOW_MS - 5_000, max: NOW_MS + 5_000 }),
  delivery: fc.constantFrom("at-least-once" as const, "at-most-once" as const),
  sla: fc.record({
    startWithinMs: fc.option(fc.nat(5_000)),
    finishWithinMs: fc.option(fc.nat(5_000)),
  }, { noNullPrototype: true }),
  tags: fc.uniqueArray(fc.string(), { maxLength: 4 }),
  queue: fc.string(),
}).chain((spec) => {
  const expiry = fc.record({ afterMs: fc.nat(8_000) }, { noNullPrototype: true });
  return fc.option(expiry).map((expiry) => specOf({ ...spec, ...(expiry && { expiry }) }));
});

/** The message with the current token; the spec that supersedes a job differs from it by its time. */
function addressed(
  message: JobMessage,
  { token, spec }: { readonly token: string; readonly spec: JobState["spec"] },
): JobMessage {
  if (message.kind === "supersede") {
    return { ...message, spec: { ...spec, runAtMs: message.spec.runAtMs } };
  }
  return "token" in message ? { ...message, token } : message;
}

/** Applies the events of `life` to a new job and calls `look` after each step. */
function live(
  spec: ReturnType<typeof specOf>,
  life: readonly (typeof events extends fc.Arbitrary<infer Event> ? Event : never)[],
  look: (
    before: JobState,
    step: ReturnType<typeof behaviour.receive>,
    at: { message: JobMessage; nowMs: number },
  ) => void,
): void {
  let nowMs = NOW_MS;
  let job = newJob(spec, nowMs);
  life.forEach(({ message, current, afterMs, boot, chance }, turn) => {
    nowMs += afterMs;
    const token = current ? job.running?.token ?? "stale" : "stale";
    const sent = addressed(message, { token, spec: job.spec });
    const context = { nowMs, chance, boot: boot as InstanceId, unique: `unique-${turn}` };
    const step = behaviour.receive(job, sent, contextOf(context));
    look(job, step, { message: sent, nowMs });
    job = step.state;
  });
}

Deno.test("jobBehaviour() keeps job.J2, job.J9, job.J10 and job.J11 for every sequence of messages", async () => {
  await fc.assert(fc.property(specs, fc.array(events, { maxLength: 60 }), (spec, life) => {
    live(spec, life, (before, { state, effects }, { message }) => {
      const told = effects.some((effect) => effect.kind === "changed");
      assert.equal(state !== before, told || (state.purged && !before.purged) === true); // job.J2
      assert.equal(state.running !== null, state.state === "running"); // job.J9
      const finished = ["completed", "failed", "cancelled"].includes(state.state);
      assert.equal(state.finishedAtMs !== null, finished); // job.J9
      assert.ok((state.running?.number ?? state.counted) <= state.maxAttempts); // job.J10
      if (before.state === "completed" && !state.purged) {
        const again = message.kind === "retry" && message.fromStart === true;
        assert.equal(state.state, again ? "pending" : "completed"); // job.J11
        if (!again) assert.equal(state, before); // job.J11
      }
      if (state.waiting !== null) assert.equal(state.state, "pending");
    });
  }));
});

Deno.test("jobBehaviour() keeps job.J3 and job.J7 for every sequence of messages: no early start, no stale end", async () => {
  await fc.assert(fc.property(specs, fc.array(events, { maxLength: 60 }), (spec, life) => {
    live(spec, life, (before, { state, effects }, { message, nowMs }) => {
      for (const effect of effects) {
        if (effect.kind !== "run") continue;
        const expired = isExpired(before, Math.max(nowMs, before.runAtMs));
        assert.ok(!expired, "begun after its expiry"); // job.J13
        assert.ok(effect.order.notBeforeMs <= nowMs + 40, "armed too far ahead");
        assert.ok((state.startedAtMs ?? 0) >= before.runAtMs, "recorded as started early");
        assert.equal(effect.order.notBeforeMs, before.runAtMs);
      }
      if (message.kind === "ended" && message.token === "stale") assert.equal(state, before);
    });
  }));
});

Deno.test("jobBehaviour() keeps job.J8 for every sequence of messages: an at-most-once job begins at most once by itself", async () => {
  const strict = specs.map((spec) => ({ ...spec, delivery: "at-most-once" as const }));
  await fc.assert(fc.property(strict, fc.array(events, { maxLength: 60 }), (spec, life) => {
    let begun = 0;
    live(spec, life, (_, { state, effects }, { message }) => {
      if (message.kind === "retry" && effects.length > 0) begun = 0;
      if (effects.some((effect) => effect.kind === "run")) begun++;
      if (message.kind === "ended" && message.outcome.kind === "unknown-handler") {
        if (state.running === null) begun = 0;
      }
      if (state.state === "scheduled") begun = 0; // Its own handler postponed it.
      assert.ok(begun <= 1, "run twice");
    });
  }));
});

Deno.test("jobBehaviour() decodes what it encodes for every sequence of messages (job.C1, job.C2)", async () => {
  await fc.assert(fc.property(specs, fc.array(events, { maxLength: 40 }), (spec, life) => {
    const { id } = contextOf();
    let draft = draftOfJob(spec, { id, nowMs: NOW_MS });
    live(spec, life, (_, { state, carries }) => {
      const stored = behaviour.encode(state);
      draft = { ...draft, body: carries?.body ?? draft.body };
      const snapshot = { ...draft, ...stored, shard: 0, version: 2 };
      assert.deepEqual(decodeJob(snapshot as Parameters<typeof decodeJob>[0]), state);
    });
  }));
});

Deno.test("a replacement by unique key leaves alone another job that has got its id", () => {
  const message = { kind: "supersede", spec: specOf(), ifKey: "post-7" } as const;
  const replies = ["post-7", "post-8", undefined].map((uniqueKey) => {
    const job = newJob({ ...specOf(), ...(uniqueKey && { uniqueKey }) }, NOW_MS);
    return behaviour.receive(job, message, contextOf()).reply?.kind;
  });
  assert.deepEqual(replies, ["done", "refused", "refused"]);
});
