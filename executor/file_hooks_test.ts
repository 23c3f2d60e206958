import assert from "node:assert/strict";
import { FileHooks, type HookedFile } from "./file_hooks.ts";

function setUp() {
  const timers = new Map<() => void, number>();
  const failures: string[] = [];
  const hooks = new FileHooks({
    clock: {
      after: (ms, then) => (timers.set(then, ms), { cancel: () => void timers.delete(then) }),
    },
    failed: (url, hook, error) => failures.push(`${url} ${hook} ${error}`),
    hung: (url) => failures.push(`${url} hangs`),
  });
  const expire = (upToMs = 30_000) => timers.forEach((ms, then) => ms <= upToMs && then());
  return { hooks, failures, expire };
}

const file = (url: string, hooks: Partial<HookedFile>): HookedFile => ({
  url,
  onStart: undefined,
  onStop: undefined,
  ...hooks,
});

Deno.test("FileHooks runs hooks that files share once, and stops after the last file", async () => {
  const { hooks } = setUp();
  const calls: string[] = [];
  const shared = { onStart: () => calls.push("start"), onStop: () => calls.push("stop") };
  const files = ["a", "b", "c"].map((url) => file(url, shared));
  await Promise.all(files.map((one) => hooks.start(one)));
  await hooks.stop(files.slice(0, 1));
  assert.deepEqual(calls, ["start"]);
  await hooks.stop();
  await hooks.stop();
  assert.deepEqual(calls, ["start", "stop"]);
});

Deno.test("FileHooks gives up on hooks that hang, and does not start a second onStart beside the first", async () => {
  const { hooks, failures, expire } = setUp();
  const connected = Promise.withResolvers<void>();
  let starts = 0;
  const onStart = () => (starts++, connected.promise);
  const starting = hooks.start(file("a", { onStart, onStop: () => new Promise(() => {}) }));
  expire();
  const result = (await starting)(() => "ran")();
  connected.resolve();
  assert.deepEqual([await result, starts], ["ran", 1]);
  const stopping = hooks.stop();
  expire();
  await stopping;
  assert.deepEqual(failures, [
    "a onStart HookTimeout: onStart did not end within 30 s",
    "a onStop HookTimeout: onStop did not end within 5 s",
  ]);
});

Deno.test("FileHooks does not stop a file that never started", async () => {
  const { hooks, failures } = setUp();
  await hooks.start(file("a", { onStart: () => Promise.reject("down"), onStop: assert.fail }));
  await hooks.stop();
  assert.deepEqual(failures, ["a onStart down"]);
});

Deno.test("FileHooks tells of an onStart that never ends, and not of a slow one", async () => {
  const { hooks, failures, expire } = setUp();
  const connected = Promise.withResolvers<void>();
  const slow = hooks.start(file("slow", { onStart: () => connected.promise }));
  const stuck = hooks.start(file("stuck", { onStart: () => new Promise(() => {}) }));
  expire();
  await stuck;
  connected.resolve();
  await (await slow)(() => {})();
  expire(300_000);
  assert.deepEqual(failures.filter((one) => one.endsWith("hangs")), ["stuck hangs"]);
});
