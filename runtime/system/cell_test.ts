import assert from "node:assert/strict";
import { Fault, InvariantError } from "../fault.ts";
import { MAILBOX_SYSTEM_MAX, MESSAGE_CRASHES_MAX } from "../limits.ts";
import type { WriteOutcome } from "../store/port.ts";
import { ADD, APPLIED, fault, GET, setup, SNAPSHOT } from "../testing/cell_fixture.ts";
import { counter, counterDraft } from "../testing/counter.ts";

Deno.test("offer() waits for the load, then handles one message at a time (actor.B1)", () => {
  const { cell, commits, send, answer, settled } = setup();
  send(ADD);
  send(ADD);
  assert.equal(commits.length, 0);
  cell.loaded(SNAPSHOT);
  assert.equal(commits.length, 1);
  answer(APPLIED);
  assert.equal(commits[0]!.transition.expectedVersion, 2);
  assert.deepEqual(settled, ["add handled 1"]);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1", "add handled 2"]);
});

Deno.test("effects come after the commit, then the reply, then the cell leaves (actor.B2)", () => {
  const { send, answer, loaded, events, cell } = setup();
  send(ADD);
  loaded();
  assert.equal(events.length, 0);
  answer(APPLIED);
  assert.deepEqual(events, ["moved 1-2", "rang", "replied", "left"]);
  cell.loaded(SNAPSHOT);
  assert.equal(events.length, 4, "a cell that left does nothing more");
});

Deno.test("what a reducer wants committed with its state is, and is reported then (store.S8, actor.B2)", () => {
  const { send, answer, loaded, events, commits, repairs } = setup();
  const { id, ...rest } = counterDraft("c@1", { wakeAtMs: 9 });
  const carries = {
    body: '"new"',
    inserts: [{ id, ...rest }],
    lines: { stream: "log", texts: ["a"] },
  };
  send({ kind: "add", by: 1, effects: ["rang"], carries });
  send(ADD);
  loaded();
  const first = commits[0]!.transition;
  assert.deepEqual(first.carries, { ...carries, inserts: [{ id, ...rest, shard: 0 }] });
  answer(fault("timeout"));
  repairs[0]!({ ...SNAPSHOT, version: 2, head: first.head, body: '"new"' });
  assert.deepEqual(events, ["moved 1-2", "inserted c@1", "rang", "replied"]);
  assert.equal(commits[0]!.transition.carries, undefined, "once");
});

Deno.test("a message that changes nothing is answered without a commit", () => {
  const { send, loaded, commits, settled } = setup();
  send(GET);
  loaded();
  assert.equal(commits.length, 0);
  assert.deepEqual(settled, ["get handled 0"]);
});

Deno.test("without a lease, a message that changes nothing is answered from the stored state (system.C5)", () => {
  for (const lane of ["system", "user"] as const) {
    const { cell, send, loaded, owned, settled, events } = setup();
    owned.hasValidLease = false;
    send(GET, lane);
    cell.loaded(SNAPSHOT);
    assert.deepEqual([settled, events], [[], ["load"]]);
    loaded();
    assert.deepEqual(settled, ["get handled 0"]);
  }
});

Deno.test("a resident actor stays in memory", () => {
  const { send, answer, loaded, events } = setup();
  send({ kind: "plan", wakeAtMs: null, resident: true });
  loaded();
  answer(APPLIED);
  assert.ok(!events.includes("left"));
});

Deno.test("an effect that sends to its own actor is handled after the message (actor.B1)", () => {
  const { send, answer, loaded, settled, performing } = setup();
  performing.act = () => send(GET);
  send(ADD);
  loaded();
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1", "get handled 1"]);
});

Deno.test("an effect that throws affects neither the others nor the answer (system.C1)", () => {
  const { send, answer, loaded, settled, events, performing } = setup();
  performing.act = (effect) => {
    if (effect === "bad") throw new Error("as told");
  };
  send({ kind: "add", by: 1, effects: ["bad", "good"] });
  loaded();
  answer(APPLIED);
  assert.deepEqual(events, ["moved 1-2", "bad", "resume", "good", "replied", "left"]);
  assert.deepEqual(settled, ["add handled 1"]);
});

Deno.test("a definite fault is busy to a user and changes nothing (system.C2)", () => {
  const { send, answer, loaded, settled, events, commits } = setup();
  send(ADD);
  send(ADD);
  loaded();
  answer(fault("full"));
  assert.deepEqual(settled, ["add busy"]);
  assert.equal(events.length, 0);
  assert.equal(commits[0]!.transition.expectedVersion, 1);
  answer(APPLIED);
  assert.deepEqual(settled, ["add busy", "add handled 1"]);
});

Deno.test("a definite fault makes a system message wait and commit again, under the epoch at that time (system.C2)", () => {
  const { send, answer, loaded, settled, commits, clock, owned } = setup();
  send(ADD, "system");
  loaded();
  answer(fault("unavailable"));
  owned.epoch = 2;
  clock.advance(50);
  assert.equal(commits[0]!.transition.epoch, 2);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1"]);
});

Deno.test("a fault that needs an operator only delays a system message (system.C2)", () => {
  const { send, answer, loaded, settled, events, clock } = setup();
  send(ADD, "system");
  loaded();
  for (let at = 0; at < 2 * MESSAGE_CRASHES_MAX; at++) {
    answer(fault(at % 2 === 0 ? "mismatch" : "corrupt"));
    clock.advance(1_000);
  }
  assert.deepEqual([settled, events], [[], []]);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1"]);
});

Deno.test("a write that is a bug is a crash; three set the message aside (system.C2, supervision.V1)", () => {
  const bug = new Fault("store.apply", "corrupt", { message: "", cause: new InvariantError("") });
  const { send, answer, loaded, settled, events, commits, clock, cell } = setup();
  send(ADD, "system");
  loaded();
  for (let crash = 1; crash < MESSAGE_CRASHES_MAX; crash++) {
    answer(bug);
    clock.advance(1_000);
    cell.loaded(SNAPSHOT);
  }
  answer(bug);
  assert.deepEqual(settled, ["add crashed"]);
  assert.equal(commits.length, 0);
  assert.deepEqual(events.slice(-3), ["resume", "letter poison", "left"]);
});

Deno.test("an unknown outcome is read behind a new fence; it was applied (system.C3)", () => {
  const { send, answer, loaded, settled, events, repairs, commits } = setup();
  send(ADD);
  send(GET);
  loaded();
  const { transition } = commits[0]!;
  answer(fault("timeout"));
  assert.deepEqual(settled, [], "nothing is handled before the store was read");
  repairs[0]!({ ...SNAPSHOT, version: 2, head: transition.head });
  assert.deepEqual(settled, ["add handled 1", "get handled 1"]);
  assert.equal(events[0], "moved 1-2");
  assert.equal(commits.length, 0);
});

Deno.test("an unknown outcome is read behind a new fence; it was not applied (system.C3)", () => {
  const { send, answer, loaded, settled, repairs, commits, owned } = setup();
  send(ADD);
  loaded();
  answer(fault("timeout"));
  owned.epoch = 2;
  repairs[0]!(SNAPSHOT);
  assert.equal(commits[0]!.transition.epoch, 2);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1"]);
});

Deno.test("an unknown outcome was not applied if the same head has another body (system.C3)", () => {
  for (const carries of [{ body: '"mine"' }, { bodyInMemory: '"mine"' }]) {
    const { send, answer, loaded, settled, repairs, commits } = setup();
    send({ kind: "add", by: 1, carries });
    loaded();
    const { head } = commits[0]!.transition;
    answer(fault("timeout"));
    repairs[0]!({ ...SNAPSHOT, version: 2, head, body: '"theirs"' });
    assert.deepEqual(settled, []);
    assert.equal(commits[0]!.transition.expectedVersion, 2);
  }
});

Deno.test("an unknown outcome that another write has replaced stays unknown; system messages are handled again (system.C3)", () => {
  for (const [lane, wanted] of [["user", "add unknown"], ["system", "add handled 1"]] as const) {
    const { send, answer, loaded, settled, repairs, commits } = setup();
    send(ADD, lane);
    loaded();
    answer(fault("timeout"));
    repairs[0]!({ ...SNAPSHOT, version: 3 });
    if (lane === "system") answer(APPLIED);
    assert.deepEqual(settled, [wanted]);
    assert.equal(commits.length, 0);
  }
});

Deno.test("an unknown outcome of an actor that is gone ends as missing (system.C1, system.C3)", () => {
  for (const isRetiring of [false, true]) {
    const { cell, send, answer, loaded, settled, repairs } = setup();
    send(ADD);
    loaded();
    answer(fault("timeout"));
    if (isRetiring) cell.retire();
    repairs[0]!(undefined);
    assert.deepEqual(settled, ["add missing"]);
  }
});

Deno.test("a conflict reads again and handles the message on the committed state", () => {
  const { send, answer, loaded, settled, events, cell, commits } = setup();
  send(ADD);
  loaded();
  answer({ kind: "conflict", version: 5 });
  assert.deepEqual(events, ["load"]);
  cell.loaded({ ...SNAPSHOT, version: 5, head: JSON.stringify({ count: 40 }) });
  assert.equal(commits[0]!.transition.expectedVersion, 5);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 41"]);
});

Deno.test("a fenced commit is repeated when this node has a newer epoch itself", () => {
  const { send, answer, loaded, settled, owned, commits } = setup();
  send(ADD);
  loaded();
  owned.epoch = 2;
  answer({ kind: "fenced", epoch: 2 });
  assert.equal(commits[0]!.transition.epoch, 2);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1"]);
});

Deno.test("a fenced commit gives the shard up and answers every message with busy (shards.O2, system.C1)", () => {
  const { send, answer, loaded, settled, events } = setup();
  send(ADD);
  send(GET);
  loaded();
  answer({ kind: "fenced", epoch: 9 });
  assert.deepEqual(settled, ["add busy", "get busy"]);
  assert.deepEqual(events, ["fenced 1", "left"]);
});

Deno.test("drop() during a commit settles its message once, by its known outcome (system.C1)", () => {
  const ends: [WriteOutcome | Fault, string][] = [
    [APPLIED, "unknown"],
    [fault("timeout"), "unknown"],
    [fault("full"), "busy"],
    [{ kind: "fenced", epoch: 9 }, "busy"],
    [{ kind: "conflict", version: 9 }, "busy"],
  ];
  for (const [outcome, end] of ends) {
    const { cell, send, answer, loaded, settled, events } = setup();
    send(ADD);
    send(GET);
    loaded();
    cell.drop();
    cell.drop();
    assert.deepEqual(settled, ["get busy"]);
    answer(outcome);
    assert.deepEqual(settled, ["get busy", `add ${end}`]);
    assert.deepEqual(events, ["left"], "no effect of a cell that is gone");
  }
});

Deno.test("drop() during the recovery leaves the outcome unknown (system.C1, system.C3)", () => {
  const { cell, send, answer, loaded, settled, repairs, events } = setup();
  send(ADD);
  loaded();
  answer(fault("timeout"));
  cell.drop();
  repairs[0]!({ ...SNAPSHOT, version: 2 });
  assert.deepEqual(settled, ["add unknown"]);
  assert.deepEqual(events, ["left"]);
});

Deno.test("drop() during the pause after a definite fault settles busy (system.C1)", () => {
  const { cell, send, answer, loaded, settled, clock } = setup();
  send(ADD, "system");
  loaded();
  answer(fault("full"));
  cell.drop();
  clock.advance(50);
  assert.deepEqual(settled, ["add busy"]);
});

Deno.test("retire() of a cell that commits lets the commit end, effects included, and begins nothing more (system.C4)", () => {
  const { cell, send, answer, loaded, settled, events } = setup();
  send(ADD);
  send(GET);
  loaded();
  cell.retire();
  assert.deepEqual(settled, []);
  answer(APPLIED);
  assert.deepEqual(settled, ["add handled 1", "get busy"]);
  assert.deepEqual(events, ["moved 1-2", "rang", "replied", "left"]);
});

Deno.test("retire() of a cell that has nothing under way ends it at once (system.C4)", () => {
  for (const status of ["loading", "ready", "resting"] as const) {
    const { cell, send, answer, loaded, events } = setup();
    if (status === "loading") send(GET);
    else send({ kind: "plan", wakeAtMs: null, resident: true });
    if (status !== "loading") {
      loaded();
      answer(APPLIED);
    }
    if (status === "resting") send({ kind: "crash" });
    assert.ok(!events.includes("left"), status);
    cell.retire();
    assert.equal(events.at(-1), "left", status);
  }
});

Deno.test("retire() of a cell whose commit meets a conflict does not handle it again (system.C4)", () => {
  const { cell, send, answer, loaded, settled, events } = setup();
  send(ADD);
  loaded();
  cell.retire();
  answer({ kind: "conflict", version: 9 });
  assert.deepEqual(settled, ["add busy"]);
  assert.deepEqual(events, ["left"]);
});

Deno.test("retire() of a cell that recovers waits for the store's answer (system.C3, system.C4)", () => {
  const { cell, send, answer, loaded, settled, repairs } = setup();
  send(ADD);
  loaded();
  answer(fault("timeout"));
  cell.retire();
  repairs[0]!(SNAPSHOT);
  assert.deepEqual(settled, ["add busy"], "not applied, and not begun anew");
});

Deno.test("loaded(undefined) answers users with missing and sets system messages aside (system.C1)", () => {
  const { cell, send, settled, events } = setup();
  send(GET);
  send(ADD, "system");
  cell.loaded(undefined);
  assert.deepEqual(events, ["load"], "who came during the read may know of a later insert");
  events.length = 0;
  cell.loaded(undefined);
  assert.deepEqual(settled, ["add missing", "get missing"]);
  assert.deepEqual(events, ["left", "letter no-such-actor"]);
});

Deno.test("loaded(undefined) makes no dead letter of a message that has nothing left to do", () => {
  const { cell, send, settled, events } = setup({ ...counter, isDoneIfMissing: () => true });
  send(ADD, "system");
  events.length = 0;
  cell.loaded(undefined);
  assert.deepEqual([settled, events], [["add missing"], ["left"]]);
});

Deno.test("loaded() of an actor of another kind is missing, and causes no crash", () => {
  const { cell, send, settled, events } = setup();
  send(ADD);
  cell.loaded({ ...SNAPSHOT, kind: "another", head: "unreadable" });
  assert.deepEqual(settled, ["add missing"]);
  assert.deepEqual(events, ["left"]);
});

Deno.test("loadFailed() is busy to users; system messages wait for the next try (system.C1, system.C2)", () => {
  const { cell, send, settled, events, clock, loaded, answer } = setup();
  send(GET);
  send(ADD, "system");
  cell.loadFailed();
  assert.deepEqual(settled, ["get busy"]);
  clock.advance(50);
  assert.deepEqual(events, ["load"]);
  loaded();
  answer(APPLIED);
  assert.deepEqual(settled, ["get busy", "add handled 1"]);
});

Deno.test("loadFailed() loses no message of a full mailbox into which one was put back (system.C1, actor.M3)", () => {
  const { cell, send, settled, answer, loaded, clock } = setup();
  send(ADD, "system");
  loaded();
  for (let at = 0; at < MAILBOX_SYSTEM_MAX; at++) assert.ok(send(GET, "system"));
  answer({ kind: "conflict", version: 2 });
  cell.loadFailed();
  clock.advance(50);
  cell.loaded({ ...SNAPSHOT, version: 2 });
  answer(APPLIED);
  assert.equal(settled.length, MAILBOX_SYSTEM_MAX + 1);
  assert.equal(settled[0], "add handled 1", "and their order stays (actor.M1)");
});

Deno.test("loadFailed() ends a cell that only users' messages needed", () => {
  const { cell, send, events, clock } = setup();
  send(GET);
  cell.loadFailed();
  assert.deepEqual(events, ["left"]);
  assert.equal(clock.timers, 0);
});
