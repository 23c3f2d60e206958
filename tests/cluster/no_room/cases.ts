/**
 * Cases: every writing route, with its variants, and what becomes of it on a full Redis and at a full storage quota.
 * @module
 */
import type { Reason } from "./reasons.ts";

type Json = Readonly<Record<string, unknown>>;
/** `"POST /job"` and its body. */
export type Call = readonly [line: string, body?: unknown];

/** What a case makes while there is still room. */
export interface Scene {
  /** A name that no other case has. */
  readonly own: string;
  /** The request must succeed. */
  ask(...call: Call): Promise<{ readonly id: string }>;
  /** Submits a job, waits until it is in that state, and returns its path. */
  job(state: "scheduled" | "running" | "completed" | "failed", more?: Json): Promise<string>;
}

export interface Case {
  /** As in the OpenAPI document, and then the variant, if any. */
  readonly name: string;
  readonly redis: "refused" | Reason;
  readonly quota: "refused" | Reason;
  /** Returns the request. Absent: it isn't sent, because it would end or disturb the other cases. */
  readonly prepare?: (scene: Scene) => Call | Promise<Call>;
}

const LARGE = "x".repeat(4_000);
const JOB = { name: "noop", delay: "1h" };
const YEARLY = { cron: "0 0 1 1 *", job: { name: "noop" } };
const FLOW = {
  jobs: [{ key: "a", job: JOB }, { key: "b", job: { name: "noop" }, dependsOn: ["a"] }],
};
const UPFRONT: Call = ["POST /flow", {
  id: "{own}",
  upfront: true,
  jobs: FLOW.jobs.map((node) => ({ ...node, jobId: `{own}-${node.key}` })),
}];
const NOWHERE = "http://127.0.0.1:1/";

const kind = (redis: Case["redis"], quota = redis) => (name: string, prepare?: Case["prepare"]) =>
  ({ name, redis, quota, ...(prepare && { prepare }) }) satisfies Case;
const refused = kind("refused");
const uncounted = kind("refused", "uncounted");
const [stops, finishes, steers] = [kind("stops"), kind("finishes"), kind("steers")];
const reads = kind("reads");

const item = (key: string, size = 1_000) => ({
  name: "noop",
  payload: LARGE,
  collect: { key, wait: "1h", size },
});

/** Submits `first` while there is room, and then `second`. */
const again =
  (first: (own: string) => Json, second = first): NonNullable<Case["prepare"]> =>
  async ({ own, ask }) => {
    await ask("POST /job", { ...first(own), payload: 1 });
    return ["POST /job", { ...second(own), payload: LARGE }];
  };
const unique = (onConflict: string) => (key: string) => ({ ...JOB, unique: { key, onConflict } });

const onJob =
  (state: Parameters<Scene["job"]>[0], line: string, body?: Json): NonNullable<Case["prepare"]> =>
  async ({ job }) => [line.replace("/job/{id}", await job(state)), body];
const onJobs =
  (state: Parameters<Scene["job"]>[0], line: string, more?: Json): NonNullable<Case["prepare"]> =>
  async ({ job }) => [line, { ids: [(await job(state)).slice("/job/".length)], ...more }];
/** `{own}` in the call is the case's own name. */
const named = (call: Call) => ({ own }: Scene): Call =>
  JSON.parse(JSON.stringify(call).replaceAll("{own}", own));
/** Makes a thing with `make` while there is room. */
const after = (make: Call, call: Call): NonNullable<Case["prepare"]> => async (scene) => {
  await scene.ask(...named(make)(scene));
  return named(call)(scene);
};
const SCHEDULE: Call = ["PUT /schedule/{own}", YEARLY];
const CALENDAR: Call = ["PUT /calendar/{own}", { dates: ["2040-01-01"] }];
const WEBHOOK: Call = ["POST /webhook", { id: "{own}", url: NOWHERE, names: ["none"] }];
const CHANNEL: Call = ["PUT /alerts/channels/{own}", { type: "webhook", url: NOWHERE }];
const QUEUE: Call = ["PUT /queue/{own}", { paused: true }];
const RULE = { on: ["job.failed"], match: { name: "none" }, channels: ["mine"] };
const ORDINARY: Call = ["POST /flow", { id: "{own}", ...FLOW }];

export const CASES: readonly Case[] = [
  refused("POST /job", () => ["POST /job", JOB]),
  refused("POST /job with an id", ({ own }) => ["POST /job", { ...JOB, id: own }]),
  refused("POST /job with a deadline", () => ["POST /job", { ...JOB, expires: "2h" }]),
  refused("POST /job, the first item of a key", ({ own }) => ["POST /job", item(own)]),
  refused("POST /job, an item for an open list", again(item)),
  refused("POST /job, the item that fills a list", again((own) => item(own, 2))),
  refused("POST /job, the item that begins a further list", again((own) => item(own, 1))),
  refused(
    "POST /job, a whole list",
    () => ["POST /job", { ...JOB, payload: [1], collect: false }],
  ),
  refused("POST /job, a new unique key", ({ own }) => ["POST /job", unique("keep")(own)]),
  refused("POST /job, a unique key that is free again", async ({ own, job }) => {
    await job("completed", { unique: { key: own } });
    return ["POST /job", unique("keep")(own)];
  }),
  refused("POST /job, a larger replacement", again(unique("replace"))),
  refused("POST /job, queued behind a running job", async ({ own, job }) => {
    await job("running", { unique: { key: own } });
    return ["POST /job", unique("queue-one")(own)];
  }),
  reads("POST /job, a unique job that is kept", again(unique("keep"))),
  refused(
    "POST /job, a larger debounced job",
    again((key) => ({ name: "noop", debounce: { key, wait: "1h" } })),
  ),
  refused("POST /job, the next throttled job", async ({ own: key, job }) => {
    const throttle = { key, every: "1h" };
    await job("completed", { throttle });
    return ["POST /job", { name: "noop", throttle }];
  }),
  refused(
    "POST /job, for an ordered key",
    again((concurrencyKey) => ({ ...JOB, queue: "default.ordered", concurrencyKey })),
  ),
  refused(
    "POST /job, an item for an ordered key",
    again((own) => ({ ...item(own), queue: "default.ordered", concurrencyKey: own })),
  ),
  refused("POST /jobs", () => ["POST /jobs", [JOB]]),
  refused(
    "POST /jobs with items",
    after(["POST /job", item("{own}")], ["POST /jobs", [item("{own}")]]),
  ),
  refused("POST /jobs/batch", () => ["POST /jobs/batch", { submissions: [{ job: JOB }] }]),
  refused(
    "POST /jobs/batch with items",
    after(["POST /job", item("{own}")], ["POST /jobs/batch", {
      submissions: [{ job: item("{own}"), idempotencyKey: "{own}" }],
    }]),
  ),
  refused(
    "POST /graphql, which has the services of the other routes",
    after(["POST /job", item("{own}")], ["POST /graphql", {
      query: "mutation($job: JobInput!) { submitJob(job: $job) { id } }",
      variables: { job: item("{own}") },
    }]),
  ),
  refused("POST /flow", () => ["POST /flow", FLOW]),
  refused("POST /flow, upfront", named(UPFRONT)),

  refused("PATCH /job/{id}", onJob("scheduled", "PATCH /job/{id}", { payload: LARGE })),
  uncounted("PATCH /job/{id} with tags", onJob("scheduled", "PATCH /job/{id}", { tags: ["a"] })),
  steers("PATCH /job/{id} with a priority", onJob("scheduled", "PATCH /job/{id}", { priority: 5 })),
  refused("POST /job/{id}/amend", onJob("scheduled", "POST /job/{id}/amend", { payload: LARGE })),
  ...["log", "status", "checkpoint"].flatMap((field) => {
    const body = { [field]: field === "log" ? ["a line"] : "a value" };
    const line = "POST /job/{id}/amend";
    const ofEndedJob = field === "checkpoint" ? refused : uncounted;
    return [
      ofEndedJob(`${line} with a ${field}`, onJob("completed", line, body)),
      finishes(`${line} with a ${field}, while it runs`, onJob("running", line, body)),
    ];
  }),
  stops(
    "POST /job/{id}/amend with a retention",
    onJob("completed", "POST /job/{id}/amend", { retention: { completed: "1h" } }),
  ),
  finishes("POST /job/{id}/complete", onJob("failed", "POST /job/{id}/complete", { result: null })),
  uncounted(
    "POST /job/{id}/complete with a result",
    onJob("failed", "POST /job/{id}/complete", { result: LARGE }),
  ),
  finishes("POST /job/{id}/retry", onJob("failed", "POST /job/{id}/retry")),
  refused(
    "POST /job/{id}/retry with a larger payload",
    onJob("failed", "POST /job/{id}/retry", { payload: LARGE }),
  ),
  uncounted("POST /job/{id}/retry from a step", async ({ job }) => [
    `POST ${await job("completed", { name: "steps" })}/retry`,
    { fromStep: "second" },
  ]),
  finishes("POST /jobs/retry", onJobs("failed", "POST /jobs/retry")),
  uncounted("POST /jobs/retry from a step", async ({ own, job }) => {
    await job("completed", { name: "steps", id: own });
    return ["POST /jobs/retry", { ids: [own], state: "completed", fromStep: "second" }];
  }),
  finishes("POST /job/{id}/run", onJob("scheduled", "POST /job/{id}/run")),
  finishes("POST /jobs/run", onJobs("scheduled", "POST /jobs/run")),
  finishes("POST /job/{id}/signal/{name}", onJob("running", "POST /job/{id}/signal/go", { LARGE })),
  finishes("POST /flow/{id}/retry", async ({ own, ask }) => {
    await ask("POST /flow", { id: own, ...FLOW });
    await ask(`DELETE /flow/${own}`);
    return [`POST /flow/${own}/retry`];
  }),
  finishes(
    "DELETE /flow/{id}/parents",
    after(UPFRONT, ["DELETE /flow/{own}/parents?job={own}-b&parent={own}-a"]),
  ),
  finishes(
    "POST /work",
    () => ["POST /work", { worker: { id: "w", handlers: [{ name: "far" }] } }],
  ),
  stops("POST /workers/pause", () => ["POST /workers/pause", { id: "w" }]),
  finishes("POST /workers/resume", () => ["POST /workers/resume", { id: "w" }]),

  stops("DELETE /job/{id}", onJob("scheduled", "DELETE /job/{id}")),
  stops("DELETE /job/{id} while it runs", onJob("running", "DELETE /job/{id}")),
  stops("DELETE /job/{id} of an open list", async ({ own, ask }) => {
    await ask("POST /job", item(own));
    return [`DELETE /job/${(await ask("POST /job", item(own))).id}`];
  }),
  stops("POST /job/{id}/revoke", onJob("scheduled", "POST /job/{id}/revoke")),
  stops("POST /job/{id}/purge", onJob("completed", "POST /job/{id}/purge")),
  stops("POST /job/{id}/purge of a list", async ({ own, job }) => {
    const id = "0123456789abcdefghjkmnpqrs";
    return [`POST ${await job("completed", { ...item(own, 1), id })}/purge`];
  }),
  stops("POST /jobs/cancel", onJobs("scheduled", "POST /jobs/cancel")),
  stops("POST /jobs/purge", onJobs("completed", "POST /jobs/purge")),
  stops(
    "DELETE /jobs/unique",
    after(["POST /job", unique("keep")("{own}")], ["DELETE /jobs/unique?key={own}"]),
  ),
  stops("DELETE /job/{id}/signal/{name}", async ({ ask, job }) => {
    const path = `${await job("scheduled")}/signal/go`;
    await ask(`POST ${path}`, {});
    return [`DELETE ${path}`];
  }),
  stops("DELETE /flow/{id}", after(ORDINARY, ["DELETE /flow/{own}"])),
  stops("DELETE /flow/{id}, upfront", after(UPFRONT, ["DELETE /flow/{own}"])),
  stops("POST /flow/{id}/revoke", after(ORDINARY, ["POST /flow/{own}/revoke?key=b"])),
  steers("POST /jobs/dismiss", onJobs("failed", "POST /jobs/dismiss")),
  steers("POST /jobs/restore", onJobs("failed", "POST /jobs/restore")),

  stops("PUT /queue/{name}", ({ own }) => [`PUT /queue/${own}`, { paused: true }]),
  stops(
    "PUT /queue/{name} for a time",
    ({ own }) => [`PUT /queue/${own}`, { paused: true, for: "1h" }],
  ),
  steers("PUT /queue/{name} with a limit", ({ own }) => [`PUT /queue/${own}`, { concurrency: 1 }]),
  stops("PUT /queue/{name}/cooldown", ({ own }) => [`PUT /queue/${own}/cooldown`, { for: "1h" }]),
  steers("POST /queue/{name}/reset", after(QUEUE, ["POST /queue/{own}/reset", {}])),
  ...["/tenants", "/tenant/{key}"].flatMap((route) => {
    const path = `${route.replace("{key}", "acme")}?namespace={own}`;
    const put: Call = [`PUT ${path}`, { concurrency: 1 }];
    return [
      (route === "/tenants" ? steers : uncounted)(`PUT ${route}`, named(put)),
      steers(`DELETE ${route}`, after(put, [`DELETE ${path}`])),
    ];
  }),
  ...["queues", "handlers", "tenants"].flatMap((what) => {
    const body = { [what === "queues" ? "namespace" : "name"]: "{own}" };
    const pause: Call = [`POST /${what}/pause`, body];
    return [
      stops(pause[0], named(pause)),
      stops(`${pause[0]} for a time`, named([pause[0], { ...body, for: "1h" }])),
      finishes(`POST /${what}/resume`, after(pause, [`POST /${what}/resume`, body])),
    ];
  }),

  uncounted("POST /schedule", () => ["POST /schedule", YEARLY]),
  uncounted(
    "PUT /schedule/{id}",
    after(SCHEDULE, [SCHEDULE[0], { ...YEARLY, job: { name: "noop", payload: LARGE } }]),
  ),
  refused("POST /schedule/{id}/trigger", after(SCHEDULE, ["POST /schedule/{own}/trigger"])),
  refused(
    "POST /schedule/{id}/backfill",
    after(SCHEDULE, ["POST /schedule/{own}/backfill", {
      from: "2020-01-01T00:00:00Z",
      to: "2022-01-01T00:00:00Z",
    }]),
  ),
  stops("POST /schedule/{id}/pause", after(SCHEDULE, ["POST /schedule/{own}/pause"])),
  steers("POST /schedule/{id}/resume", async ({ own, ask }) => {
    await ask(`PUT /schedule/${own}`, YEARLY);
    await ask(`POST /schedule/${own}/pause`);
    return [`POST /schedule/${own}/resume`];
  }),
  stops("DELETE /schedule/{id}", after(SCHEDULE, ["DELETE /schedule/{own}"])),
  uncounted(
    "PUT /calendar/{name}",
    after(CALENDAR, [CALENDAR[0], { dates: ["2040-01-01", "2040-05-01", "2041-01-01"] }]),
  ),
  stops("DELETE /calendar/{name}", after(CALENDAR, ["DELETE /calendar/{own}"])),

  uncounted("POST /webhook", named(WEBHOOK)),
  uncounted(
    "PUT /webhook/{id}",
    after(WEBHOOK, ["PUT /webhook/{own}", {
      url: NOWHERE,
      names: ["none"],
      description: "x".repeat(200),
    }]),
  ),
  stops("DELETE /webhook/{id}", after(WEBHOOK, ["DELETE /webhook/{own}"])),
  stops("POST /webhook/{id}/pause", after(WEBHOOK, ["POST /webhook/{own}/pause"])),
  steers("POST /webhook/{id}/resume", after(WEBHOOK, ["POST /webhook/{own}/resume"])),
  steers(
    "POST /webhook/{id}/replay",
    after(WEBHOOK, ["POST /webhook/{own}/replay", { sequence: 1 }]),
  ),
  uncounted("PUT /alerts/channels/{name}", named(CHANNEL)),
  uncounted("PUT /alerts/rules/{name}", ({ own }) => [`PUT /alerts/rules/${own}`, RULE]),
  stops("DELETE /alerts/channels/{name}", after(CHANNEL, ["DELETE /alerts/channels/{own}"])),
  stops(
    "DELETE /alerts/rules/{name}",
    after(["PUT /alerts/rules/{own}", RULE], ["DELETE /alerts/rules/{own}"]),
  ),
  // Applications send these at each start.
  ...Object.entries(
    {
      "PUT /schedule/{id}, unchanged": SCHEDULE,
      "PUT /calendar/{name}, unchanged": CALENDAR,
      "PUT /alerts/channels/{name}, unchanged": CHANNEL,
      "PUT /alerts/rules/{name}, unchanged": ["PUT /alerts/rules/{own}", RULE],
    } satisfies Record<string, Call>,
  ).map(([name, call]) => steers(name, after(call, call))),
  steers(
    "PUT /webhook/{id}, unchanged",
    after(WEBHOOK, ["PUT /webhook/{own}", { url: NOWHERE, names: ["none"] }]),
  ),
  steers(
    "PUT /schedule/{id} with another hour",
    after(SCHEDULE, [SCHEDULE[0], { ...YEARLY, cron: "0 4 1 1 *" }]),
  ),
  uncounted("POST /alerts/test"),
  uncounted("POST /key"),
  ...[
    "POST /failures/{id}/silence",
    "POST /alerts/{id}/silence",
    "POST /alerts/{id}/close",
    "PUT /key/{name}",
  ].map((name) => steers(name)),
  ...[
    "DELETE /key/{name}",
    "POST /sign-out",
    "DELETE /unreadable/{id}",
    "POST /cluster/node/{id}/drain",
  ]
    .map((name) => stops(name)),
  ...[
    "POST /jobs/wait",
    "POST /job/{id}/deadlock-check",
    "POST /schedule/preview",
    "POST /jobs/preview",
    "POST /files/jobs",
    "POST /files/calendar",
    "POST /webhook/{id}/test",
    "POST /handlers/reload",
    "POST /replays",
    "POST /backup",
  ].map((name) => reads(name)),
];
