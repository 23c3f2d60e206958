import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { draftOfState } from "../job/codec.ts";
import type { JobStateName } from "../job/state.ts";
import { jobIn, NOW_MS, specOf } from "../job/testing/samples.ts";
import { draftOfSchedule } from "./codec.ts";
import { specOf as scheduleSpecOf } from "./testing/samples.ts";
import { ScheduleDriver } from "./schedule_driver.ts";

const SHARD = { shard: 0 as ShardId, version: 1 };

function snapshotOf(id: string, state: JobStateName = "pending", queue = "red"): Snapshot {
  const spec = specOf({ scheduleId: id.slice(0, id.indexOf("@")), queue });
  return { ...draftOfState(jobIn(state, { spec }), actorId(id)), ...SHARD };
}

/** A schedule of a key with the namespace `red`. */
function scheduleOf(id: string): Snapshot {
  const spec = scheduleSpecOf();
  const job = { ...spec.job, queue: "red", namespaces: ["red"] };
  return { ...draftOfSchedule({ ...spec, job }, { id, nowMs: NOW_MS }), ...SHARD };
}

function setup(stored: readonly Snapshot[] = []) {
  const clock = new VirtualClock();
  const sent: string[] = [];
  const reads: string[][] = [];
  const store = { down: false };
  const driver = new ScheduleDriver({
    release: () => Promise.resolve(true),
    refreshQuotas: () => Promise.resolve(),
    clock,
    log: () => {},
    read: (ids) => {
      reads.push([...ids]);
      if (store.down) {
        return Promise.reject(new Fault("store.load", "unavailable", { message: "down" }));
      }
      return Promise.resolve(ids.map((id) => stored.find((snapshot) => snapshot.id === id)));
    },
    send: (id, message) =>
      sent.push(`${id} ${message.kind} ${message.kind === "looked" && message.over}`),
    sendToJob: (id, message) =>
      sent.push(`${id} ${message.kind} ${JSON.stringify(message.onBehalfOf)}`),
    sendToFlow: (id, message) => sent.push(`${id} ${message.kind}`),
  });
  const query = (schedule: string, jobIds: readonly string[]) =>
    driver.perform({ kind: "look", jobIds, quotas: false }, scheduleOf(schedule));
  return { clock, sent, reads, store, driver, look: query };
}

Deno.test("a check finds the jobs that have ended: finished and missing ones", async () => {
  const { clock, sent, reads, look } = setup([
    snapshotOf("n@1", "running"),
    snapshotOf("n@2", "completed"),
    snapshotOf("m@1", "cancelled"),
  ]);
  look("n", ["n@1", "n@2", "n@3"]);
  look("m", ["m@1"]);
  await clock.pass(1);
  assert.deepEqual(sent, ["n@schedule looked n@2,n@3", "m@schedule looked m@1"]);
  assert.deepEqual(reads, [["n@1", "n@2", "n@3", "m@1"]], "one read (schedule.D2)");
});

Deno.test("a check is answered when the store is back (schedule.D1)", async () => {
  const { clock, sent, store, look } = setup();
  store.down = true;
  look("n", ["n@1"]);
  await clock.pass(1_000);
  assert.deepEqual(sent, []);
  store.down = false;
  await clock.pass(1_000);
  assert.deepEqual(sent, ["n@schedule looked n@1"]);
});

Deno.test("an unreadable job counts as ended, because it would never report its end", async () => {
  const { clock, sent, look } = setup([{ ...snapshotOf("n@1", "running"), head: "{" }]);
  look("n", ["n@1"]);
  await clock.pass(1);
  assert.deepEqual(sent, ["n@schedule looked n@1"]);
});

Deno.test("a cancel reaches every job", () => {
  const { sent, driver } = setup();
  driver.perform({ kind: "cancel", jobIds: ["n@1", "n@2"] }, scheduleOf("n"));
  const whose = '{"maker":"n@schedule","namespaces":["red"]}';
  assert.deepEqual(sent, [`n@1 cancel ${whose}`, `n@2 cancel ${whose}`]);
});

Deno.test("jobs of an earlier schedule with this id, of another team, count as ended (schedule.D6)", async () => {
  const { clock, sent, look } = setup([
    snapshotOf("n@1", "running", "blue"),
    snapshotOf("n@2", "running"),
    { ...snapshotOf("m@1", "running"), id: actorId("n@3") },
  ]);
  look("n", ["n@1", "n@2", "n@3"]);
  await clock.pass(1);
  assert.deepEqual(sent, ["n@schedule looked n@1,n@3"]);
});
