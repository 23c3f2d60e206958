/**
 * Checks that this version has everything of the earlier releases that users' programs rely on. When a version is released,
 * `deno run -A tests/surface/surface.ts` records its additions.
 */
import assert from "node:assert/strict";
import { releasesSince } from "../tests/support/live_releases.ts";
import { readAllKept, readKept } from "../tests/surface/kept.ts";
import { lost, newlyRequired, type Shape } from "../tests/surface/shape.ts";
import { SURFACE } from "../tests/surface/surface.ts";

/** Accepted changes, with the reason why no program of an earlier release breaks. */
const CHANGED: Readonly<Record<string, readonly RegExp[]>> = {
  routes: [
    // Schedules that start flows, which the first version could not create, have no job.
    /\/schedule.* › job: may now be nothing$/,
    /\/schedule.* › jobId: may now be null$/,
    /^POST \/job › 201 .* › (job: may now be nothing|jobId: may now be null)$/,
    // Rules that mean an interval follow real time; stored ones keep the earlier reading.
    / › dst › (gap|overlap) › =: is gone$/,
    // Only the description changed: these were never the defaults of an update, or of every handler and API key.
    / › (priority|queue) › =: is gone$/,
    // Only the description changed: the same text is sent as before.
    / › \(query \w+\): was (string|"true"|"false").*, is (integer|boolean)/,
    /^GET \/openapi.json › 200 › application\/json: (was string, is|may now be) object$/,
    // Only the description changed: without it, the provider is not asked for another account.
    /^GET \/sign-in › \(query afresh\) › =: is gone$/,
  ],
  imports: [
    // These objects had fields of any name and now have the API's own, which the test of the routes guards.
    /^gateway\/client.ts › (Schedules|Flows|Queues|Keys|NodeHandlers) › type › \w+ › (\d|=> › <1>) › \*: is gone$/,
    /^gateway\/client.ts › \w+ › type › (test › => › <1>|(jobs|matching|list) › 1|events › 1 › filter) › \*: is gone$/,
    /^gateway\/client.ts › .* › (retry|sla) › \*: is gone$/,
    // These follow from the handlers now, and without handlers accept what they did; see handler_types_test.ts.
    /^gateway\/client.ts › (Schedules|Flows) › .*: (was object, is|may now be) (Schedule|Flow)Request$/,
    /^mod.ts › (HandlerContext|defineJob) › .* › submit › \(?[123]\)?: /,
    /^mod.ts › JobDefinition › type › name: (was string, is|may now be) anything$/,
    /^mod.ts › defineJob › value › =>: (was JobDefinition, is|may now be) DefinedJob$/,
    // It takes `CallOptions` as before, and one further field that is optional.
    /^gateway\/client.ts › JobHandle › type › purge › 1: (was CallOptions, is nothing \||may now be) object$/,
    // Only in a call; tests/support/name_uses.ts shows that fakes and `Parameters` still get `StepOptions`.
    / › HandlerContext › type › step › 3: may now be object$/,
    // It is `any`, which can be read as before; see tests/support/name_uses.ts.
    / › (\w+Options › type|waitFor › 2) › key: (was \w+, is|may now be) anything/,
    // That function is also a rule, so it can be read and passed on as before; see tests/support/collect_uses.ts.
    / › (JobDefinition|TestNode\w*) › type › .*collect: may now be function$/,
  ],
  configuration: [
    // Null: the default folder, unless there is one called `handlers`.
    /handlers › dir › =: was "examples\/handlers", is null$/,
    // A node that is alone works as before; others can now join it.
    /node › peer › =: was null, is "auto"$/,
    // Only in the new object form; a calendar can still be a path.
    /calendars › \* › file: is new, and must be given$/,
  ],
};

for (const [kind, read] of Object.entries(SURFACE)) {
  Deno.test(`nothing is gone of what users hold on to: ${kind}`, async () => {
    const changed = CHANGED[kind] ?? [];
    const now = await read();
    const lines = (await readAllKept(kind)).flatMap((then) => lost(then, now));
    assert.deepEqual(lines.filter((line) => !changed.some((one) => one.test(line))), []);
    for (const one of changed) assert.ok(lines.some((line) => one.test(line)), `needless: ${one}`);
  });
}

Deno.test("new fields of answers are optional, because a node of 0.6.0 or later may answer", async () => {
  const now = await SURFACE["routes"]!();
  for (const version of releasesSince("0.6.0")) {
    assert.deepEqual(newlyRequired(await readKept(version, "routes"), now), [], version);
  }
  const job = { id: "string", run: "integer", note: "string | nothing" };
  assert.deepEqual(newlyRequired({ job: { id: "string" } }, { job }), ["job › run"]);
});

const THEN = {
  "POST /job": {
    "(body)": {
      name: "string 1..100",
      priority: "integer 0..9 | nothing",
      overlap: '"allow" | "skip" | nothing',
      retry: { "": "nothing | object", "=": '{"attempts":3}' },
    },
    "202": { id: "string", state: '"pending" | "running"', error: "null | string" },
  },
};

/** The findings after `change` was applied to a copy. */
function lostBy(change: (parts: Record<string, Record<string, Shape>>) => void): string[] {
  const now = structuredClone(THEN);
  change(now["POST /job"]);
  return lost(THEN, now);
}

Deno.test("whatever is taken away, narrowed or asked for is named", () => {
  const cases: readonly (readonly [Parameters<typeof lostBy>[0], string])[] = [
    [(parts) => delete parts["202"]!["id"], "202 › id: is gone"],
    [(parts) => delete parts["(body)"]!["priority"], "(body) › priority: is gone"],
    [(parts) => parts["202"]!["id"] = "integer", "202 › id: was string, is integer"],
    [(parts) => parts["202"]!["id"] = "string | nothing", "202 › id: may now be nothing"],
    [(parts) => parts["202"]!["state"] = '"pending"', '202 › state: was "running", is "pending"'],
    [
      (parts) => parts["(body)"]!["overlap"] = '"skip" | nothing',
      '(body) › overlap: was "allow", is "skip" | nothing',
    ],
    [
      (parts) => parts["(body)"]!["priority"] = "integer 0..9",
      "(body) › priority: was nothing, is integer 0..9",
    ],
    [
      (parts) => parts["(body)"]!["name"] = "string 1..50",
      "(body) › name: was string 1..100, is string 1..50",
    ],
    [(parts) => parts["(body)"]!["owner"] = "string", "(body) › owner: is new, and must be given"],
    [
      (parts) => parts["(body)"]!["retry"] = { "": "nothing | object", "=": '{"attempts":1}' },
      '(body) › retry › =: was {"attempts":3}, is {"attempts":1}',
    ],
  ];
  for (const [change, line] of cases) {
    const lines = lostBy(change);
    assert.equal(lines[0], `POST /job › ${line}`);
  }
});

Deno.test("additions and wider types are accepted", () => {
  const changes: readonly Parameters<typeof lostBy>[0][] = [
    (parts) => parts["202"]!["queue"] = "string",
    (parts) => parts["202"]!["state"] = '"pending" | "running" | "waiting"',
    (parts) => parts["202"]!["error"] = "string",
    (parts) => parts["(body)"]!["name"] = "string 1..200 | nothing",
    (parts) => parts["(body)"]!["priority"] = "number | nothing",
    (parts) => parts["(body)"]!["overlap"] = "string | nothing",
    (parts) => parts["(body)"]!["owner"] = "string | nothing",
    (parts) => parts["404"] = { detail: "string" },
  ];
  for (const change of changes) assert.deepEqual(lostBy(change), []);
});
