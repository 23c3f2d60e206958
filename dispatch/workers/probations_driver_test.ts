import assert from "node:assert/strict";
import type { JobEvent } from "../../actors/job/events.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Probations } from "./probations_driver.ts";
import type { ConnectedWorker } from "./registry_driver.ts";

function setup(takers = ["a", "b"]) {
  const clock = new VirtualClock();
  const probations = new Probations({
    clock,
    log: () => {},
    nodes: new Nodes("n" as InstanceId),
    registry: { get: () => ({ state: "working", worker: {} }) as ConnectedWorker, onChange() {} },
    pools: { takersOf: () => () => takers, setProbations() {} },
    regroup: () => {},
    isEnabled: true,
    retriesEarly: false,
  });
  /** Each `x` is a failure, and each `.` a success. */
  const end = (id: string, ends: string, { name = "mail", failure = "error" } = {}) =>
    probations.changed(Array.from(ends, (one) => ({
      before: { running: { worker: { id } } },
      after: {
        spec: { name, queue: "shop.mail" },
        attempts: [{ outcome: one === "x" ? failure : "ok" }],
      },
    } as unknown as JobEvent)));
  const handlersOfA = async (namespaces: string[] | null = null) => {
    await clock.advance(100);
    return probations.handlersOf("a", namespaces);
  };
  return { end, handlersOfA };
}

Deno.test("a probation takes five failures in a row, and shows only to the team of their queue", async () => {
  const { end, handlersOfA } = setup();
  end("a", "xxxx.xxxx");
  end("a", "x", { failure: "lost" });
  assert.deepEqual(await handlersOfA(), []);
  end("a", "x", { failure: "timeout" });
  assert.deepEqual([await handlersOfA(["shop"]), await handlersOfA(["billing"])], [["mail"], []]);
});

Deno.test("a probation takes a longer streak where the others often fail too", async () => {
  const { end, handlersOfA } = setup();
  end("b", "x.".repeat(16));
  end("a", "x".repeat(10));
  assert.deepEqual(await handlersOfA(), []);
  end("a", "x".repeat(5));
  assert.deepEqual(await handlersOfA(), ["mail"]);
});

Deno.test("a minority of workers must succeed to do better (worker.FS2)", async () => {
  const { end, handlersOfA } = setup(["a", "b", "c"]);
  for (const id of "ab") end(id, "xxxxx");
  assert.deepEqual(await handlersOfA(), []);
  end("c", ".");
  assert.deepEqual(await handlersOfA(), ["mail"]);
});

Deno.test("among thousands of failing handlers, the earliest are forgotten", async () => {
  const { end, handlersOfA } = setup();
  end("a", "xxxxx");
  assert.deepEqual(await handlersOfA(), ["mail"]);
  for (let at = 0; at < 5_000; at++) end("a", "x", { name: `other-${at}` });
  end("a", "xxxxx", { name: "last" });
  assert.deepEqual(await handlersOfA(), ["last"]);
});
