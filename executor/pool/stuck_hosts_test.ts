import assert from "node:assert/strict";
import { RETIRING_HOSTS_MAX } from "./host_record.ts";
import { KILLED, OK, poolWorld } from "./testing/pool_world.ts";

Deno.test("a stuck host is replaced once, and ends with its last attempt (executor.D4)", () => {
  const world = poolWorld({ hosts: 1 });
  world.order("long");
  world.stuck(1);
  world.stuck(1);
  world.step({ kind: "host-up", host: 2 });
  world.order("meanwhile");
  assert.equal(world.hostOf("meanwhile"), 1, "nothing waits for the replacement's sandboxes");
  world.say("meanwhile", OK);
  const ready = { kind: "sandboxes", profile: "p", ready: 1, failing: false } as const;
  world.step({ kind: "host-said", host: 2, batch: [ready, { kind: "warm" }] });
  world.order("next");
  assert.deepEqual([world.hostOf("next"), world.stopped], [2, []]);
  world.say("long", OK);
  world.down(1, KILLED);
  assert.deepEqual([world.ended, world.stopped, world.newest()], [
    ["meanwhile:ok", "long:ok"],
    [1],
    2,
  ]);
});

Deno.test("a stuck host stays in use while too many others wait for their last attempts", () => {
  const world = poolWorld({ hosts: 1 });
  const last = RETIRING_HOSTS_MAX + 1;
  for (let host = 1; host <= last; host++) {
    world.up(host);
    world.order(`in ${host}`);
    world.stuck(host);
  }
  world.order("next");
  assert.deepEqual([world.hostOf("next"), world.newest()], [last, last]);
  world.say("in 1", OK);
  assert.deepEqual([world.stopped, world.newest()], [[1], last + 1]);
});

Deno.test("a stuck host that dies while its replacement starts gets no second one", () => {
  const world = poolWorld({ hosts: 1 });
  world.stuck(1);
  world.down(1, KILLED);
  assert.equal(world.newest(), 2);
});

Deno.test("a stuck solo host gets no further attempt", () => {
  const world = poolWorld({ hosts: 1 });
  world.order("evicted");
  world.suspect("evicted", "eviction");
  world.order("looping");
  world.up(2);
  world.stuck(2);
  world.order("next");
  world.say("looping", OK);
  world.up(3);
  assert.deepEqual([world.stopped, world.hostOf("next")], [[2], 3]);
});
