/** What an ordinary run leaves out for its release must be run by `deno task test:all-releases`. */
import assert from "node:assert/strict";
import { basename } from "node:path";
import { testFiles } from "./test_files.ts";

Deno.test("test:all-releases runs every file that leaves releases out", () => {
  const { tasks } = JSON.parse(Deno.readTextFileSync("deno.json"));
  const commands: string[] = tasks["test:all-releases"].split(" && ");
  const files = testFiles().filter((file) =>
    file.startsWith("tests/") && Deno.readTextFileSync(file).includes("/live_releases.ts")
  );
  assert.notEqual(files.length, 0);
  for (const file of files) {
    const suite = `deno task test:${file.split("/")[1]}`;
    const alone = `${suite} ${basename(file, ".ts")}`;
    assert.ok(commands.includes(suite) || commands.includes(alone), `Add "${alone}" to that task.`);
  }
});
