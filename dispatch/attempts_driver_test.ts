import assert from "node:assert/strict";
import { Fault } from "../runtime/fault.ts";
import { JOURNAL_LINES_MAX, STORE_RETRY_MIN_MS } from "../runtime/limits.ts";
import { settle } from "../runtime/testing/virtual_clock.ts";
import type { AttemptOutcome } from "../actors/job/attempt/attempt.ts";
import { CHECK_EVERY_MS } from "./attempts_driver.ts";
import { PROGRESS_EVERY_MS } from "./news_driver.ts";
import { encodeStep } from "../actors/job/attempt/step_journal.ts";
import { HERE, KEY, setup } from "./testing/dispatch_fixture.ts";

const OK: AttemptOutcome = { kind: "ok", result: "7" };
const UNAVAILABLE = new Fault("store.x", "unavailable", { message: "injected" });

Deno.test("an end is unacknowledged until its job has handled it, although its slot is free (dispatch.X1)", async () => {
  const { clock, slots, attempts, run, answer } = setup();
  run();
  assert.equal(attempts.unacknowledged, 0);
  attempts.ended(KEY, OK);
  answer({ kind: "busy" });
  assert.deepEqual([slots.taken, attempts.unacknowledged], [0, 1]);
  await clock.pass(STORE_RETRY_MIN_MS);
  answer({ kind: "handled" });
  assert.equal(attempts.unacknowledged, 0);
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
  const { clock, store, events, attempts, run, answer } = setup();
  store.journal = () => Promise.reject(UNAVAILABLE);
  run(false, "t2");
  run(true);
  attempts.interrupt();
  assert.ok(events.includes("abort t2 drain"));
  const message = answer({ kind: "handled" });
  assert.ok(message.kind === "ended" && message.outcome.kind === "interrupted");
  assert.equal(message.outcome.begun, false);
  await clock.pass(10 * STORE_RETRY_MIN_MS);
  assert.ok(!events.includes("run t1"));
  attempts.ended({ ...KEY, token: "t2" }, OK);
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
  const { attempts, events, run, sent, slots } = setup();
  run();
  attempts.ended(KEY, OK);
  attempts.ended(KEY, OK);
  assert.equal(sent.length, 1);
  assert.deepEqual(events, ["run t1", "pump"]);
  assert.equal(slots.running, 0);
});

Deno.test("ended() is sent again until the job has handled it (dispatch.X1)", () => {
  const { attempts, clock, run, sent, answer } = setup();
  run();
  attempts.ended(KEY, OK);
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
  const { attempts, clock, run, sent, answer } = setup();
  run();
  attempts.ended(KEY, OK);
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
  const { attempts, perform, run, sent, answer, clock } = setup();
  run();
  perform({ kind: "confirm", boot: HERE, key: KEY });
  assert.equal(sent.length, 0);
  attempts.ended(KEY, OK);
  answer({ kind: "unknown" });
  perform({ kind: "confirm", boot: HERE, key: KEY });
  assert.equal(sent.length, 0, "its outcome is still to be told: it did run");
  clock.advance(STORE_RETRY_MIN_MS);
  answer({ kind: "crashed" });
  perform({ kind: "confirm", boot: HERE, key: KEY });
  assert.equal(sent.length, 0, "nobody may take it for unbegun");
});

Deno.test("step() resolves when its line is durable, and is refused after the attempt's end (dispatch.X2)", async () => {
  const { attempts, store, run, answer } = setup();
  run();
  const seen: unknown[] = [];
  store.append = ({ stream, lines }) => {
    seen.push([stream, ...lines]);
    return Promise.resolve(true);
  };
  const stored = attempts.step(KEY, "charge", "7");
  answer({ kind: "handled" });
  await stored;
  assert.deepEqual(seen, [["step", '["charge",7,1,null,1800000000000]']]);
  attempts.ended(KEY, { kind: "cancelled" });
  await assert.rejects(attempts.step(KEY, "d", "1"), /the attempt is over/);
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
  const { attempts, store, run, answer } = setup();
  const line = encodeStep({ name: "same", result: "1" });
  store.journal = () => Promise.resolve(Array(JOURNAL_LINES_MAX - 1).fill(line));
  run(true);
  await settle();
  const last = attempts.step(KEY, "last", "1");
  answer({ kind: "handled" });
  await last;
  await assert.rejects(attempts.step(KEY, "one more", "1"), /steps at most/);
});

Deno.test("checkpoint() resolves when the job has committed it, and rejects when the job refuses it (dispatch.X2)", async () => {
  const { attempts, run, answer } = setup();
  run();
  const kept = attempts.checkpoint(KEY, "1");
  assert.deepEqual(answer({ kind: "handled" }), { kind: "checkpoint", token: "t1", value: "1" });
  await kept;
  const refused = attempts.checkpoint(KEY, "2");
  answer({ kind: "handled", reply: { kind: "refused", state: "failed", why: "stale" } });
  await assert.rejects(refused);
});

Deno.test("progress() is sent at most once per period, the latest value, and not after the end (dispatch.X3)", () => {
  const { attempts, clock, sent, run } = setup();
  run();
  for (const percent of [1, 2, 3]) attempts.progress(KEY, percent);
  assert.equal(sent.length, 0);
  clock.advance(PROGRESS_EVERY_MS);
  assert.deepEqual(sent.map(({ message }) => message), [
    { kind: "progress", token: "t1", percent: 3 },
  ]);
  attempts.progress(KEY, 4);
  clock.advance(PROGRESS_EVERY_MS - 1);
  assert.equal(sent.length, 1);
  attempts.ended(KEY, OK);
  clock.advance(1);
  assert.deepEqual(sent.map(({ message }) => message.kind), ["progress", "ended"]);
});

Deno.test("log() appends lines with their time; lines that could not be kept are logged", async () => {
  const { attempts, store, events, run } = setup();
  run();
  const seen: string[] = [];
  store.append = ({ stream, lines }) => {
    seen.push(stream, ...lines);
    return Promise.reject(new Fault("store.x", "corrupt", { message: "injected" }));
  };
  attempts.log(KEY, ["hello"]);
  await settle();
  assert.equal(seen[0], "log");
  assert.match(seen[1]!, /^\d{4}-\d\d-\d\dT[\d:.]+Z hello$/);
  assert.deepEqual(events, ["run t1", "job log lines lost"]);
});
