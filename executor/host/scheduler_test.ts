import assert from "node:assert/strict";
import { hostWorld, OK, PROFILE } from "./testing/host_world.ts";

Deno.test("HostScheduler starts active sandboxes and reports when they are up", () => {
  const world = hostWorld({ up: false, profiles: [PROFILE, { ...PROFILE, id: "q" }] });
  assert.deepEqual([...world.sandboxes.keys()], [1, 2]);
  world.step({ kind: "seat-up", sandbox: 1 });
  assert.deepEqual(world.told, []);
  world.step({ kind: "seat-up", sandbox: 2 });
  assert.deepEqual(world.told, [{ kind: "warm" }]);
});

Deno.test("HostScheduler starts the spare sandbox with the second attempt at once", () => {
  const world = hostWorld({ up: false });
  world.step({ kind: "seat-up", sandbox: 1 });
  world.order(1);
  assert.equal(world.sandboxes.size, 1);
  world.order(2);
  assert.equal(world.sandboxes.size, 2);
});

Deno.test("HostScheduler offers to the active sandbox, and ends attempts as it reports", () => {
  const world = hostWorld();
  world.order(1);
  world.order(2);
  assert.deepEqual(world.posted.map(({ sandbox, kind }) => [sandbox, kind]), [
    [1, "start"],
    [1, "start"],
  ]);
  world.claim(1);
  world.claim(2);
  world.end(2, { kind: "progress", percent: 5 });
  world.end(2);
  assert.deepEqual([...world.ended], [[2, "ok"]]);
  assert.deepEqual(world.told.at(-1), {
    kind: "said",
    ticket: 2,
    report: { kind: "progress", percent: 5 },
  });
});

Deno.test("HostScheduler keeps its sandboxes when a profile is loaded again (executor.G3)", () => {
  const world = hostWorld({ sandboxesMax: 2 });
  for (let ticket = 1; ticket <= 10; ticket++) {
    world.step({ kind: "load", profiles: [PROFILE] });
    world.order(ticket, { exclusive: true });
    world.claim(ticket);
    world.end(ticket);
  }
  assert.equal(world.ended.size, 10);
  assert.equal(world.sandboxes.size, 2);
});

Deno.test("HostScheduler holds attempts until a sandbox is up", () => {
  const world = hostWorld({ up: false });
  world.order(1);
  assert.equal(world.posted.length, 0);
  world.step({ kind: "seat-up", sandbox: 1 });
  assert.equal(world.posted[0]?.sandbox, 1);
});

Deno.test("HostScheduler gives attempts that a stalled sandbox has not begun to the spare, and replaces it", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1, { busy: true });
  world.order(2);
  world.pass(30);
  assert.equal(world.place(2).sandbox.id, 2); // (executor.G2)
  assert.equal(world.posted.at(-1)?.kind, "start");
  world.order(3);
  assert.equal(world.place(3).sandbox.id, 2);
  world.claim(2);
  world.claim(3);
  world.pass(60, { turning: [world.sandbox(2)] });
  assert.deepEqual([...world.sandboxes.keys()], [1, 2, 3]);
});

Deno.test("HostScheduler leaves attempts to a stalled sandbox that claims them at the last moment (executor.G2)", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1, { busy: true });
  world.order(2);
  const { sandbox, slot, sequence } = world.place(2);
  const { table } = sandbox;
  const revoke = table.revoke.bind(table);
  table.revoke = (...offer) => {
    table.claim(slot, sequence); // The sandbox is slightly faster.
    return revoke(...offer);
  };
  world.pass(30);
  assert.equal(world.place(2).sandbox, sandbox);
  world.end(2);
  assert.equal(world.ended.get(2), "ok");
});

Deno.test("HostScheduler uses a sandbox again once its event loop turns", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1, { busy: true });
  world.pass(30);
  world.sandbox(1).table.leave();
  world.pass(20, { turning: [world.sandbox(1)] });
  world.order(2);
  assert.equal(world.place(2).sandbox.id, 1);
});

Deno.test("HostScheduler replaces no sandbox and suspects no attempt while it is starved itself (executor.A3)", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1, { busy: true });
  for (let at = 1; at <= 50; at++) world.pass(10, { stepMs: 100 });
  assert.equal(world.sandboxes.size, 2);
  assert.deepEqual(world.told, [{ kind: "warm" }]);
  world.order(2);
  assert.equal(world.place(2).sandbox.id, 2);
});

Deno.test("HostScheduler keeps a postponement during a drain, and not after a cancel", () => {
  const error = { name: "Postponed", message: "m" };
  const outcome = { kind: "interrupted", error, postponedToMs: 5 } as const;
  for (const reason of ["drain", "cancelled"] as const) {
    const world = hostWorld();
    world.order(1);
    world.claim(1);
    world.step({ kind: "abort", ticket: 1, reason });
    const { sandbox, slot, sequence } = world.place(1);
    const events = [[slot, sequence, { kind: "ended", outcome }]] as const;
    const effects = world.scheduler.step({ kind: "sandbox-said", sandbox: sandbox.id, events }, 0);
    const told = effects.find(({ kind }) => kind === "tell");
    const end = reason === "drain" ? outcome : { kind: "cancelled" };
    assert.deepEqual(told, {
      kind: "tell",
      event: { kind: "said", ticket: 1, report: { kind: "ended", outcome: end } },
    });
  }
});

Deno.test("HostScheduler never lets an attempt begin after an abort that came first (executor.E2)", () => {
  const world = hostWorld();
  world.order(1);
  const { sandbox, slot, sequence } = world.place(1);
  world.step({ kind: "abort", ticket: 1, reason: "cancelled" });
  assert.equal(world.ended.get(1), "cancelled");
  assert.equal(sandbox.table.claim(slot, sequence), false);
  const cold = hostWorld({ up: false });
  cold.order(1);
  cold.step({ kind: "abort", ticket: 1, reason: "cancelled" });
  assert.equal(cold.ended.get(1), "cancelled");
  cold.step({ kind: "seat-up", sandbox: 1 });
  assert.equal(cold.posted.length, 0);
});

Deno.test("HostScheduler gives an exclusive attempt a sandbox to itself", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.order(2, { exclusive: true });
  assert.equal(world.place(2).sandbox.id, 2);
  world.order(3);
  assert.equal(world.place(3).sandbox.id, 1);
  world.order(4, { exclusive: true });
  assert.equal(world.sandboxes.size, 4);
  world.step({ kind: "seat-up", sandbox: 4 });
  assert.equal(world.place(4).sandbox.id, 4);
  world.claim(2);
  world.end(2);
  world.order(5, { exclusive: true });
  assert.notEqual(world.place(5).sandbox.id, 1);
});

Deno.test("HostScheduler bounds its sandboxes; further attempts wait (executor.G3)", () => {
  const world = hostWorld({ sandboxesMax: 2 });
  for (let ticket = 1; ticket <= 5; ticket++) world.order(ticket, { exclusive: true });
  assert.equal(world.sandboxes.size, 2);
  assert.equal(world.posted.length, 2);
  world.claim(1);
  world.end(1);
  assert.equal(world.posted.length, 3);
});

Deno.test("HostScheduler makes room for another profile by ending an idle sandbox", () => {
  const other = { ...PROFILE, id: "q" };
  const world = hostWorld({ sandboxesMax: 1, profiles: [PROFILE, other] });
  world.order(1, { profile: "q" });
  assert.deepEqual(world.terminated, [1]);
  world.step({ kind: "seat-up", sandbox: 2 });
  assert.equal(world.place(1).sandbox.profile.id, "q");
});

Deno.test("HostScheduler places attempts again that a dead sandbox had not begun, and ends the others", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.order(2);
  world.step({ kind: "seat-down", sandbox: 1, problem: "it broke" });
  assert.deepEqual([...world.ended], [[1, "WorkerDied"]]);
  assert.equal(world.place(2).sandbox.id, 2);
  world.order(3);
  world.claim(2);
  world.claim(3);
  world.step({ kind: "seat-down", sandbox: 2, problem: "it broke" });
  assert.deepEqual([world.ended.get(2), world.ended.get(3)], ["lost", "lost"]);
});

Deno.test("HostScheduler ends attempts for which no sandbox can be started", () => {
  const world = hostWorld({ up: false });
  world.order(1);
  for (let starts = 0; starts < 3; starts++) {
    const [sandbox] = [...world.scheduler.sandboxes.values()];
    world.step({ kind: "seat-down", sandbox: sandbox?.id ?? 0, problem: "no" });
  }
  assert.equal(world.ended.get(1), "WorkerStartError");
});

Deno.test("HostScheduler ignores reports about slots that are not the attempt's", () => {
  const world = hostWorld();
  world.order(1);
  const { sandbox, slot, sequence } = world.place(1);
  const events = [[slot, sequence + 1, OK], [slot + 1, sequence, OK], [-1, 0, OK]] as const;
  world.step({ kind: "sandbox-said", sandbox: sandbox.id, events });
  world.step({ kind: "sandbox-said", sandbox: 99, events });
  assert.equal(world.ended.size, 0);
});

Deno.test("HostScheduler ends the sandboxes of replaced code with their last attempts, and no others", () => {
  const other = { ...PROFILE, id: "q" };
  const world = hostWorld({ profiles: [PROFILE, other] });
  world.order(1);
  world.claim(1);
  const { sandbox } = world.place(1);
  const others = [...world.sandboxes.values()].filter(({ profile }) => profile.id === "q");
  world.step({ kind: "unload", profiles: ["p"] });
  assert.equal(world.terminated.length, 1, "the spare one");
  world.pass(20_000, { turning: [sandbox] });
  assert.ok(!world.terminated.includes(sandbox.id));
  world.end(1);
  assert.ok(world.terminated.includes(sandbox.id));
  assert.deepEqual([...world.scheduler.groups.keys()], ["q"]);
  assert.ok(others.every(({ id }) => !world.terminated.includes(id)));
});

Deno.test("HostScheduler runs attempts that waited for replaced code before it drops the code", () => {
  const world = hostWorld({ up: false });
  world.order(1);
  world.step({ kind: "unload", profiles: ["p"] });
  for (const id of [...world.sandboxes.keys()]) world.step({ kind: "seat-up", sandbox: id });
  world.claim(1);
  world.end(1);
  assert.equal(world.ended.get(1), "ok");
  assert.equal(world.scheduler.groups.size, 0);
});

Deno.test("HostScheduler reports lines that a sandbox had logged and not sent before it ends its attempts", () => {
  const world = hostWorld();
  world.order(1, { timeoutMs: 100 });
  world.claim(1, { busy: true });
  const { sandbox, slot, sequence } = world.place(1);
  sandbox.lastLines.keep({ slot, sequence, line: "round 7" });
  sandbox.lastLines.keep({ slot, sequence: sequence + 1, line: "nobody's" });
  world.pass(700);
  assert.deepEqual([...world.ended], [[1, "timeout"]]);
  const report = { kind: "log", lines: ["round 7"] };
  assert.deepEqual(world.told.at(-1), { kind: "said", ticket: 1, report });
});

Deno.test("HostScheduler replaces a sandbox whose onStart hangs, and lets its attempts end", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.step({ kind: "hook-hung", sandbox: 1 });
  world.order(2);
  assert.equal(world.posted.filter(({ sandbox }) => sandbox === 1).length, 1);
  assert.deepEqual(world.terminated, []);
  world.end(1);
  assert.deepEqual([world.terminated, world.ended.get(1)], [[1], "ok"]);
});
