import assert from "node:assert/strict";
import { actorId } from "../ids.ts";
import type { DueEntry } from "../snapshot.ts";
import { AdmissionByKind, BoundedAdmission, WorkAdmission } from "./admission_by_kind.ts";
import type { Run } from "./wake_admission.ts";

const entryIn = (lane: string) => ({ id: actorId("a"), wakeAtMs: 0, lane, rank: 0 });

/** What the gates answer when these entries are due. */
function offer(gates: AdmissionByKind, run: Run) {
  const pool = gates.poolOf(run[0].lane);
  let answer;
  gates.match({
    pools: () => [pool],
    sizeOf: () => run.length,
    take: ({ reserve }) => answer = reserve(run, pool),
    frontOf: () => undefined,
    match: () => {},
  });
  return answer;
}

Deno.test("each kind has capacity of its own, and gets it back when a wake-up has ended", () => {
  const gates = new AdmissionByKind({
    job: new BoundedAdmission(1),
    schedule: new BoundedAdmission(2),
  });
  const job = entryIn("job/default");
  const schedule = entryIn("schedule/due");
  assert.deepEqual([offer(gates, [job]), offer(gates, [job])], [1, "no-slot"]);
  assert.deepEqual([1, 2, 3].map(() => offer(gates, [schedule])), [1, 1, "no-slot"]);
  gates.wakeEnded(schedule);
  assert.deepEqual([offer(gates, [schedule]), offer(gates, [job])], [1, "no-slot"]);
});

Deno.test("of a run, as many are admitted as there is capacity for", () => {
  const gates = new AdmissionByKind({ schedule: new BoundedAdmission(3) });
  const entry = entryIn("schedule/due");
  assert.deepEqual([1, 2, 3].map(() => offer(gates, [entry, entry])), [2, 1, "no-slot"]);
});

Deno.test("a kind without an admission control is woken at once", () => {
  const gates = new AdmissionByKind({});
  assert.equal(offer(gates, [entryIn("counter/a")]), 1);
  gates.wakeEnded(entryIn("counter/a"));
});

Deno.test("WorkAdmission: an actor with work under way takes capacity and is not woken again until the work has ended", () => {
  let freed = 0;
  const gate = new WorkAdmission(2, () => freed++);
  const [one, two, three] = ["one", "two", "three"].map((id) => ({
    ...entryIn("event/due"),
    id: actorId(id),
  })) as [DueEntry, DueEntry, DueEntry];
  assert.equal(gate.reserve([one]), 1);
  assert.deepEqual([gate.begin(one.id), gate.begin(one.id)], [true, false]);
  gate.wakeEnded(one);
  assert.deepEqual([gate.reserve([one]), gate.reserve([two]), gate.reserve([three])], [
    "pass",
    1,
    "no-slot",
  ]);
  gate.wakeEnded(two);
  assert.equal(freed, 0);
  gate.end(one.id);
  gate.end(one.id);
  assert.equal(freed, 1);
  assert.deepEqual([gate.reserve([one]), gate.reserve([three])], [1, 1]);
});

Deno.test("WorkAdmission: an actor with work under way in a lane of its own keeps no other lane waiting", () => {
  const freed: string[] = [];
  const gate = new WorkAdmission(8, (id) => freed.push(id));
  const [one, two] = ["one", "two"].map((id) => ({
    ...entryIn(`event/due/${id}`),
    id: actorId(id),
  })) as [DueEntry, DueEntry];
  gate.begin(one.id);
  assert.deepEqual([gate.reserve([one]), gate.reserve([two])], ["no-key", 1]);
  gate.end(one.id);
  assert.deepEqual([gate.reserve([one]), freed], [1, ["one"]]);
});
