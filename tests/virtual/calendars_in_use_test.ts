/** No schedule fires on a holiday because its calendar is gone. */
import assert from "node:assert/strict";
import { calendarActorId } from "../../actors/calendar/behaviour.ts";
import { virtualNode } from "../support/virtual_node.ts";

const FREE = { dates: ["2027-12-25"] };
const DAILY = { cron: "0 9 * * *", exclude: { calendars: ["free"] }, job: { name: "work" } };

Deno.test("a calendar is deleted only when no schedule names it, not even a paused one", async () => {
  const { ask } = virtualNode("2027-12-24T12:00:00Z");
  await ask("PUT /calendar/free", FREE);
  for (const id of ["daily", "resting"]) await ask(`PUT /schedule/${id}`, DAILY);
  await ask("PUT /schedule/other", { cron: "0 9 * * *", job: { name: "work", payload: "free" } });
  await ask("POST /schedule/resting/pause");
  await assert.rejects(ask("DELETE /calendar/free"), /"status":409.*daily, resting/);
  await ask("DELETE /schedule/daily");
  await assert.rejects(ask("DELETE /calendar/free"), /"status":409.*: resting\./);
  await ask("PUT /schedule/resting", { ...DAILY, exclude: {} });
  await ask("DELETE /calendar/free");
  await assert.rejects(ask("PUT /schedule/daily", DAILY), /there is no calendar free/);
});

Deno.test("a schedule whose calendar is missing is blocked instead of firing, until it is back", async () => {
  const events: unknown[] = [];
  const { ask, pass, runs, world } = virtualNode("2027-12-24T12:00:00Z", {}, {
    log: (_level, _message, fields) => void events.push(fields?.event),
  });
  await ask("PUT /calendar/free", FREE);
  await ask("PUT /schedule/daily", DAILY);
  // As by a deletion that has crossed the schedule's creation, or by an earlier release.
  void world.system.ref("calendar", calendarActorId("free")).ask({ kind: "delete" });
  await pass(new Date("2027-12-25T08:00:00Z"));
  await ask("GET /calendars");
  await pass(new Date("2027-12-25T09:10:00Z"));
  assert.deepEqual(runs, []);
  const blocked = () => ask("GET /schedules?problems=true").then(JSON.stringify);
  assert.match(await blocked(), /"kind":"blocked".*calendars \(free\) is missing/);
  for (const event of ["calendar.missing", "schedule.blocked"]) {
    assert.equal(events.filter((one) => one === event).length, 1, event);
  }
  await ask("PUT /calendar/free", FREE);
  await pass(new Date("2027-12-26T09:10:00Z"));
  assert.deepEqual(runs.map(({ at }) => at), ["2027-12-26T09:00:00.000Z"]);
  assert.doesNotMatch(await blocked(), /daily/);
});
