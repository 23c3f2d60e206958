import assert from "node:assert/strict";
import { Loader } from "./loader.ts";
import type { ExecutorOptions } from "./options.ts";
import type { Pools } from "./pool/pools.ts";

const OPTIONS: ExecutorOptions = {
  handlersDir: "/there/is/no/such/folder",
  permissionsCap: null,
  inlineAllowed: [],
  sandboxes: 1,
  dedicatedSandboxes: 1,
  heapMiB: 64,
  commandAllow: [],
  httpAllowPrivate: false,
  node: "n",
  boot: "b",
};

Deno.test("Loader puts nothing into use once it is closed", async () => {
  const logged: string[] = [];
  let prepared = () => {};
  const pool = {
    prepare: () => Promise.resolve(prepared()),
    retain: () => logged.push("retain"),
  } as unknown as Pools;
  const clock = { wallMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel() {} }) };
  const env = { clock, log() {}, loaded: () => logged.push("loaded") };
  const loader = new Loader({ options: OPTIONS, env, pool, builtin: [] });
  await loader.reload();
  assert.deepEqual(logged, ["retain", "loaded"]);
  prepared = () => loader.close();
  await loader.reload();
  assert.deepEqual(logged, ["retain", "loaded"]);
});

Deno.test("a missing handlers folder is a problem only if somebody has named it", async () => {
  const pool = { prepare: () => Promise.resolve(), retain() {} } as unknown as Pools;
  const clock = { wallMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel() {} }) };
  const env = { clock, log() {}, loaded() {} };
  for (const [handlersDirOptional, problems] of [[false, 1], [true, 0]] as const) {
    const options = { ...OPTIONS, handlersDirOptional };
    const loader = new Loader({ options, env, pool, builtin: [] });
    await loader.reload();
    assert.equal(loader.problems.length, problems);
  }
});
