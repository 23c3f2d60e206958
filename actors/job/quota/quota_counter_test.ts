import assert from "node:assert/strict";
import { QuotaCounter } from "./quota_counter.ts";

Deno.test("a job counts once for a key whose namespaces are nested", () => {
  const counter = new QuotaCounter([]);
  const limits = { handlers: null, waitingMax: 3 };
  const take = (queue: string) =>
    counter.take([{ queue, payload: "1", namespaces: ["a.eu", "a", "b"], limits }])?.quota;
  assert.deepEqual(["a.eu.x", "a", "b", "b"].map(take), [
    undefined,
    undefined,
    undefined,
    "waiting",
  ]);
});
