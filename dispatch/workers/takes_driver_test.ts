import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Slots } from "../slots.ts";
import type { RunEffect } from "../../actors/job/messages.ts";
import type { LeaseTerms } from "./lease_driver.ts";
import type { HandedAttempt } from "./protocol.ts";
import { Takes, type TakesOptions } from "./takes_driver.ts";

/** Takes for one worker, which has the handler `mail` in all queues. */
function setup(options: object) {
  const clock = new VirtualClock(1_000);
  const worker = { id: "w", handlers: [{ name: "mail" }], queues: null, key: { namespaces: null } };
  const takes = new Takes({
    clock,
    slots: new Slots(Infinity),
    registry: { onChange: () => {}, serves: () => true, get: () => ({ worker }) },
    trials: { allows: () => true },
    capacityFreed: () => {},
    announce: () => {},
    ...options,
  } as unknown as TakesOptions);
  return { clock, takes };
}

Deno.test("a worker's job doesn't wait for one that is due later, which the next poll gets", async () => {
  let announced = 0;
  const { clock, takes } = setup({
    started: ({ order }: RunEffect, { ready }: LeaseTerms) =>
      ready({ token: order.key.jobId, payload: "null" } as HandedAttempt),
    announce: () => announced++,
    giveBack: () => assert.fail("nothing is given back"),
  });
  const due = (id: string, wakeAtMs: number) => (
    { id: actorId(id), lane: "job/default", rank: 0, wakeAtMs }
  );
  const start = (room: ReturnType<Takes["reserve"]>, ids: string[]) => {
    assert.ok(typeof room === "object" && room.count === ids.length);
    for (const jobId of ids) room.run({ order: { key: { jobId } } } as RunEffect);
  };
  const later = due("later", 1_030);
  const take = async (poll: number) =>
    (await takes.take({ id: `t${poll}`, workerId: "w", poll, free: 100 })).map(({ token }) =>
      token
    );

  const first = take(1);
  const room = takes.reserve([due("overdue", 500), due("soon", 1_002), later], "mail");
  assert.equal(takes.reserve([later], "mail"), "no-lane");
  start(room, ["overdue", "soon"]);
  await clock.pass(2);
  assert.deepEqual(await first, ["overdue", "soon"]);
  assert.ok(announced > 0);

  const second = take(2);
  start(takes.reserve([later], "mail"), ["later"]);
  await clock.pass(28);
  assert.deepEqual(await second, ["later"]);
});

Deno.test("a take opens only some of hundreds of long queues", async () => {
  const opened: string[] = [];
  const { clock, takes } = setup({
    capacityFreed: (lane?: string) => lane && opened.push(lane),
  });
  const lanes = Array.from({ length: 200 }, (_, at) => `job/queue-${at}`);
  const reserve = (lane: string) => {
    const entry = { id: actorId("job"), lane, rank: 0, wakeAtMs: 0 };
    return takes.reserve([entry, ...Array(39).fill(entry)], "mail");
  };

  void takes.take({ id: "t1", workerId: "w", poll: 1, free: 40 * lanes.length });
  for (const lane of lanes) assert.equal(typeof reserve(lane), "object");
  for (const lane of lanes) assert.equal(reserve(lane), "no-lane");
  await clock.pass(1);

  void takes.take({ id: "t2", workerId: "w", poll: 2, free: 100 });
  assert.deepEqual(opened, lanes.slice(0, 16));
});

Deno.test("a take doesn't look at all the queues that have come and gone", async () => {
  const seen = new Set<string>();
  const { clock, takes } = setup({
    trials: { allows: (_: string, { queue }: { queue: string }) => seen.add(queue) },
  });

  for (let poll = 0; poll < 1_000; poll++) {
    seen.clear();
    void takes.take({ id: `t${poll}`, workerId: "w", poll, free: 1 });
    const entry = { id: actorId("job"), lane: `job/order-${poll}`, rank: 0, wakeAtMs: 0 };
    assert.equal(typeof takes.reserve([entry], "mail"), "object");
    await clock.pass(1);
  }
  assert.ok(seen.size < 110, `${seen.size} queues`);
});
