/** Runs the Go library's tests of whole workflows, which need a node. */
import { Workspace } from "../support/workspace.ts";
import { GO, LANGUAGES, run } from "./conformance/languages.ts";

Deno.test("workflows in Go do what their code says", {
  ignore: !LANGUAGES.some(({ name }) => name === "go"),
}, async () => {
  await using workspace = await Workspace.create();
  const node = await workspace.start();
  // The tests mostly wait, so they all run at once.
  await run(["go", "test", "-count=1", "-parallel=64", "./internal/workflows"], {
    cwd: GO,
    env: { ORRERY_TEST_URL: node.url },
  });
});
