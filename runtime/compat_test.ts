import assert from "node:assert/strict";
import { behavesAs, readCompat } from "./compat_driver.ts";

Deno.test("ORRERY_COMPAT takes a version as people write it, and 0.3 includes 0.4", () => {
  const meaning = (value: string) => [behavesAs("0.3", value), behavesAs("0.4", value)];
  for (const value of ["0.4", "0.4.0", "v0.4.0", " 0.4\r"]) {
    assert.deepEqual(meaning(value), [false, true]);
  }
  for (const value of ["", " ", "0.5", "0.6.0"]) assert.deepEqual(meaning(value), [false, false]);
  assert.deepEqual(["0.4", "0.5", "0.6", "0.7.0"].map((value) => behavesAs("0.5", value)), [
    true,
    true,
    false,
    false,
  ]);
  assert.deepEqual(meaning("0.3"), [true, true]);
  for (const value of ["4", "0,4", "0.40", "0.2", "true", '"0.4"']) {
    assert.throws(() => readCompat(value), /ORRERY_COMPAT is .*: set it to 0.3 or 0.4/);
  }
});

Deno.test("a program that may not read the environment runs without the setting", async () => {
  const program = `import { readCompat } from "${import.meta.resolve("./compat_driver.ts")}";
    console.log(JSON.stringify(readCompat()));`;
  for (const [flag, read] of [["--no-prompt", ""], ["--allow-env=ORRERY_COMPAT", "0.4"]]) {
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "--no-config", flag!, `data:text/javascript,${encodeURIComponent(program)}`],
      env: { ORRERY_COMPAT: "0.4" },
    }).output();
    assert.equal(new TextDecoder().decode(stdout), `"${read}"\n`);
  }
});
