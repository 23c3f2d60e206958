import assert from "node:assert/strict";
import { MEMORY_HOSTS_MAX } from "./host_record.ts";
import { KILLED, MEMORY, OK, poolWorld } from "./testing/pool_world.ts";

type World = ReturnType<typeof poolWorld>;

function startHosts(world: World): void {
  for (const { host } of [...world.started]) if (!world.quick.has(host)) world.up(host);
}

for (const handlers of [1, 3]) {
  Deno.test(`a job that kills its process is found among 100 of ${handlers} handlers, which all keep running (executor.SJ1)`, () => {
    const jobs = Array.from({ length: 100 }, (_, at) => `${at}`);
    for (const bad of ["0", "37", "99"]) {
      const world = poolWorld({ hosts: 1 });
      const counted: string[] = [];
      const dead = new Set<number>();
      let repeated = jobs;
      for (let deaths = 0; counted.length === 0; deaths++) {
        assert.ok(deaths <= 9, "it is found soon");
        for (const job of repeated) world.order(job, { name: `h${Number(job) % handlers}` });
        startHosts(world);
        const host = world.hostOf(bad);
        assert.deepEqual(jobs.filter((job) => dead.has(world.hostOf(job))), [], "none waits");
        dead.add(host);
        repeated = jobs.filter((job) => world.hostOf(job) === host);
        for (const effect of world.down(host, KILLED)) {
          if (effect.kind !== "report" || effect.report.kind !== "ended") continue;
          if (!("shared" in effect.report.outcome)) counted.push(effect.key.jobId);
        }
      }
      assert.deepEqual(counted, [bad]);
    }
  });
}

Deno.test("few jobs that used up memory are repeated at once, and their hosts end with them (executor.D3)", () => {
  const world = poolWorld({ hosts: 1 });
  const jobs = ["a", "b", "c", "d", "e"];
  for (const job of jobs) {
    world.order(job, { name: job });
    world.down(world.hostOf(job), MEMORY);
    startHosts(world);
  }
  const solo = () => world.started.filter((one) => one.solo).map(({ host }) => host);
  for (const job of jobs) world.order(job, { name: job });
  assert.equal(solo().length, MEMORY_HOSTS_MAX);
  for (const job of jobs) {
    startHosts(world);
    world.say(job, OK);
  }
  assert.deepEqual([world.stopped, solo().length], [solo(), jobs.length]);
});

Deno.test("handlers that shared a blocked sandbox keep their concurrency, in sandboxes of their own", () => {
  const world = poolWorld({ hosts: 1, dedicatedSandboxes: 1 });
  world.order("x1", { name: "x" });
  world.order("y1", { name: "y" });
  world.suspect("x1", "stall", ["y1"]);
  for (const token of ["x2", "y2", "y3"]) world.order(token, { name: token.charAt(0) });
  const [x2, y2, y3] = ["x2", "y2", "y3"].map((token) => world.run(token).order);
  assert.notEqual(x2?.profile, y2?.profile);
  assert.deepEqual([y3?.profile, y3?.exclusive], [y2?.profile, false]);
});
