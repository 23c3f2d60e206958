import assert from "node:assert/strict";
import { compatRefusal } from "./environment_driver.ts";

Deno.test("compatRefusal() refuses every value but the empty one, and names the upgrade page", () => {
  for (const value of ["0.4", "0.10", "yes"]) {
    assert.match(compatRefusal(() => value)!, /^ORRERY_COMPAT is set, .* docs\/upgrades\.md/);
  }
  for (const value of ["", undefined]) assert.equal(compatRefusal(() => value), undefined);
});

Deno.test("readVariable() gives nothing to a program that may not read the environment", async () => {
  const program = `import { readVariable } from "${import.meta.resolve("./environment_driver.ts")}";
    console.log(JSON.stringify(readVariable("COLOUR")));`;
  for (const [flag, read] of [["--no-prompt", ""], ["--allow-env=COLOUR", "red"]]) {
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "--no-config", flag!, `data:text/javascript,${encodeURIComponent(program)}`],
      env: { COLOUR: "red" },
    }).output();
    assert.equal(new TextDecoder().decode(stdout), `"${read}"\n`);
  }
});
