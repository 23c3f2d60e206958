import assert from "node:assert/strict";
import { SHORT_RUN_FLAGS } from "../../tools/test_suites.ts";

/** Other seeds than those of the gate (`deno task ok`), which begins with the first one. */
const FROM = 1_001;

async function simulate(...args: readonly string[]): Promise<{ code: number; output: string }> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", SHORT_RUN_FLAGS, "sim/main.ts", "--threads=1", ...args],
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { code, output: decoder.decode(stdout) + decoder.decode(stderr) };
}

for (
  const [what, seeds, ...more] of [["one node", 20], ["several nodes", 4, "--cluster"]] as const
) {
  Deno.test(`the simulator keeps every promise of ${what} for ${seeds} seeds`, async () => {
    const { code, output } = await simulate("--seed", `${FROM}`, "--seeds", `${seeds}`, ...more);
    assert.equal(code, 0, output);
    assert.match(output, /no promise broken/);
  });
}

Deno.test("the simulator tests a mutation by its name, and reports that it was caught", async () => {
  const { code, output } = await simulate("--mutations", "--mutation", "concurrency-ignored");
  assert.equal(code, 0, output);
  assert.match(output, /^concurrency-ignored +caught by room/);
});
