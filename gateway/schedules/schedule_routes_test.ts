import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { scheduleResponseSchema } from "./schedule_responses.ts";
import { NEVER_RULE, UNKNOWN_ZONE, UNREADABLE_RULE } from "../testing/fake_schedules.ts";
import { setup } from "../testing/setup.ts";

const BODY = { cron: "0 * * * *", job: { name: "mail", payload: { to: "x" } } };

async function withSchedule() {
  const test = setup();
  await test.ask("PUT /schedule/nightly", { body: BODY });
  return test;
}

Deno.test("POST /schedule answers 201 with a Location and the whole schedule", async () => {
  const { ask, schedules } = setup();
  const answer = await ask("POST /schedule", { body: { id: "nightly:1", ...BODY } });
  assert.equal(answer.status, 201);
  assert.equal(answer.headers.get("location"), "/schedule/nightly%3A1");
  const { id, cron, state, job, nextAt } = scheduleResponseSchema.parse(answer.json);
  assert.deepEqual([id, cron, state, job?.name, job?.payload, nextAt], [
    ...["nightly:1", "0 * * * *", "active", "mail", { to: "x" }],
    "2026-01-01T01:00:00.000Z",
  ]);
  const other = await ask("POST /schedule", { body: BODY });
  assert.deepEqual([other.status, other.json.id], [201, "schedule-1"]);
  assert.equal(schedules.records.size, 2);
});

Deno.test("what may surprise whoever makes a schedule is told with the answer, and once", async () => {
  const { ask } = setup();
  const body = { ...BODY, timezone: "EST" };
  const made = scheduleResponseSchema.parse((await ask("PUT /schedule/early", { body })).json);
  assert.match(made.warnings?.join() ?? "", /^timezone: EST has no daylight saving time/);
  assert.match((await ask("POST /schedule/preview", { body })).text, /"warnings":\["timezone/);
  assert.equal("warnings" in (await ask("GET /schedule/early")).json, false);
});

const FLOW = {
  jobs: [{ job: { name: "extract" } }, { key: "l", job: { name: "load" }, dependsOn: ["extract"] }],
};

Deno.test("a schedule may make flows; what is shown of it makes the same one again", async () => {
  const { ask, schedules } = setup();
  const body = { every: "1h", flow: { ...FLOW, callback: { name: "tell", delay: "5s" } } };
  const made = await ask("PUT /schedule/etl", { body });
  assert.equal(made.status, 201, made.text);
  const { flow, job, every } = scheduleResponseSchema.parse(made.json);
  assert.equal(job, undefined);
  const before = schedules.records.get("etl")?.schedule.spec;
  assert.equal((await ask("PUT /schedule/etl", { body: { every, flow } })).status, 200);
  assert.deepEqual(schedules.records.get("etl")?.schedule.spec.flow, before?.flow);
  const preview = await ask("POST /schedule/preview", { body: { id: "etl", ...body } });
  assert.equal(preview.json.change, "unchanged");
});

Deno.test("a schedule that makes flows is refused with the place of what is wrong", async () => {
  const { ask } = setup();
  for (
    const [body, path] of [
      [{ flow: FLOW, job: { name: "a" } }, "flow"],
      [{}, "job"],
      [{ flow: { jobs: [] } }, "flow.jobs"],
      [{ flow: { jobs: [{ job: { name: "a" }, dependsOn: ["b"] }] } }, "flow.jobs[0].dependsOn[0]"],
      [{ flow: { ...FLOW, id: "x" } }, "flow.id"],
      [{ flow: FLOW, id: "x".repeat(61) }, "id"],
    ] as const
  ) {
    const { json, text } = await ask("POST /schedule", { body: { every: "1h", ...body } });
    const errors = json.errors as { path: string }[] | undefined;
    assert.equal(errors?.[0]?.path, path, text);
  }
});

Deno.test("POST /schedule refuses an id that is taken, and changes nothing", async () => {
  const { ask, schedules } = await withSchedule();
  const answer = await ask("POST /schedule", { body: { ...BODY, id: "nightly", cron: "@daily" } });
  assert.equal(answer.status, 409);
  assert.deepEqual(answer.json.errors, [{
    path: "id",
    message: "a schedule with this id exists",
    code: "taken",
  }]);
  assert.equal(schedules.records.get("nightly")?.version, 1);
});

Deno.test("POST /schedule takes retention and retry rules that the node and the handler bring", async () => {
  const retry = {
    ...{ attempts: 9, backoff: "fixed", baseMs: 5, factor: 1, maxMs: 9, jitter: 0 } as const,
    on: [],
    notOn: [],
  };
  const { ask } = setup({ retention: { completedMs: 1, failedMs: 2 }, retryOf: () => retry });
  const { job } = scheduleResponseSchema.parse((await ask("POST /schedule", { body: BODY })).json);
  assert.deepEqual([job?.retention, job?.retry.attempts], [{ completed: 1, failed: 2 }, 9]);
});

/** What can't be, with the path that is to blame and a word of the reason. */
const REFUSED: [Record<string, unknown>, string, RegExp][] = [
  [{ cron: UNREADABLE_RULE }, "cron", /too few fields/],
  [{ cron: undefined, rrule: UNREADABLE_RULE }, "rrule", /too few fields/],
  [{ timezone: UNKNOWN_ZONE }, "timezone", /no zone/],
  [{ cron: NEVER_RULE }, "cron", /would never fire: no time/],
  [{ endAt: "2025-12-31T00:00:00Z" }, "endAt", /is in the past, so the schedule/],
  [{ endAt: "2026-01-01T00:30:00Z" }, "cron", /would never fire: no time/],
  [
    { endAt: "2026-01-01T05:00:00Z", exclude: { dates: ["2026-01-01"] } },
    "cron",
    /all of its times are excluded/,
  ],
];

Deno.test("a schedule that nobody can read or that never fires is refused, by every way in", async () => {
  const { ask, schedules } = setup();
  for (const [fields, path, why] of REFUSED) {
    const body = { ...BODY, ...fields };
    const { job: _, ...schedule } = body;
    const ways: [string, unknown, string][] = [
      ["POST /schedule", body, path],
      ["PUT /schedule/nightly", body, path],
      ["POST /job", { name: "mail", schedule }, `schedule.${path}`],
    ];
    for (const [request, body, at] of ways) {
      const answer = await ask(request, { body });
      assert.equal(answer.status, 400, answer.text);
      const [error] = answer.json.errors as { path: string; message: string }[];
      assert.equal(error?.path, at);
      assert.match(error?.message ?? "", why);
    }
  }
  assert.equal(schedules.records.size, 0);
});

Deno.test("a schedule whose first times are all excluded may still fire", async () => {
  const { ask } = setup();
  const dates = ["2026-01-01", "2026-01-02", "2026-01-03", "2026-01-04", "2026-01-05"];
  assert.equal(
    (await ask("POST /schedule", { body: { ...BODY, exclude: { dates } } })).status,
    201,
  );
});

Deno.test("schedules take no Idempotency-Key: it would promise what is not kept", async () => {
  const { ask, schedules } = setup();
  const headers = { "idempotency-key": "k1" };
  const scheduled = { name: "mail", schedule: { every: "1h" } };
  for (const [request, body] of [["POST /schedule", BODY], ["POST /job", scheduled]] as const) {
    const answer = await ask(request, { body, headers });
    assert.equal(answer.status, 400);
    assert.match(answer.text, /"path":"Idempotency-Key"/);
  }
  assert.equal(schedules.records.size, 0);
});

Deno.test("PUT /schedule/{id} creates, then replaces", async () => {
  const { ask, schedules } = setup();
  const first = await ask("PUT /schedule/nightly", { body: BODY });
  assert.deepEqual([first.status, first.headers.get("location")], [201, "/schedule/nightly"]);
  const body = { ...BODY, id: "nightly", overlap: "allow" };
  const second = await ask("PUT /schedule/nightly", { body });
  assert.deepEqual([second.status, second.json.overlap, second.json.version], [200, "allow", 2]);
  const third = await ask("PUT /schedule/nightly", { body: BODY });
  assert.equal(third.json.overlap, "skip", "what is left out has its default again");
  const other = await ask("PUT /schedule/nightly", { body: { ...BODY, id: "daily" } });
  assert.equal(other.status, 400);
  assert.match(other.text, /"path":"id"/);
  assert.equal(schedules.records.size, 1);
});

Deno.test("what GET shows of the request can be sent to PUT (gateway.V4)", async () => {
  const { ask, schedules } = await withSchedule();
  const before = schedules.records.get("nightly")?.schedule.spec;
  const shown = scheduleResponseSchema.parse((await ask("GET /schedule/nightly")).json);
  const { state: _, pauseNote: __, createdAt: ___, nextAt: ____, ...others } = shown;
  const { fired: _____, last: ______, waiting: _______, version: ________, ...body } = others;
  assert.equal((await ask("PUT /schedule/nightly", { body })).status, 200);
  assert.deepEqual(schedules.records.get("nightly")?.schedule.spec, before);
});

Deno.test("GET /schedule/{id}/request has only a job's own options, and makes the same schedule", async () => {
  const { ask, schedules } = setup();
  const own = {
    queue: "mine",
    priority: 0,
    expires: 60_000,
    timeout: 5_000,
    sla: { startWithin: 1_000 },
    retention: { failed: 864_000_000 },
    retry: { attempts: 5, exhausted: "hold", inherit: true },
  };
  const spec = () => schedules.records.get("nightly")?.schedule.spec;
  for (const job of [BODY.job, { ...BODY.job, ...own }]) {
    for (const made of [{ job }, { flow: { jobs: [{ job }] } }]) {
      await ask("PUT /schedule/nightly", { body: { cron: BODY.cron, ...made } });
      const before = spec();
      const body = JSON.parse((await ask("GET /schedule/nightly/request")).text).request;
      assert.deepEqual(body.job ?? body.flow.jobs[0].job, job);
      assert.equal((await ask("PUT /schedule/nightly", { body })).status, 200);
      assert.deepEqual(spec(), before);
    }
  }
  assert.equal((await ask("GET /schedule/nope/request")).status, 404);
});

Deno.test("GET /schedule/{id}/request keeps the options of a job that was stored without its own", async () => {
  const { ask, schedules } = setup();
  await ask("PUT /schedule/new", { body: { ...BODY, job: { ...BODY.job, priority: 3 } } });
  const { spec } = schedules.records.get("new")!.schedule;
  const { ownOptions: _, ...job } = spec.job;
  schedules.put("old", { ...spec, job });
  const body = JSON.parse((await ask("GET /schedule/old/request")).text).request;
  assert.deepEqual(body.job, { ...BODY.job, priority: 3 });
});

Deno.test("GET /schedule/{id} answers the schedule, or 404", async () => {
  const { ask } = await withSchedule();
  const answer = await ask("GET /schedule/nightly");
  assert.deepEqual([answer.status, scheduleResponseSchema.parse(answer.json).id], [200, "nightly"]);
  assert.equal((await ask("HEAD /schedule/nightly")).status, 200);
  const missing = await ask("GET /schedule/nope");
  assert.deepEqual([missing.status, missing.json.detail], [404, "there is no schedule nope"]);
});

Deno.test("DELETE /schedule/{id} answers the deleted schedule, once", async () => {
  const { ask } = await withSchedule();
  const answer = await ask("DELETE /schedule/nightly");
  assert.deepEqual([answer.status, scheduleResponseSchema.parse(answer.json).state], [
    200,
    "deleted",
  ]);
  for (const request of ["DELETE /schedule/nightly", "GET /schedule/nightly"]) {
    assert.equal((await ask(request)).status, 404, request);
  }
});

Deno.test("POST /schedule/{id}/pause keeps a note, and resume forgets it", async () => {
  const { ask } = await withSchedule();
  const noted = await ask("POST /schedule/nightly/pause", { body: { note: "migration" } });
  const { state, pauseNote, nextAt } = scheduleResponseSchema.parse(noted.json);
  assert.deepEqual([noted.status, state, pauseNote, nextAt], [200, "paused", "migration", null]);
  const resumed = await ask("POST /schedule/nightly/resume");
  assert.deepEqual([resumed.json.state, resumed.json.pauseNote], ["active", null]);
  const bodies = [undefined, "", {}, { note: null }];
  for (const body of bodies) {
    const answer = await ask("POST /schedule/nightly/pause", {
      ...(body !== undefined && { body }),
    });
    assert.deepEqual([answer.status, answer.json.pauseNote], [200, null], JSON.stringify(body));
  }
  for (const body of [{ note: 5 }, { reason: "x" }, { note: "x".repeat(501) }, "[]", "null"]) {
    assert.equal((await ask("POST /schedule/nightly/pause", { body })).status, 400);
  }
});

/** Every request that would change a schedule. */
const CHANGES: [string, unknown?][] = [
  ["PUT /schedule/nightly", BODY],
  ["DELETE /schedule/nightly"],
  ["POST /schedule/nightly/pause"],
  ["POST /schedule/nightly/resume"],
  ["POST /schedule/nightly/trigger"],
  [
    "POST /schedule/nightly/backfill",
    { from: "2026-01-01T00:00:00Z", to: "2026-01-01T05:00:00Z" },
  ],
];
const CREATIONS: [string, unknown][] = [
  ["POST /schedule", BODY],
  ["POST /job", { name: "mail", schedule: { every: "1h" } }],
];

Deno.test("requests about schedules answer every outcome", async () => {
  const { ask, schedules } = await withSchedule();
  const cases = [
    [{ kind: "missing" }, 404, null],
    [{ kind: "refused", why: "the schedule has ended and has no runs left" }, 409, null],
    [{ kind: "busy" }, 503, "1"],
    [{ kind: "unknown" }, 504, null],
  ] as const;
  for (const [outcome, status, retryAfter] of cases) {
    schedules.outcome = outcome;
    const requests = outcome.kind === "missing" ? CHANGES : [...CHANGES, ...CREATIONS];
    for (const [request, body] of requests) {
      const answer = await ask(request, { ...(body !== undefined && { body }) });
      assert.equal(answer.status, status, `${request} ${outcome.kind}`);
      assert.equal(answer.headers.get("retry-after"), retryAfter, request);
      if (outcome.kind === "refused") assert.equal(answer.json.detail, outcome.why);
    }
  }
});

Deno.test("requests about schedules tell what a fault of the store means", async () => {
  const { ask, schedules, logged } = await withSchedule();
  schedules.fault = new Fault("store.apply", "unavailable", { message: "/secret/path" });
  const reads = ["GET /schedule/nightly", "GET /schedules", "GET /schedule/nightly/next"];
  const requests: [string, unknown?][] = [
    ...CHANGES,
    ...CREATIONS,
    ...[...reads, "GET /schedule/nightly/occurrences"].map((request): [string] => [request]),
  ];
  for (const [request, body] of requests) {
    const answer = await ask(request, { ...(body !== undefined && { body }) });
    assert.equal(answer.status, 503, request);
    assert.equal(answer.headers.get("retry-after"), "1", request);
    assert.doesNotMatch(answer.text, /secret/);
  }
  assert.deepEqual(logged, []);
});
