import assert from "node:assert/strict";
import { readYaml } from "./yaml.ts";

Deno.test("readYaml() reads the documents of a text as JSON's values, digit by digit", async () => {
  const text = [
    'a: { text: "NO", time: 12:30, at: 2027-01-01T00:00:00Z, none: ~ }',
    "n: [1, 1.50, 9007199254740993, true]",
    "---",
    "on: kept",
    "---",
  ];
  for (const end of ["\n", "\r\n", "\r"]) {
    assert.equal(
      JSON.stringify(await readYaml(text.join(end))),
      '[{"a":{"text":"NO","time":"12:30","at":"2027-01-01T00:00:00Z","none":null},' +
        '"n":[1,1.50,9007199254740993,true]},{"on":"kept"}]',
    );
  }
  assert.deepEqual(await readYaml("# nothing\n"), []);
});

Deno.test("readYaml() refuses what is no YAML, or means different things to its readers", async () => {
  const cases: [string, RegExp][] = [
    ["country: NO", /^line 2: NO is ambiguous in/],
    ["zip: 01067", /^line 2: 01067 is ambiguous/],
    ["n: 2\u00a0", /^line 2: there are invisible characters around 2/],
    ["\u200bcron: x", /^line 2: there are invisible characters around cron/],
    ["size: .inf", /^line 2: \.inf is ambiguous/],
    ["x:\u00a01", /^is not YAML: .*\nLine 2 has a no-break space/s],
    ["id: twice", /^is not YAML: .*unique/],
    ["x: !!binary aGk=", /^is not YAML: .*binary/],
    ["x: !!set {a, b}", /^is not YAML: .*set/],
    ["\tx: 1", /^is not YAML: .*tab/i],
    [`x: &x [1]\ny: [${"*x, ".repeat(200)}*x]`, /^is not YAML: .*alias/i],
  ];
  for (const [line, message] of cases) {
    await assert.rejects(readYaml(`id: a\n${line}\n`), { name: "FileError", message }, line);
  }
});
