import assert from "node:assert/strict";
import { loadConfig } from "../../config/load.ts";
import { devSources } from "./dev_sources.ts";

const readFile = () => '{"node": {"id": "from-file"}}';

function idBy(args: readonly string[], env: Record<string, string> = {}): string | undefined {
  const outcome = loadConfig(devSources({ args, env, readFile }).sources);
  assert.equal(outcome.kind, "config");
  return outcome.kind === "config" ? outcome.config.node.id : undefined;
}

Deno.test("devSources() reads cluster.json only when it is named", () => {
  assert.notEqual(idBy([]), "from-file");
  assert.equal(idBy(["--config", "cluster.json"]), "from-file");
  assert.equal(idBy(["--config=cluster.json"]), "from-file");
  assert.equal(idBy([], { ORRERY_CONFIG: "cluster.json" }), "from-file");
});

Deno.test("devSources() takes only the timeout of cluster.json, and names what it ignores", () => {
  const read = (text: string | undefined, ...args: string[]) => {
    const { sources, note } = devSources({ args, env: {}, readFile: () => text });
    const outcome = loadConfig(sources);
    assert.ok(outcome.kind === "config");
    return [outcome.config.handlers.idleTimeoutMs, note?.match(/ignores [^ ]+/)?.[0]];
  };
  const full = '{"defaults": "0.10", "queues": {}}';
  assert.deepEqual(read(undefined), [null, undefined]);
  const handlers = { idleTimeout: "1m" };
  assert.deepEqual(read(JSON.stringify({ handlers })), [60_000, undefined]);
  const withDir = JSON.stringify({ handlers: { ...handlers, dir: "jobs" } });
  assert.deepEqual(read(withDir), [60_000, "ignores handlers.dir."]);
  assert.deepEqual(read('{"$schema": "x", "defaults": "0.10"}'), [600_000, undefined]);
  assert.deepEqual(read(full), [600_000, "ignores queues."]);
  assert.deepEqual(read(full, "--config", "cluster.json"), [600_000, undefined]);
  assert.deepEqual(read("{", "--defaults", "0.10"), [600_000, "ignores cluster.json,"]);
});

Deno.test("devSources() has a store and one worker of its own, unless flags say others", () => {
  const argsOf = (...args: string[]) => devSources({ args, env: {}, readFile }).sources.args;
  assert.deepEqual(argsOf(), ["--store", "sqlite:.orrery/dev.db", "--workers", "1"]);
  const given = ["--store=sqlite:x.db", "--workers", "2"];
  assert.deepEqual(argsOf(...given), given);
});

Deno.test("devSources() applies ORRERY_ACCEPT_DATA_LOSS only to a store that a flag names", () => {
  const env = { ORRERY_STORE: "redis://127.0.0.1", ORRERY_ACCEPT_DATA_LOSS: "true" };
  const accepts = (...args: string[]) => {
    const outcome = loadConfig(devSources({ args, env, readFile }).sources);
    assert.ok(outcome.kind === "config");
    return outcome.config.store.acceptDataLoss;
  };
  assert.deepEqual([accepts(), accepts("--store", env.ORRERY_STORE)], [false, true]);
});
