/** Compares the Go library's constants for policies with the values that the API takes. */
import assert from "node:assert/strict";

const read = (path: string) => Deno.readTextFileSync(new URL(`../../sdk/${path}`, import.meta.url));
const pascalCase = (text: string) => text.replace(/(?:^|-)(\w)/g, (_, one) => one.toUpperCase());

Deno.test("Go has a constant for each value of a policy", () => {
  const types = read("typescript/client/api_types.ts");
  const expected = ["backoff", "onConflict", "overlap", "onFailure", "exhausted"].flatMap(
    (field) => {
      const [, union = ""] = types.match(`readonly ${field}\\??: (".*");`) ?? [];
      return union.replaceAll('"', "").split(" | ")
        .map((value) => [pascalCase(`${field}-${value}`), value]);
    },
  );
  const found = [...read("go/policies.go").matchAll(/(\w+) += "(.*?)"/g)].map((one) =>
    one.slice(1)
  );
  assert.deepEqual(found.sort(), expected.sort());
});
