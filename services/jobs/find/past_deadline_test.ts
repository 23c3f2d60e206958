import assert from "node:assert/strict";
import { label } from "../../../actors/job/codec.ts";
import type { LabelsQuery } from "../../../runtime/store/port.ts";
import { countPastDeadline } from "./past_deadline.ts";

Deno.test("jobs that a deadline has cancelled are counted in any number of queues", async () => {
  const queues = [...Array.from({ length: 3_000 }, (_, at) => `a.q${at}`), "z.mail"].sort();
  const system = {
    labelCounts({ prefix, limit }: LabelsQuery) {
      const names = queues.map(label.pastDeadline).filter((name) => name.startsWith(prefix));
      return Promise.resolve(new Map(names.slice(0, limit).map((name) => [name, 2])));
    },
  };
  assert.equal(await countPastDeadline(system, {}), 6_002);
  assert.equal(await countPastDeadline(system, { within: ["z"] }), 2);
  assert.equal(await countPastDeadline(system, { queue: "a.q1" }), 2);
  assert.equal(await countPastDeadline(system, { queue: "a.q" }), 0);
});
