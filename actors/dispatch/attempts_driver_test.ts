import assert from "node:assert/strict";
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { refusedWaits, suspension } from "../continuation/waits.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { Fault } from "../../runtime/fault.ts";
import { type ActorId, actorId, type InstanceId, type NodeName } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX, STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import type { DueEntry, Snapshot } from "../../runtime/snapshot.ts";
import { settle, VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import type { AttemptOrder, AttemptOutcome, Executor, KeptStep } from "../executor/port.ts";
import { draftOfJob } from "../job/codec.ts";
import type { JobEffect, JobMessage, JobReply } from "../job/messages.ts";
import { ended } from "../job/ending.ts";
import { jobIn } from "../job/testing/samples.ts";
import { CHECK_EVERY_MS, Dispatcher, PROGRESS_EVERY_MS } from "./dispatcher_driver.ts";
import { Slots } from "./slots.ts";
import { encodeStep } from "./step_journal.ts";

type Outcome = MessageOutcome<JobReply>;

const HERE = "a1" as InstanceId;
const ID = actorId("job-1");
const KEY = { jobId: ID as string, attempt: 1, token: "t1" };
const OK: AttemptOutcome = { kind: "ok", result: "7" };
const ENTRY: DueEntry = { id: ID, wakeAtMs: 0, lane: "job/default", rank: 0 };
const UNAVAILABLE = new Fault("store.x", "unavailable", { message: "injected" });

function orderOf(token = KEY.token): Omit<AttemptOrder, "steps"> {
  return {
    key: { ...KEY, token },
    name: "noop",
    payload: "null",
    timeoutMs: null,
    notBeforeMs: 0,
    scheduledForMs: 0,
    fence: 2,
    checkpoint: "null",
    exclusive: false,
  };
}

function setup(whyNoWaits?: () => string | null) {
  const clock = new VirtualClock();
  const slots = new Slots(2);
  const sent: { message: JobMessage; settle: (settled: Outcome) => void }[] = [];
  const events: string[] = [];
  const steps: Iterable<KeptStep>[] = [];
  const store = {
    append: (_entry: { stream: string; lines: readonly string[] }) => Promise.resolve(true),
    journal: (): Promise<readonly string[]> => Promise.resolve([]),
  };
  const peers: { node: NodeName; boot: InstanceId }[] = [];
  const refusals: (() => void)[] = [];
  const dispatcher = new Dispatcher({
    clock,
    slots,
    system: {
      append: (entry) => store.append(entry),
      journal: async () => (await store.journal()).map((text, at) => ({ n: at + 1, text })),
    },
    signal: (id: ActorId, message, settle) => {
      assert.equal(id, ID);
      sent.push({ message, settle });
    },
    whyNoWaits,
    hasRevision: () => !whyNoWaits?.(),
    capacityFreed: () => void events.push("pump"),
    events: {
      publish: ({ id, version, after }) => void events.push(`${id} ${version} ${after.state}`),
    },
    remote: {
      boot: HERE,
      pick: () => peers.shift(),
      run: (boot, { order, lane }, refused) => {
        events.push(`run ${order.key.token} of ${lane} at ${boot}`);
        refusals.push(refused);
      },
      abort: (boot, key) => void events.push(`abort ${key.token} at ${boot}`),
      confirm: (boot, key) => void events.push(`confirm ${key.token} at ${boot}`),
    },
    log: (_level, message) => void events.push(message),
  });
  const executor: Executor = {
    run: (order) => {
      events.push(`run ${order.key.token}`);
      steps.push(order.steps);
    },
    abort: (token, reason) => void events.push(`abort ${token} ${reason}`),
    handlers: () => [],
    knows: () => true,
    status: () => ({ handlers: [], problems: [], loading: [] }),
    reload: () => Promise.resolve({ handlers: [], problems: [], loading: [] }),
    close: () => Promise.resolve(),
  };
  dispatcher.join(executor);
  const job = jobIn("running");
  const snapshot: Snapshot = {
    ...draftOfJob(job.spec, { id: ID, nowMs: 0 }),
    shard: 0 as Snapshot["shard"],
    version: 2,
  };
  const perform = (effect: JobEffect) => dispatcher.perform(effect, snapshot);
  const run = (repeated = false) =>
    perform({ kind: "run", boot: HERE, order: orderOf(), repeated });
  /** Answers the oldest unanswered message. */
  const answer = (settled: Partial<Outcome> & Pick<Outcome, "kind">) => {
    const { settle, message } = sent.shift()!;
    const more = settled.kind === "handled" ? { reply: { kind: "done" }, snapshot } : {};
    settle({ ...more, ...settled } as Outcome);
    return message;
  };
  const remote = { peers, refusals };
  return {
    clock,
    slots,
    sent,
    events,
    steps,
    store,
    dispatcher,
    job,
    perform,
    run,
    answer,
    away: remote,
  };
}

Deno.test("reserve() and wakeEnded() take capacity once and return it, and pump only when some became free (dispatch.Q2)", () => {
  const { dispatcher, events } = setup();
  assert.equal(dispatcher.reserve(ENTRY), "held");
  dispatcher.wakeEnded(ENTRY);
  dispatcher.wakeEnded(ENTRY);
  assert.deepEqual(events, ["pump"]);
});

Deno.test("perform(run) turns the reservation into a run; the wake-up's end frees nothing then (dispatch.Q2)", () => {
  const { dispatcher, slots, events, run } = setup();
  dispatcher.reserve(ENTRY);
  run();
  dispatcher.wakeEnded(ENTRY);
  assert.equal(slots.running, 1);
  assert.deepEqual(events, ["run t1"]);
});

Deno.test("perform() passes on a job's effects on others", () => {
  const { events, perform, job } = setup();
  perform({ kind: "abort", boot: HERE, key: KEY, reason: "cancelled" });
  perform({ kind: "changed", before: job, after: job });
  assert.deepEqual(events, ["abort t1 cancelled", `${ID} 2 running`]);
});

Deno.test("perform() of an attempt that runs elsewhere sends the abort there", () => {
  const { events, perform } = setup();
  const boot = "b1" as InstanceId;
  perform({ kind: "abort", boot, key: KEY, reason: "cancelled" });
  perform({ kind: "confirm", boot, key: KEY });
  assert.deepEqual(events, ["abort t1 at b1", "confirm t1 at b1"]);
});

Deno.test("reserve() reserves a slot of another node only when this one is full (dispatch.X6)", () => {
  const { dispatcher, away } = setup();
  const place = { node: "b" as NodeName, boot: "b1" as InstanceId };
  away.peers.push(place);
  const entries = ["1", "2", "3", "4"].map((id) => ({ ...ENTRY, id: actorId(id) }));
  const [one, two, three, four] = entries as [DueEntry, DueEntry, DueEntry, DueEntry];
  assert.deepEqual([dispatcher.reserve(one), dispatcher.reserve(two)], ["held", "held"]);
  assert.equal(dispatcher.executorOf(two.id), undefined);
  assert.equal(dispatcher.reserve(three), "held");
  assert.equal(dispatcher.executorOf(three.id), place);
  assert.equal(dispatcher.reserve(three), "no-queue", "once");
  assert.equal(dispatcher.reserve(four), "no-slot", "no node has room");
  dispatcher.wakeEnded(three);
  assert.equal(dispatcher.executorOf(three.id), undefined);
});

Deno.test("reserve() sends nothing of a queue with a limit of its own to others (dispatch.X6)", () => {
  const { dispatcher, away, slots } = setup();
  away.peers.push({ node: "b" as NodeName, boot: "b1" as InstanceId });
  slots.limit(ENTRY.lane, { paused: false, concurrency: 9 });
  for (const id of ["1", "2"]) dispatcher.reserve({ ...ENTRY, id: actorId(id) });
  assert.equal(dispatcher.reserve(ENTRY), "no-queue");
});

Deno.test("perform(run) elsewhere sends it there; after a refusal the job may start again at once (dispatch.X6)", () => {
  const { perform, events, slots, away, sent } = setup();
  perform({ kind: "run", boot: "b1" as InstanceId, order: orderOf(), repeated: false });
  assert.deepEqual(events, ["run t1 of job/default at b1"]);
  assert.equal(slots.running, 0);
  away.refusals[0]?.();
  const message = sent[0]?.message;
  assert.ok(message?.kind === "ended" && message.outcome.kind === "interrupted");
  assert.equal(message.outcome.begun, false);
});

Deno.test("accept() runs another node's attempt once, and refuses one without room (dispatch.X6)", () => {
  const { dispatcher, events, slots } = setup();
  const dispatch = (token: string) => ({ order: orderOf(token), lane: "job/x", repeated: false });
  assert.ok(dispatcher.accept(dispatch("t1")));
  assert.ok(dispatcher.accept(dispatch("t1")), "said twice, run once");
  assert.ok(dispatcher.accept(dispatch("t2")));
  assert.equal(dispatcher.accept(dispatch("t3")), false);
  assert.deepEqual(events, ["run t1", "run t2"]);
  assert.equal(slots.running, 2);
});

Deno.test("an end is unacknowledged until its job has handled it, although its slot is free (dispatch.X1)", async () => {
  const { clock, slots, dispatcher, run, answer } = setup();
  run();
  assert.equal(dispatcher.unacknowledged, 0);
  dispatcher.ended(KEY, OK);
  answer({ kind: "busy" });
  assert.deepEqual([slots.taken, dispatcher.unacknowledged], [0, 1]);
  await clock.pass(STORE_RETRY_MIN_MS);
  answer({ kind: "handled" });
  assert.equal(dispatcher.unacknowledged, 0);
});

Deno.test("a repeated attempt gets the steps of the earlier ones, after outages too", async () => {
  const { clock, store, events, steps, run } = setup();
  store.journal = () => Promise.reject(UNAVAILABLE);
  run(true);
  await settle();
  assert.deepEqual(events, []);
  store.journal = () => Promise.resolve([encodeStep({ name: "charge", result: '{"id":7}' })]);
  await clock.pass(STORE_RETRY_MIN_MS);
  assert.deepEqual(events, ["run t1"]);
  assert.deepEqual([...steps[0]!], [["charge", '{"id":7}']]);
});

Deno.test("an attempt cancelled while its steps are read never runs, and ends as cancelled (dispatch.X5)", async () => {
  const { events, run, perform, answer, slots, sent } = setup();
  run(true);
  perform({ kind: "abort", boot: HERE, key: KEY, reason: "cancelled" });
  await settle();
  assert.deepEqual(events, ["pump"]);
  assert.equal(slots.running, 0);
  const message = answer({ kind: "handled" });
  assert.deepEqual(message, { kind: "ended", token: "t1", outcome: { kind: "cancelled" } });
  assert.equal(sent.length, 0);
});

Deno.test("a drain ends attempts whose steps are read as never begun, and aborts the others (dispatch.X5)", async () => {
  const { clock, store, events, dispatcher, run, perform, answer } = setup();
  store.journal = () => Promise.reject(UNAVAILABLE);
  perform({ kind: "run", boot: HERE, order: orderOf("t2"), repeated: false });
  run(true);
  dispatcher.interrupt();
  assert.ok(events.includes("abort t2 drain"));
  const message = answer({ kind: "handled" });
  assert.ok(message.kind === "ended" && message.outcome.kind === "interrupted");
  assert.equal(message.outcome.begun, false);
  await clock.pass(10 * STORE_RETRY_MIN_MS);
  assert.ok(!events.includes("run t1"));
  dispatcher.ended({ ...KEY, token: "t2" }, OK);
  await clock.pass(CHECK_EVERY_MS);
  assert.equal(clock.timers, 0, "and the journal is not asked for ever");
});

Deno.test("a step journal that cannot be read fails the attempt instead of holding its slot for ever", async () => {
  const { store, run, answer, slots } = setup();
  store.journal = () => Promise.resolve(["not json"]);
  run(true);
  await settle();
  const message = answer({ kind: "handled" });
  assert.ok(message.kind === "ended" && message.outcome.kind === "error");
  assert.equal(message.outcome.retryable, false);
  assert.equal(slots.running, 0);
});

Deno.test("ended() frees the slot, notifies the job and pumps; a second end is ignored (dispatch.Q2)", () => {
  const { dispatcher, events, run, sent, slots } = setup();
  run();
  dispatcher.ended(KEY, OK);
  dispatcher.ended(KEY, OK);
  assert.equal(sent.length, 1);
  assert.deepEqual(events, ["run t1", "pump"]);
  assert.equal(slots.running, 0);
});

Deno.test("ended() is sent again until the job has handled it (dispatch.X1)", () => {
  const { dispatcher, clock, run, sent, answer } = setup();
  run();
  dispatcher.ended(KEY, OK);
  for (const kind of ["busy", "unknown", "busy"] as const) {
    answer({ kind });
    assert.equal(sent.length, 0);
    clock.advance(STORE_RETRY_MIN_MS);
    assert.deepEqual(sent[0]!.message, { kind: "ended", token: "t1", outcome: OK });
  }
  answer({ kind: "handled" });
  clock.advance(10 * STORE_RETRY_MIN_MS);
  assert.equal(sent.length, 0);
});

Deno.test("ended() gives up on a job that no longer exists", () => {
  const { dispatcher, clock, run, sent, answer } = setup();
  run();
  dispatcher.ended(KEY, OK);
  answer({ kind: "missing" });
  clock.advance(10 * STORE_RETRY_MIN_MS);
  assert.equal(sent.length, 0);
});

Deno.test("confirm() reports that an attempt which was never ordered here ended before it began (dispatch.X4)", () => {
  const { perform, answer } = setup();
  perform({ kind: "confirm", boot: HERE, key: KEY });
  const message = answer({ kind: "handled" });
  assert.ok(message.kind === "ended" && message.outcome.kind === "interrupted");
  assert.equal(message.outcome.begun, false);
});

Deno.test("confirm() reports nothing about an attempt that runs, or whose end is not yet handled (dispatch.X1, dispatch.X4)", () => {
  const { dispatcher, perform, run, sent, answer, clock } = setup();
  run();
  perform({ kind: "confirm", boot: HERE, key: KEY });
  assert.equal(sent.length, 0);
  dispatcher.ended(KEY, OK);
  answer({ kind: "unknown" });
  perform({ kind: "confirm", boot: HERE, key: KEY });
  assert.equal(sent.length, 0, "its outcome is still to be told: it did run");
  clock.advance(STORE_RETRY_MIN_MS);
  answer({ kind: "crashed" });
  perform({ kind: "confirm", boot: HERE, key: KEY });
  assert.equal(sent.length, 0, "nobody may take it for unbegun");
});

Deno.test("step() resolves when its line is durable, and is refused after the attempt's end (dispatch.X2)", async () => {
  const { dispatcher, store, run, answer } = setup();
  run();
  const seen: unknown[] = [];
  store.append = ({ stream, lines }) => {
    seen.push([stream, ...lines]);
    return Promise.resolve(true);
  };
  const stored = dispatcher.step(KEY, "charge", "7");
  answer({ kind: "handled" });
  await stored;
  assert.deepEqual(seen, [["step", '["charge",7,1,null,1800000000000]']]);
  dispatcher.ended(KEY, { kind: "cancelled" });
  await assert.rejects(dispatcher.step(KEY, "d", "1"), /the attempt is over/);
});

Deno.test("a job that can't wait or continue while a node is too old is postponed, and says why (dispatch.X8)", async () => {
  const report = { known: 0, begin: [], awaited: [] };
  const refusal = { message: "upgrade b first", retryable: true };
  const failure = {
    kind: "error",
    error: { name: "Error", message: "" },
    retryable: true,
  } as const;
  const endOf = async (outcome: AttemptOutcome, { asksFirst = false } = {}) => {
    let why: string | null = refusal.message;
    const { dispatcher, run, sent, store, clock } = setup(() => why);
    const logged: string[] = [];
    store.append = ({ lines }) => Promise.resolve(logged.push(...lines) > 0);
    run();
    if (asksFirst) {
      assert.deepEqual(await dispatcher.wait(KEY, { kind: "wait", ...report }), { refusal });
      why = null;
    }
    dispatcher.ended(KEY, outcome);
    await settle();
    const [message, ...others] = sent.map(({ message }) => message);
    assert.ok(message?.kind === "ended" && others.length === 0);
    const job = jobIn("running");
    const end = { token: job.running!.token, outcome: message.outcome };
    const { state } = ended(
      job,
      end,
      { id: ID, nowMs: clock.wallMs(), chance: 0 } as ReducerContext,
    );
    const delayMs = message.outcome.kind === "interrupted" &&
      message.outcome.postponedToMs! - clock.wallMs();
    const said = [state.attempts.at(-1)?.error?.message, logged[0]?.replace(/^\S+ /, "")];
    return { state: state.state, used: state.counted - job.counted, delayMs, said };
  };
  const postponed = (why: string) => {
    const said = `the job is postponed until the upgrade is over: ${why}`;
    return { state: "scheduled", used: 0, delayMs: 10_000, said: [said, said] };
  };
  assert.deepEqual(await endOf(suspension(report)), postponed(refusal.message));
  assert.deepEqual(await endOf(failure, { asksFirst: true }), postponed(refusal.message));
  assert.deepEqual(await endOf(refusedWaits(refusal)), postponed(refusal.message));
  assert.deepEqual(
    await endOf({ kind: "ok", result: "1", continues: { unread: [] } }),
    postponed("continuing as new needs version 0.4.0 on every node"),
  );
  assert.equal((await endOf(failure)).used, 1);
  assert.equal((await endOf(refusedWaits({ ...refusal, retryable: false }))).state, "failed");
});

Deno.test("an attempt is aborted when its job has gone on without it, but not while nobody answers (dispatch.X7)", async () => {
  const stale = { kind: "refused", state: "cancelled", why: "stale" } as const;
  for (const last of [{ kind: "handled", reply: stale }, { kind: "missing" }] as const) {
    const { clock, events, run, answer } = setup();
    run();
    for (const kind of ["handled", "busy", "unknown"] as const) {
      await clock.pass(CHECK_EVERY_MS);
      answer({ kind });
    }
    await clock.pass(CHECK_EVERY_MS);
    assert.deepEqual(events, ["run t1"]);
    answer(last);
    assert.deepEqual(events, ["run t1", "abort t1 drain"]);
  }
});

Deno.test("step() refuses a step that would push the first ones out of the journal", async () => {
  const { dispatcher, store, run, answer } = setup();
  const line = encodeStep({ name: "same", result: "1" });
  store.journal = () => Promise.resolve(Array(JOURNAL_LINES_MAX - 1).fill(line));
  run(true);
  await settle();
  const last = dispatcher.step(KEY, "last", "1");
  answer({ kind: "handled" });
  await last;
  await assert.rejects(dispatcher.step(KEY, "one more", "1"), /steps at most/);
});

Deno.test("checkpoint() resolves when the job has committed it, and rejects when the job refuses it (dispatch.X2)", async () => {
  const { dispatcher, run, answer } = setup();
  run();
  const kept = dispatcher.checkpoint(KEY, "1");
  assert.deepEqual(answer({ kind: "handled" }), { kind: "checkpoint", token: "t1", value: "1" });
  await kept;
  const refused = dispatcher.checkpoint(KEY, "2");
  answer({ kind: "handled", reply: { kind: "refused", state: "failed", why: "stale" } });
  await assert.rejects(refused);
});

Deno.test("progress() is sent at most once per period, the latest value, and not after the end (dispatch.X3)", () => {
  const { dispatcher, clock, sent, run } = setup();
  run();
  for (const percent of [1, 2, 3]) dispatcher.progress(KEY, percent);
  assert.equal(sent.length, 0);
  clock.advance(PROGRESS_EVERY_MS);
  assert.deepEqual(sent.map(({ message }) => message), [
    { kind: "progress", token: "t1", percent: 3 },
  ]);
  dispatcher.progress(KEY, 4);
  clock.advance(PROGRESS_EVERY_MS - 1);
  assert.equal(sent.length, 1);
  dispatcher.ended(KEY, OK);
  clock.advance(1);
  assert.deepEqual(sent.map(({ message }) => message.kind), ["progress", "ended"]);
});

Deno.test("log() appends lines with their time; lines that could not be kept are logged", async () => {
  const { dispatcher, store, events, run } = setup();
  run();
  const seen: string[] = [];
  store.append = ({ stream, lines }) => {
    seen.push(stream, ...lines);
    return Promise.reject(new Fault("store.x", "corrupt", { message: "injected" }));
  };
  dispatcher.log(KEY, ["hello"]);
  await settle();
  assert.equal(seen[0], "log");
  assert.match(seen[1]!, /^\d{4}-\d\d-\d\dT[\d:.]+Z hello$/);
  assert.deepEqual(events, ["run t1", "job log lines lost"]);
});
