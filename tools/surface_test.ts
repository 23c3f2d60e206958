/**
 * Checks that this version has everything of the previous release that users' programs rely on. When a version is released,
 * `deno run -A tests/surface/surface.ts` records it.
 */
import assert from "node:assert/strict";
import { PREVIOUS_RELEASE } from "../runtime/version_order.ts";
import { assertOnlyIntendedBreaks } from "../tests/surface/breaks.ts";
import { readKept } from "../tests/surface/kept.ts";
import { lost, newlyRequired, type Shape } from "../tests/surface/shape.ts";
import { SURFACE } from "../tests/surface/surface.ts";

for (const [kind, read] of Object.entries(SURFACE)) {
  Deno.test(`nothing is gone of what users hold on to: ${kind}`, async () => {
    await assertOnlyIntendedBreaks(kind, await read());
  });
}

Deno.test("new fields of answers are optional, because a node of the previous release may answer", async () => {
  const now = await SURFACE["routes"]!();
  assert.deepEqual(newlyRequired(await readKept(PREVIOUS_RELEASE, "routes"), now), []);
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
