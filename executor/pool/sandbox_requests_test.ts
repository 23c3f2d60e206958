import assert from "node:assert/strict";
import { IDLE_HOSTS_MAX } from "./host_record.ts";
import { KILLED, OK, poolWorld, PROFILE } from "./testing/pool_world.ts";

const ONCE = { name: "h", exclusive: true };
const ORDINARY = { name: "h", exclusive: false };

/** A pool whose two dedicated sandboxes run `a` and `b`, and which has sent `c` back. */
function fullWorld() {
  const world = poolWorld({ hosts: 1, dedicatedSandboxes: 2 });
  for (const id of ["a", "b", "c"]) assert.equal(world.claim(id, ONCE), "waits");
  world.up(world.newest());
  for (const id of ["a", "b"]) {
    assert.equal(world.claim(id, ONCE), "granted");
    world.order(id, ONCE);
  }
  assert.deepEqual(world.decided, ["a", "b"]);
  world.wait();
  assert.equal(world.claim("c", ONCE), "refused");
  return world;
}

Deno.test("at-most-once jobs beyond the limit are sent back with the reason, and hold up no others (executor.VA2)", () => {
  const world = fullWorld();
  assert.match(world.dispatcher.shortageOf(ONCE) ?? "", /all 2 are in use.*dedicatedWorkers/);
  assert.equal(world.claim("ordinary"), "granted");
  assert.equal(world.claim("other", { ...ONCE, name: "o" }), "waits");
  world.up(world.newest());
  assert.equal(world.claim("other", { ...ONCE, name: "o" }), "granted");
});

Deno.test("at-most-once jobs at their limit leave sandboxes for a handler that blocks them (executor.VA2)", () => {
  const world = fullWorld();
  world.order("blocking");
  world.suspect("blocking", "stall");
  for (const token of ["x", "y"]) world.order(token);
  assert.deepEqual(["x", "y"].map((token) => world.run(token).order.exclusive), [true, true]);
  assert.equal(world.dispatcher.shortageOf(ORDINARY), null);
});

Deno.test("a sandbox that becomes free goes to one job that was sent back (executor.WR2)", () => {
  const world = fullWorld();
  world.say("a", OK);
  assert.deepEqual([world.vacancies(), world.dispatcher.shortageOf(ONCE)], [1, null]);
  world.step({ kind: "recall", job: { jobId: "c", ...ONCE } });
  assert.notEqual(world.dispatcher.shortageOf(ONCE), null);
  assert.equal(world.claim("newer", ONCE), "refused");
  assert.equal(world.claim("c", ONCE), "granted");
  world.step({ kind: "release", jobId: "c" });
  assert.equal(world.dispatcher.shortageOf(ONCE), null);
  world.wait();
  assert.equal(world.claim("later", ONCE), "granted", "it is not held for ever");
});

Deno.test("jobs that were sent back are woken when their code is replaced, or their host dies", () => {
  const reloaded = fullWorld();
  reloaded.step({ kind: "retain", profiles: [{ ...PROFILE, id: "q" }] });
  assert.deepEqual([reloaded.vacancies(), reloaded.dispatcher.shortageOf(ONCE)], [1, null]);
  const crashed = fullWorld();
  crashed.down(crashed.hostOf("a"), KILLED);
  crashed.up(crashed.newest());
  assert.deepEqual([crashed.vacancies(), crashed.dispatcher.shortageOf(ONCE)], [1, null]);
});

Deno.test("a job gets no sandbox that is still loading its handler (executor.VA1)", () => {
  const world = poolWorld({ hosts: 1 });
  const count = (ready: number) => {
    const batch = [{ kind: "sandboxes", profile: "p", ready, failing: false }] as const;
    world.step({ kind: "host-said", host: 1, batch });
  };
  world.quick.clear();
  count(0);
  assert.equal(world.claim("a"), "waits");
  assert.deepEqual(world.sent.at(-1), { host: 1, kind: "want", profile: "p", count: 1 });
  world.wait();
  assert.match(world.dispatcher.shortageOf(ORDINARY) ?? "", /is starting/);
  count(1);
  assert.deepEqual([world.vacancies(), world.claim("a")], [1, "granted"]);
});

Deno.test("at-most-once attempts share a host only with those of their handler (executor.SI1)", () => {
  const world = poolWorld({ hosts: 1 });
  const names = Array.from({ length: IDLE_HOSTS_MAX + 2 }, (_, at) => `h${at}`);
  world.order("ordinary", { name: "h0" });
  for (const name of names) world.order(name, { ...ONCE, name });
  world.order("second", { ...ONCE, name: "h0" });
  for (const { host } of world.started.slice(1)) world.up(host);
  assert.equal(new Set(["ordinary", ...names].map(world.hostOf)).size, names.length + 1);
  assert.equal(world.hostOf("second"), world.hostOf("h0"));
  for (const token of ["second", ...names]) world.say(token, OK);
  assert.equal(world.stopped.length, 2, "only a few stay without attempts (executor.D3)");
  const { host, order: { profile } } = world.run(names.at(-1) ?? "");
  const batch = [{ kind: "sandboxes", profile, ready: 0, failing: false }] as const;
  world.step({ kind: "host-said", host, batch });
  assert.equal(world.stopped.at(-1), host);
});
