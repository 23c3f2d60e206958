/** The codes of field errors, and the words that released clients look for instead. */
import assert from "node:assert/strict";
import { FIELD_CODES, type FieldError } from "../../gateway/schemas/field_errors.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

interface Refusal {
  readonly detail: string;
  readonly errors: FieldError[];
}

async function refusingNode() {
  const node = await protocolNode({ limits: { valueKiB: 256 } });
  await node.ask("POST /job", { name: "greet", id: "used" });
  const answer = async <Body = Refusal>(line: string, body?: unknown) =>
    (await node.until(node.send(line, body))).body as Body;
  return { answer };
}

const LARGE = "x".repeat(300_000);
const ITEM = { name: "greet", id: "own", collect: { wait: "1m" } };
/** For each code, the path of the error and a job that causes it. */
const JOBS: Record<keyof typeof FIELD_CODES, [string, Json]> = {
  "unknown-field": ["retry.later", { name: "greet", retry: { later: 1 } }],
  "too-large": ["payload", { name: "greet", payload: LARGE }],
  "taken": ["id", { name: "greet", id: "used" }],
  "not-for-items": ["id", ITEM],
  "invalid": ["priority", { name: "greet", priority: 10 }],
};

const declaring = (handler: Json) => ({
  worker: { id: "w", leaseMs: 4_000, handlers: [{ name: "greet", ...handler }] },
});

function codeOf({ errors }: Pick<Refusal, "errors">): unknown[] {
  const { path, code } = only(errors);
  return [path, code];
}

Deno.test("a job is refused with the same code alone, in a list and in a batch", async () => {
  const node = await refusingNode();
  for (const [code, [path, job]] of Object.entries(JOBS)) {
    const list = await node.answer<{ errors: Refusal[] }>("POST /jobs", [job]);
    const batch = await node.answer<{ outcomes: { problem: Refusal }[] }>("POST /jobs/batch", {
      submissions: [{ job }],
    });
    const alone = await node.answer("POST /job", job);
    for (const refusal of [alone, only(list.errors), only(batch.outcomes).problem]) {
      assert.deepEqual(codeOf(refusal), [path, code]);
    }
  }
});

Deno.test("codes reach GraphQL, workers, queries, schedules and flows", async () => {
  const node = await refusingNode();
  const query = 'mutation { submitJob(job: { name: "greet", id: "used" }) { id } }';
  const { errors } = await node.answer<{ errors: { extensions: Refusal }[] }>("POST /graphql", {
    query,
  });
  assert.deepEqual(codeOf(only(errors).extensions), ["id", "taken"]);
  const job = { name: "greet", payload: LARGE };
  const schedule = { every: "1h", later: 1 };
  const cases: [string, unknown, string, string][] = [
    ["POST /work", declaring({ later: 1 }), "worker.handlers[0].later", "unknown-field"],
    ["POST /work", declaring({ schedule }), "worker.handlers[0].schedule.later", "unknown-field"],
    ["GET /jobs?later=1&later=2", undefined, "later", "unknown-field"],
    ["GET /jobs?limit=1&limit=2", undefined, "limit", "invalid"],
    ["PUT /schedule/s", { every: "1h", job }, "job.payload", "too-large"],
    ["POST /flow", { jobs: [{ key: "a", job }] }, "jobs[0].job.payload", "too-large"],
  ];
  for (const [line, body, ...expected] of cases) {
    assert.deepEqual(codeOf(await node.answer(line, body)), expected, line);
  }
  assert.deepEqual(only((await node.answer("GET /jobs?order=old")).errors).choices, [
    "newest",
    "oldest",
  ]);
});

Deno.test("the manual and the libraries have every code", async () => {
  const read = (path: string) => Deno.readTextFile(new URL(`../../${path}`, import.meta.url));
  const manual = (await read("docs/reference/api.md")).replaceAll(/ +/g, " ");
  const libraries = ["sdk/go/field_codes.go", "sdk/python/src/orrery/_errors.py"];
  for (const [code, meaning] of Object.entries(FIELD_CODES)) {
    assert.ok(manual.includes(`| \`${code}\` | ${meaning} |`), code);
    for (const path of libraries) assert.ok((await read(path)).includes(`"${code}"`), path);
  }
});

Deno.test("refusals keep the words that the previous release's libraries and command line look for", async () => {
  const node = await refusingNode();
  const message = async (line: string, body?: unknown) =>
    only((await node.answer(line, body)).errors).message;
  // The command line suggests the nearest value.
  assert.match(await message("GET /jobs?order=old"), /^must be newest or oldest$/);
  assert.match(await message("GET /jobs?state=faild"), /^must be one of \w+(, \w+)+$/);
  // Readers of streams take a 404 that names the path for the answer of a node without streams.
  assert.equal((await node.answer("GET /job/gone/stream")).detail, "there is no job gone");
});
