import assert from "node:assert/strict";
import { virtualNode } from "../support/virtual_node.ts";

const job = { name: "work" };

/** A node, and what a preview of a schedule says. */
function previewing(now = "2027-03-01T00:00:00Z") {
  const node = virtualNode(now);
  const preview = (schedule: object) =>
    node.ask<{ next: { local: string; fires: boolean }[]; warnings?: string[] }>(
      "POST /schedule/preview?count=4",
      schedule,
    );
  return {
    ...node,
    warnings: async (schedule: object) => (await preview(schedule)).warnings?.join("\n") ?? "",
    fires: async (schedule: object) =>
      (await preview(schedule)).next.filter(({ fires }) => fires).map(({ local }) =>
        local.slice(5, 16)
      ),
  };
}

Deno.test("a startAt or endAt in a skipped or repeated hour keeps its time of day", async () => {
  const { ask, fires, warnings } = previewing();
  const timezone = "Europe/Berlin";
  const [skipped, repeated] = ["2027-03-28T02:30", "2027-10-31T02:30"];
  const daily = { rrule: "FREQ=DAILY", startAt: skipped, timezone };
  const mornings = ["03-28T02:30", "03-29T02:30", "03-30T02:30", "03-31T02:30"];
  assert.deepEqual(await fires(daily), mornings);
  assert.deepEqual(await fires({ cron: "30 2 * * *", startAt: skipped, timezone }), mornings);
  assert.match(await warnings(daily), /^startAt: daylight saving in Europe\/Berlin skips/);
  assert.deepEqual(
    (await fires({ every: "1h", startAt: skipped, timezone })).slice(0, 2),
    ["03-28T03:30", "03-28T04:30"],
  );
  assert.deepEqual(await fires({ ...daily, startAt: repeated }), [
    "10-31T02:30",
    "11-01T02:30",
    "11-02T02:30",
  ]);

  const ending = { startAt: "2027-03-27T00:00", endAt: skipped, timezone };
  assert.deepEqual(await fires({ cron: "0 3 * * *", ...ending }), ["03-27T03:00"]);
  assert.deepEqual(await fires({ cron: "30 2 * * *", ...ending }), ["03-27T02:30", "03-28T02:30"]);

  const { startAt } = await ask("PUT /schedule/s", { ...daily, job });
  const again = await ask("POST /schedule/preview", { id: "s", ...daily, startAt, job });
  assert.deepEqual([startAt, again["change"]], ["2027-03-28T02:30:00.000+01:00", "unchanged"]);
  for (
    const [timezone, local, offset] of [["Europe/London", "2027-03-28T01:30", "+00:00"], [
      "America/New_York",
      "2027-03-14T02:30",
      "-05:00",
    ]]
  ) {
    const { startAt } = await ask("PUT /schedule/s", { ...daily, timezone, startAt: local, job });
    assert.equal(startAt, `${local}:00.000${offset}`);
    assert.equal((await fires({ ...daily, timezone, startAt }))[1]?.slice(6), local?.slice(11));
  }
});

Deno.test("weekends can be moved like holidays, and a schedule that doesn't say so gets a warning", async () => {
  const { fires, warnings } = previewing("2027-05-01T00:00:00Z");
  const monthly = (exclude: object) => ({
    cron: "0 9 15 * *",
    exclude: { move: "next-workday", ...exclude },
  });
  assert.equal((await fires(monthly({})))[0], "05-15T09:00");
  assert.match(await warnings(monthly({})), /^exclude.move: .* 2027-05-15, a weekend day/);
  assert.equal((await fires(monthly({ weekends: true })))[0], "05-17T09:00");
  assert.equal((await fires(monthly({ weekends: true, dates: ["2027-05-17"] })))[0], "05-18T09:00");
  assert.equal(
    (await fires(monthly({ weekends: true, move: "previous-workday" })))[0],
    "05-14T09:00",
  );
  assert.deepEqual(await fires({ cron: "0 9 * * *", exclude: { weekends: true } }), [
    "05-03T09:00",
    "05-04T09:00",
  ]);
  assert.equal(await warnings(monthly({ weekends: false })), "");
  assert.equal(await warnings({ ...monthly({}), cron: "0 9 * * 1-5" }), "");
});

Deno.test("a step in the weekday, too much jitter and fixed times in a flow give warnings", async () => {
  const { warnings } = previewing();
  assert.match(
    await warnings({ cron: "0 8 * * 1/2" }),
    /"1\/2" means MON, WED, FRI, SUN of every week/,
  );
  assert.match(await warnings({ cron: "0 0 8 ? * MON/3", dialect: "quartz" }), /means MON, THU of/);
  assert.equal(await warnings({ cron: "0/5 8 * * 1-5/2" }), "");
  assert.match(await warnings({ every: "1s", jitter: "5s" }), /^jitter: 5 s is more than the 1 s/);
  assert.match(await warnings({ cron: "0,1 9 * * *", jitter: "5m" }), /^jitter: 300 s .* 60 s/);
  assert.equal(await warnings({ every: "1m", jitter: "30s" }), "");
  const flow = { jobs: [{ key: "a", job: { ...job, runAt: "2027-04-01T00:00:00Z" } }] };
  assert.match(await warnings({ every: "1d", flow }), /^flow: a job has a fixed time/);
});

Deno.test("a schedule warns once its calendar has run out", async () => {
  const { ask, pass, warnings } = previewing();
  await ask("PUT /calendar/days", { dates: ["2027-03-02"] });
  const schedule = { cron: "0 9 * * *", exclude: { calendars: ["days"] }, job };
  assert.equal((await ask("PUT /schedule/s", schedule))["warnings"], undefined);
  await pass("2d");
  const runOut = /calendar days has no dates after 2027-03-02/;
  assert.match(String((await ask("GET /schedule/s"))["warnings"]), runOut);
  assert.match(String((await ask("PUT /schedule/s", schedule))["warnings"]), runOut);
  assert.match(await warnings(schedule), runOut);
});

Deno.test("succeedBy and alertAfterFailures warn while no alert rule matches the schedule", async () => {
  const { ask } = previewing();
  const schedule = { cron: "0 2 * * *", succeedBy: "06:00", alertAfterFailures: 3, job };
  const fields = async () =>
    (await ask<{ warnings?: string[] }>("PUT /schedule/nightly", schedule)).warnings
      ?.map((warning) => warning.split(":")[0]);
  assert.deepEqual(await fields(), ["succeedBy", "alertAfterFailures"]);
  await ask("PUT /alerts/channels/chat", { type: "slack", url: "https://hooks.example/x" });
  const rule = { on: ["schedule.missed"], channels: ["chat"] };
  await ask("PUT /alerts/rules/r", { ...rule, match: { schedule: "other-*" } });
  assert.deepEqual(await fields(), ["succeedBy", "alertAfterFailures"]);
  await ask("PUT /alerts/rules/r", { ...rule, match: { schedule: "night*", queue: "default" } });
  assert.deepEqual(await fields(), ["alertAfterFailures"]);
});
