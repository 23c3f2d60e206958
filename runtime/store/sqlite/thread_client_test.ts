import assert from "node:assert/strict";
import { Fault, InvariantError } from "../../fault.ts";
import { packError } from "./protocol.ts";
import { InlineThread } from "./testing/inline_thread.ts";
import { ThreadClient } from "./thread_client.ts";

const never = () => new Promise(() => {});

function isFault(code: string) {
  return (error: unknown) => error instanceof Fault && error.code === code;
}

Deno.test("call() resolves with its own answer, whatever the order of answers", async () => {
  const held = Promise.withResolvers<string>();
  const channel = new ThreadClient(
    new InlineThread((op, argument) => op === "lanes" ? held.promise : `${op} ${argument}`),
  );
  const first = channel.call("lanes", undefined);
  assert.equal(await channel.call("tallies", "job"), "tallies job");
  held.resolve("first");
  assert.equal(await first, "first");
});

Deno.test("call() rejects with the fault or the bug of the thread", async () => {
  const full = new Fault("store.apply", "full", { message: "no space" });
  const channel = new ThreadClient(
    new InlineThread((op) => {
      throw packError(op === "apply" ? full : new TypeError("x is undefined"));
    }),
  );
  await assert.rejects(channel.call("apply", []), isFault("full"));
  await assert.rejects(channel.call("find", {}), InvariantError);
  await assert.rejects(channel.call("find", () => {}), { name: "DataCloneError" });
});

Deno.test("a dying thread settles every call: reads failed, the outcome of writes is unknown", async () => {
  const thread = new InlineThread(never);
  const channel = new ThreadClient(thread);
  const settled = [
    assert.rejects(channel.call("apply", []), isFault("timeout")),
    assert.rejects(channel.call("acquire", {}), isFault("timeout")),
    assert.rejects(channel.call("load", []), isFault("unavailable")),
  ];
  const event = new ErrorEvent("error", { message: "out of luck", cancelable: true });
  thread.onerror?.(event);
  await Promise.all(settled);
  assert.equal(event.defaultPrevented, true, "the process lives on");
  await assert.rejects(channel.call("apply", []), isFault("unavailable"));
  assert.equal(thread.received, 3, "nothing is sent to a dead thread");
});

Deno.test("a real thread that crashes rejects its open calls", async () => {
  const code = `addEventListener("message", () => { throw new Error("out of luck"); });`;
  const url = `data:text/javascript,${encodeURIComponent(code)}`;
  const channel = new ThreadClient(new Worker(url, { type: "module" }));
  await Promise.all([
    assert.rejects(channel.call("apply", []), { code: "timeout", message: /died.*out of luck/ }),
    assert.rejects(channel.call("load", []), isFault("unavailable")),
  ]);
});

Deno.test("an unreadable message ends the thread", async () => {
  const thread = new InlineThread(never);
  const channel = new ThreadClient(thread);
  const failed = assert.rejects(channel.call("load", []), isFault("unavailable"));
  thread.onmessageerror?.(new MessageEvent("messageerror"));
  await failed;
});

Deno.test("refuse() refuses new calls and lets the others end", async () => {
  const channel = new ThreadClient(new InlineThread(() => []));
  const before = channel.call("lanes", undefined);
  channel.refuse("closing");
  await assert.rejects(channel.call("lanes", undefined), isFault("unavailable"));
  assert.deepEqual(await before, []);
});

Deno.test("end() stops the thread once, and rejects the calls that are open", async () => {
  const thread = new InlineThread(() => "late");
  const channel = new ThreadClient(thread);
  const open = channel.call("lanes", undefined);
  channel.end("over");
  channel.end("over again");
  await assert.rejects(open, /over$/);
  assert.equal(thread.terminated, 1);
});
