import assert from "node:assert/strict";
import { V8_FLAGS } from "./v8_flags.ts";

/** What `body` prints in a process with a node's flags, where `heap` is its heap. */
async function printedBy(body: string): Promise<string> {
  const driver = JSON.stringify(import.meta.resolve("./heap_driver.ts"));
  const program = `import { exposedHeap } from ${driver}; const heap = exposedHeap(); ${body}`;
  const args = ["eval", "--no-config", `${V8_FLAGS},--allow-natives-syntax`, program];
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  assert.equal(new TextDecoder().decode(stderr), "");
  return new TextDecoder().decode(stdout);
}

Deno.test("the heap's sizes count objects and buffers, and fall with a collection", async () => {
  const printed = await printedBy(`
    const sizes = () => [heap.usedBytes(), heap.sizeBytes()].map((bytes) => bytes / 2 ** 20);
    const fill = () => void (globalThis.held = [new Uint8Array(2 ** 26), Array(2 ** 23).fill(0)]);
    console.log(JSON.stringify([heap.collect, heap.shrink].map((collect) => {
      fill();
      const full = sizes();
      globalThis.held = undefined;
      collect();
      return { full, empty: sizes() };
    })));`);
  for (const { full, empty } of JSON.parse(printed)) {
    assert.ok(Math.min(...full) >= 128 && Math.max(...empty) < 32, printed);
  }
});

Deno.test("with a node's flags, compiled code outlasts collections between two bursts", async () => {
  const printed = await printedBy(`
    class Job { constructor(id) { this.id = id; this.attempts = 0; } }
    const idOf = (job) => job.id;
    const natives = (code) => new Function("f", "return " + code)(idOf);
    natives("%PrepareFunctionForOptimization(f)");
    (() => idOf(new Job(1)))();
    natives("%OptimizeFunctionOnNextCall(f)");
    (() => idOf(new Job(2)))();
    for (let round = 0; round < 20; round++) heap.collect();
    console.log(JSON.stringify(natives("%ActiveTierIsTurbofan(f)")));`);
  assert.equal(printed, "true\n");
});
