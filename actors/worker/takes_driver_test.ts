import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import type { HandedAttempt } from "./protocol.ts";
import { Takes, type TakesOptions } from "./takes_driver.ts";

Deno.test("a worker's job doesn't wait for one that is due later, which the next poll gets", async () => {
  const clock = new VirtualClock(1_000);
  const worker = { id: "w", handlers: [{ name: "mail" }], queues: null, key: { namespaces: null } };
  let announced = 0;
  const takes = new Takes({
    clock,
    slots: { reserve: () => "held", settled: () => {} },
    registry: { onChange: () => {}, serves: () => true, get: () => ({ worker }) },
    trials: { allows: () => true },
    capacityFreed: () => {},
    announce: () => announced++,
    giveBack: () => assert.fail("nothing is given back"),
  } as unknown as TakesOptions);
  const reserve = (id: string, wakeAtMs: number) =>
    takes.reserve({ id: actorId(id), lane: "job/default", rank: 0, wakeAtMs }, "mail");
  const ready = (id: string) =>
    takes.started(actorId(id))?.ready({ token: id, payload: "null" } as HandedAttempt);
  const take = async (poll: number) =>
    (await takes.take({ id: `t${poll}`, workerId: "w", poll, free: 100 })).map(({ token }) =>
      token
    );

  const first = take(1);
  assert.deepEqual(
    [reserve("overdue", 500), reserve("soon", 1_002), reserve("later", 1_030)],
    ["held", "held", "no-lane"],
  );
  ["overdue", "soon"].forEach(ready);
  await clock.pass(2);
  assert.deepEqual(await first, ["overdue", "soon"]);
  assert.ok(announced > 0);

  const second = take(2);
  assert.equal(reserve("later", 1_030), "held");
  ready("later");
  await clock.pass(28);
  assert.deepEqual(await second, ["later"]);
});
