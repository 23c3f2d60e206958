import assert from "node:assert/strict";
import { GRACE_MS, hostWorld, OK } from "./testing/host_world.ts";

type World = ReturnType<typeof hostWorld>;

/** Attempt 1, which ignores its signal and has ended, next to attempt 2, in a sandbox whose event loop turns. */
function abandonedBeside(world: World = hostWorld()) {
  world.order(1);
  world.order(2);
  world.claim(1);
  world.claim(2);
  const { sandbox, slot, sequence } = world.place(1);
  world.pass(10, { turning: [sandbox] });
  world.step({ kind: "abort", ticket: 1, reason: "cancelled" });
  world.pass(GRACE_MS + 10, { turning: [sandbox] });
  return { world, sandbox, slot, sequence };
}

const goneOf = (world: World) =>
  world.told.flatMap((event) => {
    const { kind, tickets } = event as { kind: string; tickets: number[] };
    return kind === "gone" ? tickets : [];
  });

Deno.test("HostScheduler signals an overdue attempt, and its sandbox goes on taking others (executor.G4)", () => {
  const world = hostWorld();
  world.order(1, { timeoutMs: 100 });
  world.claim(1);
  const { sandbox } = world.place(1);
  world.pass(130, { turning: [sandbox] });
  assert.equal(world.posted.at(-1)?.kind, "abort");
  world.order(2);
  assert.equal(world.place(2).sandbox, sandbox);
  world.claim(2);
  world.pass(GRACE_MS - 50, { turning: [sandbox] });
  assert.equal(world.ended.size, 0);
  assert.equal(world.sandboxes.size, 2, "nobody had to be replaced");
});

Deno.test("HostScheduler restarts an idle timeout with progress, but not the whole timeout", () => {
  const reports = [
    { kind: "step", request: 1, name: "one", result: "1" },
    { kind: "checkpoint", request: 1, value: "1" },
    { kind: "wait", request: 1, asked: { kind: "cursor", name: "one", turn: 1, value: "1" } },
    { kind: "progress", percent: 1 },
  ] as const;
  for (const isIdle of [true, false]) {
    for (const report of reports) {
      const world = hostWorld();
      world.order(1, isIdle ? { idleTimeoutMs: 100 } : { timeoutMs: 100 });
      world.claim(1);
      const { sandbox, slot, sequence } = world.place(1);
      const isAbortedAfter = (ms: number) => {
        world.pass(ms, { turning: [sandbox] });
        return world.posted.some(({ kind }) => kind === "abort");
      };
      assert.equal(isAbortedAfter(70), false);
      world.step({ kind: "sandbox-said", sandbox: sandbox.id, events: [[slot, sequence, report]] });
      assert.deepEqual([isAbortedAfter(70), isAbortedAfter(70)], [!isIdle, true]);
    }
  }
});

Deno.test("HostScheduler ends an attempt that reports after the signal as the stop requires", () => {
  for (const [reason, kind] of [["cancelled", "cancelled"], ["drain", "interrupted"]] as const) {
    const world = hostWorld();
    world.order(1);
    world.claim(1);
    world.step({ kind: "abort", ticket: 1, reason });
    assert.equal(world.ended.size, 0);
    world.end(1);
    assert.equal(world.ended.get(1), kind);
    assert.deepEqual(world.terminated, []);
  }
});

Deno.test("HostScheduler ends an attempt after its own grace period, and none of its neighbours (executor.G4)", () => {
  const world = hostWorld();
  for (const [ticket, graceMs] of [[1, 300], [2, 600], [3, 0]] as const) {
    world.order(ticket, { timeoutMs: ticket === 3 ? null : 50, graceMs });
    world.claim(ticket);
  }
  const { sandbox } = world.place(3);
  world.pass(300, { turning: [sandbox] });
  assert.deepEqual([...world.ended], []);
  world.pass(80, { turning: [sandbox] });
  assert.deepEqual([...world.ended], [[1, "timeout"]]);
  world.pass(300, { turning: [sandbox] });
  assert.deepEqual([...world.ended], [[1, "timeout"], [2, "timeout"]]);
  assert.deepEqual(world.terminated, []);
  world.end(3);
  assert.equal(world.ended.get(3), "ok");
});

Deno.test("HostScheduler replaces a sandbox with abandoned code at once, and ends it with its last attempt (executor.A5)", () => {
  const { world, sandbox } = abandonedBeside();
  assert.equal(world.ended.get(1), "cancelled");
  assert.equal(world.posted.at(-1)?.kind, "abandon");
  assert.equal(world.sandboxes.size, 3, "another sandbox was started");
  world.order(3);
  assert.notEqual(world.place(3).sandbox, sandbox);
  assert.deepEqual([world.terminated, goneOf(world)], [[], []]);
  world.end(2);
  assert.equal(world.ended.get(2), "ok");
  assert.deepEqual([world.terminated, goneOf(world)], [[sandbox.id], [1]]);
});

Deno.test("HostScheduler passes on no report of abandoned code, except that it has stopped", () => {
  const { world, sandbox, slot, sequence } = abandonedBeside();
  const told = world.told.length;
  const say = (report: typeof OK) =>
    world.step({ kind: "sandbox-said", sandbox: sandbox.id, events: [[slot, sequence, report]] });
  say({ kind: "step", request: 1, name: "late", result: "1" });
  say({ kind: "log", lines: ["late"] });
  assert.equal(world.told.length, told);
  say(OK);
  say(OK);
  assert.deepEqual(world.told.slice(told), [{ kind: "gone", tickets: [1] }]);
  assert.equal(world.ended.get(1), "cancelled");
});

Deno.test("HostScheduler terminates a sandbox together with its only attempt", () => {
  const world = hostWorld();
  world.order(1, { timeoutMs: 100 });
  world.claim(1);
  const { sandbox } = world.place(1);
  world.pass(130 + GRACE_MS, { turning: [sandbox] });
  assert.equal(world.ended.get(1), "timeout");
  assert.deepEqual([world.terminated, goneOf(world)], [[sandbox.id], []]);
});

Deno.test("HostScheduler keeps a sandbox with abandoned code in use while too many retire (executor.A5)", () => {
  const world = hostWorld({ sandboxesMax: 3 });
  const long: number[] = [];
  for (let round = 0; round < 4; round++) {
    const [deaf, neighbour] = [10 * round + 1, 10 * round + 2];
    for (const ticket of [deaf, neighbour]) world.order(ticket);
    const { sandbox } = world.place(deaf);
    for (const ticket of [deaf, neighbour]) world.claim(ticket);
    world.pass(10, { turning: [...world.scheduler.sandboxes.values()] });
    world.step({ kind: "abort", ticket: deaf, reason: "cancelled" });
    world.pass(GRACE_MS + 10, { turning: [...world.scheduler.sandboxes.values()] });
    for (const { id, up } of [...world.scheduler.sandboxes.values()]) {
      if (!up) world.step({ kind: "seat-up", sandbox: id });
    }
    assert.equal(world.ended.get(deaf), "cancelled");
    assert.equal(sandbox.retiring, round < 2);
    long.push(neighbour);
  }
  assert.deepEqual(world.terminated, []);
  for (const ticket of long) world.end(ticket);
  world.pass(10);
  assert.ok(long.every((ticket) => world.ended.get(ticket) === "ok"));
  assert.deepEqual(goneOf(world).sort((a, b) => a - b), [1, 11, 21, 31]);
});

Deno.test("HostScheduler ends the emptiest of the retiring sandboxes for one that is half full of abandoned code (executor.A5)", () => {
  const world = hostWorld();
  const turning = () => [...world.scheduler.sandboxes.values()];
  let ticket = 0;
  const begin = () => {
    world.order(++ticket);
    world.claim(ticket);
    return ticket;
  };
  /** That many attempts that ignore a cancel, next to that many others. */
  const crowd = (deaf: number, others: number) => {
    const stopped = Array.from({ length: deaf }, begin);
    const staying = Array.from({ length: others }, begin);
    const { sandbox } = world.place(ticket);
    world.pass(10, { turning: turning() });
    for (const one of stopped) world.step({ kind: "abort", ticket: one, reason: "cancelled" });
    world.pass(GRACE_MS + 10, { turning: turning() });
    for (const { id, up } of turning()) if (!up) world.step({ kind: "seat-up", sandbox: id });
    return { sandbox, staying };
  };
  const first = crowd(1, 3);
  const second = crowd(1, 2);
  const third = crowd(63, 4);
  assert.deepEqual(world.terminated, []);
  const fourth = crowd(1, 1);
  assert.equal(fourth.sandbox, third.sandbox, "it was still in use");
  assert.deepEqual(world.terminated, [second.sandbox.id]);
  assert.ok(third.sandbox.retiring);
  assert.ok(second.staying.every((one) => world.ended.get(one) === "interrupted"));
  const others = [...first.staying, ...third.staying, ...fourth.staying];
  assert.ok(others.every((one) => !world.ended.has(one)));
});

Deno.test("HostScheduler starts sandboxes for new attempts, however many retire (executor.G3)", () => {
  const { world, sandbox } = abandonedBeside(hostWorld({ sandboxesMax: 2 }));
  assert.ok(sandbox.retiring);
  const serving = [...world.scheduler.sandboxes.values()].filter(({ retiring }) => !retiring);
  assert.equal(serving.length, 2);
});

Deno.test("HostScheduler ends a spinning attempt at its time-out, its neighbours as interrupted (executor.A1)", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.order(2, { timeoutMs: 700 });
  world.claim(2, { busy: true });
  world.pass(690);
  assert.equal(world.ended.size, 0);
  world.pass(30);
  assert.deepEqual([...world.ended].sort(), [[1, "interrupted"], [2, "timeout"]]);
  assert.deepEqual(world.terminated, [1]);
});

Deno.test("HostScheduler tolerates an event loop that is blocked for a moment, even if an attempt is to stop (executor.G4)", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.order(2, { timeoutMs: 50, graceMs: 0 });
  world.claim(2, { busy: true });
  world.pass(400);
  assert.equal(world.ended.size, 0);
  world.sandbox(1).table.leave();
  world.pass(20, { turning: [world.sandbox(1)] });
  assert.deepEqual([...world.ended], [[2, "timeout"]]);
  assert.deepEqual(world.terminated, []);
});

Deno.test("HostScheduler ends an overdue attempt as interrupted while a neighbour holds the thread (executor.A1)", () => {
  const world = hostWorld();
  world.order(1, { timeoutMs: 300 });
  world.claim(1);
  world.pass(50, { turning: [world.sandbox(1)] });
  world.order(2);
  world.claim(2, { busy: true });
  world.pass(520);
  assert.deepEqual([...world.ended].sort(), [[1, "interrupted"], [2, "interrupted"]]);
  const suspects = world.told.filter((event) => JSON.stringify(event).includes("suspects"));
  assert.deepEqual(suspects, [{ kind: "suspects", tickets: [2], why: "stall" }]);
});

Deno.test("HostScheduler frees attempts from a blocked event loop, although none is to stop", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.order(2);
  world.claim(2, { busy: true });
  world.pass(9_000);
  assert.equal(world.ended.size, 0);
  world.pass(1_100);
  assert.deepEqual([...world.ended].sort(), [[1, "interrupted"], [2, "interrupted"]]);
  const alone = hostWorld();
  alone.order(1);
  alone.claim(1, { busy: true });
  alone.pass(60_000);
  assert.equal(alone.ended.size, 0, "a long computation that harms nobody");
});

Deno.test("HostScheduler blames no attempt of several when the cause is unknown, and a single one always", () => {
  const several = hostWorld();
  several.order(1, { timeoutMs: 300 });
  several.claim(1);
  several.order(2);
  several.claim(2);
  several.pass(520);
  assert.deepEqual([...several.ended].sort(), [[1, "interrupted"], [2, "interrupted"]]);
  assert.deepEqual(several.told.slice(-2), [{ kind: "suspects", tickets: [1, 2], why: "stall" }, {
    kind: "stuck",
  }]);
  const alone = hostWorld();
  alone.order(1, { timeoutMs: 300 });
  alone.claim(1);
  alone.pass(520);
  assert.equal(alone.ended.get(1), "timeout");
});

Deno.test("HostScheduler counts abandoned code among those that may hold the thread (executor.A1)", () => {
  const { world } = abandonedBeside();
  world.pass(10_100);
  assert.equal(world.ended.get(2), "interrupted");
  const suspects = world.told.filter((event) => JSON.stringify(event).includes("suspects"));
  assert.deepEqual(suspects, [{ kind: "suspects", tickets: [2, 1], why: "stall" }]);
});

Deno.test("HostScheduler blames no attempt for a pause of the whole process", () => {
  const world = hostWorld();
  world.order(1, { timeoutMs: 5_000 });
  world.order(2);
  world.claim(1);
  world.claim(2);
  const { sandbox } = world.place(1);
  world.pass(100, { turning: [sandbox] });
  world.pass(60_000, { stepMs: 60_000 });
  world.pass(100, { turning: [sandbox] });
  assert.deepEqual([world.ended.size, world.terminated.length], [0, 0]);
});

Deno.test("HostScheduler replaces an empty sandbox whose event loop is blocked by what an attempt left behind", () => {
  const world = hostWorld();
  world.order(1);
  const { sandbox } = world.place(1);
  world.pass(30);
  assert.notEqual(world.place(1).sandbox, sandbox, "others do not wait for it");
  world.claim(1);
  world.end(1);
  world.order(2);
  const other = world.place(2).sandbox;
  assert.notEqual(other, sandbox);
  world.claim(2);
  world.pass(450, { turning: [other] });
  assert.deepEqual(world.terminated, []);
  world.pass(50, { turning: [other] });
  assert.deepEqual(world.terminated, [sandbox.id]);
});

Deno.test("HostScheduler blames no attempt for a sandbox that died while abandoned code ran in it (executor.E3)", () => {
  const { world, sandbox } = abandonedBeside();
  world.step({ kind: "seat-down", sandbox: sandbox.id, problem: "its sandbox failed" });
  assert.deepEqual([...world.ended], [[1, "cancelled"], [2, "lost"]]);
});
