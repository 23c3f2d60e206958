import assert from "node:assert/strict";
import { DEFAULTS_NAMES, defaultsNamed } from "../runtime/defaults.ts";
import { describeProblems, loadConfig } from "./load.ts";

function load(file: object, args: string[] = [], env: Record<string, string> = {}) {
  const outcome = loadConfig({ args, env, readFile: () => JSON.stringify(file) });
  if (outcome.kind === "problems") throw new Error(describeProblems(outcome.problems));
  assert.ok(outcome.kind === "config");
  return { ...outcome.config, defaults: null };
}

Deno.test("the defaults of 0.8 are these fields, from the file, a flag or a variable (defaults.T1)", () => {
  const spelled = load({
    handlers: { strict: true, timeout: "10m" },
    inherit: { concurrencyKey: true, retry: true },
    schedules: { pauseUndeclared: "removed" },
    jobs: { freshIdempotencyKeys: true, strictSignalKeys: true },
  });
  assert.deepEqual(load({ defaults: "0.8" }), spelled);
  assert.deepEqual(load({}, ["--defaults", "0.8"]), spelled);
  assert.deepEqual(load({}, [], { ORRERY_DEFAULTS: "0.8" }), spelled);
});

Deno.test("the manual lists exactly the fields of the newest defaults", async () => {
  const page = await Deno.readTextFile(
    new URL("../docs/reference/new-project.md", import.meta.url),
  );
  // The table of the guesses has its fields in the first column.
  const listed = [...page.matchAll(/ \| `(\w+\.\w+: .+?)` +\|/g)].map(([, field]) => field);
  const fields = Object.entries(defaultsNamed(DEFAULTS_NAMES.at(-1))!).flatMap(([section, all]) =>
    Object.entries(all).map(([name, value]) => `${section}.${name}: ${JSON.stringify(value)}`)
  );
  assert.deepEqual(listed.sort(), fields.sort());
});

Deno.test("the defaults of 0.9 have all of those of 0.8", () => {
  for (const [section, fields] of Object.entries(defaultsNamed("0.8")!)) {
    const later = defaultsNamed("0.9")!;
    assert.deepEqual({ ...later[section], ...fields }, later[section]);
  }
  assert.equal(load({ defaults: "0.9" }).handlers.timeoutMs, 600_000);
});

Deno.test("the defaults of 0.10 are those of 0.9 without their guesses", () => {
  const jobs = { progressResetsPostponements: false };
  const declined = { inherit: { ordered: true }, jobs };
  assert.deepEqual(load({ defaults: "0.10" }), load({ defaults: "0.9", ...declined }));
  assert.equal(load({ defaults: "0.9" }).inherit.ordered, false);
});

Deno.test("explicit fields win over the defaults (config.F1)", () => {
  const declined = {
    handlers: { strict: false, timeout: "none" },
    inherit: { concurrencyKey: false, retry: false },
    schedules: { pauseUndeclared: "never" },
    jobs: { freshIdempotencyKeys: false, strictSignalKeys: false },
  };
  assert.deepEqual(load(declined, ["--defaults", "0.8"]), load({}));
  assert.equal(load({ defaults: "0.8" }, ["--handlers", "jobs"]).handlers.timeoutMs, 600_000);
});

Deno.test("unknown defaults are refused", () => {
  for (const defaults of ["latest", "0.7", "toString", 0.8, true, {}]) {
    assert.throws(() => load({ defaults }), /defaults: must be the text "0.8"/);
  }
  assert.throws(() => load({}, [], { ORRERY_DEFAULTS: "9.9" }), /ORRERY_DEFAULTS: must be/);
  assert.throws(() => load({ handlers: { timeout: 0 } }), /handlers.timeout: must be/);
});

Deno.test("0.10 stays a text in a flag or a variable, and as a number it is explained", () => {
  const written = load({ defaults: "0.10" });
  assert.deepEqual(load({}, ["--defaults", "0.10"]), written);
  assert.deepEqual(load({}, [], { ORRERY_DEFAULTS: "0.10" }), written);
  const hint = /If you wrote 0\.10, put it in quotes \("0\.10"\)/;
  assert.throws(() => load({ defaults: 0.10 }), hint);
  assert.throws(() => load({}, [], { ORRERY_DEFAULTS: "0.1" }), hint);
  assert.throws(() => load({ defaults: "latest" }), ({ message }) => !hint.test(message));
});
