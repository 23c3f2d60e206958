import assert from "node:assert/strict";
import { asksFor06, asksFor07, behavesAs, readCompat } from "./compat_driver.ts";
import { VERSION } from "./version.ts";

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

Deno.test("ORRERY_COMPAT has the cases of 0.6 only if it names 0.6, alone or in a list", () => {
  const meaning = (value: string) => [behavesAs("0.5", value), asksFor06(value)];
  for (const value of ["0.3", "0.4", "0.5"]) assert.deepEqual(meaning(value), [true, false]);
  for (const value of ["0.6", "v0.6.0"]) assert.deepEqual(meaning(value), [false, true]);
  for (const value of ["", "0.7", "0.8", "0.9"]) assert.deepEqual(meaning(value), [false, false]);
  for (const value of ["0.5,0.6", "0.6.0, 0.4"]) {
    assert.deepEqual(meaning(value), [true, true]);
    assert.deepEqual(meaning(readCompat(value)), [true, true], "as a sandbox gets it");
  }
  for (const value of ["0.5,", ",", "0.5 0.6", "0,6"]) {
    assert.throws(() => readCompat(value), /a list such as 0.5,0.6/);
    assert.equal(asksFor06(value), false);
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

Deno.test("ORRERY_COMPAT has the cases of 0.7 only if it names 0.7", () => {
  for (const value of ["0.7", "0.7.0", "0.5,0.7"]) assert.ok(asksFor07(value), value);
  for (const value of ["", "0.5", "0.6", "0.8", "yes"]) assert.ok(!asksFor07(value), value);
});

Deno.test("ORRERY_COMPAT takes this version, and orders 0.10 after 0.9", () => {
  assert.equal(readCompat(VERSION), VERSION.replace(/\.\d+$/, ""));
  for (const value of ["0.10", "v0.10.0"]) assert.ok(!behavesAs("0.5", value), value);
  assert.equal(readCompat("0.10,0.9,0.4"), "0.4,0.9,0.10");
  assert.deepEqual([behavesAs("0.3", "0.10,0.4"), behavesAs("0.4", "0.10,0.4")], [false, true]);
  assert.throws(() => readCompat("0.1"), /If you wrote 0\.10, put it in quotes/);
  assert.throws(() => readCompat("0.100"), /or remove it$/);
});
