import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { DueEntry } from "../../runtime/snapshot.ts";
import type { AdmissionResult } from "../../runtime/wakeups/wake_admission.ts";
import { Slots } from "./slots.ts";

function due(id: string, lane = "job/a"): DueEntry {
  return { id: id as ActorId, lane, wakeAtMs: 0, rank: 0 };
}

Deno.test("reserve() never reserves more slots than the node has (dispatch.Q1)", () => {
  const slots = new Slots(2);
  assert.equal(slots.reserve(due("1")), "held");
  slots.began("1", { token: "t1", lane: "job/a" });
  assert.equal(slots.reserve(due("2")), "held");
  assert.equal(slots.reserve(due("3")), "no-queue", "one runs, one is reserved");
  slots.ended("t1");
  assert.equal(slots.reserve(due("3")), "held");
});

Deno.test("reserve() respects a lane's concurrency and does not affect other lanes (dispatch.Q1)", () => {
  const slots = new Slots(10);
  slots.limit("job/a", { paused: false, concurrency: 1 });
  assert.equal(slots.reserve(due("1")), "held");
  assert.equal(slots.reserve(due("2")), "no-queue");
  assert.equal(slots.reserve(due("3", "job/b")), "held");
});

Deno.test("reserve() refuses a paused lane; running attempts go on (dispatch.Q3)", () => {
  const slots = new Slots(10);
  slots.reserve(due("1"));
  slots.began("1", { token: "t1", lane: "job/a" });
  slots.limit("job/a", { paused: true, concurrency: null });
  assert.equal(slots.reserve(due("2")), "no-queue");
  assert.equal(slots.running, 1);
  slots.limit("job/a", { paused: false, concurrency: null });
  assert.equal(slots.reserve(due("2")), "held");
});

Deno.test("reserve() reserves one slot per actor, however often it is called", () => {
  const slots = new Slots(10);
  assert.equal(slots.reserve(due("1")), "held");
  assert.equal(slots.reserve(due("1")), "no-queue");
});

Deno.test("settled() frees an unused reservation, and no run (dispatch.Q2)", () => {
  const slots = new Slots(1);
  slots.reserve(due("1"));
  assert.equal(slots.settled("1"), "job/a");
  assert.equal(slots.settled("1"), undefined);
  slots.reserve(due("2"));
  slots.began("2", { token: "t2", lane: "job/a" });
  assert.equal(slots.settled("2"), undefined);
  assert.equal(slots.reserve(due("3")), "no-queue", "it runs");
});

Deno.test("taken counts running attempts and those that may still begin: a drain waits for both", () => {
  const slots = new Slots(2);
  slots.reserve(due("1"));
  assert.deepEqual([slots.taken, slots.running], [1, 0]);
  slots.began("1", { token: "t1", lane: "job/a" });
  assert.deepEqual([slots.taken, slots.running], [1, 1]);
  slots.ended("t1");
  assert.equal(slots.taken, 0);
});

Deno.test("ended() frees a run once; unknown tokens are reported (dispatch.Q2)", () => {
  const slots = new Slots(1);
  slots.began("1", { token: "t1", lane: "job/a" });
  assert.ok(slots.has("t1"));
  assert.deepEqual(slots.tokens(), ["t1"]);
  assert.equal(slots.ended("t1"), "job/a");
  assert.equal(slots.ended("t1"), undefined);
  assert.equal(slots.running, 0);
});

Deno.test("reserve() respects each key's concurrency, and the queue's for all keys together (dispatch.Q1)", () => {
  const slots = new Slots(10);
  slots.limit("job/a", { paused: false, concurrency: 3, keyConcurrency: 1 });
  assert.equal(slots.reserve(due("1", "job/a/k")), "held");
  assert.equal(slots.reserve(due("2", "job/a/k")), "no-lane");
  assert.equal(slots.reserve(due("3", "job/a/l")), "held");
  assert.equal(slots.reserve(due("4", "job/a")), "held");
  assert.equal(slots.reserve(due("5", "job/a/m")), "no-queue");
  assert.deepEqual([slots.takenIn("job/a"), slots.takenIn("job/a/k")], [3, 1]);
  slots.began("1", { token: "t1", lane: "job/a/k" });
  assert.equal(slots.ended("t1"), "job/a/k");
  assert.deepEqual([slots.takenIn("job/a"), slots.takenIn("job/a/k")], [2, 0]);
});

Deno.test("whatever happens, the number of slots stays right (dispatch.Q1, dispatch.Q2)", () => {
  const step = fc.record({
    kind: fc.constantFrom("reserve", "settle", "begin", "end"),
    id: fc.nat(9),
    lane: fc.constantFrom("job/a", "job/a/k", "job/b"),
  });
  fc.assert(fc.property(fc.array(step, { maxLength: 100, size: "max" }), (steps) => {
    const slots = new Slots(5);
    slots.limit("job/a", { paused: false, concurrency: 3, keyConcurrency: 2 });
    const reserved = new Map<string, string>();
    const running = new Map<string, string>();
    const lanes = () => [...reserved.values(), ...running.values()];
    const roomFor = (name: string, lane: string): AdmissionResult => {
      if (lanes().length >= 5 || reserved.has(name)) return "no-queue";
      if (lane === "job/b") return "held";
      if (lanes().filter((each) => each !== "job/b").length >= 3) return "no-queue";
      return lane !== "job/a" && lanes().filter((each) => each === lane).length >= 2
        ? "no-lane"
        : "held";
    };
    for (const { kind, id, lane } of steps) {
      const name = `${id}`;
      const token = `t${id}`;
      if (kind === "reserve" && !running.has(token)) {
        const room = roomFor(name, lane);
        assert.equal(slots.reserve(due(name, lane)), room);
        if (room === "held") reserved.set(name, lane);
      } else if (kind === "settle") {
        assert.equal(slots.settled(name), reserved.get(name));
        reserved.delete(name);
      } else if (kind === "begin" && reserved.has(name)) {
        slots.began(name, { token, lane });
        running.set(token, reserved.get(name)!);
        reserved.delete(name);
      } else if (kind === "end") {
        assert.equal(slots.ended(token), running.get(token));
        running.delete(token);
      }
      assert.equal(slots.running, running.size);
      for (const each of ["job/a/k", "job/b"]) {
        assert.equal(slots.takenIn(each), lanes().filter((lane) => lane === each).length);
      }
    }
  }));
});

Deno.test("a lane with slots of its own takes none of the node's slots, and waits for none (dispatch.Q1)", () => {
  const slots = new Slots(1, { "job/own": 2 });
  const own = (id: string) => due(id, "job/own");
  assert.equal(slots.reserve(due("1")), "held");
  assert.deepEqual(["2", "3", "4"].map((id) => slots.reserve(own(id))), [
    "held",
    "held",
    "no-queue",
  ]);
  assert.equal(slots.reserve(due("5")), "no-queue");
  assert.deepEqual([slots.isFull(due("5")), slots.isFull(own("4"))], [true, false]);
  slots.began("2", { token: "t2", lane: "job/own" });
  slots.settled("1");
  assert.equal(slots.reserve(due("5")), "held", "what runs apart leaves the slots free");
  slots.ended("t2");
  assert.equal(slots.reserve(own("4")), "held");
  assert.equal(slots.taken, 3);
  const none = new Slots(0, { "job/own": 1 });
  assert.deepEqual([none.reserve(due("1")), none.reserve(own("2"))], ["no-queue", "held"]);
});

Deno.test("laneOf() returns the lane of a running attempt", () => {
  const slots = new Slots(1);
  slots.began("1", { token: "t1", lane: "job/a" });
  assert.equal(slots.laneOf("t1"), "job/a");
  slots.ended("t1");
  assert.equal(slots.laneOf("t1"), undefined);
});

Deno.test("queues of one group share its limit; other queues are not affected (dispatch.Q1)", () => {
  const groupsOf = (line: string) => line.startsWith("job/b") ? ["job/group"] : [];
  const slots = new Slots(10, {}, groupsOf);
  slots.limit("job/group", { paused: false, concurrency: 2 });
  assert.equal(slots.reserve(due("1", "job/b1")), "held");
  assert.equal(slots.reserve(due("2", "job/b2/key")), "held");
  assert.equal(slots.reserve(due("3", "job/b3")), "no-queue");
  assert.equal(slots.isFull(due("3", "job/b3")), false, "another node's slot would not do");
  assert.equal(slots.reserve(due("4", "job/a")), "held");
  slots.began("1", { token: "t1", lane: "job/b1" });
  assert.equal(slots.reserve(due("3", "job/b3")), "no-queue");
  slots.ended("t1");
  assert.equal(slots.reserve(due("3", "job/b3")), "held");
  assert.equal(slots.takenIn("job/group"), 2);
  slots.settled("2");
  slots.settled("3");
  assert.equal(slots.takenIn("job/group"), 0);
});

Deno.test("a group with a cluster-wide limit needs permits, and gets unused ones back (dispatch.Q4)", () => {
  const told: string[] = [];
  const room = { admit: "held" as AdmissionResult };
  const slots = new Slots(10, {}, () => ["job/group"]);
  slots.join({
    admit: (lane) => (told.push(`admit ${lane}`), room.admit),
    returned: (lane) => told.push(`returned ${lane}`),
    freed: (lane) => told.push(`freed ${lane}`),
  });
  slots.limit("job/group", { paused: false, concurrency: 5, shared: true });
  assert.equal(slots.reserve(due("1")), "held");
  slots.began("1", { token: "t1", lane: "job/a" });
  slots.ended("t1");
  assert.equal(slots.reserve(due("2")), "held");
  slots.settled("2");
  room.admit = "no-queue";
  assert.equal(slots.reserve(due("3")), "no-queue");
  const group = "job/group";
  assert.deepEqual(told, [
    ...[`admit ${group}`, `freed ${group}`, `admit ${group}`, `returned ${group}`],
    `admit ${group}`,
  ]);
  slots.limit("job/a", { paused: true, concurrency: null });
  assert.equal(slots.reserve(due("4")), "no-queue");
  assert.equal(told.length, 5, "nothing is asked for a line that is paused");
});

Deno.test("endedUncommitted() keeps the attempt's room until freed(), and the attempt is over (dispatch.Q5)", () => {
  const slots = new Slots(1);
  slots.reserve(due("1"));
  slots.began("1", { token: "t1", lane: "job/a" });
  slots.endedUncommitted("t1");
  assert.deepEqual([slots.has("t1"), slots.running, slots.taken], [false, 0, 1]);
  assert.equal(slots.reserve(due("2")), "no-queue");
  assert.equal(slots.freed("t1"), "job/a");
  assert.equal(slots.freed("t1"), undefined);
  assert.equal(slots.reserve(due("2")), "held");
});

Deno.test("isLimited() tells lines whose attempts are counted, alone or in a group", () => {
  const slots = new Slots(2, {}, (line) => line === "job/team" ? ["group"] : []);
  slots.limit("job/a", { paused: false, concurrency: 1 });
  slots.limit("job/b", { paused: false, concurrency: null, shared: true });
  slots.limit("job/c", { paused: true, concurrency: null });
  const limited = ["job/a", "job/b", "job/c", "job/team"].map((line) => slots.isLimited(line));
  assert.deepEqual(limited, [true, true, false, true]);
});
