/** The worker on Bun, which reports unhandled rejections without their async context. */
import assert from "node:assert/strict";
import { findRuntime, RUNTIMES } from "../../tools/runtimes.ts";
import { bundleForNode } from "../../tools/sdk/bundle.ts";
import { Workspace } from "../support/workspace.ts";

const BUN = findRuntime(RUNTIMES.find(({ command }) => command === "bun")!);

Deno.test("on Bun, no promise that a job forgets ends the worker", { ignore: !BUN }, async () => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const program = workspace.path("application.mjs");
  await bundleForNode("tests/support/forgetful_application.ts", program);
  const run = async (...args: string[]) => {
    const { code, stderr } = await new Deno.Command(BUN!, { args: [program, url, ...args] })
      .output();
    return { code, errors: new TextDecoder().decode(stderr) };
  };
  const { code, errors } = await run();
  assert.equal(code, 0, errors);
  const logged = Array.from(errors.matchAll(/unhandled.*\n\w*Error: (\w+)/g), ([, what]) => what);
  assert.deepEqual(logged, ["rejected", "thrown", "late", "ENOENT"], errors);
  assert.equal((await run("before any job")).code, 1);
});
