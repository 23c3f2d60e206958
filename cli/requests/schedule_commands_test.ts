import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";
import { planned as plannedOf, problemOf } from "../testing/planned.ts";

const planned = (...args: string[]) => plannedOf(args);
const problem = (...args: string[]) => problemOf(args) ?? "";

const NIGHTLY = {
  id: "nightly",
  state: "active",
  cron: "0 2 * * *",
  job: { name: "mail" },
  nextAt: "2027-01-01T02:00:00.000Z",
};
const LINE = "nightly  active  2027-01-01T02:00:00.000Z  0 2 * * *  mail";

Deno.test("schedule create makes a schedule of a name, a payload and options", () => {
  const plan = planned(
    ...["schedule", "create", "mail", '{"to":"x"}', "--id", "nightly", "--cron", "0 2 * * *"],
    ...["--timezone", "Europe/Berlin", "--count", "100", "--jitter", "30s", "--tag", "eu"],
    ...["--misfire", "catch-up", "--misfire-window", "1h", "--misfire-max", "10"],
    ...["--dst-gap", "skip", "--dst-overlap", "both", "--pause-after-failures", "5"],
    ...["--start-within", "10s", "--concurrency-key", "tenant-9"],
    ...["--exclude", "2027-12-25", "--exclude", "2027-12-26"],
    ...["--exclude-calendar", "de-holidays"],
  );
  assert.deepEqual([plan.method, plan.path], ["POST", "/schedule"]);
  assert.deepEqual(plan.headers, { "content-type": "application/json" });
  assert.deepEqual(JSON.parse(plan.body ?? ""), {
    id: "nightly",
    cron: "0 2 * * *",
    timezone: "Europe/Berlin",
    count: 100,
    jitter: "30s",
    pauseAfterFailures: 5,
    misfire: { policy: "catch-up", window: "1h", max: 10 },
    dst: { gap: "skip", overlap: "both" },
    exclude: { dates: ["2027-12-25", "2027-12-26"], calendars: ["de-holidays"] },
    job: {
      name: "mail",
      payload: { to: "x" },
      tags: ["eu"],
      concurrencyKey: "tenant-9",
      sla: { startWithin: "10s" },
    },
  });
  assert.equal(plan.show(NIGHTLY), LINE);
});

Deno.test("schedules and schedule get show a problem with its cause and what to do", () => {
  const problems = [{ kind: "blocked", since: "Monday", message: "it hangs", advice: "cancel it" }];
  const schedule = { ...NIGHTLY, problems };
  const text = "\n\nnightly has been blocked since Monday: it hangs\nwhat to do: cancel it";
  const plan = planned("schedules", "--problems", "--queue", "mail");
  assert.equal(plan.path, "/schedules?queue=mail&problems=true");
  assert.ok(plan.show({ schedules: [schedule], cursor: null }).endsWith(`${LINE}  blocked${text}`));
  assert.ok(planned("schedule", "get", "nightly").show(schedule).endsWith(NIGHTLY.nextAt + text));
});

Deno.test("schedule preview asks with what says when", () => {
  const plan = planned("schedule", "preview", "--every", "15m");
  assert.deepEqual([plan.method, plan.path, plan.body], [
    "POST",
    "/schedule/preview",
    '{"every":"15m"}',
  ]);
});

Deno.test("commands on one schedule name it in their path", () => {
  const cases: [string[], string][] = [
    [["get", "a:b"], "GET /schedule/a%3Ab"],
    [["next", "a", "--count", "3"], "GET /schedule/a/next?count=3"],
    [["occurrences", "a", "--order", "oldest"], "GET /schedule/a/occurrences?order=oldest"],
    [["pause", "a"], "POST /schedule/a/pause"],
    [["resume", "a"], "POST /schedule/a/resume"],
    [["trigger", "a"], "POST /schedule/a/trigger"],
    [["delete", "a"], "DELETE /schedule/a"],
  ];
  for (const [args, request] of cases) {
    const { method, path, body } = planned("schedule", ...args);
    assert.deepEqual([`${method} ${path}`, body], [request, null]);
  }
  assert.equal(planned("schedule", "pause", "a", "--note", "why").body, '{"note":"why"}');
  const backfill = planned(
    "schedule",
    "backfill",
    "a",
    "2027-01-01T00:00:00Z",
    "2027-01-02T00:00:00Z",
  );
  assert.deepEqual(JSON.parse(backfill.body ?? ""), {
    from: "2027-01-01T00:00:00Z",
    to: "2027-01-02T00:00:00Z",
  });
});

Deno.test("schedules and their times are shown in columns", () => {
  const paused = {
    ...NIGHTLY,
    id: "b",
    state: "paused",
    cron: undefined,
    every: 5_000,
    nextAt: null,
    pauseNote: "paused after 5 failures",
  };
  const list = planned("schedules", "--state", "active");
  assert.equal(list.path, "/schedules?state=active");
  assert.equal(
    list.show({ schedules: [NIGHTLY, paused], cursor: "c" }),
    "ID       STATE   NEXT                      RULE           JOB   NOTE\n" +
      `${LINE.replace("mail", "    mail")}\n` +
      "b        paused  -                         every 5000 ms  mail  paused after 5 failures\nmore: --cursor c",
  );
  assert.equal(list.show({ schedules: [], cursor: null }), "");
  const at = "2027-03-28T01:00:00.000Z";
  assert.equal(
    planned("schedule", "next", "a").show({
      next: [
        { at, local: "2027-03-28T02:30:00", fires: true, note: "dst-gap" },
        { at, local: "2027-03-28T02:30:00", fires: false, note: "excluded" },
        { at, local: "2027-03-28T02:30:00", fires: true },
      ],
    }),
    [
      "AT                        LOCAL",
      `${at}  2027-03-28T02:30:00                 dst-gap`,
      `${at}  2027-03-28T02:30:00  does not fire  excluded`,
      `${at}  2027-03-28T02:30:00`,
    ].join("\n"),
  );
  assert.equal(
    planned("schedule", "occurrences", "a").show({
      occurrences: [
        { n: 10, nominalAt: at, decision: "fired", jobId: "a@x" },
        { n: 9, nominalAt: at, decision: "skipped-overlap", jobId: null },
      ],
      cursor: "9",
    }),
    [
      "LINE  TIME                      DECISION         JOB",
      `10    ${at}  fired            a@x`,
      `9     ${at}  skipped-overlap  -`,
      "more: --after 9",
    ].join("\n"),
  );
});

Deno.test("triggers and backfills show the jobs that they made", () => {
  assert.equal(planned("schedule", "trigger", "a").show({ jobId: "a@x" }), "a@x");
  const { show } = planned("schedule", "backfill", "a", "b", "c");
  assert.equal(show({ jobIds: ["a@x", "a@y"], next: null }), "a@x\na@y");
  assert.equal(
    show({ jobIds: ["a@x"], next: "2027-01-01T00:00:00.000Z" }),
    "a@x\nbackfill is incomplete: continue from 2027-01-01T00:00:00.000Z",
  );
});

Deno.test("a backfill that creates nothing says so, but not among the ids", async () => {
  for (const jobIds of [[], ["a@x"]]) {
    const { world, printed, complaints } = fakeWorld({
      fetch: () => Promise.resolve(Response.json({ jobIds, next: null }, { status: 202 })),
    });
    const args = ["schedule", "backfill", "a", "2027-01-01T00:00:00Z", "2027-01-04T00:00:00Z"];
    assert.equal(await execute(args, world, { version: "1" }), 0);
    assert.deepEqual(printed, jobIds);
    assert.equal(/no job was created.*--start-at/.test(complaints.join()), jobIds.length === 0);
  }
});

Deno.test("commands of two words say what is wrong with them", () => {
  assert.match(problem("schedule"), /unknown command: schedule/);
  assert.match(problem("schedule", "launch"), /unknown command: schedule launch/);
  assert.match(problem("schedule", "get"), /schedule get takes ID/);
  assert.match(problem("schedule", "next", "a", "--cron", "x"), /schedule next takes no --cron/);
  assert.match(problem("schedule", "create", "mail", "{oops"), /PAYLOAD is not JSON/);
  assert.match(problem("schedule", "create", "mail", "--count", "many"), /--count takes a number/);
});
