import assert from "node:assert/strict";
import { actorId } from "../../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../../runtime/snapshot.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { decodeFlow, draftOfFlow, encodeFlow } from "../codec.ts";
import { planOf } from "../testing/samples.ts";
import { UpfrontDriver } from "./upfront_driver.ts";

Deno.test("make() doesn't create a job again that has ended and gone since an interrupted round", async () => {
  const plan = planOf({ a: [], b: ["a"] }, { jobIds: [actorId("a"), actorId("b")] });
  const stored = draftOfFlow(plan, { id: "f", nowMs: 0 }) as Snapshot;
  const created: string[] = [];
  const told = Promise.withResolvers();
  const system = {
    create: ({ id }: Draft) => (created.push(id), { kind: "created" }),
    ref: () => ({ ask: (message: unknown) => (told.resolve(message), { kind: "replied" }) }),
  };
  new UpfrontDriver(system as never, new VirtualClock())
    .make({ ...stored, ...encodeFlow({ ...decodeFlow(stored), nodes: "cw" }) });
  assert.deepEqual([await told.promise, created], [{ kind: "made", taken: [] }, ["b"]]);
});
