import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Signals } from "./signals.ts";

const NPX = { pid: 7, name: "npx" } as const;

/** Signals whose actions are only recorded; `reading` delays a reload. */
function setup({ reading = () => Promise.resolve(), inTerminal = false } = {}) {
  const clock = new VirtualClock();
  const done: string[] = [];
  const said: string[] = [];
  const signals = new Signals({
    clock,
    log: (level, message) => level === "debug" || said.push(message),
    drainTimeoutMs: 25_000,
    inTerminal,
    actions: {
      drain: () => void done.push("drain"),
      endNow: () => void done.push("end now"),
      reopenAudit: () => void done.push("reopen"),
      readKeys: () => void done.push("keys"),
      reload: () => {
        done.push("reload");
        return reading();
      },
    },
  });
  return { clock, done, said, signals, reloads: () => done.filter((one) => one === "reload") };
}

Deno.test("Signals drains once for copies within a second, also of the other signal (node.G1)", async () => {
  const { clock, done, said, signals } = setup();
  signals.stop("SIGINT");
  signals.stop("SIGINT");
  await clock.pass(500);
  signals.stop("SIGTERM");
  assert.deepEqual(done, ["drain"]);
  assert.deepEqual(said, ["SIGINT: draining for at most 25 s; send the signal again to stop now"]);
});

Deno.test("Signals ends the node at a signal a second after the first (node.G2)", async () => {
  const { clock, done, said, signals } = setup();
  signals.stop("SIGTERM");
  await clock.pass(1_000);
  signals.stop("SIGTERM");
  assert.deepEqual(done, ["drain", "end now"]);
  assert.match(said.at(-1) ?? "", /^SIGTERM: stopping now/);
});

Deno.test("Signals does not count a drain with another cause as a first signal (node.G2)", async () => {
  const { clock, done, said, signals } = setup();
  signals.orphaned(NPX, { hungUp: false });
  signals.drain();
  await clock.pass(5_000);
  signals.stop("SIGTERM");
  assert.deepEqual(done, ["drain"]);
  assert.deepEqual(said, [
    "the `npx` that started this node (process 7) has ended: draining for at most 25 s",
    "SIGTERM: draining for at most 25 s; send the signal again to stop now",
  ]);
  await clock.pass(1_000);
  signals.stop("SIGTERM");
  assert.deepEqual(done, ["drain", "end now"]);
});

Deno.test("Signals reads the handlers once for copies of SIGHUP, after the last of them (node.G3)", async () => {
  const { clock, done, signals, reloads } = setup();
  signals.hangUp();
  assert.deepEqual(done, ["reopen", "keys"]);
  await clock.pass(800);
  signals.hangUp();
  assert.equal(reloads().length, 0);
  await clock.pass(5_000);
  assert.equal(reloads().length, 1);
  signals.hangUp();
  await clock.pass(1_000);
  assert.equal(reloads().length, 2);
});

Deno.test("Signals reads once more for all SIGHUPs that come while it reads (node.G3)", async () => {
  const gate = Promise.withResolvers<void>();
  const { clock, signals, reloads } = setup({ reading: () => gate.promise });
  signals.hangUp();
  await clock.pass(1_000);
  for (let times = 0; times < 3; times++) {
    signals.hangUp();
    await clock.pass(1_500);
  }
  assert.equal(reloads().length, 1);
  gate.resolve();
  await clock.pass(5_000);
  assert.equal(reloads().length, 2);
});

Deno.test("Signals reads nothing while the node drains, and goes on when reading fails", async () => {
  const { clock, said, signals, reloads } = setup({
    reading: () => Promise.reject(new Error("the folder is gone")),
  });
  signals.hangUp();
  await clock.pass(1_000);
  assert.match(said.at(-1) ?? "", /could not reload the handlers/);
  signals.hangUp();
  signals.stop("SIGTERM");
  signals.hangUp();
  await clock.pass(5_000);
  assert.equal(reloads().length, 1);
});

Deno.test("Signals lets a node with redirected output survive its terminal, though npx doesn't (node.G4)", () => {
  for (const inTerminal of [true, false]) {
    const { done, signals } = setup({ inTerminal });
    signals.orphaned(NPX, { hungUp: true });
    assert.deepEqual(done, inTerminal ? ["drain"] : []);
    signals.orphaned(NPX, { hungUp: false });
    assert.deepEqual(done, ["drain"]);
  }
});
