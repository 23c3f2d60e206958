/**
 * Examples: the request bodies that the API reference offers to try. Without one, Swagger UI fills every field with
 * random values, which the API refuses.
 * @module
 */

const JOB = { name: "echo", payload: { hello: "world" } };
const FILTER = { queue: "example" };
const SCHEDULE = { cron: "0 9 * * MON-FRI", timezone: "Europe/Berlin", job: JOB };
const SILENCE = { for: "2h", note: "We are working on it" };
const WEBHOOK = { url: "https://example.com/hooks/orrery", states: ["failed"] };

/** By operation id. */
export const EXAMPLE_BODIES: Readonly<Record<string, unknown>> = {
  submitJob: JOB,
  submitJobs: [JOB, { ...JOB, delay: "5m" }],
  retryJobs: FILTER,
  runJobs: { queue: "mail", spread: "5m" },
  cancelJobs: FILTER,
  purgeJobs: FILTER,
  dismissJobs: FILTER,
  restoreJobs: FILTER,
  amendJob: { status: "checked", log: ["checked by Ann"] },
  completeJob: { result: { charge: "ch_81" } },
  updateJob: { delay: "1h" },
  retryJob: { fromStart: true },
  setQueue: { concurrency: 5 },
  setTenant: { concurrency: 10 },
  setTenantDefaults: { concurrency: 2 },
  setCooldown: { for: "30s", key: "acme" },
  pauseQueues: { namespace: "example" },
  resumeQueues: { namespace: "example" },
  pauseHandler: { name: "example" },
  resumeHandler: { name: "example" },
  pauseTenant: { name: "acme", namespace: "example" },
  resumeTenant: { name: "acme", namespace: "example" },
  pauseWorker: { id: "3f9c01ab" },
  resumeWorker: { id: "3f9c01ab" },
  createSchedule: { id: "morning-report", ...SCHEDULE },
  putSchedule: SCHEDULE,
  previewSchedule: SCHEDULE,
  pauseSchedule: { note: "Paused for maintenance" },
  backfillSchedule: { from: "2025-12-01T00:00:00Z", to: "2025-12-02T00:00:00Z" },
  putCalendar: { dates: ["2027-12-24", "2027-12-25"] },
  createFlow: {
    jobs: [{ key: "first", job: JOB }, { key: "second", dependsOn: ["first"], job: JOB }],
  },
  silenceFailure: SILENCE,
  putAlertRule: { on: ["job.failed"], channels: ["ops"] },
  putAlertChannel: { type: "slack", url: "https://example.com/hooks/slack" },
  testAlert: { channel: "ops" },
  silenceAlert: SILENCE,
  closeAlert: { note: "Fixed" },
  createWebhook: { id: "failures", ...WEBHOOK },
  putWebhook: WEBHOOK,
  replayWebhook: { from: "2025-12-01T00:00:00Z" },
  previewJobs: { rows: [{ job: { name: "echo", id: "row-1" } }] },
  readJobFile: { content: btoa("name,to\necho,world\n") },
  readCalendarFile: { fileName: "holidays.txt", content: btoa("2027-12-25\n") },
  createKey: { name: "reports", scopes: ["read"], expires: "90d" },
  changeKey: { scopes: ["read"] },
  graphql: { query: "{ jobs { nodes { id state } } }" },
};
