import assert from "node:assert/strict";
import { fc } from "../runtime/testing/fast_check.ts";
import type { PermitAnswer } from "../actors/limiter/local/admission.ts";
import { Slots } from "./slots.ts";

const A = "job/a";

Deno.test("reserve() never reserves more slots than the node has (dispatch.Q1)", () => {
  const slots = new Slots(3);
  assert.equal(slots.reserve(A), 1);
  slots.began();
  assert.equal(slots.reserve(A, 5), 2);
  assert.equal(slots.reserve(A), "no-slot", "one runs, two are reserved");
  slots.ended(A);
  assert.equal(slots.reserve(A, 5), 1);
});

Deno.test("reserve() respects a lane's concurrency and does not affect other lanes (dispatch.Q1)", () => {
  const slots = new Slots(3);
  slots.limit(A, { paused: false, concurrency: 2 });
  assert.deepEqual([slots.reserve(A, 5), slots.reserve(A)], [2, "no-queue"]);
  assert.equal(slots.reserve("job/b"), 1);
  slots.limit(A, { paused: false, concurrency: 9 });
  assert.equal(slots.reserve(A), "no-slot");
});

Deno.test("reserve() refuses a paused lane; running attempts go on (dispatch.Q3)", () => {
  const slots = new Slots(10);
  slots.reserve(A);
  slots.began();
  slots.limit(A, { paused: true, concurrency: null });
  assert.equal(slots.reserve(A), "no-queue");
  assert.equal(slots.running, 1);
  slots.limit(A, { paused: false, concurrency: null });
  assert.equal(slots.reserve(A), 1);
});

Deno.test("taken counts running attempts and those that may still begin: a drain waits for both (dispatch.Q2)", () => {
  const slots = new Slots(2);
  slots.reserve(A, 2);
  assert.deepEqual([slots.taken, slots.running], [2, 0]);
  slots.began();
  slots.settled(A);
  assert.deepEqual([slots.taken, slots.running], [1, 1]);
  slots.ended(A);
  assert.equal(slots.taken, 0);
});

Deno.test("reserve() respects each key's concurrency, and the queue's for all keys together (dispatch.Q1)", () => {
  const slots = new Slots(10);
  slots.limit(A, { paused: false, concurrency: 3, keyConcurrency: 1 });
  assert.deepEqual(
    ["job/a/k", "job/a/k", "job/a/l", A, "job/a/m"].map((lane) => slots.reserve(lane, 2)),
    [1, "no-key", 1, 1, "no-queue"],
  );
  assert.deepEqual([slots.takenIn(A), slots.takenIn("job/a/k")], [3, 1]);
  slots.began();
  slots.ended("job/a/k");
  assert.deepEqual([slots.takenIn(A), slots.takenIn("job/a/k")], [2, 0]);
});

Deno.test("whatever happens, the number of slots stays right (dispatch.Q1, dispatch.Q2)", async () => {
  const step = fc.record({
    kind: fc.constantFrom("reserve", "settle", "begin", "end"),
    wanted: fc.integer({ min: 1, max: 4 }),
    lane: fc.constantFrom(A, "job/a/k", "job/b"),
  });
  await fc.assert(fc.property(fc.array(step, { maxLength: 100, size: "max" }), (steps) => {
    const slots = new Slots(5);
    slots.limit(A, { paused: false, concurrency: 3, keyConcurrency: 2 });
    const [reserved, running] = [[], []] as [string[], string[]];
    const lanes = () => [...reserved, ...running];
    const refusalOf = (lane: string) => {
      if (lanes().length >= 5) return "no-slot";
      if (lane === "job/b") return undefined;
      if (lanes().filter((each) => each !== "job/b").length >= 3) return "no-queue";
      if (lane !== A && lanes().filter((each) => each === lane).length >= 2) return "no-key";
    };
    for (const { kind, wanted, lane } of steps) {
      if (kind === "reserve") {
        let count = 0;
        for (; count < wanted && refusalOf(lane) === undefined; count++) reserved.push(lane);
        assert.equal(slots.reserve(lane, wanted), count || refusalOf(lane));
      } else if (kind === "end") {
        if (running.length > 0) slots.ended(running.shift()!);
      } else if (reserved.length > 0 && kind === "settle") slots.settled(reserved.shift()!);
      else if (reserved.length > 0) {
        slots.began();
        running.push(reserved.shift()!);
      }
      assert.equal(slots.running, running.length);
      for (const each of ["job/a/k", "job/b"]) {
        assert.equal(slots.takenIn(each), lanes().filter((lane) => lane === each).length);
      }
    }
  }));
});

Deno.test("a lane with slots of its own takes none of the node's slots, and waits for none (dispatch.Q1)", () => {
  const own = "job/own";
  const slots = new Slots(1, { [own]: 2 });
  assert.deepEqual([slots.reserve(A), slots.reserve(own, 3)], [1, 2]);
  assert.deepEqual([slots.reserve(A), slots.reserve(own)], ["no-slot", "no-slot"]);
  slots.began();
  slots.settled(A);
  assert.equal(slots.reserve(A), 1, "what runs apart leaves the slots free");
  slots.ended(own);
  assert.equal(slots.reserve(own), 1);
  assert.equal(slots.taken, 3);
  const none = new Slots(0, { [own]: 1 });
  assert.deepEqual([none.reserve(A), none.reserve(own)], ["no-slot", 1]);
});

Deno.test("queues of one group share its limit; other queues are not affected (dispatch.Q1)", () => {
  const groupsOf = (line: string) => line.startsWith("job/b") ? ["job/group"] : [];
  const slots = new Slots(3, {}, groupsOf);
  slots.limit("job/group", { paused: false, concurrency: 2 });
  assert.deepEqual([slots.reserve("job/b1"), slots.reserve("job/b2/key", 5)], [1, 1]);
  assert.equal(slots.reserve("job/b3"), "no-queue");
  assert.equal(slots.reserve(A), 1);
  slots.began();
  assert.equal(slots.reserve("job/b3"), "no-slot");
  slots.ended("job/b1");
  assert.equal(slots.reserve("job/b3"), 1);
  assert.equal(slots.takenIn("job/group"), 2);
  slots.settled("job/b2/key");
  slots.settled("job/b3");
  assert.equal(slots.takenIn("job/group"), 0);
});

Deno.test("a group with a cluster-wide limit needs permits, and gets unused ones back (dispatch.Q4)", () => {
  const told: string[] = [];
  const room = { admit: "held" as PermitAnswer };
  const slots = new Slots(10, {}, () => ["job/group"]);
  slots.join({
    admit: ([widest]) => (told.push(`admit ${widest}`), room.admit),
    afterClaims: () => {},
    roomIn: () => 1,
    refusalOf: () => null,
    returned: (lane) => told.push(`returned ${lane}`),
    freed: (lane) => told.push(`freed ${lane}`),
  });
  slots.limit("job/group", { paused: false, concurrency: 5, shared: true });
  assert.equal(slots.reserve(A, 3), 1, "a slot for each permit");
  slots.began();
  slots.ended(A);
  assert.equal(slots.reserve(A), 1);
  slots.settled(A);
  room.admit = { refusedBy: "job/group" };
  assert.equal(slots.reserve(A), "no-queue");
  const group = "job/group";
  assert.deepEqual(told, [
    ...[`admit ${group}`, `freed ${group}`, `admit ${group}`, `returned ${group}`],
    `admit ${group}`,
  ]);
  slots.limit(A, { paused: true, concurrency: null });
  assert.equal(slots.reserve(A), "no-queue");
  assert.equal(told.length, 5, "nothing is asked for a line that is paused");
});

Deno.test("a job keeps its slot and its queue's room while its permit is claimed (dispatch.Q5)", () => {
  for (const answer of ["held", { refusedBy: "job/a/k" }] as const) {
    const slots = new Slots(10);
    let permit: PermitAnswer = "claiming";
    let answered = () => {};
    slots.join({
      admit: (names) => names.at(-1) === A ? "held" : permit,
      afterClaims: (_, then) => answered = then,
      roomIn: () => 0,
      refusalOf: () => null,
      returned: () => {},
      freed: () => {},
    });
    slots.limit(A, { paused: false, concurrency: 1, shared: true });
    const results: boolean[] = [];
    assert.equal(slots.reserve("job/a/k"), "claiming");
    slots.claim("job/a/k", (isReserved) => results.push(isReserved));
    assert.deepEqual([slots.reserve(A), slots.taken, slots.takenIn(A)], ["no-queue", 1, 0]);
    permit = answer;
    answered();
    assert.deepEqual(results, [answer === "held"]);
    if (answer !== "held") slots.denied("job/a/k");
    assert.deepEqual([slots.reserve(A), slots.taken], [answer === "held" ? "no-queue" : 1, 1]);
  }
});

Deno.test("room in a group is reported for the queues that it has refused", () => {
  const slots = new Slots(10, {}, () => ["job/group"]);
  const freed: string[] = [];
  slots.onFreed((lane) => freed.push(lane));
  slots.limit("job/group", { paused: false, concurrency: 1 });
  assert.deepEqual([slots.reserve(A), slots.check("job/b/key")], [1, "no-queue"]);
  slots.settled(A);
  assert.deepEqual(freed, [A, "job/b"]);
});

Deno.test("countsAttempts() tells lanes whose attempts a limit counts, alone or in a group", () => {
  const slots = new Slots(2, {}, (line) => line === "job/team" ? ["group"] : []);
  slots.limit(A, { paused: false, concurrency: 1 });
  slots.limit("job/b", { paused: false, concurrency: null, shared: true });
  slots.limit("job/c", { paused: true, concurrency: null, keyConcurrency: 1 });
  const lanes = [A, "job/b", "job/c", "job/c/k", "job/team"];
  assert.deepEqual(lanes.map((lane) => slots.countsAttempts(lane)), [
    true,
    true,
    false,
    true,
    true,
  ]);
});
