import assert from "node:assert/strict";
import type { HostExit } from "./host_process.ts";
import { DEATH_CLEAN_RUNS } from "./isolation_policy.ts";
import { KILLED, MEMORY, OK, poolWorld, PROFILE } from "./testing/pool_world.ts";

Deno.test("PoolScheduler sends attempts to the host with the fewest, with all they need", () => {
  const world = poolWorld();
  world.order("a");
  world.order("b");
  assert.notEqual(world.hostOf("a"), world.hostOf("b"));
  const { order } = world.run("a");
  assert.deepEqual([order.timeoutMs, order.graceMs, order.profile], [7, 5_000, "p"]);
  assert.deepEqual(order.steps, [["s", "1"]]);
  world.say("a", OK);
  world.order("c");
  assert.equal(world.hostOf("c"), world.hostOf("a"));
  assert.deepEqual(world.ended, ["a:ok"]);
});

Deno.test("PoolScheduler holds attempts until a host is up, and aborts them there", () => {
  const world = poolWorld({ up: false });
  world.order("a");
  world.order("b");
  world.step({ kind: "abort", token: "a", reason: "cancelled" });
  assert.deepEqual(world.ended, ["a:cancelled"]);
  for (const { host } of [...world.started]) world.up(host);
  assert.equal(world.warm(), 1);
  assert.ok(world.hostOf("b"));
  assert.throws(() => world.run("a"));
});

Deno.test("PoolScheduler passes aborts and answers to the host that has the attempt", () => {
  const world = poolWorld();
  world.order("a");
  const ticket = world.ticketOf("a");
  world.say("a", { kind: "step", request: 4, name: "s", result: "1" });
  assert.equal(world.answers.length, 1);
  world.step({ kind: "answer", ticket, request: 4, problem: null });
  world.step({ kind: "abort", token: "a", reason: "drain" });
  world.step({ kind: "abort", token: "unknown", reason: "drain" });
  const host = world.hostOf("a");
  assert.deepEqual(world.sent.slice(-2), [
    { host, kind: "answer", ticket, request: 4, problem: null },
    { host, kind: "abort", ticket, reason: "drain" },
  ]);
});

Deno.test("PoolScheduler blames a single attempt when memory ran out, and none of several", () => {
  const world = poolWorld({ hosts: 1 });
  world.order("a");
  world.down(world.hostOf("a"), MEMORY);
  assert.deepEqual(world.ended, ["a:MemoryLimitExceeded"]);
  world.up(world.newest());
  world.order("b", { name: "x" });
  world.order("c", { name: "y" });
  world.down(world.hostOf("b"), MEMORY);
  assert.deepEqual(world.ended.slice(1), ["b:lost", "c:lost"]);
});

Deno.test("PoolScheduler blames no attempt for a host that was killed from outside", () => {
  const world = poolWorld({ hosts: 1 });
  world.order("a");
  world.down(world.hostOf("a"), KILLED);
  assert.deepEqual(world.ended, ["a:lost"]);
});

Deno.test("PoolScheduler restarts a host at once, or later when it does not start", () => {
  const world = poolWorld({ hosts: 1 });
  const delays = () => world.started.map(({ delayMs }) => delayMs);
  world.down(world.newest(), MEMORY);
  for (let failed = 0; failed < 8; failed++) world.down(world.newest(), KILLED);
  assert.deepEqual(delays(), [0, 0, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
  world.up(world.newest());
  world.down(world.newest(), KILLED);
  assert.equal(delays().at(-1), 0);
});

/** Lets a host die with `x` as the suspect and `y` as its neighbour. */
function strike(world: ReturnType<typeof poolWorld>): void {
  world.order("x1", { name: "x" });
  world.order("y1", { name: "y" });
  world.suspect("x1", "memory");
  world.down(world.hostOf("x1"), MEMORY);
  world.up(world.newest());
}

Deno.test("PoolScheduler runs a handler that used a host's memory in a host of its own", () => {
  const world = poolWorld({ hosts: 1 });
  strike(world);
  world.order("y3", { name: "y" });
  assert.ok(world.hostOf("y3"));
  world.order("x3", { name: "x" });
  const solo = world.started.at(-1);
  assert.equal(solo?.solo, true);
  world.up(solo?.host ?? 0);
  assert.equal(world.hostOf("x3"), solo?.host);
  world.down(solo?.host ?? 0, MEMORY);
  assert.equal(world.ended.at(-1), "x3:MemoryLimitExceeded");
});

Deno.test("PoolScheduler ends the neighbours of a suspect as interrupted, which costs them no attempt", () => {
  const world = poolWorld({ hosts: 1 });
  strike(world);
  assert.deepEqual(world.ended, ["x1:lost", "y1:interrupted"]);
});

Deno.test("PoolScheduler ends an abandoned attempt, and may blame its code while it runs", () => {
  const world = poolWorld({ hosts: 1 });
  world.order("x1", { name: "x" });
  world.order("y1", { name: "y" });
  world.abandon("x1");
  assert.deepEqual(world.ended, ["x1:cancelled"]);
  world.suspect("x1", "memory");
  world.down(world.hostOf("y1"), MEMORY);
  assert.deepEqual(world.ended.slice(1), ["y1:interrupted"]);
  world.order("x2", { name: "x" });
  assert.equal(world.started.at(-1)?.solo, true, "its handler is isolated");
  const cleared = poolWorld({ hosts: 1 });
  cleared.order("x1", { name: "x" });
  cleared.order("y1", { name: "y" });
  cleared.suspect("x1", "memory");
  cleared.abandon("x1");
  const host = cleared.hostOf("x1");
  const batch = [{ kind: "gone", tickets: [cleared.ticketOf("x1")] }] as const;
  cleared.step({ kind: "host-said", host, batch });
  cleared.down(host, MEMORY);
  assert.deepEqual(cleared.ended, ["x1:cancelled", "y1:MemoryLimitExceeded"]);
});

Deno.test("PoolScheduler isolates a handler that was evicted alone at once, and of several only their jobs", () => {
  const alone = poolWorld();
  alone.order("x1", { name: "x" });
  alone.suspect("x1", "eviction");
  alone.order("x2", { name: "x" });
  assert.equal(alone.started.at(-1)?.solo, true);
  const several = poolWorld({ hosts: 1 });
  several.order("x1", { name: "x" });
  several.order("y1", { name: "y" });
  several.suspect("x1", "eviction", ["y1"]);
  several.order("x2", { name: "x" });
  assert.ok(several.started.every(({ solo }) => !solo), "most of them are innocent");
  several.suspect("x2", "eviction");
  several.order("x3", { name: "x" });
  several.order("y2", { name: "y" });
  assert.deepEqual(several.started.filter(({ solo }) => solo).length, 1);
});

Deno.test("PoolScheduler runs all jobs of an isolated handler at once, and in shared hosts once it ran clean", () => {
  const world = poolWorld({ hosts: 1 });
  strike(world);
  const shared = world.newest();
  const tokens = Array.from({ length: DEATH_CLEAN_RUNS }, (_, at) => `s${at}`);
  for (const token of tokens) world.order(token, { name: "x" });
  world.up(world.newest());
  assert.deepEqual([...new Set(tokens.map(world.hostOf))], [shared + 1]);
  for (const token of tokens) world.say(token, OK);
  world.order("trusted", { name: "x" });
  assert.equal(world.hostOf("trusted"), shared);
  assert.equal(world.run("trusted").order.exclusive, false);
});

Deno.test("PoolScheduler runs a handler that stalled alone in a sandbox until it ran clean", () => {
  const world = poolWorld({ hosts: 1 });
  world.order("a");
  world.suspect("a", "stall");
  world.say("a", OK);
  for (const token of ["b", "c", "d", "e"]) {
    world.order(token);
    world.say(token, OK);
  }
  const exclusive = ["b", "c", "d", "e"].map((token) => world.run(token).order.exclusive);
  assert.deepEqual(exclusive, [true, true, true, false]);
});

Deno.test("PoolScheduler begins with one host, and starts the reserve later", () => {
  const world = poolWorld({ up: false });
  assert.deepEqual(world.started, [{ host: 1, solo: false, delayMs: 0 }]);
  world.up(1);
  assert.equal(world.warm(), 1);
  assert.equal(world.started.length, 2);
  assert.ok((world.started[1]?.delayMs ?? 0) > 0);
  world.order("a");
  assert.equal(world.hostOf("a"), 1);
  world.say("a", OK);
  world.order("b");
  assert.equal(world.hostOf("b"), 1);
  assert.equal(world.started.length, 2, "one attempt at a time needs no reserve");
});

Deno.test("PoolScheduler requests the reserve when attempts share a host, and fills it first", () => {
  const world = poolWorld({ up: false });
  world.up(1);
  for (const token of ["a", "b"]) world.order(token);
  assert.deepEqual(world.started.slice(2), [{ host: 2, solo: false, delayMs: 0 }]);
  world.up(2);
  for (const token of ["c", "d"]) world.order(token);
  assert.deepEqual(["a", "b", "c", "d"].map(world.hostOf), [1, 1, 2, 2]);
});

Deno.test("PoolScheduler goes on with the other host when the reserve does not start", () => {
  const world = poolWorld({ up: false });
  world.up(1);
  world.order("a");
  world.order("b");
  world.down(2, KILLED);
  assert.equal(world.hostOf("b"), 1);
  world.order("c");
  assert.equal(world.hostOf("c"), 1);
  world.up(world.newest());
  world.order("d");
  assert.equal(world.hostOf("d"), world.newest());
});

Deno.test("PoolScheduler puts new code into use before the reserve is started", () => {
  const world = poolWorld({ up: false });
  world.up(1);
  const next = { ...PROFILE, id: "q" };
  world.step({ kind: "prepare", profiles: [PROFILE, next], fresh: false, count: 2 });
  world.step({ kind: "host-said", host: 1, batch: [{ kind: "warm" }] });
  assert.equal(world.warm(), 2);
  world.up(2);
  assert.deepEqual(world.code(), ["1+p", "1+q", "2+p", "2+q"]);
});

Deno.test("PoolScheduler replaces the old generation when the new one is warm, and ends it with its last attempt", () => {
  const world = poolWorld({ hosts: 1 });
  const old = world.newest();
  world.order("a");
  world.step({ kind: "prepare", profiles: [PROFILE], fresh: true, count: 1 });
  const fresh = world.newest();
  world.order("b");
  assert.equal(world.hostOf("b"), old);
  world.up(fresh);
  assert.equal(world.warm(), 2);
  world.order("c");
  assert.equal(world.hostOf("c"), fresh);
  world.say("a", OK);
  assert.deepEqual(world.stopped, []);
  world.say("b", OK);
  assert.deepEqual(world.stopped, [old]);
});

Deno.test("PoolScheduler starts new code in the existing hosts, and lets the old end there", () => {
  const world = poolWorld({ hosts: 1 });
  const host = world.newest();
  const next = { ...PROFILE, id: "q" };
  world.order("a");
  world.step({ kind: "prepare", profiles: [PROFILE, next], fresh: false, count: 1 });
  assert.deepEqual([world.warm(), world.started.length], [1, 1]);
  world.order("b");
  world.step({ kind: "host-said", host, batch: [{ kind: "warm" }] });
  assert.equal(world.warm(), 2);
  world.step({ kind: "retain", profiles: [next] });
  world.order("c", { profile: next });
  assert.deepEqual(["a", "b", "c"].map(world.hostOf), [host, host, host]);
  assert.deepEqual(world.code(), [`${host}+p`, `${host}+q`, `${host}-p`]);
  world.down(host, KILLED);
  world.up(world.newest());
  assert.equal(world.code().at(-1), `${world.newest()}+q`);
});

Deno.test("PoolScheduler sends no attempt without its code (executor.D2)", () => {
  const world = poolWorld({ hosts: 1 });
  const next = { ...PROFILE, id: "q" };
  world.step({ kind: "prepare", profiles: [next], fresh: true, count: 1 });
  const host = world.newest();
  world.up(host);
  world.order("late");
  assert.deepEqual(world.code().slice(1), [`${host}+q`, `${host}+p`, `${host}-p`]);
  assert.equal(world.hostOf("late"), host);
});

Deno.test("PoolScheduler ends hosts without code, and starts others when there is some", () => {
  const world = poolWorld({ hosts: 1 });
  const host = world.newest();
  world.order("a");
  world.step({ kind: "prepare", profiles: [], fresh: false, count: 1 });
  world.step({ kind: "retain", profiles: [] });
  assert.deepEqual(world.stopped, []);
  world.say("a", OK);
  assert.deepEqual(world.stopped, [host]);
  world.step({ kind: "prepare", profiles: [PROFILE], fresh: false, count: 1 });
  world.up(world.newest());
  assert.deepEqual([world.started.length, world.warm()], [2, 3]);
});

Deno.test("PoolScheduler does not wait for ever for a generation that cannot start", () => {
  const world = poolWorld({ up: false, hosts: 1 });
  for (let failed = 0; failed < 3; failed++) world.down(world.newest(), KILLED);
  assert.equal(world.warm(), 1);
});

Deno.test("PoolScheduler.close ends everything as interrupted, once (executor.D1)", () => {
  const world = poolWorld();
  world.order("a");
  const host = world.hostOf("a");
  world.step({ kind: "close" });
  assert.deepEqual(world.ended, ["a:interrupted"]);
  world.down(host, KILLED);
  world.order("b");
  assert.deepEqual(world.ended, ["a:interrupted", "b:interrupted"]);
  assert.equal(world.dispatcher.load, 0);
  world.step({ kind: "prepare", profiles: [{ ...PROFILE, id: "late" }], fresh: true, count: 1 });
  assert.equal(world.started.length, 2);
});

Deno.test("PoolScheduler avoids a host that may soon run out of memory", () => {
  const world = poolWorld();
  world.order("leaker");
  world.suspect("leaker", "memory");
  for (const token of ["a", "b", "c"]) {
    world.order(token);
    assert.notEqual(world.hostOf(token), world.hostOf("leaker"));
  }
  world.say("leaker", OK);
  world.order("d");
  assert.equal(world.hostOf("d"), world.hostOf("leaker"));
});

Deno.test("PoolScheduler runs an attempt that waited for a host although its handler's file was deleted meanwhile (executor.D1)", () => {
  const world = poolWorld();
  world.step({ kind: "host-down", host: 1, exit: KILLED });
  world.step({ kind: "host-down", host: 2, exit: KILLED });
  world.order("a");
  world.step({ kind: "retain", profiles: [] });
  assert.deepEqual(world.stopped, []);
  world.up(3);
  world.say("a", OK);
  assert.deepEqual(world.ended, ["a:ok"]);
  assert.deepEqual(world.stopped, [4, 3]);
});

Deno.test("PoolScheduler starts a host for an attempt that comes while the last handlers are removed (executor.D1)", () => {
  const world = poolWorld();
  world.step({ kind: "prepare", profiles: [], fresh: true, count: 2 });
  assert.deepEqual(world.stopped, [1, 2]);
  world.order("a");
  world.up(3);
  world.say("a", OK);
  assert.deepEqual(world.ended, ["a:ok"]);
  assert.deepEqual(world.stopped, [1, 2, 3]);
});

Deno.test("PoolScheduler sends waiting attempts back when no host can be started, with the reason (executor.D1)", () => {
  const world = poolWorld({ hosts: 1, up: false });
  const gone: HostExit = { memory: false, description: "its process could not be run: no folder" };
  world.order("a");
  for (let tries = 1; tries <= 3; tries++) world.down(world.newest(), gone);
  assert.deepEqual(world.ended, []);
  world.wait();
  assert.match(
    world.dispatcher.shortageOf({ name: "h", exclusive: false }) ?? "",
    /no sandbox can be started: .*no folder/,
  );
  assert.deepEqual(world.ended, ["a:interrupted"]);
  assert.deepEqual(world.started.map(({ delayMs }) => delayMs), [0, 100, 200, 400]);
});

Deno.test("PoolScheduler waits longer and longer before it restarts a solo host that does not start", () => {
  const world = poolWorld();
  for (const token of ["a", "b"]) {
    world.order(token);
    world.down(world.hostOf(token), MEMORY);
    world.up(world.newest());
  }
  world.order("c");
  const before = world.started.length;
  for (let tries = 1; tries <= 2; tries++) world.down(world.newest(), KILLED);
  assert.deepEqual(world.started.slice(before).map(({ solo, delayMs }) => [solo, delayMs]), [
    [true, 100],
    [true, 200],
  ]);
});

Deno.test("PoolScheduler starts the second host ahead only when several jobs are expected", () => {
  const world = poolWorld({ up: false });
  world.up(1);
  const startedNow = () => world.started.filter(({ delayMs }) => delayMs === 0).length;
  world.expect();
  assert.deepEqual(world.sent.at(-1), { host: 1, kind: "expect", profile: "p", several: false });
  assert.equal(startedNow(), 1);
  world.expect({ several: true });
  world.expect({ several: true });
  assert.equal(startedNow(), 2);
});

Deno.test("PoolScheduler has a sandbox ready for an expected at-most-once job, and holds none for long", () => {
  const world = poolWorld({ dedicatedSandboxes: 1 });
  world.expect({ exclusive: true });
  world.expect({ exclusive: true });
  assert.equal(world.started.filter(({ solo }) => solo).length, 1);
  world.up(world.newest());
  world.wait();
  world.expect({ exclusive: true });
  assert.equal(world.claim("a", { exclusive: true }), "granted");
});
