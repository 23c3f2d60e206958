/** Unreadable records over time, on a virtual clock. */
import assert from "node:assert/strict";
import { calendarActorId, draftOfCalendar } from "../../actors/calendar/behaviour.ts";
import { draftOfJob } from "../../actors/job/codec.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-12-24T12:00:00Z";
const shard = 0 as ShardId;

/** The events that the test node logs as errors. */
function loggedErrors(): Disposable & { readonly events: unknown[] } {
  const [{ error }, events] = [console, [] as unknown[]];
  console.error = (_message, fields) => events.push(fields.event);
  return { events, [Symbol.dispose]: () => void (console.error = error) };
}

Deno.test("unreadable jobs that are due are looked at once a minute, and hold up no other (system.UR2)", async () => {
  using errors = loggedErrors();
  const { ask, pass, runs, world } = virtualNode(NOW);
  const nowMs = Date.parse(NOW);
  const ids = [1, 2, 3].map((n) => actorId(`newer-${n}`));
  const head = '{"s":1,"?":1}';
  await world.store.apply(ids.map((id) => ({
    kind: "insert",
    draft: { ...draftOfJob(specOf({ name: "work", runAtMs: nowMs }), { id, nowMs }), head, shard },
  })));
  await ask("POST /job", { id: "good", name: "work" });
  await pass("150s");
  assert.deepEqual(runs.map(({ id }) => id), ["good"]);
  assert.ok(errors.events.length >= ids.length && errors.events.length <= 3 * ids.length);
  for (const one of await world.store.load(ids)) {
    assert.deepEqual([one?.version, one?.head], [4, head]);
    assert.notEqual(one?.index.wakeAtMs, null, "a newer version would still run it");
  }
});

Deno.test("a schedule doesn't fire while its calendar is unreadable, and goes on afterwards", async () => {
  using errors = loggedErrors();
  const { ask, pass, runs, world } = virtualNode(NOW);
  await ask("PUT /calendar/free", { dates: ["2027-12-25"] });
  await ask("PUT /schedule/daily", {
    cron: "0 9 * * *",
    exclude: { calendars: ["free"] },
    job: { name: "work" },
  });
  const [calendar] = await world.store.load([calendarActorId("free")]);
  const { id, version, index } = calendar!;
  const [{ epoch } = { epoch: 0 }] = await world.store.fences();
  await world.store.apply([{
    kind: "transition",
    id,
    shard,
    epoch,
    expectedVersion: version,
    index,
    head: "",
  }]);
  assert.deepEqual(await ask("GET /calendars"), { calendars: [] });
  await pass(new Date("2027-12-26T09:10:00Z"));
  assert.equal(runs.length, 0);
  assert.deepEqual(errors.events, ["record.unreadable"]);
  await ask("PUT /calendar/free", { dates: ["2027-12-25"] });
  await pass("2m");
  assert.deepEqual(runs.map(({ scheduledFor }) => scheduledFor), ["2027-12-26T09:00:00.000Z"]);
});

Deno.test("a record that could not be read back is not committed (system.UR4)", async () => {
  using errors = loggedErrors();
  const { ask, pass, world: { system } } = virtualNode(NOW);
  const dates = ["2027-02-30"];
  await assert.rejects(system.create(draftOfCalendar({ name: "new", dates }, 0)), /not stored/);
  await ask("PUT /calendar/free", { dates: ["2027-12-25"] });
  const asked = system.ref("calendar", calendarActorId("free")).ask({ kind: "set", dates });
  await pass("1s");
  assert.equal((await asked).kind, "crashed");
  assert.ok(errors.events.includes("actor.crashed"));
  assert.deepEqual(await ask("GET /calendars"), {
    calendars: [{ name: "free", source: "api", dates: 1 }],
  });
});
