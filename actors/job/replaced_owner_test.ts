import assert from "node:assert/strict";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { actorId } from "../../runtime/ids.ts";
import { NodeSystem } from "../../runtime/system/node_system.ts";
import { claimantOf, ControlledStore } from "../../runtime/testing/controlled_store.ts";
import { settle, VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { decodeJob, draftOfJob } from "./codec.ts";
import type { JobMessage } from "./messages.ts";
import { specOf } from "./testing/samples.ts";
import { forAllKinds } from "../../runtime/testing/due_model.ts";
import { plainJobBehaviour } from "./testing/wiring.ts";
import { PLAIN_SYSTEM } from "../../runtime/testing/wiring.ts";

const JOB = { kind: "job", id: actorId("job-1") };

/** `isChecked`: the attempt asks the old node whether it is current, before it ends. */
async function endAtOldNode({ isChecked }: { isChecked: boolean }): Promise<void> {
  const clock = new VirtualClock();
  const wire = new ControlledStore(clock, { shards: 1 });
  const tokens: string[] = [];
  const start = async (boot: string) => {
    const system = new NodeSystem({
      ...PLAIN_SYSTEM,
      clock,
      store: wire.store,
      claimant: claimantOf(boot),
      shards: 1,
      chance: () => 0.5,
      admission: forAllKinds({ reserve: () => 1, wakeEnded: () => {} }),
      log: () => {},
    });
    system.register(plainJobBehaviour(), (effect) => {
      if (effect.kind === "run") tokens.push(effect.order.key.token);
    });
    system.start();
    await settle();
    return system;
  };
  const old = await start("a1");
  const nowMs = clock.wallMs();
  await old.create(draftOfJob(specOf({ runAtMs: nowMs }), { id: JOB.id, nowMs }));
  await clock.pass(10);
  const successor = await start("a2");
  await clock.pass(10);
  assert.equal(tokens.length, 2, "each has started an attempt");
  assert.ok(old.hasValidLease);

  const end: JobMessage = {
    kind: "ended",
    token: tokens[1]!,
    outcome: { kind: "ok", result: "1" },
  };
  const send = (to: NodeSystem, message: JobMessage) =>
    new Promise<MessageOutcome<unknown>>((resolve) => to.signal(JOB, message, resolve));
  if (isChecked) {
    const checked = await send(old, { kind: "commit-start", token: tokens[1]! });
    assert.deepEqual(checked.kind === "handled" && checked.reply, { kind: "done" });
  }
  assert.equal((await send(old, end)).kind, "busy");
  assert.equal((await send(successor, end)).kind, "handled");
  assert.equal(decodeJob((await successor.read(JOB.id))!).state, "completed");
}

Deno.test("a node whose name was just taken neither refuses its successor's attempt nor acknowledges its end (system.C5)", async () => {
  await endAtOldNode({ isChecked: false });
  await endAtOldNode({ isChecked: true });
});
