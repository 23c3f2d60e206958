/**
 * Cases with values of 2 MiB. They keep the nodes of a busy machine from answering in time, so they run one at a time,
 * after the cases that count requests and attempts.
 * @module
 */
import assert from "node:assert/strict";
import type { Program } from "./program.ts";
import { FAIL_FIRST, type Scene, step } from "./scene.ts";

async function ok(client: Program, call: object): Promise<unknown> {
  const answer = await client.call(call);
  assert.deepEqual(Object.keys(answer), ["ok"], Deno.inspect(answer));
  return answer.ok;
}

/** Each has a worker. */
export const LARGE_CASES: Record<string, (scene: Scene, client: Program) => Promise<void>> = {
  async "large: a step's result, a child's payload and a result can have 2 MiB of quotes"(scene) {
    const times = 1024 * 1024 - 200;
    const text = '"'.repeat(times);
    const stored = [step("a", { op: "repeat", text: '"', times }), FAIL_FIRST];
    const child = { op: "wait", kind: "call", name: scene.name("echo"), queue: scene.queue };
    for (const actions of [stored, [{ ...child, payload: text }]]) {
      const id = await scene.script(actions, { idempotencyKey: crypto.randomUUID() });
      assert.ok(((await scene.ends(id)).result as unknown[]).flat()[0] === text, id);
    }
  },

  async "large: a payload of 2 MiB comes back as a result, and a larger one is refused"(
    scene,
    client,
  ) {
    const text = "x".repeat(2 * 1024 * 1024 - 2);
    const submit = { call: "submit", name: scene.name("echo"), queue: scene.queue };
    const id = await ok(client, { ...submit, payload: text });
    assert.ok(await ok(client, { call: "result", id }) === text);
    for (const payload of [`${text}x`, text.repeat(3)]) {
      assert.deepEqual(await client.call({ ...submit, payload }), {
        error: "refused",
        status: 413,
      });
    }
  },
};
