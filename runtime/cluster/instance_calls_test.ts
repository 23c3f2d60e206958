import assert from "node:assert/strict";
import { Fault } from "../fault.ts";
import type { InstanceId, NodeName } from "../ids.ts";
import { STORE_RETRY_MAX_MS } from "../limits.ts";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { MemoryHub } from "../transport/memory.ts";
import { InstanceCalls } from "./instance_calls_driver.ts";

/** One node, started twice at one address, and another node that calls it. */
function street() {
  const clock = new VirtualClock();
  const hub = new MemoryHub(clock);
  const ended = new Set<string>();
  const heard: string[] = [];
  const errors: string[] = [];
  const open = (boot: string) => {
    const address = `${boot.charAt(0)}:1`;
    const transport = hub.open({
      node: boot.charAt(0) as NodeName,
      boot: boot as InstanceId,
      address,
    }, { log: (level, message) => void (level === "error" && errors.push(message)) });
    const calls = new InstanceCalls({
      clock,
      transport,
      self: boot as InstanceId,
      addressOf: (to) => to === "nobody" ? undefined : `${to.charAt(0)}:1`,
      isAlive: (to) => !ended.has(to),
    });
    calls.serve("say", (word) => {
      heard.push(`${boot} ${word}`);
      return `${word} to you`;
    });
    return { calls, transport };
  };
  return { clock, ended, heard, errors, open };
}

const B1 = "b1" as InstanceId;

/** The code of the fault that `call` rejects with, in virtual time. */
async function codeOf(clock: VirtualClock, call: Promise<unknown>): Promise<string> {
  const code = call.then((answer) => `answered ${answer}`, (error) => (error as Fault).code);
  await clock.pass(10);
  return await code;
}

Deno.test("ask() and tell() reach the instance that they are for", async () => {
  const { clock, heard, open } = street();
  const { calls } = open("a1");
  open("b1");
  assert.equal(await codeOf(clock, calls.ask(B1, "say", "hello")), "answered hello to you");
  calls.tell(B1, "say", "bye");
  await clock.pass(10);
  assert.deepEqual(heard, ["b1 hello", "b1 bye"]);
});

Deno.test("a message for one instance is not handled by the next at its address (cluster.PC1)", async () => {
  const { clock, heard, errors, open } = street();
  const { calls } = open("a1");
  await open("b1").transport.close();
  open("b2");
  assert.equal(await codeOf(clock, calls.ask(B1, "say", "hello")), "unavailable");
  assert.equal(
    await codeOf(clock, calls.ask("nobody" as InstanceId, "say", "hello")),
    "unavailable",
  );
  calls.tell(B1, "say", "bye");
  await clock.pass(10);
  assert.deepEqual([heard, errors], [[], []]);
});

Deno.test("askUntilHandled() goes on until the message was handled, or the instance has ended (cluster.PC2)", async () => {
  const { clock, ended, heard, open } = street();
  const { calls } = open("a1");
  open("b2");
  void calls.askUntilHandled(B1, "say", "to the dead");
  void calls.askUntilHandled("c1" as InstanceId, "say", "to a latecomer");
  await clock.pass(STORE_RETRY_MAX_MS * 3);
  ended.add("b1");
  open("c1");
  await clock.pass(STORE_RETRY_MAX_MS * 5);
  assert.deepEqual(heard, ["c1 to a latecomer"]);
  await clock.pass(STORE_RETRY_MAX_MS * 20);
  assert.deepEqual(heard, ["c1 to a latecomer"]);
});
