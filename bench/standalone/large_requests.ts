/**
 * LargeRequests: each request that takes a list, a file or a stream, at its limit, with valid items and with invalid ones.
 * @module
 */
import { Buffer } from "node:buffer";

export interface LargeRequest {
  /** Such as `POST /jobs`. */
  readonly route: string;
  readonly what: string;
  /** Of the right answer. */
  readonly status: number;
  /** Text is sent as it is, and anything else as JSON. */
  readonly body: () => unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

const list = <Item>(length: number, item: (at: number) => Item) =>
  Array.from({ length }, (_, at) => item(at));
const copies = (length: number, text: string) => `[${Array(length).fill(text)}]`;
const fields = (length: number, value: unknown = 1) =>
  Object.fromEntries(list(length, (at) => [`f${at.toString(36)}`, value]));
const date = (at: number) => new Date(Date.UTC(2030, 0, 1 + at)).toISOString().slice(0, 10);
const file = (text: string) => Buffer.from(text).toString("base64");

const LINES = { "content-type": "application/x-ndjson" };
const STREAMED = { ...LINES, accept: "application/x-ndjson" };
const JOB = { name: "mail", payload: { id: 1 }, delay: "1d" };
const WRONG = {
  name: "mail",
  data: { id: 1 },
  attempts: 5,
  runAt: "2027-02-01 09:00",
  queue: "a b",
};
/** As many unknown fields as an answer names. */
const UNKNOWN = { name: "mail", ...fields(20) };
const WORKER = { id: "w", handlers: [{ name: "other" }] };

const lines = (count: number, job: unknown) => `${JSON.stringify(job)}\n`.repeat(count);
const withPayload = (text: string) => `{"name":"mail","delay":"1d","payload":${text}}`;
const batch = (job: unknown) => ({ submissions: list(1_000, () => ({ job })) });
const work = (count: number, report: object) => ({
  worker: WORKER,
  reports: list(count, (at) => ({ token: `t${at}`, ...report })),
});
const declaration = (count: number, more: (at: number) => object) => ({
  worker: { id: "d", handlers: list(count, (at) => ({ name: `h${at}`, ...more(at) })) },
});
const flow = (count: number, job: unknown) => ({
  jobs: list(count, (at) => ({
    key: `j${at}`,
    job,
    dependsOn: list(Math.min(at, 5), (back) => `j${at - back - 1}`),
  })),
});
const mutation = (jobs: unknown) => ({
  query: "mutation($jobs: [JobInput!]!) { submitJobs(jobs: $jobs) { accepted } }",
  variables: { jobs },
});
const schedule = (more: object) => ({ cron: "0 9 * * *", timezone: "Europe/Paris", ...more });

type Row = [what: string, status: number, body: () => unknown, headers?: LargeRequest["headers"]];

const BY_ROUTE: Readonly<Record<string, readonly Row[]>> = {
  "POST /jobs": [
    ["50,000 invalid jobs", 202, () => list(50_000, () => WRONG)],
    ["50,000 jobs with 20 unknown fields", 202, () => list(50_000, () => UNKNOWN)],
    [
      "16 MiB of empty objects in invalid jobs",
      202,
      () => copies(8, `{"payload":${copies(690_000, "{}")}}`),
    ],
    ["one job with 1.4 million unknown fields", 202, () => [fields(1_400_000)]],
    ["NDJSON, 50,000 invalid jobs", 202, () => lines(50_000, WRONG), LINES],
    ["NDJSON, 200,000 lines of `{`", 202, () => "{\n".repeat(200_000), LINES],
    ["the same, with a streamed answer", 202, () => "{\n".repeat(200_000), STREAMED],
    ["NDJSON, 8 million blank lines", 202, () => "\n".repeat(8_000_000), LINES],
    ["50,000 valid jobs", 202, () => list(50_000, () => JOB)],
    ["NDJSON, 50,000 valid jobs", 202, () => lines(50_000, JOB), LINES],
  ],
  "POST /jobs/batch": [
    ["1,000 jobs with 20 unknown fields", 200, () => batch(UNKNOWN)],
    ["1,000 jobs with 110 invalid tags", 200, () => batch({ ...JOB, tags: list(110, () => "") })],
    ["1,000 valid jobs of 4 kB", 200, () => batch({ ...JOB, payload: fields(450) })],
  ],
  "POST /job": [
    ["119,000 invalid tags", 400, () => ({ ...JOB, tags: list(119_000, () => "") })],
    ["119,000 unknown fields", 400, () => ({ ...JOB, ...fields(119_000) })],
    ["a payload of 690,000 objects", 202, () => withPayload(copies(690_000, "{}"))],
    ["a payload of 200,000 fields", 202, () => ({ ...JOB, payload: fields(200_000) })],
    ["the same, with an Idempotency-Key", 202, () => ({ ...JOB, payload: fields(200_000) }), {
      "idempotency-key": "fields",
    }],
    ["4 MiB of long numbers", 413, () => withPayload(copies(690_000, "1e400"))],
    ["4 MiB of numbers that fit when shortened", 202, () => withPayload(copies(690_000, "1.000"))],
    ["4 MiB of unknown fields", 400, () => ({ ...JOB, ...fields(410_000) })],
    ["4 MiB of fields in a payload", 413, () => ({ ...JOB, payload: fields(410_000) })],
  ],
  "POST /flow": [
    ["2,000 invalid jobs", 400, () => flow(2_000, UNKNOWN)],
    ["119,000 invalid dependencies", 422, () => ({
      jobs: [{ job: JOB, dependsOn: list(119_000, () => "a b") }],
    })],
    ["2,000 valid jobs, 10,000 dependencies", 202, () => flow(2_000, JOB)],
    [
      "4 MiB of payloads, with an Idempotency-Key",
      202,
      () => flow(2_000, { ...JOB, payload: fields(210) }),
      { "idempotency-key": "flow" },
    ],
    ["2,000 valid jobs that start at once", 202, () => ({
      jobs: list(2_000, (at) => ({ key: `j${at}`, job: JOB })),
    })],
  ],
  "POST /jobs/cancel": [
    ["119,000 invalid ids", 400, () => ({ ids: list(119_000, () => "") })],
    ["500 unknown ids", 200, () => ({ ids: list(500, (at) => `none-${at}`) })],
    ["500 jobs", 200, () => ({ name: "mail", limit: 500 })],
  ],
  "POST /jobs/wait": [
    ["119,000 invalid ids", 400, () => ({ ids: list(119_000, () => "") })],
    ["10,000 unknown ids", 200, () => ({ ids: list(10_000, (at) => `none-${at}`) })],
  ],
  "POST /files/jobs": [
    ["CSV, 49,999 invalid rows", 200, () => ({
      content: file(`name,runAt\n${"mail,never\n".repeat(49_999)}`),
    })],
    ["CSV, 49,999 valid rows", 200, () => ({
      content: file(`name,text\n${`mail,${"x".repeat(70)}\n`.repeat(49_999)}`),
    })],
  ],
  "POST /files/calendar": [
    ["4 MiB of invalid dates", 400, () => ({
      fileName: "days.txt",
      content: file("2030-13-01\n".repeat(380_000)),
    })],
    ["5,000 dates", 200, () => ({
      fileName: "days.txt",
      content: file(list(5_000, date).join("\n")),
    })],
  ],
  "PUT /calendar/days": [
    ["119,000 invalid dates", 400, () => ({ dates: list(119_000, () => "") })],
    ["5,000 dates", 200, () => ({ dates: list(5_000, date) })],
  ],
  "POST /schedule": [
    [
      "119,000 invalid dates",
      400,
      () => schedule({ job: { name: "mail" }, exclude: { dates: list(119_000, () => "") } }),
    ],
    [
      "1,000 dates and a flow of 1,000 jobs",
      201,
      () =>
        schedule({ flow: flow(1_000, { name: "mail" }), exclude: { dates: list(1_000, date) } }),
    ],
  ],
  "POST /schedule/preview?count=1000": [
    ["1,000 times", 200, () => schedule({ exclude: { dates: list(1_000, date) } })],
  ],
  "PUT /queue/limited": [
    ["40,000 invalid keys", 400, () => ({ keys: fields(40_000) })],
  ],
  "POST /graphql": [
    ["the first document, which loads the library", 200, () => ({ query: "{ __typename }" })],
    ["45,000 jobs of a wrong type", 400, () => mutation(list(45_000, () => WRONG))],
    ["50,000 invalid jobs", 200, () => mutation(list(50_000, () => ({ name: "a b" })))],
    ["50,000 valid jobs", 200, () => mutation(list(50_000, () => JOB))],
    ["780,000 jobs", 400, () => mutation(list(780_000, () => ({})))],
    ["a job with 400,000 unknown fields", 400, () => mutation([fields(400_000)])],
    ["a payload of 200,000 fields", 200, () => mutation([{ ...JOB, payload: fields(200_000) }])],
    [
      "a field 1,900 times",
      200,
      () => ({ query: `{ jobs(name: "none", limit: 1) { ${"cursor ".repeat(1_900)}} }` }),
    ],
  ],
  "POST /work": [
    [
      "1,000 reports with 110 invalid lines",
      200,
      () => work(1_000, { kind: "log", lines: list(110, () => 1) }),
    ],
    [
      "1,000 reports with 110 lines",
      200,
      () => work(1_000, { kind: "log", lines: list(110, () => "line".repeat(14)) }),
    ],
    [
      "1,000 reports with 20 unknown fields",
      200,
      () => work(1_000, { kind: "check", ...fields(20) }),
    ],
    [
      "3 results of 690,000 objects",
      200,
      () => work(3, { kind: "completed", result: copies(690_000, "{}") }),
    ],
    ["119,000 invalid tokens", 400, () => ({
      worker: WORKER,
      heartbeat: { held: list(119_000, () => ""), finishedPoll: 0 },
    })],
    ["10,000 tokens", 200, () => ({
      worker: WORKER,
      heartbeat: { held: list(10_000, (at) => `t${at}`), finishedPoll: 0 },
    })],
    [
      "1,000 handlers with invalid schedules",
      400,
      () => declaration(1_000, () => ({ schedule: fields(20) })),
    ],
    [
      "1,000 handlers with schedules",
      200,
      () => declaration(1_000, (at) => ({ schedule: schedule({ cron: `${at % 60} 9 1 1 *` }) })),
    ],
  ],
};

export const LARGE_REQUESTS: readonly LargeRequest[] = Object.entries(BY_ROUTE).flatMap((
  [route, rows],
) => rows.map(([what, status, body, headers = {}]) => ({ route, what, status, body, headers })));
