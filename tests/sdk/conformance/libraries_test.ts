/** The own tests of the libraries for Python and Go, as far as they need no node. */
import { GO, ignoredWithout, PYTHON, pythonWithTools, run } from "./languages.ts";

Deno.test("the Python library", ignoredWithout("python"), async () => {
  await run([await pythonWithTools(), "-m", "pytest", "--quiet"], { cwd: PYTHON });
});

Deno.test("the Go library", ignoredWithout("go"), async () => {
  await run(["go", "test", "./..."], { cwd: GO });
});
