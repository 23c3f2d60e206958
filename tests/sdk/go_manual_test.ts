/** Runs the workflows of the Go manual, and the real errgroup and semaphore, with each step failing once in turn. */
import { cpSync } from "node:fs";
import { ManualExamples } from "../support/manual_examples.ts";
import { Workspace } from "../support/workspace.ts";
import { GO, LANGUAGES, run } from "./conformance/languages.ts";

Deno.test("in the workflows of the Go manual, a failing step repeats no other", {
  ignore: !LANGUAGES.some(({ name }) => name === "go"),
}, async () => {
  await using workspace = await Workspace.create();
  const node = await workspace.start({ args: ["--defaults", "0.10"] });
  const cwd = workspace.path("go");
  cpSync(new URL("go_manual", import.meta.url), cwd, { recursive: true });

  const manual = new ManualExamples("go/workflows.md");
  const counted = (part: string) =>
    manual.block(part).replaceAll("orrery.Step(", "step(")
      .replaceAll("orrery.StepWith(", "stepWith(");
  const file = `${cwd}/examples_test.go`;
  const template = await Deno.readTextFile(file);
  await Deno.writeTextFile(
    file,
    template.replace(/\/\/ manual: (.*)/g, (_, part) => counted(part)),
  );
  manual.block("fulfilment.Submit"); // go_guide_test.ts runs it
  manual.assertAllUsed();
  const recipe = new ManualExamples("go/retries.md").block("var newsletter");
  await Deno.writeTextFile(`${cwd}/rate_limit_test.go`, recipe, { append: true });

  const basics = `${cwd}/basics_test.go`;
  await Deno.writeTextFile(
    basics,
    (await Deno.readTextFile(basics))
      .replace(
        /\/\/ (go\/\S+\.md): (.*)/g,
        (_, page, part) => new ManualExamples(page).block(part),
      ),
  );

  await run(["go", "mod", "edit", `-replace=orrery=${GO}`], { cwd });
  await run(["go", "test", "-count=1"], { cwd, env: { ORRERY_TEST_URL: node.url } });
});
