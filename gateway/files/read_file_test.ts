import assert from "node:assert/strict";
import { TIMEOUT_MS_MAX } from "../jobs/job_options.ts";
import { jobFileResponseSchema } from "./file_request.ts";
import { readFile } from "./read_file.ts";

Deno.test("readFile() tells a table's columns, valid jobs and wrong lines", async () => {
  const content = btoa("tenant;id;note;priority\nacme;7;x;1\nacme;8;y;12\n");
  const fields = { tenant: "concurrencyKey", id: "payload.id", note: "-" };
  const outcome = await readFile({ kind: "jobs", content, name: "bill", fields });
  assert.ok("json" in outcome);
  const { columns, jobs, errors } = jobFileResponseSchema.parse(JSON.parse(outcome.json));
  assert.deepEqual(columns.map(({ field }) => field), [
    "concurrencyKey",
    "payload.id",
    "priority",
    "-",
  ]);
  const job = { name: "bill", concurrencyKey: "acme", payload: { id: 7 }, priority: 1 };
  assert.deepEqual(jobs.map(({ line, job }) => [line, job]), [[2, job]]);
  assert.match(JSON.stringify(errors), /^\[\{"line":3,"why":"priority: [^"]*"\}\]$/);
});

Deno.test("readFile() gives equal rows different digests, which other rows don't change", async () => {
  const digests = async (text: string) => {
    const outcome = await readFile({ kind: "jobs", content: btoa(text) });
    assert.ok("json" in outcome);
    return jobFileResponseSchema.parse(JSON.parse(outcome.json)).jobs.map(({ digest }) => digest);
  };
  const all = await digests("name\na\nb\nb");
  assert.equal(new Set(all).size, 3);
  assert.deepEqual(await digests("name\nb\nb"), all.slice(1));
});

Deno.test("readFile() says why a file can't be read", async () => {
  const cases: [string, RegExp, Record<string, string>?][] = [
    [btoa("- name: echo\n".repeat(21_000)), /is YAML of over/],
    ["%%%", /not base64/],
    [btoa("PK\x03\x04 a workbook"), /damaged or incomplete workbook/],
    ["", /is empty/],
    [btoa("name\n".repeat(50_002)), /more than 50000 lines/],
    [btoa("name\necho"), /no column tenant/, { tenant: "queue" }],
    [btoa("name,a\necho,1"), /qeue is not a job field/, { a: "qeue" }],
  ];
  for (const [content, problem, fields] of cases) {
    const outcome = await readFile({ kind: "jobs", content, fields });
    assert.match("problem" in outcome ? outcome.problem : "", problem);
  }
});

Deno.test("readFile() refuses deep, wide and long titles before it makes any job", async () => {
  const cases: [string, RegExp][] = [
    [`name,payload${".a".repeat(500)}`, /title of column 2 is 501 levels deep/],
    [`name,retry${".a".repeat(64)}`, /title of column 2 is 65 levels deep/],
    [`name,${Array.from({ length: 20_000 }, (_, at) => `c${at}`)}`, /more than 16384 columns/],
    [`name,${"a".repeat(100_000)}`, /expands to over 32 MiB of jobs/],
  ];
  for (const [header, problem] of cases) {
    const content = btoa(header + "\nnoop,1".repeat(400));
    const outcome = await readFile({ kind: "jobs", content });
    assert.match("problem" in outcome ? outcome.problem : "", problem);
  }
});

Deno.test("readFile() refuses the jobs that POST /job refuses, and columns that overwrite others", async () => {
  const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels);
  const cases: [string, RegExp][] = [
    [`name,payload\nnoop,${nested(63)}`, /^$/],
    [`name,payload\nnoop,${nested(64)}`, /must be nested at most 64 levels deep/],
    [`name,payload${".a".repeat(63)}\nnoop,1`, /^$/],
    [`name,payload${".a".repeat(63)}\nnoop,[]`, /must be nested at most 64 levels deep/],
    [`name,text\nnoop,${"x".repeat(2_100_000)}`, /^payload: must be at most/],
    [`name,timeout\nnoop,${TIMEOUT_MS_MAX + 1}ms`, /^timeout: /],
    ["name,id\nnoop,a@deadline", /^id: /],
    ["name,payload.a.b,payload.a\nnoop,1,2", /both set payload\.a:/],
    ["name,payload.a,payload.a.b\nnoop,1,2", /both set payload\.a:/],
  ];
  for (const [text, why] of cases) {
    const outcome = await readFile({ kind: "jobs", content: btoa(text) });
    assert.ok("json" in outcome);
    const { errors } = jobFileResponseSchema.parse(JSON.parse(outcome.json));
    assert.match(errors[0]?.why ?? "", why, text.slice(0, 60));
  }
});

Deno.test("readFile() refuses a file with a started job, unless the caller chooses", async () => {
  const time = "2027-01-01T00:00:00Z";
  const shown = { state: "scheduled", createdAt: time, runAt: time, maxAttempts: 3, sla: {} };
  const started = { ...shown, name: "order", retention: {}, expiresAt: null, startedAt: time };
  const file = { kind: "jobs", content: btoa(JSON.stringify([{ name: "a" }, started])) } as const;
  assert.match(JSON.stringify(await readFile(file)), /^\{"problem":"the job in line 2 has started/);
  for (const [choice, lines] of [["skip", [1]], ["restart", [1, 2]]] as const) {
    const outcome = await readFile({ ...file, started: choice });
    assert.ok("json" in outcome);
    const { jobs } = jobFileResponseSchema.parse(JSON.parse(outcome.json));
    assert.deepEqual(jobs.map(({ line }) => line), lines);
  }
});
