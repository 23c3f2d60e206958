/** A few of the scenarios of `deno task celery`. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { hasRelease } from "../support/previous_release.ts";
import { judgeScenarios } from "./celery_scenarios.ts";
import { LANGUAGES } from "./conformance/languages.ts";

const ignore = !LANGUAGES.some(({ name }) => name === "python") || !isInstalled("redis-server");

Deno.test("Celery's tasks run as on Redis in seeded scenarios", { ignore }, async () => {
  const verdicts = await Array.fromAsync(judgeScenarios({ seeds: [2, 3, 5, 11, 17], atOnce: 5 }));
  assert.deepEqual(verdicts.filter(({ differences }) => differences.length > 0), []);
});

Deno.test("the scenarios find that 0.8.0 starts countdowns late, and repeats batches", {
  ignore: ignore || !await hasRelease("0.8.0"),
}, async () => {
  const kinds = new Set<string>();
  const old = { node: "0.8.0", library: "0.8.0" } as const;
  for await (const verdict of judgeScenarios({ seeds: [3, 17], atOnce: 2, ...old })) {
    for (const { kind } of verdict.differences) kinds.add(kind);
    await Deno.remove(verdict.folder, { recursive: true });
  }
  assert.ok(kinds.has("late") && kinds.has("repeated"), [...kinds].join(", "));
});
