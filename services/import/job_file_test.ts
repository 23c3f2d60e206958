import assert from "node:assert/strict";
import type { TextInput } from "./file_input.ts";
import { jobsOf } from "./job_file.ts";
import { schedulesOf } from "./schedule_file.ts";

function inputOf(text: string, pieceChars = 7): TextInput {
  return {
    bytes: text.length,
    pieces: (async function* () {
      for (let at = 0; at < text.length; at += pieceChars) {
        yield await Promise.resolve({ text: text.slice(at, at + pieceChars), bytesRead: at });
      }
    })(),
  };
}

/** Lines and jobs, as JSON. */
async function found(text: string): Promise<string[]> {
  const all: string[] = [];
  for await (const { line, job } of jobsOf(inputOf(text), { table: () => {} })) {
    all.push(`${line} ${typeof job === "string" ? job : JSON.stringify(job)}`);
  }
  return all;
}

Deno.test("jobsOf() takes a job a line, over several lines, in an array, or in a table", async () => {
  const [a, b] = ['{"name":"a","payload":{"n":1.50,"t":"}{\\""}}', '{"name":"b"}'];
  const pretty = (text: string) => text.replaceAll(":{", ": {\n ").replace(/}$/, "\n}");
  const cases: [string, readonly [number, number]][] = [
    [`${a}\n${b}`, [1, 2]],
    [`\n${a}\r\n \r\n${b}\r\n`, [2, 4]],
    [`${a}\r${b}\r`, [1, 1]],
    [`[${a},${b}]`, [1, 2]],
    [`[\n  ${pretty(a)},\n${b}\n]\n`, [1, 2]],
    [`${pretty(a)}\n${pretty(b)}\n`, [1, 4]],
    [`\uFEFF${a}\n\uFEFF${b}`, [1, 2]],
  ];
  for (const [text, [first, second]] of cases) {
    assert.deepEqual(await found(text), [`${first} ${a}`, `${second} ${b}`], text);
  }
  assert.deepEqual(await found("name;n\na;1\n"), ['2 {"name":"a","payload":{"n":1}}']);
  for (const text of [`${a}\n${b}`, `[${a},\n${b}]`, "name,payload.n\na,1.50\nb,"]) {
    const jobs = (await found(`\`\`\`\n${text}\n\`\`\`\n`)).map((job) => job.replace(/^\d /, ""));
    assert.equal(jobs.length, 2, text);
    assert.match(jobs[0] ?? "", /^{"name":"a","payload":{"n":1.50?/);
  }
  assert.deepEqual(await found("[]"), []);
  for (const none of ["", " \n\r\n"]) {
    await assert.rejects(found(none), /is empty/);
    const piped = jobsOf({ ...inputOf(none), bytes: null }, { table: () => {} });
    assert.deepEqual(await Array.fromAsync(piped), []);
  }
});

Deno.test("jobsOf() takes YAML: a list, one job, or several documents", async () => {
  const [a, b] = ['{"name":"a","payload":{"n":1.50}}', '{"name":"b"}'];
  const list = "# of today\n\n- name: a\n  payload:\n    n: 1.50\n- name: b\n";
  assert.deepEqual(await found(list), [`1 ${a}`, `2 ${b}`]);
  const documents = "---\nname: a\npayload: {n: 1.50}\n---\nname: b\n";
  assert.deepEqual(await found(documents), [`1 ${a}`, `2 ${b}`]);
  assert.deepEqual(await found("name: b\r\n"), [`1 ${b}`]);
  await assert.rejects(found("- name: a\n  payload: NO"), /^FileError: line 2: NO is ambiguous in/);
  assert.deepEqual(await found("name;n\n- b;1\n"), ['2 {"name":"- b","payload":{"n":1}}']);
});

Deno.test("jobsOf() names lines that hold no job, the first one too", async () => {
  const [broken, a, list] = await found('{oops\n{"name":"a"}\n[]');
  assert.match(broken ?? "", /^1 is not JSON: Expected property name/);
  assert.deepEqual([a, list], ['2 {"name":"a"}', "3 is not a JSON object"]);
  const [comment, b] = await found('# of today\n{"name":"b"}\n');
  assert.match(comment ?? "", /^1 is not JSON/);
  assert.equal(b, '2 {"name":"b"}');
});

Deno.test("jobsOf() says of jobs with a schedule what makes them", async () => {
  const files = [
    '{"name":"a","schedule":{"every":"1h"}}',
    "- name: a\n  schedule: {every: 1h}",
    "name,schedule.every\na,1h",
  ];
  for (const text of files) {
    assert.match((await found(text)).join(), /^\d contains a schedule: use `orrery apply`/);
  }
});

Deno.test("jobsOf() says what is wrong with a file once", async () => {
  const cases: [string, RegExp][] = [
    ['[{"name":"a"},]', /^is not a JSON array: Unexpected token/],
    ['{\n  "name": "a",\n}', /^is not JSON: .*line 3/],
    ["name;n\n", /^has no rows below its header$/],
    ['// of today\n[\n  {"name": "a"}\n]', /^is not a JSON array: Unexpected token '\/'/],
  ];
  for (const [text, message] of cases) {
    await assert.rejects(found(text), { name: "FileError", message }, text);
  }
});

Deno.test("jobsOf() and schedulesOf() name the files of other schedulers", async () => {
  const cronJob = "apiVersion: batch/v1\nkind: CronJob\nspec:\n  schedule: '0 2 * * *'\n";
  const cases: [string, RegExp][] = [
    [cronJob, /is a Kubernetes CronJob/],
    [`---\napiVersion: v1\nkind: Secret\n---\n${cronJob}`, /is a Kubernetes CronJob/],
    ['{\n "apiVersion": "v1",\n "items": [{"kind": "CronJob"}]\n}', /is a Kubernetes CronJob/],
    ["# jobs\nreport:\n  cron: '0 2 * * *'\n  class: Report\n", /--source sidekiq/],
    ["- name: report\n  cron: '0 2 * * *'\n  class: Report\n", /--source sidekiq/],
    [":concurrency: 5\n:schedule:\n  Poll: {every: 1h}\n", /--source sidekiq/],
    ["Bill::Run:\r\n  every: 1h\r\n", /--source sidekiq/],
    ["production:\n  a:\n    class: A\n    schedule: every day\n", /--source solid-queue/],
    ["# tasks\na: {command: A.run, schedule: '0 2 * * *'}\n", /--source solid-queue/],
    ["MAILTO=ops\n0 2 * * * backup\n", /--source crontab/],
  ];
  for (const [text, message] of cases) {
    await assert.rejects(found(text), message, text);
    await assert.rejects(schedulesOf("a.yaml", text), message, text);
  }
  const job = `name: deploy\npayload:\n  class: A\n  every: 1h\n  ${
    cronJob.replaceAll("\n", "\n  ")
  }`;
  assert.match((await found(job)).join(), /^1 {"name":"deploy"/);
});
