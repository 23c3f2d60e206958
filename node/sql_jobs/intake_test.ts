import assert from "node:assert/strict";
import type { InboxRow } from "../../runtime/store/inbox.ts";
import { TestClock } from "../test_node/test_clock.ts";
import { Intake } from "./intake.ts";

Deno.test("an empty inbox is read ever less often, and often again after a row", async () => {
  const clock = new TestClock(0);
  const rows: InboxRow[] = [];
  let pauseMs = 0;
  const intake = new Intake({
    inbox: { read: () => Promise.resolve(rows.splice(0)), discard: () => Promise.resolve() },
    admission: { admit: () => Promise.resolve([]), discarded: () => Promise.resolve() },
    system: { mayWork: true, ownsShardOf: () => true },
    clock: {
      monotonicMs: () => clock.monotonicMs(),
      after: (ms, fire) => clock.after(pauseMs = ms, fire),
    },
    log: () => {},
  });
  intake.start();
  await clock.tick();
  assert.equal(pauseMs, 200);
  rows.push({} as InboxRow);
  while (rows.length > 0) await clock.tick();
  const rowMs = clock.monotonicMs();
  for (const [quietMs, wantedMs] of [[50, 2], [1_000, 15], [10_000, 100], [30_000, 200]] as const) {
    while (clock.monotonicMs() < rowMs + quietMs) await clock.tick();
    assert.equal(pauseMs, wantedMs, `after ${quietMs} ms`);
  }
  await intake.stop();
});
