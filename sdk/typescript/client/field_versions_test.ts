import assert from "node:assert/strict";
import { RefusedError } from "./failures.ts";
import { withUpgradeAdvice } from "./field_versions.ts";

function adviceOn(paths: readonly string[], message = "unknown field"): string {
  const errors = paths.map((path) => ({ path: `worker.${path}`, message }));
  const problem = { type: "invalid", status: 400, title: "Invalid", detail: "as sent", errors };
  return withUpgradeAdvice(new RefusedError(problem)).problem.detail;
}

Deno.test("a refusal of unknown fields names the newest version that one of them needs", () => {
  assert.match(adviceOn(["handlers[0].collect.requireKey"]), /collect.requireKey: .* 0\.10\.0/);
  assert.match(adviceOn(["fallback"]), /know fallback: upgrade all nodes to 0\.6\.0/);
  assert.match(
    adviceOn(["handlers[0].maxPostponements", "handlers[1].schedule[0].expires"]),
    /know maxPostponements, expires: upgrade all nodes to 0\.8\.0/,
  );
});

Deno.test("other refusals stay as they are", () => {
  assert.equal(adviceOn(["handlers[0].delay", "handlers[0].retry.timeout"]), "as sent");
  assert.equal(adviceOn(["handlers[0].priority"], "must be a whole number"), "as sent");
});
