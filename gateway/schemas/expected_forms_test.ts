import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import { FIELD_ERRORS_MAX } from "../limits.ts";
import { setup } from "../testing/setup.ts";
import { check } from "./validate.ts";

type Place = readonly [request: string, bodyOf: (value: unknown) => unknown];

const JOB = { name: "mail" };
const RULE = { on: ["job.failed"], channels: ["ops"] };
const OPTIONS = ["retry", "sla", "retention", "metadata", "traceContext"];

function fieldsOf(
  request: string,
  base: object,
  fields: string[],
  wrap = (one: object): unknown => one,
): Place[] {
  return fields.map((field) => [request, (value) => wrap({ ...base, [field]: value })]);
}

const PLACES: readonly Place[] = [
  ...fieldsOf("POST /job", JOB, [...OPTIONS, "unique", "debounce", "throttle", "schedule"]),
  ...fieldsOf("POST /jobs", JOB, OPTIONS, (job) => [job]),
  ...fieldsOf("POST /jobs/batch", JOB, OPTIONS, (job) => ({ submissions: [{ job }] })),
  ...fieldsOf("POST /schedule", { every: "1h" }, ["job", "flow"]),
  ...fieldsOf("POST /schedule", { every: "1h", job: JOB }, ["daily", "misfire", "exclude"]),
  ...fieldsOf("POST /schedule", { cron: "0 2 * * *", job: JOB }, ["dst"]),
  ...fieldsOf("POST /schedule", JOB, OPTIONS, (job) => ({ every: "1h", job })),
  // Only an upfront flow takes every retention.
  ...fieldsOf(
    "POST /flow",
    JOB,
    OPTIONS,
    (job) => ({ upfront: true, jobs: [{ jobId: "a", job }] }),
  ),
  ...fieldsOf("POST /flow", { jobs: [{ job: JOB }] }, ["callback"]),
  ["POST /flow", (item) => ({ jobs: [item] })],
  ...fieldsOf("PUT /queue/a", {}, ["rate", "perKey", "keys"]),
  ["PUT /queue/a", (rate) => ({ perKey: { rate } })],
  ["PUT /queue/a", (acme) => ({ keys: { acme } })],
  ...fieldsOf("PUT /alerts/rules/a", RULE, ["match", "threshold"]),
  ["PUT /alerts/rules/a", (span) => ({ ...RULE, silence: [span] })],
];

/** The first example in an answer. */
function exampleIn(text: string): unknown {
  const found = /such as ([[{](?:[^"\\]|\\.)*[}\]])/.exec(text);
  assert.ok(found, text);
  return JSON.parse(JSON.parse(`"${found[1]}"`));
}

Deno.test("a scalar in place of an object is shown a form that is accepted (gateway.EF1)", async () => {
  const { ask } = setup();
  for (const [request, bodyOf] of PLACES) {
    for (const scalar of [3, -1, true, "5m", "daily", "0 3 * * *", "99 3 * * *"]) {
      const body = bodyOf(exampleIn((await ask(request, { body: bodyOf(scalar) })).text));
      const { status, text } = await ask(request, { body });
      assert.ok(status < 300 && !text.includes('"path"'), `${JSON.stringify(body)}: ${text}`);
    }
  }
});

Deno.test("the example has the value that was sent, if that fits", async () => {
  const { ask } = setup();
  for (
    const [field, sent, example] of [
      ["retry", 5, { attempts: 5 }],
      ["retry", false, { attempts: 1 }],
      ["schedule", "5 4 * * MON", { cron: "5 4 * * MON" }],
      ["schedule", "5m", { every: "5m" }],
      ["schedule", "99 3 * * *", { every: "1h" }],
      ["tags", "a", ["a"]],
      ["unique", "x".repeat(200), { key: "invoice-7" }],
    ] as const
  ) {
    const { text } = await ask("POST /job", { body: { ...JOB, [field]: sent } });
    assert.deepEqual(exampleIn(text), example);
  }
});

Deno.test("examples are tried only for the problems that are told", () => {
  let tries = 0;
  const retry = z.object({ attempts: z.number().refine(() => ++tries) });
  check(z.array(retry), new Array(5_000).fill(3));
  assert.equal(tries, FIELD_ERRORS_MAX);
});
