import assert from "node:assert/strict";
import { describeProblems, loadConfig } from "./load.ts";

function load(file: object, args: string[] = [], env: Record<string, string> = {}) {
  const outcome = loadConfig({ args, env, readFile: () => JSON.stringify(file) });
  if (outcome.kind === "problems") throw new Error(describeProblems(outcome.problems));
  assert.ok(outcome.kind === "config");
  return { ...outcome.config, defaults: null };
}

Deno.test("defaults stands for an idle timeout, in the file, a flag or a variable", () => {
  const spelled = load({ handlers: { idleTimeout: "10m" } });
  assert.deepEqual(load({ defaults: "0.10" }), spelled);
  assert.deepEqual(load({}, ["--defaults", "0.10"]), spelled);
  assert.deepEqual(load({}, [], { ORRERY_DEFAULTS: "0.10" }), spelled);
  assert.equal(load({}).handlers.idleTimeoutMs, null);
});

Deno.test("explicit fields win over the defaults (config.F1)", () => {
  const declined = { handlers: { idleTimeout: "none" } };
  assert.deepEqual(load(declined, ["--defaults", "0.10"]), load({}));
  assert.equal(load({ defaults: "0.10" }, ["--handlers", "jobs"]).handlers.idleTimeoutMs, 600_000);
});

Deno.test("a timeout beside defaults is refused, with both spellings", () => {
  const beside = (timeout: string) => () => load({ handlers: { timeout } }, ["--defaults", "0.10"]);
  assert.throws(beside("1h"), /handlers.timeout: .*idleTimeout: "1h" instead.* keep timeout: "1h"/);
  assert.throws(beside("none"), /Remove both/);
});

Deno.test("handlers.strict may be true, which changes nothing", () => {
  assert.deepEqual(load({ handlers: { strict: true } }), load({}));
});

Deno.test("values and settings of earlier releases are refused, with the upgrade page", () => {
  const files = {
    "defaults": { defaults: "0.9" },
    "handlers.strict": { handlers: { strict: false } },
    "handlers.stepsRestartTimeout": { handlers: { stepsRestartTimeout: true } },
    "jobs.progressResetsPostponements": { jobs: { progressResetsPostponements: true } },
    "inherit": { inherit: { retry: true } },
    "jobs.strictSignalKeys": { jobs: { strictSignalKeys: true } },
    "schedules.pauseUndeclared": { schedules: { pauseUndeclared: "never" } },
  };
  for (const [path, file] of Object.entries(files)) {
    assert.throws(() => load(file), RegExp(`1 problem:\n  ${path}: .*docs/upgrades\\.md`));
  }
});

Deno.test("unknown defaults are refused", () => {
  for (const defaults of ["latest", "toString", 0.8, true, {}]) {
    assert.throws(() => load({ defaults }), /defaults: must be the text "0.10"/);
  }
  assert.throws(() => load({}, [], { ORRERY_DEFAULTS: "9.9" }), /ORRERY_DEFAULTS: must be/);
  assert.throws(() => load({ handlers: { timeout: 0 } }), /handlers.timeout: must be/);
});

Deno.test("0.10 as a number is explained", () => {
  const hint = /If you wrote 0\.10, put it in quotes \("0\.10"\)/;
  assert.throws(() => load({ defaults: 0.10 }), hint);
  assert.throws(() => load({}, [], { ORRERY_DEFAULTS: "0.1" }), hint);
  assert.throws(() => load({ defaults: "latest" }), ({ message }) => !hint.test(message));
});
