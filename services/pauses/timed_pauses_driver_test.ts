import assert from "node:assert/strict";
import { timedPauseBehaviour } from "../../actors/timed_pause/behaviour.ts";
import { TimedPausesInForce } from "../../actors/timed_pause/in_force.ts";
import { cooldownOf, KEPT_MS, TIMED_PAUSES_MAX } from "../../actors/timed_pause/state.ts";
import { FakeJobService } from "../../gateway/testing/fake_jobs.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { type Members, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { PauseService } from "./pause_service.ts";
import { TimedPauses } from "./timed_pauses_driver.ts";

const HOUR_MS = 3_600_000;
const MAIL = cooldownOf("mail");

function setup(nodes = new Nodes("a" as InstanceId)) {
  const clock = new VirtualClock();
  const system = new FakeSystem(clock.wallMs()).host(timedPauseBehaviour);
  /** At each notice, whether the queue was paused. */
  const notices: boolean[] = [];
  const inForce = new TimedPausesInForce();
  const timed = new TimedPauses({
    clock,
    system,
    inForce,
    nodes,
    onChange: () => notices.push(inForce.overQueue("mail") !== undefined),
  });
  const refuse = (forMs: number, more = {}) =>
    timed.coolDown({
      jobId: `job-${forMs}`,
      queue: "mail",
      key: null,
      scope: "queue",
      untilMs: clock.wallMs() + forMs,
      ...more,
    });
  return { clock, system, notices, inForce, timed, refuse };
}

Deno.test("the latest end wins, each job is counted, and nothing stays (pause.TP2)", async () => {
  const { clock, inForce, timed, refuse, notices } = setup();
  await Promise.all([refuse(2_000), refuse(5_500), refuse(3_000)]);
  await clock.pass(5_499);
  assert.deepEqual([inForce.get(MAIL)?.jobId, inForce.get(MAIL)?.count], ["job-5500", 3]);
  await clock.pass(1);
  assert.deepEqual(notices, [true, false]);
  await clock.pass(KEPT_MS + 2_000);
  assert.deepEqual([timed.stored.all(), clock.timers], [[], 0]);
});

Deno.test("a cooldown begins and ends without the store, and is stored when that is back (pause.TP3)", async () => {
  const { clock, system, timed, refuse, notices } = setup();
  system.nextAskOutcomes.push(...Array(100).fill("deadline"));
  const answer = refuse(3_000);
  assert.deepEqual(notices, [true]);
  await clock.pass(1_000);
  await answer;
  await clock.pass(2_000);
  void refuse(HOUR_MS);
  await clock.pass(5_000);
  assert.deepEqual([notices, timed.stored.all()], [[true, false, true], []]);
  system.nextAskOutcomes.length = 0;
  await clock.pass(1_000);
  assert.equal(timed.stored.all()[0]?.state.jobId, `job-${HOUR_MS}`);
});

Deno.test("a cooldown that is ended before it was stored doesn't come back", async () => {
  const { clock, system, timed, refuse, notices } = setup();
  system.nextAskOutcomes.push("busy");
  void refuse(HOUR_MS);
  await timed.set(MAIL, 0);
  await clock.pass(5_000);
  assert.deepEqual(notices, [true, false]);
});

Deno.test("another node's cooldown that is never stored doesn't last (pause.TP6)", async () => {
  let announce = (_change: object): unknown => undefined;
  const { clock, timed, notices } = setup(
    new Nodes("a" as InstanceId, {
      calls: {
        serve: (_, handle) => void (announce = (change) => handle(change, { boot: "b" } as never)),
      } as Members["calls"],
      peers: () => [],
      isAlive: () => true,
      versions: () => [],
    }),
  );
  const change = { ...MAIL, jobId: "refused", untilMs: clock.wallMs() + HOUR_MS };
  announce(change);
  await clock.pass(KEPT_MS);
  assert.deepEqual(notices.splice(0), [true, false], "that node has died");

  announce(change);
  timed.stored.apply({ state: { ...change, sinceMs: 0, count: 1 }, createdAtMs: 0, version: 0 });
  await clock.pass(KEPT_MS);
  assert.deepEqual(notices, [true], "it was stored");

  await timed.set(MAIL, 0);
  announce(change);
  await clock.pass(KEPT_MS);
  assert.equal(notices.at(-1), false, "the message came after an operator had ended it");
});

Deno.test("a pause follows a clock that jumps ahead and back (pause.TP4)", async () => {
  const { clock, system, timed, notices } = setup();
  await timed.set(MAIL, HOUR_MS);
  for (const byMs of [2 * HOUR_MS, -2 * HOUR_MS]) {
    clock.jumpWall(byMs);
    await clock.pass(1_000);
    await timed.stored.load(system);
  }
  assert.deepEqual(notices, [true, false, true]);
});

Deno.test("a pause that was ended stays so when the clock goes back", async () => {
  const { clock, timed, notices } = setup();
  await timed.set(MAIL, HOUR_MS);
  await timed.set(MAIL, 0);
  clock.jumpWall(-HOUR_MS);
  await clock.pass(1_000);
  assert.deepEqual(notices, [true, false]);
});

Deno.test("a job gets no cooldown beyond its own queue's limit", async () => {
  const { inForce, refuse } = setup();
  for (let at = 0; at < TIMED_PAUSES_MAX; at++) {
    inForce.set({ ...cooldownOf("mail", `k${at}`), sinceMs: 0, untilMs: Infinity, count: 1 }, true);
  }
  assert.match(`${refuse(1, { scope: "key", key: "more" })}`, /^10000 pauses/);
  for (const more of [{}, { scope: "key", key: "k1" }, { scope: "key", key: "k", queue: "b" }]) {
    assert.equal(await refuse(1, more), undefined);
  }
});

Deno.test("a team sees the timed pauses that apply to it, and changes only its own", async () => {
  const { clock, timed } = setup();
  const jobs = new FakeJobService(clock);
  const as = (namespaces: string[] | null) =>
    new PauseService({ clock, jobs, timed, namespaces, workers: [] });
  const [blue, tenant] = [as(["blue"]), { kind: "tenant", name: "acme" } as const];
  await as(null).pause(tenant, HOUR_MS);
  await as(["red"]).pause(tenant, HOUR_MS);
  await as(["red"]).coolDown("red.mail", { key: "acme", forMs: HOUR_MS });
  await blue.pauseQueues("blue.*", HOUR_MS);
  assert.deepEqual((await blue.list()).map(({ timed }) => timed?.place), ["blue.*", "*"]);
  assert.equal((await blue.resume(tenant)).kind, "refused");
  await assert.rejects(blue.pauseQueues("*", HOUR_MS), { reason: "not-permitted" });
  await assert.rejects(blue.coolDown("red.mail", { key: "acme", forMs: 0 }), {
    reason: "not-permitted",
  });
});

Deno.test("the cooldowns of many tenants share their notices (pause.TP5)", async () => {
  const { clock, refuse, notices, inForce } = setup();
  for (let at = 0; at < 1_000; at++) await refuse(5_000 + at, { scope: "key", key: `k${at}` });
  await clock.pass(6_200);
  assert.equal(inForce.countIn("mail"), 0);
  assert.ok(notices.length < 10, `${notices.length} notices`);
});
