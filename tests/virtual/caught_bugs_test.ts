/** Where a node outlasts a failing store, it reports a programming error instead of taking it for one more failure. */
import assert from "node:assert/strict";
import type { TestWorld } from "../../node/test_node/test_node.ts";
import { isCaughtBug } from "../../runtime/caught_bug.ts";
import { Fault } from "../../runtime/fault.ts";
import { protocolNode } from "../support/protocol_node.ts";

/** Each makes one kind of call fail. */
const PLACES: Record<string, (world: TestWorld, fail: () => Promise<never>) => void> = {
  "claiming a permit": ({ system }, fail) => {
    const ref = system.ref.bind(system);
    system.ref = (kind, id) => kind === "limiter" ? { ...ref(kind, id), ask: fail } : ref(kind, id);
  },
  "reading due jobs": ({ store }, fail) => store.lanes = fail,
  "loading an actor": ({ store }, fail) => store.load = fail,
  "sweeping": ({ store }, fail) => store.sweep = fail,
};

async function reportedCauses(place: string, error: Error): Promise<unknown[]> {
  const causes = new Set<unknown>();
  const note = (event: PromiseRejectionEvent) => {
    if (!isCaughtBug(event.reason)) return;
    event.preventDefault();
    causes.add(event.reason.cause);
  };
  addEventListener("unhandledrejection", note);
  try {
    const { submit, pass, world } = await protocolNode({
      queues: { default: { rate: { limit: 5, per: "second" } } },
    });
    await submit({ name: "noop", delay: "2s" });
    PLACES[place]!(world, () => Promise.reject(error));
    await pass(15_000);
    await new Promise((resume) => setTimeout(resume));
    return [...causes];
  } finally {
    removeEventListener("unhandledrejection", note);
  }
}

for (const place of Object.keys(PLACES)) {
  Deno.test(`a bug in ${place} is reported, and a fault of the store is not`, async () => {
    const bug = new TypeError("that is not a function");
    assert.deepEqual(await reportedCauses(place, bug), [bug]);
    const fault = new Fault("store.load", "unavailable", { message: "injected" });
    assert.deepEqual(await reportedCauses(place, fault), []);
  });
}
