/** `deno task test` is meant to pass on macOS too, where CI can't run it. */
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { unitTestFiles } from "./test_files.ts";

/** Files, programs and flags that macOS lacks, and the helpers that use them. */
const LINUX_ONLY =
  /["`]\/(proc|sys|dev\/shm|dev\/full)\b|\b(setsid|prlimit|taskset|unshare)\b|"--(ppid|processes)"|\b(Terminal\.run|Tmpfs\.mount)\(/;
/** The helper runs only with Debian's PostgreSQL. */
const EXCEPTIONS = ["tools/portability_test.ts", "tests/support/postgres_process.ts"];

Deno.test("a test file that needs Linux asks IS_LINUX", () => {
  const files = [...unitTestFiles(), ...globSync("tests/{node,scenarios,support}/**/*.ts")];
  assert.ok(files.includes("tests/support/node_process.ts"));
  const unguarded = files.filter((file) => !EXCEPTIONS.includes(file)).flatMap((file) => {
    const text = Deno.readTextFileSync(file);
    const [use] = LINUX_ONLY.exec(text) ?? [];
    return use && !text.includes("IS_LINUX") ? [`${file}: ${use}`] : [];
  });
  assert.deepEqual(unguarded, []);
});
