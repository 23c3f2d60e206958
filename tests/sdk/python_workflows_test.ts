/** Workflows as users write them in Python, against a real node. The cases are in sdk/python/tests/with_node/. */
import { Workspace } from "../support/workspace.ts";
import { LANGUAGES, PYTHON, pythonWithTools, run } from "./conformance/languages.ts";

Deno.test("workflows in Python", {
  ignore: !LANGUAGES.some(({ name }) => name === "python"),
}, async () => {
  await using workspace = await Workspace.create();
  const node = workspace.launch();
  const [python] = await Promise.all([pythonWithTools(), node.ready()]);
  await run([python, "-m", "pytest", "--quiet", "tests/with_node"], {
    cwd: PYTHON,
    env: { ORRERY_URL: node.url },
  });
});
